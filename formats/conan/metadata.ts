/** Adds a file below metadata/ to a revision that exists, or replaces one. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { filePath, type Revision, textOf, versionOf } from './reference.js'

export async function putMetadata(
  call: Pick<RouteCall<unknown>, 'repository' | 'principal' | 'target'>,
  revision: Revision,
  file: string,
  { digest, size, root, hashes }: StoredBlob,
): Promise<void> {
  const [name, version] = [textOf(revision.reference), versionOf(revision)]
  const path = filePath(revision, file)
  await changePackage(call, name, async () => {
    const { files = [] } = (await call.repository.version(name, version)) ?? {}
    const before = await call.repository.file(path)
    if (before?.digest === digest) return undefined
    const withdrawn: Step[] = before ? [{ kind: 'withdraw', package: name, version, path }] : []
    // Only files that accompany another one can be replaced, so that the first file of the revision goes with it, unchanged.
    const added = [...files.slice(0, 1), { path, digest, size, root, hashes }]
    return { steps: [...withdrawn, { kind: 'add', package: name, version, files: added }] }
  })
}
