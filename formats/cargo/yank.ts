/** `cargo yank [--undo]`: a yanked version stays available to projects that have it in their lock file, and is never chosen for others. */
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { knownVersion } from './known.js'
import { yankedLine } from './line.js'
import { idOf } from './name.js'
import { keyOf } from './version.js'

type VersionCall = RouteCall<{ crate: string; version: string }>

export function yank(call: VersionCall): Promise<Reply> {
  return setYanked(call, true)
}

export function unyank(call: VersionCall): Promise<Reply> {
  return setYanked(call, false)
}

async function setYanked(call: VersionCall, yanked: boolean): Promise<Reply> {
  const { crate, version } = call.params
  call.target()
  const id = idOf(crate)
  await changePackage(call, id, async () => {
    const { line } = await knownVersion(call.repository, crate, version)
    if (line.yanked === yanked) return undefined
    return { steps: [{ kind: 'amend', package: id, version: keyOf(version), meta: yankedLine(line, yanked) }] }
  })
  return json({ ok: true }, 200, { 'cache-control': 'no-store' })
}
