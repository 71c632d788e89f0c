/**
 * Turns the index of an upstream's section into shelves (protocol/registry/kinds/remote/stored-section.ts). The index is first cut into entries
 * without being parsed. Only shelves whose entries have changed are then made again.
 */

import { encodeListing, type OfferedVersion } from '../../../protocol/contract/records/listing.js'
import type { SectionReader } from '../../../protocol/format/sections.js'
import {
  packText,
  type SectionDirectory,
  type ShelvedPackage,
  type StoredShelf,
  shelfOf,
} from '../../../protocol/registry/kinds/remote/stored-section.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { Budget } from '../../../protocol/runtime/reading/budget.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { waitingRoom } from '../../../protocol/runtime/reading/waiting-room.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import { EntryPiles, entriesOfPile } from './entry-piles.js'

export interface ShelvingJob {
  section: string
  reader: SectionReader
  blobs: Blobs
  before: SectionDirectory['shelves']
  /** Gets the listing of each package that differs from the one in `before`. */
  onChanged: (name: string, listing: string) => Promise<void>
}

/** Raise this number when the same index gives other shelves. Recorded sections are then read again at their next check. */
export const SHELVING_REVISION = 3
/** One shelf is parsed while the other waits for the compressor or the blob store. */
const SHELVES_AT_ONCE = 2
const LIMITS = { entries: 5_000_000, packages: 100_000 }

/** Throws `invalid` and `too_large`. */
export async function shelve(
  index: AsyncIterable<readonly Buffer[]>,
  job: ShelvingJob,
): Promise<SectionDirectory['shelves']> {
  const budget = new Budget('The index', LIMITS)
  const file = await waitingRoom.scratchFile()
  try {
    const piles = new EntryPiles(file)
    for await (const entries of index) {
      budget.spend('entries', entries.length)
      for (const entry of entries) {
        const name = job.reader.nameOf(entry)
        const writing = name === undefined ? undefined : piles.add(shelfOf(name), entry)
        if (writing) await writing
      }
      if (pace.isDue) await pace.rest()
    }
    const shelves: SectionDirectory['shelves'] = {}
    const numbers = [...piles.numbers]
    const work = async (): Promise<void> => {
      for (let number = numbers.shift(); number !== undefined; number = numbers.shift()) {
        const shelf = await shelfFrom(await piles.read(number), job.before[number], job)
        budget.spend('packages', shelf.packages.length)
        if (shelf.packages.length > 0) shelves[number] = shelf
      }
    }
    // After a failure, no further shelf is begun, and the file stays open for those that are under way.
    const workers = Array.from({ length: SHELVES_AT_ONCE }, () => work().finally(() => numbers.splice(0)))
    await Promise.all(workers).finally(() => Promise.allSettled(workers))
    return shelves
  } finally {
    await file.close()
  }
}

async function shelfFrom(
  pile: Buffer,
  before: StoredShelf | undefined,
  { section, reader, blobs, onChanged }: ShelvingJob,
): Promise<StoredShelf> {
  const source = sha256(pile)
  if (before?.source === source && (await blobs.has(before.blob.digest))) return before
  const known = new Set(before?.packages.map(({ digest }) => digest))
  const [packages, listings]: [ShelvedPackage[], Buffer[]] = [[], []]
  for (const [name, entries] of await byName(pile, reader)) {
    const { versions, digest } = await reader.read(section, entries)
    if (versions.length === 0) continue
    const listing = encodeListing({ created: '', modified: '', meta: '', tags: {}, versions })
    const [packed] = await Promise.all([packText(listing), known.has(digest) || onChanged(name, listing)])
    const start = packages.at(-1)?.end ?? 0
    const size = Buffer.byteLength(listing)
    packages.push({ name, digest, newestMs: newestMs(versions), start, end: start + packed.length, size })
    listings.push(packed)
  }
  const bytes = Buffer.concat(listings)
  return { blob: await blobs.write(singleChunk(bytes), { limit: bytes.length }), source, packages }
}

async function byName(pile: Buffer, reader: SectionReader): Promise<Map<string, Buffer[]>> {
  const packages = new Map<string, Buffer[]>()
  for (const entry of entriesOfPile(pile)) {
    if (pace.isDue) await pace.rest()
    const name = reader.nameOf(entry) ?? ''
    const entries = packages.get(name)
    if (entries) entries.push(entry)
    else packages.set(name, [entry])
  }
  return packages
}

function newestMs(versions: readonly OfferedVersion[]): number {
  const dates = versions.flatMap(({ files }) => files.map(({ publishedAt = '' }) => publishedAt))
  return Date.parse(dates.sort().at(-1) ?? '') || 0
}
