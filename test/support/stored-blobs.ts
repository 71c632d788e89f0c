/** Reads, damages and loses blobs on disk behind the back of their store, whether they lie in a pack or in a file of their own. */
import assert from 'node:assert/strict'
import { open, readFile, rm, stat } from 'node:fs/promises'
import type { Digest } from '../../protocol/contract/records/files.js'
import { BlobLayout } from '../../protocol/stores/blobs/layout.js'
import { type PackedPlace, PackFolder } from '../../protocol/stores/packs/folder.js'
import { HEADER_BYTES } from '../../protocol/stores/packs/format.js'

/** `store`: the folder of a content store or of a cache. */
export async function placeOfBlob(store: string, digest: string): Promise<PackedPlace | undefined> {
  const layout = new BlobLayout(store)
  const path = layout.blob(digest)
  const file = await stat(path).catch(() => undefined)
  if (file) return { path, position: 0, size: file.size }
  const folder = new PackFolder(layout.packs)
  folder.close()
  await folder.load()
  for (const { pack, ordinal } of folder.index.find(digest as Digest))
    if ((await pack.describe(ordinal))?.digest === digest)
      return { path: pack.path, position: pack.positionOf(ordinal) + HEADER_BYTES, size: pack.sizeOf(ordinal) }
  return undefined
}

export async function isStored(store: string, digest: string): Promise<boolean> {
  return (await placeOfBlob(store, digest)) !== undefined
}

export async function storedBytes(store: string, digest: string): Promise<Buffer> {
  const { path, position, size } = await demandPlace(store, digest)
  return (await readFile(path)).subarray(position, position + size)
}

export async function loseBlob(store: string, digest: string): Promise<void> {
  const { path, position, size } = await demandPlace(store, digest)
  if (position === 0) await rm(path)
  else await overwrite(path, position - HEADER_BYTES, Buffer.alloc(HEADER_BYTES + size))
}

/** Flips a bit in a byte of the blob, and returns a function that flips it back. */
export async function damageBlob(store: string, digest: string, at = 0): Promise<() => Promise<void>> {
  const { path, position } = await demandPlace(store, digest)
  const flip = () => flipBit(path, position + at)
  await flip()
  return flip
}

export async function flipBit(path: string, position: number): Promise<void> {
  await overwrite(path, position, Buffer.of((await readFile(path)).readUInt8(position) ^ 0x10))
}

export async function overwrite(path: string, position: number, bytes: Uint8Array): Promise<void> {
  const file = await open(path, 'r+')
  try {
    await file.write(bytes, 0, bytes.length, position)
  } finally {
    await file.close()
  }
}

async function demandPlace(store: string, digest: string): Promise<PackedPlace> {
  return (await placeOfBlob(store, digest)) ?? assert.fail(`${store} does not hold ${digest}`)
}

/** About 8 kB that are the same for each number, and differ from those of every other. */
export function numberedBlob(number: number): Buffer {
  return Buffer.alloc(8000 + (number % 100), `blob ${number};`)
}
