/** REST endpoints for the assessment of one version, and for its inventory. Whoever may see the version may see both. */
import { z } from 'zod'
import { SEVERITIES } from '../../../protocol/contract/records/advisory.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { refuseStale } from '../../../protocol/registry/access/refusal.js'
import { CatalogueView, ignoreRefusal, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { noPackage } from '../../../protocol/rest/api/packages.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { severityShape } from '../../../protocol/rest/shapes/advisories.js'
import { assessmentShape, inventoryList } from '../../../protocol/rest/shapes/assessment.js'
import { afterNumber, limit, packageName } from '../../../protocol/rest/shapes/page.js'
import type { Assess, AssessedVersion, Assessment, VersionComponent, VersionFinding } from './assessment.js'
import { blocksIn, blocksJson, briefJson, findingsIn, findingsJson } from './json.js'
import { assessedVersion } from './listed.js'

type AssessmentEndpointParts = ViewParts & { assess: Assess }

const MOST_FINDINGS = 1000
const MOST_GAPS = 200
const READ_WITHIN_MS = 20_000

const ofVersion = z.strictObject({
  package: packageName,
  version: z
    .string()
    .regex(/^[^\0]{1,512}$/)
    .optional()
    .meta({ description: 'Or a tag. Default: the newest version' }),
})

export function assessmentEndpoints(parts: AssessmentEndpointParts) {
  return [
    endpoint({
      name: 'assessment.get',
      method: 'GET',
      path: `${API}/repositories/{key}/version/assessment`,
      summary: 'Says whether advisories or blocks affect a version, the packages inside it, or its pinned dependencies',
      access: { repository: 'see' },
      query: ofVersion.extend({
        least: severityShape.default('unknown').meta({
          description: 'Less severe advisories are left out, and unrated ones become gaps. Default: all count',
        }),
        wait: z.enum(['true', 'false']).default('false').meta({
          description: 'For users: reads contents that have not been read yet, for up to 20 seconds',
        }),
      }),
      reply: assessmentShape,
      handle: async ({ repository, principal, query }) => {
        const version = await requireVersion(parts, repository, principal, query)
        const readWithinMs = query.wait === 'true' && principal.user ? READ_WITHIN_MS : undefined
        const assessment = only(await parts.assess([version], query.least, { reader: principal, readWithinMs }))
        return {
          ...briefJson(assessment, MOST_GAPS),
          repository: version.repository.key,
          ...version.shown,
          blocks: blocksJson(assessment).slice(0, MOST_FINDINGS),
          findings: [findingsIn(assessment), assessment.excepted].flatMap(findingsJson).slice(0, MOST_FINDINGS),
        }
      },
    }),
    endpoint({
      name: 'assessment.inventory',
      method: 'GET',
      path: `${API}/repositories/{key}/version/inventory`,
      summary: 'Lists the packages inside a version and its pinned dependencies, the most severely affected ones first',
      access: { repository: 'see' },
      query: ofVersion.extend({
        name: z.string().max(1024).default('').meta({ description: 'A part of the name of a listed package' }),
        after: afterNumber,
        limit,
      }),
      reply: inventoryList,
      handle: async ({ repository, principal, query }) => {
        const version = await requireVersion(parts, repository, principal, query)
        const assessment = only(await parts.assess([version], 'unknown', { reader: principal }))
        const part = query.name.trim().toLowerCase()
        const all = inventoryJson(assessment).filter((one) => one.package.toLowerCase().includes(part))
        const [start, end] = [Number(query.after ?? 0), Number(query.after ?? 0) + query.limit]
        const next = end < all.length ? String(end) : null
        return { items: all.slice(start, end), next, total: all.length, assessment: briefJson(assessment, MOST_GAPS) }
      },
    }),
  ]
}

/** An upstream is asked only if its listing is not here, as when clients have fetched nothing but files. */
async function requireVersion(
  parts: AssessmentEndpointParts,
  repository: RepositoryRecord,
  principal: Principal,
  query: z.output<typeof ofVersion>,
): Promise<AssessedVersion> {
  refuseStale(parts.gate, repository)
  const found =
    (await versionIn(CatalogueView.ofStored(parts, repository, principal), query).catch(ignoreRefusal)) ??
    (await versionIn(CatalogueView.of(parts, repository, principal), query))
  if (!found) throw noPackage(repository, labelOf({ package: query.package, version: query.version ?? '' }))
  return found
}

/** Versions that rules refuse are found, too. */
async function versionIn(view: CatalogueView, query: z.output<typeof ofVersion>): Promise<AssessedVersion | undefined> {
  const name = view.format?.grammar?.name?.(query.package) ?? query.package
  const { version } = query
  const found =
    version === undefined
      ? (await view.knownPackage(name))?.newest
      : ((await view.version(name, version).catch(ignoreRefusal)) ?? (await view.refusedVersion(name, version)))
  return found && assessedVersion(view, found)
}

function only([assessment]: readonly Assessment[]): Assessment {
  if (!assessment) throw new Error('a version got no assessment')
  return assessment
}

function inventoryJson(assessment: Assessment): z.input<typeof inventoryList>['items'] {
  const byComponent = new Map<VersionComponent, VersionFinding[]>()
  for (const finding of [...findingsIn(assessment), ...assessment.excepted])
    byComponent.set(finding.component, [...(byComponent.get(finding.component) ?? []), finding])
  const blocked = new Set(blocksIn(assessment).map(({ component }) => component))
  const items = assessment.components
    .filter(({ relation }) => relation !== 'itself')
    .map((component) => ({
      format: component.format,
      package: component.package,
      version: component.version,
      relation: component.relation,
      path: component.path ?? null,
      through: component.through ?? null,
      platform: component.platform ?? null,
      is_certain: !component.isUncertain,
      is_blocked: blocked.has(component),
      advisories: (byComponent.get(component) ?? []).map(({ advisory: { id, severity }, exception }) => ({
        id,
        severity,
        is_excepted: exception !== undefined,
      })),
    }))
  type Item = (typeof items)[number]
  const weight = ({ is_blocked, advisories: [worst] }: Item) =>
    is_blocked ? SEVERITIES.length : worst ? SEVERITIES.indexOf(worst.severity) : -1
  const place = (one: Item) => `${one.package} ${one.version} ${one.platform} ${one.path}`
  return items.sort((a, b) => weight(b) - weight(a) || (place(a) < place(b) ? -1 : 1))
}
