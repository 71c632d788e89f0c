/**
 * Keeps clients waiting while a large channel is read for the first time, which takes minutes. conda and mamba give up on a silent server
 * after a minute. After a 503, conda and pixi ignore Retry-After, and no client shows the message. But all of them follow redirects.
 */

import { AWAY } from '../../protocol/format/freshness.js'
import { type Reply, text } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { unlessLate } from '../../protocol/registry/kinds/checks.js'
import { isUnanswered } from '../../protocol/registry/kinds/silence.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

const WAIT_MS = 25_000
/** pixi has the lowest limit. */
const MOST_REDIRECTS = 9
const NOT_READY = 'The index of this channel is still being read. The work goes on; try again in a minute'

/** Redirects the client to the same address if the reply is late. The next request joins the work that is under way. */
export async function redirectIfLate({ query }: Pick<HttpRequest, 'query'>, reply: Promise<Reply>): Promise<Reply> {
  try {
    const ready = await unlessLate(reply, WAIT_MS)
    if (ready !== AWAY) return ready
  } catch (error) {
    if (!isUnanswered(error)) throw error
  }
  const parameters = new URLSearchParams(query)
  const waited = Number(parameters.get('waited')) || 0
  if (waited >= MOST_REDIRECTS) throw new RegistryError('unavailable', NOT_READY, { retryAfter: 2 })
  parameters.set('waited', String(waited + 1))
  return text(NOT_READY, 307, { location: `?${parameters}`, 'cache-control': 'no-store' })
}
