/** Records the bytes of a model's files, before the commit that names them. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { receiveBody } from '../generic/receive.js'
import { blobPath, blobsOf, type ModelCall, nameIn, writableName } from './name.js'

/** In bytes. Clients download no larger file without Xet. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
export const MOST_FILE_BYTES = 50_000_000_000
const [BATCH_FILES, BATCH_BYTES] = [100, 4 * 1024 * 1024]

/** Records the request's body as a blob. `sha256`: the hash that the address names. */
export async function receiveFile(call: ModelCall, sha256?: string): Promise<StoredBlob> {
  const name = writableName(call)
  const stored = await receiveBody(call, { limit: MOST_FILE_BYTES })
  if (sha256 !== undefined && stored.digest !== sha256)
    throw new RegistryError('invalid', `The file has the SHA-256 ${stored.digest}, not the one in its address`)
  await recordBlobs(call, name, new Map([[stored.digest, stored]]))
  return stored
}

export function receiveBytes(call: RouteCall<unknown>, bytes: Buffer): Promise<StoredBlob> {
  return call.target().receive(singleChunk(bytes), { limit: bytes.length, length: bytes.length })
}

/** The files that travel inside a commit. Those of one batch are written together, so that they share a sync of the disk. */
export class InlineBlobs {
  readonly #call: RouteCall<unknown>
  readonly #name: string
  readonly #seen = new Set<string>()
  #batch: [id: string, bytes: Buffer][] = []
  #bytes = 0

  constructor(call: RouteCall<unknown>, name: string) {
    this.#call = call
    this.#name = name
  }

  async add(id: string, bytes: Buffer): Promise<void> {
    if (this.#seen.size === this.#seen.add(id).size) return
    this.#bytes += bytes.length
    if (this.#batch.push([id, bytes]) >= BATCH_FILES || this.#bytes >= BATCH_BYTES) await this.flush()
  }

  async flush(): Promise<void> {
    const batch = this.#batch
    this.#batch = []
    this.#bytes = 0
    const stored = batch.map(async ([id, bytes]) => [id, await receiveBytes(this.#call, bytes)] as const)
    await recordBlobs(this.#call, this.#name, new Map(await Promise.all(stored)))
  }
}

/**
 * The keys are the ids of the blobs. Clients that send the same ones at the same time all succeed. `changePackage` is not used, because under
 * a rule it would judge all blobs of the model for each new one.
 */
export async function recordBlobs(
  call: RouteCall<unknown>,
  name: string,
  blobs: ReadonlyMap<string, StoredBlob>,
): Promise<void> {
  const shared = { package: blobsOf(name), meta: '{}', publishedAt: call.target().now() }
  const stepsFor = async ([version, { digest, size, root, hashes }]: [string, StoredBlob]): Promise<Step[]> => {
    const file = { path: blobPath(name, version), digest, size, root, hashes }
    // The ledger refuses other bytes with the same SHA-1.
    if ((await call.repository.file(file.path))?.digest === digest) return []
    return [{ kind: 'publish', manifest: { ...shared, version, files: [file] } }]
  }
  const unrecorded = async () => (await Promise.all([...blobs].map(stepsFor))).flat()
  for (let steps = await unrecorded(); steps.length > 0;) {
    try {
      await call.target().commit(steps, call.principal)
      return
    } catch (error) {
      const left = error instanceof RegistryError && error.kind === 'conflict' ? await unrecorded() : steps
      if (left.length >= steps.length) throw error
      steps = left
    }
  }
}

/** Only blobs of the same model count, or a hash would give access to the files of others. */
export async function isStored(call: ModelCall, id: string): Promise<boolean> {
  const file = await call.repository.file(blobPath(nameIn(call.params), id))
  return file !== undefined && !(await call.target().hasLost(file))
}

/** A blob may have been removed since the client was told not to send it. It is then recorded again. */
export async function requireBlob(call: ModelCall, id: string, filePath: string): Promise<FileRecord> {
  const path = blobPath(nameIn(call.params), id)
  const file = await call.repository.file(path)
  if (file) return file
  const removed = await call.target().restorable(path)
  if (!removed) throw new RegistryError('invalid', `The bytes of ${filePath} have not been uploaded`)
  await recordBlobs(call, nameIn(call.params), new Map([[id, removed]]))
  return removed
}
