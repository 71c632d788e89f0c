/**
 * Reads what a source delivers: a zip archive of OSV documents, one document, or an array of them. The bytes wait in a file, since a zip
 * archive is read from its end. A damaged archive is refused as a whole. A document in it that cannot be read is counted and left out.
 */
import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readDirectory, type ZipEntry, type ZipLimits } from '../../../formats/archive/zip.js'
import { readEntries, unpackOne, type ZipVisitor } from '../../../formats/archive/zip-content.js'
import { readRange } from '../../../formats/archive/zip-range.js'
import { quoted } from '../../../formats/text/quoted.js'
import type { AdvisedFormat } from '../../../protocol/registry/advisories/affects.js'
import { DeliveryTally } from '../../../protocol/registry/advisories/archives.js'
import { advisoryIn, BUCKETS, bucketOf } from '../../../protocol/registry/advisories/table.js'
import { bounded } from '../../../protocol/runtime/bounded.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isOverBudget } from '../../../protocol/runtime/reading/budget.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { type AdvisoryRows, MOST_FILE_BYTES, RATINGS_TOLD, readAdvisoryFile, rowsOf } from './documents.reader.js'

const MIB = 1024 * 1024
const MAX_DELIVERY_BYTES = 4096 * MIB
/** Files up to this size are read in place, in one pass over their archive. */
const SMALL_FILE_BYTES = 64 * 1024
/** The limit for the rows of all documents together, in characters. */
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
  readonly tally = new DeliveryTally()
  isArchive = false
  advisories = 0
  /** Advisories that name only packages of other ecosystems. */
  foreign = 0
  unreadable = 0
  /** Advisories without a severity that are not withdrawn. */
  unrated = 0
  /** The first ratings that were not understood. */
  readonly unknownRatings = new Set<string>()
  /** The errors of the first unreadable documents. */
  readonly problems: string[] = []
  readonly #formats: string[]
  #characters = 0

  private constructor(formats: readonly AdvisedFormat[]) {
    this.#formats = formats.filter(({ advisories }) => advisories).map(({ name }) => name)
  }

  /** `folder`: holds the temporary file. Throws `invalid` if there is no advisory for any of the formats, and `too_large`. */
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
    const formats = this.#formats
    const client = { client: 'advisories', signal }
    if (!this.isArchive) {
      if (bytes.size > MOST_FILE_BYTES)
        throw new RegistryError('too_large', 'More than 32 MiB of advisories must come as a zip archive')
      const content = bytes.size === 0 ? Buffer.of() : bytes.read(undefined, signal)
      return this.#addMany(await readAdvisoryFile(content, { name: undefined, formats }, client))
    }
    const [small, large]: [ZipEntry[], ZipEntry[]] = [[], []]
    for (const entry of await readDirectory(bytes, ZIP, signal)) {
      if (pace.isDue) await pace.rest()
      if (!/(?:^|\/)[^./][^/]*\.json$/.test(entry.name)) continue
      if (entry.size > MOST_FILE_BYTES) this.#skip(`${quoted(entry.name)} is too large`)
      else (entry.size > SMALL_FILE_BYTES ? large : small).push(entry)
    }
    const chunks: Buffer[] = []
    const visitor: ZipVisitor = {
      begin: () => void chunks.splice(0),
      content: (chunk) => void chunks.push(Buffer.from(chunk)),
      end: ({ name }) => {
        try {
          this.#add(rowsOf(Buffer.concat(chunks), { name: quoted(name), formats }))
        } catch (error) {
          this.#skipIfOverBudget(error)
        }
      },
    }
    await readEntries(bytes, small, visitor, signal)
    for (const entry of large)
      await readAdvisoryFile(unpackOne(bytes, entry, signal), { name: quoted(entry.name), formats }, client).then(
        (read) => this.#addMany(read),
        (error: unknown) => this.#skipIfOverBudget(error),
      )
  }

  #add({ rows, foreign, problems, unknownRatings }: AdvisoryRows): void {
    for (const row of rows) this.#keep(row)
    for (const problem of problems) this.#skip(problem)
    for (const rating of unknownRatings) if (this.unknownRatings.size < RATINGS_TOLD) this.unknownRatings.add(rating)
    this.foreign += foreign
  }

  async #addMany({ rows, ...others }: AdvisoryRows): Promise<void> {
    this.#add({ ...others, rows: [] })
    for (const row of rows) {
      if (pace.isDue) await pace.rest()
      this.#keep(row)
    }
  }

  #skipIfOverBudget(error: unknown): void {
    if (!isOverBudget(error)) throw error
    this.#skip(error.message)
  }

  #keep(row: string): void {
    this.#characters += row.length
    if (this.#characters > MAX_ROWS)
      throw new RegistryError('too_large', 'The archive has too many advisories for one source')
    this.buckets[bucketOf(row)]?.push(row)
    const advisory = advisoryIn(row)
    this.tally.add(advisory)
    if (advisory.severity === 'unknown' && advisory.withdrawn === undefined) this.unrated++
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
