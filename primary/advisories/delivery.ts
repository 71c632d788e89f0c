/**
 * Reads what a source delivers: a zip archive of OSV documents, one document, or an array of them. The bytes wait in a file, since a zip
 * archive is read from its end. A damaged archive is refused as a whole. A document in it that cannot be read is counted and left out.
 */
import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readDirectory, type ZipLimits } from '../../formats/archive/zip.js'
import { readEntries } from '../../formats/archive/zip-content.js'
import { readRange } from '../../formats/archive/zip-range.js'
import { quoted } from '../../formats/text/quoted.js'
import type { AdvisedFormat } from '../../protocol/advisories/affects.js'
import { BUCKETS, bucketOf, rowOf } from '../../protocol/advisories/table.js'
import { bounded } from '../../protocol/blobs/bounded.js'
import { RegistryError } from '../../protocol/errors.js'
import type { Bytes } from '../../protocol/ports.js'
import { decodeSavedText } from '../../protocol/runtime/saved-text.js'
import { readOsv } from './osv.js'

const MIB = 1024 * 1024
const MAX_DELIVERY_BYTES = 4096 * MIB
const MAX_DOCUMENT_BYTES = 32 * MIB
/** Limit for what is kept of all documents, in characters. */
const MAX_ROWS = 768 * MIB
const ZIP: ZipLimits = {
  directory: 256 * MIB,
  entries: 2_000_000,
  name: 1024,
  bytes: 65_536 * MIB,
  ratio: 500,
  ratioFrom: 256 * MIB,
}
const PROBLEMS_TOLD = 5

export class AdvisoryDelivery {
  /** Rows for a table, by bucket. */
  readonly buckets: string[][] = Array.from({ length: BUCKETS }, () => [])
  isArchive = false
  advisories = 0
  /** Advisories that name only packages of other ecosystems. */
  foreign = 0
  unreadable = 0
  /** Why the first unreadable documents are so. */
  readonly problems: string[] = []
  readonly #formats: readonly AdvisedFormat[]
  #characters = 0

  private constructor(formats: readonly AdvisedFormat[]) {
    this.#formats = formats
  }

  /** `folder`: where the bytes wait. Throws `invalid` if there is no advisory for any of the formats, and `too_large`. */
  static async read(
    body: AsyncIterable<Uint8Array>,
    { folder, formats, signal }: { folder: string; formats: readonly AdvisedFormat[]; signal: AbortSignal },
  ): Promise<AdvisoryDelivery> {
    const delivery = new AdvisoryDelivery(formats)
    const path = join(folder, randomUUID())
    await mkdir(folder, { recursive: true })
    try {
      await writeFile(path, bounded(body, MAX_DELIVERY_BYTES, signal))
      await delivery.#read(fileBytes(path, (await stat(path)).size), signal)
    } finally {
      await rm(path, { force: true })
    }
    if (delivery.advisories > 0) return delivery
    const foreign = delivery.foreign > 0 ? 'The advisories are about ecosystems that no format here has' : undefined
    const sentence = delivery.problems[0] ?? foreign ?? 'The file has no advisory'
    throw new RegistryError('invalid', `${sentence}; nothing was imported`, { code: 'advisory_invalid' })
  }

  async #read(bytes: Bytes, signal: AbortSignal): Promise<void> {
    this.isArchive = String(await readRange(bytes, 0, Math.min(2, bytes.size))) === 'PK'
    if (!this.isArchive) {
      if (bytes.size > MAX_DOCUMENT_BYTES)
        throw new RegistryError('too_large', 'More than 32 MiB of advisories must come as a zip archive')
      return this.#add('The file', await readRange(bytes, 0, bytes.size, signal))
    }
    const named = (await readDirectory(bytes, ZIP, signal)).filter(({ name }) => /(?:^|\/)[^./][^/]*\.json$/.test(name))
    for (const { name, size } of named) if (size > MAX_DOCUMENT_BYTES) this.#skip(`${quoted(name)} is too large`)
    const chunks: Buffer[] = []
    const visitor = {
      begin: () => void chunks.splice(0),
      content: (chunk: Uint8Array) => void chunks.push(Buffer.from(chunk)),
      end: ({ name }: { name: string }) => this.#add(quoted(name), Buffer.concat(chunks)),
    }
    const readable = named.filter(({ size }) => size <= MAX_DOCUMENT_BYTES)
    await readEntries(bytes, readable, visitor, signal)
  }

  #add(name: string, bytes: Buffer): void {
    let parsed: unknown
    try {
      parsed = JSON.parse(decodeSavedText(bytes, name))
    } catch {
      this.#skip(`${name} is ${this.isArchive ? 'not' : 'neither a zip archive nor'} JSON`)
      return
    }
    for (const document of [parsed].flat()) {
      try {
        const advisory = readOsv(document, this.#formats)
        if (advisory) this.#keep(rowOf(advisory))
        else this.foreign++
      } catch (error) {
        if (!(error instanceof RegistryError) || error.kind !== 'invalid') throw error
        this.#skip(this.isArchive ? `${name}: ${error.message}` : error.message)
      }
    }
  }

  #keep(row: string): void {
    this.#characters += row.length
    if (this.#characters > MAX_ROWS)
      throw new RegistryError('too_large', 'The archive has too many advisories for one source')
    this.buckets[bucketOf(row)]?.push(row)
    this.advisories++
  }

  #skip(problem: string): void {
    if (this.unreadable++ < PROBLEMS_TOLD) this.problems.push(problem)
  }
}

function fileBytes(path: string, size: number): Bytes {
  return {
    size,
    source: 'cache',
    read: ({ start, end } = { start: 0, end: size }, signal) =>
      createReadStream(path, { start, end: end - 1, ...(signal && { signal }) }),
  }
}
