/** Fetches Go's entries from the registry into the local folder, and uploads new ones in the background. Nothing here fails a build. */
import { createReadStream } from 'node:fs'
import { abortable } from '../../../protocol/runtime/abortable.js'
import { bounded } from '../../../protocol/runtime/bounded.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import { reasonOf } from '../../client.js'
import { accessIn, type GrantedCacheAccess, MAX_ACCESS_BYTES } from '../access.js'
import { CacheConnection, type CacheRequest } from '../connection.js'
import type { GoEntry, LocalGoEntries } from './local-entries.js'

const UPLOADS_AT_ONCE = 8
const CLOSING_MS = 30_000

export class SharedGoEntries {
  readonly #path: string
  readonly #token: string | undefined
  readonly #local: LocalGoEntries
  readonly #connection: CacheConnection
  /** undefined: the registry cannot be used. */
  readonly #access: Promise<GrantedCacheAccess | undefined>
  readonly #queue = new ParallelQueue(UPLOADS_AT_ONCE)
  readonly #uploads = new Set<Promise<void>>()

  constructor(
    { url, key, token }: { url: string; key: string; token: string | undefined },
    local: LocalGoEntries,
    warn: (sentence: string) => void,
  ) {
    this.#path = `/cache/${key}`
    this.#token = token
    this.#local = local
    this.#connection = new CacheConnection(url, warn)
    this.#access = this.#askAccess(key)
  }

  async fetch(action: string): Promise<GoEntry | undefined> {
    const reply = (await this.#access) && (await this.#send({ method: 'GET', path: `/go/${action}` }))
    if (!reply) return undefined
    const { status, headers, body } = reply
    const entry = {
      output: String(headers['x-go-output-id']),
      size: Number(headers['content-length']),
      // The result of a test of unknown age must not outlive `go clean -testcache`.
      timeMs: Math.min(Date.now(), Number(/^\d+$/.exec(String(headers['x-go-time']))?.[0] ?? 0)),
    }
    try {
      if (status !== 200 || !/^[\da-f]{64}$/.test(entry.output) || Number.isNaN(entry.size)) {
        if (status !== 404) this.#connection.report(`answers ${status} without an entry`)
        return undefined
      }
      await this.#local.store(action, entry, bounded(body, entry.size))
      return entry
    } catch (error) {
      const reason = error instanceof RegistryError ? error.message : reasonOf(error)
      this.#connection.report(`has sent an entry that cannot be used (${reason})`)
      return undefined
    } finally {
      reply.discard()
    }
  }

  /** `durationMs`: how long the go command has needed to make the output. */
  upload(action: string, { output, size, timeMs }: GoEntry, durationMs: number | undefined): void {
    const headers = {
      'content-length': String(size),
      'x-go-output-id': output,
      'x-go-time': String(timeMs),
      ...(durationMs !== undefined && { 'x-artifact-duration': String(Math.round(durationMs)) }),
    }
    const path = this.#local.pathOf(output)
    // The file is opened only if it is sent.
    const body = { [Symbol.asyncIterator]: () => createReadStream(path)[Symbol.asyncIterator]() }
    const upload = this.#queue.run(async () => {
      if (!(await this.#access)?.writes) return
      const reply = await this.#send({ method: 'PUT', path: `/go/${action}`, headers, body })
      reply?.discard()
      if (reply && reply.status >= 300) this.#connection.report(`answers ${reply.status} to an upload`)
    })
    this.#uploads.add(upload)
    void upload.then(() => this.#uploads.delete(upload))
  }

  /** Waits for the uploads, but not without end. */
  async close(): Promise<void> {
    await abortable(Promise.all(this.#uploads), deadline(CLOSING_MS)).catch(() =>
      this.#connection.report(`has not taken ${this.#uploads.size} entries in time`),
    )
    await this.#connection.close()
  }

  async #askAccess(key: string): Promise<GrantedCacheAccess | undefined> {
    const reply = await this.#send({ method: 'GET', path: '' })
    if (!reply) return undefined
    const text = await collect(reply.body, MAX_ACCESS_BYTES).then(String, () => '')
    const access = reply.status === 200 ? accessIn(text) : undefined
    const hint = reply.status === 401 ? '; set CAIRN_TOKEN to a valid token, or run `cairn login`' : ''
    if (!access) this.#connection.giveUp(`does not serve ${key} to you (status ${reply.status})${hint}`)
    return access
  }

  #send({ path, headers, ...request }: CacheRequest) {
    const login = this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }
    return this.#connection.send({ ...request, path: this.#path + path, headers: { ...headers, ...login } })
  }
}
