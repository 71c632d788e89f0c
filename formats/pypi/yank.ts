/**
 * PUT and DELETE /pypi/{project}/{version}/yank (PEP 592): installers choose a yanked version only when it is pinned exactly. No client has
 * a command for this. The body of the PUT is the reason, as plain text.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readBody } from '../text/body.js'
import { type PythonEntry, readEntry, writeEntry } from './entry.js'
import { knownVersion } from './known.js'
import { normalName } from './name.js'
import { normalVersion } from './version.js'

type VersionCall = RouteCall<{ name: string; version: string }>

const REASON_LIMIT = 2000

export async function yank(call: VersionCall): Promise<Reply> {
  const reason = (await readBody(call.request, REASON_LIMIT)).toString('utf8').trim()
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
  if (/[\0-\x1f\x7f\ufffd]/.test(reason)) throw new RegistryError('invalid', 'The reason is one line of text')
  return change(call, (entry) => ({ ...entry, yanked: reason }))
}

export async function unyank(call: VersionCall): Promise<Reply> {
  return change(call, ({ yanked: _, ...entry }) => entry)
}

async function change(call: VersionCall, edit: (entry: PythonEntry) => PythonEntry): Promise<Reply> {
  const name = normalName(call.params.name)
  call.target()
  await changePackage(call, name, async () => {
    const { version, meta: before } = await knownVersion(call, name, normalVersion(call.params.version) ?? '')
    const meta = writeEntry(edit(readEntry(before)))
    return meta === before ? undefined : { steps: [{ kind: 'amend', package: name, version, meta }] }
  })
  return empty(204)
}
