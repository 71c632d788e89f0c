/** Asks npm and pnpm for their sources. The other clients of the format share some of these steps. */
import { join } from 'node:path'
import { z } from 'zod'
import {
  type AskClient,
  authorizationIn,
  type CheckedProject,
  type ClientSource,
  type ProjectFile,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import { authorizationBelow, projectFolders, readNpmSettings } from './npmrc.js'

/** Corepack would download a missing client, and write its version into the project. */
export const QUIET = {
  variables: {
    COREPACK_ENABLE_NETWORK: '0',
    COREPACK_ENABLE_AUTO_PIN: '0',
    npm_config_update_notifier: 'false',
    npm_config_manage_package_manager_versions: 'false',
    YARN_ENABLE_TELEMETRY: '0',
  },
}
export const settingsSchema = z.record(z.string(), z.unknown())
const LOCK_FILES = { npm: /^(?:package-lock|npm-shrinkwrap)\.json$/, pnpm: /^pnpm-lock\.yaml$/ }

export async function npmSources(
  program: string,
  ask: AskClient,
  machine: UserMachine,
  project: CheckedProject,
): Promise<ClientSource[]> {
  // npm takes its settings and its lock file from the root of the project, and refuses `npm config` in a workspace.
  const folder = program === 'npm' ? (await ask(['prefix'], QUIET)).trim() : project.folder
  const question = { ...QUIET, folder }
  const settings = settingsSchema.parse(JSON.parse(await ask(['config', 'list', '--json'], question)))
  // The JSON omits URLs with credentials, and the plain list names their keys.
  for (const [name] of (await ask(['config', 'list'], question)).matchAll(/^(?:@[^\s:]+:)?registry(?= =)/gm))
    settings[name] ??= 'an address that npm hides'
  const { userconfig = join(machine.home, '.npmrc'), globalconfig = [], 'replace-registry-host': replaced } = settings
  const ofProject = projectFolders(folder, machine).map((one) => join(one, '.npmrc'))
  const credentials = readNpmSettings([ofProject, userconfig, globalconfig].flat().map(String), machine)
  const registries = registriesIn(settings)
  const ofRegistry = (address: string): string | undefined => {
    const main = registries[0]?.address ?? ''
    // npm falls back to the credentials of its registry on the same host.
    return program === 'npm' && hostOf(main) === hostOf(address) ? authorizationBelow(credentials, main) : undefined
  }
  const locks = program === 'npm' ? project.files(LOCK_FILES.npm, folder) : project.lockFiles(LOCK_FILES.pnpm)
  const locked = lockedSources(locks, project).filter(
    ({ address }) => program !== 'npm' || (replaced !== 'always' && replaced !== hostOf(address).replace(/:\d+$/, '')),
  )
  // A ping ignores this setting.
  const problem = settings.offline ? 'Its setting `offline` keeps it from using any registry' : undefined
  return [...registries, ...locked].map((source) => {
    const { address } = source
    const own = authorizationIn(address) ?? authorizationBelow(credentials, address)
    // A registry given here replaces the one that npm would fall back to.
    const registry = own === undefined && ofRegistry(address) ? registries[0]?.address : address
    const args = [
      'ping',
      `--registry=${withoutLogIn(registry ?? address)}`,
      '--fetch-retries=0',
      '--fetch-timeout=20000',
    ]
    return { ...source, authorization: own ?? ofRegistry(address) ?? null, problem, trial: { args, ...question } }
  })
}

export function registriesIn(settings: Record<string, unknown>): ClientSource[] {
  // pnpm has a built-in registry for the scope @jsr.
  const scoped = Object.keys(settings).filter((name) => name.endsWith(':registry') && name !== '@jsr:registry')
  return [
    { address: z.string().parse(settings.registry) },
    ...scoped.map((name) => ({ address: String(settings[name]), scope: name.replace(':registry', '') })),
  ]
}

export function lockedSources(locks: readonly ProjectFile[], project: CheckedProject): ClientSource[] {
  return locks.flatMap(({ file, text }) => project.addressesIn(text).map((address) => ({ address, file })))
}

export function hostOf(address: string): string {
  return URL.canParse(address) ? new URL(address).host : ''
}

/** Other users of the machine can see the arguments of a program. */
function withoutLogIn(address: string): string {
  return address.replace(/\/\/[^/]*@/, '//')
}
