/** An advisory as it is stored: the parts of an OSV document that concern the formats of this registry. */

/** From the lowest to the highest. `unknown`: the advisory names none. */
export const SEVERITIES = ['unknown', 'low', 'moderate', 'high', 'critical', 'malware'] as const

export type Severity = (typeof SEVERITIES)[number]

export interface Advisory {
  id: string
  /** Other ids of the same problem, such as its CVE. */
  aliases: string[]
  /** Other ids that lead to it in a search, such as the CVEs that an erratum fixes. An exception for one of them does not cover it. */
  related?: string[]
  /** One line, written by the advisory's author. */
  summary: string
  severity: Severity
  /** The CVSS vector that the severity follows from, and its base score. */
  cvss?: { vector: string; score: number }
  /** An http or https URL with more information. */
  url?: string
  /** ISO 8601. */
  modified: string
  published?: string
  /** ISO 8601. A withdrawn advisory affects nothing. */
  withdrawn?: string
  affected: AffectedPackage[]
}

export interface AffectedPackage {
  format: string
  /** In the format's canonical spelling. */
  name: string
  /** The release of a distribution that the entry is about, as OSV writes it: `Debian:12`. */
  release?: string
  spans: VersionSpan[]
  /** Affected versions that are in none of the spans. */
  versions: string[]
  /** A part of the entry could not be evaluated, so other versions may be affected, too. */
  isPartial?: true
}

/** Consecutive versions. A span without `from` begins with the first version, and one without an end includes all later ones. */
export interface VersionSpan {
  from?: string
  /** The first version after the span. */
  fixed?: string
  /** The last version in the span. */
  last?: string
  /** The span ends before this version, which is not known to be a fix. */
  limit?: string
}

export function isAtLeast(severity: Severity, least: Severity): boolean {
  return SEVERITIES.indexOf(severity) >= SEVERITIES.indexOf(least)
}

/** For sorting: the most severe advisory comes first. */
export function bySeverity(a: Pick<Advisory, 'severity' | 'id'>, b: Pick<Advisory, 'severity' | 'id'>): number {
  return SEVERITIES.indexOf(b.severity) - SEVERITIES.indexOf(a.severity) || (a.id < b.id ? -1 : Number(a.id > b.id))
}

/** Tells packages of all formats apart. `name`: in its canonical spelling. */
export function packageKey(format: string, name: string): string {
  return `${format} ${name}`
}

/** Ids are compared without regard to case. No id has a space, so no package has the same key. */
export function idKey(id: string): string {
  return id.toUpperCase()
}

export function relatedKey(id: string): string {
  return `~${idKey(id)}`
}
