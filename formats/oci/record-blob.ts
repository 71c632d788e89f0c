/** Records a blob of an image under its digest. When clients push the same blob at the same time, all of them succeed. */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { blobPath, blobsOf } from './name.js'

export async function recordBlob(
  call: Pick<RouteCall<unknown>, 'repository' | 'principal' | 'target'>,
  { name, digest, stored }: { name: string; digest: string; stored: StoredBlob },
): Promise<void> {
  const path = blobPath(name, digest)
  const blobs = blobsOf(name)
  const { digest: sha256, size, root, hashes } = stored
  const files = [{ path, digest: sha256, size, root, hashes }]
  await changePackage(call, blobs, async () => {
    if (await call.repository.file(path)) return undefined
    const manifest = { package: blobs, version: digest, files, meta: '{}', publishedAt: call.target().now() }
    return { steps: [{ kind: 'publish', manifest }], isLocked: false }
  })
}
