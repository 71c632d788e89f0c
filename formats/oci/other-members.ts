/**
 * A client that pushes to a virtual repository skips the blobs and manifests that any member has. The member that takes the push must hold
 * the whole image, so it gets copies of them, as far as the client may read them.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkStored, hashesFor } from './digest.js'
import type { Descriptor } from './manifest.js'
import { blobPath } from './name.js'
import { recordBlob } from './record-blob.js'

/** The bytes of a file that the receiving member lacks and another one has. */
export async function inOtherMember(call: RouteCall<unknown>, name: string, path: string): Promise<Bytes | undefined> {
  const members = call.addressed(path)?.virtual?.members
  if (!members || (await call.repository.file(path))) return undefined
  for (const member of members) {
    try {
      // The name may be private, so an upstream is asked only if it has served a file of the image before.
      const isKnown = (await member.files({ prefix: `${name}/`, limit: 1 })).length > 0
      const file = isKnown ? await member.file(path) : undefined
      if (file && !(await call.hidesPart(member, file))) return await member.open(file)
    } catch (error) {
      // The client is told to push the file, which it does when the next probe fails in the same way.
      if (!(error instanceof RegistryError)) throw error
    }
  }
  return undefined
}

export async function copySkippedBlobs(
  call: RouteCall<unknown>,
  name: string,
  blobs: readonly Descriptor[],
): Promise<void> {
  const { signal } = call.request
  for (const { digest } of blobs) {
    const bytes = await inOtherMember(call, name, blobPath(name, digest))
    if (!bytes) continue
    const options = { hashes: hashesFor(digest), limit: bytes.size, length: bytes.size, signal }
    const stored = await call.target().receive(bytes.read(undefined, signal), options)
    checkStored(stored, digest)
    await recordBlob(call, { name, digest, stored })
  }
}
