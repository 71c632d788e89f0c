/**
 * Searches the files of all repositories that the principal may read. It uses only replicated data, so a node can answer too. Virtual
 * repositories are skipped, because their members are searched.
 */
import { z } from 'zod'
import type { Digest, ScopedPath } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { Repository } from '../../format/repository.js'
import type { Gate } from '../../registry/access/gate.js'
import { refuseStale } from '../../registry/access/refusal.js'
import { readVisible } from '../../registry/access/visible-files.js'
import { composed } from '../../registry/catalogue/query.js'
import { byBytes } from '../../runtime/byte-order.js'
import { cursorAt, placeOf } from '../../runtime/cursor.js'
import { RegistryError } from '../../runtime/errors.js'
import { matches } from '../../runtime/glob.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { after, firstPage, limit, partial } from '../shapes/page.js'

export const MAX_HOLDERS = 10_000

/** Finds where a digest is recorded, in visible files only. It may stop at `MAX_HOLDERS`, and may leave out other scopes than a given one. */
export type FindHolders = (digest: Digest, scope?: string) => Promise<ScopedPath[]>

export interface FileQuestion {
  /** Local and remote repositories, in the order of the answer. */
  repositories: readonly Pick<RepositoryRecord, 'scope' | 'type'>[]
  /** Only paths after this one count in the first repository. */
  after: string | undefined
  /** `name` and `path` are globs. `name` and `checksum` are in lowercase. */
  terms: Record<'name' | 'version' | 'path' | 'checksum', string | undefined>
  limit: number
}

/**
 * Finds the first files that match, by repository and path, whoever asks. Files that do not match may be among them.
 * undefined: no index can be asked at the moment.
 */
export type FindFiles = (question: FileQuestion) => Promise<ScopedPath[] | undefined>

interface RecordsQuestion extends FileQuestion {
  repositories: readonly RepositoryRecord[]
}

/** Files that one request looks at, of those that the principal may see. Beyond them, the cursor names the last one. */
const MOST = 500_000
/** The size of further questions to the store, if the files of the first one did not fill a page. */
const FURTHER_PLACES = 2000
const PLACES_AT_ONCE = 8
/** A partial search goes through so many repositories at a time, and begins no further ones after this time. */
const PART = { repositories: 25, ms: 100 }
const placeShape = z.tuple([z.string()], z.string())

const term = z.string().min(1).max(1024).optional()
export const searchQuery = z.strictObject({
  name: term.meta({ description: 'Package name: a part of it, or a pattern with "*"' }),
  version: term.meta({ description: 'Exact' }),
  path: term.meta({ description: 'Beginning of the path, or a pattern with "*"' }),
  checksum: z
    .string()
    .regex(
      /^(?:(?:sha256|sha1|sha512|md5):)?[0-9A-Fa-f]{32,128}$/,
      'must be a hexadecimal MD5, SHA-1, SHA-256 or SHA-512',
    )
    .optional(),
  repository: z.string().max(64).optional(),
  after,
  limit,
  partial,
})
export type SearchQuery = z.output<typeof searchQuery>

export interface SearchHit {
  key: string
  file: FileRecord
}

interface SearchContext {
  metadata: Metadata
  gate: Gate
  /** Opens a repository as the principal sees it. */
  open: (record: RepositoryRecord, principal: Principal) => Repository
  holders?: FindHolders
  /** Default: all files of each repository are read. */
  findFiles?: FindFiles
  /** A search over all repositories skips those of other formats. Default: it skips none. */
  formats?: readonly Pick<Format, 'name'>[]
}

interface RunningSearch {
  over: SearchContext
  principal: Principal
  signal: AbortSignal | undefined
}

