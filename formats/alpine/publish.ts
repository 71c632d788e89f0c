/**
 * Uploads and removals. The files of all folders and architectures belong to one version. Uploading the same bytes again succeeds.
 *
 *     PUT    /{folder}                                          as for Gitea
 *     PUT    /{folder}/{any name}.apk                           as curl sends a file to a folder
 *     PUT    /{folder}/{architecture}/{any name}.apk            as for Artifactory
 *     DELETE /{folder}/{architecture}/{name}-{version}.apk
 */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import { waivable } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { receiveBody } from '../generic/receive.js'
import { addToVersion, removeFromVersion } from '../generic/version-files.js'
import { readEntry, writeEntry, writeStanza } from './entry.js'
import { architectureOf, forArchitecture, NOARCH, parseFileName, uploadPath } from './name.js'
import { ApkReader } from './package.js'
import { checkDependencies, checkPackageInfo, type PackageInfo } from './pkginfo.js'
import { missing } from './serve.js'

const FILE_BYTES = 64 * 1024 ** 3

export async function upload(call: RouteCall<{ path: string }>): Promise<Reply> {
  // A request without credentials is refused before its body is read, unless anybody may write to the whole repository.
  if (!call.principal.user) call.requireAccess('write', '')
  const reader = new ApkReader(call.request.body)
  try {
    const info = await reader.begin()
    checkPackageInfo(info)
    waivable(call.request, () => checkDependencies(info))
    const path = uploadPath(call.params.path, info, info.architecture)
    call.requireAccess('write', path)
    const stored = await receiveBody(call, { body: reader.content(), limit: FILE_BYTES })
    const isNew = await publish(call, info, { path, ...stored })
    const published = { name: info.package, version: info.version, path, size: stored.size, sha256: stored.digest }
    return json(published, isNew ? 201 : 200, {
      'cache-control': 'no-store',
      location: `${call.base}/${encodePath(path)}`,
    })
  } finally {
    await reader.close()
  }
}

/** Returns false if the file was already published. */
function publish(call: RouteCall<unknown>, info: PackageInfo, file: RecordedFile): Promise<boolean> {
  // apk downloads a package from the directory that A names.
  const stanza = writeStanza({ ...info.fields, A: architectureOf(file.path), S: String(file.size) })
  return addToVersion(call, info, file, (known) => {
    for (const other of known?.files ?? []) refuseDoubleListing(file.path, other.path)
    return writeEntry(readEntry(known?.meta ?? '').set(file.path, stanza), known?.meta)
  })
}

/** A file in noarch/ is also served in the other directories of its folder, where no second file may have its name. */
function refuseDoubleListing(path: string, other: string): void {
  if (path !== other && (forArchitecture(path, NOARCH) === other || forArchitecture(other, NOARCH) === path))
    throw new RegistryError('conflict', `This version is there already as ${other}, and one index cannot list both`, {
      code: 'version_taken',
    })
}

export async function remove(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { path } = call.params
  const { package: name } = parseFileName(path) ?? missing(call, path)
  await removeFromVersion(call, name, path, ({ meta }) => {
    const others = [...readEntry(meta)].filter(([one]) => one !== path)
    return writeEntry(others, meta)
  })
  return empty(204)
}
