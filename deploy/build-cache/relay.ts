/**
 * A port on loopback through which the tools of `cairn run` reach their cache. It gives them the proxy, the certificates and the https of
 * this program, and turns every failure into a miss or a discarded write. It adds no credentials, and serves only callers that send the job's
 * token, so other accounts on the machine gain nothing from it.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { basicAuthorization } from '../../protocol/format/client-setup.js'
import { isSameSecret } from '../../protocol/runtime/same-secret.js'
import type { GrantedCacheAccess } from './access.js'
import { CacheConnection } from './connection.js'
import { keptOpen } from './kept-open.js'

export interface RelayedCache {
  url: string
  key: string
  token: string
  access: GrantedCacheAccess
}

export interface CacheRelay {
  url: string
  close(): Promise<void>
}

/** These headers describe one connection, and not the message. */
const HOP_BY_HOP = /^(?:host|connection|keep-alive|transfer-encoding|te|upgrade|expect|proxy-.*)$/

export async function openRelay(cache: RelayedCache, warn: (sentence: string) => void): Promise<CacheRelay> {
  const connection = new CacheConnection(cache.url, warn)
  const accepted = [`Bearer ${cache.token}`, basicAuthorization('token', cache.token)]
  const root = `/cache/${cache.key}`
  // An upload may take longer than Node's limit for a request.
  const server = createServer({ requestTimeout: 0, keepAliveTimeout: 0 }, (request, response) => {
    if (!accepted.some((one) => isSameSecret(one, request.headers.authorization ?? '')))
      response.writeHead(401, { 'www-authenticate': 'Basic realm="Cairn"' }).end()
    else if (request.url === root) response.end(JSON.stringify(cache.access))
    else if (!request.url?.startsWith(`${root}/`)) response.writeHead(404).end()
    else relay(request, response, connection).catch(() => response.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: async () => {
      server.close().closeAllConnections()
      await connection.close()
    },
  }
}

async function relay(request: IncomingMessage, response: ServerResponse, connection: CacheConnection): Promise<void> {
  const { method = 'GET', url: path = '', headers } = request
  const body = keptOpen(request)
  const hasBody = headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0
  const reply = await connection.send({ method, path, headers: ofMessage(headers), ...(hasBody && { body }) })
  // A tool reads no reply before it has sent everything.
  for await (const _ of body);
  if (reply && reply.status < 300) {
    response.writeHead(reply.status, ofMessage(reply.headers))
    return pipeline(reply.body, response)
  }
  reply?.discard()
  const isRead = ['GET', 'HEAD', 'PROPFIND'].includes(method)
  const isReader = reply?.status === 403 && !isRead
  if (reply && reply.status !== 404 && !isReader) connection.report(`answers ${reply.status}`)
  // A refusal tells sccache and Nx quietly that they only read.
  response.writeHead(isRead ? 404 : isReader ? 403 : 200, { 'content-length': 0 }).end()
}

function ofMessage(headers: Record<string, string | string[] | undefined>): Record<string, string> {
  const own = Object.entries(headers).filter(([name]) => !HOP_BY_HOP.test(name))
  return Object.fromEntries(own.map(([name, value]) => [name, String(value)]))
}
