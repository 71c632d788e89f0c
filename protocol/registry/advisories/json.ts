/** Representation of advisories in the REST API. */

import type { Advisory, VersionSpan } from '../../contract/records/advisory.js'
import type { AdvisoryFinding } from './advisor.js'

export function advisoryJson({ id, aliases, summary, severity, cvss, url, published, modified }: Advisory) {
  return {
    id,
    aliases,
    summary,
    severity,
    cvss: cvss ?? null,
    url: url ?? null,
    published_at: published ?? null,
    modified_at: modified,
  }
}

export function findingJson({ isCertain, blocks, exception }: AdvisoryFinding, fixes: string[]) {
  const unblocked = exception ? 'excepted' : isCertain ? 'affected' : 'undecided'
  return { state: blocks ? 'blocked' : unblocked, excepted_until: exception?.until ?? null, fixed_in: fixes } as const
}

/** In the notation of rules, which is also that of npm. */
export function rangeText({ from, fixed, limit, last }: VersionSpan): string {
  const before = fixed ?? limit
  return [from && `>=${from}`, before && `<${before}`, last && `<=${last}`].filter(Boolean).join(' ') || '*'
}
