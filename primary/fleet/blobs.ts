/** Sends blobs to nodes: those that a record names in a scope that the node may see, unless the rules of the scope block them. */
import type pg from 'pg'
import { bundle } from '../../protocol/blobs/bundle.js'
import type { Blobs, Bytes } from '../../protocol/blobs/store.js'
import { RegistryError } from '../../protocol/errors.js'
import type { Metadata } from '../../protocol/ports.js'
import type { Digest, StoredBlob } from '../../protocol/records/files.js'
import { type BundleAsk, type BundledBlob, encodeBundled } from '../../protocol/wire/swarm.js'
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
    return this.#counted(await this.#parts.blobs.open(await this.#file(digest, scope, sees), scope))
  }

  /** Throws `missing`, `forbidden`. */
  async leaves(digest: string, scope: string, sees: ScopeFilter): Promise<Uint8Array> {
    return this.#parts.blobs.leaves(await this.#file(digest, scope, sees))
  }

  /**
   * Several small blobs in one reply. Blobs that the node may not have are left out. The reply is sent in one piece, since sending each
   * part by itself costs more than waiting for the last.
   */
  async bundle({ scope, digests }: BundleAsk, sees: ScopeFilter): Promise<Uint8Array> {
    const recorded = sees(scope) ? await this.#recorded(digests, scope) : new Map<string, StoredBlob>()
    const passing = digests.map(async (digest) => {
      const stored = recorded.get(digest)
      return stored && (await this.#passes(scope, digest, sees)) ? stored : undefined
    })
    const found: BundledBlob[] = []
    for await (const blobs of bundle(await Promise.all(passing), (stored) => this.#whole(stored, scope)))
      found.push(...blobs)
    return encodeBundled(found)
  }

  /** The blob as the scope records it, whatever the rules say. */
  async recordedIn(scope: string, digest: Digest): Promise<StoredBlob | undefined> {
    return (await this.#recorded([digest], scope)).get(digest)
  }

  async #file(digest: string, scope: string, sees: ScopeFilter): Promise<StoredBlob> {
    if (!/^[0-9a-f]{64}$/.test(digest)) throw new RegistryError('invalid', 'That is no SHA-256 digest')
    const stored = sees(scope) ? (await this.#recorded([digest], scope)).get(digest) : undefined
    if (!stored) throw new RegistryError('missing', `No repository that this node may hold has the blob ${digest}`)
    if (!(await this.#passes(scope, stored.digest, sees)))
      throw new RegistryError('forbidden', `The blob ${digest} is blocked there`, { code: 'blocked' })
    return stored
  }

  async #passes(scope: string, digest: Digest, sees: ScopeFilter): Promise<boolean> {
    return this.#parts.baselines.held(scope, digest) !== undefined || this.#parts.passes(scope, digest, sees)
  }

  /**
   * The blobs among `digests` that a file, a listing or the newest baseline of the scope names. Listings and indexes over the whole
   * repository count after they were replaced, too: a node may be about to read one when the next one comes.
   */
  async #recorded(digests: readonly string[], scope: string): Promise<Map<string, StoredBlob>> {
    const { rows } = await this.#parts.pool.query<{ value: string }>({
      name: 'row_digests',
      text: `select found.value from unnest($1::text[]) as wanted (digest) cross join lateral (
               select value from record where kind = 'file' and digest = wanted.digest and scope = $2 and until is null and value::json ->> 'removedAt' is null
               union all select value::json ->> 'blob' from record where kind = 'listing' and listing_digest = wanted.digest and scope = $2 and until is null
               union all select value::json ->> 'blob' from record where kind = 'listing' and coalesce(digest, listing_digest) = wanted.digest and scope = $2
                 and until is not null
               union all select value from record where kind = 'file' and coalesce(digest, listing_digest) = wanted.digest and scope = $2
                 and until is not null and value::json ->> 'package' like '%/' limit 1) found`,
      values: [digests, scope],
    })
    const found = new Map<string, StoredBlob>()
    for (const stored of [
      ...rows.map(({ value }) => JSON.parse(value) as StoredBlob),
      ...digests.flatMap((digest) => this.#parts.baselines.held(scope, digest) ?? []),
    ])
      found.set(stored.digest, stored)
    const frozen = this.#parts.metadata.snapshots.of(scope)
    for (const digest of frozen ? digests : []) {
      const stored = await frozen?.blob(digest as Digest)
      if (stored) found.set(digest, stored)
    }
    return found
  }

  async #whole(stored: StoredBlob, scope: string): Promise<Uint8Array> {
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
