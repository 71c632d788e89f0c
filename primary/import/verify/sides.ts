/**
 * The two registries, behind one interface. The source is asked over HTTP within the plan's limits. Cairn is asked within this process,
 * with the old host and the user's own credentials, as if the DNS name had been switched already.
 */

import type { InventoryRequest, OtherRegistry } from '../../../protocol/format/inventory.js'
import { isOwnPagePath } from '../../../protocol/http/path.js'
import { bytesOf, isStream, isWhole, type Reply, text } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { ANONYMOUS_TOKEN } from '../../../protocol/registry/access/token.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { UpstreamReply } from '../../packages/upstream/client.js'
import { readDocument } from '../../packages/upstream/document.js'
import type { ImportParts } from '../parts.js'
import type { SourceHttp, SourceRequest } from '../source-http.js'

/** A successful reply has a value; a refusal has only its status. */
export interface SideAnswer<T> {
  status: number
  value?: T
}

export type SideRequest = Pick<SourceRequest, 'method' | 'headers' | 'subject'>

/** One registry as one user sees it. `read` is called for a success only. */
export type Side = <T>(
  url: URL,
  request: SideRequest,
  read: (reply: UpstreamReply) => Promise<T>,
) => Promise<SideAnswer<T>>

const DOCUMENT_BYTES = 256 * 1024 * 1024
/** A short body is read to its end, which keeps the connection open. */
const DRAINED_BYTES = 64 * 1024
const MAX_REDIRECTS = 5

export function sourceSide(http: SourceHttp, user: Pick<SourceRequest, 'credential' | 'isAnonymous'>): Side {
  return async (url, request, read) => {
    const headers = { 'accept-encoding': 'identity', ...request.headers }
    try {
      return await http.exchange(url, { ...request, ...user, headers }, async (reply) => {
        // The first byte of an empty file is out of range.
        if (reply.status < 300 || reply.status === 416) return { status: 200, value: await read(reply) }
        await discard(reply)
        return { status: reply.status }
      })
    } catch (error) {
      if (error instanceof RegistryError && error.code === 'source_credentials') return { status: 401 }
      throw error
    }
  }
}

/** `credentials`: the user's headers. */
export function cairnSide(parts: ImportParts, credentials: Record<string, string>, signal: AbortSignal): Side {
  return async (address, { headers: { range, ...headers } = {} }, read) => {
    // With a condition, a file in a bucket is sent instead of a link to it.
    const sent = new Map(Object.entries({ ...headers, ...credentials, 'if-none-match': '"-"' }))
    let url = address
    for (let hops = 0; hops <= MAX_REDIRECTS; hops++) {
      const method = range === undefined ? 'GET' : 'HEAD'
      const reply = await answerOf(parts, { ...requestFor(parts, url, signal), method, headers: sent })
      const { status, headers: told } = reply
      if (status === 401 && !sent.has('authorization') && told['www-authenticate']?.startsWith('Bearer realm="http')) {
        // An anonymous client would get this token from the realm.
        sent.set('authorization', `Bearer ${ANONYMOUS_TOKEN}`)
        continue
      }
      if (status >= 400) return { status }
      if (status < 300) {
        const body = chunksOf(method === 'GET' ? reply : text(''), signal)
        return { status, value: await read({ status, url, body, headers: new Map(Object.entries(told)), cancel() {} }) }
      }
      url = new URL(told.location ?? '', url)
      if (url.origin !== address.origin) break
    }
    throw new RegistryError('upstream', `Cairn redirects ${address.pathname} to an address that is not followed`)
  }
}

/** The anonymous GET that reaches Cairn when a client asks for the URL after the switch. */
export function requestFor({ settings }: ImportParts, url: URL, signal: AbortSignal): HttpRequest {
  const site = settings.publicUrls.map((one) => one.replace(/\/$/, '')).find((one) => url.href.startsWith(`${one}/`))
  const prefix = site?.slice(url.origin.length) ?? ''
  const address = { origin: url.origin, host: url.host, prefix, path: url.pathname.slice(prefix.length) }
  const content = { query: url.search.slice(1), headers: new Map(), length: 0, body: singleChunk(Buffer.alloc(0)) }
  return { id: 'import-verify', method: 'GET', ...address, ...content, signal, remote: '', isUncounted: true }
}

/** The console and the probes keep their paths on every host, so only a client that its format recognizes reaches a package of such a name. */
async function answerOf({ registry }: ImportParts, request: HttpRequest): Promise<Reply> {
  const isTaken = isOwnPagePath(request.path) && !registry.formatAt(request)?.isOwnClient
  return (isTaken ? undefined : await registry.handle(request)) ?? text('', 404)
}

async function* chunksOf(reply: Reply, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
  const { body } = reply
  if (body === undefined || isWhole(body)) yield bytesOf(reply)
  else yield* isStream(body) ? body : body.read(undefined, signal)
}

export async function discard({ body }: UpstreamReply): Promise<true> {
  let size = 0
  for await (const chunk of body) {
    size += chunk.length
    if (size > DRAINED_BYTES) break
  }
  return true
}

/** Asks whether the user gets a file. Many registries have no HEAD, so the question is a GET for the first byte. */
export function askPresence(side: Side, url: URL, request: SideRequest = {}): Promise<SideAnswer<true>> {
  return side(url, { ...request, headers: { ...request.headers, range: 'bytes=0-0' } }, discard)
}

/** Lets a format's readers work on one side. If they fail or find nothing after a refusal, that refusal is the answer. */
export async function readWith<T>(
  side: Side,
  url: URL,
  subject: string,
  read: (registry: OtherRegistry) => Promise<T | undefined>,
): Promise<SideAnswer<T>> {
  let lastStatus = 200
  const document = async (address: string | URL, { method, isProbe, ...request }: InventoryRequest = {}) => {
    // Inventories ask for the date of each file, which is not compared.
    if (method === 'HEAD' && !isProbe) return undefined
    const whole = async (reply: UpstreamReply) => {
      if (isProbe) await discard(reply)
      return { ...reply, body: isProbe ? Buffer.alloc(0) : await readDocument(reply, DOCUMENT_BYTES) }
    }
    const { status, value } = await side(new URL(address, url), { subject, ...request }, whole)
    lastStatus = status
    return value
  }
  async function* stream(address: string | URL): AsyncGenerator<Uint8Array, void, undefined> {
    const found = await document(address)
    if (!found) throw new RegistryError('missing', `There is no ${new URL(address, url).pathname}`)
    yield found.body
  }
  try {
    const value = await read({ url, options: {}, isNamed: true, requests: 1, document, stream })
    return value === undefined ? { status: lastStatus < 300 ? 404 : lastStatus } : { status: 200, value }
  } catch (error) {
    if (lastStatus < 300 || !(error instanceof RegistryError) || error.kind === 'unavailable') throw error
    return { status: lastStatus }
  }
}
