/**
 * Marks replies to publishes that the primary has yet to learn of. While a node is cut off, nobody can add them to the indexes over a whole
 * repository, which only the primary builds and signs, so the publisher is told.
 */
import type { Reply } from '../../http/reply.js'
import { PENDING_HEADER } from '../../stores/metadata/lease.js'

const LISTED_LATER = 'The indexes of the repository will list this once the node has reached the primary.'

export interface PendingPublish {
  /** How many peers have a copy. */
  copies: number
  /** The repository has indexes that cannot be built at the moment. */
  isListedLater: boolean
}

export function asPending(reply: Reply, { copies, isListedLater }: PendingPublish): Reply {
  if (reply.status >= 300) return reply
  const headers = { ...reply.headers, ...PENDING_HEADER, 'x-cairn-copies': String(copies) }
  if (!isListedLater) return { ...reply, headers }
  return { ...withNote(reply), headers: { ...headers, warning: `299 - "${LISTED_LATER}"` } }
}

/** Clients print texts as they are, and ignore fields that they do not know. */
function withNote(reply: Reply): Reply {
  const { body, headers } = reply
  if (typeof body !== 'string') return reply
  if (headers['content-type']?.startsWith('text/plain'))
    return { ...reply, body: `${body}${body.endsWith('\n') ? '' : '\n'}${LISTED_LATER}\n` }
  if (headers['content-type'] !== 'application/json' || !/^\{"/.test(body)) return reply
  return { ...reply, body: JSON.stringify({ ...(JSON.parse(body) as object), note: LISTED_LATER }) }
}
