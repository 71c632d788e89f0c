/**
 * One advisory, and the advisories of one version. Nodes answer these too, also for versions that are blocked. A company's own advisories may
 * name private packages, so an advisory is shown only with the packages that the principal could see in some repository, or that
 * a version which the principal may see contains or needs.
 */

import { z } from 'zod'
import { type Advisory, type AffectedPackage, idKey, packageKey } from '../../contract/records/advisory.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { refuseStale } from '../../registry/access/refusal.js'
import { subjectOf } from '../../registry/advisories/affects.js'
import { advisoryJson, findingJson, rangeText } from '../../registry/advisories/json.js'
import type { KnownAdvisories } from '../../registry/advisories/known.js'
import { answeringFor } from '../../registry/catalogue/refused.js'
import { CatalogueView, ignoreRefusal, type ViewParts } from '../../registry/catalogue/view.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { advisoryShape, versionAdvisoryList } from '../shapes/advisories.js'
import { endpoint } from './endpoint.js'
import { noPackage } from './packages.js'
import type { FindUsedPackages } from './read-options.js'

export interface AdvisoryReadParts extends Pick<ViewParts, 'gate' | 'formats'> {
  metadata: Pick<Metadata, 'repositories'>
  knownAdvisories?: KnownAdvisories
  /** Only at the primary. */
  findUsedPackages?: FindUsedPackages
}

export function advisoryReads(parts: AdvisoryReadParts & ViewParts) {
  return [advisoryEndpoint(parts), versionAdvisoriesEndpoint(parts)]
}

/** The advisories with an id or alias, and those that refer to it. Throws `missing`. */
export async function visibleAdvisories(
  parts: AdvisoryReadParts,
  principal: Principal,
  id: string,
): Promise<[Advisory, ...Advisory[]]> {
  const [first, ...others] = await narrowedAdvisories(
    parts,
    principal,
    parts.knownAdvisories?.lists.withAnyId(id) ?? [],
  )
  if (!first) throw new RegistryError('missing', `There is no advisory ${id} that you may see`)
  return [first, ...others]
}

/** Leaves out the packages whose names the principal may not learn, and the advisories that have no others. */
export async function narrowedAdvisories(
  parts: AdvisoryReadParts,
  principal: Principal,
  all: Advisory[],
): Promise<Advisory[]> {
  const { gate, metadata, formats } = parts
  if (gate.mayAudit(principal)) return all
  const repositories = metadata.repositories()
  const seesImages = () =>
    repositories.some(
      (record) => formats.some((one) => one.name === record.format && one.images) && gate.sees(principal, record),
    )
  // No repository has the packages of an ecosystem that is found only in images, so none of them is private.
  const sees = ({ format, name }: AffectedPackage) =>
    formats.some((one) => one.name === format)
      ? repositories.some((record) => record.format === format && seesPackage(parts, principal, record, name) === true)
      : seesImages()
  const narrowed = (keeps: (one: AffectedPackage) => boolean) =>
    all.flatMap((advisory) => {
      const affected = advisory.affected.filter(keeps)
      return affected.length > 0 ? { ...advisory, affected } : []
    })
  const hidden = narrowed((one) => !sees(one))
  const used = hidden.length > 0 ? await parts.findUsedPackages?.(principal, hidden) : undefined
  return narrowed((one) => used?.has(packageKey(one.format, one.name)) || sees(one))
}

/** undefined: that depends on the file. */
export function seesPackage(
  { gate, formats }: Pick<ViewParts, 'gate' | 'formats'>,
  principal: Principal,
  record: RepositoryRecord,
  name: string,
): boolean | undefined {
  const { path } = formats.find((format) => format.name === record.format)?.grammar ?? {}
  return gate.maySeeMetadataBelow(principal, record, (path ? path(name) : name) ?? '')
}

function advisoryEndpoint(parts: AdvisoryReadParts) {
  return endpoint({
    name: 'advisories.get',
    method: 'GET',
    path: '/api/v1/advisories/{id}',
    summary: 'Returns an advisory by its id, an alias such as a CVE, or an id that it refers to',
    access: 'anyone',
    reply: advisoryShape,
    handle: async ({ principal, params }) => {
      const [advisory, ...others] = await visibleAdvisories(parts, principal, params.id)
      const isSame = ({ id, aliases }: Advisory) => [id, ...aliases].some((one) => idKey(one) === idKey(params.id))
      return {
        ...advisoryJson(advisory),
        withdrawn_at: advisory.withdrawn ?? null,
        same_as: others.filter(isSame).map(({ id }) => id),
        related: advisory.related ?? [],
        referred_to_by: others.filter((other) => !isSame(other)).map(({ id }) => id),
        affected: advisory.affected.map(({ format, name, release, spans, versions, isPartial }) => ({
          format,
          package: name,
          release: release ?? null,
          ranges: spans.map(rangeText),
          versions,
          is_partial: isPartial === true,
        })),
      }
    },
  })
}

function versionAdvisoriesEndpoint(parts: AdvisoryReadParts & ViewParts) {
  return endpoint({
    name: 'version_advisories.list',
    method: 'GET',
    path: '/api/v1/repositories/{key}/version/advisories',
    summary: 'Lists the advisories that affect a version, the most severe one first',
    access: { repository: 'see' },
    query: z.strictObject({ package: z.string().min(1).max(1024), version: z.string().max(512).default('') }),
    reply: versionAdvisoryList,
    handle: async ({ repository, principal, query }) => {
      const { gate, knownAdvisories: known } = parts
      const general = known?.advisor(repository)
      if (!known || !general) return { is_checked: false, items: [] }
      refuseStale(gate, repository)
      const view = CatalogueView.ofStored(parts, repository, principal)
      const { grammar } = view.format ?? {}
      const name = grammar?.name?.(query.package) ?? query.package
      const usable = await view.version(name, query.version).catch(ignoreRefusal)
      const shown = usable ?? (await view.refusedVersion(name, query.version))
      if (!shown) throw noPackage(repository, `${name}@${query.version}`)
      const members = await answeringFor(view, name)
      const having = await Promise.all(members.map((member) => member.recorded(name, shown.record.version)))
      const holder = members.find((_, i) => having[i]) ?? members[0]
      const advisor = (holder && known.advisor(holder.record)) ?? general
      const named = grammar?.release?.(name) ?? { package: name, version: shown.label }
      const subject = subjectOf(advisor.format, { ...named, meta: shown.record.meta })
      const items = advisor.findingsOn(named.package, subject).map((finding) => ({
        ...advisoryJson(finding.advisory),
        ...findingJson(finding, advisor.fixes(finding.advisory, subject)),
      }))
      return { is_checked: !advisor.coverage(subject).gap, items }
    },
  })
}
