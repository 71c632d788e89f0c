/**
 * Keeps what clients push through this node, so that it need not come back over the line. The node copies each body that it forwards, and
 * the primary's receipt tells which files it has stored (wire/receipt.ts). A file enters the cache only if the node could have fetched it,
 * and only with the bytes of its signed record. Nothing here knows a format, and nothing here fails a push.
 */
import { rm } from 'node:fs/promises'
import type { Digest, RecordedFile } from '../../protocol/contract/records/files.js'
import type { ReceiptEntry } from '../../protocol/contract/wire/receipt.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { abortable } from '../../protocol/runtime/abortable.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import { BodyCopy, type CopySpace } from './body-copy.js'
import { dropAll, UnfinishedUploads } from './unfinished-uploads.js'
import { candidatesIn } from './wrapped-file.js'

export interface PushesOptions {
  folder: string
  cache: Pick<Cache, 'limit' | 'has' | 'fits' | 'take'>
  /** Returns the bytes that the disk has to spare. */
  spare: () => number
  /** Returns the record of a file with this digest, if this node may have its bytes. */
  recorded: (digest: Digest) => Promise<{ file: RecordedFile; scope: string } | undefined>
  /** Fetches a small file that the primary has made from a push, such as the metadata of a wheel. */
  fetchSoon: (file: RecordedFile, scope: string) => void
  nowMs: () => number
  onError: (error: unknown) => void
}

/** One forwarded write. */
export interface Push {
  watch(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>
  /** Call it once. `status` is undefined if the primary has not answered. It never throws. */
  end(status: number | undefined, receipt: readonly ReceiptEntry[]): Promise<void>
}

type Chunks = AsyncGenerator<Uint8Array, void, undefined>

/** The longest time for which a client, or a sync policy, waits until a file is in the cache. The copying goes on afterwards. */
const WAIT_MS = 10_000
const SEARCHED_BYTES = 256 * 1024 * 1024
const MADE_FILE_BYTES = 1024 * 1024
/** These refusals tell a client where to continue its upload, or to renew its token. */
const CONTINUED = new Set([401, 409, 416, 429])

export class Pushes {
  readonly #options: PushesOptions
  readonly #space: CopySpace
  readonly #uploads: UnfinishedUploads
  /** Pushes that have been sent in full, and whose files may be about to enter the cache. */
  readonly #ending = new Set<Promise<void>>()
  readonly #keeping = new Set<Promise<void>>()
  #closed = false

  constructor(options: PushesOptions) {
    this.#options = options
    this.#space = { folder: options.folder, left: options.cache.limit, spare: options.spare }
    this.#uploads = new UnfinishedUploads(options.nowMs)
  }

  /** Removes the copies that a crash left behind. */
  async start(): Promise<void> {
    await rm(this.#options.folder, { recursive: true, force: true }).catch(this.#options.onError)
  }

  async close(): Promise<void> {
    this.#closed = true
    await Promise.all(this.#keeping)
    await this.start()
  }

  /** Drops the parts of uploads that their clients have abandoned. */
  expire(): Promise<void> {
    return this.#uploads.dropIdle()
  }

  /** A change can arrive before the reply to its push. Whoever would fetch its files waits for this first. */
  async settled(): Promise<void> {
    if (this.#ending.size > 0) await atMost(Promise.all(this.#ending))
  }

  begin({ path, length }: Pick<HttpRequest, 'path' | 'length'>, hasBody: boolean): Push {
    const copy = new BodyCopy(this.#space)
    const ended = Promise.withResolvers<void>()
    const noteSent = (): void => {
      this.#ending.add(ended.promise)
      void ended.promise.then(() => this.#ending.delete(ended.promise))
    }
    const isCopied = (length ?? 0) <= this.#space.left
    if (!hasBody) noteSent()
    return {
      async *watch(body) {
        yield* isCopied ? copy.watch(body) : body
        noteSent()
      },
      end: (status, receipt) => {
        const keeping = this.#end(copy, path, status, receipt).catch(this.#options.onError)
        this.#keeping.add(keeping)
        void keeping.then(() => this.#keeping.delete(keeping))
        ended.resolve(keeping)
        return atMost(keeping)
      },
    }
  }

  async #end(
    copy: BodyCopy,
    path: string,
    status: number | undefined,
    receipt: readonly ReceiptEntry[],
  ): Promise<void> {
    const isAccepted = status !== undefined && status < 300
    const finished = new Set([copy])
    const budget = { left: SEARCHED_BYTES }
    try {
      await copy.complete()
      for (const entry of receipt)
        if (entry.kind === 'part') {
          if (await this.#uploads.add(entry, copy, path)) finished.delete(copy)
        } else if (entry.kind === 'end') {
          const parts = this.#uploads.take(entry.upload)
          for (const part of parts) finished.add(part)
          if (isAccepted && entry.digest && parts.length > 0) await this.#keep(entry.digest, () => [joined(parts)])
        } else if (isAccepted) {
          const beginning = Buffer.from(entry.beginning, 'base64')
          await this.#keep(entry.digest, (size) => candidatesIn(copy, { size, beginning }, budget))
        }
      if (!isAccepted && !CONTINUED.has(status ?? 0)) await this.#uploads.dropAt(path)
    } finally {
      await dropAll([...finished])
    }
  }

  async #keep(digest: string, candidates: (size: number) => Iterable<Chunks> | AsyncIterable<Chunks>): Promise<void> {
    const { cache, recorded, fetchSoon } = this.#options
    const found = cache.has(digest as Digest) ? undefined : await recorded(digest as Digest)
    if (!found || found.file.size === 0 || !cache.fits(found.file.size)) return
    const { file, scope } = found
    for await (const bytes of candidates(file.size))
      try {
        return await cache.take(this.#untilClosed(bytes), { size: file.size, expected: file })
      } catch (error) {
        if (!(error instanceof RegistryError)) throw error
      } finally {
        await bytes.return()
      }
    if (file.size <= MADE_FILE_BYTES) fetchSoon(file, scope)
  }

  async *#untilClosed(chunks: Chunks): Chunks {
    for await (const chunk of chunks) {
      if (this.#closed) throw new RegistryError('unavailable', 'The node is stopping')
      yield chunk
    }
  }
}

async function* joined(parts: readonly BodyCopy[]): Chunks {
  for (const part of parts) yield* part.read()
}

async function atMost(work: Promise<unknown>): Promise<void> {
  await abortable(work, deadline(WAIT_MS)).catch(() => undefined)
}
