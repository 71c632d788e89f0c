/**
 * Keeps clients waiting while the index of a large upstream is read for the first time, which can take minutes. apt and dnf give up on a
 * silent server after 30 seconds, and conda and apk after a minute. After a 503, hardly any of them obeys Retry-After or shows the message.
 * But all of them follow redirects.
 */

import { AWAY } from '../../protocol/format/freshness.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import { type Reply, text } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { unlessLate } from '../../protocol/registry/kinds/checks.js'
import { isUnanswered } from '../../protocol/registry/kinds/silence.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

interface RedirectsOfClient {
  most: number
  /** The time before each one. */
  waitMs: number
  status: 302 | 307
  /** The path of the request. */
  path: string
}

/** pixi has the lowest limit among conda's clients. */
const OF_CONDA: RedirectsOfClient = { most: 9, waitMs: 25_000, status: 307, path: '' }
const AGAIN_MS = 1000
const NOT_READY = 'The index of the upstream is still being read. The work goes on; try again in a minute'

/** Redirects the client to the same address if the reply is late. Each further call of `answer` joins the work that is under way. */
export async function redirectIfLate<Ready>(
  { query }: Pick<HttpRequest, 'query'>,
  answer: () => Promise<Ready>,
  { most, waitMs, status, path } = OF_CONDA,
): Promise<Ready | Reply> {
  let isOver = false
  const reply = untilAnswered(answer, () => isOver)
  const ready = await unlessLate(reply, waitMs).finally(() => {
    isOver = true
  })
  if (ready !== AWAY) return ready
  const parameters = new URLSearchParams(query)
  const waited = Number(parameters.get('waited')) || 0
  if (waited >= most) throw new RegistryError('unavailable', NOT_READY, { retryAfter: 2 })
  parameters.set('waited', String(waited + 1))
  return text(NOT_READY, status, { location: `${path}?${parameters}`, 'cache-control': 'no-store' })
}

/** The primary ends a node's request after a while, although the work goes on. That must not use up one of the client's few redirects. */
async function untilAnswered<Ready>(answer: () => Promise<Ready>, isOver: () => boolean): Promise<Ready | typeof AWAY> {
  while (!isOver()) {
    try {
      return await answer()
    } catch (error) {
      if (!isUnanswered(error)) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, AGAIN_MS).unref())
  }
  return AWAY
}

/** Like `call.send`, for an index of apt, dnf or apk. apt and apk resolve no address that does not begin with a slash. */
export function sendIndex(
  call: RouteCall<unknown>,
  path: string,
  redirects: Pick<RedirectsOfClient, 'most' | 'waitMs'>,
  headers?: Parameters<RouteCall['send']>[1],
): Promise<Reply | undefined> {
  const send = () => call.send(path, headers)
  if (!call.repository.upstream) return send()
  const { pathname } = new URL(`${call.base}/${encodePath(path)}`)
  return redirectIfLate(call.request, send, { ...redirects, status: 302, path: pathname })
}
