/** Lists the versions that may not be used at the moment, such as blocked ones and those of upstreams that are younger than the minimum age. */
import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { RepositoryMember } from '../../../protocol/format/repository.js'
import { judgeOf, type RefusedParts } from '../../../protocol/registry/catalogue/refused.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { refusalJson } from '../../../protocol/rest/api/refusal.js'
import { after, limit, packageName } from '../../../protocol/rest/shapes/page.js'
import { withheldList, type withheldShape } from '../../../protocol/rest/shapes/withheld.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

/** Packages that are read at a time. */
const PAGE = 200
/** After this time the search returns a partial page, and the client continues with the next one. */
const SEARCH_MS = 1_500

export interface WithheldParts {
  metadata: Pick<Metadata, 'listing'>
  formats: readonly Format[]
  catalogue: Pick<RefusedParts, 'recorded'>
  members: (record: RepositoryRecord) => RepositoryMember[]
  nowMs: () => number
}

type Withheld = z.input<typeof withheldShape>

export function withheldEndpoint(parts: WithheldParts) {
  return endpoint({
    name: 'withheld.list',
    method: 'GET',
    path: `${API}/repositories/{key}/withheld`,
    summary:
      'Lists the versions in a local or remote repository that its package rules refuse at the moment, by package. A page can be short, and even empty, before the last one',
    access: { repository: 'audit' },
    query: z.strictObject({ limit, after, package: packageName.optional().meta({ description: 'Default: all' }) }),
    reply: withheldList,
    handle: async ({ repository, query }) => ({
      ...(await search(parts, repository, query)),
      ...gapIn(parts, repository),
    }),
  })
}

/** The packages of an upstream that has indexes over the whole repository, as in Debian and RPM, have no records to search. */
function gapIn({ formats }: WithheldParts, { type, format }: RepositoryRecord): { gap?: string } {
  if (type === 'remote' && formats.some(({ name, upstream }) => name === format && upstream?.listing?.sections))
    return {
      gap: 'This list lacks the packages of which nothing was fetched yet. Ask about one of them with cairn explain',
    }
  const isIndexed = formats.some(({ name, upstream }) => name === format && upstream?.indexSets?.offers)
  return type === 'remote' && isIndexed
    ? { gap: `This list lacks the packages of ${format} upstreams. Ask about one of them with cairn explain` }
    : {}
}

async function search(
  { metadata, formats, catalogue, members, nowMs }: WithheldParts,
  record: RepositoryRecord,
  query: { after?: string | undefined; limit: number; package?: string | undefined },
): Promise<{ items: Withheld[]; next: string | null }> {
  const { repository } = (record.type !== 'virtual' && members(record)[0]) || {}
  if (!repository?.screen) return { items: [], next: null }
  const grammar = formats.find(({ name }) => name === record.format)?.grammar
  const endMs = performance.now() + SEARCH_MS
  const items: Withheld[] = []
  // Only recorded packages are listed. An upstream is asked for nothing but dates that a refusal depends on.
  const all = catalogue.recorded(record)
  if (query.package !== undefined) return { items: await refusedIn(query.package), next: null }
  for (let from = query.after; ;) {
    const packages = await all.packages({
      limit: PAGE,
      withListed: true,
      ...(from === undefined ? {} : { after: from }),
    })
    for (const { name } of packages) {
      from = name
      if (await isConcerned(name)) items.push(...(await refusedIn(name)))
      // The versions of a package stay together, since the next page begins after its name.
      if (items.length >= query.limit || performance.now() > endMs) return { items, next: name }
    }
    if (packages.length < PAGE) return { items, next: null }
  }

  /** A version cannot be newer than the upstream's listing that contains it. */
  async function isConcerned(name: string): Promise<boolean> {
    if (!repository?.screen?.concerns(name)) return false
    const listing = await metadata.listing(record.scope, name)
    return listing === undefined || repository.screen?.concerns(name, nowMs() - Date.parse(listing.at))
  }

  async function refusedIn(name: string, mayAsk = true): Promise<Withheld[]> {
    const refused: Withheld[] = []
    const judge = await judgeOf(repository, name)
    for await (const version of all.versions(name)) {
      const refusal = judge(version)
      if (!refusal) continue
      const lacksDate = refusal.rule === 'cooldown' && version.seenAt !== undefined && version.dateLookup === undefined
      const asking = mayAsk && lacksDate && repository?.upstream?.askDates?.(name)
      if (asking) return asking.then(() => refusedIn(name, false))
      const label = grammar?.version?.(version.meta) ?? version.version
      const published_at = version.publishedAt || null
      // An exception helps only if waiting would, and rules name a revision by the version that it belongs to.
      const onlyWaits = refusal.untilMs !== undefined && !repository?.screen?.judge(version, Number.POSITIVE_INFINITY)
      const exception = onlyWaits ? labelOf(grammar?.release?.(name) ?? { package: name, version: label }) : null
      refused.push({ package: name, version: label, ...refusalJson(refusal), published_at, exception })
    }
    return refused.reverse()
  }
}
