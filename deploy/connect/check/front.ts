/**
 * Finds a proxy that passes the node's own routes on, but answers for a repository itself. A client's trial cannot: it takes any 404 for the
 * node's, and npm takes any page for the answer to its ping.
 */
import { ABSENT } from '../../../protocol/format/absent-name.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { connections } from '../../connections.js'
import { PROBE_MS } from '../probe.js'
import type { SourceVerdict } from './verdict.js'

/** Returns undefined if Cairn answers below the repository's URL. A refusal shows that too, so no credentials are sent. */
export async function frontVerdict(
  site: string,
  repositoryUrl: string,
  downloadEnding?: string,
): Promise<SourceVerdict | undefined> {
  const absent = `${repositoryUrl}/-/${ABSENT}`
  try {
    const replies = await Promise.all(
      (downloadEnding ? [absent, `${absent}/any${downloadEnding}`] : [absent]).map(replyTo),
    )
    const status = replies.find(({ isCairn }) => !isCairn)?.status
    // A proxy that removes the header from all replies cannot be told from the node.
    if (status === undefined || !(await replyTo(`${site}/health`)).isCairn) return undefined
    return {
      // Some proxies put a page of their own in the place of the node's refusal, and pass packages on.
      state: status >= 400 && status < 500 ? 'unknown' : 'unusable',
      detail: `A proxy answers with the status ${status} in the place of the node; all requests below ${repositoryUrl}/ must reach the node`,
    }
  } catch {
    return { state: 'unusable', detail: `The node is healthy, but there is no reply from ${repositoryUrl}/` }
  }
}

/** Every reply of Cairn has the id of its request. */
async function replyTo(url: string): Promise<{ status: number; isCairn: boolean }> {
  const reply = await connections.send(url, { redirect: 'manual', signal: deadline(PROBE_MS) })
  await reply.body?.cancel()
  return { status: reply.status, isCairn: reply.headers.has('x-request-id') }
}
