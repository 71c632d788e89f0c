/**
 * Fetches blobs before clients ask for them, according to the sync policies from the primary: `eager` as soon as a change arrives,
 * `scheduled` within a daily window (UTC), `on_demand` never. A run reads the records of all matching files, and fetches what fits into the
 * cache (sync-plan.ts). Blobs that a policy pins are not evicted, whatever caused them to be fetched.
 *
 * Without any policy, the node follows the indexes over whole repositories that its clients use, so that it can serve the newest ones while
 * it is cut off. It follows the upstreams' listings that they use in the same way, and under a policy whenever that policy fetches.
 */

import type { Change } from '../../protocol/contract/records/changes.js'
import type { Digest, PackageFile, RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import { type FileRecord, isIndexSet, type VersionKey } from '../../protocol/contract/records/packages.js'
import type { SyncPolicy, SyncShortage } from '../../protocol/contract/wire/sync-policy.js'
import type { Format } from '../../protocol/format/format.js'
import { folderOfPackage } from '../../protocol/registry/access/denied-files.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { changedPackage } from '../../protocol/stores/metadata/reduce.js'
import { isMark } from '../../protocol/stores/metadata/review-mark.js'
import { FetchQueue, QUEUE_LIMIT, type QueuedFetch } from './fetch-queue.js'
import { pagedFiles } from './paged-files.js'
import { type PinnableCache, PolicyPins } from './policy-pins.js'
import { PolicySelection } from './policy-selection.js'
import { SnapshotPins } from './snapshot-pins.js'
import { type FinishedPlan, SyncPlan } from './sync-plan.js'
import { assignPolicies, isWindowOpen, wants } from './sync-policies.js'

export interface PrefetchOptions {
  metadata: Metadata
  blobs: Blobs
  /** They tell what versions, tags and platforms are. Default: none. */
  formats?: readonly Format[]
  /** Default: listings are opened like other blobs. */
  openListing?: (scope: string, name: string, blob: StoredBlob) => Promise<Bytes>
  /** True if the rules of the scope allow the blob. Default: all are allowed. */
  passes?: (scope: string, digest: Digest) => Promise<boolean>
  pins?: PinnableCache
  /** Called when so many blobs are pinned that further ones will not be. */
  onLastPin?: (pinned: number) => void
  /** Default: everything fits. */
  room?: Pick<Cache, 'fits' | 'capacity' | 'pinnedBytes' | 'touch'>
  /** Called when the policies begin to exceed the cache. */
  onShortage?: (shortage: SyncShortage) => void
  /** True while the records cannot be read as a whole at this node. `recheck` is called afterwards. Default: never. */
  isPostponed?: () => boolean
  /** Resolves when the files of recent changes that are already on this machine have entered the cache. */
  arrived?: () => Promise<void>
  now: () => Date
  /** Called when a blob could not be fetched; the fetch is retried. */
  onError: (error: unknown) => void
  /** Used for delays. */
  clock?: Pick<TimerClock, 'after'>
  /** Limit on queued blobs. */
  limit?: number
}

/** `review` only renews the pins and the warning. `due` also fetches, and `all` does so for policies whose window is closed, too. */
const RUNS = ['review', 'due', 'all'] as const
type SyncRun = (typeof RUNS)[number]

const INDEXES_FOLLOWED = 10_000
const LISTINGS_FOLLOWED = 20_000
/** A run that only changes have called for waits this many times as long as the last one took. */
const REVIEW_REST = 100

export class Prefetch {
  readonly #options: PrefetchOptions
  readonly #queue: FetchQueue
  readonly #pins: PolicyPins
  readonly #snapshots: SnapshotPins
  /** Index files that clients have read here, by scope and path. */
  readonly #followed = lru<true>(INDEXES_FOLLOWED)
  /** Listings that were read here, by scope and package. */
  readonly #listings = lru<true>(LISTINGS_FOLLOWED)
  #policies: SyncPolicy[] = []
  /** One for each policy of a scope. */
  #selections = new Map<string, PolicySelection[]>()
  #requested = ''
  /** The policies, as JSON, for which all existing files were checked last. */
  #swept = '[]'
  #lastWindow = ''
  /** The run that changes have called for. */
  #owed: SyncRun | undefined
  #nextOwedMs = 0
  /** The run that begins when the present one has ended. */
  #next: SyncRun | undefined
  /** The run whose files are in the queue. */
  #queued: SyncRun = 'due'
  #plan: Omit<FinishedPlan, 'fetches'> | undefined
  /** Packages that have changed and must be read as a whole, by scope and name. */
  readonly #changed = new Set<string>()
  /** Runs, and readings of changed packages, take turns. */
  #work: Promise<void> = Promise.resolve()
  #incomplete = 0
  #isLearning = false
  #closed = false

  constructor(options: PrefetchOptions) {
    this.#options = options
    this.#queue = new FetchQueue({
      fetch: (wanted) => this.#fetch(wanted),
      isStillWanted: (wanted) => this.#isStillWanted(wanted),
      onRoom: () => void this.#run(this.#queued).catch(options.onError),
      onRunFetched: () => this.#orderEvictions(true),
      onError: options.onError,
      clock: options.clock ?? wallClock,
      limit: options.limit ?? QUEUE_LIMIT,
    })
    this.#pins = new PolicyPins(options.pins, options.onLastPin)
    this.#snapshots = new SnapshotPins(options.metadata, options.pins)
    this.#keepSnapshots()
    this.#pins.setAwaited(true)
  }

  /** Number of blobs that are still to be fetched. */
  get waiting(): number {
    return this.#queue.waiting
  }

  /** Number of files that the policies want, and that could not be fetched. */
  get failures(): number {
    return this.#queue.failures
  }

  /** Number of versions that the policies chose in the last run, and of which the primary lacks a part. */
  get incomplete(): number {
    return this.#incomplete
  }

  /** Set while the policies want more than the cache holds. */
  get shortage(): SyncShortage | undefined {
    return this.#plan?.shortage
  }

  /** `requestedAt`: when an administrator last requested a full run. Calls during a run are ignored, since the next heartbeat repeats them. */
  async learn(policies: SyncPolicy[], requestedAt: string | undefined): Promise<void> {
    if (this.#isLearning) return
    this.#isLearning = true
    await this.#learn(policies, requestedAt).catch(this.#options.onError)
    this.#isLearning = false
    // A run that was postponed, has failed or was interrupted has not set all pins.
    this.#pins.setAwaited(this.#closed || (JSON.stringify(policies) !== this.#swept && policies.some(({ pin }) => pin)))
  }

  /** Called when records were adopted from a baseline, without their changes. */
  recheck(): Promise<void> {
    this.#keepSnapshots()
    return this.#run('due')
  }

  /** Handles an applied change. */
  apply(change: Change): void {
    const { scope } = change
    if (change.kind === 'repository') this.#reconfigure()
    if (change.kind === 'listing') this.#follow(scope, { ...change.blob, path: change.package })
    else if (this.#selections.has(scope)) this.#select(change)
    else this.#followIndexes(change)
  }

  /** Notes that a client has read a file of an index set. Nothing is fetched before that file changes. */
  noteIndexRead(scope: string, path: string): void {
    this.#followed.set(`${scope}\0${lastingName(path)}`, true)
  }

  /** Notes that an upstream's listing of a package was read. Nothing is fetched before that listing changes. */
  noteListingRead(scope: string, name: string): void {
    this.#listings.set(`${scope}\0${name}`, true)
  }

  /** Fetches a file whatever the policies say. */
  fetchSoon(file: RecordedFile, scope: string): void {
    this.#queue.add({ file, scope, isRequested: false })
  }

  /** Resolves when nothing is being read or fetched. Failed fetches may still wait for their retry. */
  async idle(): Promise<void> {
    await this.#work
    await this.#queue.idle()
  }

  async close(): Promise<void> {
    this.#closed = true
    await Promise.all([this.#queue.close(), this.#work])
  }

  async #learn(policies: SyncPolicy[], requestedAt: string | undefined): Promise<void> {
    const text = JSON.stringify(policies)
    const changed = text !== this.#swept
    if (text !== JSON.stringify(this.#policies)) this.#policies = policies
    this.#assign()
    if (this.#options.isPostponed?.()) return
    this.#pins.setAwaited(changed && policies.some(({ pin }) => pin))
    const open = policies.filter((policy) => isWindowOpen(policy, this.#options.now()))
    const window = open.length > 0 ? JSON.stringify(open) : ''
    if (requestedAt !== undefined && requestedAt !== this.#requested) await this.#run('all')
    else if (changed || (window !== '' && window !== this.#lastWindow)) await this.#run('due')
    else if (this.#owed && performance.now() >= this.#nextOwedMs) await this.#run(this.#owed)
    // Remembered only after the run, so that an interrupted one starts again with the next heartbeat.
    this.#swept = text
    this.#requested = requestedAt ?? this.#requested
    this.#lastWindow = window
  }

  // Changes

  /** The files of a snapshot, or of a virtual repository's new member, arrive without changes of their own. */
  #reconfigure(): void {
    if (this.#selections.size > 0) this.#owed ??= 'review'
    const hasNewSnapshot = this.#keepSnapshots()
    if (this.#assign() || hasNewSnapshot) this.#run('due').catch(this.#options.onError)
  }

  #follow(scope: string, listing: RecordedFile): void {
    const wanted = { file: listing, scope, isRequested: false, isListing: true }
    if (this.#isFollowed(scope, listing) && this.#isStillWanted(wanted)) this.#queue.add(wanted)
  }

  #followIndexes(change: Change): void {
    const { scope } = change
    const isSet = change.kind === 'publish' && isIndexSet(change.manifest.package)
    // A set also has lists of earlier generations, after its newest ones.
    const seen = new Set<string>()
    for (const file of filesOf(change)) {
      const name = lastingName(file.path)
      if (seen.has(name) || (!isSet && name !== file.path)) continue
      seen.add(name)
      if (this.#isFollowed(scope, file)) this.#queue.add({ file, scope, isRequested: false })
    }
  }

  #select(change: Change): void {
    const { scope } = change
    const active = (this.#selections.get(scope) ?? []).filter(({ policy }) => isActive(policy))
    if (active.length === 0) return
    this.#owed ??= 'review'
    const byFile = active.filter(({ needsPackage }) => !needsPackage)
    for (const file of filesOf(change)) {
      for (const selection of byFile) selection.note(file)
      this.#take(
        scope,
        file,
        byFile.filter((selection) => selection.takes(file)),
      )
    }
    const recorded = changedPackage(change)
    const name = recorded && this.#formatOf(scope)?.parts?.packageOf(recorded)
    if (!name) return
    for (const selection of active) selection.forget(name)
    const key = `${scope}\0${name}`
    if (byFile.length === active.length || this.#changed.has(key)) return
    this.#changed.add(key)
    void this.#work.then(() => this.#changed.delete(key))
    this.#inTurn(() => this.#selectPackage(scope, name)).catch(this.#options.onError)
  }

  async #selectPackage(scope: string, name: string): Promise<void> {
    const format = this.#formatOf(scope)
    const selections = (this.#selections.get(scope) ?? []).filter(({ needsPackage }) => needsPackage)
    for (const selection of selections) selection.forget(name)
    for await (const file of this.#files(scope, folderOfPackage(format?.grammar, name))) {
      if (format?.parts?.packageOf(file.package) !== name) continue
      const { wanting, ms } = await judged(selections, file)
      const isMissing = wanting.length > 0 && !(await this.#options.blobs.has(file.digest))
      this.#take(scope, file, wanting, isMissing && !(this.#plan && ms <= this.#plan.cutoffMs))
    }
  }

  #take(scope: string, file: RecordedFile, wanting: readonly PolicySelection[], mayFetch = true): void {
    if (wanting.some(({ policy }) => policy.pin)) this.#pins.pin(file.digest)
    if (!mayFetch || this.#owed === 'due' || !wanting.some(({ policy }) => this.#isDue(policy))) return
    const { waitingBytes } = this.#queue
    // The files of a long backlog, as of a node that catches up, would evict each other. A run chooses among them.
    if (waitingBytes + file.size <= this.#capacity)
      this.#queue.add({ file, scope, isRequested: false, origin: 'change' })
    else if (file.size <= this.#capacity) this.#owed = 'due'
    if (this.#owed === 'due') this.#queue.drop('change')
  }

  /** Returns whether a scope has gained a policy. `isAnew`: the selections forget the versions that they have counted. */
  #assign(isAnew = false): boolean {
    const { metadata } = this.#options
    const before = this.#selections
    let hasGained = false
    this.#selections = new Map()
    for (const [scope, policies] of assignPolicies(this.#policies, metadata)) {
      const selections = policies.map((policy) => {
        const known = before.get(scope)?.find((selection) => selection.policy === policy)
        hasGained ||= !known
        return known && !isAnew ? known : new PolicySelection(policy, metadata, scope, this.#formatOf(scope))
      })
      this.#selections.set(scope, selections)
    }
    return hasGained
  }

  /** Fetches the rows of new snapshots, and returns whether there are any. */
  #keepSnapshots(): boolean {
    const added = this.#snapshots.update()
    for (const rows of added) this.#queue.add({ ...rows, isRequested: false })
    return added.length > 0
  }

  // Runs

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#work.then(() => (this.#closed || this.#options.isPostponed?.() ? undefined : work()))
    this.#work = done.catch(() => undefined)
    return done
  }

  /** Runs that wait for their turn become one. */
  #run(which: SyncRun): Promise<void> {
    this.#next = widest(which, this.#next)
    return this.#inTurn(async () => {
      const next = this.#next
      this.#next = undefined
      if (!next) return
      // A run whose files are still being fetched goes on with the new plan.
      const run = widest(next, this.#owed, this.#queue.hasRun ? this.#queued : undefined)
      await this.#sweep(run).catch((error: unknown) => {
        this.#owed = widest(run, this.#owed)
        throw error
      })
    })
  }

  async #sweep(which: SyncRun): Promise<void> {
    const { room, onShortage, limit = QUEUE_LIMIT } = this.#options
    const [policies, begunMs] = [this.#policies, performance.now()]
    this.#owed = undefined
    if (which !== 'review') this.#queue.drop('change')
    this.#assign(true)
    this.#pins.beginReview()
    // One more than the queue takes, so that it asks for another run.
    const plan = new SyncPlan(this.#capacity, limit + 1)
    for (const [scope, selections] of this.#selections) await this.#planScope(plan, which, scope, selections)
    if (this.#closed || this.#options.isPostponed?.()) return
    this.#pins.endReview()
    this.#incomplete = [...this.#selections.values()].flat().reduce((sum, { incomplete }) => sum + incomplete, 0)
    // The fetches below need evictions. A run may also come before the policies are known, or after they have changed again.
    if (this.#isLearning && policies === this.#policies) this.#pins.setAwaited(false)
    const { fetches, ...finished } = plan.finish(this.#capacity - (room?.pinnedBytes((one) => !plan.has(one)) ?? 0))
    if (finished.shortage && !this.shortage) onShortage?.(finished.shortage)
    this.#plan = finished
    if (fetches.length === 0 && !finished.shortage) finished.digests = []
    this.#orderEvictions(fetches.length === 0)
    if (which !== 'review') {
      this.#queued = which
      this.#queue.drop('run')
      for (const fetch of fetches) this.#queue.add(fetch)
    }
    this.#nextOwedMs = performance.now() + (performance.now() - begunMs) * REVIEW_REST
  }

  async #planScope(plan: SyncPlan, which: SyncRun, scope: string, all: readonly PolicySelection[]): Promise<void> {
    const selections = all.filter(({ policy }) => isActive(policy))
    if (selections.length === 0) return
    const isRequested = which === 'all'
    const add = async (file: RecordedFile, wanting: readonly PolicySelection[], ms: number): Promise<void> => {
      const { digest, size } = file
      const fetching = wanting.filter(({ policy }) => policy.mode !== 'on_demand')
      const isPinned = wanting.some(({ policy }) => policy.pin)
      if (isPinned) this.#pins.pin(digest)
      if (fetching.length === 0 || size === 0) return
      const isHere = await this.#options.blobs.has(digest)
      const isDue = !isHere && which !== 'review' && fetching.some(({ policy }) => isRequested || this.#isDue(policy))
      const fetch = isDue ? { file, scope, isRequested, origin: 'run' as const } : undefined
      plan.add({ digest, size, ms, isPinned, isHere, fetch })
    }
    // No upstream sends the listings of a snapshot again, and clients find its files only through them.
    for await (const { key, value } of this.#options.metadata.snapshots.of(scope)?.scan('listing', {}) ?? [])
      await add({ ...value.blob, path: key.name }, selections, Number.MAX_SAFE_INTEGER)
    if (selections.some(({ countsVersions }) => countsVersions))
      for await (const file of this.#files(scope)) for (const selection of selections) selection.note(file)
    for await (const file of this.#files(scope)) {
      const { wanting, ms } = await judged(selections, file)
      await add(file, wanting, ms)
    }
  }

  async *#files(scope: string, prefix?: string): AsyncGenerator<FileRecord, void, undefined> {
    if (this.#closed) return
    for await (const file of pagedFiles(this.#options.metadata, scope, prefix)) {
      yield file
      if (this.#closed) return
    }
  }

  /** Makes the cache evict the planned files last, and the oldest of them first. */
  #orderEvictions(isLastTime: boolean): void {
    for (const digest of this.#plan?.digests.toReversed() ?? []) this.#options.room?.touch(digest)
    if (this.#plan && isLastTime) this.#plan.digests = []
  }

  // Fetches

  /** A fetch that failed within a window is retried in the next window, not after this one. */
  #isStillWanted({ scope, file, isRequested }: QueuedFetch): boolean {
    if (this.#snapshots.has(scope, file.digest)) return true
    const policies = this.#selections.get(scope)?.map(({ policy }) => policy)
    if (!policies) return this.#isFollowed(scope, file)
    // The globs say nothing about listings, which have the name of a package in place of a path.
    const wanting = policies.filter((policy) => wants(policy, file.path))
    return isRequested || (wanting.length > 0 ? wanting : policies).some((policy) => this.#isDue(policy))
  }

  #isFollowed(scope: string, { path }: RecordedFile): boolean {
    return this.#followed.has(`${scope}\0${lastingName(path)}`) || this.#listings.has(`${scope}\0${path}`)
  }

  #isDue(policy: SyncPolicy): boolean {
    return policy.mode === 'eager' || isWindowOpen(policy, this.#options.now())
  }

  get #capacity(): number {
    return this.#options.room?.capacity ?? Number.POSITIVE_INFINITY
  }

  #formatOf(scope: string): Format | undefined {
    const name = this.#options.metadata.scope(scope)?.format
    return this.#options.formats?.find((format) => format.name === name)
  }

  /** Throws if the blob is not in the cache afterwards. */
  async #fetch({ file, scope, isListing, origin }: QueuedFetch): Promise<void> {
    const { metadata, blobs, passes, room, openListing } = this.#options
    if (origin === 'change') await this.#options.arrived?.()
    // A node that catches up meets many listings of one package, and needs only the last.
    if (isListing && (await metadata.listing(scope, file.path))?.blob.digest !== file.digest) return
    if (file.size === 0 || (await blobs.has(file.digest)) || (await passes?.(scope, file.digest)) === false) return
    if (room?.fits(file.size) === false) throw noRoom(file.path)
    const bytes = await ((isListing && openListing?.(scope, file.path, file)) || blobs.open(file, scope))
    // Reading the blob stores it in the cache.
    for await (const _ of bytes.read()) if (this.#closed) return
    await blobs.settled?.(file.digest)
    if (!(await blobs.has(file.digest))) throw noRoom(file.path)
  }
}

function isActive({ mode, pin }: SyncPolicy): boolean {
  return mode !== 'on_demand' || pin === true
}

function widest(...runs: (SyncRun | undefined)[]): SyncRun {
  return RUNS.findLast((run) => runs.includes(run)) ?? 'review'
}

/** The selections that want the file, and the newest time that one of them gives it. */
async function judged(
  selections: readonly PolicySelection[],
  file: FileRecord,
): Promise<{ wanting: PolicySelection[]; ms: number }> {
  const wanting: PolicySelection[] = []
  let newestMs = 0
  for (const selection of selections) {
    const ms = await selection.timeOf(file)
    if (ms !== undefined) wanting.push(selection)
    newestMs = Math.max(newestMs, ms ?? 0)
  }
  return { wanting, ms: newestMs }
}

/** Clients such as apt and dnf read lists by paths with their digests, which change with every generation. */
function lastingName(path: string): string {
  return path.replace(/[0-9a-f]{64}/, '*')
}

function noRoom(path: string): RegistryError {
  return new RegistryError('unavailable', `The cache has no room for ${path}`)
}

/** The primary passes on the files of a quarantined version only after its approval. */
function filesOf(change: Change): FileRecord[] {
  const of = ({ package: name, version }: VersionKey, files: readonly PackageFile[]): FileRecord[] =>
    files.some(isMark)
      ? []
      : files.flatMap((file) => ('offered' in file ? [] : { ...file, package: name, version, publishedAt: change.at }))
  if (change.kind === 'hold') return change.file.removedAt ? [] : of(change, [change.file])
  if (change.kind === 'withdraw') return of(change, change.freed ?? [])
  if (change.kind === 'add') return of(change, change.files)
  return change.kind === 'publish' ? of(change.manifest, change.manifest.files) : []
}
