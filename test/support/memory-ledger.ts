/** Rows and a ledger in memory: the reference implementation that other stores are compared with, also used by tests. */

import type { Change, Position } from '../../protocol/contract/records/changes.js'
import {
  compareKeys,
  isInScan,
  type RowKey,
  type RowScan,
  type Rows,
  type RowWrite,
  type Table,
  type Tables,
} from '../../protocol/contract/records/rows.js'
import { addedBytes, ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import {
  checkQuota,
  overwriteRulesOf,
  quotasOf,
  refuseIfAbsent,
  refuseIfChanged,
  refuseIfLeased,
  stepsToLog,
} from '../../protocol/stores/metadata/conditions.js'
import { changeOf, type Ledger, type Proposal } from '../../protocol/stores/metadata/ledger.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'

export class MemoryRows implements Rows {
  readonly #values = new Map<string, RowWrite>()

  async get<T extends Table>(key: RowKey<T>): Promise<Tables[T] | undefined> {
    return structuredClone(this.#values.get(key.text)?.value) as Tables[T] | undefined
  }

  async *scan<T extends Table>(
    table: T,
    scope: string,
    scan: RowScan,
  ): AsyncIterable<{ key: RowKey<T>; value: Tables[T] }> {
    const keys = [...this.#values.values()].filter(
      ({ key }) => key.table === table && key.scope === scope && isInScan(key, scan),
    )
    keys.sort((a, b) => compareKeys(a.key, b.key))
    for (const { key, value } of keys) yield structuredClone({ key, value }) as { key: RowKey<T>; value: Tables[T] }
  }

  write(writes: RowWrite[]): void {
    for (const write of writes) {
      if (write.value === undefined) this.#values.delete(write.key.text)
      else this.#values.set(write.key.text, structuredClone(write))
    }
  }
}

export class MemoryLedger implements Ledger {
  readonly log: { number: number; change: Change }[] = []
  readonly state: MetadataState
  readonly rows: MemoryRows
  readonly #used = new Map<string, number>()
  readonly #now: () => string
  #turn: Promise<unknown> = Promise.resolve()

  private constructor(rows: MemoryRows, state: MetadataState, now: () => string) {
    this.rows = rows
    this.state = state
    this.#now = now
  }

  static async open(now: () => string = () => new Date().toISOString()): Promise<MemoryLedger> {
    const rows = new MemoryRows()
    return new MemoryLedger(rows, await MetadataState.open(rows, { epoch: 1, number: 0 }), now)
  }

  async usage(...scopes: string[]): Promise<number> {
    return scopes.reduce((sum, scope) => sum + (this.#used.get(scope) ?? 0), 0)
  }

  commit(proposal: Proposal): Promise<Position> {
    const done = this.#turn.then(() => this.#commit(proposal))
    this.#turn = done.catch(() => undefined)
    return done
  }

  async #commit(proposal: Proposal): Promise<Position> {
    const { number } = this.state.head
    const batch = new ChangeBatch(this.rows)
    const steps = await stepsToLog(proposal, batch, this.rows)
    const group = steps.map((step, i) => ({
      number: number + 1 + i,
      change: changeOf(step, proposal, this.#now()),
    }))
    await checkUnchanged(proposal, this.state)
    await refuseIfAbsent(proposal, batch)
    await refuseIfLeased(proposal, group, this.state, batch)
    const repository = this.state.scope(proposal.scope)
    const writes = await batch.add(group, overwriteRulesOf(proposal, repository))
    const grows = await addedBytes(writes, batch)
    for (const { quota, scopes, whose } of proposal.returned ? [] : quotasOf(repository, this.state))
      checkQuota(quota, (await this.usage(...scopes)) + grows, grows, whose)
    this.rows.write(writes)
    this.#used.set(proposal.scope, (await this.usage(proposal.scope)) + grows)
    this.log.push(...group)
    this.state.note(group, { epoch: this.state.head.epoch, number: number + group.length })
    return this.state.head
  }
}

async function checkUnchanged(proposal: Proposal, state: MetadataState): Promise<void> {
  if (!proposal.unchanged) return
  const last = await state.stamp(proposal.scope, proposal.unchanged.package)
  refuseIfChanged(proposal.unchanged, last)
}
