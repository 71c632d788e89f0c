/** The signers that a repository's versions need. Only the primary verifies; nodes see its decisions as reviews. */

export interface SignaturePolicy {
  /** `report`: verdicts are stored, and every version is admitted. */
  mode: 'enforce' | 'report'
  /** Only an attestation of the build counts, not a plain signature. */
  needsProvenance: boolean
  /** A signature by any one of these signers is enough. */
  signers: TrustedSigner[]
  /** Globs for the names of packages that need no signature. */
  exempt: string[]
}

/** Either `issuer` or `key` is set. A signature must fit all fields. */
export interface TrustedSigner {
  /** A glob for the packages that it may sign; undefined: all. */
  packages?: string | undefined
  /** Patterns for the identity provider, the source repository and the workflow or person (primary/protection/signatures/pattern.ts). */
  issuer?: string | undefined
  source?: string | undefined
  builder?: string | undefined
  /** Public keys in PEM or in OpenPGP's armour, or the certificates of authorities in PEM. */
  key?: string | undefined
  /** With authorities: parts of the distinguished name that the signer's certificate must have, or '*'. */
  subject?: string | undefined
}

/** The authorities and logs of Sigstore that the registry trusts. An access record, which nodes store without reading it. */
export interface TrustRootRecord {
  id: 'sigstore'
  /** The text of trusted_root.json. */
  document: string
  /** ISO 8601. */
  at: string
  by: string
}
