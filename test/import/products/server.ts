/** What the stand-ins for Nexus, Artifactory and Harbor share. They follow the products' documentation, and none of the products was run. */
import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import type { OciRegistry } from '../../support/oci-registry.js'
import { type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'
import { basic } from '../people-world.js'

export const OLD_ADMINISTRATOR = { username: 'admin', password: 'the old password' }
export const DATE = '2019-03-04T05:06:07.000Z'

export interface ProductRequest {
  /** Decoded once, without the leading slash. */
  path: string
  query: URLSearchParams
  body: string
  isAdministrator: boolean
}

/** undefined: 404. A Response is sent as it is, bytes as a file, and anything else as JSON. */
export type ProductAnswer = (request: ProductRequest) => unknown

/** The fifth request is refused for its rate. */
export async function productServer(
  answer: ProductAnswer,
  headers: Record<string, string> = {},
): Promise<ScriptedUpstream> {
  let requests = 0
  const respond = async (request: IncomingMessage): Promise<Response> => {
    if (++requests === 5) return new Response('', { status: 429, headers: { 'retry-after': '1' } })
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://old.example')
    const isAdministrator =
      request.headers.authorization === basic(OLD_ADMINISTRATOR.username, OLD_ADMINISTRATOR.password)
    const value = await answer({
      path: decodeURIComponent(pathname.slice(1)),
      query,
      body: await text(request),
      isAdministrator,
    })
    if (value === undefined) return status(404)
    return value instanceof Response ? value : value instanceof Uint8Array ? new Response(value) : Response.json(value)
  }
  return scriptedUpstream((request, response) => {
    const sent = respond(request).then(async (reply) =>
      response
        .writeHead(reply.status, { ...Object.fromEntries(reply.headers), ...headers })
        .end(Buffer.from(await reply.arrayBuffer())),
    )
    // An import that is interrupted breaks off its requests.
    void sent.catch((error) => request.readableAborted || Promise.reject(error))
  })
}

export function status(code: number, message = ''): Response {
  return Response.json({ errors: [{ status: code, message }] }, { status: code })
}

export function hash(algorithm: string, bytes: Uint8Array | string): string {
  return createHash(algorithm).update(bytes).digest('hex')
}

/** Answers the part of a path from `v2/` on. */
export function fromImages(images: OciRegistry, path: string): Promise<Response> {
  return fetch(images.url + path.slice(path.indexOf('v2/')))
}
