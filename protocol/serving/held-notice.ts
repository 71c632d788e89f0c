/** What the clients of publishers are told about versions that are held for review. */
import { RegistryError } from '../errors.js'
import type { Format } from '../format.js'
import { reasonPhrase } from '../http/reason.js'
import type { Reply } from '../http/reply.js'
import type { HttpRequest } from '../http/request.js'
import type { Metadata } from '../ports.js'
import type { RequestTarget } from './resolver.js'

export const HELD_HEADER = 'x-cairn-held'

/** Adds the reason to the reply to a publish, wherever the client's protocol has room for it. */
export function withHeldNotice(reply: Reply, sentence: string, format: Format): Reply {
  const line = reasonPhrase(sentence) ?? ''
  const warning = `299 - "${line.replace(/["\\]/g, '\\$&')}"`
  const told = { ...reply, headers: { ...reply.headers, [HELD_HEADER]: line, warning } }
  return format.withNotice?.(told, line) ?? told
}

export function isReviewRefusal(error: unknown): error is RegistryError {
  return error instanceof RegistryError && (error.code === 'held' || error.code === 'rejected')
}

/**
 * While they publish, clients ask which versions or revisions exist, and they give up if that is refused. So for a publisher, what is held
 * does not exist yet. The sentence is the same, and a download is still refused.
 */
export async function forPublisher(
  error: RegistryError,
  { method }: HttpRequest,
  { record, format, path }: RequestTarget,
  metadata: Pick<Metadata, 'file'>,
): Promise<RegistryError> {
  const { message, code, about } = error
  if (record.type !== 'local' || !about) return error
  const isList = about.version === '' || format.grammar?.revisions !== undefined
  const isQuestion = method === 'HEAD' || (isList && !(await metadata.file(record.scope, path.slice(1))))
  return isQuestion ? new RegistryError('missing', message, { code, about }) : error
}
