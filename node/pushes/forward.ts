/**
 * Forwards a write request unchanged to the primary, with its body streamed. The reply waits until this node has applied the change, and has
 * kept the pushed files, so that clients can read their own writes. When the node is cut off, it answers 503 with Retry-After.
 */

import type { Position } from '../../protocol/contract/records/changes.js'
import { NODE_HEADER, ORIGIN_HEADER, POSITION_HEADER } from '../../protocol/contract/wire/identity.js'
import { parseReceipt, RECEIPT_HEADER } from '../../protocol/contract/wire/receipt.js'
import { peek } from '../../protocol/http/peek.js'
import { reasonPhrase } from '../../protocol/http/reason.js'
import { endToEnd, onward } from '../../protocol/http/relayed.js'
import type { Reply } from '../../protocol/http/reply.js'
import { type HttpRequest, isRead } from '../../protocol/http/request.js'
import type { LinkReply, PrimaryLink } from '../link/link.js'
import type { Pushes } from './pushes.js'

/** Headers that this hop sets itself. */
const REPLACED = new Set([
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-proto',
  'x-forwarded-prefix',
  'forwarded',
  NODE_HEADER,
  ORIGIN_HEADER,
  RECEIPT_HEADER,
])
/** How long a reply waits until the client can read its own write. */
export const OWN_WRITE_MS = 10_000
/** Added to the reply if the change was not applied in time. */
export const NOT_SEEN = { warning: '299 - "not applied at this node yet"' }

export interface ForwardOptions {
  link: Pick<PrimaryLink, 'request'>
  reached: (position: Position, timeoutMs: number) => Promise<boolean>
  /** Default: pushed files are not kept. */
  pushes?: Pick<Pushes, 'begin'>
  /** Called with the size of each download that the primary answers. */
  onDownload?: (bytes: number) => void
}

export async function forward(request: HttpRequest, options: ForwardOptions): Promise<Reply> {
  const { link, reached, pushes, onDownload } = options
  const { target, headers } = carried(request)
  const hasBody = request.length !== 0 && (request.length !== undefined || request.headers.has('transfer-encoding'))
  // A client that sends nothing must not occupy a connection to the primary, which would take it for faulty and close it.
  const body = hasBody ? await peek(request.body) : undefined
  const push = isRead(request) ? undefined : pushes?.begin(request, hasBody)
  let reply: LinkReply | undefined
  let seen: boolean
  try {
    reply = await link.request(request.method, target, {
      headers: {
        ...headers,
        [ORIGIN_HEADER]: request.origin,
        'x-forwarded-for': request.remote,
        'x-forwarded-prefix': request.prefix,
        ...(push && { [RECEIPT_HEADER]: 'wanted' }),
      },
      signal: request.signal,
      fromClient: true,
      ...(body && { body: push?.watch(body) ?? body }),
    })
    const position = parsePosition(reply.headers[POSITION_HEADER])
    seen = position === undefined || reply.status >= 400 || (await reached(position, OWN_WRITE_MS))
  } finally {
    await push?.end(reply?.status, parseReceipt(reply?.headers[RECEIPT_HEADER]))
  }
  const size = Number(reply.headers['content-length'])
  if (request.method === 'GET' && reply.status < 300 && size > 0) onDownload?.(size)
  return {
    status: reply.status,
    reason: reasonPhrase(reply.reason ?? ''),
    headers: {
      ...endToEnd({ ...reply.headers, [RECEIPT_HEADER]: undefined }),
      'x-cairn-source': 'primary',
      ...(seen ? {} : NOT_SEEN),
    },
    // Clients that sign an image need the length of its manifest.
    body: isRead(request) && size >= 0 ? Object.assign(reply.body, { size }) : reply.body,
  }
}

/** The parts of a request that go on to the primary. Throws `invalid` if the primary could not parse them. */
export function carried(request: HttpRequest): ReturnType<typeof onward> {
  return onward(request, REPLACED)
}

function parsePosition(header: string | string[] | undefined): Position | undefined {
  const match = /^(\d{1,9})\.(\d{1,15})$/.exec(String(header ?? ''))
  return match ? { epoch: Number(match[1]), number: Number(match[2]) } : undefined
}
