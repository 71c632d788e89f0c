/**
 * Runs a format's reader over one file of a layer: counts every item against the layer's budget, and lets requests be served in between.
 * Only one layer at a time may have large files in memory.
 */

import type {
  BeforeUnpacking,
  InstalledItems,
  InstalledPackage,
  ReportGap,
} from '../../../protocol/format/installed.js'
import { detached } from '../../../protocol/runtime/detached.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { type ReservedTurn, SerialQueue } from '../../../protocol/runtime/turn.js'
import { type ImageBudget, refuseSpent, TEXT, textCostOf } from './image-budget.js'

export interface LayerFile {
  path: string
  /** The place inside the archive at `path`, with `!/` behind each further archive. */
  inner?: string
  format: string
  packages: InstalledPackage[]
  /** The licences from notice files (`InstalledFile.isNotice`). */
  notices?: InstalledPackage[]
  /** Describes the part that could not be read (`ReportGap`). */
  gap?: string
  /** A limit is the reason for the gap. */
  isOverLimit?: true
}

/** The place of a file, such as `shop.war!/WEB-INF/lib/logs.jar`. */
export function placeOf({ path, inner }: LayerFile): string {
  return inner === undefined ? path : `${path}!/${inner}`
}

export type ReadItems = (report: ReportGap, beforeUnpacking: BeforeUnpacking) => InstalledItems

/** A longer string cannot be a real name. */
const LONGEST = 400
const LARGE_BYTES = 16 * 1024 * 1024
const largeFiles = new SerialQueue()

/** Always call `close` at the end. */
export class LayerFileReader {
  readonly #budget: ImageBudget
  readonly #signal: AbortSignal
  /** Set while this layer has the turn for large files, or waits for it. */
  #turn: ReservedTurn | undefined
  #isClosed = false

  constructor(budget: ImageBudget, signal: AbortSignal) {
    this.#budget = budget
    this.#signal = signal
  }

  /** undefined: there is nothing to say about the file. Throws `too_large` if the layer's budget is used up. */
  async read(path: string, format: string, read: ReadItems): Promise<LayerFile | undefined> {
    const file: LayerFile = { path, format, packages: [] }
    const report: ReportGap = (how, cause) => {
      if (cause === 'limit' && !file.isOverLimit) Object.assign(file, { gap: how, isOverLimit: true })
      file.gap ??= how
    }
    try {
      await this.#take(
        read(report, (bytes) => this.#beforeUnpacking(bytes)),
        file,
        report,
      )
    } catch (error) {
      this.#signal.throwIfAborted()
      refuseSpent(this.#budget)
      file.packages = []
      if (error instanceof RegistryError && error.kind === 'too_large')
        report(`is over a limit: ${error.message}`, 'limit')
      else report('is damaged')
    }
    if (pace.isDue) await this.#rest()
    if (file.packages.length === 0 && file.gap === undefined) return undefined
    this.#budget.spend(TEXT, textCostOf(path) + textCostOf(file.gap ?? ''))
    return { ...file, path: detached(path) }
  }

  /** Counts a file again that is listed under a second path. */
  count({ packages }: LayerFile): void {
    this.#budget.spend('packages', packages.length)
    for (const one of packages) this.#budget.spend(TEXT, textCostOf(one))
  }

  /** Waits for the turn if a file of this size needs it, and gives the turn up if not. */
  async keepMemoryFor(bytes: number): Promise<void> {
    if (bytes <= LARGE_BYTES || this.#isClosed) {
      this.#turn?.end()
      this.#turn = undefined
      return
    }
    this.#turn ??= largeFiles.reserve()
    await this.#turn.begun
  }

  close(): void {
    this.#isClosed = true
    this.#turn?.end()
  }

  async #take(items: InstalledItems, file: LayerFile, report: ReportGap): Promise<void> {
    const take = (found: InstalledPackage | undefined) => {
      this.#budget.spend('entries')
      if (!found) return
      const { package: name, version, meta = '' } = found
      if (name === '' || name.length + version.length > 2 * LONGEST || meta.length > 10 * LONGEST)
        return report('has a package whose name is empty or too long')
      const kept = detached(shortened(found))
      this.#budget.spend('packages')
      this.#budget.spend(TEXT, textCostOf(kept))
      file.packages.push(kept)
    }
    // An `await` for each item would make a long database take several times as long.
    if (Symbol.iterator in items)
      for (const found of items) {
        take(found)
        if (pace.isDue) await this.#rest()
      }
    else
      for await (const found of items) {
        take(found)
        if (pace.isDue) await this.#rest()
      }
  }

  async #beforeUnpacking(bytes: number): Promise<void> {
    this.#budget.spend('nested bytes', bytes)
    if (bytes > LARGE_BYTES) await this.keepMemoryFor(bytes)
  }

  async #rest(): Promise<void> {
    await pace.rest()
    this.#signal.throwIfAborted()
  }
}

function shortened(found: InstalledPackage): InstalledPackage {
  const licences = [...new Set(found.licences?.map((one) => one.slice(0, LONGEST).trim()))].filter(Boolean).slice(0, 50)
  const [supplier, architecture] = [found.supplier, found.architecture].map((text) => text?.slice(0, LONGEST))
  return { ...found, licences, supplier, architecture }
}
