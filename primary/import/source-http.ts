/**
 * The HTTP reader that sources are given. It never has more requests open than the plan's limit, paces bytes, waits as long as Retry-After
 * says, and retries failures. It uses the client of upstreams, so deadlines, the egress policy and the proxy apply, and Docker's token flow
 * is followed. Credentials go to the source's own origin only.
 *
 * A request keeps its turn until its body is read. With a limit of one, a source that awaits another request inside `bytes` waits forever.
 */
import { setMaxListeners } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { z } from 'zod'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn, longJsonIn } from '../../protocol/runtime/reading/json-in.js'
import { Slots } from '../../protocol/runtime/slots.js'
import { UpstreamClient, type UpstreamClientOptions, type UpstreamReply } from '../packages/upstream/client.js'
import { authorizationOf, type UpstreamCredential } from '../packages/upstream/credentials.js'
import { readDocument } from '../packages/upstream/document.js'
import { UpstreamTokens } from '../packages/upstream/tokens.js'

export interface SourceLimits {
  /** Requests at once. */
  requests: number
  bytesPerSecond?: number | undefined
}

export interface SourceHttpOptions {
  /** The source's address. Relative addresses are resolved against it. */
  url: URL
  credential?: UpstreamCredential | undefined
  limits: SourceLimits
  outside: UpstreamClientOptions
  signal: AbortSignal
  /** The pause before the first retry; each further one is twice as long. */
  backoffMs?: number
}

export interface SourceRequest {
  /** A PUT has no body, and serves only to learn whether it is refused. */
  method?: 'HEAD' | 'PUT'
  headers?: Record<string, string>
  /** Sent by POST. Only for queries that change nothing, since they are retried. */
  body?: string
  /** What a token is for, where the source demands one for each image. */
  subject?: string
  /** A token that the source has given for the credentials. It is sent in their place. */
  bearer?: string
  /** Sent without the credentials, to learn what everybody may do. */
  isAnonymous?: true
  /** Sent in place of the import's own credentials, to learn what another user may do. */
  credential?: UpstreamCredential
  /** The largest document, in bytes. */
  limit?: number
}

export interface SourceReply {
  status: number
  /** Names in lowercase. */
  headers: ReadonlyMap<string, string>
  /** The URL after all redirects. */
  url: URL
  body: Buffer
}

const DOCUMENT_BYTES = 64 * 1024 * 1024
/** Attempts after failures, and after replies that ask for a pause. */
const ATTEMPTS = 3
const THROTTLED_ATTEMPTS = 50
const THROTTLED = new Set(['upstream_throttled', 'upstream_paused'])
/** The codes of a reply that began, and did not arrive whole. */
const BROKEN = new Set(['upstream_broke_off', 'upstream_slow'])

export class SourceHttp {
  /** Whether a reply has had the header X-Request-Id, as every reply of Cairn does. */
  mayBeCairn = false
  readonly #options: SourceHttpOptions
  readonly #client: UpstreamClient
  readonly #tokens: UpstreamTokens
  readonly #turns: Slots
  /** The time until which the bytes read so far have used up the rate limit. */
  #paidMs = 0
  readonly #stop = (): void => void this.#client.close()

