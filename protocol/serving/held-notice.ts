/** Tells a publisher that the version which was just accepted is held for review, wherever the client's protocol has room for that. */
import type { Format } from '../format.js'
import { reasonPhrase } from '../http/reason.js'
import type { Reply } from '../http/reply.js'

export const HELD_HEADER = 'x-cairn-held'

export function withHeldNotice(reply: Reply, sentence: string, format: Format): Reply {
  const line = reasonPhrase(sentence) ?? ''
  const warning = `299 - "${line.replace(/["\\]/g, '\\$&')}"`
  const told = { ...reply, headers: { ...reply.headers, [HELD_HEADER]: line, warning } }
  return format.withNotice?.(told, line) ?? told
}
