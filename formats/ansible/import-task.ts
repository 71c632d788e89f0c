/**
 * Galaxy imports an upload in the background, and the client polls a task until that has finished, without end if it gets 404. Here the upload
 * itself publishes, so every task has finished. Its id contains all that the answer says: the time, and a notice if there is one. Every
 * node can therefore answer, also to a publisher who may not read the version, and the answer tells nothing about the repository.
 */
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { fieldsIn } from '../text/facts.js'
import { stringIn } from '../text/json.js'

/** The time in milliseconds, and the notice in base64url. */
export const TASK_ID = /\d{1,14}(?:\.[\w-]{1,240})?/
/** In characters. The id must fit into one segment of a path. */
const MAX_NOTICE = 180

/** `at`: ISO 8601. */
export function taskReply(base: string, at: string): Reply {
  return json({ task: `${base}/api/v3/imports/collections/${Date.parse(at)}/` }, 202)
}

/** The client prints nothing of the reply to a publish, but it prints the warnings of the task. */
export function withNotice(reply: Reply, line: string): Reply {
  const task = stringIn(fieldsIn(stringIn(reply.body)).task)
  const notice = Buffer.from(line).subarray(0, MAX_NOTICE).toString('base64url')
  if (task === '' || notice === '') return reply
  return { ...reply, body: JSON.stringify({ task: task.replace(/(?:\.[\w-]{1,240})?\/$/, `.${notice}/`) }) }
}

export async function readImportTask({ params }: RouteCall<{ task: string }>): Promise<Reply> {
  const [time, notice = ''] = params.task.split('.')
  const message = Buffer.from(notice, 'base64url')
    .toString('latin1')
    .replace(/[^ -~]/g, '?')
  const messages = message === '' ? [] : [{ level: 'WARNING', message }]
  return json({ state: 'completed', finished_at: new Date(Number(time)).toISOString(), error: null, messages })
}
