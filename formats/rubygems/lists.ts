/**
 * Lists of all gems: the compact index that Bundler reads (`versions`, `names`), and the lists in Ruby's own format that `gem search` and
 * old clients read (`specs` and its variants).
 */
import { createHash } from 'node:crypto'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { IndexSetSupport, ListEntry } from '../../protocol/format/index-set.js'
import { isOffered, renderInfo } from './entry.js'
import { listHead } from './marshal.js'
import { type GemId, parseVersionKey } from './name.js'
import { tupleOf } from './ruby-spec.js'
import { compareVersions, isPrerelease } from './version.js'

export const LISTS = 'index/'

export const [VERSIONS, NAMES] = ['versions', 'names']
export const [SPECS, PRERELEASES] = ['specs.4.8.gz', 'prerelease_specs.4.8.gz']
const LATEST = 'latest_specs.4.8.gz'
const PATHS = [VERSIONS, NAMES, SPECS, LATEST, PRERELEASES]

export const indexSets: IndexSetSupport = {
  lists: () => PATHS,
  // A virtual repository sends the lists of its upstreams together with its own (read-list.ts).
  entries: (versions) => (versions.every(({ meta }) => isOffered(meta)) ? [] : entriesOf(versions)),
  frame: (list, length) => ({ head: headOf(list, length) }),
  setOf: () => LISTS,
  files: (lists) => lists.map(({ path, blob }) => ({ path, content: blob })),
}

export function headOf(list: string, length: number): string | Uint8Array {
  return isText(list) ? '---\n' : listHead(length)
}

export function isList(path: string): boolean {
  return PATHS.includes(path)
}

/** Whether the list is part of the compact index. */
export function isText(path: string): boolean {
  return path === VERSIONS || path === NAMES
}

/** `versions`: all versions of one gem. */
export function* entriesOf(versions: readonly VersionRecord[]): Iterable<ListEntry & { content: string | Uint8Array }> {
  const name = versions[0]?.package ?? ''
  const md5 = createHash('md5').update(renderInfo(versions)).digest('hex')
  yield { list: NAMES, content: `${name}\n` }
  yield { list: VERSIONS, content: `${name} ${versions.map(({ version }) => version).join(',')} ${md5}\n` }
  const latest = new Map<string, GemId>()
  for (const { version: key } of versions) {
    const gem = { name, ...parseVersionKey(key) }
    const isStable = !isPrerelease(gem.version)
    yield { list: isStable ? SPECS : PRERELEASES, content: tupleOf(gem) }
    const before = latest.get(gem.platform)
    if (isStable && (!before || (compareVersions(gem.version, before.version) ?? 0) > 0)) latest.set(gem.platform, gem)
  }
  for (const gem of latest.values()) yield { list: LATEST, content: tupleOf(gem) }
}
