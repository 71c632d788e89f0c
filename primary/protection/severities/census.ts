/**
 * Counts the stored versions by their worst finding, and saves the result as the count of the day. Readers get the saved count, so their cost
 * does not grow with the registry. A count is made only after a change, and a long one is followed by a rest that is much longer.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Advisories } from '../advisories/advisories.js'
import type { Inventory } from '../inventory/inventory.js'
import { judgeContents } from './contents.js'
import { dayOf, type RepositoryCount, saveDay } from './day-table.js'
import { UNEXAMINED } from './ranks.js'
import { renewVersions } from './version-table.js'

export interface CensusParts {
  pool: pg.Pool
  metadata: Metadata
  formats: readonly Format[]
  advisories: Advisories
  inventory: Inventory
  /** The number of stored versions by scope. */
  storedVersions: () => Promise<ReadonlyMap<string, { versions: number }>>
  nowMs: () => number
  ending: AbortSignal
  onFault: (error: unknown) => void
}

const BRIEF_WAIT_MS = 2000
/** The least that a count takes, which is assumed until one has ended. */
const MS_PER_REPOSITORY = 1
/** A count that takes longer than QUICK_MS is followed by a rest of REST times its excess. */
const [QUICK_MS, REST] = [500, 30]
const NOT_READING = 'The contents are not read, because CAIRN_READ_IMAGES is off'

/** Local and remote repositories. The versions of a snapshot count for its source, as long as that has them. */
export function isCounted({ type, snapshot }: RepositoryRecord): boolean {
  return type !== 'virtual' && !snapshot
}

export class SeverityCensus {
  readonly #parts: CensusParts
  #running: Promise<void> | undefined
  /** The `#basis` of the last count. */
  #counted: string | undefined
  #restsUntilMs = 0
  /** The duration of the last count. */
  #takenMs = 0
  /** Reading the contents of a version changes nothing in the log, so it is noted here. */
  #versionsRead = 0

  constructor(parts: CensusParts) {
    this.#parts = parts
    parts.inventory.onAdded(() => this.#versionsRead++)
  }

  /** Counts if that is due, and resolves when the count has ended. It never rejects. */
  async renew(): Promise<void> {
    await this.#running
    const { ending, onFault } = this.#parts
    if (this.#counted !== this.#basis && performance.now() >= this.#restsUntilMs && !ending.aborted)
      this.#running ??= this.#count()
        .catch((error: unknown) => {
          if (!ending.aborted) onFault(error)
        })
        .finally(() => {
          this.#running = undefined
        })
    await this.#running
  }

  /** Like `renew`, for a request that cannot wait long. Returns whether the saved count is up to date. */
  async renewBriefly(): Promise<boolean> {
    const asked = this.#basis
    const renewed = this.renew()
    // In a large registry, the wait would end before the count does.
    const expectedMs = this.#takenMs || this.#parts.metadata.repositories().length * MS_PER_REPOSITORY
    if (expectedMs < BRIEF_WAIT_MS) await Promise.race([renewed, delay(BRIEF_WAIT_MS, undefined, { ref: false })])
    return this.#counted === asked || this.#counted === this.#basis
  }

  async close(): Promise<void> {
    await this.#running
  }

  /** Changes whenever the counts may. */
  get #basis(): string {
    const { metadata, advisories, nowMs } = this.#parts
    const { revision, behind } = advisories.known.lists
    return [dayOf(nowMs()), metadata.head.epoch, metadata.head.number, revision, behind, this.#versionsRead].join()
  }

  async #count(): Promise<void> {
    const { pool, metadata, advisories, inventory, storedVersions, nowMs, ending } = this.#parts
    // The findings do not follow a list that is still being read, so a count would be too low.
    if (advisories.known.lists.behind > 0) return
    const basis = this.#basis
    await Promise.all([advisories.catchUp(), inventory.catchUp()])
    const stored = await storedVersions()
    const beganMs = performance.now()
    try {
      const counted: RepositoryCount[] = []
      for (const record of metadata.repositories().filter(isCounted)) {
        ending.throwIfAborted()
        counted.push(await this.#countIn(record, stored.get(record.scope)?.versions ?? 0))
      }
      await saveDay(pool, counted, nowMs())
      this.#counted = basis
    } finally {
      const endedMs = performance.now()
      this.#takenMs = endedMs - beganMs
      this.#restsUntilMs = endedMs + REST * (this.#takenMs - QUICK_MS)
    }
  }

  /** Where nothing can be examined, all versions without a finding are counted at once, and get no rows. */
  async #countIn(record: RepositoryRecord, versions: number): Promise<RepositoryCount> {
    const { pool, metadata, advisories } = this.#parts
    const hasSources = metadata.accessAll('advisorySource').length > 0
    const reason = hasSources ? this.#whyUncovered(record) : 'There is no source of advisories'
    const contents = hasSources ? await judgeContents({ ...this.#parts, lists: advisories.known.lists }, record) : []
    const byRank = await renewVersions(pool, record.scope, contents, reason === undefined ? UNEXAMINED : UNEXAMINED + 1)
    if (reason !== undefined) byRank[UNEXAMINED] = Math.max(0, versions - byRank.reduce((sum, count) => sum + count))
    return { scope: record.scope, byRank, reason }
  }

  #whyUncovered(record: RepositoryRecord): string | undefined {
    const { formats, advisories, inventory } = this.#parts
    const { known } = advisories
    // No advisory names an image, so images are judged by the packages inside them.
    const hasImages = formats.some(({ name, images }) => name === record.format && images)
    const coverage = known.advisor(record)?.coverage({ knownAs: [], releases: [] }) ?? known.coverage(record.format)
    return (hasImages ? undefined : coverage.gap?.reason) ?? (inventory.isOn ? undefined : NOT_READING)
  }
}
