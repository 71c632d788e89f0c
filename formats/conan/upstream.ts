/**
 * Reads other Conan registries as upstreams. A name's versions come from a search, and a reference's revisions from their list; both become
 * listings. Everything below a revision is requested by its path and kept: files, and the documents that list files and binaries.
 */

import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { DocumentSource, UpstreamListing, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { isoTime, plausibleTime } from '../text/time.js'
import { EMPTY_ENTRY, writeTime } from './entry.js'
import { factsIn } from './facts.js'
import { parsePath } from './path.js'
import { folderOf, parseRecipe, parseReference, type Reference, recipeOf, textOf } from './reference.js'
import { compareVersions } from './version-order.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
/** Number of a name's newest versions whose age is looked up, for the minimum age. Older ones count as old. */
const NEWEST = 3
/** The time of a version's first revision does not change. */
const FIRST_REVISION_SECONDS = 86_400
/** The document is parsed in place. */
const MOST_VALUES = 300_000
const NAMES = /^\w\*\/$/
const BINARY_FILE = /^((?:[^/]+\/){6}packages\/[^/]+\/revisions)\/([^/]+)\/files\//
const REVISION = /^[\w+.-]{1,100}$/

export const upstream: UpstreamProtocol = {
  whereToFind: '“conan remote list” prints it',
  probe: { entry: { paths: ['search?q=zlib'], pattern: /"results"/ } },
  root: 'v2/conans',
  login: '../users/authenticate',
  listing: {
    ask: (name) => {
      if (NAMES.test(name)) return { path: `search?q=${encodeURIComponent(name.slice(0, -1))}` }
      const reference = parseReference(name)
      if (reference) return { path: revisionsPath(reference) }
      const versions = parseRecipe(name)
      return versions && { path: `search?q=${encodeURIComponent(textOf(versions('*')))}` }
    },
    parse: (name, document, source) => {
      if (NAMES.test(name)) return parseNames(document)
      const versions = parseReference(name) ? undefined : parseRecipe(name)
      return versions ? parseSearch(versions, document, source) : parseRevisions(document)
    },
    packageOf: (path) => {
      const known = parsePath(path)
      return known && textOf(known.reference)
    },
    unlisted: (path) => parsePath(path)?.recipe,
  },
  factsIn,
  mutable: (path) => parsePath(path)?.changes === true,
  // A binary can join the revision of a recipe at any time. The list of the binary's own revisions says when.
  dateBeside: (path) => {
    const [, list, revision] = BINARY_FILE.exec(path) ?? []
    const read = (document: Uint8Array) =>
      parseRevisions(document).versions.find(({ version }) => version === revision)?.publishedAt || undefined
    return list === undefined ? undefined : { path: list, read }
  },
}

/** The listing whose versions are all the upstream's names that begin like this one. It is kept like an index over the whole repository. */
export function namesLike(name: string): string {
  return `${name.charAt(0)}*/`
}

/** Beside the names, the listing has the packages of references with a user. */
function parseNames(document: Uint8Array): UpstreamListing {
  const names = new Set(parseResults(document).flatMap((one) => [one.name, recipeOf(one).package]))
  return listingOf([...names].map((version) => ({ version, publishedAt: BEGINNING, files: [], meta: EMPTY_ENTRY })))
}

/** The references in the answer to a search. Throws `upstream`. */
export function parseResults(document: Uint8Array): Reference[] {
  const { results } = objectIn(document)
  if (!Array.isArray(results)) throw new RegistryError('upstream', "The upstream's answer is no list of recipes")
  return results.flatMap((text) => (typeof text === 'string' ? (parseReference(text) ?? []) : []))
}

async function parseSearch(
  versions: (version: string) => Reference,
  document: Uint8Array,
  source: Pick<DocumentSource, 'read'>,
): Promise<UpstreamListing> {
  const results = parseResults(document)
  const isListed = (one: Reference) => textOf(versions(one.version)) === textOf(one)
  const listed = results.filter(isListed)
  const others = new Set(results.filter((one) => !isListed(one)).map((one) => recipeOf(one).package))
  const sorted = [...new Set(listed.map(({ version }) => version))].sort((a, b) => compareVersions(a, b) ?? 0)
  const newest = new Set(sorted.slice(-NEWEST))
  const offer = async (version: string): Promise<OfferedVersion> => {
    const publishedAt = newest.has(version) ? await firstTime(versions(version), source) : BEGINNING
    return { version, publishedAt, files: [], meta: EMPTY_ENTRY }
  }
  return {
    ...listingOf(await Promise.all(sorted.map(offer))),
    meta: others.size === 0 ? '' : JSON.stringify([...others].sort()),
  }
}

/** The other packages that the search for a name's versions has found, such as those of other users. `meta`: that of the name's package. */
export function othersIn(meta: string): string[] {
  const others = meta === '' ? [] : parseJson(meta, 'A stored entry')
  return Array.isArray(others) ? others.filter((one) => typeof one === 'string') : []
}

async function firstTime(reference: Reference, source: Pick<DocumentSource, 'read'>): Promise<string> {
  const document = await source.read(revisionsPath(reference), FIRST_REVISION_SECONDS)
  return (document && parseRevisions(document).versions[0]?.publishedAt) ?? ''
}

/** The upstream lists the newest revision first. */
export function parseRevisions(document: Uint8Array): UpstreamListing {
  const { revisions } = objectIn(document)
  if (!Array.isArray(revisions)) throw new RegistryError('upstream', "The upstream's answer is no list of revisions")
  return listingOf(revisions.filter(isObject).flatMap(revisionOffer).reverse())
}

function revisionOffer({ revision, time }: JsonObject): OfferedVersion[] {
  if (typeof revision !== 'string' || !REVISION.test(revision)) return []
  const meta = isoTime(time) === undefined ? EMPTY_ENTRY : writeTime(String(time))
  return [{ version: revision, publishedAt: plausibleTime(time) ?? '', files: [], meta }]
}

function listingOf(versions: OfferedVersion[]): UpstreamListing {
  return { created: BEGINNING, modified: versions.at(-1)?.publishedAt ?? '', meta: '', tags: {}, versions }
}

function objectIn(document: Uint8Array): JsonObject {
  const value = parseJson(document, "The upstream's answer", MOST_VALUES)
  if (!isObject(value)) throw new RegistryError('upstream', "The upstream's answer is no object")
  return value
}

function revisionsPath(reference: Reference): string {
  return `${folderOf(reference)}/revisions`
}
