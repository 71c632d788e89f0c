/** Representation of advisories in the REST API. */
import type { AdvisoryFinding } from './advisor.js'
import type { Advisory, VersionSpan } from './advisory.js'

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

/** Completes the sentence "The source covers …", from the field `coverage` of a source. */
export function coverageInWords(coverage: readonly Record<string, unknown>[]): string {
  const words = coverage.flatMap(({ ecosystem, covers, is_declared }) => {
    const notes = [covers !== 'all' && `only ${covers}`, is_declared && 'declared'].filter(Boolean)
    return covers === 'none' ? [] : `${ecosystem}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`
  })
  return words.join(', ') || 'no whole ecosystem'
}
