/**
 * Files that only people can write: groups of packages (comps.xml), module streams (modules.yaml) and advisories (updateinfo.xml). Each is
 * uploaded to repodata/ under this name, and listed in repomd.xml under a name with its digest. A new upload replaces the one before.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { INDEXES } from './name.js'
import type { RepomdFile } from './repomd.js'

type ExtraCall = RouteCall<{ file: string }>

interface ExtraKind {
  /** The type in repomd.xml. */
  type: string
  /** Must match the beginning of the file. */
  beginning: RegExp
  /** Must match the end of the file. Default: a file that is cut short cannot be told from a whole one. */
  ending?: RegExp
}

const KINDS: ReadonlyMap<string, ExtraKind> = new Map<string, ExtraKind>([
  ['comps.xml', { type: 'group', beginning: /<comps[\s>/]/ }],
  ['modules.yaml', { type: 'modules', beginning: /^document:\s*["']?modulemd/m }],
  [
    'updateinfo.xml',
    { type: 'updateinfo', beginning: /<updates[\s>/]/, ending: /<\/updates\s*>|<updates(?:\s[^<>]*)?\/>/ },
  ],
])
const BEGINNING_BYTES = 16 * 1024
const ENDING_BYTES = 16 * 1024
const LIMIT = 256 * 1024 * 1024

/** The path of the current file with this name, if somebody uploaded one. */
export async function extraPath({ repository, params }: ExtraCall): Promise<string | undefined> {
  if (!KINDS.has(params.file)) return undefined
  return (await repository.version(packageOf(params.file), ''))?.files[0]?.path
}

export async function putExtra(call: ExtraCall): Promise<Reply> {
  const { request, params, repository } = call
  const { file: name } = params
  const target = call.target()
  const kind = KINDS.get(name)
  if (!kind)
    throw new RegistryError('invalid', `Only ${[...KINDS.keys()].join(', ')} can be uploaded to ${INDEXES}/`, {
      code: 'invalid_path',
    })
  const { signal, length } = request
  const options = { limit: LIMIT, signal, ...(length === undefined ? {} : { length }) }
  const stored = await target.receive(checked(request.body, name, kind), options)
  const changed = await changePackage(call, packageOf(name), async () => {
    const before = await repository.version(packageOf(name), '')
    const path = `${INDEXES}/uploaded/${stored.digest}-${name}`
    if (before?.files[0]?.path === path) return undefined
    const manifest = {
      package: packageOf(name),
      version: '',
      files: [{ path, ...stored }],
      meta: '',
      publishedAt: target.now(),
    }
    const steps: Step[] = [{ kind: 'publish', manifest }]
    return { steps: before ? [removal(name), ...steps] : steps }
  })
  const headers = { 'cache-control': 'no-store' }
  return json({ path: packageOf(name), size: stored.size, sha256: stored.digest }, changed ? 201 : 200, headers)
}

export async function removeExtra(call: ExtraCall): Promise<Reply> {
  const { params, principal, repository } = call
  const target = call.target()
  if ((await extraPath(call)) === undefined)
    throw new RegistryError('missing', `There is no ${packageOf(params.file)} in ${repository.key}`)
  await target.commit([removal(params.file)], principal)
  return empty(204)
}

/** The text of a version in the list of extras; undefined if the version is a package. */
export function writeExtra({ package: name, files: [file] }: VersionRecord): string | undefined {
  if (!name.startsWith(`${INDEXES}/`) || !file || 'offered' in file) return undefined
  return `${JSON.stringify({ name: name.slice(INDEXES.length + 1), file })}\n`
}

export function readExtras(list: string): (RepomdFile & { blob: StoredBlob })[] {
  const lines = list.split('\n').filter((line) => line !== '')
  return lines.flatMap((line) => {
    const { name, file } = JSON.parse(line) as { name: string; file: RecordedFile }
    const { path: _, ...blob } = file
    const type = KINDS.get(name)?.type
    return type === undefined ? [] : [{ type, path: `${INDEXES}/${blob.digest}-${name}`, blob }]
  })
}

/** Yields the same bytes. Throws `invalid` when they begin like another kind of file, or are cut short. */
async function* checked(
  body: AsyncIterable<Uint8Array>,
  name: string,
  { beginning, ending }: ExtraKind,
): AsyncGenerator<Uint8Array, void, undefined> {
  let text = ''
  let end: Buffer = Buffer.alloc(0)
  let isChecked = false
  const check = () => {
    isChecked = true
    if (!beginning.test(text))
      throw new RegistryError('invalid', `This is no ${name}; send the file as it is, not compressed`)
  }
  for await (const chunk of body) {
    if (!isChecked) text += Buffer.from(chunk).toString('latin1', 0, BEGINNING_BYTES)
    if (!isChecked && text.length >= BEGINNING_BYTES) check()
    if (ending) end = Buffer.concat([end, chunk.subarray(-ENDING_BYTES)]).subarray(-ENDING_BYTES)
    yield chunk
  }
  if (!isChecked) check()
  if (ending && !ending.test(end.toString('latin1')))
    throw new RegistryError('invalid', `This ${name} is cut short; send the whole file`)
}

function removal(name: string): Step {
  return { kind: 'remove', package: packageOf(name), version: '' }
}

/** No package has a slash in its name. */
function packageOf(name: string): string {
  return `${INDEXES}/${name}`
}
