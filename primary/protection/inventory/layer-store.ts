/** Caches the contents of layers and of packages' files, so that each is read once, however many versions and requests need it. */
import { createHash } from 'node:crypto'
import type pg from 'pg'
import type { Format } from '../../../protocol/format/format.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { textArray } from '../../database/postgres/binary-array.js'
import { type BlobRole, type LayerContents, readersOf, readLayer } from './layers.js'

export interface LayerStoreParts {
  pool: Pick<pg.Pool, 'query'>
  /** The ecosystems whose packages are looked for. */
  formats: readonly Format[]
  ending: AbortSignal
}

export const TOO_SLOW = 'A layer took more than 30 minutes to read, and is tried again later'

const LAYER_MS = 30 * 60_000
const AT_ONCE = 2
const MOST_WAITING = 1000
/** In characters. Longer contents do not wait in memory for those of other blobs. */
const SHORT_CONTENTS = 16 * 1024

export type LayerSource = Pick<LayerStore, 'contentsOf' | 'stored'>

export class LayerStore {
  readonly #parts: LayerStoreParts
  readonly #queue = new ParallelQueue(AT_ONCE)
  /** Stored contents are parsed in one piece, so requests are served between two of them. */
  readonly #loading = new SerialQueue()
  /** The keys are those of `keyOf`. */
  readonly #wanted = new Map<string, Promise<LayerContents>>()

  constructor(parts: LayerStoreParts) {
    this.#parts = parts
  }

  /**
   * The caller has made sure that its repository has the layer. The reading goes on if the caller gives up, so that a second request finds
   * the result. Throws what `open` throws, `throttled`, and `unavailable` with the code `layer_too_slow` after the deadline; none of that is kept.
   */
  async contentsOf(digest: string, open: () => Promise<Bytes>, role: BlobRole = {}): Promise<LayerContents> {
    const key = keyOf(digest, role)
    const wanted = this.#wanted.get(key)
    if (wanted) return wanted
    if (this.#wanted.size >= MOST_WAITING)
      throw new RegistryError('throttled', 'Too many layers are waiting to be read', { retryAfter: 30 })
    const found = this.#find(digest, open, role).finally(() => this.#wanted.delete(key))
    this.#wanted.set(key, found)
    return found
  }

  /**
   * Lets `work` read many small blobs with two queries in all: one tells which of them are new, and one stores their contents when `work`
   * has ended. Other blobs are treated as usual.
   */
  async together<T>(
    blobs: readonly { digest: string; role: BlobRole }[],
    work: (layers: LayerSource) => Promise<T>,
  ): Promise<T> {
    const { pool, formats } = this.#parts
    const unknown = new Set(blobs.map(({ digest, role }) => keyOf(digest, role)))
    const { rows } = await pool.query<{ digest: string }>({
      name: 'layers_known',
      text: 'select digest from layer_contents where digest = any($1) and readers = $2',
      values: [[...unknown], readersOf(formats)],
    })
    for (const { digest } of rows) unknown.delete(digest)
    const unstored = new Map<string, string>()
    const result = await work({
      stored: (digest, role) => this.stored(digest, role),
      contentsOf: async (digest, open, role = {}) => {
        const key = keyOf(digest, role)
        if (!unknown.has(key)) return this.contentsOf(digest, open, role)
        const contents = await this.#queue.run(() => this.#read(open, role))
        const text = JSON.stringify(contents)
        if (text.length <= SHORT_CONTENTS) unstored.set(key, text)
        else await this.#store(new Map([[key, text]]))
        return contents
      },
    })
    if (unstored.size > 0) await this.#store(unstored)
    return result
  }

  /** Forgets the layers that no repository has any more. `scopes`: the repositories that exist, since deleted ones keep their records. */
  async forgetRemoved(scopes: readonly string[]): Promise<void> {
    await this.#parts.pool.query(
      `delete from layer_contents as layer
       where not exists (select from record where kind = 'file' and until is null and record.digest = left(layer.digest, 64)
                         and scope = any($1) and value not like '%"removedAt":%')`,
      [scopes],
    )
  }

  /** undefined: the blob has not been read by today's readers. */
  stored(digest: string, role: BlobRole = {}): Promise<LayerContents | undefined> {
    const { pool, formats } = this.#parts
    return this.#loading.run(async () => {
      const { rows } = await pool.query<{ contents: string }>(
        'select contents from layer_contents where digest = $1 and readers = $2',
        [keyOf(digest, role), readersOf(formats)],
      )
      return rows[0] && (JSON.parse(rows[0].contents) as LayerContents)
    })
  }

  async #find(digest: string, open: () => Promise<Bytes>, role: BlobRole): Promise<LayerContents> {
    const stored = await this.stored(digest, role)
    if (stored) return stored
    const contents = await this.#queue.run(() => this.#read(open, role))
    await this.#store(new Map([[keyOf(digest, role), JSON.stringify(contents)]]))
    return contents
  }

  /** The rows are written in the order of their keys, so that two writers cannot wait for each other. */
  async #store(contents: ReadonlyMap<string, string>): Promise<void> {
    const { pool, formats } = this.#parts
    await pool.query({
      name: 'layers_store',
      text: `insert into layer_contents (digest, contents, readers) select k, c, $3 from unnest($1::text[], $2::text[]) as t(k, c) order by k
             on conflict (digest) do update set contents = excluded.contents, readers = excluded.readers`,
      values: [[...contents.keys()], textArray([...contents.values()]), readersOf(formats)],
    })
  }

  async #read(open: () => Promise<Bytes>, role: BlobRole): Promise<LayerContents> {
    const { formats, ending } = this.#parts
    ending.throwIfAborted()
    // A `deadline` would stay in memory for half an hour, for each file that was published.
    const limit = new AbortController()
    const timer = setTimeout(() => limit.abort(), LAYER_MS).unref()
    const end = (): void => limit.abort(ending.reason)
    ending.addEventListener('abort', end)
    try {
      return await readLayer(await open(), formats, limit.signal, role)
    } catch (cause) {
      const isLate = limit.signal.aborted && !ending.aborted
      throw isLate ? new RegistryError('unavailable', TOO_SLOW, { cause, code: 'layer_too_slow' }) : cause
    } finally {
      clearTimeout(timer)
      ending.removeEventListener('abort', end)
    }
  }
}

/** The name of a file can tell what it is, so the same bytes are read again in another role. */
function keyOf(digest: string, { name, links }: BlobRole): string {
  if (name === undefined && links === undefined) return digest
  return `${digest} ${createHash('sha256')
    .update(JSON.stringify([name, links]))
    .digest('base64url')}`
}
