/** Caches the contents of layers and of packages' files, so that each is read once, however many versions and requests need it. */
import { createHash } from 'node:crypto'
import type pg from 'pg'
import type { Format } from '../../../protocol/format/format.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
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
    const { pool, formats } = this.#parts
    const stored = await this.stored(digest, role)
    if (stored) return stored
    const contents = await this.#queue.run(() => this.#read(open, role))
    await pool.query(
      `insert into layer_contents (digest, contents, readers) values ($1, $2, $3)
       on conflict (digest) do update set contents = excluded.contents, readers = excluded.readers`,
      [keyOf(digest, role), JSON.stringify(contents), readersOf(formats)],
    )
    return contents
  }

  async #read(open: () => Promise<Bytes>, role: BlobRole): Promise<LayerContents> {
    const { formats, ending } = this.#parts
    ending.throwIfAborted()
    const limit = deadline(LAYER_MS, ending)
    return readLayer(await open(), formats, limit, role).catch((cause: unknown) => {
      const isLate = limit.aborted && !ending.aborted
      throw isLate ? new RegistryError('unavailable', TOO_SLOW, { cause, code: 'layer_too_slow' }) : cause
    })
  }
}

/** The name of a file can tell what it is, so the same bytes are read again in another role. */
function keyOf(digest: string, { name, links }: BlobRole): string {
  if (name === undefined && links === undefined) return digest
  return `${digest} ${createHash('sha256')
    .update(JSON.stringify([name, links]))
    .digest('base64url')}`
}
