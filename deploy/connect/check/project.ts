/** Reads the files that the check looks at: clients' settings, and the lock files of the current project. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { CheckedProject } from '../../../protocol/format/client-setup.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type KnownFleet, siteOf } from './judge.js'

const MAX_BYTES = 64 * 1024 * 1024

/** Returns '' for a missing file, and throws `invalid` for one that cannot be read. Windows PowerShell writes UTF-16. */
export function readSettings(path: string): string {
  try {
    const stats = statSync(path, { throwIfNoEntry: false })
    if (!stats?.isFile()) return ''
    if (stats.size > MAX_BYTES) throw new Error('it is larger than 64 MiB')
    const bytes = readFileSync(path)
    return bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '')
  } catch (cause) {
    throw new RegistryError('invalid', `${path} cannot be read: ${(cause as Error).message}`, { cause })
  }
}

export function checkedProject(folder: string, fleet: KnownFleet, home: string): CheckedProject {
  const withoutComments = (text: string): string =>
    text
      .split('\n')
      .filter((line) => !line.trimStart().startsWith('#'))
      .join('\n')
  const files: CheckedProject['files'] = (name, place = folder) =>
    readdirSync(place)
      .filter((file) => name.test(file))
      .map((file) => ({ file, text: withoutComments(readSettings(join(place, file))) }))
  return {
    folder,
    site: fleet.connected,
    files,
    lockFiles: (name) =>
      files(
        name,
        foldersOfProject(folder, home).find((one) => holds(one, name)),
      ),
    addressesIn: (text) => [
      ...new Set(text.match(/https?:\/\/[!#-&(-[\]-~[\]]+/g)?.flatMap((url) => repositoryOf(url, fleet))),
    ],
  }
}

/** The folder and those above it, up to the root of a Git checkout. A lock file in the home folder is a stray one, and no project's. */
function foldersOfProject(folder: string, home: string): string[] {
  const above = dirname(folder)
  const isLast = [folder, above].includes(home) || above === folder || existsSync(join(folder, '.git'))
  return isLast ? [folder] : [folder, ...foldersOfProject(above, home)]
}

/** A folder that the user may not list is not part of their project. */
function holds(folder: string, name: RegExp): boolean {
  try {
    return readdirSync(folder).some((file) => name.test(file))
  } catch {
    return false
  }
}

/** A URL of another form than Cairn's counts only at a known address, where it may be the path of a former registry. */
function repositoryOf(url: string, fleet: KnownFleet): string | [] {
  const found = /\/repository\/[\w.-]+/.exec(url)
  return found ? url.slice(0, found.index + found[0].length) : (siteOf(url, fleet) ?? [])
}
