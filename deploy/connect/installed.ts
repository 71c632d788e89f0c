/** Finds the clients that formats can set up on this machine, and asks them questions. */

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import { type AskClient, type ClientSetup, SCRATCH, type UserMachine } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { withTemporaryFolder } from '../ephemeral.js'
import { usageError } from '../exit-code.js'
import { loadClientFormats } from '../format-modules/setting.js'
import { configHome } from '../platform/home.js'
import { findProgram, invocation } from '../platform/programs.js'
import type { Terminal } from '../terminal.js'
import { naming } from './plan.js'
import { setupsOf } from './setups.js'
import { openUserFile } from './user-file.js'

export interface MachineClient {
  name: string
  format: string
  setup: ClientSetup
  /** undefined: the program is not on the PATH. */
  path: string | undefined
}

const LIMITS = { timeout: 180_000, killSignal: 'SIGKILL', maxBuffer: 8 * 1024 * 1024 } as const

/** The clients that are named, or else all that are installed or download from sites, and in both cases those in `also`. The build `tools` may be named, too. */
export async function machineClients(
  named: readonly string[] | undefined,
  also: readonly string[],
  terminal: Terminal,
  tools: readonly string[] = [],
): Promise<MachineClient[]> {
  await loadClientFormats(terminal)
  const all: MachineClient[] = []
  for (const format of formats)
    for (const setup of await setupsOf(format)) {
      const path = setup.programs.map((name) => findProgram(name, terminal)).find(Boolean)
      all.push({ name: setup.programs[0], format: format.name, setup, path })
    }
  const unknown = named?.find(
    (name) => !tools.includes(name) && !all.some(({ setup }) => setup.programs.includes(name)),
  )
  if (unknown !== undefined) {
    const known = new Set([...all.map(({ name }) => name), ...tools])
    throw usageError(`--client takes ${[...known].join(', ')}, but not ${unknown}`)
  }
  const isExpected = ({ preset, isAbsentOnWindows }: ClientSetup): boolean =>
    preset !== undefined && !(isAbsentOnWindows && terminal.platform === 'win32')
  return all.filter(
    ({ name, setup, path }) =>
      also.includes(name) ||
      (named ? setup.programs.some((one) => named.includes(one)) : path !== undefined || isExpected(setup)),
  )
}

/** A client's own error is not passed on, because it may quote a token. */
export function asking({ name, path }: MachineClient, terminal: Terminal): AskClient {
  return (args, { variables, folder = terminal.folder, files = {}, mayFail } = {}) =>
    withTemporaryFolder(async (scratch) => {
      if (path === undefined) throw new RegistryError('missing', `${name} is not on the PATH`)
      for (const [file, text] of Object.entries(files)) await writeFile(join(scratch, file), text)
      const line = args.map((arg) => arg.replace(SCRATCH, () => scratch))
      const start = invocation(path, line, terminal, variables)
      return new Promise<string>((resolve, reject) => {
        execFile(start.file, start.args, { cwd: folder, ...start.options, ...LIMITS }, (error, out, err) => {
          if (error && !mayFail)
            reject(
              new RegistryError(
                'unavailable',
                `${path} failed when it was asked (${error.signal ?? `exit code ${error.code}`})`,
              ),
            )
          else resolve((mayFail ? out + err : out).replaceAll('\r\n', '\n'))
        }).stdin?.end()
      })
    })
}

export function userMachine(terminal: Terminal): UserMachine {
  const { home, platform } = terminal
  const capitals = Object.entries(platform === 'win32' ? terminal.environment : {}).map(([name, value]) => [
    name.toUpperCase(),
    value,
  ])
  const environment = { ...terminal.environment, ...Object.fromEntries(capitals) }
  const read = (path: string): string => naming(path, () => openUserFile(path).text ?? '')
  return { home, environment, configHome: configHome(terminal), platform, exists: existsSync, read }
}
