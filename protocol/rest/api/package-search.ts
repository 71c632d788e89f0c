/** REST endpoints that search packages in all repositories that the principal may see, and list the dependents of a package. */

import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { formatMissingError } from '../../format/format.js'
import { ownFormatName } from '../../format/own-name.js'
import { refuseStale } from '../../registry/access/refusal.js'
import { looksLikeAdvisoryId } from '../../registry/advisories/advisory-id.js'
import { type PackageHit, PackageSearch } from '../../registry/catalogue/candidates.js'
import { CountedSearch, SearchCounts } from '../../registry/catalogue/counts.js'
import { unknownEntry } from '../../registry/catalogue/entry.js'
import { parseQuery } from '../../registry/catalogue/query.js'
import { searchDependents, searchPackages } from '../../registry/catalogue/search.js'
import { SearchedRepositories } from '../../registry/catalogue/searched.js'
import { CatalogueView } from '../../registry/catalogue/view.js'
import { after, limit } from '../shapes/page.js'
import { dependentList, foundPackageList, type searchCountsShape } from '../shapes/search.js'
import { endpoint } from './endpoint.js'
import type { ReadOptions } from './read-options.js'
import { refusalJson } from './refusal.js'
import { searchArtifacts } from './search.js'

const key = z.string().max(64).optional()

export function packageSearchEndpoints(reads: ReadOptions) {
  return [
    endpoint({
      name: 'search.packages',
      method: 'GET',
      path: '/api/v1/search/packages',
      summary: 'Packages that match a search, the best first',
      access: 'anyone',
      query: z.strictObject({
        q: z.string().max(1024).default(''),
        format: key,
        repository: key,
        licence: z.string().max(100).optional().meta({ description: 'Exactly as `counts` names it' }),
        sort: z.enum(['best', 'newest']).default('best'),
        counts: z.enum(['true', 'false']).default('false').meta({ description: 'Also count everything that is found' }),
        assess: z.enum(['true', 'false']).default('false').meta({ description: 'Adds what advisories say' }),
        after,
        limit,
      }),
      reply: foundPackageList,
      handle: async ({ query, principal }) => {
        const parsed = parseQuery(query.q)
        const repositories = searched(reads, principal, query)
        const { records } = repositories
        const find = async (isComplete: boolean) => {
          const search = new PackageSearch(reads, principal, { repositories, query: parsed, licence: query.licence })
          const counted = new CountedSearch(search)
          const page =
            parsed.checksum === undefined
              ? await searchPackages(query.counts === 'true' ? counted : search, query)
              : await byChecksum(reads, principal, parsed.checksum, query)
          return { ...page, counted, isComplete }
        }
        const wasCurrent = reads.catalogue.isCurrent(records)
        const first = await find(reads.catalogue.isComplete)
        // Somebody always publishes in a large registry, so only a search that would say "nothing" waits for the newest changes.
        const { found, next, counted, isComplete } =
          wasCurrent || first.found.length > 0 ? first : await find(await reads.catalogue.catchUp(records))
        const count = async () => {
          const isAll = next === null && query.after === undefined && found.length < query.limit
          if (!isAll && parsed.checksum === undefined) return counted.counts()
          return Object.assign(SearchCounts.of(found), { isExact: isAll })
        }
        const isAsked = parsed.version !== undefined || parsed.checksum !== undefined || parsed.file !== undefined
        const listed = found.map(({ record, entry }) => ({
          repository: record,
          name: entry.name,
          version: entry.version,
          isAsked,
        }))
        const assessed = query.assess === 'true' ? await reads.listedFindings?.ofPackages(listed, principal) : undefined
        const notice = advisoryNotice(query.q)
        const staged = new Set(reads.metadata.accessAll('stage').flatMap(({ repositories }) => repositories))
        return {
          items: found.map(({ record, entry, match, path = null, isOffered = false, refusal }, i) => ({
            repository: record.key,
            format: record.format,
            package: entry.name,
            title: entry.written ?? entry.name,
            version: entry.version,
            description: entry.description || null,
            licence: entry.licence || null,
            published_at: entry.published || null,
            matched: match.reason,
            path,
            refusal: refusal ? refusalJson(refusal) : null,
            held: !isOffered,
            ...(assessed?.[i] && { assessed: assessed[i] }),
            ...(record.type === 'local' && staged.has(record.key) && { is_staged: true }),
          })),
          next,
          is_complete: isComplete && notice === undefined,
          ...(notice !== undefined && { notice }),
          ...(query.counts === 'true' && { counts: countsJson(await count()) }),
        }
      },
    }),
    endpoint({
      name: 'search.dependents',
      method: 'GET',
      path: '/api/v1/search/dependents',
      summary: 'Packages whose newest version depends on a package',
      access: 'anyone',
      query: z.strictObject({ format: z.string().max(64), package: z.string().min(1).max(1024), after, limit }),
      reply: dependentList,
      handle: async ({ query, principal }) => {
        const format = ownFormatName(reads.formats, query.format)
        const name = reads.formats.find((one) => one.name === format)?.grammar?.name?.(query.package)
        const { records } = searched(reads, principal, query)
        const { found, next } = await searchDependents(reads, principal, records, name ?? query.package, query)
        return {
          items: found.map(({ record, name: by, version, range }) => ({
            repository: record.key,
            format: record.format,
            package: by,
            version,
            range,
          })),
          next,
        }
      },
    }),
  ]
}

