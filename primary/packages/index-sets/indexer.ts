/**
 * Keeps the index sets of all repositories up to date. A set is built at once after a change, and at most once a second while changes go
 * on, so the newest generation lacks no change that is older than a second and a build. Readers wait for the build that is due. It is
 * not started earlier for them, because two generations never have the same second, and clients refuse dates in the future.
 */
import { setTimeout } from 'node:timers/promises'
import type { Change } from '../../../protocol/contract/records/changes.js'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { REPLACED_FILES } from '../../../protocol/registry/kinds/remote/replaced.js'
import { type IndexProgress, indexPatience } from '../../../protocol/registry/serving/index-progress.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'
import type { Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { changedPackage } from '../../../protocol/stores/metadata/reduce.js'
import type { RepositoryIndex } from './repository-index.js'

export interface IndexerOptions {
  /** undefined: the repository has no indexes that are built here. */
  open: (record: RepositoryRecord) => OneIndex | undefined
  repositories: () => readonly RepositoryRecord[]
  /** The repositories whose indexes list the packages of a scope: its own, and virtual ones above it. */
  covering: (scope: string) => readonly RepositoryRecord[]
  /** The virtual repositories whose indexes contain those of a remote repository. */
  merging: (scope: string) => readonly RepositoryRecord[]
  onError: (error: unknown, record: RepositoryRecord) => void
  /** Shortest time between the beginnings of two builds of one repository. */
  everyMs?: number
  /** Memory for the lists of all repositories together. */
  memoryBytes?: number
}

export type OneIndex = Pick<RepositoryIndex, 'build' | 'include' | 'propose' | 'bytes'>

interface IndexedRepository {
  record: RepositoryRecord
  index: OneIndex
  /** Names of packages that the newest generation may lack. */
  changed: Set<string>
  /** Builds, and the pauses between them. */
  running: Promise<void> | undefined
  /** The build of this moment. Never rejects. */
  build: Promise<void> | undefined
  /** Number of callers that use the lists besides builds, such as clients that wait for a set that nobody had read before. */
  users: number
  /** Resolves when the index of the repository's previous configuration writes nothing any more. */
  ready: Promise<unknown> | undefined
  /** Called after the next build that begins. */
  waiting: (() => void)[]
  /** Counts the changes that readers wait for, and how many of them the newest generation has. */
  noted: number
  listed: number
  /** When the running build began or the next one is due, by `performance.now()`. New readers do not wait for a build that hangs. */
  dueMs: number
  hasFailed: boolean
  /** Beats at the end of each build. */
  ended: Pulse
  /** Ends the backoff after a failed build. */
  retry: Pulse
}

const EVERY_MS = 1000
const MEMORY_BYTES = 128 * 1024 * 1024
/** How long a writer waits for a build. */
const PATIENCE_MS = 5000
const [FIRST_RETRY_MS, LAST_RETRY_MS] = [1000, 60_000]

export class Indexer implements IndexProgress {
  readonly #options: IndexerOptions
  /** Keyed by scope, the most recently built one last. */
  readonly #indexed = new Map<string, IndexedRepository>()
  /** Resolves when the newest call of `propose` has ended. */
  #proposing: Promise<unknown> | undefined
  /** The rebuilds that wait for their time, by scope. */
  readonly #planned = new Map<string, { atMs: number; cancel: AbortController }>()
  readonly #stop = new AbortController()

  constructor(options: IndexerOptions) {
    this.#options = options
  }

  /** Builds what has changed since the process last ran. */
  start(): void {
    for (const record of this.#options.repositories()) this.#rebuild(record)
  }

  /** To be called after each change. */
  note(change: Change): void {
    if (this.#stop.signal.aborted) return
    const { covering, merging } = this.#options
    // The configuration may hide versions, or name other members.
    if (change.kind === 'repository') {
      const { scope } = change.record ?? {}
      if (scope !== undefined) for (const record of [...covering(scope), ...merging(scope)]) this.#rebuild(record)
      return
    }
    const name = changedPackage(change)
    if (name === undefined || name === REPLACED_FILES) return
    const records = isIndexSet(name) ? merging(change.scope) : covering(change.scope)
    // Readers wait for publishes and for the indexes of upstreams, but not for files that were only fetched from there.
    const isAwaited = isIndexSet(name) || records.some(({ scope, type }) => scope === change.scope && type === 'local')
    for (const record of records) {
      const indexed = this.#indexed.get(record.scope) ?? this.#open(record)
      if (!indexed) continue
      indexed.changed.add(name)
      if (isAwaited) indexed.noted++
      this.#build(indexed)
    }
  }

  /** Builds the indexes of a repository anew after a delay, unless that is planned for an earlier time already. */
  rebuildAfter({ scope }: RepositoryRecord, delayMs: number): void {
    const [known, atMs] = [this.#planned.get(scope), performance.now() + delayMs]
    if (known && known.atMs <= atMs) return
    known?.cancel.abort()
    const cancel = new AbortController()
    this.#planned.set(scope, { atMs, cancel })
    const rebuild = () => {
      this.#planned.delete(scope)
      const record = this.#options.repositories().find((one) => one.scope === scope)
      if (record && !this.#stop.signal.aborted) this.#rebuild(record)
    }
    setTimeout(delayMs, undefined, { signal: cancel.signal, ref: false }).then(rebuild, () => undefined)
  }

  isBehind({ scope }: RepositoryRecord): boolean {
    const indexed = this.#indexed.get(scope)
    return indexed !== undefined && indexed.listed < indexed.noted
  }

  async listed({ scope }: RepositoryRecord): Promise<boolean> {
    const indexed = this.#indexed.get(scope)
    if (!indexed) return true
    const { noted } = indexed
    const { signal } = this.#stop
    const patienceMs = indexPatience(indexed.record, Date.now())
    const askedMs = performance.now()
    while (indexed.listed < noted) {
      const timeoutMs = Math.min(askedMs, indexed.dueMs) + patienceMs - performance.now()
      if (timeoutMs <= 0 || indexed.hasFailed || signal.aborted) return false
      await indexed.ended.next({ signal, timeoutMs })
    }
    return true
  }

  /**
   * Resolves when no index over a scope is being built, or after some seconds. The indexes then contain a change that was just made, unless
   * they had been built less than a second before it. Otherwise a series of changes would take a second for each.
   */
  async built(scope: string): Promise<void> {
    // A build begins when all changes of a commit are noted.
    await Promise.resolve()
    const builds = this.#options.covering(scope).map((record) => this.#indexed.get(record.scope)?.build)
    await Promise.race([Promise.all(builds), setTimeout(PATIENCE_MS, undefined, { ref: false })])
  }

  /** Resolves when the indexes of a scope have been built after all changes so far, however long that takes, or could not be. */
  async caughtUp(scope: string): Promise<void> {
    await Promise.resolve()
    const indexed = this.#indexed.get(scope)
    if (!indexed?.running) return
    const built = new Promise<void>((resolve) => indexed.waiting.push(resolve))
    indexed.retry.beat()
    await Promise.race([indexed.running, built])
  }

  /** Signs the indexes of a scope with the keys that it has at the moment. Waits for that like `built`. */
  async signAgain(scope: string): Promise<void> {
    const record = this.#options.repositories().find((one) => one.scope === scope)
    const before = this.#indexed.get(scope)?.running
    if (record) this.#rebuild(record)
    await before
    await this.built(scope)
  }

  /** Builds an index set that is not recorded yet, is due, or leaves out members. Rejects if nothing can be listed at the moment. False: no member has it. */
  async include(record: RepositoryRecord, set: string): Promise<boolean> {
    const indexed = this.#indexed.get(record.scope) ?? this.#open(record)
    if (!indexed || this.#stop.signal.aborted) return false
    indexed.users++
    try {
      return await indexed.index.include(set)
    } finally {
      indexed.users--
    }
  }

  /**
   * Builds the indexes that a change will lead to, before it is committed. `commit` records them together with the change, so no machine
   * ever has one without the other. `changed`: names of packages by scope. `proposed`: the records after the change. One call at a time.
   */
  propose<T>(
    changed: ReadonlyMap<string, ReadonlySet<string>>,
    proposed: Metadata,
    commit: (sets: Proposal[]) => Promise<T>,
  ): Promise<T> {
    const concerned = new Map<IndexedRepository, string[]>()
    for (const [scope, names] of changed)
      for (const record of this.#options.covering(scope)) {
        const indexed = this.#indexed.get(record.scope) ?? this.#open(record)
        if (indexed) concerned.set(indexed, [...(concerned.get(indexed) ?? []), ...names])
      }
    const work = async ([first, ...others]: [IndexedRepository, string[]][], sets: Proposal[]): Promise<T> => {
      if (!first) return commit(sets)
      const [{ index, ready }, names] = first
      await ready
      return index.propose(names, proposed, (own) => work(others, [...sets, ...own]))
    }
    for (const indexed of concerned.keys()) indexed.users++
    const done = work([...concerned], []).finally(() => {
      for (const indexed of concerned.keys()) indexed.users--
    })
    this.#proposing = done.catch(() => undefined)
    return done
  }

  /** Resolves when no build is running or due. */
  async settled(): Promise<void> {
    for (;;) {
      const running = [...this.#indexed.values()].flatMap(({ running }) => (running ? [running] : []))
      if (running.length === 0) return
      await Promise.all(running)
    }
  }

  async close(): Promise<void> {
    this.#stop.abort()
    for (const { cancel } of this.#planned.values()) cancel.abort()
    await this.settled()
  }

  /** Reads the whole repository again, after a build of its previous configuration has ended. */
  #rebuild(record: RepositoryRecord): void {
    const before = this.#indexed.get(record.scope)
    this.#indexed.delete(record.scope)
    before?.retry.beat()
    const indexed = this.#open(record)
    if (!indexed) return
    indexed.ready = Promise.all([before?.running, this.#proposing])
    indexed.noted++
    this.#build(indexed)
  }

  #open(record: RepositoryRecord): IndexedRepository | undefined {
    const index = this.#options.open(record)
    if (!index) return undefined
    const indexed: IndexedRepository = {
      record,
      index,
      changed: new Set(),
      running: undefined,
      build: undefined,
      users: 0,
      ready: undefined,
      waiting: [],
      noted: 0,
      listed: 0,
      dueMs: 0,
      hasFailed: false,
      ended: new Pulse(),
      retry: new Pulse(),
    }
    this.#indexed.set(record.scope, indexed)
    return indexed
  }

  #build(indexed: IndexedRepository): void {
    indexed.running ??= this.#run(indexed).finally(() => {
      indexed.running = undefined
    })
  }

  async #run(indexed: IndexedRepository): Promise<void> {
    indexed.dueMs = performance.now()
    await indexed.ready
    const { signal } = this.#stop
    const { everyMs = EVERY_MS } = this.#options
    let retryMs = FIRST_RETRY_MS
    let isDone = false
    // The next configuration waits for this loop, and may be the remedy for a build that keeps failing.
    const isGivenUp = () => indexed.hasFailed && this.#indexed.get(indexed.record.scope) !== indexed
    while (!isDone && !signal.aborted && !isGivenUp()) {
      const startedMs = performance.now()
      let waitMs = everyMs
      const waiting = indexed.waiting.splice(0)
      indexed.build = this.#buildOnce(indexed).then((isBuilt) => {
        isDone = isBuilt
      })
      await indexed.build
      indexed.build = undefined
      for (const resolve of waiting) resolve()
      if (isDone) retryMs = FIRST_RETRY_MS
      else {
        waitMs = retryMs
        retryMs = Math.min(2 * retryMs, LAST_RETRY_MS)
      }
      this.#makeRoom(indexed)
      const leftMs = Math.max(0, waitMs - (performance.now() - startedMs))
      if (!indexed.hasFailed) await setTimeout(leftMs, undefined, { signal }).catch(() => undefined)
      else if (indexed.waiting.length === 0 && !isGivenUp()) await indexed.retry.next({ signal, timeoutMs: leftMs })
      if (indexed.changed.size > 0) isDone = false
    }
  }

  /** Tells whether it worked. */
  async #buildOnce(indexed: IndexedRepository): Promise<boolean> {
    const { changed, noted } = indexed
    indexed.changed = new Set()
    try {
      await indexed.index.build(changed)
      indexed.listed = noted
      indexed.hasFailed = false
      return true
    } catch (error) {
      indexed.hasFailed = true
      for (const name of changed) indexed.changed.add(name)
      if (!this.#stop.signal.aborted) this.#options.onError(error, indexed.record)
      return false
    } finally {
      indexed.dueMs = performance.now() + EVERY_MS
      indexed.ended.beat()
    }
  }

  /** Drops the lists of the repositories that were built longest ago. They are read again after the next change. */
  #makeRoom(latest: IndexedRepository): void {
    const { scope } = latest.record
    if (this.#indexed.get(scope) !== latest) return
    this.#indexed.delete(scope)
    this.#indexed.set(scope, latest)
    let bytes = 0
    for (const { index } of this.#indexed.values()) bytes += index.bytes
    for (const [key, { index, running, users }] of this.#indexed) {
      if (bytes <= (this.#options.memoryBytes ?? MEMORY_BYTES)) return
      if (running || users > 0) continue
      bytes -= index.bytes
      this.#indexed.delete(key)
    }
  }
}
