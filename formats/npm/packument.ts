/** The metadata that installers read: GET /{pkg} in its forms, and GET /{pkg}/{version or tag}. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { own } from '../text/json.js'
import { entriesAt } from './entry.js'
import { noPackage } from './known.js'
import { type Form, renderPackument, SHORT_TYPE } from './render.js'
import { tagsOf } from './tags.js'

export async function readPackument(call: RouteCall<{ package: string }>): Promise<Reply> {
  const { request, params } = call
  const form = formFor(request.query, request.headers.get('accept'))
  if (form === 'write') return readForWriting(call)
  return call.index(params.package, form, () => renderOrRefuse(call, form))
}

export async function readVersion(call: RouteCall<{ package: string; version: string }>): Promise<Reply> {
  const { package: name, version: asked } = call.params
  const version = await resolve(call, name, asked)
  return call.index(name, `version ${version}`, async () => {
    const entry = await call.repository.version(name, version)
    if (!entry) throw noVersion(name, asked)
    return { contentType: 'application/json', body: entriesAt(call.base).full(entry.meta), modified: entry.publishedAt }
  })
}

/** This form is never cached, because the client's changes are compared with the current state. */
async function readForWriting(call: RouteCall<{ package: string }>): Promise<Reply> {
  const { contentType, body } = await renderOrRefuse(call, 'write')
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  return {
    status: 200,
    headers: { 'content-type': contentType, 'cache-control': 'no-store' },
    body: isBytes(bytes) ? bytes : encoded(bytes),
  }
}

async function renderOrRefuse(call: RouteCall<{ package: string }>, form: Form) {
  const rendered = await renderPackument(call.repository, call.params.package, form, call.base)
  if (!rendered) throw noPackage(call.params.package)
  return rendered
}

async function resolve(call: RouteCall<unknown>, name: string, asked: string): Promise<string> {
  if (await call.repository.version(name, asked)) return asked
  const version = own(await tagsOf(call.repository, name), asked)
  if (version === undefined) throw noVersion(name, asked)
  return version
}

/** Whether the client is about to send the document back with changes. */
export function isForWriting(query: string): boolean {
  return new URLSearchParams(query).get('write') === 'true'
}

function formFor(query: string, accept: string | undefined): Form {
  if (isForWriting(query)) return 'write'
  return accept !== undefined && prefersShort(accept) ? 'short' : 'full'
}

function prefersShort(accept: string): boolean {
  const short = quality(accept, SHORT_TYPE) ?? 0
  return short > 0 && short >= (quality(accept, 'application/json') ?? 0)
}

/** The weight of a media type in an Accept header (RFC 9110 section 12.4.2). Wildcards are ignored. */
function quality(accept: string, type: string): number | undefined {
  for (const range of accept.toLowerCase().split(',')) {
    const [name, ...parameters] = range.split(';').map((part) => part.trim())
    if (name !== type) continue
    const q = Number(parameters.find((parameter) => parameter.startsWith('q='))?.slice(2) ?? 1)
    return q >= 0 && q <= 1 ? q : 0
  }
  return undefined
}

function noVersion(name: string, asked: string): RegistryError {
  return new RegistryError('missing', `There is no version or tag ${asked} of ${name} here`, {
    code: 'version_missing',
  })
}

function isBytes(body: Uint8Array | AsyncIterable<string | Uint8Array>): body is Uint8Array {
  return body instanceof Uint8Array
}

async function* encoded(parts: AsyncIterable<string | Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const part of parts) yield typeof part === 'string' ? Buffer.from(part) : part
}
