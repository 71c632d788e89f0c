/**
 * Carries protected entries between offices, in the background and within the node's limits of bandwidth. A filler offers the primary what it
 * has accepted. A node whose site has lately read from a cache follows the primary's journal of that cache, and fetches its share of what the
 * site lacks. Both go on where they were after an outage or a restart. The primary's side is primary/delivery/build-caches/exchange.ts.
 */

import { join } from 'node:path'
import { z } from 'zod'
import type { BuildCacheRecord } from '../../protocol/contract/records/build-cache.js'
import type { CacheReport } from '../../protocol/contract/wire/build-cache-report.js'
import {
  type EntryHead,
  type JournalEnds,
  journalEndsSchema,
  journalPageSchema,
} from '../../protocol/contract/wire/cache-entries.js'
import type { CacheEntries } from '../../protocol/registry/build-cache/entries.js'
import type { OpenCaches } from '../../protocol/registry/build-cache/keeper.js'
import { copiedChunks } from '../../protocol/runtime/chunks.js'
import { pause, wallClock } from '../../protocol/runtime/clock.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { Periodic } from '../../protocol/runtime/periodic.js'
import { KeptNotes } from '../../protocol/stores/build-cache/kept-notes.js'
import type { LinkBytes } from '../link/bytes.js'
import { type LinkReply, limited, type PrimaryLink, refusal } from '../link/link.js'
import type { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import { PRIMARY } from '../mesh/fetching/request-plan.js'
import { backlogSchema, emptyBacklog, extend, workOff } from './backlog.js'
import { paced } from './paced.js'

export interface CacheOfficesParts {
  link: Pick<PrimaryLink, 'reachable' | 'json' | 'request'>
  limits: BandwidthLimits
  /** The files of packages that come over the same line. */
  packages: Pick<LinkBytes, 'idleMs'>
  /** The caches that this node may hold. It is empty while the node's records may be outdated. */
  caches: () => BuildCacheRecord[]
  /** The number of the newest change that this node has applied. */
  logNumber: () => number
  report: () => CacheReport
  ownShare: (cache: string, heads: readonly EntryHead[]) => Promise<EntryHead[]>
  nowMs: () => number
  ending: AbortSignal
  onError: (error: unknown) => void
}

const progressSchema = z.object({ usedDay: z.number(), offered: backlogSchema, fetched: backlogSchema })
const notesSchema = z.object({ stores: z.string(), caches: z.array(z.tuple([z.string(), progressSchema])) })
const wantedSchema = z.object({ wanted: z.array(z.boolean()) })
type CacheProgress = z.output<typeof progressSchema>

const PATH = '/fleet/v1/caches'
const DAY_MS = 86_400_000
/** A site that has not read from a cache for this many days gets no more of its entries. */
const FOLLOWED_DAYS = 14
const [LOOK_MS, QUIET_REPORT_MS, RETRY_MS, ANSWER_MS] = [500, 60_000, 10_000, 120_000]
/** Somebody waits for a package, and nobody for an entry. So each chunk of entries pauses this long while packages arrive. */
const GIVE_WAY_MS = 2_000

export class CacheOffices {
  /** Bytes of entries since the start. */
  readonly traffic = { sent: 0, received: 0 }
  readonly #parts: CacheOfficesParts
  readonly #tasks: Periodic[] = []
  #notes: KeptNotes<z.output<typeof notesSchema>> | undefined
  #progress = new Map<string, CacheProgress>()
  /** The ids of this node's store and the primary's, to which the positions belong. */
  #stores = ''
  #journals: JournalEnds | undefined
  #entries: CacheEntries | undefined
  #reported = { text: '', atMs: Number.NEGATIVE_INFINITY }

  constructor(parts: CacheOfficesParts) {
    this.#parts = parts
  }

  note(cache: string): void {
    this.#progressOf(cache).usedDay = this.#today
  }

  follows(cache: string): boolean {
    const isUsed = Math.abs(this.#today - (this.#progress.get(cache)?.usedDay ?? 0)) <= FOLLOWED_DAYS
    return isUsed && this.#parts.link.reachable && this.#entries?.store.hasRoomFor(0) === true
  }

  async start({ id, folder, entries }: OpenCaches): Promise<void> {
    this.#notes = new KeptNotes(join(folder, '@offices.json'), notesSchema)
    const notes = await this.#notes.read()
    this.#progress = new Map(notes?.caches)
    this.#stores = notes?.stores ?? ''
    this.#entries = entries
    if (this.#parts.ending.aborted) return
    this.#repeat(() => this.#report(id))
    this.#repeat((caches) =>
      this.#inTurn(
        caches.filter((one) => entries.isFiller(one)),
        (key) => this.#offer(entries, key),
      ),
    )
    this.#repeat((caches) =>
      this.#inTurn(
        caches.filter(({ key }) => this.follows(key)),
        (key) => this.#fetch(entries, key),
      ),
    )
  }

  async close(): Promise<void> {
    await Promise.all(this.#tasks.map((task) => task.close()))
    await this.#save()
  }

  /** `step` returns true if it has more to do. */
  #repeat(step: (caches: BuildCacheRecord[]) => Promise<boolean>): void {
    const { link, caches, ending, onError } = this.#parts
    let pauseMs = LOOK_MS
    const run = async () => {
      // A primary that has restarted has forgotten the last report.
      if (!link.reachable) this.#reported.text = ''
      const held = link.reachable ? caches() : []
      pauseMs = held.length > 0 && (await step(held)) ? 0 : LOOK_MS
    }
    const failed = (error: unknown) => {
      pauseMs = RETRY_MS
      if (link.reachable && !ending.aborted) onError(error)
    }
    const task = new Periodic(run, () => pauseMs, failed)
    this.#tasks.push(task)
    task.start(0)
  }

  /** Nothing is exchanged until the primary has said which store its positions belong to. */
  async #inTurn(caches: BuildCacheRecord[], step: (key: string) => Promise<boolean>): Promise<boolean> {
    let hasMore = false
    if (this.#journals) for (const { key } of caches) hasMore = (await step(key)) || hasMore
    return hasMore
  }

  async #report(ownStore: string): Promise<boolean> {
    const { caches, report } = this.#parts
    const sinceMs = performance.now() - this.#reported.atMs
    if (sinceMs < (this.#journals?.everyMs ?? 0)) return false
    const keys = caches().map(({ key }) => key)
    const own = report()
    const text = JSON.stringify(own)
    if (text === this.#reported.text && sinceMs < QUIET_REPORT_MS && !keys.some((key) => this.follows(key)))
      return false
    const journals = journalEndsSchema.parse(await this.#ask('report', own))
    const stores = `${ownStore} ${journals.store}`
    for (const [key, progress] of this.#progress)
      if (!keys.includes(key)) this.#progress.delete(key)
      else if (stores !== this.#stores) Object.assign(progress, { offered: emptyBacklog(), fetched: emptyBacklog() })
    this.#stores = stores
    this.#journals = journals
    this.#reported = { text, atMs: performance.now() }
    await this.#save()
    return false
  }

  async #offer(entries: CacheEntries, cache: string): Promise<boolean> {
    const { offered } = this.#progressOf(cache)
    extend(offered, entries.store.end(entries.store.shelves.of(cache, true)))
    await workOff(offered, async (from, before) => {
      const page = await entries.journal(cache, from, before, ({ writer }) => writer.node === entries.machine.id)
      if (page.heads.length === 0) return page.before
      const { wanted } = wantedSchema.parse(await this.#ask('offer', { heads: page.heads }))
      const heads = page.heads.filter((_, at) => wanted[at])
      if (heads.length === 0) return page.before
      const body = this.#paced(copiedChunks(entries.send(cache, heads)), 'sent')
      await (await this.#open('PUT', 'entries', body)).body.dump()
      return page.before
    })
    return offered.stretches.length > 0
  }

  async #fetch(entries: CacheEntries, cache: string): Promise<boolean> {
    const { fetched } = this.#progressOf(cache)
    const { ends = {}, logNumber = 0 } = this.#journals ?? {}
    // With older records, this node would pass over the entries of a filler that it does not know yet.
    if (this.#parts.logNumber() >= logNumber && Object.hasOwn(ends, cache)) extend(fetched, ends[cache] ?? 0)
    const { shelves } = entries.store
    await workOff(fetched, async (from, before) => {
      // The entries from before this site began to follow are worth less than those that they would evict.
      if (from === 0 && shelves.isFull(shelves.of(cache, true))) return from
      const page = journalPageSchema.parse(await this.#ask('journal', { cache, from, before }))
      const isExpected = (head: EntryHead) => head.cache === cache
      const [lacking, outdated]: [EntryHead[], EntryHead[]] = [[], []]
      // A node never asks its neighbours about an entry that it has, so it renews its own copies.
      for (const head of page.heads.filter(isExpected))
        if (await entries.wants(head)) ((await entries.find(cache, head)) ? outdated : lacking).push(head)
      const heads = [...outdated, ...(await this.#parts.ownShare(cache, lacking))]
      if (heads.length === 0) return page.before
      const places = heads.map(({ space, name }) => ({ space, name }))
      const reply = await this.#open('POST', 'fetch', JSON.stringify({ cache, places }))
      await entries.receive(this.#paced(reply.body, 'received'), isExpected)
      return page.before
    })
    return fetched.stretches.length > 0
  }

  #paced(chunks: AsyncIterable<Uint8Array>, way: 'sent' | 'received'): AsyncIterable<Uint8Array> {
    const { limits, packages, ending } = this.#parts
    return paced(chunks, async (bytes) => {
      this.traffic[way] += bytes
      if (way === 'received' && packages.idleMs < GIVE_WAY_MS) await pause(wallClock, GIVE_WAY_MS, ending)
      await limits[way === 'sent' ? 'upload' : 'download'](PRIMARY, bytes, ending)
    })
  }

  #ask(verb: string, body: object): Promise<unknown> {
    return this.#parts.link.json('POST', `${PATH}/${verb}`, body, deadline(ANSWER_MS, this.#parts.ending))
  }

  async #open(method: string, verb: string, body: string | AsyncIterable<Uint8Array>): Promise<LinkReply> {
    const reply = await this.#parts.link.request(method, `${PATH}/${verb}`, { body, signal: this.#parts.ending })
    if (reply.status >= 400) throw refusal(reply, await limited(reply.body, 65_536))
    return reply
  }

  #progressOf(cache: string): CacheProgress {
    const progress = this.#progress.get(cache) ?? { usedDay: 0, offered: emptyBacklog(), fetched: emptyBacklog() }
    this.#progress.set(cache, progress)
    return progress
  }

  async #save(): Promise<void> {
    await this.#notes?.save({ stores: this.#stores, caches: [...this.#progress] })
  }

  get #today(): number {
    return Math.floor(this.#parts.nowMs() / DAY_MS)
  }
}
