/**
 * Lets a node's clients find their own changes, and those of upstreams, in the next index. The first read after a change asks the primary to
 * finish the build that is due, and waits until its result has arrived here. Readers share that question. It is asked once for each change,
 * whatever comes of it, and not at all while the node is cut off.
 */
import { z } from 'zod'
import type { Position } from '../../protocol/contract/records/changes.js'
import { isIndexSet } from '../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Format } from '../../protocol/format/format.js'
import { withNestedMembers } from '../../protocol/registry/kinds/nested.js'
import { type IndexProgress, indexPatience } from '../../protocol/registry/serving/index-progress.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { Pulse } from '../../protocol/runtime/pulse.js'
import { changedPackage } from '../../protocol/stores/metadata/reduce.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { PrimaryLink } from '../link/link.js'

export interface LinkIndexProgressParts {
  state: Pick<MetadataState, 'scope' | 'repository' | 'onChange' | 'onTouched'>
  formats: readonly Format[]
  link: Pick<PrimaryLink, 'json' | 'reachable'>
  reached: (position: Position, timeoutMs: number) => Promise<boolean>
  /** Changes under leases that are not in the log yet. */
  pending: { readonly entries: readonly { scope: string; lease: string; number: number }[] }
}

interface IndexQuestion {
  /** The newest change that the answer covers. */
  noted: number
  answer: Promise<boolean>
  isAnswered: boolean
}

const REPOSITORIES = 10_000
/** The index with a change that is older has arrived with the log, or is not worth waiting for. */
const RECENT_MS = 60_000
/** Time for the question and its answer to travel. */
const TRAVEL_MS = 1000
/** Longest wait while changes under a lease return to the primary one after another. */
const RETURN_MS = 25_000
const answerShape = z.object({ listed: z.boolean(), epoch: z.number(), number: z.number() })

export class LinkIndexProgress implements IndexProgress {
  readonly #parts: LinkIndexProgressParts
  readonly #indexedFormats: ReadonlySet<string>
  /** Counts changes in repositories with index sets. */
  #noted = 0
  /** The count at the newest change, by scope. */
  readonly #changed = lru<number>(REPOSITORIES, RECENT_MS)
  /** The newest question, by scope. */
  readonly #asked = lru<IndexQuestion>(REPOSITORIES)
  readonly #touched = new Pulse()

  constructor(parts: LinkIndexProgressParts) {
    this.#parts = parts
    this.#indexedFormats = new Set(parts.formats.flatMap(({ name, indexSets }) => (indexSets ? [name] : [])))
    parts.state.onChange((change) => {
      const name = changedPackage(change)
      if (change.kind === 'repository' && change.record) this.#note(change.record.scope)
      // Builds follow the index sets of remote repositories, and the packages of all others.
      else if (name !== undefined && isIndexSet(name) === this.#isRemote(change.scope)) this.#note(change.scope)
    })
    parts.state.onTouched((scope) => {
      if (!this.#isRemote(scope)) this.#note(scope)
      this.#touched.beat()
    })
  }

  isBehind(record: RepositoryRecord): boolean {
    const noted = this.#newestIn(record)
    if (noted === 0 || !this.#parts.link.reachable) return false
    const asked = this.#asked.get(record.scope)
    return !asked?.isAnswered || asked.noted < noted
  }

  listed(record: RepositoryRecord): Promise<boolean> {
    const before = this.#asked.get(record.scope)
    if (before && before.noted >= this.#newestIn(record)) return before.answer
    const answer = this.#ask(record).finally(() => {
      question.isAnswered = true
    })
    const question = { noted: this.#noted, answer, isAnswered: false }
    this.#asked.set(record.scope, question)
    return answer
  }

  #note(scope: string): void {
    const record = this.#parts.state.scope(scope)
    if (record && this.#indexedFormats.has(record.format)) this.#changed.set(scope, ++this.#noted)
  }

  #isRemote(scope: string): boolean {
    return this.#parts.state.scope(scope)?.type === 'remote'
  }

  /** 0: nothing has changed recently. */
  #newestIn(record: RepositoryRecord): number {
    return this.#scopesOf(record).reduce((newest, scope) => Math.max(newest, this.#changed.get(scope) ?? 0), 0)
  }

  #scopesOf(record: RepositoryRecord): string[] {
    // A remote repository passes on its upstream's indexes, so nothing is built for it.
    if (record.type === 'remote') return []
    return withNestedMembers(record, (key) => this.#parts.state.repository(key)).map(({ scope }) => scope)
  }

  async #ask(record: RepositoryRecord): Promise<boolean> {
    const { link, reached } = this.#parts
    const patienceMs = indexPatience(record, Date.now())
    if (!(await this.#returned(this.#scopesOf(record), patienceMs))) return false
    try {
      const path = `/fleet/v1/indexes?${new URLSearchParams({ scope: record.scope })}`
      const { listed, ...position } = answerShape.parse(
        await link.json('GET', path, undefined, deadline(patienceMs + TRAVEL_MS)),
      )
      return (await reached(position, patienceMs)) && listed
    } catch (error) {
      // A primary of the previous version does not know the question. Its next index arrives with the log.
      return error instanceof RegistryError && error.kind === 'missing'
    }
  }

  /** Waits until the primary has the changes that are pending in the scopes now. False: they make no progress, or are too many. */
  async #returned(scopes: readonly string[], patienceMs: number): Promise<boolean> {
    const { pending, link } = this.#parts
    const own = pending.entries.filter(({ scope }) => scopes.includes(scope))
    const last = new Map(own.map(({ lease, number }) => [lease, number]))
    const count = () => pending.entries.filter(({ lease, number }) => number <= (last.get(lease) ?? 0)).length
    const endMs = performance.now() + RETURN_MS
    let [before, stalledMs] = [Number.POSITIVE_INFINITY, 0]
    for (let left = count(); left > 0; left = count()) {
      if (left < before) [before, stalledMs] = [left, performance.now() + patienceMs]
      const timeoutMs = Math.min(endMs, stalledMs) - performance.now()
      if (timeoutMs <= 0 || !link.reachable) return false
      await this.#touched.next({ timeoutMs })
    }
    return true
  }
}
