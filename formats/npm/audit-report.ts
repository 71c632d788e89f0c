/** The advisories that the registry knows, in the two forms in which npm's clients read them. */
import type { AuditFinding, RepositoryAudit } from '../../protocol/advisories/audit.js'
import { rangeText } from '../../protocol/advisories/json.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { hash32 } from '../../protocol/runtime/hash32.js'
import { advisoryUrl, clientSeverity, isAmong } from '../text/audit.js'
import { isObject, type JsonObject, own } from '../text/json.js'

export const NPM_SEVERITIES = ['info', 'low', 'moderate', 'high', 'critical']

/** A package in the tree that a client sends. */
interface TreeNode {
  name: string
  value: JsonObject
  /** The node in whose `dependencies` it stands, and the first one that requires it. */
  holder: TreeNode | undefined
  user?: TreeNode | undefined
}

const LONGEST_PATH = 50

/** The entries of one package in a bulk report. `told`: those of the upstreams, which are not repeated. */
export async function bulkEntries(
  { audit, request }: { audit: RepositoryAudit; request: HttpRequest },
  name: string,
  versions: readonly string[],
  told: readonly unknown[],
): Promise<JsonObject[]> {
  const entries = new Map<string, JsonObject>()
  for (const version of new Set(versions))
    for (const finding of await audit.findings(name, version))
      if (!isAmong(finding.advisory, told)) entries.set(finding.advisory.id, entryOf(name, finding, request))
  return [...entries.values()]
}

/** The report about a whole tree. `told`: the advisories of the upstreams, which are not repeated. */
export async function treeReport(
  { audit, request }: { audit: RepositoryAudit; request: HttpRequest },
  tree: JsonObject,
  told: readonly unknown[],
): Promise<JsonObject> {
  const nodes = nodesOf(tree)
  const advisories = new Map<number, ReturnType<typeof treeEntry>>()
  const actions: JsonObject[] = []
  const counts = Object.fromEntries(NPM_SEVERITIES.map((severity) => [severity, 0]))
  for (const node of nodes) {
    const { name, value } = node
    const { version, dev } = value
    if (typeof version !== 'string') continue
    for (const finding of await audit.findings(name, version)) {
      if (
        isAmong(
          finding.advisory,
          told.filter((one) => isObject(one) && one.module_name === name),
        )
      )
        continue
      const made = treeEntry(name, finding, request)
      const entry = advisories.get(made.id) ?? made
      advisories.set(entry.id, entry)
      const path = pathOf(node)
      entry.findings.push({ version, paths: [path] })
      counts[entry.severity] = (counts[entry.severity] ?? 0) + 1
      const resolves = [{ id: entry.id, path, dev: dev === true, optional: value.optional === true, bundled: false }]
      actions.push({ action: 'review', module: name, resolves })
    }
  }
  const devDependencies = nodes.filter(({ value }) => value.dev === true).length
  const metadata = {
    vulnerabilities: counts,
    dependencies: nodes.length - devDependencies,
    devDependencies,
    optionalDependencies: nodes.filter(({ value }) => value.optional === true).length,
    totalDependencies: nodes.length,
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

/** All packages of a tree. Clients hoist packages, so the way to one follows `requires` as Node would resolve them. */
function nodesOf(tree: JsonObject): TreeNode[] {
  const root: TreeNode = { name: '', value: tree, holder: undefined }
  const byValue = new Map<unknown, TreeNode>([[tree, root]])
  for (const holder of byValue.values())
    for (const [name, value] of Object.entries(dependenciesOf(holder)))
      if (isObject(value)) byValue.set(value, { name, value, holder })
  const reached = new Set([root])
  for (const user of reached)
    for (const name of Object.keys(isObject(user.value.requires) ? user.value.requires : {})) {
      const node = byValue.get(resolve(user, name))
      if (!node || reached.has(node)) continue
      node.user = user
      reached.add(node)
    }
  return [...byValue.values()].slice(1)
}

function resolve(from: TreeNode, name: string): unknown {
  for (let node: TreeNode | undefined = from; node; node = node.holder) {
    const found = own(dependenciesOf(node), name)
    if (found !== undefined) return found
  }
  return undefined
}

function dependenciesOf({ value }: TreeNode): JsonObject {
  return isObject(value.dependencies) ? value.dependencies : {}
}

function pathOf(last: TreeNode): string {
  const names: string[] = []
  for (
    let node: TreeNode | undefined = last;
    node?.holder && names.length < LONGEST_PATH;
    node = node.user ?? node.holder
  )
    names.unshift(node.name)
  return names.join('>')
}
