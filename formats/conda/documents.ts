/** Serves an upstream's notices, channeldata.json and run_exports.json. */
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

export async function readDocument(call: RouteCall<{ document: string }>): Promise<Reply> {
  const { params, repository } = call
  // One member's description of its packages would be wrong for the names that other members provide.
  const isServed = !repository.virtual || params.document === 'notices.json'
  const reply = isServed && (await call.send(params.document, () => ({ 'cache-control': 'no-cache' })))
  if (!reply) throw new RegistryError('missing', `There is no ${params.document} in ${repository.key}`)
  return reply
}
