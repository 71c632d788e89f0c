/**
 * Commits an entry in the history of a release together with what it describes: the steps in all repositories, and their indexes. The log
 * and every node apply this group atomically. A transfer outside the stages has no entry, so seals apply to it.
 */

import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { ReleaseEntry } from '../../../protocol/contract/records/releases.js'
import { ChangeBatch } from '../../../protocol/stores/metadata/batch.js'
import { changeOf, type GroupLedger, type Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { Overlay } from '../../../protocol/stores/metadata/overlay.js'
import { requiredRows } from '../../../protocol/stores/metadata/reduce.js'
import { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { PostgresRows } from '../../database/postgres/rows.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { Indexer } from '../../packages/index-sets/indexer.js'
import { refused } from './overtaken.js'
import type { RepositoryChange } from './package-change.js'

export interface ReleaseGroupParts {
  metadata: Pick<Metadata, 'head'>
  rows: PostgresRows
  ledger: GroupLedger
  indexer: Pick<Indexer, 'propose'>
  admission: Pick<Admission, 'committed'>
}

export class ReleaseGroup {
  readonly #parts: ReleaseGroupParts
  readonly #changes: readonly RepositoryChange[]
  readonly #at: string
  readonly #proposals: Proposal[]

  constructor(
    parts: ReleaseGroupParts,
    entry: ReleaseEntry | Pick<ReleaseEntry, 'by' | 'at'>,
    changes: readonly RepositoryChange[],
  ) {
    const { by } = entry
    this.#parts = parts
    this.#changes = changes
    this.#at = entry.at
    const history: Proposal[] =
      'id' in entry
        ? [{ scope: FLEET, by, steps: [{ kind: 'access', subject: 'release', id: entry.id, record: entry }] }]
        : []
    this.#proposals = [
      ...history,
      ...changes.flatMap(({ target: { record }, steps, locks }) => [
        ...locks.map((unchanged) => ({ scope: record.scope, by, steps: [], unchanged })),
        { scope: record.scope, by, steps, ...('id' in entry && { isOfRelease: true as const }) },
      ]),
    ]
  }

  /** Throws what the ledger would refuse the group with, such as a quota, a lease or an immutable tag. */
  try(): Promise<void> {
    return this.#parts.ledger.tryGroup(this.#proposals).catch((error: unknown) => refused(error, this.#changes))
  }

  async commit(): Promise<void> {
    await this.#write().catch((error: unknown) => refused(error, this.#changes))
    for (const proposal of this.#proposals)
      if (proposal.steps.length > 0) await this.#parts.admission.committed(proposal)
  }

  async #write(): Promise<void> {
    const { ledger, indexer } = this.#parts
    const commit = (sets: Proposal[]) => ledger.commitGroup([...this.#proposals, ...sets])
    const indexed = this.#changes.filter(({ target, locks }) => target.format.indexSets && locks.length > 0)
    if (indexed.length === 0) return void (await commit([]))
    // After a refusal the indexer must read its repositories again, so refusals that can be foreseen come first.
    await this.try()
    const changed = new Map(
      indexed.map(({ target, locks }) => [target.record.scope, new Set(locks.map((lock) => lock.package))]),
    )
    await indexer.propose(changed, await this.#proposed(changed), commit)
  }

  /** The packages as they will be in these scopes. */
  async #proposed(scopes: ReadonlyMap<string, unknown>): Promise<Metadata> {
    const { rows, metadata } = this.#parts
    const changes = this.#proposals
      .filter(({ scope }) => scopes.has(scope))
      .flatMap((proposal) => proposal.steps.map((step) => changeOf(step, proposal, this.#at)))
      .map((change, i) => ({ change, number: metadata.head.number + 1 + i }))
    const keys = changes.flatMap(({ change }) => requiredRows(change))
    const batch = new ChangeBatch(rows)
    batch.know(keys, (await rows.current(keys)).found)
    batch.accept(await batch.add(changes))
    const writes = new Map(batch.final.map((write) => [write.key.text, write]))
    return MetadataState.ofPackages(
      new Overlay(
        () => rows,
        () => writes,
      ),
      metadata.head,
    )
  }
}
