/**
 * An upload to a revision that exists, as `conan upload --force` sends it. A revision is named after its contents, so that nothing has to be
 * stored: archives may have been packed anew, with other bytes, and everything else must be as it is.
 */
import { bounded } from '../../protocol/blobs/bounded.js'
import { RegistryError } from '../../protocol/errors.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { checkDigests, Digesting, type Digests } from '../generic/digests.js'
import { FILE_LIMIT, kindOf } from './archive.js'
import { haveSameFiles, MANIFEST, MANIFEST_LIMIT, parseManifest } from './manifest.js'
import { filePath, labelOf, type Revision } from './reference.js'

export async function compareWithPublished(
  { request, repository }: Pick<RouteCall<unknown>, 'request' | 'repository'>,
  revision: Revision,
  file: string,
  expected: Digests,
): Promise<Reply> {
  const known = await repository.file(filePath(revision, file))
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
