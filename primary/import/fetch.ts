/** Brings the bytes of an item into the content store, and verifies them against what the source has listed. */

import type { Digest, PromisedHashes, StoredBlob } from '../../protocol/contract/records/files.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { wholeBlob } from '../../protocol/stores/blobs/compared-write.js'
import type { Destination } from './destination.js'
import { DIGITS } from './placed-item.js'
import type { RebuildStore, SourceItem } from './source.js'

/** In bytes. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
const FILE_LIMIT = 1024 ** 4
/** A smaller file is downloaded faster than an existing copy could be looked up. */
const LOOK_FROM_BYTES = 256 * 1024

/** Throws `corrupt` if the bytes are not those that were listed. */
export async function fetchItem(
  destination: Destination,
  item: SourceItem,
  read: () => AsyncIterable<Uint8Array>,
): Promise<StoredBlob> {
  const { size, digests = {} } = item
  const { target, format, signal } = destination
  const present = await presentBytes(destination, item)
  if (present) return present
  // The strongest digest decides. Registries are known to keep wrong values of the weaker ones.
  const name = (Object.keys(DIGITS) as (keyof PromisedHashes)[]).find((one) => digests[one] !== undefined)
  const hashes = name === undefined || name === 'sha256' ? format.hashes : [...format.hashes, name]
  const length = size === undefined ? {} : { length: size }
  const stored = await target.receive(read(), { hashes, limit: FILE_LIMIT, signal, ...length })
  if (name === undefined) {
    if (size === undefined || size === stored.size) return stored
    throw new RegistryError('corrupt', `The source lists ${size} bytes and sent ${stored.size}`)
  }
  const found = name === 'sha256' ? stored.digest : stored.hashes[name]
  if (found === digests[name]) return stored
  throw new RegistryError('corrupt', `The source lists the ${name} ${digests[name]} and sent bytes with ${found}`)
}

/** Only this repository is searched: a digest alone must not copy a file out of another one. */
async function presentBytes(destination: Destination, { size, digests }: SourceItem): Promise<StoredBlob | undefined> {
  if (digests?.sha256 === undefined || (size ?? LOOK_FROM_BYTES) < LOOK_FROM_BYTES) return undefined
  const [file] = await destination.filesWith(digests.sha256 as Digest)
  return file && { digest: file.digest, size: file.size, root: file.root, hashes: file.hashes }
}

export function rebuildStore(destination: Destination): RebuildStore {
  return {
    find: async (sha256) => {
      const present = await presentBytes(destination, { path: '', digests: { sha256 } })
      return present && fetchedBytes(destination, present)
    },
    keep: async (body, size) => fetchedBytes(destination, await fetchItem(destination, { path: '', size }, () => body)),
  }
}

/** Opens the blob only when it is read. A route that stores the whole body as it is does not read it. */
export function fetchedBytes({ repository }: Destination, stored: StoredBlob): Bytes {
  async function* read(...asked: Parameters<Bytes['read']>): AsyncGenerator<Uint8Array, void, undefined> {
    yield* (await repository.open({ path: '', ...stored })).read(...asked)
  }
  return {
    size: stored.size,
    source: 'cache',
    read: (range, signal) => (range ? read(range, signal) : wholeBlob(stored, read(undefined, signal))),
  }
}
