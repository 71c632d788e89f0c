/** The way of a worker's proposals to the one ledger, for tasks that change records. */
import type { Position } from '../../../protocol/contract/records/changes.js'
import type { Ledger, Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Remote } from './channel.js'

export interface LedgerAsks {
  commit(proposal: Omit<Proposal, 'onQuarantined'>): Promise<Position>
  usage(scopes: string[]): Promise<number>
}

export function ledgerAnswers(ledger: Ledger): LedgerAsks {
  return { commit: (proposal) => ledger.commit(proposal), usage: (scopes) => ledger.usage(...scopes) }
}

export function ledgerOf(primary: Remote<LedgerAsks>): Ledger {
  return {
    commit: ({ onQuarantined: _, ...proposal }) => primary.commit(proposal),
    usage: (...scopes) => primary.usage(scopes),
  }
}
