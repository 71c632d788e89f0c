/** DELETE /api/v1/gems/yank: `gem yank` removes a version for one platform. Only the same bytes can be pushed under its name again. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readBody } from '../text/body.js'
import { said } from './answer.js'
import { ANY_PLATFORM, checkName, versionKey } from './name.js'

const BODY_LIMIT = 64 * 1024

export async function yank(call: RouteCall<unknown>): Promise<Reply> {
  if (!call.principal.user) call.requireAccess('delete', '')
  const form = new URLSearchParams((await readBody(call.request, BODY_LIMIT)).toString())
  const name = form.get('gem_name') ?? ''
  checkName(name)
  call.requireAccess('delete', name)
  const target = call.target()
  const version = versionKey({ version: form.get('version') ?? '', platform: form.get('platform') || ANY_PLATFORM })
  if (!(await call.repository.version(name, version)))
    throw new RegistryError('missing', `There is no ${name} (${version}) here`, { code: 'version_missing' })
  await target.commit([{ kind: 'remove', package: name, version }], call.principal)
  await call.indexed()
  return said(`Successfully deleted gem: ${name} (${version})`)
}
