/**
 * Withholds pending changes whose authors may not make them any more, and those that need such a change: they are not served, not copied
 * to peers and not returned to the primary, and the changes behind them go on. The node judges by its own records, with the primary's
 * rule, so that peers withhold their copies too. A withheld change waits until its author may make it again, or an operator voids it.
 */
import { formats } from '../../formats/index.js'
import type { Step } from '../../protocol/contract/records/changes.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { authorRefusal, lacksToken, nameIn } from '../../protocol/registry/access/lease-author.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { Pending, PendingEntry, WithheldMark } from './pending.js'

export interface WithholdingOptions {
  pending: Pending
  state: MetadataState
  nowMs: () => number
  onAlarm: (sentence: string) => void
}

export class Withholding {
  readonly #options: WithholdingOptions
  /** Decides like the primary's gate: neither this node's settings nor the age of its records count. */
  readonly #gate: Gate
  /** Entries whose token was revoked before it expired. Afterwards, the records cannot tell a revoked token from an expired one. */
  readonly #revoked = new WeakSet<PendingEntry>()
  /** The records by which each entry was last judged. */
  readonly #judged = new WeakMap<PendingEntry, string>()

  constructor(options: WithholdingOptions) {
    const { state, pending } = options
    this.#options = options
    this.#gate = new Gate(state, { verify: async () => false }, { formats })
    state.onChange((change) => {
      if (change.kind !== 'access' || change.subject !== 'token' || change.record) return
      for (const entry of pending.entries)
        if (entry.token?.id === change.id && lacksToken(entry, state, Date.parse(change.at))) this.#revoked.add(entry)
    })
  }

  /** The entries that have not been judged by the current rights. */
  get unjudged(): PendingEntry[] {
    return this.#options.pending.entries.filter((entry) => this.#judged.get(entry) !== this.#basis(entry))
  }

  noteJudged(entry: PendingEntry): void {
    this.#judged.set(entry, this.#basis(entry))
  }

  /** Why this node's records do not let the author make the change; undefined: they do. */
  async refusal(entry: PendingEntry): Promise<WithheldMark | undefined> {
    const { pending, state, nowMs } = this.#options
    const repository = state.scope(entry.scope)
    const wasRevoked = this.#revoked.has(entry) || pending.markOf(entry)?.isTokenRevoked === true
    // The rescue of a restored primary can bring a token back.
    const isTokenRevoked = lacksToken(entry, state, wasRevoked ? Number.NEGATIVE_INFINITY : nowMs())
    const parts = { metadata: state, rows: pending.rows, gate: this.#gate, isTokenRevoked }
    const reason = repository && (await authorRefusal(entry, repository, parts))
    return reason === undefined ? undefined : { reason, isTokenRevoked }
  }

  /** Why an entry cannot take effect on the current rows; undefined: it can. */
  async lacking(entry: PendingEntry): Promise<WithheldMark | undefined> {
    const own = entry.steps.flatMap((step) => (step.kind === 'publish' ? labelOf(step) : []))
    for (const step of entry.steps) {
      if (versionIn(step) === undefined || own.includes(labelOf(step)) || (await this.#row(entry, step))) continue
      return markFor(entry, step, 'a publish of that version is withheld')
    }
    return undefined
  }

  /** Set if somebody has published one of the entry's versions since it was accepted. It must not replace that. */
  async superseded(entry: PendingEntry): Promise<WithheldMark | undefined> {
    for (const step of entry.steps) {
      const row = await this.#row(entry, step)
      if (row && row.publishedAt > entry.at) return markFor(entry, step, 'that version has been published anew')
    }
    return undefined
  }

  /** Stores the mark, unless the entry has it already. True if the entry was not withheld before. */
  async mark(entry: PendingEntry, mark: WithheldMark): Promise<boolean> {
    const { pending, onAlarm } = this.#options
    const before = pending.markOf(entry)
    if (before?.reason === mark.reason && before.isTokenRevoked === mark.isTokenRevoked) return false
    // The primary may have taken the change before its author lost the right.
    if (!pending.entries.includes(entry) || (await pending.isInLog(entry))) return false
    await pending.withhold(entry, mark)
    if (!entry.signed) onAlarm(`A publish under lease ${entry.lease} is withheld: ${mark.reason}`)
    return before === undefined
  }

  #row({ scope }: PendingEntry, step: Step) {
    const version = versionIn(step)
    return version === undefined
      ? undefined
      : this.#options.pending.rows.get(rowKey('version', scope, nameIn(step), version))
  }

  /** A new token does not count as a change of the configuration. */
  #basis({ token }: PendingEntry): string {
    const { state } = this.#options
    return `${state.configured} ${token && state.access('token', token.id) !== undefined}`
  }
}

function versionIn(step: Step): string | undefined {
  if (step.kind === 'publish') return step.manifest.version
  return 'version' in step ? (step.version ?? undefined) : undefined
}

export function labelOf(step: Step): string {
  return `${nameIn(step)} ${versionIn(step)}`.trim()
}

function markFor({ lease, by }: PendingEntry, step: Step, cause: string): WithheldMark {
  const advice = `Repeat it if it is needed, and void it (cairn lease void ${lease} '${nameIn(step)}*' --reason TEXT)`
  return { reason: `The change that ${by} made to ${labelOf(step)} waits, because ${cause}. ${advice}` }
}
