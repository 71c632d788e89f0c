/**
 * Implements Metadata on top of Rows, once for all stores. The configuration and the records of the fleet are kept in memory. Stamps of packages
 * are cached; `note`, which runs after every applied change, keeps them up to date.
 */

import {
  type Change,
  FLEET,
  type FleetRecordKind,
  type FleetRecords,
  isNote,
  type Position,
} from '../../contract/records/changes.js'
import {
  type FileRecord,
  isIndexSet,
  type Package,
  type RemovedFile,
  type VersionRecord,
} from '../../contract/records/packages.js'
import type { GrantRecord, Subject } from '../../contract/records/people.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type Rows, rowKey, type Tables } from '../../contract/records/rows.js'
import { Memo } from '../../runtime/memo.js'
import { pace } from '../../runtime/reading/pace.js'
import { SnapshotRows } from '../snapshots/snapshot-rows.js'
import { ChangeClock } from './change-clock.js'
import { GrantIndex } from './grant-index.js'
import { RuleInheritance, withOwnRules } from './inheritance.js'
import { copiesIn } from './inherited-rules.js'
import { LargeLists } from './large-lists.js'
import type { Metadata, PageRequest } from './metadata.js'
import { changedPackage } from './reduce.js'
import { unmarked } from './review-mark.js'
import { VersionLists } from './version-lists.js'

/** The bounds of a group of versions that are read together. */
const [FIRST_ROWS, MOST_ROWS, GROUP_CHARACTERS] = [8, 128, 512 * 1024]
/** For this many versions of a package, one scan is quicker than a look-up for each. */
const MANY_VERSIONS = 1000
const RECENT_CHANGES = 1000
/** In bytes: the tags of large packages that are kept, and one of them. */
const [KEPT_TAG_BYTES, TAG_BYTES] = [8 * 1024 * 1024, 200]

/** The rows that are kept in memory. */
export interface FleetRows {
  repositories: Tables['repository'][]
  access: [kind: FleetRecordKind, id: string, record: Tables['access']][]
}

