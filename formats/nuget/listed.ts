/**
 * DELETE and POST {publish}/{id}/{version}: `nuget delete` unlists a version, and a POST lists it again. Projects that use an unlisted
 * version can still restore it.
 */
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { readEntry, writeEntry } from './entry.js'
import { knownVersion } from './known.js'
import { idOf } from './name.js'
import { notesSteps } from './notes.js'

type VersionCall = RouteCall<{ id: string; version: string }>

export function unlist(call: VersionCall): Promise<Reply> {
  return setListed(call, false)
}

export function relist(call: VersionCall): Promise<Reply> {
  return setListed(call, true)
}

async function setListed(call: VersionCall, listed: boolean): Promise<Reply> {
  call.target()
  const id = idOf(call.params.id)
  await changePackage(call, id, async () => {
    const { version, meta: before } = await knownVersion(call.repository, id, call.params.version)
    const entry = readEntry(before)
    if (entry.listed === listed) return undefined
    const meta = writeEntry({ ...entry, listed })
    const notes = await notesSteps(call.repository, id, (each) => (each.version === version ? meta : each.meta))
    return { steps: [{ kind: 'amend', package: id, version, meta }, ...notes] }
  })
  return empty(204)
}
