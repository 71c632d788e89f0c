/** DELETE /{module}/@v/{version}.zip: removes a version. It can be restored, and only the same bytes may be published again. */

import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { zipOf } from './publish.js'

export async function removeVersion(call: RouteCall<{ module: string; file: string }>): Promise<Reply> {
  const target = call.target()
  const { module, version } = zipOf(call)
  if (!(await call.repository.version(module, version)))
    throw new RegistryError('missing', `There is no version ${version} of ${module} here`, { code: 'version_missing' })
  await target.commit([{ kind: 'remove', package: module, version }], call.principal)
  return empty(204)
}
