/** Proofs for many files against one checkpoint. Each log entry is included only once. */

import type { IncludedEntry } from '../../contract/log/proof.js'
import type { Metadata } from '../metadata/metadata.js'

/** Numbers of the two log entries that prove a file. */
export interface ProvingEntries {
  file: number
  repository: number
}

export class ProofBundle {
  /** The newest checkpoint. */
  readonly note: string
  readonly #metadata: Pick<Metadata, 'recordedBy' | 'configuredBy'>
  readonly #prove: (number: number) => Promise<IncludedEntry | undefined>
  readonly #entries = new Map<number, Promise<IncludedEntry | undefined>>()
  /** Total number of characters in the entries so far. */
  size = 0

  constructor(
    note: string,
    metadata: Pick<Metadata, 'recordedBy' | 'configuredBy'>,
    prove: (number: number) => Promise<IncludedEntry | undefined>,
  ) {
    this.note = note
    this.#metadata = metadata
    this.#prove = prove
  }

  /** undefined if the data on this machine is not enough for a proof. */
  async add(scope: string, path: string): Promise<ProvingEntries | undefined> {
    const [file, repository] = [await this.#metadata.recordedBy(scope, path), this.#metadata.configuredBy(scope)]
    if (file === undefined || repository === undefined) return undefined
    const isProved = (await this.#entry(file)) !== undefined && (await this.#entry(repository)) !== undefined
    return isProved ? { file, repository } : undefined
  }

  async entries(): Promise<IncludedEntry[]> {
    return (await Promise.all(this.#entries.values())).filter((entry) => entry !== undefined)
  }

  #entry(number: number): Promise<IncludedEntry | undefined> {
    const known = this.#entries.get(number)
    if (known) return known
    const proved = this.#prove(number).then((entry) => {
      this.size += entry?.body.length ?? 0
      return entry
    })
    this.#entries.set(number, proved)
    return proved
  }
}
