/**
 * Looks into a file of a repository: what an archive contains, one folder at a time, and the text of a file or an entry. Clients need the
 * right to download the file.
 */

import { isUtf8 } from 'node:buffer'
import { z } from 'zod'
import type { FileRecord } from '../../contract/records/packages.js'
import type { ArchiveEntry, ArchiveFile, ArchiveListing, ArchiveReader } from '../../format/archives.js'
import type { Repository } from '../../format/repository.js'
import { clientOf } from '../../http/reading-client.js'
import { requireDownload } from '../../registry/access/visible-files.js'
import type { Bytes } from '../../runtime/bytes.js'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'
import { contentsShape } from '../shapes/contents.js'
import { after, limit } from '../shapes/page.js'
import { endpoint } from './endpoint.js'
import type { ReadOptions } from './read-options.js'

/** In bytes. Longer texts are cut. */
const MAX_TEXT = 1024 * 1024

type Contents = z.input<typeof contentsShape>

export const contentsQuery = z.strictObject({
  entry: z.string().max(4096).default('').meta({ description: 'A file in the archive, or a folder with a slash' }),
  after,
  limit,
})

export function contentsEndpoint({ gate, metadata, formats, open, contents }: ReadOptions) {
  return endpoint({
    name: 'contents.get',
    method: 'GET',
    path: '/api/v1/repositories/{key}/contents/{path*}',
    summary: 'What an archive contains, or the text of a file, without downloading it',
    access: { repository: 'read' },
    query: contentsQuery,
    reply: contentsShape,
    handle: async ({ repository, principal, params: { path }, query, request }) => {
      const opened = open(repository, principal)
      const record = await requireDownload({ gate, metadata, formats }, principal, opened, path)
      const file = archiveOf(opened, record, clientOf(request, principal).client)
      return contentsOf(contents, { ...file, path, size: record.size }, query, request.signal)
    },
  })
}

/** Throws `missing` if the archive has no such entry. */
export async function contentsOf(
  contents: ArchiveReader | undefined,
  file: ArchiveFile & { path: string; size: number },
  query: z.output<typeof contentsQuery>,
  signal: AbortSignal,
): Promise<Contents> {
  const about = { path: file.path, entry: query.entry }
  if (query.entry === '' || query.entry.endsWith('/')) {
    const listing = await contents?.list(file, signal)
    if (pace.isDue) await pace.rest()
    if (listing) return { ...about, ...folderOf(listing, query) }
    if (query.entry === '') return { ...about, ...fileOf(file.size, await beginningOf(await file.open(), signal)) }
  }
  const found = await contents?.read(file, query.entry, MAX_TEXT, signal)
  if (pace.isDue) await pace.rest()
  if (!found) throw noEntry(file.path, query.entry)
  return { ...about, ...fileOf(found.size, found.bytes) }
}

export function archiveOf(repository: Repository, file: FileRecord, client: string): ArchiveFile {
  return { digest: file.digest, name: file.path.split('/').at(-1) ?? '', client, open: () => repository.open(file) }
}

/** One folder of an archive. Throws `missing` if it is not there. */
export function folderOf(
  { entries, isComplete }: ArchiveListing,
  query: { entry: string; after?: string | undefined; limit: number },
): Omit<Contents, 'path' | 'entry'> {
  /** The first entry for each name. The name of a folder ends with a slash. */
  const byName = new Map<string, ArchiveEntry>()
  for (const entry of entries) {
    const { path } = entry
    if (!path.startsWith(query.entry)) continue
    const name = path.slice(query.entry.length, path.indexOf('/', query.entry.length) + 1 || path.length)
    if (!byName.has(name)) byName.set(name, entry)
  }
  if (byName.size === 0 && query.entry !== '') throw noEntry('the archive', query.entry)
  const sorted = [...byName.keys()].filter((name) => query.after === undefined || name > query.after).sort()
  const shown = sorted.slice(0, query.limit).map((name): Contents['items'][number] => {
    const [path, entry] = [query.entry + name, byName.get(name)]
    if (!entry || name.endsWith('/')) return { name, path, kind: 'folder', size: null, modified_at: null }
    const { isFile, size, modified } = entry
    return { name, path, kind: isFile ? 'file' : 'link', size: isFile ? size : null, modified_at: timeOf(modified) }
  })
  const next = sorted.length > shown.length ? (shown.at(-1)?.name ?? null) : null
  return { kind: 'folder', size: null, items: shown, next, text: null, is_complete: isComplete }
}

function fileOf(size: number, bytes: Buffer): Omit<Contents, 'path' | 'entry'> {
  const text = textOf(bytes, bytes.length < size)
  const kind = text === undefined ? 'binary' : 'text'
  return { kind, size, items: [], next: null, text: text ?? null, is_complete: bytes.length === size }
}

/** undefined: the bytes are no text. `isCut`: the last character may lack a part. */
export function textOf(bytes: Buffer, isCut: boolean): string | undefined {
  if (bytes.includes(0)) return undefined
  for (let cut = 0; cut <= (isCut ? 3 : 0); cut++) {
    const whole = bytes.subarray(0, bytes.length - cut)
    if (isUtf8(whole)) return whole.toString('utf8')
  }
  // Old text files are often in Latin-1. Binary data contains control characters, which text does not.
  const text = bytes.toString('latin1')
  return CONTROL.test(text) ? undefined : text
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const CONTROL = /[\0-\x08\x0e-\x1a\x1c-\x1f\x7f-\x9f]/

async function beginningOf(bytes: Bytes, signal: AbortSignal): Promise<Buffer> {
  const chunks: Buffer[] = []
  const range = { start: 0, end: Math.min(bytes.size, MAX_TEXT) }
  if (range.end > 0) for await (const chunk of bytes.read(range, signal)) chunks.push(Buffer.from(chunk))
  return Buffer.concat(chunks)
}

function noEntry(path: string, entry: string): RegistryError {
  return new RegistryError('missing', `There is no ${entry} in ${path}`, { code: 'entry_missing' })
}

function timeOf(seconds: number): string | null {
  return seconds > 0 && seconds < 253_402_300_800 ? new Date(seconds * 1000).toISOString() : null
}
