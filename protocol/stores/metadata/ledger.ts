/**
 * The only way to write metadata: a proposal of steps for one scope, which the log accepts as a whole or refuses with a sentence.
 *
 * A publish, from beginning to end:
 *
 * 1. The request finds its repository and route, and the gate checks the principal (protocol/registry/serving/registry.ts).
 * 2. The format reads the body, and streams its files into the content store (formats/npm/publish.ts). They are hashed in one pass, and are
 *    durable before anything names them. On a disk, small files that arrive together share one sync (protocol/stores/disk/writing.ts).
 * 3. The format checks what it has read, and commits steps. If the principal is denied some paths of the repository, the steps are
 *    checked against those (protocol/registry/access/denied-files.ts). They become a proposal (protocol/registry/kinds/hosted.ts).
 * 4. Admission asks the repository's validators, which may refuse the version. If they or the repository's rules quarantine it, the mark
 *    goes into the same proposal, so no machine has the files without it. Where a repository has no validators and has never quarantined
 *    a version, the proposal passes unchanged (primary/packages/admission/admission.ts).
 * 5. The ledger decides by reduce.ts about proposals that arrive together in one batch, with rows in memory where possible
 *    (primary/database/postgres/ledger.ts).
 * 6. One statement appends log entries and rows. Only then does the client get its reply, with a notice if the version is quarantined.
 * 7. The client does not wait for the log to be signed and sent to nodes. That happens about 20 ms later, or up to 200 ms while many
 *    packages arrive (primary/database/log/signer.ts, primary/fleet/feed.ts).
 *
 * A node forwards a publish to the primary as it came. It replies once it has applied the change itself, or after ten seconds with a
 * warning (node/pushes/forward.ts). A name on lease is the exception: the node that has the lease is its ledger, and returns the proposal
 * to the primary later (node/lease/leasing.ts).
 */

import type { Change, ImportOrigin, LeasedProposal, Position, Step } from '../../contract/records/changes.js'
import type { VersionKey } from '../../contract/records/packages.js'
import type { TokenRecord } from '../../contract/records/people.js'

export interface Proposal {
  scope: string
  steps: Step[]
  /** Name of the principal. */
  by: string
  /** The token that authenticated the principal. */
  token?: Pick<TokenRecord, 'id' | 'expiresAt'>
  /** The `buildStep` of the principal. */
  buildStep?: string | undefined
  /** Optimistic lock: the proposal is refused with `conflict` unless the package's newest change is still `last`. */
  unchanged?: { package: string; last: number }
  /** Versions that the steps rely on. The proposal is refused with `missing` unless all of them exist. */
  present?: readonly VersionKey[]
  /** Allows overwriting paths although the repository does not: for files that change at the upstream. */
  redeploy?: boolean
  /**
   * The proposal was accepted by a node under its lease, at the time `at` (ISO 8601). Refused with `conflict` and code `returned` if the
   * log already has it.
   */
  returned?: LeasedProposal & { at: string }
  imported?: ImportOrigin
  /** The proposal is a part of a promotion or a rollback, which alone may write in a sealed stage. */
  isOfRelease?: true
  /** Called after the commit, with the reason, if a version of the proposal is quarantined. */
  onQuarantined?: ((sentence: string) => void) | undefined
}

export interface Ledger {
  /** The proposal is durable when this returns. Returns the position of the last step. */
  commit(proposal: Proposal): Promise<Position>
  /**
   * Number of bytes that the visible files of all given scopes occupy, for quotas. Bytes that several files of one scope share may count for
   * each of them, unless `recount` was called.
   */
  usage(...scopes: string[]): Promise<number>
  /** Makes the next figures of `usage` exact. Absent if they always are, or cannot be. */
  recount?(): Promise<void>
}

/** The primary's ledger, which can also change several scopes at once. */
export interface GroupLedger {
  /**
   * Accepts all proposals or none, at consecutive places of the log and with one time. Nodes apply them in one step (log/groups.ts). Each
   * proposal is judged by the result of those before it. Returns the position of the last step.
   */
  commitGroup(proposals: readonly Proposal[]): Promise<Position>
  /** Throws what `commitGroup` would, and writes nothing. */
  tryGroup(proposals: readonly Proposal[]): Promise<void>
}

/** A step as the log records it. `now` is used unless a node accepted the step earlier under a lease. */
export function changeOf(step: Step, { scope, by, returned, imported }: Proposal, now: string): Change {
  if (imported) return { ...step, scope, at: now, by, imported }
  if (!returned) return { ...step, scope, at: now, by }
  const { id, number, at } = returned
  return { ...step, scope, at, by, lease: { id, number } }
}
