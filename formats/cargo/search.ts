/** GET /api/v1/crates?q&per_page&page: searches names, descriptions and keywords. A crate matches when it contains all words. */
import { MAX_MATCHES } from '../../protocol/format/client-search.js'
import type { AskUpstream } from '../../protocol/format/consult.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { countOf, searchFor, type UpstreamMatches } from '../search/client-search.js'
import { isObject } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { idOf } from './name.js'
import { readNotes } from './notes.js'
import { summaryOf } from './summary.js'

const MAX_SHOWN = 100
const DEFAULT_SHOWN = 10
const MAX_QUERY = 512

export async function search(call: RouteCall<unknown>): Promise<Reply> {
  const asked = new URLSearchParams(call.request.query)
  const take = countOf(asked.get('per_page'), DEFAULT_SHOWN, 1, MAX_SHOWN)
  const page = countOf(asked.get('page'), 1, 1, MAX_MATCHES)
  const words = (asked.get('q') ?? '').slice(0, MAX_QUERY).toLowerCase().split(/\s+/).filter(Boolean)
  const { here, elsewhere, total } = await searchFor(call, {
    words,
    names: words.map(idOf),
    skip: (page - 1) * take,
    take,
    describe: async ({ name }) => {
      const entry = await call.repository.package(name)
      return entry && summaryOf(call, entry, readNotes(entry))
    },
    askUpstream: (ask, skip) => {
      const pages = { per_page: String(take), page: String(1 + Math.ceil(skip / take)) }
      return searchAt(ask, new URLSearchParams({ q: words.join(' '), ...pages }))
    },
    nameOf: ({ name }) => (typeof name === 'string' ? idOf(name) : undefined),
  })
  return json({ crates: [...here, ...elsewhere], meta: { total } }, 200, { 'cache-control': 'no-store' })
}

/** The upstream's config.json tells where its web API is. */
async function searchAt(ask: AskUpstream, query: URLSearchParams): Promise<UpstreamMatches | undefined> {
  const config = await parseAnswer(await ask({ path: 'config.json' }))
  const api = isObject(config) && typeof config.api === 'string' ? config.api.replace(/\/$/, '') : ''
  if (!/^https?:\/\//.test(api)) return undefined
  const answer = await parseAnswer(await ask({ path: `${api}/api/v1/crates?${query}` }))
  if (!isObject(answer) || !Array.isArray(answer.crates)) return undefined
  const objects = answer.crates.filter(isObject)
  const total = isObject(answer.meta) ? answer.meta.total : undefined
  return { objects, total: typeof total === 'number' ? total : objects.length }
}
