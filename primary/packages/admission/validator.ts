/**
 * Validators decide about a version before anybody can download it. They run at the primary, after the bytes are stored and checked and
 * before the ledger decides. Their supplier enforces deadlines, and chooses the verdict of a validator that is broken or late.
 */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest, VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { ArchiveListing, EntryBeginning } from '../../../protocol/format/archives.js'
import type { VersionFacts } from '../../../protocol/format/facts.js'
import type { Provenance } from '../../../protocol/format/provenance.js'
import type { PackageView } from './package-view.js'

export interface Validator {
  /** The prefix of the validator's messages. */
  readonly name: string
  /**
   * True if no version may be admitted without this validator's answer. Its repositories then grant no leases, since nodes run no
   * validators.
   */
  readonly mustAgree: boolean
  /** True if it lets every version pass, and only notes its verdicts. */
  readonly onlyReports?: boolean
  /** True if it needs the facts that only the files of an upstream tell. Reading them may fetch further files. */
  readonly readsFacts?: boolean
  /** Asked for local and remote repositories. The answer for a record stays the same until `setValidators` is called again. */
  appliesTo(repository: JudgedRepository): boolean
  /** If it throws, the request fails, nothing is recorded, and the next request asks again. */
  validate(candidate: AdmissionCandidate, signal: AbortSignal): Promise<ValidatorVerdict>
  /** Like `validate`, for a stage's condition: no version passes because the validator failed or only reports. Default: `validate`. */
  validateStrictly?: Validator['validate']
  /** Why a version that is admitted already may not get the candidate's tags. Default: it may. */
  refusesTags?(candidate: AdmissionCandidate): Promise<string | undefined>
  /** Runs before the client gets its reply, and may end quarantines (second-look.ts). If it throws, the commit stands. */
  afterCommit?(repository: RepositoryRecord, versions: readonly CommittedVersion[]): Promise<void>
}

/** What decides whether a validator applies. A repository that an import has only planned has these, too. */
export type JudgedRepository = Pick<RepositoryRecord, 'key' | 'format' | 'signatures'>

/** A version that a proposal has changed, with the tags and files that it got. */
export interface CommittedVersion extends VersionKey {
  tags: readonly string[]
  paths: readonly string[]
}

/** `reason`: one sentence for the publisher, or for reviewers. `wait`: like `hold`, but only until the version gets another file. */
export type ValidatorVerdict = { verdict: 'pass' } | { verdict: 'refuse' | 'hold' | 'wait'; reason: string }

/** A version as it will be if it is admitted. A version that gains or changes files is a candidate again, with all its files. */
export interface AdmissionCandidate {
  repository: RepositoryRecord
  format: string
  /** The display name and version. The version is '' in formats without versions, and a digest for images. */
  package: string
  version: string
  /** Tags that are set together with the version. */
  tags: readonly string[]
  /** Name of the principal that publishes; '' for versions of upstreams, and for stored versions. */
  publisher: string
  isFromUpstream: boolean
  /** False while a version that arrives file by file lacks a main file, as a Maven jar without its POM. Its facts may be unknown then. */
  isComplete: boolean
  facts: VersionFacts
  /** These two fields as the records alone tell them, without what was read from the files of an upstream. */
  listed: { isComplete: boolean; facts: VersionFacts }
  /** What attestations say about the files. `path`: the file that one is about. */
  provenance: readonly (Provenance & { path: string })[]
  /** The artifact first. For a version of an upstream: the files that have been fetched so far. */
  files: readonly CandidateFile[]
  /** For Cairn's own validators. Plugins do not get it. */
  records: {
    manifest: Manifest
    /** Its package after the proposal; undefined: as it is recorded. */
    view: PackageView | undefined
    /** The files that nobody could download from this version yet. */
    undecided: readonly RecordedFile[]
  }
  /** The first bytes of a file, at most `most` and at most `MAX_READ_BYTES`. undefined: the candidate has no such file. */
  read(path: string, most: number, signal: AbortSignal): Promise<EntryBeginning | undefined>
  /** undefined: there is no such file, or it is no archive. Throws `invalid` for a broken archive. */
  entries(path: string, signal: AbortSignal): Promise<ArchiveListing | undefined>
  /** Like `read`, for an entry of an archive. Throws `too_large` if the entry lies too far from the start of the archive. */
  readEntry(path: string, entry: string, most: number, signal: AbortSignal): Promise<EntryBeginning | undefined>
}

export interface CandidateFile {
  path: string
  /** In bytes. */
  size: number
  sha256: string
  /** The file arrives with this request. */
  isNew: boolean
}

export const MAX_READ_BYTES = 4 * 1024 * 1024

/** The interface for code that supplies validators. The primary's open repositories offer it as `admission`. */
export interface ValidatorHost {
  /** Replaces all validators except Cairn's own. Call it before the primary listens, and whenever one is added, removed or configured. */
  setValidators(validators: readonly Validator[]): void
  /** The versions that are stored in a local or remote repository, by package name, for trying a validator without effect. */
  storedCandidates(repository: RepositoryRecord): AsyncIterable<AdmissionCandidate>
}