/** Throws `invalid` for a cursor that was not returned by this function, and for a search without any term. */
export async function searchArtifacts(
  over: SearchContext,
  principal: Principal,
  query: SearchQuery,
  signal?: AbortSignal,
): Promise<{ found: SearchHit[]; next: string | null; progress?: { done: number; total: number } }> {
  if (!query.name && !query.version && !query.path && !query.checksum)
    throw new RegistryError('invalid', 'Search for a name, version, path or checksum')
  const terms = termsOf(query)
  const wanted = filterOf(terms)
  const isKnown = ({ format }: RepositoryRecord) => over.formats?.some(({ name }) => name === format) ?? true
  const repositories = over.metadata
    .repositories()
    .filter(
      (record) =>
        record.type !== 'virtual' &&
        (query.repository === undefined ? isKnown(record) : query.repository === record.key) &&
        over.gate.sees(principal, record),
    )
  // A search over all repositories skips those whose data is too old; a search in one repository reports it.
  if (query.repository !== undefined) for (const record of repositories) refuseStale(over.gate, record)
  const search = { over, principal, signal }
  const [startKey, startPath] = query.after === undefined ? [''] : placeOf(query.after, placeShape)
  const left = repositories.filter(({ key }) => key >= startKey)
  const question = {
    repositories: left,
    after: left[0]?.key === startKey ? startPath : undefined,
    terms,
    limit: query.limit + 1,
  }
  const digest = digestOf(query.checksum)
  const holders = digest && (await over.holders?.(digest))
  const isListed = holders !== undefined && holders.length !== MAX_HOLDERS
  if (isListed) return firstMatches(visibleAt(search, left, inOrder(holders, question)), wanted, query.limit)
  if (query.partial !== 'true') return firstMatches(candidates(search, question), wanted, query.limit)
  const unsearched = [...left]
  const page = await firstMatches(candidatesForAWhile(search, question, unsearched), wanted, query.limit)
  if (page.next !== null || !unsearched[0]) return page
  const progress = { done: repositories.length - unsearched.length, total: repositories.length }
  return { ...page, next: cursorAt([unsearched[0].key]), progress }
}

/** Takes the repositories that it searches out of `unsearched`. */
async function* candidatesForAWhile(
  search: RunningSearch,
  question: RecordsQuestion,
  unsearched: RepositoryRecord[],
): AsyncGenerator<SearchHit[]> {
  const endMs = performance.now() + PART.ms
  let { after } = question
  do {
    yield* candidates(search, { ...question, repositories: unsearched.splice(0, PART.repositories), after })
    after = undefined
  } while (unsearched.length > 0 && performance.now() < endMs)
}

/** The places that come after the cursor, by repository and path. */
function inOrder(places: readonly ScopedPath[], { repositories, after = '' }: RecordsQuestion): ScopedPath[] {
  const ranks = new Map(repositories.map(({ scope }, rank) => [scope, rank]))
  const rankOf = ({ scope }: ScopedPath) => ranks.get(scope) ?? -1
  return places
    .filter((place) => (rankOf(place) || byBytes(place.path, after)) > 0)
    .sort((a, b) => rankOf(a) - rankOf(b) || byBytes(a.path, b.path))
}

/** `some`: files in the order of the search, of which not all need to match. */
async function firstMatches(some: AsyncIterable<SearchHit[]>, wanted: (file: FileRecord) => boolean, most: number) {
  const cursorOf = ({ key, file }: SearchHit) => cursorAt([key, file.path])
  const found: SearchHit[] = []
  let read = 0
  for await (const hits of some) {
    found.push(...hits.filter(({ file }) => wanted(file)))
    if (found.length > most) {
      const { items, next } = firstPage(found, most, cursorOf)
      return { found: items, next }
    }
    read += hits.length
    const end = hits.at(-1)
    if (end && read > MOST) return { found, next: cursorOf(end) }
  }
  return { found, next: null }
}

/**
 * The visible files that may match, by repository and path. The store's indexes do not know the files of snapshots, and do not help where
 * the principal may see a few folders only.
 */
