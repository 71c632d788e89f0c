/** The nodes of a fleet, and the leases under which they publish while they are cut off. */

/** A node of the fleet. Peers trust its certificate until this record is `revoked`. */
export interface NodeRecord {
  id: string
  name: string
  /** libp2p peer id in text form; '' for ephemeral nodes. */
  peer: string
  /** Ed25519 public key, base64url of the 32 raw bytes; '' for ephemeral nodes. */
  publicKey: string
  /** The record is a join key for many short-lived nodes. Each of them is known only by its certificate and has no record. */
  ephemeral?: true
  /** Globs for the keys of the repositories that the node may hold. */
  repositories: string[]
  /** The node cosigns checkpoints. A cosignature says only that the node saw the checkpoint. */
  witness?: boolean
  revoked: boolean
  createdAt: string
}

/**
 * Gives one node the exclusive right to publish certain names in a repository, even while it is cut off. The names stay closed to
 * everybody else until the lease is closed. The node stops at `until` by signed time, minus the allowed clock drift.
 */
export interface LeaseRecord {
  id: string
  /** Id of the node that holds the lease. */
  node: string
  /** Scope of the repository. */
  scope: string
  /** Prefixes of the package names that are leased; '' means every name. */
  prefixes: string[]
  /** ISO 8601. */
  createdAt: string
  /** ISO 8601. An operator who ends the lease moves this to the current time. */
  until: string
  /** ISO 8601. The latest end that the node was told. The node may go on until then if it has not heard of an earlier end. */
  promised: string
  /** Number of peers that must have a proposal on disk before the node acknowledges it; undefined: none. */
  copies?: number
  /** Set after the node was removed: the primary still wants the proposals that peers have copies of. */
  recovery?: { at: string; by: string }
  /** Names whose unreturned proposals an operator gave up. */
  voided?: VoidedPrefix[]
  /** The node has returned all its proposals, or an operator gave up the rest. */
  closed?: { at: string; by: string }
}

export interface VoidedPrefix {
  /** Prefix of the package names. */
  prefix: string
  reason: string
  /** ISO 8601. */
  at: string
  by: string
}

/** The primary had signed a time in the future, and has set its time back (log/signed-time.ts). */
export interface ClockCorrectionRecord {
  /** Always 'correction': a newer correction replaces the one before. */
  id: 'correction'
  /** The time in the last checkpoint before the correction, and the real time of the correction. Both ISO 8601. */
  signed: string
  real: string
}
