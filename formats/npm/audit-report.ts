/** The advisories that the registry knows, in the two forms in which npm's clients read them. */

import type { AuditFinding, RepositoryAudit } from '../../protocol/format/audit.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { rangeText } from '../../protocol/registry/advisories/json.js'
import { hash32 } from '../../protocol/runtime/hash32.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { advisoryUrl, clientSeverity, isAmong } from '../text/audit.js'
import { isObject, type JsonObject } from '../text/json.js'
import type { AuditedPackage } from './audit.reader.js'

export const NPM_SEVERITIES = ['info', 'low', 'moderate', 'high', 'critical']

const LONGEST_PATH = 50
/** A report is written in one piece. */
const REPORT = { findings: 50_000, 'characters in paths': 5_000_000 }

/** The entries of one package in a bulk report. `told`: those of the upstreams, which are not repeated. */
export async function bulkEntries(
  { audit, request }: { audit: RepositoryAudit; request: HttpRequest },
  name: string,
  versions: readonly string[],
  told: readonly unknown[],
): Promise<JsonObject[]> {
  const entries = new Map<string, JsonObject>()
  const seen = new Set<string>()
  for (const version of new Set(versions)) {
    if (pace.isDue) await pace.rest()
    for (const finding of await audit.findings(name, version)) {
      const { advisory } = finding
      if (!seen.has(advisory.id) && !isAmong(advisory, told)) entries.set(advisory.id, entryOf(name, finding, request))
      seen.add(advisory.id)
    }
  }
  return [...entries.values()]
}

/** The report about a whole tree. `told`: the advisories of the upstreams, which are not repeated. */
export async function treeReport(
  { audit, request }: { audit: RepositoryAudit; request: HttpRequest },
  packages: readonly AuditedPackage[],
  told: readonly unknown[],
): Promise<JsonObject> {
  const budget = new Budget('The report of the audit', REPORT)
  const toldAbout = new Map<unknown, unknown[]>()
  for (const one of told.filter(isObject))
    toldAbout.set(one.module_name, [...(toldAbout.get(one.module_name) ?? []), one])
  const advisories = new Map<number, ReturnType<typeof treeEntry>>()
  const actions: JsonObject[] = []
  const counts = Object.fromEntries(NPM_SEVERITIES.map((severity) => [severity, 0]))
  for (const audited of packages) {
    if (pace.isDue) await pace.rest()
    const { name, version, isDev, isOptional } = audited
    if (version === undefined) continue
    for (const finding of await audit.findings(name, version)) {
      if (isAmong(finding.advisory, toldAbout.get(name) ?? [])) continue
      const made = treeEntry(name, finding, request)
      const entry = advisories.get(made.id) ?? made
      advisories.set(entry.id, entry)
      const path = pathOf(audited, packages)
      budget.spend('findings')
      budget.spend('characters in paths', path.length + version.length)
      entry.findings.push({ version, paths: [path] })
      counts[entry.severity] = (counts[entry.severity] ?? 0) + 1
      const resolves = [{ id: entry.id, path, dev: isDev, optional: isOptional, bundled: false }]
      actions.push({ action: 'review', module: name, resolves })
    }
  }
  const devDependencies = packages.filter(({ isDev }) => isDev).length
  const metadata = {
    vulnerabilities: counts,
    dependencies: packages.length - devDependencies,
    devDependencies,
    optionalDependencies: packages.filter(({ isOptional }) => isOptional).length,
    totalDependencies: packages.length,
  }
  return { actions, advisories: Object.fromEntries(advisories), muted: [], metadata }
}

function entryOf(name: string, { advisory, entries }: AuditFinding, request: HttpRequest) {
  const { id, summary, severity, cvss } = advisory
  const mark = severity === 'malware' ? 'Malware: ' : severity === 'unknown' ? 'Not rated: ' : ''
  return {
    // Clients want a number, and people name it in their lists of ignored advisories.
    id: hash32(`${id} ${name}`),
    url: advisoryUrl(advisory, request),
    title: mark + (summary || id),
    severity: clientSeverity(advisory),
    vulnerable_versions: entries.flatMap(({ spans, versions }) => [...spans.map(rangeText), ...versions]).join(' || '),
    cwe: [],
    cvss: { score: cvss?.score ?? 0, vectorString: cvss?.vector ?? null },
  }
}

function treeEntry(name: string, finding: AuditFinding, request: HttpRequest) {
  const { advisory, fixes } = finding
  const ids = [advisory.id, ...advisory.aliases]
  const [fix] = fixes
  const findings: { version: string; paths: string[] }[] = []
  return {
    ...entryOf(name, finding, request),
    module_name: name,
    findings,
    // This range means that there is no fix.
    patched_versions: fix === undefined ? '<0.0.0' : `>=${fix}`,
    recommendation: fix === undefined ? 'No fixed version is known' : `Upgrade to version ${fix} or later`,
    overview: advisory.summary,
    cves: ids.filter((id) => id.startsWith('CVE-')),
    github_advisory_id: ids.find((id) => id.startsWith('GHSA-')) ?? advisory.id,
    created: advisory.published ?? advisory.modified,
    updated: advisory.modified,
  }
}

function pathOf(last: AuditedPackage, packages: readonly AuditedPackage[]): string {
  const names: string[] = []
  for (let one: AuditedPackage | undefined = last; one && names.length < LONGEST_PATH; one = packages[one.via])
    names.unshift(one.name)
  return names.join('>')
}
