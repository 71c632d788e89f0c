/** Finds a client's settings file on a user's machine. */
import { RegistryError } from '../runtime/errors.js'
import type { UserMachine } from './client-setup.js'
import type { ClientFile, SettingsPlace } from './package-client.js'

/** The first of the file's places that applies. Throws `unsupported` if none does. */
export function pathOf(file: ClientFile, machine: UserMachine): string {
  const path = findPath(file, machine)
  if (path) return path
  throw new RegistryError('unsupported', 'It is not known where its settings are on this machine')
}

export function findPath({ places = [] }: ClientFile, machine: UserMachine): string | undefined {
  for (const place of places) {
    const path = pathAt(place, machine)
    if (path) return path
  }
  return undefined
}

/** Returns undefined if the place does not apply to this machine. */
function pathAt(place: SettingsPlace, machine: UserMachine): string | undefined {
  if (typeof place === 'function') return place(machine)
  const { path, os = machine.platform, ifExists = false } = typeof place === 'string' ? { path: place } : place
  const [start = '', ...rest] = path.split('/')
  const folders: Record<string, string> = {
    '~': machine.home,
    $XDG_CONFIG_HOME: machine.configHome,
    $APPDATA: machine.environment.APPDATA || `${machine.home}/AppData/Roaming`,
  }
  const folder = folders[start] ?? (start.startsWith('$') ? machine.environment[start.slice(1)] || undefined : start)
  if (folder === undefined || os !== machine.platform) return undefined
  const found = [folder, ...rest].join('/')
  return ifExists && !machine.exists(found) ? undefined : found
}
