/**
 * The advisories that affect versions held here, and these versions. Everything is counted from the versions that the principal may see. A
 * company's own advisories may name private packages, so an advisory is shown only with packages that the principal could see.
 */
import { z } from 'zod'
import type { Gate } from '../../protocol/access/gate.js'
import { noRepository } from '../../protocol/access/refusal.js'
import { type Advisory, type AffectedPackage, isAtLeast, SEVERITIES } from '../../protocol/advisories/advisory.js'
import { advisoryJson, findingJson, rangeText } from '../../protocol/advisories/json.js'
import { type ApiEndpoint, endpoint } from '../../protocol/api/endpoint.js'
import { pageFrom, pageQuery } from '../../protocol/api/page.js'
import { API } from '../../protocol/api/reads.js'
import {
  advisoryShape,
  affectedVersionList,
  type affectedVersionShape,
  heldAdvisoryList,
  type heldAdvisoryShape,
  severityShape,
} from '../../protocol/api/shapes/advisories.js'
import { RegistryError } from '../../protocol/errors.js'
import type { Format } from '../../protocol/format.js'
import type { Metadata, Principal } from '../../protocol/ports.js'
import type { RepositoryRecord } from '../../protocol/records.js'
import type { RepositoryMember } from '../../protocol/serving/views.js'
import type { Advisories, AffectedVersion } from '../advisories/advisories.js'

export interface AdvisoryParts {
  advisories: Advisories
  metadata: Pick<Metadata, 'repository' | 'repositories'>
  gate: Gate
  formats: readonly Format[]
  members: (record: RepositoryRecord) => RepositoryMember[]
}

const PATH = `${API}/advisories` as const
const PACKAGES_TOLD = 5

export function advisoryEndpoints(parts: AdvisoryParts): ApiEndpoint[] {
  return [
    endpoint({
      name: 'advisories.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists the advisories that affect versions held here, the most severe ones first',
      access: 'anyone',
      query: pageQuery.extend({
        repository: z.string().max(128).optional(),
        severity: severityShape.default('unknown').meta({ description: 'The lowest one' }),
      }),
      reply: heldAdvisoryList,
      handle: async ({ principal, query }) => {
        const held = await tally(new AdvisoryView(parts, principal).affected(query.repository))
        const place = ({ severity, id }: (typeof held)[number]) =>
          `${SEVERITIES.length - SEVERITIES.indexOf(severity)} ${id}`
        const all = held.filter(({ severity }) => isAtLeast(severity, query.severity))
        all.sort((a, b) => (place(a) < place(b) ? -1 : 1))
        const covered = parts.formats.filter(({ name }) => parts.advisories.known.lists.coverage(name) !== 'none')
        return { ...pageFrom(all, place, query), total: all.length, formats: covered.map(({ name }) => name) }
      },
    }),
    endpoint({
      name: 'advisories.get',
      method: 'GET',
      path: `${PATH}/{id}`,
      summary: 'Returns an advisory by its id or an alias, such as a CVE',
      access: 'anyone',
      reply: advisoryShape,
      handle: async ({ principal, params }) => {
        const [advisory, ...others] = new AdvisoryView(parts, principal).withId(params.id)
        return {
          ...advisoryJson(advisory),
          withdrawn_at: advisory.withdrawn ?? null,
          same_as: others.map(({ id }) => id),
          affected: advisory.affected.map(affectedJson),
        }
      },
    }),
    endpoint({
      name: 'advisories.versions',
      method: 'GET',
      path: `${PATH}/{id}/versions`,
      summary: 'Lists the versions held here that an advisory affects, or may affect',
      access: 'anyone',
      query: pageQuery,
      reply: affectedVersionList,
      handle: async ({ principal, params, query }) => {
        const view = new AdvisoryView(parts, principal)
        const all: z.input<typeof affectedVersionShape>[] = []
        for await (const one of view.affected(undefined, view.withId(params.id))) all.push(...versionJson(one))
        const place = (one: (typeof all)[number]) => `${one.repository} ${one.package} ${one.version}`
        all.sort((a, b) => (place(a) < place(b) ? -1 : 1))
        return pageFrom(all, place, query)
      },
    }),
  ]
}

