/**
 * An upload to a revision that exists, as `conan upload --force` sends it. A revision is named after its contents, so that nothing has to be
 * stored: archives may have been packed anew, with other bytes, and everything else must be as it is. Only a file whose bytes the content
 * store has lost is stored again, and for that it must have the same bytes.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { checkDigests, Digesting, type Digests } from '../../protocol/http/digests.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { bounded } from '../../protocol/runtime/bounded.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { storeAgain } from '../generic/repeated.js'
import { FILE_LIMIT, kindOf } from './archive.js'
import { haveSameFiles, MANIFEST, MANIFEST_LIMIT, parseManifest } from './manifest.js'
import { filePath, labelOf, type Revision, textOf, versionOf } from './reference.js'

export async function compareWithPublished(
  call: Pick<RouteCall<unknown>, 'request' | 'repository' | 'target'>,
  revision: Revision,
  file: string,
  expected: Digests,
): Promise<Reply> {
  const { request, repository } = call
  const known = await repository.file(filePath(revision, file))
  const published = known ?? (await archiveLike(repository, revision, file))
  if (published && (await call.target().hasLost(published))) {
    const sentence = `The bytes of ${file} in ${labelOf(revision)} are lost, and these are not the same; remove the revision, then upload it again`
    await storeAgain(
      call,
      published,
      expected,
      () => new RegistryError('conflict', sentence, { code: 'revision_taken' }),
    )
    return empty(200)
  }
  const digesting = new Digesting(['sha256', 'sha1', 'md5', 'sha512'])
  const body = digesting.watch(request.body)
  let isSame = kindOf(file) !== undefined
  if (file === MANIFEST) {
    const sums = await parseManifest(await collect(bounded(body, MANIFEST_LIMIT, request.signal)))
    const bytes = known && (await collect((await repository.open(known)).read(), MANIFEST_LIMIT))
    isSame = bytes !== undefined && haveSameFiles(sums, await parseManifest(bytes))
  } else for await (const _ of bounded(body, FILE_LIMIT, request.signal));
  const digests = digesting.digests()
  checkDigests(expected, digests)
  if (isSame || digests.sha256 === known?.digest) return empty(200)
  const sentence = `${labelOf(revision)} is already here with other contents`
  throw new RegistryError('conflict', sentence, { code: 'revision_taken' })
}

/** The published archive with the same contents as `file`, in another compression. */
async function archiveLike(repository: Repository, revision: Revision, file: string): Promise<FileRecord | undefined> {
  const kind = kindOf(file)
  if (kind === undefined) return undefined
  const { files = [] } = (await repository.version(textOf(revision.reference), versionOf(revision))) ?? {}
  const archive = files.find(({ path }) => kindOf(path.slice(filePath(revision, '').length)) === kind)
  return archive && repository.file(archive.path)
}
