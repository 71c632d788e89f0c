/**
 * Requests to upstreams that take a user name and password only at their log-in, and answer it with a token as plain text, as conan_server
 * does. Others of the same ecosystem take the password with each request, so Cairn logs in only after a 401. The token is kept until the
 * upstream refuses it, and is sent only to the host that issued it.
 */
import type { Format } from '../../../protocol/format/format.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { baseAddress } from './addresses.js'
import { quotaOf } from './budget.js'
import type { UpstreamClient, UpstreamGetOptions, UpstreamReply } from './client.js'
import { invalidReply, readDocument } from './document.js'

const TOKEN = /^[\x21-\x7e]+$/
const MAX_TOKEN_BYTES = 32 * 1024

export class UpstreamLogins {
  readonly #client: Pick<UpstreamClient, 'get'>
  /** Authorization values, by the address of the log-in and the credentials. */
  readonly #bearers = lru<string>(1000)

  constructor(client: Pick<UpstreamClient, 'get'>) {
    this.#client = client
  }

  /** Like `get` of the client. If the log-in fails, the caller gets the request's own 401. */
  async get(url: URL, options: UpstreamGetOptions, format: Format | undefined): Promise<UpstreamReply> {
    const { authorization, upstream } = options
    const path = format?.upstream?.login
    const login = path !== undefined && format && upstream ? new URL(path, baseAddress(upstream, format)) : undefined
    if (login?.origin !== url.origin || !authorization?.startsWith('Basic ')) return this.#client.get(url, options)
    const key = `${login.href}\0${authorization}`
    const reply = await this.#client.get(url, { ...options, authorization: this.#bearers.get(key) ?? authorization })
    if (reply.status !== 401 || reply.url.origin !== url.origin) return reply
    reply.cancel()
    this.#bearers.delete(key)
    const bearer = await this.#logIn(login, options)
    if (bearer === undefined) return { ...reply, body: singleChunk(Buffer.alloc(0)) }
    this.#bearers.set(key, bearer)
    return this.#client.get(url, { ...options, authorization: bearer })
  }

  async #logIn(login: URL, { authorization, own, upstream, claim }: UpstreamGetOptions): Promise<string | undefined> {
    const [headers, quota] = [{ 'accept-encoding': 'identity' }, quotaOf('tokens', { authorization })]
    const reply = await this.#client.get(login, { headers, quota, authorization, own, upstream, claim })
    if (reply.status !== 200) return void reply.cancel()
    const token = Buffer.from(await readDocument(reply, MAX_TOKEN_BYTES))
      .toString()
      .trim()
    if (!TOKEN.test(token)) throw invalidReply(reply.url, 'no token')
    return `Bearer ${token}`
  }
}
