/**
 * The lists of all sources that this machine has in memory, kept in step with the log. A list stays in use until the one that replaces it
 * has been read whole. Where sources have the same advisory, the one that was modified last counts.
 */
import { setImmediate } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import type { ImportedList } from '../../contract/records/advisories.js'
import { type Advisory, bySeverity, idKey, packageKey, relatedKey } from '../../contract/records/advisory.js'
import type { Digest } from '../../contract/records/files.js'
import { SerialQueue } from '../../runtime/turn.js'
import type { MetadataState } from '../../stores/metadata/state.js'
import { AdvisoryTable, BUCKETS, BUCKETS_AT_ONCE, keysIn, unpackRows } from './table.js'

export interface AdvisoryListsParts {
  metadata: Pick<MetadataState, 'access' | 'accessAll' | 'onChange' | 'onReplaced'>
  /** Reads the verified bytes of a list. */
  read: (source: string, list: ImportedList) => Promise<Buffer>
  /** Called the first time that a list cannot be read. Reading is retried indefinitely. */
  onError: (error: unknown, source: string) => void
  ending: AbortSignal
}

const RETRY_MS = 2000
/** Limit for unpacked advisories in memory. */
const REMEMBERED = 20_000

export class AdvisoryLists {
  /** Grows with each change of the lists in memory. */
  revision = 0
  readonly #parts: AdvisoryListsParts
  readonly #held = new Map<string, { list: ImportedList; table: AdvisoryTable }>()
  readonly #found = new LRUCache<string, Advisory[]>({ maxSize: REMEMBERED, sizeCalculation: (all) => 1 + all.length })
  readonly #names = new Map<string, Promise<ReadonlySet<string>>>()
  /** For each source, the list that most recently failed to be read. */
  readonly #failed = new Map<string, Digest>()
  readonly #turn = new SerialQueue()
  #retry: NodeJS.Timeout | undefined

  constructor(parts: AdvisoryListsParts) {
    this.#parts = parts
  }

  /** Follows the log from now on. Resolves after the first attempt to read the lists. */
  start(): Promise<void> {
    const { metadata } = this.#parts
    metadata.onChange((change) => change.kind === 'access' && change.subject === 'advisorySource' && this.refresh())
    metadata.onReplaced(() => this.refresh())
    return this.refresh()
  }

