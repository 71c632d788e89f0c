/** The keys and the encrypted data from which a lost primary is rebuilt. */

/** Public halves of the operator's recovery key (recovery/key.ts), base64url of 32 raw bytes each. */
export interface RecoveryRecord {
  /** Always 'key': a fleet has one recovery key. */
  id: 'key'
  /** Ed25519 key that signs the beginning of an epoch. */
  signing: string
  /** X25519 key that data for the operator is encrypted to. */
  sealing: string
  /** Signature of the previous recovery key over both halves, base64url; undefined for the first key. */
  endorsement?: string
  createdAt: string
}

/** Replaces the key that signs the log. */
export interface SuccessionRecord {
  /** The old key, base64url of 32 raw bytes. Each key has one successor. */
  id: string
  /** A note that both keys signed (log/keys.ts). */
  note: string
}

/** Data that the primary would lose together with its disk and database, encrypted to the recovery key (recovery/sealed.ts). */
export interface EscrowRecord {
  /** `keys`, or a kind of data and its owner, such as `user/alice`. */
  id: string
  /** base64. */
  sealed: string
  /** ISO 8601. */
  at: string
}
