/**
 * The advisories of one source, compressed on disk and in memory alike. They are spread over buckets by their ids, so a look-up unpacks a
 * few kilobytes, and an update only the buckets that it changes. A package without advisories is told by the hashes alone.
 *
 *     table    "cairnad1" | 4096 × end of a bucket | buckets                   numbers have 32 bits, little-endian
 *     bucket   nothing, or: number of hashes | hashes of all keys | rows, deflated
 *     row      key of the id \t keys of other ids and of packages, each followed by \t | the advisory in JSON \n
 */
import { deflateSync, inflateSync } from 'node:zlib'
import { type Advisory, idKey, packageKey, relatedKey } from '../../contract/records/advisory.js'
import { RegistryError } from '../../runtime/errors.js'
import { hash32 } from '../../runtime/hash32.js'

export const BUCKETS = 4096
/** Buckets that are worked on before other requests get their turn. */
export const BUCKETS_AT_ONCE = 32
const MAGIC = 'cairnad1'
const WORD = 4
const HEAD = MAGIC.length + BUCKETS * WORD
const FAST = { level: 3 }

export class AdvisoryTable {
  readonly #bytes: Buffer
  /** For each key: its hash × BUCKETS + its bucket, in ascending order. */
  readonly #index: Float64Array

  /** Throws `corrupt` for bytes in another layout. */
  constructor(bytes: Buffer) {
    if (bytes.length < HEAD || bytes.toString('latin1', 0, MAGIC.length) !== MAGIC)
      throw new RegistryError('corrupt', 'A list of advisories has a layout that this version does not know')
    this.#bytes = bytes
    const buckets = Array.from({ length: BUCKETS }, (_, number) => this.bucket(number))
    this.#index = new Float64Array(buckets.reduce((sum, bucket) => sum + hashesIn(bucket), 0))
    let at = 0
    for (const [number, bucket] of buckets.entries())
      for (let i = hashesIn(bucket); i > 0; i--) this.#index[at++] = bucket.readUInt32LE(i * WORD) * BUCKETS + number
    this.#index.sort()
  }

  bucket(number: number): Buffer {
    const endOf = (one: number) => (one < 0 ? HEAD : this.#bytes.readUInt32LE(MAGIC.length + one * WORD))
    return this.#bytes.subarray(endOf(number - 1), endOf(number))
  }

  /** The advisories that have this id, alias or package (`idKey`, `packageKey`). */
  find(key: string): Advisory[] {
    const first = hash32(key) * BUCKETS
    const found: Advisory[] = []
    for (let at = this.#firstFrom(first); (this.#index[at] ?? Number.NaN) < first + BUCKETS; at++)
      for (const row of unpackRows(this.bucket((this.#index[at] ?? 0) - first)))
        if (row.includes(key) && keysIn(row).includes(key)) found.push(advisoryIn(row))
    return found
  }

  #firstFrom(value: number): number {
    let [low, high] = [0, this.#index.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#index[middle] ?? 0) < value) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** The bytes of a table. `buckets`: all of them, as `bucket` and `packRows` return them. */
export function joinBuckets(buckets: readonly Buffer[]): Buffer {
  const head = Buffer.alloc(HEAD, MAGIC)
  let end = HEAD
  for (const [number, bucket] of buckets.entries()) {
    end += bucket.length
    head.writeUInt32LE(end, MAGIC.length + number * WORD)
  }
  return Buffer.concat([head, ...buckets])
}

/** No key may contain a tab or a line break. */
export function rowOf(advisory: Advisory): string {
  const ids = [advisory.id, ...advisory.aliases].map(idKey)
  const related = advisory.related?.map(relatedKey) ?? []
  const packages = advisory.affected.map(({ format, name }) => packageKey(format, name))
  return [...new Set([...ids, ...related, ...packages]), JSON.stringify(advisory)].join('\t')
}

export function advisoryIn(row: string): Advisory {
  return JSON.parse(row.slice(row.lastIndexOf('\t') + 1)) as Advisory
}

/** The key of the advisory's id. */
export function idIn(row: string): string {
  return row.slice(0, row.indexOf('\t'))
}

export function bucketOf(row: string): number {
  return hash32(idIn(row)) % BUCKETS
}

export function unpackRows(bucket: Buffer): string[] {
  if (bucket.length === 0) return []
  return String(inflateSync(bucket.subarray((1 + hashesIn(bucket)) * WORD))).split('\n')
}

export function packRows(rows: readonly string[]): Buffer {
  if (rows.length === 0) return Buffer.alloc(0)
  const hashes = [...new Set(rows.flatMap(keysIn).map(hash32))]
  const head = Buffer.alloc((1 + hashes.length) * WORD)
  for (const [i, number] of [hashes.length, ...hashes].entries()) head.writeUInt32LE(number, i * WORD)
  return Buffer.concat([head, deflateSync([...rows].sort().join('\n'), FAST)])
}

export function keysIn(row: string): string[] {
  return row.split('\t').slice(0, -1)
}

function hashesIn(bucket: Buffer): number {
  return bucket.length === 0 ? 0 : bucket.readUInt32LE(0)
}