/** An empty list must not look like an all-clear to somebody who searches for a CVE. */
function advisoryNotice(q: string): string | undefined {
  const id = q.split(/\s+/).find(looksLikeAdvisoryId)
  if (id === undefined) return undefined
  const path = `/api/v1/who-uses?q=${encodeURIComponent(id)}`
  return `This search does not look at advisories. For the packages that ${id} affects, run "cairn who-uses ${id}", or ask the primary for ${path}`
}

function countsJson(counts: SearchCounts): z.output<typeof searchCountsShape> {
  return {
    total: counts.total,
    is_exact: counts.isExact,
    format: counts.by('format'),
    repository: counts.by('repository'),
    licence: counts.by('licence'),
  }
}

interface SearchPlace {
  format?: string | undefined
  repository?: string | undefined
}

function searched(reads: ReadOptions, principal: Principal, place: SearchPlace): SearchedRepositories {
  const find = () => repositoriesToSearch(reads, principal, place)
  if (place.repository !== undefined) return new SearchedRepositories(reads, principal, find())
  return reads.catalogue.searched.get(reads, principal, JSON.stringify([place.format]), find)
}

/** The repositories to search. A virtual one stands for its members. Those of formats that this machine lacks are skipped. */
function repositoriesToSearch(
  { metadata, gate, members, formats }: ReadOptions,
  principal: Principal,
  { format: given, repository }: SearchPlace,
): RepositoryRecord[] {
  const format = ownFormatName(formats, given)
  const named = repository === undefined ? undefined : metadata.repository(repository)
  if (repository !== undefined && (!named || !gate.sees(principal, named))) return []
  if (named) refuseStale(gate, named)
  const isKnown = (record: RepositoryRecord) => formats.some(({ name }) => name === record.format)
  if (named && !isKnown(named)) throw formatMissingError(named)
  // Snapshots would repeat every package of their sources.
  const isSearched = (record: RepositoryRecord) =>
    isKnown(record) && (!record.snapshot || record.snapshot.source.isDeleted)
  const records = named ? members(named).map(({ record }) => record) : metadata.repositories().filter(isSearched)
  return records.filter(
    (record) =>
      record.type !== 'virtual' && (format ?? record.format) === record.format && gate.sees(principal, record),
  )
}

/** Finds files by their checksum, and returns the versions that they belong to. */
async function byChecksum(
  reads: ReadOptions,
  principal: Principal,
  checksum: string,
  { repository, after, limit }: { repository?: string | undefined; after?: string | undefined; limit: number },
): Promise<{ found: PackageHit[]; next: string | null }> {
  const { found, next } = await searchArtifacts(reads, principal, { checksum, repository, after, limit })
  const hits = found.map(async ({ key, file }): Promise<PackageHit | undefined> => {
    const record = reads.metadata.repository(key)
    if (!record) return undefined
    const view = CatalogueView.ofStored(reads, record, principal)
    const name = view.format?.parts?.packageOf(file.package) ?? file.package
    const version = name === file.package ? await view.version(name, file.version) : undefined
    const entry = { ...unknownEntry(name), version: version?.label ?? '', published: file.publishedAt }
    return { record, entry, match: { rank: 0, reason: 'checksum' }, path: file.path }
  })
  return { found: (await Promise.all(hits)).filter((hit) => hit !== undefined), next }
}
