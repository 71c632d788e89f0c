/**
 * PUT /{module}/@v/{version}.mod and .info, which `jf go-publish` sends after the zip. Both files follow from the zip, so nothing is stored.
 * They are acknowledged if they agree with the published version.
 */
import type { RouteCall } from '../../protocol/format/route.js'
import { readAll } from '../../protocol/http/body.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { parseModuleFile } from './address.js'
import { readEntry } from './entry.js'
import { putZip } from './publish.js'
import { goModSum } from './sum.js'

/** In bytes: the go command's limit for a go.mod. */
const FILE_LIMIT = 16 * 1024 * 1024
const INFO_LIMIT = 4096

export async function putModuleFile(call: RouteCall<{ module: string; file: string }>): Promise<Reply> {
  const what = parseModuleFile(call.params.module, call.params.file)
  const published = what && what.kind !== 'zip' && (await call.repository.version(what.module, what.version))
  if (!published) return putZip(call)
  call.target()
  const isMod = what.kind === 'mod'
  const sent = await readAll(call.request, isMod ? FILE_LIMIT : INFO_LIMIT)
  const agrees = isMod ? goModSum(sent) === readEntry(published.meta).goModSum : versionIn(sent) === what.version
  if (agrees) return empty(201)
  throw new RegistryError(
    'invalid',
    `The .${what.kind} of a version follows from its zip, and this one differs from that`,
  )
}

function versionIn(info: Buffer): unknown {
  const document = jsonIn(info.toString())
  return typeof document === 'object' && document !== null && 'Version' in document ? document.Version : undefined
}
