import type { Ledger } from '../../protocol/stores/metadata/ledger.js'

/** Runs `write` after the next writer has decided on its steps, and before they are committed. */
export function overtakeNextCommit(ledger: Ledger, write: () => Promise<unknown>): void {
  const commit = ledger.commit.bind(ledger)
  ledger.commit = async (proposal) => {
    ledger.commit = commit
    await write()
    return commit(proposal)
  }
}