export class MetadataState implements Metadata {
  head: Position
  configured = 0
  readonly clock = new ChangeClock()
  readonly snapshots: SnapshotRows = new SnapshotRows(this)
  /** The store's rows. `#rows` are the same until there is a snapshot. */
  #stored: Rows
  #rows: Rows
  readonly #versionLists = new VersionLists({ rows: () => this.#rows, clock: this.clock })
  readonly #tagLists = new LargeLists<[tag: string, version: string][]>({
    rows: () => this.#rows,
    clock: this.clock,
    bytesOf: (tags) => tags.length * TAG_BYTES,
    mostBytes: KEPT_TAG_BYTES,
  })
  readonly #repositories = new Map<string, RepositoryRecord>()
  /** The same records in the order of their keys; undefined after a change of all. */
  #sorted: RepositoryRecord[] | undefined
  readonly #scopes = new Map<string, RepositoryRecord>()
  /** Log numbers of the changes that last configured each repository, by scope. */
  readonly #numbers = new Map<string, number>()
  #inheritance = new RuleInheritance([])
  /** The copies of inherited rules that each repository has in the log, by key. */
  readonly #loggedCopies = new Map<string, string>()
  readonly #access = new Map<FleetRecordKind, Map<string, FleetRecords[FleetRecordKind]>>()
  #grants = new GrantIndex()
  /** Stamps by scope, then by name. */
  readonly #stamps = new Map<string, Memo<number>>()
  readonly #revisions = new Map<string, number>()
  #replacements = 0
  /** The packages of the latest changes, in the scopes that `changedSince` was asked about. */
  readonly #recent = new Map<string, string[]>()
  readonly #listeners = new Set<(change: Change, number: number) => void>()
  readonly #onTouched = new Set<(scope: string, name: string) => void>()
  readonly #onReplaced = new Set<() => void>()

  private constructor(rows: Rows, head: Position) {
    this.#stored = rows
    this.#rows = rows
    this.head = head
  }

  /** Loads the configuration into memory. */
  static async open(rows: Rows, head: Position): Promise<MetadataState> {
    const state = new MetadataState(rows, head)
    await state.replace(rows, head)
    return state
  }

  /** For reading packages only: it knows no repositories and no access records. */
  static ofPackages(rows: Rows, head: Position): MetadataState {
    return new MetadataState(rows, head)
  }

  /** Switches to other rows, for example those of a rebuilt replica. `fleet`: those of them that belong to the fleet, if they are at hand. */
  async replace(rows: Rows, head: Position, fleet?: FleetRows): Promise<void> {
    const { repositories, access } = fleet ?? (await fleetRowsIn(rows))
    this.#stored = rows
    this.#rows = rows
    this.head = head
    this.#repositories.clear()
    this.#sorted = undefined
    this.#scopes.clear()
    this.#numbers.clear()
    this.#loggedCopies.clear()
    this.#access.clear()
    this.#grants = new GrantIndex()
    this.#stamps.clear()
    this.clock.noteAnything()
    this.#replacements++
    this.#recent.clear()
    this.configured++
    for (const { number, ...record } of repositories) this.#setRepository(record.key, record, number)
    for (const [kind, id, record] of access) this.#setAccess(kind, id, record)
    this.#inherit()
    for (const listener of this.#onReplaced) listener()
  }

  /** Takes over changes, in order, that have already been written to the rows. */
  note(changes: { change: Change; number: number }[], head: Position): void {
    for (const { change, number } of changes) {
      if (change.kind === 'repository') this.#setRepository(change.key, change.record, number)
      else if (change.kind !== 'access') this.#changed(change.scope, changedPackage(change) ?? '', number)
      else if (!isNote(change)) this.#setAccess(change.subject, change.id, change.record)
      this.clock.noteFilesOf(change)
    }
    if (changes.some(({ change }) => change.kind === 'access' && change.subject === 'rule')) this.#inherit()
    this.head = head
    for (const { change, number } of changes) for (const listener of this.#listeners) listener(change, number)
  }

  /** Marks a package as changed when its rows were changed without the log. `last`: as in the package's row. */
  touch(scope: string, name: string, last: number): void {
    this.#changed(scope, name, last)
    this.clock.noteAnything()
    for (const listener of this.#onTouched) listener(scope, name)
  }

  /** Calls the listener after each applied change. Returns a function that removes it. */
  onChange(listener: (change: Change, number: number) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Calls the listener for each package that `touch` marks. */
  onTouched(listener: (scope: string, name: string) => void): void {
    this.#onTouched.add(listener)
  }

  /** Calls the listener each time after all rows were replaced, for example by those of a baseline, without changes one by one. */
  onReplaced(listener: () => void): void {
    this.#onReplaced.add(listener)
  }

  repository(key: string): RepositoryRecord | undefined {
    return this.#repositories.get(key)
  }

  /** The repository whose history has this scope. */
  scope(scope: string): RepositoryRecord | undefined {
    return this.#scopes.get(scope)
  }

  configuredBy(scope: string): number | undefined {
    return this.#numbers.get(scope)
  }

  lackingCopies(): RepositoryRecord[] {
    return [...this.#repositories.values()].filter(({ key, rules }) => copiesIn(rules) !== this.#loggedCopies.get(key))
  }

  async recordedBy(scope: string, path: string): Promise<number | undefined> {
    return (await this.#rows.get(rowKey('file', scope, path)))?.number
  }

  repositories(): RepositoryRecord[] {
    this.#sorted ??= [...this.#repositories.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
    return [...this.#sorted]
  }

  access<K extends FleetRecordKind>(kind: K, id: string): FleetRecords[K] | undefined {
    return this.#kind(kind).get(id)
  }

  accessAll<K extends FleetRecordKind>(kind: K): FleetRecords[K][] {
    return [...this.#kind(kind).values()]
  }

  grantsTo(subject: Subject, repository: string): readonly GrantRecord[] {
    return this.#grants.of(subject, repository)
  }

  revision(scope: string): number {
    return this.#replacements + (this.#revisions.get(scope) ?? 0)
  }

  changedSince(scope: string, revision: number): string[] | undefined {
    const recent = this.#recent.get(scope) ?? []
    this.#recent.set(scope, recent)
    const first = recent.length - (this.revision(scope) - revision)
    return first < 0 ? undefined : [...new Set(recent.slice(first))]
  }

  #changed(scope: string, name: string, last: number): void {
    const recent = this.#recent.get(scope)
    if (recent && recent.push(name) > RECENT_CHANGES) recent.shift()
    this.#revisions.set(scope, (this.#revisions.get(scope) ?? 0) + 1)
    this.clock.note(name)
    this.#stamp(scope, name, last)
  }

  stamp(scope: string, name: string): number | Promise<number> {
    return this.#stamps.get(scope)?.get(name) ?? this.#readStamp(scope, name)
  }

  async #readStamp(scope: string, name: string): Promise<number> {
    const { now } = this.clock
    const row = await this.#rows.get(rowKey('package', scope, name))
    // A change may have been noted while the row was read. The cached value is newer then, unless it was forgotten already.
    const known = this.#stamps.get(scope)?.get(name)
    if (known !== undefined) return known
    if (!this.clock.hasChanged(name, now)) this.#stamp(scope, name, row?.last ?? 0)
    return row?.last ?? 0
  }

  #stamp(scope: string, name: string, last: number): void {
    const stamps = this.#stamps.get(scope) ?? new Memo<number>(0)
    this.#stamps.set(scope, stamps)
    stamps.set(name, last)
  }

  async package(scope: string, name: string): Promise<Package | undefined> {
    const row = await this.#rows.get(rowKey('package', scope, name))
    // Notes on a package disappear with its last version. A restored version brings them back. Cairn's own entries need none.
    return row?.versions === 0 && row.meta !== '' && !isIndexSet(name) ? { ...row, meta: '' } : row
  }

  async packages(scope: string, page: PageRequest): Promise<Package[]> {
    const found: Package[] = []
    for await (const { value } of this.#rows.scan('package', scope, page)) {
      const isShown = value.versions > 0 || (page.withListed && (await this.listing(scope, value.name)) !== undefined)
      if (isShown && !isIndexSet(value.name)) found.push(value)
      if (found.length >= page.limit) break
    }
    return found
  }

  version(scope: string, name: string, version: string): Promise<VersionRecord | undefined> {
    return this.#versionLists.one(scope, name, version)
  }

  async removedVersion(scope: string, name: string, version: string): Promise<VersionRecord | undefined> {
    const row = await this.#rows.get(rowKey('version', scope, name, version))
    return row?.removedAt ? unmarked(row) : undefined
  }

  versions(scope: string, name: string): AsyncIterable<VersionRecord> {
    return this.#versionLists.read(scope, name)
  }

  async *allVersions(scope: string, after?: string): AsyncIterable<VersionRecord> {
    const scan = after === undefined ? {} : { after }
    for await (const { value } of this.#rows.scan('version', scope, scan)) if (!value.removedAt) yield unmarked(value)
  }

  async *allTags(scope: string, after?: string): AsyncIterable<{ package: string; tag: string; version: string }> {
    const scan = after === undefined ? {} : { after }
    for await (const { key, value } of this.#rows.scan('tag', scope, scan))
      yield { package: key.name, tag: key.sub, version: value.version }
  }

  async *names(scope: string): AsyncIterable<string> {
    for await (const { name } of this.allPackages(scope)) yield name
  }

  async *allPackages(scope: string): AsyncIterable<Package> {
    for await (const { value } of this.#rows.scan('package', scope, {})) if (!isIndexSet(value.name)) yield value
  }

  async tags(scope: string, name: string): Promise<Record<string, string>> {
    return Object.fromEntries(
      await this.#tagLists.get(scope, name, (isStopped) => this.#readTags(scope, name, isStopped)),
    )
  }

  async #readTags(scope: string, name: string, isStopped: (rows: number) => boolean): Promise<[string, string][]> {
    const tags: [string, string][] = []
    for await (const { key, value } of this.#rows.scan('tag', scope, { name }))
      if (isStopped(tags.push([key.sub, value.version]))) return []
    // A tag whose version was removed is kept for a restore, but not shown.
    const versions = [...new Set(tags.map(([, version]) => version))]
    const removed = await this.#removedAmong(scope, name, versions)
    return tags.filter(([, version]) => !removed.has(version))
  }

  async #removedAmong(scope: string, name: string, versions: readonly string[]): Promise<Set<string>> {
    const removed = new Set<string>()
    if (versions.length >= MANY_VERSIONS) {
      for await (const { value } of this.#rows.scan('version', scope, { name, containing: '"removedAt":' }))
        if (value.removedAt !== undefined) removed.add(value.version)
      return removed
    }
    // The size of the entries is unknown, so the groups begin small and grow while the entries are.
    for (let at = 0, count = FIRST_ROWS; at < versions.length;) {
      const group = versions.slice(at, at + count)
      const rows = await Promise.all(group.map((version) => this.#rows.get(rowKey('version', scope, name, version))))
      for (const row of rows) if (row?.removedAt !== undefined) removed.add(row.version)
      const characters = rows.reduce((sum, row) => sum + (row?.meta.length ?? 0), 0)
      at += count
      count = characters < GROUP_CHARACTERS ? Math.min(2 * count, MOST_ROWS) : FIRST_ROWS
      if (at < versions.length && pace.isDue) await pace.rest()
    }
    return removed
  }

  async tag(scope: string, name: string, tag: string): Promise<string | undefined> {
    return (await this.#rows.get(rowKey('tag', scope, name, tag)))?.version
  }

  async listing(scope: string, name: string): Promise<Tables['listing'] | undefined> {
    return this.#rows.get(rowKey('listing', scope, name))
  }

  async file(scope: string, path: string): Promise<FileRecord | undefined> {
    const row = await this.#rows.get(rowKey('file', scope, path))
    return row && !row.removedAt ? row : undefined
  }

  async files(scope: string, page: PageRequest): Promise<FileRecord[]> {
    const found: FileRecord[] = []
    for await (const { value } of this.#rows.scan('file', scope, page)) {
      if (!value.removedAt) found.push(value)
      if (found.length >= page.limit) break
    }
    return found
  }

  async removed(scope: string, path: string): Promise<RemovedFile | undefined> {
    const row = await this.#rows.get(rowKey('file', scope, path))
    return row?.removedAt ? { ...row, removedAt: row.removedAt } : undefined
  }

  #setRepository(key: string, logged: RepositoryRecord | null, number: number | undefined): void {
    const record = logged && this.#inheritance.appliedTo(withOwnRules(logged))
    if (logged) this.#loggedCopies.set(key, copiesIn(logged.rules))
    else this.#loggedCopies.delete(key)
    const before = this.#repositories.get(key)
    if (before) this.#scopes.delete(before.scope)
    if (before) this.#numbers.delete(before.scope)
    if (before && before.scope !== record?.scope) {
      this.#stamps.delete(before.scope)
      this.#recent.delete(before.scope)
    }
    if (record) this.#scopes.set(record.scope, record)
    if (record?.snapshot) this.#rows = this.snapshots.over(this.#stored)
    if (record && number !== undefined) this.#numbers.set(record.scope, number)
    if (record) this.#repositories.set(key, record)
    else this.#repositories.delete(key)
    this.#sorted?.splice(placeOf(key, this.#sorted), before ? 1 : 0, ...(record ? [record] : []))
    this.configured++
  }

  /** Gives all repositories the rules that they inherit now. */
  #inherit(): void {
    this.#inheritance = new RuleInheritance(this.accessAll('rule'))
    for (const before of this.#repositories.values()) {
      const record = this.#inheritance.appliedTo(before)
      this.#repositories.set(record.key, record)
      this.#scopes.set(record.scope, record)
    }
    this.#sorted = undefined
  }

  #setAccess(kind: FleetRecordKind, id: string, record: FleetRecords[FleetRecordKind] | null): void {
    if (kind === 'grant') this.#grants.replace(this.access('grant', id), record as GrantRecord | null)
    const records = this.#kind(kind)
    // Each log-in creates a token. No cached decision can depend on a new token.
    if (kind !== 'token' || records.has(id)) this.configured++
    if (record) records.set(id, record)
    else records.delete(id)
  }

  #kind<K extends FleetRecordKind>(kind: K): Map<string, FleetRecords[K]> {
    const map = this.#access.get(kind) ?? new Map<string, FleetRecords[FleetRecordKind]>()
    this.#access.set(kind, map)
    return map as Map<string, FleetRecords[K]>
  }
}

async function fleetRowsIn(rows: Rows): Promise<FleetRows> {
  const fleet: FleetRows = { repositories: [], access: [] }
  for await (const { value } of rows.scan('repository', FLEET, {})) fleet.repositories.push(value)
  for await (const { key, value } of rows.scan('access', FLEET, {}))
    fleet.access.push([key.name as FleetRecordKind, key.sub, value])
  return fleet
}

/** The index at which a repository with this key is, or belongs. */
function placeOf(key: string, sorted: readonly RepositoryRecord[]): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((sorted[middle]?.key ?? key) < key) low = middle + 1
    else high = middle
  }
  return low
}