  /** Resolves when the recorded lists are in memory, or have failed to be read. Never rejects. */
  refresh(): Promise<void> {
    return this.#turn.run(async () => {
      const { metadata, read, onError, ending } = this.#parts
      for (const source of this.#held.keys()) if (!metadata.access('advisorySource', source)?.list) this.#drop(source)
      const reading = this.#outdated().map(async ({ id, list }) => {
        try {
          this.hold(id, list, await read(id, list))
        } catch (error) {
          if (!ending.aborted && this.#failed.get(id) !== list.blob.digest) onError(error, id)
          this.#failed.set(id, list.blob.digest)
        }
      })
      await Promise.all(reading)
      clearTimeout(this.#retry)
      if (this.behind > 0 && !ending.aborted) this.#retry = setTimeout(() => this.refresh(), RETRY_MS).unref()
    })
  }

  /** Uses a list until the log names another one for the source. Throws `corrupt`. */
  hold(source: string, list: ImportedList, bytes: Buffer): void {
    this.#held.set(source, { list, table: new AdvisoryTable(bytes) })
    this.#changed()
  }

  /** Number of sources whose newest list is not in memory. */
  get behind(): number {
    return this.#outdated().length
  }

  /** Names of the sources whose newest list could not be read so far. */
  get failing(): string[] {
    return this.#outdated().flatMap(({ id, list }) => (this.#failed.get(id) === list.blob.digest ? id : []))
  }

  /** The table of a source, if it is the one with this digest. */
  table(source: string, digest: Digest): AdvisoryTable | undefined {
    const held = this.#held.get(source)
    return held?.list.blob.digest === digest ? held.table : undefined
  }

  /** The digests of the lists in memory, sorted. */
  digests(): Digest[] {
    return [...this.#held.values()].map(({ list }) => list.blob.digest).sort()
  }

  /** The list of a source that is in memory, which may be older than the one in the log. */
  listOf(source: string): ImportedList | undefined {
    const held = this.#held.get(source)?.list
    const recorded = this.#parts.metadata.access('advisorySource', source)?.list
    // An import of the same advisories changes only the record.
    return held && recorded?.blob.digest === held.blob.digest ? recorded : held
  }

  /** The advisories with this id or alias, withdrawn ones included. The one with this id comes first. */
  withId(id: string): Advisory[] {
    const key = idKey(id)
    const has = (advisory: Advisory) => [advisory.id, ...advisory.aliases].some((one) => idKey(one) === key)
    const found = /^~| /.test(key) ? [] : this.#find(key, has)
    return found.toSorted((a, b) => Number(idKey(b.id) === key) - Number(idKey(a.id) === key))
  }

  /** For searches: the advisories of `withId`, followed by those that only refer to the id, such as the errata that fix a CVE. */
  withAnyId(id: string): Advisory[] {
    const key = relatedKey(id)
    const refers = ({ related = [] }: Advisory) => related.some((one) => relatedKey(one) === key)
    const same = this.withId(id)
    return [...same, ...this.#find(key, refers).filter((advisory) => !same.some((one) => one.id === advisory.id))]
  }

  /** The advisories that name a package and are not withdrawn, the most severe one first. `name`: in its canonical spelling. */
  about(format: string, name: string): readonly Advisory[] {
    const names = ({ withdrawn, affected }: Advisory) =>
      withdrawn === undefined && affected.some((entry) => entry.format === format && entry.name === name)
    return this.#find(packageKey(format, name), names)
  }

  /** The names of all packages of a format that advisories name, or once named. */
  names(format: string): Promise<ReadonlySet<string>> {
    const names = this.#names.get(format) ?? this.#unpackNames(format)
    this.#names.set(format, names)
    return names
  }

  async #unpackNames(format: string): Promise<Set<string>> {
    const prefix = packageKey(format, '')
    const names = new Set<string>()
    for (const { list, table } of [...this.#held.values()])
      for (let number = 0; list.counts.named[format] && number < BUCKETS; number++) {
        for (const key of unpackRows(table.bucket(number)).flatMap(keysIn))
          if (key.startsWith(prefix)) names.add(key.slice(prefix.length))
        if (number % BUCKETS_AT_ONCE === 0) await setImmediate()
      }
    return names
  }

  #find(key: string, isWanted: (advisory: Advisory) => boolean): Advisory[] {
    const known = this.#found.get(key)
    if (known) return known
    const tables = [...this.#held].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, { table }]) => table)
    const newest = new Map<string, Advisory>()
    for (const table of tables)
      for (const advisory of table.find(key)) {
        const id = idKey(advisory.id)
        // A later copy may no longer have the key.
        const copies = tables.flatMap((other) => (other === table ? advisory : other.find(id)))
        for (const copy of copies)
          if (idKey(copy.id) === id && copy.modified > (newest.get(id)?.modified ?? '')) newest.set(id, copy)
      }
    const found = [...newest.values()].filter(isWanted).sort(bySeverity)
    this.#found.set(key, found)
    return found
  }

  #outdated(): { id: string; list: ImportedList }[] {
    const sources = this.#parts.metadata.accessAll('advisorySource')
    return sources.flatMap(({ id, list }) => (list && !this.table(id, list.blob.digest) ? { id, list } : []))
  }

  #drop(source: string): void {
    this.#held.delete(source)
    this.#changed()
  }

  #changed(): void {
    this.#found.clear()
    this.#names.clear()
    this.revision++
  }
}
