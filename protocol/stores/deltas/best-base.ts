/** Chooses among similar files by how they begin. Records cannot tell two layers of the same size apart before their image has arrived. */
import { LRUCache } from 'lru-cache'
import type { Digest, StoredBlob } from '../../contract/records/files.js'
import { collect } from '../../runtime/chunks.js'
import { Disassembler } from './codec/disassembler.js'
import type { PatchInput } from './patches.js'

const [HEAD_BYTES, HEAD_SYMBOLS] = [131_072, 65_536]
/** A candidate is as good as the best if it has at least this share of what that one has in common with the file. */
const AS_GOOD = 0.8
/** Unrelated files can have this share of their samples in common. */
const CHANCE = 0.03
const MOST_SAMPLES = 2048
const known = new LRUCache<Digest, Int32Array>({ max: 256 })

/** Returns the first of the candidates that begin most like the file. If none is alike, that is the first readable one. */
export async function bestBase<Blob extends StoredBlob>(
  file: Blob,
  candidates: readonly Blob[],
  open: (blob: Blob) => Promise<PatchInput>,
): Promise<{ base: Blob; isAlike: boolean } | undefined> {
  if (candidates.length === 0) return undefined
  const samplesOf = async (blob: Blob): Promise<Int32Array> => {
    const samples = known.get(blob.digest) ?? (await sample(await open(blob)))
    known.set(blob.digest, samples)
    return samples
  }
  const own = new Set(await samplesOf(file))
  const common: number[] = []
  for (const candidate of candidates) {
    // A candidate whose bytes cannot be read is no base.
    const samples = await samplesOf(candidate).catch(() => undefined)
    common.push(samples?.filter((hash) => own.has(hash)).length ?? -1)
  }
  const most = Math.max(...common)
  const isAlike = most > own.size * CHANCE
  const base = candidates.find((_, at) => (common[at] ?? 0) >= (isAlike ? most * AS_GOOD : 0))
  return base && { base, isAlike }
}

/** One in 32 of the hashes over eight symbols in a row. */
async function sample(input: PatchInput): Promise<Int32Array> {
  const head = await collect(input.read({ start: 0, end: Math.min(input.size, HEAD_BYTES) }))
  const file = { size: head.length, read: (into: Uint8Array, position: number) => void head.copy(into, 0, position) }
  const { symbols } = new Disassembler(file).read(0, HEAD_SYMBOLS)
  const samples = new Set<number>()
  for (let at = 0, recent = 0; at < symbols.length && samples.size < MOST_SAMPLES; at++) {
    recent = ((recent << 4) + Math.imul(symbols[at] ?? 0, 0x2c_1b_3c_6d)) | 0
    if (recent >>> 27 === 1) samples.add(recent)
  }
  return Int32Array.from(samples)
}
