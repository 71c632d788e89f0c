/** Receives objects, and finds those that are requested at the address of another registry. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkPath } from '../generic/path.js'
import { recordFile, storedReply } from '../generic/record.js'
import { storeAgain } from '../generic/repeated.js'
import { objectAt } from './paths.js'

/** Only the bytes that the path names are accepted, also where files may be replaced. */
export async function putObject(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { path } = call.params
  const { body, length, signal } = call.request
  const target = call.target()
  checkPath(path)
  const object = objectAt(path)
  if (!object) throw new RegistryError('invalid', 'The path of an object is [FOLDER/]objects/AB/CD/SHA256-SIZE')
  const { oid, size } = object
  const mismatch = () =>
    new RegistryError('invalid', `The file must have ${size} bytes and the SHA-256 ${oid}`, { code: 'digest_mismatch' })
  if ((length ?? size) !== size) throw mismatch()
  await target.lookUp(path, '', path)
  const present = await call.repository.file(path)
  if (present) {
    await storeAgain(call, present, {}, mismatch)
    return storedReply(call, present, 200)
  }
  const stored = await target.receive(body, { limit: size, length: size, signal })
  if (stored.digest !== oid || stored.size !== size) throw mismatch()
  return recordFile(call, target, stored, undefined)
}

/** No upstream can be asked without the size. */
export async function getUnsized(call: RouteCall<{ unsized: string }>): Promise<Reply> {
  const { repository, params } = call
  const [file] = await repository.files({ prefix: `${params.unsized}-`, limit: 1 })
  if (file) call.requireAccess('read', file.path)
  const reply = file && (await call.send(file.path))
  if (!reply) throw new RegistryError('missing', `There is no ${params.unsized} in ${repository.key}`)
  return reply
}
