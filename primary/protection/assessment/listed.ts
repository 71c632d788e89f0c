/** Assesses the entries of a page of versions or of search results, all in one call. */
import type pg from 'pg'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { membersOf, type SingleRepository } from '../../../protocol/format/repository.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { holderOf } from '../../../protocol/registry/catalogue/holder.js'
import { inFull, type ShownVersion, shownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { type CatalogueView, ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import type { ListedFindings, ListedPackage } from '../../../protocol/rest/api/listed-findings.js'
import type { Assess, AssessedVersion } from './assessment.js'
import { briefJson } from './json.js'

export interface ListedParts {
  assess: Assess
  pool: Pick<pg.Pool, 'query'>
  gate: Pick<Gate, 'maySeeMetadataBelow'>
  formats: readonly Format[]
  /** Opens a repository without its rules. */
  recorded: (record: RepositoryRecord) => SingleRepository
}

/** Stored versions of one package that are looked at. */
const MOST_STORED = 1000

export function listedFindings(parts: ListedParts): ListedFindings {
  return {
    async ofVersions(view, versions, reader) {
      const asked: AssessedVersion[] = []
      for (const version of versions) asked.push(await assessedVersion(view, version))
      return (await parts.assess(asked, 'unknown', { reader })).map((one) => briefJson(one))
    },
    async ofPackages(packages, reader) {
      const stored = await storedVersions(parts, packages)
      const found = await Promise.all(packages.map((one, i) => versionInUse(parts, one, stored[i] ?? [], reader)))
      const asked = found.filter((one) => one !== undefined)
      const assessments = await parts.assess(asked, 'unknown', { reader })
      return found.map((one) => {
        const assessment = one && assessments[asked.indexOf(one)]
        return one && assessment && { version: one.shown.version, assessment: briefJson(assessment) }
      })
    },
    async storedVersions({ repository }, name) {
      const holders = membersOf(repository).map(({ record }) => ({ repository: record, name }))
      return new Set((await storedVersions(parts, holders)).flat())
    },
  }
}

export async function assessedVersion(view: CatalogueView, version: ShownVersion): Promise<AssessedVersion> {
  const { record, label } = await inFull(view.repository, version)
  const shown = view.format?.grammar?.release?.(record.package) ?? { package: record.package, version: label }
  return { repository: await holderOf(view, record), record, shown, asked: view.repository.record }
}

async function versionInUse(
  { formats, gate, recorded }: ListedParts,
  { repository, name, version, isAsked }: ListedPackage,
  stored: readonly string[],
  reader: Principal,
): Promise<AssessedVersion | undefined> {
  const format = formats.find((one) => one.name === repository.format)
  if (!format || format.isPlain || repository.type === 'virtual') return undefined
  const { compare, path, release } = format.grammar ?? {}
  const seesAll = gate.maySeeMetadataBelow(reader, repository, (path ? path(name) : name) ?? '') === true
  const isChosen = repository.type === 'remote' && !isAsked && seesAll && !format.parts && !release
  const inUse = isChosen ? stored.toSorted((a, b) => compare?.(a, b) ?? 0).at(-1) : undefined
  const label = inUse ?? version
  const held = recorded(repository).held()
  // Images and charts are recorded under digests. A tag cannot have the plus sign of a chart's version.
  const tagged = format.parts ? await held.tag(name, label.replaceAll('+', '_')).catch(ignoreRefusal) : undefined
  const record = await held.recorded(name, tagged || label).catch(ignoreRefusal)
  if (!record && inUse === undefined) return undefined
  const shown = { package: name, version: record ? shownVersion(format, record, [label]).label : label }
  return { repository, record: record ?? { ...shown, meta: '' }, shown }
}

async function storedVersions(
  { pool }: ListedParts,
  packages: readonly Pick<ListedPackage, 'repository' | 'name'>[],
): Promise<string[][]> {
  if (packages.length === 0) return []
  const { rows } = await pool.query<{ versions: string[] }>(
    `select array(select distinct version from ingredient where scope = s and package = p and kind = 'is' limit $3) as versions
     from unnest($1::text[], $2::text[]) with ordinality as t(s, p, i) order by i`,
    [
      packages.map(({ repository }) => (repository.snapshot?.source ?? repository).scope),
      packages.map(({ name }) => name.replaceAll('\0', '')),
      MOST_STORED,
    ],
  )
  return rows.map(({ versions }) => versions)
}
