/** Describes a source for administrators: what it covers, and what they should do about it. */
import type { z } from 'zod'
import { type AdvisorySourceRecord, LIST_REVISION } from '../../../protocol/contract/records/advisories.js'
import type { AdvisedFormat } from '../../../protocol/registry/advisories/affects.js'
import { coveredBy } from '../../../protocol/registry/advisories/archives.js'
import { isStale, STALE_DAYS } from '../../../protocol/registry/advisories/coverage.js'
import type { sourceCoverageShape } from '../../../protocol/rest/shapes/advisories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

type SourceCoverage = z.input<typeof sourceCoverageShape>

/** Includes what an administrator has denied. */
export function coverageJson(source: AdvisorySourceRecord): SourceCoverage {
  const { list, declared = {} } = source
  const covered = list ? coveredBy(source, list) : undefined
  return [...new Set([...(covered?.keys() ?? []), ...Object.keys(declared)])].sort().map((ecosystem) => ({
    ecosystem,
    covers: declared[ecosystem] ?? covered?.get(ecosystem)?.covers ?? 'none',
    is_declared: Object.hasOwn(declared, ecosystem),
  }))
}

/** Says why a source gives less than it could; undefined: it does not. */
export function sourceWarning(source: AdvisorySourceRecord, nowMs: number): string | undefined {
  if (isStale(source, nowMs))
    return `It has not been updated for more than ${STALE_DAYS} days, so it still blocks, but no longer shows that a package is clean`
  if (!source.list || (source.list.revision ?? 0) >= LIST_REVISION) return undefined
  const remedy = source.url === undefined ? 'Import its files again' : 'The next update adds them'
  return `An earlier version of Cairn imported it, without related ids, ratings of errata, advisories of Alpine and some malware. ${remedy}`
}

/** The names under which coverage is kept: those of formats, and those that OSV has for distributions. */
function ecosystemsIn({ name, advisories }: AdvisedFormat): readonly string[] {
  return advisories?.distribution ? advisories.ecosystems : advisories ? [name] : []
}

/** Finds an ecosystem by its name in any case. Throws `invalid`. */
export function ecosystemNamed(typed: string, formats: readonly AdvisedFormat[]): string {
  const all = formats.flatMap(ecosystemsIn)
  const found = all.find((one) => one.toLowerCase() === typed.toLowerCase())
  if (found !== undefined) return found
  throw new RegistryError('invalid', `There is no ecosystem named ${typed}; choose from ${all.join(', ')}`)
}
