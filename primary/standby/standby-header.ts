/**
 * The header with which a standby passes requests on to the active primary, at its port for nodes. It proves that a primary of this
 * registry sent the request, and describes the client's connection to the standby.
 */
import { z } from 'zod'
import type { HttpHandler } from '../../protocol/http/dispatcher.js'
import { type HttpRequest, withRequestView } from '../../protocol/http/request.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isSameSecret } from '../../protocol/runtime/same-secret.js'
import { derivedKey } from './shared-keys.js'

export const STANDBY_HEADER = 'x-cairn-standby'

/** The two ports of a primary: one for package clients and browsers, one for nodes. */
export type PortName = 'clients' | 'nodes'

const seen = z.object({
  proof: z.string(),
  port: z.enum(['clients', 'nodes']),
  origin: z.string(),
  host: z.string().optional(),
  prefix: z.string(),
  remote: z.string(),
})

export function standbyHeader(secret: string, port: PortName, { origin, host, prefix, remote }: HttpRequest): string {
  const proof = proofOf(secret).toString('base64url')
  return Buffer.from(JSON.stringify({ proof, port, origin, host, prefix, remote })).toString('base64url')
}

/** Handles a request from a standby as if the client had sent it to the same port of this primary. */
export function acceptStandbyRequests(secret: string, ports: Record<PortName, HttpHandler>): HttpHandler {
  const expected = proofOf(secret)
  return (request) => {
    const header = request.headers.get(STANDBY_HEADER)
    if (header === undefined) return ports.nodes(request)
    const { proof, port, ...view } = parse(header)
    if (!isSameSecret(Buffer.from(proof, 'base64url'), expected)) throw refused()
    return ports[port](withRequestView(request, view))
  }
}

function proofOf(secret: string): Buffer {
  return derivedKey(secret, 'requests')
}

function parse(header: string): z.infer<typeof seen> {
  try {
    return seen.parse(JSON.parse(Buffer.from(header, 'base64url').toString('utf8')))
  } catch {
    throw refused()
  }
}

function refused(): RegistryError {
  return new RegistryError('unauthenticated', 'This request does not come from a primary of this registry')
}
