/**
 * The content store with a limit for the bytes of remote repositories. Beyond the limit, the least recently used blobs are evicted. Their
 * records stay: nodes that have the bytes go on serving them, and the primary fetches them again from the upstream, which must send exactly
 * the recorded bytes. Blobs that hosted repositories, snapshots or listings refer to are never evicted, nor files that may change at the
 * upstream.
 */

import type pg from 'pg'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { siteOf } from '../../../protocol/format/download-site.js'
import type { Format } from '../../../protocol/format/format.js'
import { isMutable } from '../../../protocol/format/moving-paths.js'
import type { RepositoryOrigin } from '../../../protocol/registry/kinds/origin.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Arrival } from '../../../protocol/stores/arrival.js'
import type { Blobs, ContentStore, ListedBlob, Upload, WriteOptions } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeclaredState } from '../../database/declared-state.js'

export interface RemoteBlobsParts {
  declared: DeclaredState
  store: ContentStore
  pool: Pick<pg.Pool, 'query'>
  metadata: Metadata
  formats: readonly Format[]
  /** In bytes. undefined: no limit. */
  limit: number | undefined
  nowMs: () => number
  onFault: (error: unknown) => void
}

interface CachedBlob {
  size: number
  /** If the same bytes are written again after this time, something else needs them, and eviction leaves them alone. */
  sinceMs: number
}

export class RemoteBlobs implements Blobs {
  readonly #parts: RemoteBlobsParts
  /** Evictable blobs, the least recently used first. */
  readonly #kept = new Map<Digest, CachedBlob>()
  readonly #fetching = new Map<Digest, Promise<Arrival>>()
  #used = 0
  #evicting: Promise<void> | undefined
  #origin: Pick<RepositoryOrigin, 'fetch'> | undefined

  constructor(parts: RemoteBlobsParts) {
    this.#parts = parts
  }

  /** Names the origin that evicted bytes are fetched from again. */
  fetchFrom(origin: Pick<RepositoryOrigin, 'fetch'>): void {
    this.#origin = origin
  }

  /** Counts what is stored. The oldest blobs count as the least recently used. */
  async start(): Promise<void> {
    const { store, pool, limit } = this.#parts
    if (limit === undefined) return
    const { rows } = await pool.query<{ digest: Digest }>(
      `select distinct digest from record where kind = 'file' and until is null and scope = any($1)`,
      [this.#scopes()],
    )
    const recorded = new Set(rows.map(({ digest }) => digest))
    const found: ListedBlob[] = []
    for await (const entry of store.list()) if (recorded.has(entry.digest)) found.push(entry)
    for (const { digest, size, writtenAtMs } of found.sort((a, b) => a.writtenAtMs - b.writtenAtMs))
      this.#keep(digest, size, writtenAtMs + 1)
    this.#evict()
  }

  async close(): Promise<void> {
    await this.#evicting
  }

  /** Must be called with every change. */
  observe(change: Change): void {
    if (this.#parts.limit === undefined || this.#parts.metadata.scope(change.scope)?.type !== 'remote') return
    const files = change.kind === 'hold' ? [change.file] : change.kind === 'publish' ? change.manifest.files : []
    for (const file of files) if ('digest' in file) this.#keep(file.digest, file.size, this.#parts.nowMs())
    this.#evict()
  }

  async open(file: RecordedFile | StoredBlob, scope: string): Promise<Bytes> {
    this.#touch(file.digest)
    try {
      return await this.#parts.store.open(file, scope)
    } catch (error) {
      const record = this.#parts.metadata.scope(scope)
      const isAway = error instanceof RegistryError && error.kind === 'unavailable'
      if (!isAway || record?.type !== 'remote' || !('path' in file) || !this.#origin) throw error
      const arrival = await this.#again(record, file, this.#origin)
      return { size: file.size, source: 'upstream', read: (range, signal) => arrival.readAhead(range, signal) }
    }
  }

  ready(file: RecordedFile | StoredBlob, scope: string): Bytes | undefined {
    this.#touch(file.digest)
    return this.#parts.store.ready?.(file, scope)
  }

  has(digest: Digest): Promise<boolean> {
    return this.#parts.store.has(digest)
  }

  write(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<StoredBlob> {
    return this.#parts.store.write(body, options)
  }

  begin(id?: string): Promise<Upload> {
    return this.#parts.store.begin(id)
  }

  resume(id: string): Promise<Upload | undefined> {
    return this.#parts.store.resume(id)
  }

  leaves(stored: StoredBlob): Promise<Uint8Array> {
    return this.#parts.store.leaves(stored)
  }

  #again(record: RepositoryRecord, file: RecordedFile, origin: Pick<RepositoryOrigin, 'fetch'>): Promise<Arrival> {
    const running = this.#fetching.get(file.digest)
    if (running) return running
    const begun = this.#fetch(record, file, origin)
    const forget = () => void this.#fetching.delete(file.digest)
    this.#fetching.set(file.digest, begun)
    begun.then(({ done }) => done.then(forget, forget), forget)
    return begun
  }

  async #fetch(
    record: RepositoryRecord,
    { path, digest, size }: RecordedFile,
    origin: Pick<RepositoryOrigin, 'fetch'>,
  ): Promise<Arrival> {
    const recorded = await this.#parts.metadata.file(record.scope, path)
    const owner = async () => ({ version: recorded?.version ?? '', promised: { sha256: digest } })
    const wanted = { path, package: recorded?.package ?? path, owner, held: undefined }
    const found = await origin.fetch(record, wanted)
    if (!found || !('done' in found))
      throw new RegistryError('unavailable', `${path} is not held here any more, and its upstream does not have it`, {
        code: 'upstream_lost',
        retryAfter: 60,
      })
    const kept = () => {
      this.#keep(digest, size, this.#parts.nowMs())
      this.#evict()
    }
    found.done.then(kept, () => undefined)
    return found
  }

  #scopes(): string[] {
    const { metadata } = this.#parts
    return metadata.repositories().flatMap(({ type, scope }) => (type === 'remote' ? [scope] : []))
  }

  #keep(digest: Digest, size: number, sinceMs: number): void {
    if (this.#parts.limit === undefined) return
    this.#forget(digest)
    this.#kept.set(digest, { size, sinceMs })
    this.#used += size
  }

  #forget(digest: Digest): void {
    this.#used -= this.#kept.get(digest)?.size ?? 0
    this.#kept.delete(digest)
  }

