/**
 * Lets a node that is new or far behind take a baseline (protocol/contract/log/baseline.ts) instead of replaying the whole log. The baseline
 * consists of blobs that the mesh transfers like any others. The older entries are fetched in the background (log-repair.ts), so that this
 * node can pass them on.
 */

import {
  type BaselinePart,
  type BaselineRow,
  decodeParts,
  decodeRows,
  FAR,
  frontierOf,
  MAX_PARTS_BYTES,
  openPart,
} from '../../protocol/contract/log/baseline.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { GivenRows } from '../replica/given-rows.js'
import type { BaselineStart } from '../replica/records.js'
import type { Replica } from '../replica/replica.js'
import type { LogSource } from './range-fetch.js'

export interface NodeBaselinesOptions {
  fleet: string
  replica: Pick<Replica, 'head' | 'highest' | 'logTime' | 'keys' | 'adopt'>
  /** The primary comes last. */
  sources: () => LogSource[]
  blobs: Pick<Blobs, 'open'>
  /** True if this node may hold the repository. */
  holds: (record: RepositoryRecord) => boolean
  /** Called when the node has continued from a baseline. */
  onAdopted: () => void
  onError: (error: unknown) => void
  /** Minimum number of changes by which the node must be behind. Default 10,000: fewer are replayed in seconds. */
  far?: number
}

export interface OfferedBaseline {
  start: BaselineStart
  /** Fetches the rows. From then on, this node offers the baseline to its peers. `isNeeded`: default: every scope is. */
  rows: (isNeeded?: (scope: string) => boolean) => GivenRows
}

interface FoundBaseline {
  /** The keys are scopes. */
  parts: ReadonlyMap<string, { part: BaselinePart; signed: SignedJson }>
}

const DEADLINE_MS = 10_000
/** A baseline loads about this many times as fast as its entries are replayed. It has the rows of the whole log, also those that a node holds. */
const SPEED_UP = 3

export class NodeBaselines {
  readonly #options: NodeBaselinesOptions
  /** The newest baseline that this node knows. */
  #known: FoundBaseline | undefined

  constructor(options: NodeBaselinesOptions) {
    this.#options = options
  }

  /** Returns a blob of the newest baseline. */
  held(scope: string, digest: Digest): StoredBlob | undefined {
    const blob = this.#known?.parts.get(scope)?.part.blob
    return blob?.digest === digest ? blob : undefined
  }

  /** Returns the parts for a peer that may see these scopes. */
  parts(sees: (scope: string) => boolean): SignedJson[] {
    return [...(this.#known?.parts ?? [])].flatMap(([scope, { signed }]) => (sees(scope) ? [signed] : []))
  }

  /** Continues from a baseline if that is much shorter than replaying the log. If it fails, only the detour is lost. */
  async shorten(signal: AbortSignal): Promise<void> {
    const { replica, onAdopted, onError, far = FAR } = this.#options
    const behind = (replica.highest?.number ?? 0) - replica.head.number
    if (behind < far || (replica.head.number + behind) / behind > SPEED_UP) return
    for await (const { start, rows } of this.offered(signal))
      try {
        // A baseline must save at least half of the way.
        if (start.frontier.size - replica.head.number < behind / 2) continue
        if (await replica.adopt(start, rows())) onAdopted()
        return
      } catch (error) {
        if (signal.aborted) return
        onError(error)
      }
  }

  /** Asks one source after the other for its baseline. The primary is asked first, since it has the newest one. */
  async *offered(signal: AbortSignal, giveWay = () => pace.rest()): AsyncGenerator<OfferedBaseline, void, undefined> {
    for (const source of [...this.#options.sources()].reverse())
      try {
        const found = await this.#ask(source, signal, giveWay)
        const part = found?.parts.get(FLEET)?.part
        if (!found || !part) continue
        const start = { epoch: part.epoch, frontier: frontierOf(part) }
        yield { start, rows: (isNeeded = () => true) => this.#rows(found, isNeeded, signal) }
      } catch (error) {
        if (signal.aborted) return
        this.#options.onError(error)
      }
  }

  async #ask(
    { baseline }: LogSource,
    signal: AbortSignal,
    giveWay: () => Promise<void>,
  ): Promise<FoundBaseline | undefined> {
    if (!baseline) return undefined
    const { fleet, replica } = this.#options
    const keys = replica.keys.at(replica.logTime)
    const answer = await collect(baseline(deadline(DEADLINE_MS, signal)), MAX_PARTS_BYTES)
    const opened: { part: BaselinePart; signed: SignedJson }[] = []
    // Verifying the signatures of thousands of parts takes a second, and clients may be waiting.
    for (const signed of decodeParts(answer)) {
      if (pace.isDue) await giveWay()
      opened.push({ part: openPart(signed, fleet, keys), signed })
    }
    const [first] = opened
    if (opened.some(({ part }) => part.number !== first?.part.number || part.epoch !== first.part.epoch))
      throw new RegistryError('corrupt', 'These parts are not of one baseline')
    return first && { parts: new Map(opened.map((one) => [one.part.scope, one])) }
  }

  /** Rows of the fleet come first, because they say which other parts are needed. */
  async *#rows(
    found: FoundBaseline,
    isNeeded: (scope: string) => boolean,
    signal: AbortSignal,
  ): AsyncGenerator<BaselineRow[]> {
    this.#known = found
    const { parts } = found
    const scopes: string[] = []
    for await (const rows of this.#part(parts, FLEET, signal)) {
      for (const { key, json } of rows) {
        if (!key.startsWith('repository\0')) continue
        const record = JSON.parse(json) as RepositoryRecord
        if (record.type !== 'virtual' && this.#options.holds(record)) scopes.push(record.scope)
      }
      yield rows
    }
    // In the order of their keys, the rows are appended to LevelDB's tables, which then need little rewriting.
    for (const scope of scopes.sort()) if (isNeeded(scope)) yield* this.#part(parts, scope, signal)
  }

  async *#part(parts: FoundBaseline['parts'], scope: string, signal: AbortSignal): AsyncGenerator<BaselineRow[]> {
    const part = parts.get(scope)?.part
    if (!part) throw new RegistryError('missing', `A baseline lacks the part of ${scope}`)
    const bytes = await this.#options.blobs.open(part.blob, scope)
    let count = 0
    for await (const rows of decodeRows(bytes.read(undefined, signal))) {
      if (rows.some(({ key }) => key.split('\0', 2)[1] !== scope))
        throw new RegistryError('corrupt', `The part of ${scope} has rows of another one`)
      count += rows.length
      yield rows
    }
    if (count !== part.rows)
      throw new RegistryError('corrupt', `The part of ${scope} has ${count} rows, not ${part.rows}`)
  }
}
