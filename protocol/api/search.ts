/**
 * Searches the files of all repositories that the principal may read. It uses only replicated data, so a node can answer too. Virtual
 * repositories are skipped, because their members are searched.
 */
import { z } from 'zod'
import type { Gate } from '../access/gate.js'
import { refuseStale } from '../access/refusal.js'
import { RegistryError } from '../errors.js'
import type { Format } from '../format.js'
import type { Metadata, Principal } from '../ports.js'
import type { Digest } from '../records/files.js'
import type { FileRecord } from '../records/packages.js'
import type { RepositoryRecord } from '../records/repositories.js'
import type { Repository } from '../repository.js'
import { matches } from '../runtime/glob.js'
import { readVisible } from './artifacts.js'
import { after, cursorAt, limit, placeOf } from './page.js'

/** Finds where a digest is recorded, in visible files only. */
export type FindHolders = (digest: Digest) => Promise<{ scope: string; path: string }[]>

/** Files that one request looks at, of those that the principal may see. Beyond them, the cursor names the last one. */
const MOST = 500_000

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
  /** A search over all repositories skips those of other formats. Default: it skips none. */
  formats?: readonly Pick<Format, 'name'>[]
}

/** Throws `invalid` for a cursor that was not returned by this function, and for a search without any term. */
export async function searchArtifacts(
  over: SearchContext,
  principal: Principal,
  query: SearchQuery,
  signal?: AbortSignal,
): Promise<{ found: SearchHit[]; next: string | null }> {
  if (!query.name && !query.version && !query.path && !query.checksum)
    throw new RegistryError('invalid', 'Search for a name, version, path or checksum')
  const wanted = filterOf(query)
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
  const digest = digestOf(query.checksum)
  if (digest && over.holders) return byDigest(over, principal, repositories, digest, wanted, query.limit)
  return scan(over, principal, repositories, { ...query, signal }, wanted)
}

/** A digest is recorded in few places, so one page is enough. */
async function byDigest(
  over: SearchContext,
  principal: Principal,
  repositories: RepositoryRecord[],
  digest: Digest,
  wanted: (file: FileRecord) => boolean,
  most: number,
) {
  const found: SearchHit[] = []
  for (const { scope, path } of (await over.holders?.(digest)) ?? []) {
    const record = repositories.find((one) => one.scope === scope)
    if (!record || !over.gate.maySeeMetadata(principal, record, path)) continue
    // Looks the file up as a listing would, without asking an origin.
    const [file] = await over.open(record, principal).files({ prefix: path, limit: 1 })
    if (file?.path === path && wanted(file)) found.push({ key: record.key, file })
    if (found.length === most) break
  }
  return { found, next: null }
}

async function scan(
  { gate, open }: SearchContext,
  principal: Principal,
  repositories: RepositoryRecord[],
  { path: pattern, after: cursor, limit: most, signal }: SearchQuery & { signal: AbortSignal | undefined },
  wanted: (file: FileRecord) => boolean,
) {
  const [startKey, startPath] = cursor === undefined ? [''] : placeOf(cursor, z.tuple([z.string()], z.string()))
  const prefix = pattern?.split('*', 1)[0] ?? ''
  const found: SearchHit[] = []
  let read = 0
  for (const record of repositories) {
    const { key } = record
    if (key < startKey) continue
    const request = {
      prefix,
      after: key === startKey ? startPath : undefined,
      allowedPrefixes: gate.allowedPrefixes(principal, record),
      signal,
    }
    const maySee = (path: string) => gate.maySeeMetadata(principal, record, path)
    for await (const files of readVisible(open(record, principal), request, maySee)) {
      found.push(...files.filter(wanted).map((file) => ({ key, file })))
      const page = found.slice(0, most)
      const last = page.at(-1)
      if (last && found.length > most) return { found: page, next: cursorAt([last.key, last.file.path]) }
      read += files.length
      const [end] = files.slice(-1)
      if (end && read > MOST) return { found, next: cursorAt([key, end.path]) }
    }
  }
  return { found, next: null }
}

function filterOf({ name, version, path, checksum }: SearchQuery): (file: FileRecord) => boolean {
  const part = name?.toLowerCase()
  const glob = part?.includes('*') ? part : `*${part}*`
  const pathGlob = path?.includes('*') ? path : `${path}*`
  const sum = checksum?.toLowerCase().replace(/^\w+:/, '')
  return (file) =>
    (part === undefined || matches(glob, file.package.toLowerCase())) &&
    (version === undefined || file.version === version) &&
    (path === undefined || matches(pathGlob, file.path)) &&
    (sum === undefined || [file.digest, file.hashes.sha1, file.hashes.sha512, file.hashes.md5].includes(sum))
}

function digestOf(checksum: string | undefined): Digest | undefined {
  const sum = checksum?.toLowerCase().replace(/^sha256:/, '')
  return sum !== undefined && /^[0-9a-f]{64}$/.test(sum) ? (sum as Digest) : undefined
}
