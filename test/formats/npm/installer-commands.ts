/** npm, pnpm and Yarn with the machine's registry as their only one. None of them runs a package's scripts. */
import { INSTALLERS } from '../../clients/installers.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

const clientOf = (label: string) =>
  INSTALLERS.find((one) => one.label === label)?.client ?? { name: label, command: undefined }
export const CLIENTS = { npm: clientOf('npm'), pnpm: clientOf('pnpm'), yarn: clientOf('yarn-berry') }

const SETTINGS = ['ignore-scripts=true', 'audit=false', 'fund=false', 'fetch-retries=0', 'update-notifier=false']
/** Durations, the names of logs, and pnpm's remarks on a slow line. */
const UNSTEADY = /\d{4}-[\d-]+T[\d_]+Z-debug|Done.* in .*|.*(?:Request took|Tarball download average).*/g

/** `line` begins with the client's name. */
export async function installer(
  machine: ComparedMachine,
  line: string,
  options: ComparedRunOptions = {},
): Promise<string> {
  const [name, ...args] = line.split(' ')
  await machine.write({
    '../home/.npmrc': [`registry=${machine.url}`, ...SETTINGS].join('\n'),
    '../home/.yarnrc.yml': JSON.stringify({
      npmRegistryServer: machine.url,
      unsafeHttpWhitelist: ['127.0.0.1'],
      nodeLinker: 'node-modules',
      enableTelemetry: false,
      enableScripts: false,
      npmMinimalAgeGate: 0,
    }),
  })
  const client = name === 'pnpm' || name === 'yarn' ? CLIENTS[name] : CLIENTS.npm
  return (await machine.run(client, args, { unsteady: UNSTEADY, ...options })).output
}

export function writeProject(machine: ComparedMachine, dependencies: Record<string, string>): Promise<void> {
  return machine.write({ 'package.json': JSON.stringify({ name: 'app', version: '1.0.0', dependencies }) })
}

/** The files in which installers note the time of day. */
export const STATE_FILES = /\/\.(?:modules\.yaml|pnpm-workspace-state[^/]*)$/
