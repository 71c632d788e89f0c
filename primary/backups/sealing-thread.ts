/** Reads, encrypts and stores the blobs and rows that it is given (sealing.ts). */
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { parentPort, workerData } from 'node:worker_threads'
import type { Digest } from '../../protocol/contract/records/files.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { GivingWay } from '../../protocol/runtime/giving-way.js'
import { BlobLayout, PACKED_BYTES } from '../../protocol/stores/blobs/layout.js'
import { BufferPool, READ_BYTES } from '../../protocol/stores/disk/writing.js'
import { PackDescriptors } from '../../protocol/stores/packs/descriptors.js'
import type { PackedPlace } from '../../protocol/stores/packs/folder.js'
import { HEADER_BYTES, isZeros } from '../../protocol/stores/packs/format.js'
import { openPool } from '../database/postgres/pool.js'
import { failureOf } from '../jobs/workers/sent-error.js'
import { guard } from '../network/guard.js'
import { DISK } from '../storage/content/place.js'
import { BlobTable } from '../storage/s3/blob-table.js'
import { S3Bucket } from '../storage/s3/bucket.js'
import { bucketLocation } from '../storage/s3/location.js'
import { BlobPlaces } from '../storage/s3/places.js'
import { COPY, copiedBlob } from './contents/earlier-copy.js'
import { FileSealer } from './contents/sealed-file.js'
import { SealedPackWriter } from './contents/sealed-packs.js'
import type { LocatedBlob } from './packed-places.js'
import { chunksOf } from './place/disk.js'
import type {
  SealingAnswer,
  SealingOrder,
  SealingOutcome,
  SealingResult,
  SealingThreadData,
  StoredContent,
} from './sealing.js'
import { begun, verified } from './streams.js'
import { lowerPriority } from './threads.js'
import { blobPath, Vault } from './vault.js'

interface OpenedContent {
  /** Bytes as they are stored. Throws `missing`. */
  read(digest: Digest): AsyncIterable<Uint8Array>
  close(): Promise<void>
}

lowerPriority()

const { place, allow, credentials, content, key, sealing, usesPacks, compression, stop } =
  workerData as SealingThreadData
const sealer = new FileSealer(Buffer.from(sealing, 'base64url'))
const vault = await Vault.open(place, allow, credentials)
const packs = new PackDescriptors()
const packWriter = new SealedPackWriter(vault.files, key)
const pace = new GivingWay()
const hasCopy = await vault.files.has(COPY)
const { read, close } = content.place === DISK ? onDisk(content) : await inBucket(content)
parentPort?.on('message', async (order: SealingOrder) => {
  parentPort?.postMessage(await answer(order))
  if (order !== 'end') return
  packs.close()
  await close()
  await vault.close()
  parentPort?.close()
})

function onDisk({ data }: StoredContent): OpenedContent {
  const layout = new BlobLayout(join(data, 'store'))
  const buffers = new BufferPool(READ_BYTES)
  return {
    read: (digest) => chunksOf(layout.blob(digest), buffers, `The file ${digest}`),
    close: async () => undefined,
  }
}

async function inBucket({ place: url, allow: allowed, database }: StoredContent): Promise<OpenedContent> {
  const bucket = await S3Bucket.open({ location: bucketLocation(url), guard: guard([...allowed]) })
  const pool = openPool({ url: database, connections: 1, onLost: () => undefined })
  const table = new BlobTable(pool, bucket.name)
  const places = new BlobPlaces({ bucket, table, nowMs: Date.now, onDamage: () => undefined })
  return {
    read: (digest) => places.read(digest),
    close: async () => {
      bucket.close()
      await pool.end()
    },
  }
}

async function answer(order: SealingOrder): Promise<SealingAnswer> {
  try {
    return { result: await carryOut(order) }
  } catch (error) {
    return { failure: failureOf(error) }
  }
}

async function carryOut(order: SealingOrder): Promise<SealingResult> {
  if (order === 'end') {
    await packWriter.flush()
    await vault.files.settle()
    return []
  }
  if ('rows' in order) {
    await pace.pause()
    return await vault.addRows(key, order.rows, sealer, compression)
  }
  const outcomes: SealingOutcome[] = []
  for (const blob of order) {
    if (pace.isDue) await pace.pause()
    outcomes.push(await add(blob))
  }
  return outcomes
}

async function add({ digest, size, places }: LocatedBlob): Promise<SealingOutcome> {
  const path = blobPath(key, digest)
  let outcome: SealingOutcome = 'absent'
  const inPacks = places.map((packed) => () => readPacked(packed))
  // An unencrypted copy that is about to be replaced may have what the primary has lost.
  for (const source of [...inPacks, read, ...(hasCopy ? [readCopy] : [])])
    try {
      if (usesPacks && size <= PACKED_BYTES)
        await packWriter.add(digest, sealer.sealSmall(path, await smallBlob(source(digest), digest, size)))
      else {
        const bytes = await begun(verified(untilStopped(source(digest)), digest))
        await vault.files.write(path, sealer.seal(path, bytes, size))
      }
      return 'added'
    } catch (error) {
      const { kind } = error instanceof RegistryError ? error : {}
      if (kind === 'corrupt') outcome = 'damaged'
      else if (kind !== 'missing') throw error
    }
  return outcome
}

/** Throws `corrupt` unless the bytes are those of the blob. */
async function smallBlob(chunks: AsyncIterable<Uint8Array>, digest: Digest, size: number): Promise<Buffer> {
  requireRunning()
  const damaged = () => new RegistryError('corrupt', `The file ${digest} is damaged`)
  const bytes = await collect(chunks, size, damaged)
  if (bytes.length !== size || hash('sha256', bytes) !== digest) throw damaged()
  return bytes
}

/** The zeros of an erased record count as absent bytes, not as damaged ones. */
async function* readPacked({ path, position, size }: PackedPlace): AsyncGenerator<Uint8Array, void, undefined> {
  const record = readRecord(path, position - HEADER_BYTES, HEADER_BYTES + size)
  if (!record || isZeros(record)) throw new RegistryError('missing', `A record of ${path} is missing`)
  yield record.subarray(HEADER_BYTES)
}

function readRecord(path: string, position: number, length: number): Uint8Array | undefined {
  try {
    return packs.readNow(path, position, length)
  } catch (error) {
    if (!(error instanceof RegistryError && error.code === 'disk_failed')) throw error
    throw new RegistryError('corrupt', `A record of ${path} cannot be read`, { cause: error })
  }
}

function readCopy(digest: Digest): AsyncIterable<Uint8Array> {
  return vault.files.read(copiedBlob(digest))
}

async function* untilStopped(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of bytes) {
    requireRunning()
    yield chunk
  }
}

function requireRunning(): void {
  if (Atomics.load(stop, 0) !== 0) throw new Error('the backup was stopped')
}
