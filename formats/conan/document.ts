/**
 * The JSON documents that the client reads. Those about recipes are rendered from the records. For binaries of an upstream there is no
 * listing, so the upstream's own documents are kept as files under their paths.
 */

import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { type Reference, textOf } from './reference.js'

const DOCUMENT_LIMIT = 64 * 1024 * 1024

/** The client accepts no other content type than exactly this one. */
export const JSON_TYPE = 'application/json'

/** A document that changes only when something is published to the reference or removed from it. */
export function jsonIndex(
  call: RouteCall<unknown>,
  reference: Reference,
  variant: string,
  make: () => Promise<JsonObject>,
): Promise<Reply> {
  const name = textOf(reference)
  return call.index(name, variant, async () => {
    const body = JSON.stringify(await make())
    const { modified } = (await call.repository.package(name)) ?? {}
    return modified === undefined ? undefined : { contentType: JSON_TYPE, body, modified }
  })
}

/** undefined: no upstream has such a document. */
export async function upstreamDocument(repository: Repository, path: string): Promise<JsonObject | undefined> {
  const file = await repository.file(path)
  if (!file) return undefined
  const bytes = await collect((await repository.open(file)).read(), DOCUMENT_LIMIT)
  const document = parseJson(bytes, "The upstream's document")
  return isObject(document) ? document : undefined
}
