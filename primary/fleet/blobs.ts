/** Sends blobs to nodes: those that a record names in a scope that the node may see, unless the rules of the scope block them. */
import type pg from 'pg'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { type BundleAsk, type BundledBlob, encodeBundled } from '../../protocol/contract/wire/swarm.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bundle } from '../../protocol/stores/blobs/bundle.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { BaselinePublisher } from '../database/log/baselines.js'

export interface FleetBlobsParts {
  pool: pg.Pool
  metadata: Pick<Metadata, 'snapshots'>
  blobs: Blobs & { leaves(stored: StoredBlob): Promise<Uint8Array> }
  /** The blobs of the newest baseline count as part of their scopes. */
  baselines: Pick<BaselinePublisher, 'held'>
  /** Whether the blob may be passed on to a node that sees these scopes. */
  passes: (scope: string, digest: Digest, sees: ScopeFilter) => Promise<boolean>
  /** Called with the number of bytes of each chunk that is sent. */
  onBlobBytes: (bytes: number) => void
}

/** Whether a node may see a scope. */
export type ScopeFilter = (scope: string) => boolean

export class FleetBlobs {
  readonly #parts: FleetBlobsParts

  constructor(parts: FleetBlobsParts) {
    this.#parts = parts
  }

  /** Throws `missing`, `forbidden`. */
  async open(digest: string, scope: string, sees: ScopeFilter): Promise<Bytes> {
    return this.#counted(await this.#parts.blobs.open(await this.permitted(digest, scope, sees), scope))
  }

  /** Throws `missing`, `forbidden`. */
  async leaves(digest: string, scope: string, sees: ScopeFilter): Promise<Uint8Array> {
    const { blobs } = this.#parts
    const stored = await this.permitted(digest, scope, sees)
    return blobs.leaves(stored).catch(async (error: unknown) => {
      if (!(error instanceof RegistryError && error.code === 'blob_missing')) throw error
      // Opening a lost blob fetches it from the nodes that have it.
      await blobs.open(stored, scope)
      return blobs.leaves(stored)
    })
  }

  /**
   * Several small blobs in one reply. Blobs that the node may not have are left out. The reply is sent in one piece, since sending each
   * part by itself costs more than waiting for the last.
   */
  async bundle({ scope, scopes, digests }: BundleAsk, sees: ScopeFilter): Promise<Uint8Array> {
    const wanted = digests.map((digest, at) => ({ digest, scope: scopes?.[at] ?? scope }))
    const recorded = await this.#recorded(wanted)
    const scopeOf = new Map<StoredBlob, string>()
    const passing = wanted.map(async ({ digest, scope }, at) => {
      const stored = recorded[at]
      if (!stored || !sees(scope) || !(await this.#passes(scope, digest, sees))) return undefined
      scopeOf.set(stored, scope)
      return stored
    })
    const found: BundledBlob[] = []
    const read = (stored: StoredBlob) => this.#whole(stored, scopeOf.get(stored) ?? scope)
    for await (const blobs of bundle(await Promise.all(passing), read)) found.push(...blobs)
    return encodeBundled(found)
  }

  /** The blob as the scope records it, whatever the rules say. */
  async recordedIn(scope: string, digest: Digest): Promise<StoredBlob | undefined> {
    return (await this.#recorded([{ scope, digest }]))[0]
  }

  /** The record of a blob that the node may have. Throws `missing`, `forbidden`. */
  async permitted(digest: string, scope: string, sees: ScopeFilter): Promise<StoredBlob> {
    if (!/^[0-9a-f]{64}$/.test(digest)) throw new RegistryError('invalid', 'That is no SHA-256 digest')
    const stored = sees(scope) ? await this.recordedIn(scope, digest as Digest) : undefined
    if (!stored) throw new RegistryError('missing', `No repository that this node may hold has the blob ${digest}`)
    if (!(await this.#passes(scope, stored.digest, sees)))
      throw new RegistryError('forbidden', `The blob ${digest} is blocked there`, { code: 'blocked' })
    return stored
  }

  async #passes(scope: string, digest: Digest, sees: ScopeFilter): Promise<boolean> {
    return this.#parts.baselines.held(scope, digest) !== undefined || this.#parts.passes(scope, digest, sees)
  }

  /**
   * Each wanted blob, if a file, a listing or the newest baseline of its scope names it. Listings and indexes over the whole repository
   * count after they were replaced, too: a node may be about to read one when the next one comes.
   */
  async #recorded(wanted: readonly { scope: string; digest: Digest }[]): Promise<(StoredBlob | undefined)[]> {
    const { rows } = await this.#parts.pool.query<{ at: number; value: string }>({
      name: 'row_digests',
      // The offset keeps the planner from reading all replaced files of the scope for each digest.
      text: `select wanted.at::int, found.value from unnest($1::text[], $2::text[]) with ordinality as wanted (digest, scope, at) cross join lateral (
               select value from record where kind = 'file' and digest = wanted.digest and scope = wanted.scope and until is null and value::json ->> 'removedAt' is null
               union all select value::json ->> 'blob' from record where kind = 'listing' and listing_digest = wanted.digest and scope = wanted.scope and until is null
               union all select case kind when 'listing' then value::json ->> 'blob' else value end from (
                 select kind, scope, value from record where coalesce(digest, listing_digest) = wanted.digest and until is not null offset 0
               ) as replaced where scope = wanted.scope and (kind = 'listing' or value::json ->> 'package' like '%/') limit 1) found`,
      values: [wanted.map(({ digest }) => digest), wanted.map(({ scope }) => scope)],
    })
    const found = new Map(rows.map(({ at, value }) => [at, JSON.parse(value) as StoredBlob]))
    const { baselines, metadata } = this.#parts
    return Promise.all(
      wanted.map(
        async ({ scope, digest }, at) =>
          found.get(at + 1) ?? baselines.held(scope, digest) ?? metadata.snapshots.of(scope)?.blob(digest),
      ),
    )
  }

  async #whole(stored: StoredBlob, scope: string): Promise<Uint8Array> {
    const whole = this.#parts.blobs.ready?.(stored, scope)?.whole
    if (whole) {
      this.#parts.onBlobBytes(whole.length)
      return whole
    }
    const parts: Uint8Array[] = []
    for await (const chunk of this.#counted(await this.#parts.blobs.open(stored, scope)).read()) parts.push(chunk)
    return parts.length === 1 && parts[0] ? parts[0] : Buffer.concat(parts)
  }

  #counted(bytes: Bytes): Bytes {
    const count = this.#parts.onBlobBytes
    return {
      size: bytes.size,
      source: bytes.source,
      async *read(range, signal) {
        for await (const chunk of bytes.read(range, signal)) {
          count(chunk.length)
          yield chunk
        }
      },
    }
  }
}
