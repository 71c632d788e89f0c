/**
 * Uploads of packages: PUT under a path that the client chooses, and POST or PUT to `upload`, where the package's own name and version
 * decide. Its header is read while it streams into the store. Uploading the same bytes again succeeds and changes nothing.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import {
  bodyDigests,
  checkDigests,
  digestsOf,
  fileDigests,
  hashesFor,
  mergeDigests,
} from '../../protocol/http/digests.js'
import type { FormPart } from '../../protocol/http/multipart.js'
import { encodePath } from '../../protocol/http/path.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { refuseOtherBytes } from '../generic/record.js'
import { readForm } from '../text/form.js'
import type { ReadPackage } from './headers.reader.js'
import { checkPackagePath, pathOf } from './name.js'
import { RpmReader } from './reader.js'
import { versionOf } from './version.js'

/** In bytes. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
const FILE_LIMIT = 1024 ** 4
const FORM_LIMITS = { parts: 100, header: 8192, fields: 64 * 1024 }

interface Received {
  about: ReadPackage
  file: RecordedFile
}

export async function put(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { request, repository, params } = call
  const { path } = params
  const { redeploy } = call.target().record
  checkPackagePath(path)
  const present = await repository.file(path)
  // Another length means other bytes, so the body need not be read.
  if (present && !redeploy && request.length !== undefined && request.length !== present.size)
    throw refuseOtherBytes(present)
  return publish(call, await receive(call, request, () => path))
}

/** The path, and so the right that is needed, follows from the package itself. */
export async function upload(call: RouteCall<unknown>): Promise<Reply> {
  const { request, principal } = call
  // A request without credentials is refused before its body is read, unless anybody may write to the whole repository.
  if (!principal.user) call.requireAccess('write', '')
  const choosePath = (about: ReadPackage): string => {
    const path = pathOf(about)
    call.requireAccess('write', path)
    return path
  }
  if (!/^multipart\//i.test(request.headers.get('content-type') ?? ''))
    return publish(call, await receive(call, request, choosePath))
  const found: Received[] = []
  const take = async ({ body }: FormPart): Promise<void> => {
    if (found.length > 0) throw new RegistryError('invalid', 'A form carries exactly one package')
    found.push(await receive(call, { body, length: undefined }, choosePath))
  }
  await readForm(request, 'file', take, FORM_LIMITS)
  const [received] = found
  if (!received) throw new RegistryError('invalid', 'The form has no package in its field "file"')
  return publish(call, received)
}

async function receive(
  call: RouteCall<unknown>,
  { body, length }: Pick<HttpRequest, 'body' | 'length'>,
  choosePath: (about: ReadPackage) => string,
): Promise<Received> {
  const { headers, signal } = call.request
  const expected = mergeDigests(fileDigests(headers), length === undefined ? {} : bodyDigests(headers))
  const reader = new RpmReader(body)
  try {
    const about = await reader.begin(clientOf(call.request, call.principal))
    const path = choosePath(about)
    const options = { hashes: hashesFor(expected), limit: FILE_LIMIT, signal }
    const stored = await call
      .target()
      .receive(reader.content(), length === undefined ? options : { ...options, length })
    checkDigests(expected, digestsOf(stored))
    return { about, file: { path, ...stored } }
  } finally {
    await reader.close()
  }
}

async function publish(call: RouteCall<unknown>, { about, file }: Received): Promise<Reply> {
  const target = call.target()
  const { name } = about
  const version = versionOf(about)
  const position = await changePackage(call, name, async () => {
    const present = await call.repository.file(file.path)
    if (present?.digest === file.digest) return undefined
    if (!target.record.redeploy) await refuseIfTaken(call.repository, { name, version, file }, present)
    const manifest = {
      package: name,
      version,
      files: [file],
      meta: about.entry,
      publishedAt: target.now(),
    }
    return { steps: [...replaced(present, name, version), { kind: 'publish', manifest }] }
  })
  const { path, size, digest } = file
  return json({ name, version, path, size, sha256: digest }, position ? 201 : 200, {
    'cache-control': 'no-store',
    location: `${call.base}/${encodePath(path)}`,
  })
}

async function refuseIfTaken(
  repository: Repository,
  { name, version, file }: { name: string; version: string; file: RecordedFile },
  present: FileRecord | undefined,
): Promise<void> {
  if (present) throw refuseOtherBytes(present)
  const same = await repository.version(name, version)
  const [there] = same?.files ?? []
  if (there && there.path !== file.path)
    throw new RegistryError('conflict', `${name}-${version} is there already, as ${there.path}`, {
      code: 'version_taken',
    })
}

/** Where files may be replaced, the path may have been that of another package or version, which goes. */
function replaced(present: FileRecord | undefined, name: string, version: string): Step[] {
  if (!present || (present.package === name && present.version === version)) return []
  return [{ kind: 'remove', package: present.package, version: present.version }]
}
