/** Reads the objects in a pack of Git (gitformat-pack) that was sent without offset deltas. Throws `invalid` and `too_large`. */
import { createHash } from 'node:crypto'
import { inflate } from 'node:zlib'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'

export type GitHash = 'sha1' | 'sha256'

interface GitObject {
  type: string
  content: Buffer
}

const TYPES: Record<number, string> = { 1: 'commit', 2: 'tree', 3: 'blob', 4: 'tag' }
const DELTA = 7
const MOST_BYTES = 64 * 1024 * 1024

/** Without `keepsFiles`, the contents of files are passed over, and so are their deltas, whose bases are then unknown. */
export async function readPack(pack: Buffer, hash: GitHash, keepsFiles = false): Promise<Map<string, GitObject>> {
  if (pack.length < 12 || pack.toString('latin1', 0, 4) !== 'PACK') throw malformedGitData()
  const budget = new Budget("The forge's pack", { objects: 200_000, 'unpacked bytes': MOST_BYTES, steps: 2_000_000 })
  const cursor = new PackCursor(pack, 12)
  const found: GitObject[] = []
  const deltas = new Map<string, Buffer[]>()
  for (let left = pack.readUInt32BE(8); left > 0; left--) {
    budget.spend('objects')
    const first = cursor.byte()
    if (first & 0x80) cursor.skipNumber()
    const code = (first >> 4) & 7
    const base = code === DELTA ? cursor.take(hash === 'sha1' ? 20 : 32).toString('hex') : undefined
    const { content, packedBytes } = await inflated(pack.subarray(cursor.at))
    budget.spend('unpacked bytes', content.length)
    cursor.take(packedBytes)
    const type = TYPES[code]
    if (type && (keepsFiles || type !== 'blob')) found.push({ type, content })
    if (base)
      deltas
        .set(base, deltas.get(base) ?? [])
        .get(base)
        ?.push(content)
  }
  const objects = new Map<string, GitObject>()
  // The loop also visits the objects that it adds.
  for (const { type, content } of found) {
    if (pace.isDue) await pace.rest()
    const id = createHash(hash).update(`${type} ${content.length}\0`).update(content).digest('hex')
    objects.set(id, { type, content })
    for (const delta of deltas.get(id) ?? []) found.push({ type, content: await patched(content, delta, budget) })
    deltas.delete(id)
  }
  return objects
}

/** Unpacks the zlib stream with which the bytes begin. The result is a copy, so that it holds on to no buffer of zlib. */
export function inflated(bytes: Buffer): Promise<{ content: Buffer; packedBytes: number }> {
  return new Promise((resolve, reject) =>
    inflate(bytes, { info: true, maxOutputLength: MOST_BYTES }, (error, result: unknown) => {
      if (error) return reject(malformedGitData())
      // Node's types do not know the result of the option `info`.
      const { buffer, engine } = result as { buffer: Buffer; engine: { bytesWritten: number } }
      resolve({ content: Buffer.from(buffer), packedBytes: engine.bytesWritten })
    }),
  )
}

export function malformedGitData(): RegistryError {
  return new RegistryError('invalid', 'The forge has sent data that Git could not read')
}

async function patched(base: Buffer, delta: Buffer, budget: Budget<'unpacked bytes' | 'steps'>): Promise<Buffer> {
  const cursor = new PackCursor(delta, 0)
  // A delta begins with the sizes of its base and of its result.
  cursor.skipNumber()
  cursor.skipNumber()
  const parts: Buffer[] = []
  while (cursor.at < delta.length) {
    if (pace.isDue) await pace.rest()
    const command = cursor.byte()
    const part =
      command & 0x80
        ? new PackCursor(base, cursor.sparse(command & 0xf)).take(cursor.sparse((command >> 4) & 7) || 0x10000)
        : cursor.take(command)
    budget.spend('steps')
    budget.spend('unpacked bytes', part.length)
    parts.push(part)
  }
  return Buffer.concat(parts)
}

class PackCursor {
  at: number
  readonly #bytes: Buffer

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes
    this.at = at
  }

  take(length: number): Buffer {
    this.at += length
    if (this.at > this.#bytes.length) throw malformedGitData()
    return this.#bytes.subarray(this.at - length, this.at)
  }

  byte(): number {
    return this.take(1).readUInt8()
  }

  /** Every byte of such a number but the last has its highest bit set. */
  skipNumber(): void {
    for (let bytes = 1; this.byte() & 0x80; bytes++) if (bytes > 8) throw malformedGitData()
  }

  /** A little-endian number of which only the bytes are written that have a bit in `mask`. */
  sparse(mask: number): number {
    let value = 0
    for (let place = 0; place < 4; place++) if (mask & (1 << place)) value += this.byte() * 256 ** place
    return value
  }
}
