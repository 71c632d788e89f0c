/**
 * Looks after the store of a machine: it opens the store when the first cache exists, frees the room of removed entries and deleted caches,
 * gives way when the disk fills up, and saves the counts. While there is no cache, nothing is open and nothing runs.
 */

import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { type BuildCacheRecord, newestRemoval } from '../../contract/records/build-cache.js'
import type { CacheReport } from '../../contract/wire/build-cache-report.js'
import type { PartSettings } from '../../process/settings.js'
import type { Lifetime } from '../../runtime/lifetime.js'
import { Periodic } from '../../runtime/periodic.js'
import { KeptNotes } from '../../stores/build-cache/kept-notes.js'
import { CacheStore } from '../../stores/build-cache/store.js'
import type { MetadataState } from '../../stores/metadata/state.js'
import { CacheEntries, type CacheMachine } from './entries.js'
import { CacheTally, dailyCountsSchema } from './tally.js'

export interface CacheKeeperParts {
  settings: Pick<PartSettings, 'data' | 'buildCacheBytes'>
  metadata: Pick<MetadataState, 'access' | 'accessAll' | 'head' | 'onChange' | 'onReplaced'>
  machine: CacheMachine
  life: Lifetime
  nowMs: () => number
  onError: (error: unknown) => void
  /** At a node: false while its records are incomplete, so that entries may only seem to be removed. */
  isComplete?: () => boolean
  /** The keeper calls this once, before the first request uses the store. */
  onOpened?: (opened: OpenCaches) => Promise<void>
}

export interface OpenCaches {
  /** Tells this store from one that has taken its place. */
  id: string
  folder: string
  entries: CacheEntries
  tally: CacheTally
}

const notesSchema = z.object({
  id: z.string(),
  /** The rules by which each cache's entries were last judged. */
  swept: z.record(z.string(), z.string()),
  counts: dailyCountsSchema,
})

const DEFAULT_BUDGET = 10 * 1024 ** 3
const [TEND_MS, SAVE_MS] = [1_000, 10_000]

export class CacheKeeper {
  readonly budget: number
  /** Set once the store is open. */
  current: OpenCaches | undefined
  readonly #parts: CacheKeeperParts
  readonly #folder: string
  readonly #notes: KeptNotes<z.output<typeof notesSchema>>
  readonly #tasks: Periodic[]
  #swept = new Map<string, string>()
  /** Whether a record has changed that decides which entries count. */
  #isSweepDue = true
  #opening: Promise<OpenCaches> | undefined

  constructor(parts: CacheKeeperParts) {
    const { settings, metadata, life, onError } = parts
    this.#parts = parts
    this.budget = settings.buildCacheBytes ?? DEFAULT_BUDGET
    this.#folder = join(settings.data, 'build-caches')
    this.#notes = new KeptNotes(join(this.#folder, '@notes.json'), notesSchema)
    const failed = (error: unknown) => life.ending.aborted || onError(error)
    this.#tasks = [
      new Periodic(async () => this.#giveWay(), TEND_MS, failed),
      new Periodic(() => this.#sweep(), TEND_MS, failed),
      new Periodic(() => this.#save(), SAVE_MS, failed),
    ]
    const notice = () => {
      this.#isSweepDue = true
      if (metadata.accessAll('buildCache').length > 0) this.opened().catch(failed)
    }
    metadata.onChange(
      (change) => change.kind === 'access' && ['buildCache', 'node'].includes(change.subject) && notice(),
    )
    metadata.onReplaced(notice)
    life.onClose(() => this.#close())
    // The last cache may have been deleted while this machine was off.
    if (existsSync(this.#folder)) this.opened().catch(failed)
    else notice()
  }

  opened(): Promise<OpenCaches> {
    this.#opening ??= this.#open()
    return this.#opening
  }

  report(): CacheReport {
    const { metadata } = this.#parts
    const { store } = this.current?.entries ?? {}
    const caches = metadata.accessAll('buildCache').map(({ key }) => {
      const shelves = store?.shelves.all.filter(({ cache }) => cache === key) ?? []
      const sum = (what: 'entries' | 'bytes') => shelves.reduce((total, shelf) => total + shelf[what], 0)
      return { key, entries: sum('entries'), bytes: sum('bytes'), tools: this.current?.tally.of(key) ?? {} }
    })
    const problem = this.budget === 0 ? 'CAIRN_BUILD_CACHE_BYTES is 0' : store?.problem
    const used = caches.filter(({ entries, tools }) => entries > 0 || Object.keys(tools).length > 0)
    return { budget: this.budget, ...(problem !== undefined && { problem }), caches: used }
  }

  async #open(): Promise<OpenCaches> {
    const { metadata, machine, nowMs, onOpened } = this.#parts
    const store = new CacheStore(this.#folder, this.budget)
    const [notes] = await Promise.all([this.#notes.read(), store.shelves.load()])
    this.#swept = new Map(Object.entries(notes?.swept ?? {}))
    const opened = {
      id: notes?.id ?? randomUUID(),
      folder: this.#folder,
      entries: new CacheEntries(store, metadata, machine),
      tally: new CacheTally(notes?.counts ?? [], nowMs),
    }
    await onOpened?.(opened)
    this.current = opened
    for (const task of this.#tasks) task.start()
    return opened
  }

  #giveWay(): void {
    const { shelves } = this.current?.entries.store ?? {}
    shelves?.measureDisk()
    shelves?.shrinkTo(shelves.limit)
  }

  async #sweep(): Promise<void> {
    const { metadata, life, isComplete } = this.#parts
    if (!this.current || !this.#isSweepDue || isComplete?.() === false) return
    this.#isSweepDue = false
    const { entries } = this.current
    for (const shelf of entries.store.shelves.all)
      if (!metadata.access('buildCache', shelf.cache)) entries.store.shelves.removeAll(shelf)
    const caches = new Map(metadata.accessAll('buildCache').map((cache) => [cache.key, this.#rulesOf(cache)]))
    for (const [key, rules] of caches) if (this.#swept.get(key) !== rules) await entries.sweep(key, life.ending)
    this.#swept = caches
  }

  /** Changes whenever entries may have ceased to count. */
  #rulesOf(cache: BuildCacheRecord): string {
    const { metadata } = this.#parts
    const removedNodes = metadata.accessAll('node').filter(({ revoked }) => revoked).length
    return `${metadata.head.epoch} ${newestRemoval(cache)} ${removedNodes}`
  }

  async #save(): Promise<void> {
    if (!this.current) return
    const { metadata, isComplete } = this.#parts
    const counts = this.current.tally.keep((key) => isComplete?.() === false || !!metadata.access('buildCache', key))
    await this.#notes.save({ id: this.current.id, swept: Object.fromEntries(this.#swept), counts })
  }

  async #close(): Promise<void> {
    await this.#opening?.catch(() => undefined)
    await Promise.all(this.#tasks.map((task) => task.close()))
    await this.#save()
    await this.current?.entries.store.shelves.close()
  }
}
