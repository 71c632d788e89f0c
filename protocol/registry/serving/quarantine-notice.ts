/** What the clients of publishers are told about versions that are quarantined. */

import type { Format } from '../../format/format.js'
import type { RouteCall } from '../../format/route.js'
import { reasonPhrase } from '../../http/reason.js'
import type { Reply } from '../../http/reply.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { RequestTarget } from './resolver.js'

type PublisherCall = Pick<RouteCall, 'request' | 'allowedPrefixes'>

export const QUARANTINE_HEADER = 'x-cairn-held'

/** Adds the reason to the reply to a publish, wherever the client's protocol has room for it. */
export function withQuarantineNotice(reply: Reply, sentence: string, format: Format): Reply {
  const line = reasonPhrase(sentence) ?? ''
  const warning = `299 - "${line.replace(/["\\]/g, '\\$&')}"`
  const told = { ...reply, headers: { ...reply.headers, [QUARANTINE_HEADER]: line, warning } }
  return format.withNotice?.(told, line) ?? told
}

/**
 * While they publish, clients ask which versions or revisions exist, Maven even without credentials, and they give up if that is refused.
 * These questions are therefore answered with "not found", as before the version came, and with the same sentence. Downloads are refused.
 */
export async function forPublishers(
  error: RegistryError,
  call: PublisherCall,
  { record, format, path }: RequestTarget,
  metadata: Pick<Metadata, 'file'>,
): Promise<RegistryError> {
  const { message, code, about } = error
  if (record.type !== 'local' || !about) return error
  const isList = about.version === '' || format.grammar?.revisions !== undefined
  const isQuestion = isProbe(call) || (isList && !(await metadata.file(record.scope, path.slice(1))))
  return isQuestion ? new RegistryError('missing', message, { code, about }) : error
}

/** After it has uploaded a layer, a client asks whether the layer is there. It must be told so, although nobody can download it yet. */
export function asksForOwnPart({ about }: RegistryError, call: PublisherCall, { format }: RequestTarget): boolean {
  const whole = about && format.parts?.packageOf(about.package)
  return whole !== undefined && whole !== about?.package && isProbe(call)
}

/** A version that is being pushed may share parts with a refused one. Its client asks whether they are there, and gives up if that is refused. */
export function asksForSharedPart(error: unknown, call: PublisherCall, { record, format }: RequestTarget): boolean {
  const isRefusal = error instanceof RegistryError && error.kind === 'forbidden' && error.about !== undefined
  return isRefusal && record.type === 'local' && format.parts?.composition !== undefined && isProbe(call)
}

/** A version that waits for its signature cannot be signed without its manifest. Its layers stay withheld. */
export function asksAsSigner(
  { code, about }: RegistryError,
  call: Pick<RouteCall, 'may'>,
  { record, route }: RequestTarget,
): boolean {
  const isAwaited = code === 'held' && record.type === 'local' && record.signatures?.mode === 'enforce'
  return isAwaited && route?.isForSigners === true && about !== undefined && call.may('write', about.package)
}

function isProbe(call: PublisherCall): boolean {
  return call.request.method === 'HEAD' && call.allowedPrefixes('write').length > 0
}
