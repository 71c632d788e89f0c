/**
 * Keeps short texts about all packages in a store of its own, for searches and sorted lists. The catalogue follows the changes of the
 * records, so its work grows with what changes. If its store is missing, is of another version of the program, or missed changes, the
 * catalogue compares itself with the records, in the background.
 */
import { EventEmitter, once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import type { Change } from '../../contract/records/changes.js'
import { isIndexSet } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { PackageRecords, Repository } from '../../format/repository.js'
import { byBytes } from '../../runtime/byte-order.js'
import { deadline } from '../../runtime/deadline.js'
import { RegistryError } from '../../runtime/errors.js'
import { ParallelQueue } from '../../runtime/parallel.js'
import { pace } from '../../runtime/reading/pace.js'
import type { CatalogueStore } from '../../stores/catalogue-store.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { changedPackage } from '../../stores/metadata/reduce.js'
import { describePackage, unknownEntry, writeEntry } from './entry.js'
import { IndexedLines } from './indexed-lines.js'
import { LargePackages } from './large-packages.js'
import { SortedLines } from './lines.js'
import { OfferedPackages } from './offers.js'
import { readAhead } from './read-ahead.js'
import { readPackage, type ShownPackage, withNewestInFull } from './reader.js'
import { SearchedMemo } from './searched.js'
import { seenBlocks } from './seen-lines.js'

export interface CatalogueOptions {
  metadata: Pick<Metadata, 'head' | 'repositories' | 'scope' | 'packages' | 'allVersions' | 'allTags'>
  formats: readonly Format[]
  store: CatalogueStore
  /** Opens a repository without its rules, limited to what this machine has. */
  open: (record: RepositoryRecord) => Repository
  onError: (error: unknown, what: string) => void
  /** True while the catalogue is not told of changes. */
  isPostponed?: () => boolean
  /** Changes when the records are replaced. A node then has other repositories, perhaps at the same position in the log. */
  generation?: (() => number) | undefined
  /** Shortest time between the starts of two updates; 0: they follow each other without a pause. */
  everyMs?: number
}

/** Raise this number when the content of entries changes. Fields may only be added, at the end. */
const VERSION = 4
const POSITION = 'position'
const EVERY_MS = 250
/** After an update, the catalogue pauses for this many times as long as the update took. */
const REST_FACTOR = 9
const LONGEST_REST_MS = 10_000
/** Packages that are compared at a time. All their versions may be in memory together. */
const PAGE = 200
/** After this time, lists are looked for again that were not on this machine. */
const LATE_LIST_MS = 60_000
/** Packages that are read at the same time. At the primary, they share their queries. Each can have an entry of 16 MiB. */
const AT_ONCE = 8
/** How long a list or a search waits for the newest changes. */
const READER_PATIENCE_MS = 1000
/** If at least this many packages of a page are due, the whole page is read at once. */
const MANY = 50

export class Catalogue {
  readonly texts: IndexedLines
  readonly needs: SortedLines
  /** Lines that were judged for principals who may see a part of a repository only. */
  readonly seen = seenBlocks()
  /** The repositories that each principal's searches cover. */
  readonly searched = new SearchedMemo()
  readonly largePackages = new LargePackages<ShownPackage>()
  readonly refusedVersions = new LargePackages<Pick<ShownPackage, 'versions'>>()
  /** What upstreams list. */
  readonly offers: OfferedPackages
  readonly #options: CatalogueOptions
  readonly #queue = new ParallelQueue(AT_ONCE)
  readonly #stop = new AbortController()
  /** Names of changed packages by scope. */
  #changed = new Map<string, Set<string>>()
  /** Scopes to compare with the records, and the log number from which changes may be missing. */
  #missed = new Map<string, number>()
  /** Scopes of remote repositories whose indexes may have changed. */
  readonly #listed = new Set<string>()
  /** Counts what was noted, and how much of it the catalogue contains. */
  #noted = 0
  #written = 0
  /** The count of the last note about each scope, until the catalogue contains it. */
  readonly #unwritten = new Map<string, number>()
  readonly #events = new EventEmitter().setMaxListeners(0)
  /** Number of callers of `settled` that wait. */
  #waiting = 0
  #running: Promise<void> | undefined
  #isComplete = false
  /** True from `start` until the catalogue begins to look for what it has missed. */
  #mustLook = false

  constructor(options: CatalogueOptions) {
    this.#options = options
    this.texts = new IndexedLines(options.store, 'text')
    this.needs = new SortedLines(options.store, 'need')
    const { metadata, store, open } = options
    this.offers = new OfferedPackages({ metadata, store, open: (record, file) => open(record).open(file) })
  }

  /** False while packages may be missing, because the catalogue is being made. */
  get isComplete(): boolean {
    return this.#isComplete && !this.#options.isPostponed?.()
  }

  /** Looks for changes that were made while the catalogue was not following them. */
  start(): void {
    this.#isComplete = false
    this.#noted++
    this.#mustLook = true
    this.#update()
  }

  /** What this machine has of a local or remote repository, without its rules. */
  recorded(record: RepositoryRecord): Repository {
    return this.#options.open(record)
  }

  /** To be called after each change. A new repository is empty unless it is a snapshot, and its settings change no text. */
  note(change: Change): void {
    const name = changedPackage(change)
    if (name !== undefined) this.notePackage(change.scope, name)
    else if (change.kind === 'repository' && change.record?.snapshot) this.#noteSnapshot(change.record)
  }

  /** The packages that the catalogue has of it are not read again. */
  #noteSnapshot({ scope, type }: RepositoryRecord): void {
    if (type === 'virtual') return
    this.#unwritten.set(scope, ++this.#noted)
    if (!this.#missed.has(scope)) this.#missed.set(scope, Number.POSITIVE_INFINITY)
    if (type === 'remote') this.#listed.add(scope)
    this.#update()
  }

  /** A node may get the rows of a snapshot some time after its record. Other repositories must not wait for that. */
  #retrySnapshot(scope: string, error: unknown): void {
    const record = this.#options.metadata.scope(scope)
    if (!(error instanceof RegistryError) || (record && !record.snapshot)) throw error
    if (record) this.#later(() => this.#noteSnapshot(record))
  }

  #later(work: () => void): void {
    void setTimeout(LATE_LIST_MS, undefined, { signal: this.#stop.signal, ref: false }).then(work, () => undefined)
  }

  /** To be called when a package has changed without the log, as under a lease. */
  notePackage(scope: string, name: string): void {
    const record = this.#options.metadata.scope(scope)
    if (!record) return
    this.#unwritten.set(scope, ++this.#noted)
    if (isIndexSet(name)) this.#listed.add(scope)
    else {
      const names = this.#changed.get(scope) ?? new Set()
      names.add(this.#formatOf(record)?.parts?.packageOf(name) ?? name)
      this.#changed.set(scope, names)
    }
    this.#update()
  }

  /** Resolves when everything that was noted so far is in the catalogue, or after `patienceMs`. */
  async settled(patienceMs = 60_000): Promise<void> {
    const noted = this.#noted
    if (this.#written >= noted) return
    const signal = deadline(patienceMs, this.#stop.signal)
    this.#waiting++
    this.#events.emit('awaited')
    while (this.#written < noted && !signal.aborted)
      await once(this.#events, 'written', { signal }).catch(() => undefined)
    this.#waiting--
  }

  /** Whether the catalogue has all changes of these repositories. */
  isCurrent(records: readonly RepositoryRecord[]): boolean {
    return this.isComplete && (this.#unwritten.size === 0 || !records.some(({ scope }) => this.#unwritten.has(scope)))
  }

  /** Waits a moment for the changes so far of these repositories. False: the catalogue may still lack some of them. */
  async catchUp(records: readonly RepositoryRecord[]): Promise<boolean> {
    if (this.isCurrent(records)) return true
    const noted = this.#noted
    await this.settled(READER_PATIENCE_MS)
    return this.isComplete && this.#written >= noted
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#running
    // Changes such as log-ins move the log on. Without this position, the next start would compare every repository with the records.
    if (this.isComplete && this.#written >= this.#noted)
      await this.#writePosition(this.#position()).catch((error: unknown) =>
        this.#options.onError(error, 'its position'),
      )
    await this.#options.store.close()
  }

  /** The position of the records now, as `readPosition` reads it. */
  #position(): string {
    const { metadata, formats, generation } = this.#options
    const { epoch, number } = metadata.head
    return JSON.stringify([VERSION, epoch, number, ...formats.map(({ name }) => name), generation?.()])
  }

  /** Notes that the catalogue has all changes up to this position. */
  #writePosition(position: string): Promise<void> {
    return this.#options.store.write(new Map([[POSITION, position]]))
  }

  #update(): void {
    if (this.#stop.signal.aborted || this.#running) return
    const isIdle = this.#changed.size === 0 && this.#missed.size === 0 && this.#listed.size === 0
    if (isIdle && !this.#mustLook) {
      this.#report(this.#noted)
      return
    }
    const work = this.#mustLook ? this.#findMissed().catch((error) => this.#fail(error, 'its position')) : this.#run()
    this.#running = work.finally(() => {
      this.#running = undefined
      this.#update()
    })
  }

  #report(written: number): void {
    this.#written = written
    for (const [scope, noted] of this.#unwritten) if (noted <= written) this.#unwritten.delete(scope)
    this.#events.emit('written')
  }

  /** Writes all changes that were noted so far, then pauses. */
  async #run(): Promise<void> {
    const { everyMs = EVERY_MS } = this.#options
    const startedMs = performance.now()
    // Both are read before anything else can happen, so the changes up to this position are among the noted ones.
    const position = this.#position()
    const [changed, missed, noted] = [this.#changed, this.#missed, this.#noted]
    this.#changed = new Map()
    this.#missed = new Map()
    try {
      for (const [scope, names] of changed) await this.#refresh(scope, [...names])
      for (const [scope, since] of missed)
        await this.#compare(scope, since).catch((error) => this.#retrySnapshot(scope, error))
      for (const scope of this.#listed)
        await this.#readOffers(scope).catch((error) => this.#retrySnapshot(scope, error))
      await this.#writePosition(position)
      this.#isComplete = !this.#mustLook
      this.#report(noted)
    } catch (error) {
      if (this.#stop.signal.aborted) return
      for (const [scope] of changed) this.#missed.set(scope, 0)
      for (const [scope] of missed) this.#missed.set(scope, 0)
      this.#fail(error, 'changes')
      await this.#pause(60_000)
    }
    // Reading a package with thousands of versions takes a while, and somebody may publish into it all the time.
    const takenMs = performance.now() - startedMs
    await this.#pause(everyMs === 0 ? 0 : takenMs)
    if (everyMs > 0 && this.#waiting === 0)
      await this.#pauseUntilAwaited(Math.min(LONGEST_REST_MS, Math.max(everyMs - takenMs, REST_FACTOR * takenMs)))
  }

  async #pauseUntilAwaited(ms: number): Promise<void> {
    const signal = deadline(ms, this.#stop.signal)
    await once(this.#events, 'awaited', { signal }).catch(() => undefined)
  }

  async #findMissed(): Promise<void> {
    const { store, metadata } = this.#options
    const { head } = metadata
    this.#mustLook = false
    const { version, epoch, number, formats, generation } = readPosition(await store.get(POSITION))
    const isUsable = epoch === head.epoch && number <= head.number
    if (!isUsable) {
      await store.clear({ from: '', to: '\u{10ffff}' })
      this.texts.dropIndex()
    }
    // After an upgrade, searches use the earlier entries until they are replaced.
    const since = isUsable && version === VERSION ? number : 0
    // Entries that were made before a format's module was loaded lack what only the format can read.
    const isNew = (record: RepositoryRecord) => this.#formatOf(record) !== undefined && !formats.includes(record.format)
    if (since === head.number && generation === this.#options.generation?.() && !metadata.repositories().some(isNew)) {
      this.#isComplete = !this.#mustLook
      return
    }
    const scopes = new Set(metadata.repositories().map(({ scope }) => scope))
    for (const lines of [this.texts, this.needs])
      for await (const scope of lines.scopes()) if (!scopes.has(scope)) await lines.clear(scope)
    for await (const scope of this.offers.texts.scopes()) if (!scopes.has(scope)) await this.offers.clear(scope)
    for (const record of metadata.repositories()) {
      const { scope, type } = record
      if (type !== 'virtual') this.#missed.set(scope, isNew(record) ? 0 : since)
      if (version !== VERSION) await this.offers.clear(scope)
      if (type === 'remote') this.#listed.add(scope)
    }
    if (this.#missed.size === 0) this.#isComplete = !this.#mustLook
  }

  /** Compares a scope with its records, and reads the packages again that changed since a log number or that the catalogue lacks. */
  async #compare(scope: string, since: number): Promise<void> {
    const { metadata } = this.#options
    const known = namesIn(this.texts.blocks(scope))
    let next = await known.next()
    let after: string | undefined
    for (let isLast = false; !isLast;) {
      const startedMs = performance.now()
      const page = await metadata.packages(scope, {
        limit: PAGE,
        withListed: true,
        ...(after === undefined ? {} : { after }),
      })
      const due: string[] = []
      for (const { name, last } of page) {
        for (; !next.done && byBytes(next.value, name) < 0; next = await known.next()) due.push(next.value)
        const isKnown = !next.done && next.value === name
        if (isKnown) next = await known.next()
        if (!isKnown || last > since) due.push(name)
      }
      isLast = page.length < PAGE
      for (; isLast && !next.done; next = await known.next()) due.push(next.value)
      await this.#refresh(scope, due, (repository) =>
        due.length >= MANY && repository.record.type === 'local'
          ? readAhead(repository, metadata, page, after)
          : repository,
      )
      after = page.at(-1)?.name
      // Half of the time is left to requests.
      if (!isLast) await this.#pause(performance.now() - startedMs)
      this.#stop.signal.throwIfAborted()
    }
  }

  /** A node may get a list some time after its record, when a client asks for it. */
  async #readOffers(scope: string): Promise<void> {
    this.#listed.delete(scope)
    const record = this.#options.metadata.scope(scope)
    const format = record && this.#formatOf(record)
    if (!record || !format || (await this.offers.update(record, format, this.#stop.signal))) return
    this.#later(() => {
      this.#listed.add(scope)
      this.#update()
    })
  }

  /** `prepare`: reads records of the packages in advance. */
  async #refresh(
    scope: string,
    names: readonly string[],
    prepare: (repository: Repository) => PackageRecords | Promise<PackageRecords> = (repository) => repository,
  ): Promise<void> {
    const record = this.#options.metadata.scope(scope)
    if (!record || names.length === 0) return
    const repository = await prepare(this.#options.open(record))
    const texts = new Map<string, string | undefined>()
    const needs = new Map<string, string | undefined>()
    const read = async (name: string) => {
      const found = await this.#describe(record, repository, name)
      texts.set(name, found?.texts)
      needs.set(name, found?.needs)
    }
    await Promise.all(names.map((name) => this.#queue.run(() => read(name))))
    await this.texts.replace(scope, texts)
    await this.needs.replace(scope, needs)
  }

  async #describe(
    record: RepositoryRecord,
    repository: PackageRecords,
    name: string,
  ): Promise<{ texts: string; needs: string | undefined } | undefined> {
    const format = this.#formatOf(record)
    try {
      const read = await readPackage(format, repository, name)
      if (!read) return undefined
      const versions = await withNewestInFull(format, repository, read.versions)
      if (pace.isDue) await pace.rest()
      return describePackage({ ...read, versions }, format)
    } catch (error) {
      if (!(error instanceof RegistryError)) {
        // One package that cannot be read must not keep the others from being found.
        this.#fail(error, name)
        return undefined
      }
      // The upstream's listing is not on this machine, so only the name is known.
      return error.kind === 'unavailable' ? { texts: writeEntry(unknownEntry(name)), needs: undefined } : undefined
    }
  }

  #formatOf(record: RepositoryRecord): Format | undefined {
    return this.#options.formats.find(({ name }) => name === record.format)
  }

  async #pause(ms: number): Promise<void> {
    if (ms > 0) await setTimeout(ms, undefined, { signal: this.#stop.signal, ref: false }).catch(() => undefined)
  }

  #fail(error: unknown, what: string): void {
    if (!this.#stop.signal.aborted) this.#options.onError(error, what)
  }
}

/** `formats`: names of those that the program had when it wrote the position. */
function readPosition(text: string | undefined) {
  const parsed: unknown = text === undefined ? undefined : JSON.parse(text)
  const fields: unknown[] = Array.isArray(parsed) ? parsed : []
  const [version = 0, epoch = 0, number = 0] = fields.slice(0, 3).map(Number)
  const rest = fields.slice(3)
  return { version, epoch, number, formats: rest, generation: rest.find((field) => typeof field === 'number') }
}

async function* namesIn(blocks: AsyncIterable<string>): AsyncGenerator<string, void, undefined> {
  for await (const text of blocks)
    for (let at = 0; at < text.length; at = text.indexOf('\n', at) + 1) yield text.slice(at, text.indexOf('\t', at))
}
