/**
 * PackageBaseAddress: the list of a package's versions, and the files of each. `dotnet restore` needs nothing else. The list contains
 * unlisted versions too, because projects may have locked them.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readDirectory } from '../archive/zip.js'
import { readEntry as unpackEntry } from '../archive/zip-content.js'
import { findPart, PACKAGE_LIMITS, readArchive, readNuspec } from './archive.js'
import { knownVersion, knownVersions, noPackage } from './known.js'
import { idOf, packagePath } from './name.js'

export async function readVersions(call: RouteCall<{ id: string }>): Promise<Reply> {
  const id = idOf(call.params.id)
  return call.index(id, 'versions', async () => {
    const entry = await call.repository.package(id)
    const versions = (await knownVersions(call, id)).map(({ record }) => record.version)
    if (!entry || versions.length === 0) throw noPackage(id)
    return { contentType: 'application/json', body: JSON.stringify({ versions }), modified: entry.modified }
  })
}

/** The package itself, its nuspec or its symbols. */
export async function readFile(call: RouteCall<{ id: string; version: string; file: string }>): Promise<Reply> {
  const { id, version, file } = call.params
  const reply = await call.send([id, version, file].join('/').toLowerCase())
  if (reply) return reply
  if (idOf(file) === `${idOf(id)}.nuspec` && call.repository.upstream)
    return unpackNuspec(call, idOf(id), idOf(version))
  throw new RegistryError('missing', `There is no ${file} here`)
}

/** Upstreams of version 2 have the nuspec only in the package. */
function unpackNuspec(call: RouteCall<unknown>, id: string, version: string): Promise<Reply> {
  call.requireAccess('read', packagePath(id, version))
  return call.index(id, `nuspec ${version}`, async () => {
    const file = await call.repository.file(packagePath(id, version))
    if (!file) return undefined
    const [bytes, { signal }] = [await call.repository.open(file), call.request]
    const document = await readNuspec(bytes, await readDirectory(bytes, PACKAGE_LIMITS, signal), signal)
    return { contentType: 'application/xml', body: document, modified: file.publishedAt }
  })
}

/** GET {v2}/package/{id}/{version}: any spelling of the version. */
export async function download(call: RouteCall<{ id: string; version: string }>): Promise<Reply> {
  const { package: id, version } = await knownVersion(call.repository, call.params.id, call.params.version)
  const reply = await call.send(packagePath(id, version))
  if (!reply) throw new RegistryError('missing', `The bytes of ${id} ${version} are not here`)
  return reply
}

const MAX_PART = 1024 * 1024
const IMAGES: [beginning: string, type: string][] = [
  ['\x89PNG', 'image/png'],
  ['\xff\xd8\xff', 'image/jpeg'],
]

/** The readme or the icon in a package. They are unpacked for each request, because few are ever asked for. */
export async function readPart(call: RouteCall<{ id: string; version: string; part: string }>): Promise<Reply> {
  const { part } = call.params
  const { package: id, version } = await knownVersion(call.repository, call.params.id, call.params.version)
  call.requireAccess('read', packagePath(id, version))
  return call.index(id, `${part} ${version}`, async () => {
    const file = await call.repository.file(packagePath(id, version))
    if (!file) return undefined
    const bytes = await call.repository.open(file)
    const { entries, nuspec } = await readArchive(bytes, call.request.signal)
    const path = part === 'icon' ? nuspec.files.icon : nuspec.files.readme
    const entry = path === undefined ? undefined : findPart(entries, path)
    if (!entry) throw new RegistryError('missing', `${id} ${version} has no ${part}`)
    const content = await unpackEntry(bytes, entry, MAX_PART, call.request.signal)
    return { contentType: typeOf(part, content), body: content, modified: file.publishedAt }
  })
}

/** Nothing that a browser would run. */
function typeOf(part: string, content: Buffer): string {
  if (part !== 'icon') return 'text/plain; charset=utf-8'
  const beginning = content.toString('latin1', 0, 8)
  return IMAGES.find(([magic]) => beginning.startsWith(magic))?.[1] ?? 'application/octet-stream'
}
