/**
 * Fetches blobs before clients ask for them, according to the sync policies from the primary: `eager` as soon as a change arrives,
 * `scheduled` within a daily window (UTC), `on_demand` never. Blobs that a policy pins are not evicted, whatever caused them to be fetched.
 * Without any policy, the node follows the indexes over whole repositories that its clients use, so that it can serve the newest ones while
 * it is cut off. It follows the upstreams' listings that they use in the same way, and under a policy whenever that policy fetches.
 */

import type { Blobs } from '../../protocol/blobs/store.js'
import { RegistryError } from '../../protocol/errors.js'
import { isIndexSet } from '../../protocol/format/index-set.js'
import { isMark } from '../../protocol/metadata/review-mark.js'
import type { Metadata } from '../../protocol/ports.js'
import type { Change } from '../../protocol/records/changes.js'
import type { Digest, PackageFile, RecordedFile } from '../../protocol/records/files.js'
import { type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import { lru } from '../../protocol/runtime/lru.js'
import type { NodeSyncPolicy } from '../membership/heartbeat.js'
import { FetchQueue, type QueuedFetch } from './fetch-queue.js'
import { SnapshotPins } from './snapshot-pins.js'
import { assignPolicies, type PoliciesByScope, wants } from './sync-policies.js'

export interface PrefetchOptions {
  metadata: Metadata
  blobs: Blobs
  /** True if the rules of the scope allow the blob. Default: all are allowed. */
  passes?: (scope: string, digest: Digest) => Promise<boolean>
  /** Pins must be counted, and may precede the blob. */
  pins?: { pin(digest: Digest): void; unpin(digest: Digest): void; awaitsPins?: boolean }
  /** Called when so many blobs are pinned that further ones will not be. */
  onLastPin?: (pinned: number) => void
  /** True if the cache has room for a blob of this size. Default: always. */
  fits?: (size: number) => boolean
  /** True while the records cannot be read as a whole at this node. `recheck` is called afterwards. Default: never. */
  isPostponed?: () => boolean
  now: () => Date
  /** Called when a blob could not be fetched; the fetch is retried. */
  onError: (error: unknown) => void
  /** Used for delays. */
  clock?: Pick<TimerClock, 'after'>
  /** Limit on queued blobs. */
  limit?: number
}

const MAX_PINS = 1_000_000
const INDEXES_FOLLOWED = 10_000
const LISTINGS_FOLLOWED = 20_000
const PAGE = 500
/** A review of the pins reads the records of all pinned files. The next one waits this many times as long as it took. */
const REVIEW_REST = 100

export class Prefetch {
  readonly #options: PrefetchOptions
  readonly #queue: FetchQueue
  readonly #pinned = new Set<Digest>()
  /** While the pins are reviewed: those that no file has claimed yet. */
  #unclaimed = new Set<Digest>()
  /** A change since the last review may have removed, replaced or restored a file that a policy pins. */
  #arePinsDoubtful = false
  #nextReviewMs = 0
  readonly #snapshots: SnapshotPins
  /** Index files that clients have read here, by scope and path. */
  readonly #followed = lru<true>(INDEXES_FOLLOWED)
  /** Listings that were read here, by scope and package. */
  readonly #listings = lru<true>(LISTINGS_FOLLOWED)
  #policies: NodeSyncPolicy[] = []
  #assigned: PoliciesByScope = new Map()
  #requested = ''
  /** The policies, as JSON, for which all existing files were checked last. */
  #swept = '[]'
  #lastWindow = ''
  #learning: Promise<void> | undefined
  #closed = false

  constructor(options: PrefetchOptions) {
    this.#options = options
    this.#queue = new FetchQueue({
      fetch: (wanted) => this.#fetch(wanted),
      isStillWanted: (wanted) => this.#isStillWanted(wanted),
      onRoom: () => void this.#sweep(this.#requested === '' ? 'due' : 'all').catch(options.onError),
      onError: options.onError,
      clock: options.clock ?? wallClock,
      ...(options.limit === undefined ? {} : { limit: options.limit }),
    })
    this.#snapshots = new SnapshotPins(options.metadata, options.pins)
    this.#keepSnapshots()
    this.#awaitPins(true)
  }

  /**
   * `requestedAt`: when an administrator last requested a full run. A run may read the records of all files. Calls during a run are ignored,
   * since the next heartbeat repeats them.
   */
  async learn(policies: NodeSyncPolicy[], requestedAt: string | undefined): Promise<void> {
    if (this.#learning) return
    this.#learning = this.#learn(policies, requestedAt).catch(this.#options.onError)
    await this.#learning
    this.#learning = undefined
    // A run that was postponed, has failed or was interrupted has not set all pins.
    this.#awaitPins(this.#closed || (JSON.stringify(policies) !== this.#swept && policies.some(({ pin }) => pin)))
  }

  #awaitPins(isWaiting: boolean): void {
    if (this.#options.pins) this.#options.pins.awaitsPins = isWaiting
  }

  async #learn(policies: NodeSyncPolicy[], requestedAt: string | undefined): Promise<void> {
    const text = JSON.stringify(policies)
    const changed = text !== this.#swept
    this.#policies = policies
    this.#assign()
    if (this.#options.isPostponed?.()) return
    const asked = requestedAt !== undefined && requestedAt !== this.#requested
    this.#awaitPins(changed && policies.some(({ pin }) => pin))
    if (changed) this.#unpin(this.#pinned)
    const window = this.#window()
    if (asked) await this.#sweep('all')
    else if (changed || (window !== undefined && window !== this.#lastWindow)) await this.#sweep('due')
    // Remembered only after the run, so that an interrupted one starts again with the next heartbeat.
    this.#swept = text
    this.#requested = requestedAt ?? this.#requested
    this.#lastWindow = window ?? ''
    if (this.#arePinsDoubtful && performance.now() >= this.#nextReviewMs) await this.#reviewPins()
  }

  /** Ends the pins of files that are gone, so that they can be evicted. */
  async #reviewPins(): Promise<void> {
    const begunMs = performance.now()
    this.#arePinsDoubtful = false
    this.#unclaimed = new Set(this.#pinned)
    await this.#sweep('pins')
    if (!this.#closed && !this.#options.isPostponed?.()) this.#unpin(this.#unclaimed)
    this.#unclaimed = new Set()
    this.#nextReviewMs = performance.now() + (performance.now() - begunMs) * REVIEW_REST
  }

  /** Called when records were adopted from a baseline, without their changes. */
  recheck(): Promise<void> {
    this.#assign()
    this.#keepSnapshots()
    this.#arePinsDoubtful ||= this.#pinned.size > 0
    return this.#sweep('due')
  }

  /** Handles an applied change. */
  apply(change: Change): void {
    // The files of a snapshot, or of a virtual repository's new member, arrive without changes of their own.
    if (change.kind === 'repository')
      for (const scope of new Set([...this.#assign(), ...this.#keepSnapshots()]))
        this.#sweep('due', scope).catch(this.#options.onError)
    if (change.kind === 'listing') this.#follow(change.scope, { ...change.blob, path: change.package })
    const { scope } = change
    const policies = this.#assigned.get(scope)
    if (change.kind === 'repository' ? this.#pinned.size > 0 : policies?.some(({ pin }) => pin))
      this.#arePinsDoubtful = true
    const files = filesOf(change)
    if (files.length === 0) return
    if (!policies) {
      const isSet = change.kind === 'publish' && isIndexSet(change.manifest.package)
      // A set also has lists of earlier generations, after its newest ones.
      const seen = new Set<string>()
      for (const file of files) {
        const name = lastingName(file.path)
        if ('offered' in file || seen.has(name) || (!isSet && name !== file.path)) continue
        seen.add(name)
        if (this.#isFollowed(scope, file)) this.#queue.add({ file, scope, isRequested: false })
      }
      return
    }
    for (const file of files) {
      if ('offered' in file) continue
      const wanting = policies.filter((policy) => wants(policy, file.path))
      if (wanting.some(({ pin }) => pin)) this.#pin(file.digest)
      if (wanting.some((policy) => this.#isDue(policy))) this.#queue.add({ file, scope, isRequested: false })
    }
  }

  /** Notes that a client has read a file of an index set. Nothing is fetched before that file changes. */
  noteIndexRead(scope: string, path: string): void {
    this.#followed.set(`${scope}\0${lastingName(path)}`, true)
  }

  /** Notes that an upstream's listing of a package was read. Nothing is fetched before that listing changes. */
  noteListingRead(scope: string, name: string): void {
    this.#listings.set(`${scope}\0${name}`, true)
  }

  /** Number of blobs that are still to be fetched. */
  get waiting(): number {
    return this.#queue.waiting
  }

  async close(): Promise<void> {
    this.#closed = true
    await Promise.all([this.#queue.close(), this.#learning])
  }

  #follow(scope: string, listing: RecordedFile): void {
    const wanted = { file: listing, scope, isRequested: false, isListing: true }
    if (this.#isFollowed(scope, listing) && this.#isStillWanted(wanted)) this.#queue.add(wanted)
  }

  /** Returns the scopes that have gained a policy. */
  #assign(): string[] {
    const before = this.#assigned
    this.#assigned = assignPolicies(this.#policies, this.#options.metadata)
    return [...this.#assigned].flatMap(([scope, policies]) =>
      policies.every((policy) => before.get(scope)?.includes(policy)) ? [] : [scope],
    )
  }

  /** Fetches the rows of new snapshots, and returns their scopes. */
  #keepSnapshots(): string[] {
    const added = this.#snapshots.update()
    for (const rows of added) this.#queue.add({ ...rows, isRequested: false })
    return added.map(({ scope }) => scope)
  }

  /** Pins the files that policies pin, and queues those that are due. 'all' includes policies whose window is closed; 'pins' queues nothing. */
  async #sweep(which: 'due' | 'all' | 'pins', onlyScope?: string): Promise<void> {
    if (this.#options.isPostponed?.()) return
    const isRequested = which === 'all'
    const { metadata, blobs } = this.#options
    for (const scope of onlyScope === undefined ? this.#assigned.keys() : [onlyScope]) {
      const policies = this.#assigned.get(scope) ?? []
      const due = policies.filter((policy) => policy.mode !== 'on_demand' && (isRequested || this.#isDue(policy)))
      const [fetching, pinning] = [which === 'pins' ? [] : due, policies.filter(({ pin }) => pin)]
      if (fetching.length === 0 && pinning.length === 0) continue
      const take = async (file: RecordedFile, isWantedBy: (policy: NodeSyncPolicy) => boolean) => {
        if (pinning.some(isWantedBy)) this.#pin(file.digest)
        // Blobs that are here already must not take up room in the queue.
        if (fetching.some(isWantedBy) && !(await blobs.has(file.digest))) this.#queue.add({ file, scope, isRequested })
      }
      // No upstream sends the listings of a snapshot again, and clients find its files only through them.
      for await (const { key, value } of metadata.snapshots.of(scope)?.scan('listing', {}) ?? [])
        await take({ ...value.blob, path: key.name }, () => true)
      for (let after = ''; ; ) {
        if (this.#closed) return
        const files = await metadata.files(scope, { limit: PAGE, ...(after === '' ? {} : { after }) })
        for (const file of files) await take(file, (policy) => wants(policy, file.path))
        after = files.at(-1)?.path ?? ''
        if (files.length < PAGE) break
      }
    }
  }

  #pin(digest: Digest): void {
    this.#unclaimed.delete(digest)
    if (this.#pinned.has(digest) || this.#pinned.size >= MAX_PINS) return
    this.#pinned.add(digest)
    this.#options.pins?.pin(digest)
    if (this.#pinned.size === MAX_PINS) this.#options.onLastPin?.(MAX_PINS)
  }

  #unpin(digests: ReadonlySet<Digest>): void {
    for (const digest of digests) if (this.#pinned.delete(digest)) this.#options.pins?.unpin(digest)
  }

  /** A fetch that failed within a window is retried in the next window, not after this one. */
  #isStillWanted({ scope, file, isRequested }: QueuedFetch): boolean {
    if (this.#snapshots.has(scope, file.digest)) return true
    const policies = this.#assigned.get(scope)
    if (!policies) return this.#isFollowed(scope, file)
    // The globs say nothing about listings, which have the name of a package in place of a path.
    const wanting = policies.filter((policy) => wants(policy, file.path))
    return isRequested || (wanting.length > 0 ? wanting : policies).some((policy) => this.#isDue(policy))
  }

  #isFollowed(scope: string, { path }: RecordedFile): boolean {
    return this.#followed.has(`${scope}\0${lastingName(path)}`) || this.#listings.has(`${scope}\0${path}`)
  }

  #isDue(policy: NodeSyncPolicy): boolean {
    return policy.mode === 'eager' || this.#open(policy)
  }

  #open(policy: NodeSyncPolicy): boolean {
    if (policy.mode !== 'scheduled') return false
    const match = /^(\d\d:\d\d)-(\d\d:\d\d)$/.exec(policy.window ?? '')
    if (!match) return false
    const [, from = '', to = ''] = match
    const time = this.#options.now().toISOString().slice(11, 16)
    return from <= to ? time >= from && time < to : time >= from || time < to
  }

  /** Identifies the window that is open, so that its start is noticed once. */
  #window(): string | undefined {
    const open = this.#policies.filter((policy) => this.#open(policy))
    return open.length > 0 ? JSON.stringify(open) : undefined
  }

  /** Throws if the blob is not in the cache afterwards. */
  async #fetch({ file, scope, isListing }: QueuedFetch): Promise<void> {
    const { metadata, blobs, passes, fits } = this.#options
    // A node that catches up meets many listings of one package, and needs only the last.
    if (isListing && (await metadata.listing(scope, file.path))?.blob.digest !== file.digest) return
    if (file.size === 0 || (await blobs.has(file.digest)) || (await passes?.(scope, file.digest)) === false) return
    if (fits?.(file.size) === false) throw noRoom(file.path)
    const bytes = await blobs.open(file, scope)
    // Reading the blob stores it in the cache.
    for await (const _ of bytes.read()) if (this.#closed) return
    await blobs.settled?.(file.digest)
    if (!(await blobs.has(file.digest))) throw noRoom(file.path)
  }
}

/** Clients such as apt and dnf read lists by paths with their digests, which change with every generation. */
function lastingName(path: string): string {
  return path.replace(/[0-9a-f]{64}/, '*')
}

function noRoom(path: string): RegistryError {
  return new RegistryError('unavailable', `The cache has no room for ${path}`)
}

/** The primary passes on the files of a quarantined version only after its approval. */
function filesOf(change: Change): PackageFile[] {
  if (change.kind === 'hold') return change.file.removedAt ? [] : [change.file]
  if (change.kind === 'withdraw') return change.freed ?? []
  const files = change.kind === 'publish' ? change.manifest.files : change.kind === 'add' ? change.files : []
  return files.some(isMark) ? [] : files
}
