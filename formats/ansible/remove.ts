/** DELETE of a version, at the address that Automation Hub uses for it. ansible-galaxy has no command for this. */
import { empty, type Reply } from '../../protocol/http/reply.js'
import { fullName, noVersion, type VersionCall } from './documents.js'

export async function remove(call: VersionCall): Promise<Reply> {
  const target = call.target()
  const [name, { version }] = [fullName(call.params), call.params]
  if (!(await call.repository.version(name, version))) throw noVersion(call.repository, name, version)
  await target.commit([{ kind: 'remove', package: name, version }], call.principal)
  return empty(204)
}
