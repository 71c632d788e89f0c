/**
 * Reads the versions of a package in order of publication. A store orders them by name, so all of them are read before the first is known.
 * The cost for others does not grow with the package: readers of one package share a scan, a scan holds a limited amount of entries, and
 * readers pause between large entries and in long lists, whatever they make of them.
 */

import type { VersionRecord } from '../../contract/records/packages.js'
import { type Rows, rowKey } from '../../contract/records/rows.js'
import { FEW_ROWS, pace } from '../../runtime/reading/pace.js'
import { type IsListStopped, LargeLists, type LargeListsParts } from './large-lists.js'
import { unmarked } from './review-mark.js'

/** In characters: the entries that a scan holds. Further ones are read again when their turn comes. */
const HELD = 16 * 1024 * 1024
/** In characters: the entries that are read again together, and between two pauses. */
const GROUP = 256 * 1024
/** In bytes: the lists of large packages that are kept, and a version in them without its entry. */
const [KEPT_BYTES, VERSION_BYTES] = [40 * 1024 * 1024, 700]
/** In bytes: the single versions with long entries that are kept. */
const KEPT_SINGLE_BYTES = 16 * 1024 * 1024

interface ScannedVersion extends Pick<VersionRecord, 'version' | 'first'> {
  characters: number
  /** undefined: it is not held. */
  record: VersionRecord | undefined
}

interface RunningScan {
  result: Promise<ScannedVersion[]>
  /** The scan for readers who came after the start of this one, since no result may be older than its request. */
  next?: Promise<ScannedVersion[]>
}

export class VersionLists {
  readonly #rows: () => Rows
  readonly #running = new Map<string, RunningScan>()
  readonly #large: LargeLists<ScannedVersion[]>
  readonly #single: LargeLists<VersionRecord | undefined>

  constructor({ rows, clock }: Pick<LargeListsParts<unknown>, 'rows' | 'clock'>) {
    this.#rows = rows
    const bytesOf = (list: ScannedVersion[]) =>
      list.reduce((sum, { record }) => sum + VERSION_BYTES + (record?.meta.length ?? 0), 0)
    this.#large = new LargeLists({ rows, clock, bytesOf, mostBytes: KEPT_BYTES })
    this.#single = new LargeLists({
      rows,
      clock,
      bytesOf: (one) => VERSION_BYTES + (one?.meta.length ?? 0),
      mostBytes: KEPT_SINGLE_BYTES,
    })
  }

  one(scope: string, name: string, version: string): Promise<VersionRecord | undefined> {
    const read = async (isStopped: IsListStopped) => {
      const row = await this.#rows().get(rowKey('version', scope, name, version))
      return row && !row.removedAt && !isStopped(1, row.meta.length) ? unmarked(row) : undefined
    }
    return this.#single.get(scope, name, read, version)
  }

  async *read(scope: string, name: string): AsyncGenerator<VersionRecord, void, undefined> {
    const again = async ({ version, record }: ScannedVersion): Promise<VersionRecord | undefined> => {
      if (record) return record
      const row = await this.#rows().get(rowKey('version', scope, name, version))
      return row && !row.removedAt ? unmarked(row) : undefined
    }
    const groups = groupsOf(await this.#shared(scope, name))
    let count = 0
    for (const group of groups) {
      const isHeld = group.every(({ record }) => record)
      const records = isHeld ? group.map(({ record }) => record) : await Promise.all(group.map(again))
      if (groups.length > 1 && pace.isDue) await pace.rest()
      for (const record of records) {
        if (++count > FEW_ROWS && pace.isDue) await pace.rest()
        if (record) yield record
      }
    }
  }

  #shared(scope: string, name: string): Promise<ScannedVersion[]> {
    const key = `${scope}\0${name}`
    const start = (): Promise<ScannedVersion[]> => {
      const scan: RunningScan = {
        result: this.#large
          .get(scope, name, (isStopped) => this.#scan(scope, name, isStopped))
          .finally(() => {
            if (!scan.next) this.#running.delete(key)
          }),
      }
      this.#running.set(key, scan)
      return scan.result
    }
    const running = this.#running.get(key)
    if (!running) return start()
    running.next ??= running.result.then(start, start)
    return running.next
  }

  async #scan(scope: string, name: string, isStopped: IsListStopped): Promise<ScannedVersion[]> {
    const found: ScannedVersion[] = []
    let all = 0
    for await (const { value } of this.#rows().scan('version', scope, { name })) {
      if (isStopped(found.length)) break
      if (value.removedAt) continue
      const { version, first, meta } = value
      all += meta.length
      found.push({ version, first, characters: meta.length, record: all <= HELD ? unmarked(value) : undefined })
    }
    return found.sort((a, b) => a.first - b.first)
  }
}

function groupsOf(versions: readonly ScannedVersion[]): ScannedVersion[][] {
  const groups: ScannedVersion[][] = []
  let characters = GROUP
  for (const version of versions) {
    if (characters >= GROUP) {
      groups.push([])
      characters = 0
    }
    groups.at(-1)?.push(version)
    characters += version.characters
  }
  return groups
}