async function* candidates(search: RunningSearch, question: RecordsQuestion): AsyncGenerator<SearchHit[]> {
  const { findFiles, gate } = search.over
  const needsScan = (record: RepositoryRecord) =>
    record.snapshot !== undefined || !gate.allowedPrefixes(search.principal, record).includes('')
  for (let { repositories, after } = question; repositories[0]; after = undefined) {
    const firstScanned = findFiles ? repositories.findIndex(needsScan) : 0
    const count = firstScanned < 0 ? repositories.length : Math.max(1, firstScanned)
    if (!findFiles || firstScanned === 0) yield* scanned(search, repositories[0], { ...question, after })
    else yield* indexed(search, findFiles, { ...question, repositories: repositories.slice(0, count), after })
    repositories = repositories.slice(count)
  }
}

async function* scanned(
  { over: { gate, open }, principal, signal }: RunningSearch,
  record: RepositoryRecord,
  { terms, after }: FileQuestion,
): AsyncGenerator<SearchHit[]> {
  const prefix = terms.path?.split('*', 1)[0] ?? ''
  const request = { prefix, after, allowedPrefixes: gate.allowedPrefixes(principal, record), signal }
  const maySee = (path: string) => gate.maySeeMetadata(principal, record, path)
  for await (const files of readVisible(open(record, principal), request, maySee))
    yield files.map((file) => ({ key: record.key, file }))
}

async function* indexed(
  search: RunningSearch,
  findFiles: FindFiles,
  first: RecordsQuestion,
): AsyncGenerator<SearchHit[]> {
  for (let question = first; ;) {
    const { repositories, limit: asked } = question
    const places = await findFiles(question)
    if (!places) {
      for (const [i, record] of repositories.entries())
        yield* scanned(search, record, i === 0 ? question : { ...question, after: undefined })
      return
    }
    yield* visibleAt(search, repositories, places)
    const last = places.at(-1)
    if (!last || places.length < asked) return
    const left = repositories.slice(repositories.findIndex(({ scope }) => scope === last.scope))
    question = { ...question, repositories: left, after: last.path, limit: FURTHER_PLACES }
  }
}

/** Looks the files up as a listing would, without asking an origin. */
async function* visibleAt(
  { over: { gate, open }, principal, signal }: RunningSearch,
  repositories: readonly RepositoryRecord[],
  places: readonly ScopedPath[],
): AsyncGenerator<SearchHit[]> {
  const records = new Map(repositories.map((record) => [record.scope, record]))
  const lookUp = async ({ scope, path }: ScopedPath): Promise<SearchHit[]> => {
    const record = records.get(scope)
    if (!record || !gate.maySeeMetadata(principal, record, path)) return []
    const [file] = await open(record, principal).files({ prefix: path, limit: 1 })
    return file?.path === path ? [{ key: record.key, file }] : []
  }
  for (let at = 0; at < places.length; at += PLACES_AT_ONCE) {
    signal?.throwIfAborted()
    yield (await Promise.all(places.slice(at, at + PLACES_AT_ONCE).map(lookUp))).flat()
  }
}

function termsOf({ name, version, path: typed, checksum }: SearchQuery): FileQuestion['terms'] {
  const part = name && composed(name).toLowerCase()
  const path = typed && composed(typed)
  return {
    name: part === undefined || part.includes('*') ? part : `*${part}*`,
    version,
    path: path === undefined || path.includes('*') ? path : `${path}*`,
    checksum: checksum?.toLowerCase().replace(/^\w+:/, ''),
  }
}

function filterOf({ name, version, path, checksum }: FileQuestion['terms']): (file: FileRecord) => boolean {
  return (file) =>
    (name === undefined || matches(name, file.package.toLowerCase())) &&
    (version === undefined || file.version === version) &&
    (path === undefined || matches(path, file.path)) &&
    (checksum === undefined || [file.digest, file.hashes.sha1, file.hashes.sha512, file.hashes.md5].includes(checksum))
}

function digestOf(checksum: string | undefined): Digest | undefined {
  const sum = checksum?.toLowerCase().replace(/^sha256:/, '')
  return sum !== undefined && /^[0-9a-f]{64}$/.test(sum) ? (sum as Digest) : undefined
}
