/**
 * What the log says about advisories. These are access records, which older nodes store without reading them. The list of a source is also
 * recorded as a listing of the fleet, so that it is backed up, kept and sent to nodes like any other blob.
 */

import type { Severity } from './advisory.js'
import type { StoredBlob } from './files.js'
import type { NoteStep } from './note-step.js'

export interface AdvisoryRecords {
  advisorySource: AdvisorySourceRecord
  advisoryPolicy: AdvisoryPolicyRecord
  advisoryException: AdvisoryExceptionRecord
}

export interface AdvisorySourceRecord {
  /** The name that an administrator gave it. */
  id: string
  /** undefined: the source consists of uploaded files. */
  url?: string
  /** undefined: nothing was imported yet. */
  list?: ImportedList
  /** ISO 8601: when the list was last found to be the one at the URL. It is renewed once a day. */
  confirmed?: string
  /** What an administrator says that the source covers, by ecosystem. */
  declared?: Record<string, CoveredTopics>
}

export const COVERED_TOPICS = ['all', 'vulnerabilities', 'malware', 'none'] as const

export type CoveredTopics = (typeof COVERED_TOPICS)[number]

/** A delivery that is taken to have all advisories of an ecosystem. */
export interface EcosystemArchive {
  covers: Exclude<CoveredTopics, 'none'>
  /** ISO 8601: when it was imported. */
  at: string
  /** ISO 8601: when its newest advisory was modified. */
  newest?: string
  /** The releases of a distribution that it covers, as OSV writes them. Default: all. */
  releases?: string[]
}

/** Raise it whenever an import keeps more of a document than before. Sources with a URL are then read again. */
export const LIST_REVISION = 1

export interface ImportedList {
  /** An `AdvisoryTable`. */
  blob: StoredBlob
  /** ISO 8601: when the list last changed. */
  at: string
  counts: AdvisoryCounts
  /** Whether a zip file was imported. Earlier versions of Cairn take that for coverage. */
  hasArchive: boolean
  /** The keys are ecosystems: the name of a format, or that of a distribution in OSV. Lists of earlier versions of Cairn lack it. */
  archives?: Record<string, EcosystemArchive>
  /** The `LIST_REVISION` with which most of the advisories were imported. Default: 0. */
  revision?: number
}

export interface AdvisoryCounts {
  /** Without the withdrawn ones. */
  advisories: number
  malware: number
  withdrawn: number
  /** Advisories with a part that cannot be evaluated. */
  partial: number
  /** Advisories that name a package of each format. */
  named: Record<string, number>
  /**
   * The number of advisories that name packages of only one format, for each format. The archive of one ecosystem also contains advisories
   * that it shares with others, and these do not show that the other ecosystems are covered.
   */
  exclusive: Record<string, number>
}

export const BLOCKING_SEVERITIES = ['low', 'moderate', 'high', 'critical', 'malware'] as const satisfies Severity[]

export interface AdvisoryPolicyRecord {
  id: 'policy'
  /** Advisories of this severity or a higher one block the versions that they affect. */
  blockFrom: (typeof BLOCKING_SEVERITIES)[number]
  /**
   * Globs for the names of the organisation's own packages. In local repositories, malware advisories about all their versions are ignored.
   */
  ownNames: string[]
  /** Globs for the releases of the distribution that a repository holds, by its key. */
  releases: Record<string, string[]>
}

export const DEFAULT_POLICY: AdvisoryPolicyRecord = { id: 'policy', blockFrom: 'malware', ownNames: [], releases: {} }

/** For some time, an advisory blocks nothing, or nothing in one package or repository. It is still shown and reported in audits. */
export interface AdvisoryExceptionRecord {
  id: string
  /** The id of the advisory, and its aliases when the exception was made. */
  advisories: string[]
  /** A glob. */
  package?: string
  /** The key of a local or remote repository. */
  repository?: string
  /** The repository's scope at that time, since another repository may get the key. Exceptions from older versions of Cairn lack it. */
  scope?: string
  /** The name of the user who is responsible for the exception. */
  owner: string
  reason: string
  /** ISO 8601. */
  until: string
  createdAt: string
  createdBy: string
}

/** Tells readers of the log that versions in the step's repository have become affected. */
export interface FindingsStep extends NoteStep<'finding'> {
  findings: AffectedNote[]
}

export interface AffectedNote {
  /** The display names of the package and the version. */
  package: string
  version: string
  /** The most severe one first. */
  advisories: { id: string; severity: Severity; summary: string }[]
  isBlocked: boolean
  /** The affected package that the version needs or contains. Absent: the version itself is affected. */
  through?: string
}
