/** What one identified caller does with one tool's entries of a cache: it reads them from its spaces, and writes them to its own. */

import { type BuildCacheRecord, newestRemoval } from '../../contract/records/build-cache.js'
import type { Principal } from '../../contract/records/principal.js'
import type { CacheCounts } from '../../contract/wire/build-cache-report.js'
import { type EntryHead, type EntryPlace, LONGEST_HEAD, PROTECTED_SPACE } from '../../contract/wire/cache-entries.js'
import { type BuildTool, DURATION_HEADER, type ToolEntry } from '../../format/build-tool.js'
import { readAll } from '../../http/body.js'
import type { HttpRequest } from '../../http/request.js'
import { collect, freedAfterUse, singleChunk } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'
import { Budget } from '../../runtime/reading/budget.js'
import { pace } from '../../runtime/reading/pace.js'
import type { EntryBody } from '../../stores/build-cache/store.js'
import type { CacheEntries } from './entries.js'
import { type CallerSpaces, writerOf } from './spaces.js'
import type { CacheTally } from './tally.js'

/** The other machines of a site. They are asked about what this one lacks. */
export interface CacheNeighbours {
  /** An entry in one of the places. Never throws. */
  find(cache: string, places: readonly EntryPlace[]): Promise<NearEntry | undefined>
  /** Records that a client has read from the cache. */
  noteUse(cache: string): void
}

export interface NearEntry {
  head: EntryHead
  /** Copies it into this machine's store, if it arrives. */
  copy(): Promise<void>
  /** Its bytes, as they arrive. */
  stream(): AsyncIterable<Uint8Array>
}

export interface CacheVisitParts {
  entries: CacheEntries
  tally: CacheTally
  neighbours: CacheNeighbours | undefined
  cache: BuildCacheRecord
  tool: BuildTool
  principal: Principal
  spaces: CallerSpaces
  nowMs: () => number
}

export interface CacheHit {
  head: EntryHead
  body: EntryBody
}

/** In bytes. An entry that names others is read whole, and so is a list among its parts. */
const LARGEST_LIST = 16 * 1024 * 1024
/** A neighbour's larger entry is passed on as it arrives, because tools wait only seconds for the first byte. */
const LARGEST_COPY = 8 * 1024 * 1024
/** Reading a part costs at least as much as this many bytes. */
const LEAST_PART_BYTES = 4096
const MOST_PARTS = 200_000
const PARTS_AT_ONCE = 64
const KEPT_HEADER = /^[\x20-\x7e]{1,600}$/
/** A longer time is no honest one. */
const LONGEST_BUILD_MS = 86_400_000

export class CacheVisit {
  readonly #parts: CacheVisitParts

  constructor(parts: CacheVisitParts) {
    this.#parts = parts
  }

  /** `isCounted`: false for a request that only asks whether the entry is there. */
  async read(entry: ToolEntry, isCounted: boolean): Promise<CacheHit | undefined> {
    this.#parts.neighbours?.noteUse(this.#parts.cache.key)
    const found = await this.#open(entry.key)
    const hit = found && entry.parts ? await this.#withParts(found, entry) : found
    if (!isCounted) return hit
    this.#count(entry, hit ? 'hits' : 'misses')
    if (!hit) return undefined
    this.#count({}, 'hitBytes', hit.head.size)
    const savedMs = Number(hit.head.headers[DURATION_HEADER])
    if (savedMs > 0 && savedMs <= LONGEST_BUILD_MS) this.#count(entry, 'savedMs', savedMs)
    return hit
  }

  /** Returns false if there was no room. Throws `invalid` for an entry that is not what its key says. */
  async write(entry: ToolEntry, space: string, request: HttpRequest): Promise<boolean> {
    const { entries, cache, tool, principal, nowMs } = this.#parts
    const place = this.#placeOf(entry.key, space)
    // An entry that no longer counts gives up its place here, and one that does is kept for longer.
    ;(await entries.find(cache.key, place))?.touch()
    const writer = writerOf(principal, entries.machine.id)
    const revision = entry.isReplaceable && { revision: nowMs() }
    const stated = {
      cache: cache.key,
      ...place,
      writer,
      after: newestRemoval(cache),
      epoch: entries.epoch,
      ...revision,
    }
    const headers = keptOf(tool, request)
    const headOf = (size: number, digest: string, beginning: Uint8Array) => {
      if (entry.digest !== undefined && entry.digest !== digest) throw wrongDigest(digest)
      if (entry.isNeverEmpty && size === 0) throw new RegistryError('invalid', `No entry of ${tool.name} is empty`)
      const buildMs = entry.buildMsIn?.(beginning)
      if (buildMs !== undefined) headers[DURATION_HEADER] = String(buildMs)
      const text = JSON.stringify({ ...stated, size, digest, headers } satisfies EntryHead)
      if (Buffer.byteLength(text) > LONGEST_HEAD) throw new RegistryError('invalid', 'The headers are too long')
      return { text, signature: '' }
    }
    const body = entry.parts ? singleChunk(await understood(entry, request)) : freedAfterUse(request.body)
    const isStored = await entries.store.put({ ...stated, body, size: request.length, headOf, replaces: !!revision })
    this.#count(entry, isStored ? 'writes' : 'dropped')
    if (isStored && space === PROTECTED_SPACE && !entries.isFiller(cache)) this.#count(entry, 'unshared')
    return isStored
  }

