/**
 * REST endpoints for the advisories that affect stored versions, and for those versions. All counts include only the versions that the
 * principal may see.
 */
import { z } from 'zod'
import { type Advisory, isAtLeast, SEVERITIES } from '../../../protocol/contract/records/advisory.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { RepositoryMember } from '../../../protocol/format/repository.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import { advisoryJson, findingJson } from '../../../protocol/registry/advisories/json.js'
import { seesPackage, visibleAdvisories } from '../../../protocol/rest/api/advisories.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import type { FindUsedPackages } from '../../../protocol/rest/api/read-options.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  affectedVersionList,
  type affectedVersionShape,
  heldAdvisoryList,
  type heldAdvisoryShape,
  severityShape,
} from '../../../protocol/rest/shapes/advisories.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Advisories, AffectedVersion } from './advisories.js'
import { type FindAffectedContents, outcomeOfList } from './list-outcome.js'

export interface AdvisoryParts {
  advisories: Advisories
  metadata: Pick<Metadata, 'repository' | 'repositories'>
  gate: Gate
  formats: readonly Format[]
  members: (record: RepositoryRecord) => RepositoryMember[]
  findUsedPackages?: FindUsedPackages
  findAffectedContents: FindAffectedContents
}

const PATH = `${API}/advisories` as const
const PACKAGES_TOLD = 5

export function advisoryEndpoints(parts: AdvisoryParts) {
  return [
    endpoint({
      name: 'advisories.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists the advisories that affect versions stored here, the most severe ones first',
      access: 'anyone',
      query: pageQuery.extend({
        repository: z.string().max(128).optional(),
        severity: severityShape.default('unknown').meta({ description: 'The lowest one' }),
        only: z.literal('unrated').optional().meta({ description: 'Only advisories without a severity' }),
      }),
      reply: heldAdvisoryList,
      handle: async ({ principal, query }) => {
        const repositories = visibleRepositories(parts, principal, query.repository)
        const held = await tally(visibleVersions(parts, principal, repositories))
        const place = ({ severity, id }: (typeof held)[number]) =>
          `${SEVERITIES.length - SEVERITIES.indexOf(severity)} ${id}`
        const unrated = held.filter(({ severity }) => severity === 'unknown')
        const least = query.only ? 'unknown' : query.severity
        const all = query.only ? unrated : held.filter(({ severity }) => isAtLeast(severity, least))
        // Malware is recognised without a rating.
        const hidden = least === 'unknown' || least === 'malware' ? 0 : unrated.length
        const answer = await outcomeOfList(parts.advisories.known, parts.formats, {
          repositories,
          least,
          listed: all,
          unrated: hidden,
          inside: (some, counts) => parts.findAffectedContents(principal, some, counts),
        })
        all.sort((a, b) => (place(a) < place(b) ? -1 : 1))
        const covered = parts.formats.filter(
          ({ name }) => !parts.advisories.known.coverage(name, { releases: ['*'] }).gap,
        )
        return {
          ...pageFrom(all, place, query),
          total: all.length,
          formats: covered.map(({ name }) => name),
          unrated: least === 'unknown' ? 0 : unrated.length,
          outcome: answer.outcome,
          gaps: answer.outcome === 'clean' ? [] : [...answer.gaps],
          examined: answer.outcome === 'clean' ? answer.examined : null,
        }
      },
    }),
    endpoint({
      name: 'advisories.versions',
      method: 'GET',
      path: `${PATH}/{id}/versions`,
      summary: 'Lists the versions stored here that an advisory affects, or may affect',
      access: 'anyone',
      query: pageQuery,
      reply: affectedVersionList,
      handle: async ({ principal, params, query }) => {
        const of = await visibleAdvisories({ ...parts, knownAdvisories: parts.advisories.known }, principal, params.id)
        const all: z.input<typeof affectedVersionShape>[] = []
        const repositories = visibleRepositories(parts, principal, undefined)
        for await (const one of visibleVersions(parts, principal, repositories, of)) all.push(...versionJson(one))
        const place = (one: (typeof all)[number]) => `${one.repository} ${one.package} ${one.version}`
        all.sort((a, b) => (place(a) < place(b) ? -1 : 1))
        return pageFrom(all, place, query)
      },
    }),
  ]
}

/** The local and remote repositories that a principal may see. `key`: only this one, or its members. Throws `missing`. */
function visibleRepositories(
  { metadata, gate, members }: AdvisoryParts,
  principal: Principal,
  key: string | undefined,
): RepositoryRecord[] {
  const named = key === undefined ? undefined : metadata.repository(key)
  if (key !== undefined && !(named && gate.sees(principal, named))) throw noRepository(key)
  const all = named ? members(named).map(({ record }) => record) : metadata.repositories()
  return all.filter((record) => record.type !== 'virtual' && gate.sees(principal, record))
}

/** The affected versions in these repositories that a principal may see. */
async function* visibleVersions(
  parts: AdvisoryParts,
  principal: Principal,
  repositories: readonly RepositoryRecord[],
  of?: readonly Advisory[],
): AsyncIterable<AffectedVersion> {
  const { advisories, gate } = parts
  for await (const one of advisories.affected(repositories, of))
    if (
      seesPackage(parts, principal, one.repository, one.package) ??
      gate.maySeeMetadata(principal, one.repository, one.path)
    )
      yield one
}

async function tally(versions: AsyncIterable<AffectedVersion>): Promise<z.input<typeof heldAdvisoryShape>[]> {
  const byId = new Map<string, z.input<typeof heldAdvisoryShape>>()
  for await (const { repository, package: name, version, findings } of versions)
    for (const { advisory, isCertain, blocks } of findings) {
      const held = byId.get(advisory.id) ?? {
        ...advisoryJson(advisory),
        packages: [],
        examples: [],
        versions: 0,
        blocked: 0,
        undecided: 0,
      }
      byId.set(advisory.id, held)
      held[isCertain ? 'versions' : 'undecided']++
      if (blocks) held.blocked++
      if (held.examples.length < PACKAGES_TOLD)
        held.examples.push({ repository: repository.key, package: name, version, is_blocked: blocks })
      if (held.packages.length < PACKAGES_TOLD && !held.packages.includes(name)) held.packages.push(name)
    }
  return [...byId.values()]
}

/** Where several advisories have the alias, the one that blocks counts, or else the most severe one. */
function versionJson({ repository, package: name, version, findings, fixes }: AffectedVersion) {
  const finding = findings.find(({ blocks }) => blocks) ?? findings.find(({ isCertain }) => isCertain) ?? findings[0]
  if (!finding) return []
  const place = { repository: repository.key, format: repository.format, package: name, version }
  return [{ ...place, ...findingJson(finding, fixes(finding.advisory)) }]
}
