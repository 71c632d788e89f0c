/** The lists of packages and sources, by component and architecture, and what each package adds to them. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { ListEntry } from '../../protocol/format/index-set.js'
import { listArtifacts } from './entry.js'
import { FLAT, type Place } from './place.js'

/** The set of the flat index. */
export const FLAT_SET = './'
/** Snippets name this suite, so that a client can be configured before anything is published. */
const FIRST = listOf('stable/main', 'binary-amd64')

/** apt complains about a repository that does not have the list of its machine, even if all packages are for every architecture. */
const USUAL = ['binary-all', 'binary-amd64', 'binary-arm64', 'binary-armhf', 'binary-i386', 'source']
const IN_SUITE = /^dists\/(.+)\/((?:binary-[^/]+|source))\/(?:Packages|Sources)\.gz$/

export function firstLists({ settings }: RepositoryRecord): string[] {
  const suite = settings?.default_suite
  return ['Packages.gz', FIRST, ...(suite === undefined ? [] : [listOf(`${suite}/main`, 'binary-amd64')])]
}

/** Each component has a list for every architecture of its suite. */
export function listsAlongside(lists: readonly string[], present: readonly string[]): string[] {
  const foldersOf = new Map<string, Set<string>>()
  const known = (path: string) => {
    const [, place = '', folder = ''] = IN_SUITE.exec(path) ?? []
    const suite = setOf(path)
    const folders = foldersOf.get(suite) ?? new Set(USUAL)
    foldersOf.set(suite, folders)
    return { place, folder, folders }
  }
  for (const path of present) {
    const { folder, folders } = known(path)
    if (folder !== '') folders.add(folder)
  }
  const places = new Map(lists.map((path) => known(path)).map(({ place, folders }) => [place, folders]))
  return [...places].flatMap(([place, folders]) =>
    place === FLAT ? [] : [...folders].map((folder) => listOf(place, folder)),
  )
}

/** Packages for every architecture are in the list of each one, too: debootstrap and programs that copy suites read no other. */
export function repeatedList(list: string): string | undefined {
  const [, place = '', folder = ''] = IN_SUITE.exec(list) ?? []
  return folder.startsWith('binary-') && folder !== 'binary-all' ? listOf(place, 'binary-all') : undefined
}

export function* entriesOf(versions: readonly VersionRecord[]): Generator<ListEntry, void, undefined> {
  for (const version of versions)
    for (const { file, text, places } of listArtifacts(version)) {
      const isSource = file.path.endsWith('.dsc')
      const content = isSource
        ? `${text}\n`
        : `${text}Filename: ${file.path}\nSize: ${file.size}\nSHA256: ${file.digest}\n\n`
      const folder = isSource ? 'source' : `binary-${/_([^_]+)\.deb$/.exec(file.path)?.[1]}`
      for (const place of places) yield { list: listOf(place, folder), content }
    }
}

function listOf(place: Place, folder: string): string {
  const name = folder === 'source' ? 'Sources.gz' : 'Packages.gz'
  return place === FLAT ? name : `dists/${place}/${folder}/${name}`
}

/** The sections of a Release file, by the length of the digests in them. */
const SECTIONS: ReadonlyMap<number, string> = new Map([
  [64, 'SHA256'],
  [128, 'SHA512'],
  [40, 'SHA1'],
  [32, 'MD5Sum'],
])

export function sectionOf(digest: string): string {
  return SECTIONS.get(digest.length) ?? ''
}

/** Another path of a list, which contains its digest. apt uses it because it never leads to other bytes. */
export function lastingPath(path: string, digest: string): string {
  return path.replace(/(?<![^/])[^/]+$/, `by-hash/${sectionOf(digest)}/${digest}`)
}

export function setOf(list: string): string {
  return /^dists\/[^/]+\//.exec(list)?.[0] ?? FLAT_SET
}