  /** Removes only this machine's copy. */
  async remove({ key }: ToolEntry, space: string): Promise<void> {
    ;(await this.#parts.entries.find(this.#parts.cache.key, this.#placeOf(key, space)))?.remove()
  }

  refuse(entry: ToolEntry): void {
    this.#count(entry, 'refused')
  }

  async #open(key: string): Promise<CacheHit | undefined> {
    const { entries, neighbours, cache } = this.#parts
    const places = this.#placesOf(key)
    const here = await this.#openHere(places)
    const near = here ? undefined : await neighbours?.find(cache.key, places)
    if (!near) return here
    const { head } = near
    if (head.size > LARGEST_COPY || !entries.store.hasRoomFor(head.size))
      return { head, body: { size: head.size, [Symbol.asyncIterator]: () => near.stream()[Symbol.asyncIterator]() } }
    await near.copy()
    return this.#openHere(places)
  }

  async #openHere(places: readonly EntryPlace[]): Promise<CacheHit | undefined> {
    for (const place of places) {
      const entry = await this.#parts.entries.find(this.#parts.cache.key, place)
      const body = await entry?.open()
      if (!entry || !body) continue
      entry.touch()
      return { head: entry.head, body }
    }
    return undefined
  }

  /** Returns the entry only if this site has all of its parts. Asking for a part keeps it from being evicted before it is read. */
  async #withParts({ head, body }: CacheHit, entry: ToolEntry): Promise<CacheHit | undefined> {
    const budget = new Budget('The entry', { bytes: 4 * LARGEST_LIST })
    const read = async (key: string) => {
      const part = await this.#open(key)
      budget.spend('bytes', Math.max(part?.head.size ?? 0, LEAST_PART_BYTES))
      return bytesOf(part?.body)
    }
    try {
      const bytes = await bytesOf(body)
      for (const left = await partsOf(entry, bytes, read); left.length > 0;) {
        const found = await Promise.all(left.splice(-PARTS_AT_ONCE).map((key) => this.#has(key)))
        if (found.includes(false)) return undefined
        if (pace.isDue) await pace.rest()
      }
      return { head, body: bytes }
    } catch (error) {
      if (error instanceof RegistryError) return undefined
      throw error
    }
  }

  async #has(key: string): Promise<boolean> {
    const { entries, neighbours, cache } = this.#parts
    const places = this.#placesOf(key)
    for (const place of places) {
      const entry = await entries.find(cache.key, place)
      entry?.touch()
      if (entry) return true
    }
    return (await neighbours?.find(cache.key, places)) !== undefined
  }

  #placesOf(key: string): EntryPlace[] {
    return this.#parts.spaces.reads.map((space) => this.#placeOf(key, space))
  }

  #placeOf(key: string, space: string): EntryPlace {
    return { space, name: `${this.#parts.tool.name}/${key}` }
  }

  #count({ isAuxiliary }: Partial<ToolEntry>, what: keyof CacheCounts, amount = 1): void {
    if (!isAuxiliary) this.#parts.tally.add(this.#parts.cache.key, this.#parts.tool.name, what, amount)
  }
}

function keptOf({ keptHeaders = [] }: BuildTool, { headers }: HttpRequest): Record<string, string> {
  const kept: Record<string, string> = {}
  for (const name of keptHeaders) {
    const value = headers.get(name)
    if (!value) continue
    if (!KEPT_HEADER.test(value)) throw new RegistryError('invalid', `The header ${name} is too long, or not ASCII`)
    kept[name] = value
  }
  return kept
}

/** The body of an entry that names others. One that can never be a hit is refused, so that its writer learns of it. */
async function understood(entry: ToolEntry, request: HttpRequest): Promise<Buffer> {
  const bytes = await readAll(request, LARGEST_LIST)
  await partsOf(entry, bytes, async () => Buffer.of())
  return bytes
}

/** Throws `too_large` for too many. */
async function partsOf(
  entry: ToolEntry,
  bytes: Uint8Array,
  read: (key: string) => Promise<Uint8Array>,
): Promise<string[]> {
  const budget = new Budget('The entry', { parts: MOST_PARTS })
  const keys = new Set<string>()
  for await (const key of entry.parts?.(bytes, read) ?? []) {
    budget.spend('parts')
    keys.add(key)
    if (pace.isDue) await pace.rest()
  }
  return [...keys]
}

async function bytesOf(body: EntryBody | undefined): Promise<Uint8Array> {
  if (!body) throw new RegistryError('missing', 'A part of the entry is gone')
  return body instanceof Uint8Array ? body : collect(body, LARGEST_LIST)
}

function wrongDigest(digest: string): RegistryError {
  return new RegistryError('invalid', `The bytes have the SHA-256 ${digest}, which is not the one in their address`)
}
