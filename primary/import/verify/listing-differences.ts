/** The differences between two listings of a package that a client would notice: versions, tags, files, checksums, deprecations and yanks. */

import type { PromisedHashes } from '../../../protocol/contract/records/files.js'
import type { OfferedVersion, PackageListing } from '../../../protocol/contract/records/listing.js'
import { DIGITS, fileNameOf } from '../placed-item.js'
import { isPublishable, type RepositoryPair } from './pair.js'

export interface ListingDifference {
  /** Identifies the difference within the package. */
  about: string
  message: string
  /** The paths under which an import's report may name the files of the versions concerned. */
  paths: string[]
}

export function* listingDifferences(
  pair: RepositoryPair,
  name: string,
  source: PackageListing,
  cairn: PackageListing,
): Generator<ListingDifference, void, undefined> {
  const versions = both(source, cairn, ({ versions }) => versions.map((one) => [one.version, one]))
  const pathsOf = (version = ''): string[] => {
    const files = (versions.get(version) ?? []).flatMap((one) => one?.files ?? [])
    const { lookup, listing } = pair.format.upstream ?? {}
    const named = (lookup?.ask(name, version) ?? []).map(({ path }) => path)
    const first = listing?.datedBy?.({ package: name, version }) ?? []
    return [...files.flatMap(({ path }) => [path, fileNameOf(path)]), ...named, ...first]
  }
  for (const [version, [old, own]] of versions) {
    const messages = old && own ? versionDifferences(pair, name, old, own) : [onlyOne(`version ${version}`, old)]
    for (const message of messages) yield { about: message, message, paths: pathsOf(version) }
  }
  const declared = both(source, cairn, ({ meta }) => Object.entries(pair.support.tagsIn?.(meta) ?? {}))
  const tags = both(source, cairn, ({ tags }) => Object.entries(tags))
  for (const [tag, [old, own]] of [...tags, ...[...declared].filter(([, [old]]) => old !== undefined)]) {
    if (old === own) continue
    const message =
      old === undefined || own === undefined ? onlyOne(`the tag ${tag}`, old) : other(`The tag ${tag}`, old, own)
    yield { about: `tag ${tag}`, message, paths: [tag, old, own].flatMap((one) => (one ? pathsOf(one) : [])) }
  }
}

function* versionDifferences(
  pair: RepositoryPair,
  name: string,
  source: OfferedVersion,
  cairn: OfferedVersion,
): Generator<string, void, undefined> {
  const { version } = source
  const [old, own] = [source, cairn].map((one) => pair.format.facts?.({ ...one, package: name }, undefined))
  const quoted = (text: string | undefined) => (text === undefined ? 'absent' : JSON.stringify(text.slice(0, 150)))
  if (old?.deprecated !== own?.deprecated)
    yield other(`The deprecation of ${version}`, quoted(old?.deprecated), quoted(own?.deprecated))
  if ((old?.withdrawn === undefined) !== (own?.withdrawn === undefined))
    yield `Version ${version} is yanked only at ${old?.withdrawn === undefined ? 'Cairn' : 'the source'}`
  const files = both(source, cairn, ({ files, meta }) =>
    files
      .filter(({ path }) => isPublishable(pair, path))
      .map(({ path, promised = {} }) => [fileNameOf(path), pair.support.sumsIn?.(meta) ?? promised]),
  )
  for (const [file, [sums, ownSums]] of files) {
    if (!sums || !ownSums) yield onlyOne(`the file ${file}`, sums)
    const hash = HASHES.find((one) => sums?.[one] && ownSums?.[one] && sums[one] !== ownSums[one])
    if (hash) yield other(`The ${hash} of ${file}`, sums?.[hash] ?? '', ownSums?.[hash] ?? '')
  }
}

const HASHES = Object.keys(DIGITS) as (keyof PromisedHashes)[]

/** Joins the entries of both sides by their keys. */
function both<S, V>(
  source: S,
  cairn: S,
  entriesOf: (side: S) => [string, V][],
): Map<string, [V | undefined, V | undefined]> {
  const [old, own] = [new Map(entriesOf(source)), new Map(entriesOf(cairn))]
  return new Map([...old.keys(), ...own.keys()].map((key) => [key, [old.get(key), own.get(key)]]))
}

function onlyOne(what: string, atSource: unknown): string {
  return `Only ${atSource === undefined ? 'Cairn' : 'the source'} lists ${what}`
}

function other(what: string, source: string, cairn: string): string {
  return `${what} is ${source} at the source, and ${cairn} at Cairn`
}
