/** PUT and DELETE of one build. The first build publishes its version, and the version goes with the last. The same bytes may be sent again. */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { waivable } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { receiveBody } from '../generic/receive.js'
import { addToVersion, removeFromVersion } from '../generic/version-files.js'
import { encodeFacts } from '../text/facts.js'
import { quoted } from '../text/quoted.js'
import { readEntry, removedPlace } from './entry.js'
import { type CondaFileName, channelPath, parseFileName, recordedPath, SUBDIRS } from './name.js'
import { type CondaPackage, readPackage } from './package.js'

type UploadCall = RouteCall<{ name?: string; subdir?: string; file: string }>

/** In bytes. An operator can set a lower limit for files (`CAIRN_MAX_UPLOAD_BYTES`). */
const FILE_LIMIT = 1024 ** 4

export async function publish(call: UploadCall): Promise<Reply> {
  const { params, repository, request } = call
  call.target()
  const named = parseFileName(params.file)
  if (!named || named.name !== (params.name ?? named.name))
    throw new RegistryError('invalid', 'Send a package as SUBDIR/NAME-VERSION-BUILD.conda or .tar.bz2')
  const { name, version } = named
  const stored = await receiveBody(call, { limit: FILE_LIMIT, hashes: ['md5'] })
  const bytes = await repository.open({ path: named.file, ...stored })
  const { index, about } = await readPackage(named.file, bytes, request.signal)
  const subdir = checkedSubdir(call, named, index)
  const file = { path: recordedPath(named, subdir), ...stored }
  const isNew = await addToVersion(call, { package: name, version }, file, (known, now) =>
    entryWith({ index: { ...index, subdir }, about }, file, known, now),
  )
  return json({ name, version, path: file.path, size: file.size, sha256: file.digest }, isNew ? 201 : 200, {
    'cache-control': 'no-store',
    location: `${call.base}/${encodePath(channelPath(file.path))}`,
  })
}

export async function remove(call: RouteCall<{ name: string; subdir: string; file: string }>): Promise<Reply> {
  const { name, subdir, file } = call.params
  const path = `${name}/${subdir}/${file}`
  await removeFromVersion(call, name, path, ({ meta }) => {
    const { [channelPath(path)]: _, [removedPlace(path)]: __, ...others } = readEntry(meta)
    return JSON.stringify(others)
  })
  return empty(204)
}

/** Throws `invalid` unless the package is what its address says. */
function checkedSubdir({ params, request }: UploadCall, { file }: CondaFileName, index: CondaPackage['index']): string {
  const stem = `${index.name}-${index.version}-${index.build}`
  if (file.replace(/\.(?:conda|tar\.bz2)$/, '') !== stem || index.build.includes('-'))
    throw new RegistryError('invalid', `${file} contains the package ${quoted(stem)}, and must be named after it`)
  const subdir = params.subdir ?? index.subdir ?? ''
  if (!SUBDIRS.includes(subdir))
    throw new RegistryError(
      'invalid',
      `${file} names no known platform; send it to SUBDIR/${file}, as in linux-64/${file}`,
    )
  waivable(request, () => {
    if (index.subdir !== undefined && index.subdir !== subdir)
      throw new RegistryError('invalid', `${file} was built for ${quoted(index.subdir)}, not for ${subdir}`)
  })
  return subdir
}

function entryWith(
  { index, about }: CondaPackage,
  file: RecordedFile,
  known: VersionRecord | undefined,
  now: string,
): string {
  const record = {
    ...index,
    md5: file.hashes.md5,
    sha256: file.digest,
    size: file.size,
    indexed_timestamp: Date.parse(now),
  }
  return JSON.stringify({
    ...readEntry(known?.meta ?? ''),
    [channelPath(file.path)]: record,
    ...encodeFacts(about),
  })
}
