/**
 * Evidence that the primary signed contradictory statements, kept with both notes in `contradiction.json`, where people can inspect it too.
 */
import { join } from 'node:path'
import { type Contradiction, contradictionShape } from '../../protocol/contract/log/contradiction.js'
import type { Disk } from '../disk/disk.js'
import { machineDisk } from '../disk/machine-disk.js'

const NAME = 'contradiction.json'

export class Evidence {
  readonly #path: string
  readonly #disk: Disk
  #found: Contradiction | undefined

  private constructor(path: string, disk: Disk, found: Contradiction | undefined) {
    this.#path = path
    this.#disk = disk
    this.#found = found
  }

  static async open(dir: string, disk = machineDisk): Promise<Evidence> {
    const path = join(dir, NAME)
    const text = await disk.read(path)
    return new Evidence(path, disk, text === undefined ? undefined : contradictionShape.parse(JSON.parse(text)))
  }

  get found(): Contradiction | undefined {
    return this.#found
  }

  /** The operator has begun a new epoch since: the contradiction no longer counts, but stays available for inspection. */
  async settle(): Promise<void> {
    if (!this.#found) return
    await this.#disk.move(this.#path, `${this.#path}.settled`)
    this.#found = undefined
  }

  /** Keeps only the first contradiction. */
  async keep(found: Contradiction): Promise<void> {
    this.#found ??= found
    await this.#disk.replace(this.#path, `${JSON.stringify(this.#found, null, 2)}\n`)
  }
}