  constructor(options: SourceHttpOptions) {
    const { outside, limits, signal } = options
    this.#options = options
    // One broken file must not open the circuit for all others.
    const budget = { concurrency: limits.requests, failures: Number.POSITIVE_INFINITY }
    this.#client = new UpstreamClient({ ...outside, budget })
    this.#tokens = new UpstreamTokens(this.#client, outside.guard, Date.now)
    this.#turns = new Slots(limits.requests, Number.POSITIVE_INFINITY)
    // Each waiting request adds a listener to the signal.
    setMaxListeners(0, signal)
    signal.addEventListener('abort', this.#stop, { once: true })
  }

  /** How many requests may be open at once. A source may send that many side by side; further ones wait. */
  get requests(): number {
    return this.#options.limits.requests
  }

  /** A whole reply with any status below 500, for the caller to judge. */
  get(address: string | URL, request: SourceRequest = {}): Promise<SourceReply> {
    const headers = { 'accept-encoding': 'gzip', ...request.headers }
    return this.exchange(address, { ...request, headers }, async (reply) => {
      const document = request.method ? { ...reply, headers: new Map() } : reply
      const body = await readDocument(document, request.limit ?? DOCUMENT_BYTES)
      return { status: reply.status, headers: reply.headers, url: reply.url, body }
    })
  }

  /** Hands a reply with any status below 500 to `read`, which must read or cancel its body. `read` is called again after a failure. */
  async exchange<T>(
    address: string | URL,
    request: SourceRequest,
    read: (reply: UpstreamReply) => Promise<T>,
  ): Promise<T> {
    const url = new URL(address, this.#options.url)
    for (let attempt = 1; ; attempt++) {
      await this.#turns.enter(this.#options.signal)
      try {
        const reply = await this.#send(url, request)
        this.mayBeCairn ||= reply.headers.has('x-request-id')
        return await read({ ...reply, body: this.#paced(reply.body) })
      } catch (error) {
        await this.#backOff(error, attempt)
      } finally {
        this.#turns.leave()
      }
    }
  }

  /** A parsed JSON document. Throws `missing`, `forbidden` or `upstream` unless the status is 200. */
  async json(address: string | URL, request: SourceRequest = {}): Promise<unknown> {
    const reply = await this.get(address, { ...request, headers: { accept: 'application/json', ...request.headers } })
    if (reply.status !== 200) throw refusalOf(reply)
    const document = await longJsonIn(reply.body)
    if (document !== undefined) return document
    throw new RegistryError('upstream', `The source sent no JSON for ${reply.url.pathname}`)
  }

  /** A body as a stream. Continues after a broken connection where the source allows that. Throws as `json` does. */
  async *bytes(address: string | URL, request: SourceRequest = {}): AsyncGenerator<Uint8Array, void, undefined> {
    const url = new URL(address, this.#options.url)
    let offset = 0
    let validator: string | undefined
    await this.#turns.enter(this.#options.signal)
    try {
      for (let attempt = 1; ; attempt++) {
        const before = offset
        try {
          const range = offset === 0 ? {} : { range: `bytes=${offset}-`, 'if-range': validator ?? '' }
          const headers = { 'accept-encoding': 'identity', ...request.headers, ...range }
          const reply = await this.#send(url, { ...request, headers })
          requireBytesFrom(offset, reply)
          if (offset === 0) validator = validatorOf(reply)
          for await (const chunk of this.#paced(reply.body)) {
            offset += chunk.length
            yield chunk
          }
          return
        } catch (error) {
          if (offset > 0 && validator === undefined) throw error
          if (offset > before) attempt = 1
          await this.#backOff(error, attempt)
        }
      }
    } finally {
      this.#turns.leave()
    }
  }

  async close(): Promise<void> {
    this.#options.signal.removeEventListener('abort', this.#stop)
    await this.#client.close()
  }

  async #send(url: URL, request: SourceRequest): Promise<UpstreamReply> {
    const { method, headers = {}, body, subject = '', bearer, isAnonymous } = request
    const { url: source, credential: given } = this.#options
    if (!/^https?:$/.test(url.protocol))
      throw new RegistryError('upstream', 'The source names an address that is neither http nor https')
    const credential = url.origin === source.origin && !isAnonymous ? (request.credential ?? given) : undefined
    const authorization = credential && (bearer === undefined ? authorizationOf(credential) : `Bearer ${bearer}`)
    const own = credential?.kind === 'header' ? { [credential.header]: credential.value } : undefined
    if (body !== undefined) return this.#client.get(url, { headers, authorization, own, body: Buffer.from(body) })
    try {
      return await this.#tokens.get(url, { scope: '', subject, headers, authorization, own, method })
    } catch (error) {
      if (!(error instanceof RegistryError) || error.code !== 'upstream_credentials') throw error
      throw new RegistryError('forbidden', `${url.host} refuses the credentials`, { code: 'source_credentials' })
    }
  }

  /** Waits until the next attempt is due, or throws if there is none. */
  async #backOff(error: unknown, attempt: number): Promise<void> {
    const { signal, backoffMs = 500 } = this.#options
    signal.throwIfAborted()
    if (!(error instanceof RegistryError)) throw error
    const isThrottled = THROTTLED.has(error.code)
    const isPassing = error.kind === 'unavailable' || BROKEN.has(error.code)
    if (!isPassing || attempt >= (isThrottled ? THROTTLED_ATTEMPTS : ATTEMPTS)) throw error
    await delay(isThrottled ? (error.retryAfter ?? 1) * 1000 : backoffMs * 2 ** (attempt - 1), undefined, { signal })
  }

  async *#paced(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    const { limits, signal } = this.#options
    if (limits.bytesPerSecond === undefined) return yield* body
    for await (const chunk of body) {
      // Time that went unused counts for a tenth of a second at most.
      this.#paidMs = Math.max(this.#paidMs, Date.now() - 100) + (chunk.length * 1000) / limits.bytesPerSecond
      if (this.#paidMs > Date.now()) await delay(this.#paidMs - Date.now(), undefined, { signal })
      yield chunk
    }
  }
}

/** The error for a reply that is no success. The query is left out, since it may hold a signature. */
export function refusalOf({
  status,
  url,
  body,
}: Pick<SourceReply, 'status' | 'url'> & { body?: unknown }): RegistryError {
  const sentence = `The source answered ${status} for ${url.pathname}`
  if (status === 404 || status === 410) return new RegistryError('missing', sentence, { code: 'source_missing' })
  if (status !== 401 && status !== 403) return new RegistryError('upstream', sentence + reasonIn(body))
  return new RegistryError('forbidden', `${sentence}: it needs credentials that may read this`, {
    code: 'source_credentials',
  })
}

const errorList = z.object({ errors: z.array(z.object({ message: z.string() })) })

/** The source's own words, in the form in which OCI registries and Artifactory send them. */
function reasonIn(body: unknown): string {
  const text = Buffer.isBuffer(body) ? body.toString('utf8', 0, 16_384) : ''
  const message = errorList.safeParse(jsonIn(text)).data?.errors[0]?.message
  return message ? `: ${message.slice(0, 500).replace(/\p{C}+/gu, ' ')}` : ''
}

function requireBytesFrom(offset: number, reply: UpstreamReply): void {
  const isContinued = reply.status === 206 && reply.headers.get('content-range')?.startsWith(`bytes ${offset}-`)
  if (offset === 0 ? reply.status === 200 : isContinued) return
  reply.cancel()
  if (offset === 0) throw refusalOf(reply)
  throw new RegistryError('upstream', `The source broke off in ${reply.url.pathname}, and does not continue there`)
}

/** A value for If-Range, which allows no weak ETag. */
function validatorOf({ headers }: UpstreamReply): string | undefined {
  const etag = headers.get('etag')
  return etag?.startsWith('"') ? etag : headers.get('last-modified')
}
