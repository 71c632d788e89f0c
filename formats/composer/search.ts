/** `composer search`, and the list of names for `--only-name`, `composer show --all` and imports. */

import type { AskUpstream } from '../../protocol/format/consult.js'
import { membersOf, type Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { newestOf } from '../../protocol/registry/catalogue/newest.js'
import { matches } from '../../protocol/runtime/glob.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { searchFor, type UpstreamMatches } from '../search/client-search.js'
import { packagesWithin } from '../search/packages.js'
import { fieldsIn, objectsIn } from '../text/facts.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { longJson } from '../text/long-json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import type { IndexSummary } from './index-summary.js'
import { currentVersions } from './metadata.js'
import { askRoot, serviceAddress } from './upstream.js'
import { compareVersions } from './version.js'

const NO_STORE = { 'cache-control': 'no-store' }
const MAX_QUERY = 512
/** Composer reads only one page. */
const SHOWN = 100

export async function search(call: RouteCall<unknown>): Promise<Reply> {
  const [query, type] = [parameterOf(call, 'q'), parameterOf(call, 'type')]
  const words = query.split(/\s+/).filter(Boolean)
  const label = `type=${type.replaceAll('_', '-')}`
  const { here, elsewhere, total } = await searchFor(call, {
    words,
    names: query.match(/[\w./-]+/g) ?? [],
    accepts: ({ labels }) => type === '' || labels.includes(label),
    skip: 0,
    take: SHOWN,
    describe: ({ name }) => describe(call.repository, name),
    askUpstream: (ask) => searchAt(ask, query, type),
    nameOf: ({ name }) => name,
  })
  return json({ results: [...here, ...elsewhere], total }, 200, NO_STORE)
}

/** Lists the packages that are published here. Those of upstreams are found by a search. */
export async function listNames(call: RouteCall<unknown>): Promise<Reply> {
  const globs = [parameterOf(call, 'filter') || '*', `${parameterOf(call, 'vendor') || '*'}/*`]
  const locals = membersOf(call.repository).filter(({ record }) => record.type === 'local')
  const names = new Set<string>()
  for (const member of locals)
    for await (const page of packagesWithin(member, call.allowedPrefixes(), { atOnce: 1000 })) {
      if (pace.isDue) await pace.rest()
      for (const { name, versions } of page)
        if (versions > 0 && globs.every((glob) => matches(glob, name)) && call.may('read', name)) names.add(name)
    }
  return longJson({ packageNames: [...names].sort() }, NO_STORE)
}

function parameterOf({ request }: RouteCall<unknown>, name: string): string {
  return (new URLSearchParams(request.query).get(name) ?? '').slice(0, MAX_QUERY).toLowerCase()
}

async function describe(repository: Repository, name: string): Promise<JsonObject | undefined> {
  const versions = [...(await currentVersions(repository, name))].map(([label, { meta }]) => ({
    label,
    tags: [],
    meta,
  }))
  const newest = newestOf(versions, { compare: compareVersions })
  const { description, abandoned } = fieldsIn(newest?.meta ?? '')
  return newest && { name, description: stringIn(description), abandoned }
}

async function searchAt(ask: AskUpstream, query: string, type: string): Promise<UpstreamMatches | undefined> {
  const root = await askRoot(ask)
  const template = stringIn(root?.fields.search)
  if (root && template === '' && type === '') return namesMatching(root, query)
  const encoded = (text: string) => String(new URLSearchParams({ '': text })).slice(1)
  const path = serviceAddress(template.replace('%query%', encoded(query)).replace('%type%', encoded(type)))
  const answer = path && (await parseAnswer(await ask({ path })))
  if (!isObject(answer) || !Array.isArray(answer.results)) return undefined
  const objects = objectsIn(answer.results)
  return { objects, total: typeof answer.total === 'number' ? answer.total : objects.length }
}

/** Composer itself searches a repository that has no service for it. undefined: packages.json lists no names. */
function namesMatching(root: IndexSummary, query: string): UpstreamMatches | undefined {
  const [names, words] = [[...root.names()], query.trim().split(/\s+/)]
  const found = names.filter((name) => words.some((word) => name.includes(word)))
  const objects = found.slice(0, SHOWN).map((name) => ({ name, description: '' }))
  return names.length > 0 ? { objects, total: found.length } : undefined
}
