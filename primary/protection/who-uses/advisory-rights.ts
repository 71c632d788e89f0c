/**
 * How much of an advisory a principal may learn. A company's own advisories may name private packages, so those names stay hidden, unless a
 * version that the principal may see contains or needs the package.
 */
import type { Advisory } from '../../../protocol/contract/records/advisory.js'
import type { FindUsedPackages } from '../../../protocol/rest/api/read-options.js'
import { packagesAffectedBy } from './affected-packages.js'
import { type UseReport, type UseReportParts, visibleTo } from './report.js'
import { findUses } from './uses.js'

const MOST_USES = 1_000

export function usedPackagesIn(parts: UseReportParts): FindUsedPackages {
  return async (principal, advisories) => {
    const question = { packages: packagesAffectedBy(advisories, parts.formats), advisories }
    const { containing, dependents } = await findUses(parts, question, visibleTo(parts, principal), MOST_USES)
    return new Set([...containing, ...dependents].map(({ affected }) => affected.key))
  }
}

/** Removes the summaries and the names of packages that are not among the `visible` advisories. */
export function withoutHiddenAdvisories(report: UseReport, visible: readonly Advisory[]): UseReport {
  const ids = new Set(visible.map(({ id }) => id))
  const names = new Set(visible.flatMap(({ affected }) => affected.map(({ name }) => name)))
  const { advisories, block_reach: reach } = report
  return {
    ...report,
    advisories: advisories.map((one) => (ids.has(one.id) ? one : { ...one, summary: '' })),
    ...(reach && {
      block_reach: { ...reach, every_version_of: reach.every_version_of.filter((name) => names.has(name)) },
    }),
  }
}
