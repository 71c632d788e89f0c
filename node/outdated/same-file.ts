/**
 * Lets an outdated node send a file from its own cache, on the primary's word. If every download were passed on, they would fill the line
 * over which the node is trying to catch up.
 */
import { isStream, type Reply } from '../../protocol/http/reply.js'
import { type HttpRequest, withRequestView } from '../../protocol/http/request.js'
import { pause, type TimerClock } from '../../protocol/runtime/clock.js'

type Answer = (request: HttpRequest) => Promise<Reply>

/** A node that takes longer is waiting for the record of the file, which may not arrive while the node is outdated. */
const OWN_ANSWER_MS = 500

/** True if the primary would answer this download with the same file as this node. Neither counts the question as a download. */
export async function isSameFile(
  request: HttpRequest,
  primary: Answer,
  here: Answer,
  clock: TimerClock,
): Promise<boolean> {
  if (request.method !== 'GET') return false
  const head = Object.assign(withRequestView(request), { method: 'HEAD' })
  const there = await primary(head)
  // The connection is free again once the empty body has been read.
  if (there.body !== undefined && isStream(there.body)) for await (const _ of there.body);
  const digest = digestIn(there)
  if (digest === undefined) return false
  const decided = new AbortController()
  const own = here(head).then(digestIn, () => undefined)
  const answer = await Promise.race([own, pause(clock, OWN_ANSWER_MS, decided.signal)])
  decided.abort()
  return answer === digest
}

function digestIn({ status, headers }: Reply): string | undefined {
  const digest = headers['x-checksum-sha256'] ?? headers['docker-content-digest']
  return (status === 200 || status === 206) && typeof digest === 'string' ? digest : undefined
}
