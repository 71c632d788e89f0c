/** DELETE /{project}/{version}/{file} and DELETE /pypi/{project}/{version}. Only the same bytes may be published under the path again. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listDistributions, pathsOf, readEntry, writeEntry } from './entry.js'
import { knownVersion } from './known.js'
import { filePath, normalName } from './name.js'
import { normalVersion } from './version.js'

/** Removes the whole version together with its last file. */
export async function removeFile(call: RouteCall<{ name: string; version: string; file: string }>): Promise<Reply> {
  const { name, version, file } = call.params
  call.target()
  const path = filePath(name, version, file)
  await changePackage(call, name, async () => {
    const known = await call.repository.version(name, version)
    if (!known || !listDistributions(known).some((file) => file.path === path))
      throw new RegistryError('missing', `There is no ${path} in ${call.repository.key}`)
    return { steps: removal(known, path, file) }
  })
  return empty(204)
}

export async function removeVersion(call: RouteCall<{ name: string; version: string }>): Promise<Reply> {
  const name = normalName(call.params.name)
  const target = call.target()
  const { version } = await knownVersion(call, name, normalVersion(call.params.version) ?? '')
  await target.commit([{ kind: 'remove', package: name, version }], call.principal)
  return empty(204)
}

function removal(known: VersionRecord, path: string, file: string): Step[] {
  const { package: name, version } = known
  if (listDistributions(known).length === 1) return [{ kind: 'remove', package: name, version }]
  const entry = readEntry(known.meta)
  const { [file]: _, ...files } = entry.files
  return [
    ...pathsOf({ path }, known).map((gone): Step => ({ kind: 'withdraw', package: name, version, path: gone })),
    { kind: 'amend', package: name, version, meta: writeEntry({ ...entry, files }) },
  ]
}