/** Advisories and affected versions as far as a principal may see them. */
class AdvisoryView {
  readonly #parts: AdvisoryParts
  readonly #principal: Principal

  constructor(parts: AdvisoryParts, principal: Principal) {
    this.#parts = parts
    this.#principal = principal
  }

  /** Throws `missing`. */
  withId(id: string): [Advisory, ...Advisory[]] {
    const { advisories, gate } = this.#parts
    const repositories = this.#repositories()
    const sees = ({ format, name }: AffectedPackage) =>
      repositories.some((record) => record.format === format && this.#seesPackage(record, name) === true)
    const seen = (advisory: Advisory) => {
      const affected = advisory.affected.filter(sees)
      return affected.length > 0 ? { ...advisory, affected } : []
    }
    const [first, ...others] = gate.mayAudit(this.#principal)
      ? advisories.withId(id)
      : advisories.withId(id).flatMap(seen)
    if (!first) throw new RegistryError('missing', `There is no advisory ${id} that you may see`)
    return [first, ...others]
  }

  /** `key`: only in this repository, or in its members. Throws `missing`. */
  async *affected(key: string | undefined, of?: readonly Advisory[]): AsyncIterable<AffectedVersion> {
    const { advisories, gate } = this.#parts
    for await (const one of advisories.affected(this.#repositories(key), of))
      if (this.#seesPackage(one.repository, one.package) ?? gate.mayLook(this.#principal, one.repository, one.path))
        yield one
  }

  #repositories(key?: string): RepositoryRecord[] {
    const { metadata, gate, members } = this.#parts
    const sees = (record: RepositoryRecord) => gate.sees(this.#principal, record)
    if (key === undefined) return metadata.repositories().filter((record) => record.type !== 'virtual' && sees(record))
    const named = metadata.repository(key)
    if (!named || !sees(named)) throw noRepository(key)
    return members(named).flatMap(({ record }) => (sees(record) ? record : []))
  }

  /** undefined: that depends on the file. */
  #seesPackage(record: RepositoryRecord, name: string): boolean | undefined {
    const { formats, gate } = this.#parts
    const { path } = formats.find((format) => format.name === record.format)?.grammar ?? {}
    return gate.mayLookBelow(this.#principal, record, (path ? path(name) : name) ?? '')
  }
}

async function tally(versions: AsyncIterable<AffectedVersion>): Promise<z.input<typeof heldAdvisoryShape>[]> {
  const byId = new Map<string, z.input<typeof heldAdvisoryShape>>()
  for await (const { package: name, findings } of versions)
    for (const { advisory, isCertain, blocks } of findings) {
      const held = byId.get(advisory.id) ?? {
        ...advisoryJson(advisory),
        packages: [],
        versions: 0,
        blocked: 0,
        undecided: 0,
      }
      byId.set(advisory.id, held)
      held[isCertain ? 'versions' : 'undecided']++
      if (blocks) held.blocked++
      if (held.packages.length < PACKAGES_TOLD && !held.packages.includes(name)) held.packages.push(name)
    }
  return [...byId.values()]
}

function affectedJson({ format, name, release, spans, versions, isPartial }: AffectedPackage) {
  return {
    format,
    package: name,
    release: release ?? null,
    ranges: spans.map(rangeText),
    versions,
    is_partial: isPartial === true,
  }
}

/** Where several advisories have the alias, the one that blocks counts, or else the most severe one. */
function versionJson({ repository, package: name, version, findings, fixes }: AffectedVersion) {
  const finding = findings.find(({ blocks }) => blocks) ?? findings.find(({ isCertain }) => isCertain) ?? findings[0]
  if (!finding) return []
  const place = { repository: repository.key, format: repository.format, package: name, version }
  return [{ ...place, ...findingJson(finding, fixes(finding.advisory)) }]
}