  #touch(digest: Digest): void {
    const kept = this.#kept.get(digest)
    if (!kept) return
    this.#kept.delete(digest)
    this.#kept.set(digest, kept)
  }

  #evict(): void {
    const { limit = Number.POSITIVE_INFINITY, onFault } = this.#parts
    if (this.#used <= limit) return
    this.#evicting ??= this.#makeRoom(limit)
      .catch(onFault)
      .finally(() => {
        this.#evicting = undefined
      })
  }

  async #makeRoom(limit: number): Promise<void> {
    while (this.#used > limit) {
      const victims = this.#oldest(this.#used - limit)
      const mayGo = await this.#evictable([...victims.keys()])
      for (const [digest, { sinceMs }] of victims) {
        // A blob that must stay belongs to more than this cache, and stops counting towards its limit.
        this.#forget(digest)
        if (mayGo.has(digest)) await this.#parts.store.delete(digest, sinceMs)
      }
    }
  }

  #oldest(bytes: number): Map<Digest, CachedBlob> {
    const victims = new Map<Digest, CachedBlob>()
    let excess = bytes
    for (const [digest, kept] of this.#kept) {
      if (excess <= 0) break
      victims.set(digest, kept)
      excess -= kept.size
    }
    return victims
  }

  async #evictable(digests: Digest[]): Promise<Set<Digest>> {
    const { pool, declared, metadata, formats } = this.#parts
    const { rows } = await pool.query<{ digest: Digest; scope: string; name: string }>({
      name: 'evictable',
      text: `select digest, scope, name from record where kind = 'file' and until is null and digest = any($1)
             union all select listing_digest, '', '' from record where kind = 'listing' and until is null and listing_digest = any($1)`,
      values: [digests],
    })
    const staying = rows.filter(({ scope, name }) => {
      const record = metadata.scope(scope)
      const format = formats.find((one) => one.name === record?.format)
      const { lookup } = format?.upstream ?? {}
      if (lookup?.sourceOf && lookup.referenceOf(name)) return true
      if (record?.type !== 'remote' || record.snapshot || !format) return true
      if (siteOf(record, format.upstream)?.kindOf(name) === 'generated') return true
      return isMutable(record, format, name) || format.upstream?.mayBeGenerated?.(name)
    })
    const stay = new Set(staying.map(({ digest }) => digest))
    const isKept = await declared.keeper(pool, metadata)
    return new Set(digests.filter((digest) => !stay.has(digest) && !isKept(digest)))
  }
}
