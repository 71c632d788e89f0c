/** GET /api/models and /api/datasets: the models that are published or mirrored here, and then the results of the upstreams. */
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { ignoreOutage } from '../../protocol/registry/kinds/checks.js'
import { countOf, searchFor } from '../search/client-search.js'
import { objectsIn } from '../text/facts.js'
import { stringIn } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { entryOf } from './entry.js'
import { summaryOf } from './info.js'
import { MAIN, nameIn, splitName } from './name.js'
import { isRenamed, recordOf } from './revision.js'

const MOST_SHOWN = 1000
const MAX_QUERY = 2000

export async function search(call: RouteCall<{ kind: string }>): Promise<Reply> {
  const { kind } = call.params
  const query = new URLSearchParams(call.request.query.slice(0, MAX_QUERY))
  const wordsOf = (...keys: string[]) => [
    ...new Set(keys.flatMap((key) => query.getAll(key).join(' ').toLowerCase().match(/\S+/g) ?? [])),
  ]
  // The catalogue has hyphens for underscores.
  const textsOf = (...keys: string[]) => wordsOf(...keys).map((word) => word.replaceAll('_', '-'))
  const [owners, tags] = [textsOf('author'), textsOf('filter', 'pipeline_tag')]
  const ids = wordsOf('search', 'filter').map((word) => word.slice(word.lastIndexOf(':') + 1))
  const [author] = wordsOf('author')
  if (author) ids.push(...wordsOf('search').map((word) => `${author}/${word}`))
  const held = call.repository.held()
  const { here, elsewhere } = await searchFor(call, {
    words: wordsOf('search'),
    withRemote: true,
    accepts: ({ name, keywords, licence }) =>
      splitName(name).kind === kind &&
      owners.every((owner) => splitName(name).id.startsWith(`${owner}/`)) &&
      tags.every((tag) => keywords.includes(tag) || tag === `license:${licence}`),
    names: ids.map((id) => nameIn({ kind, id })),
    skip: 0,
    take: countOf(query.get('limit'), MOST_SHOWN, 1, MOST_SHOWN),
    async describe({ name }) {
      const record = await recordOf(held, name, MAIN).catch(ignoreOutage)
      if (!record) return { id: splitName(name).id }
      const commit = { name, id: record.version, entry: entryOf(record) }
      return isRenamed(commit) ? undefined : summaryOf(commit)
    },
    async askUpstream(ask) {
      const answer = await parseAnswer(await ask({ path: `api/${kind}?${query}` }))
      return Array.isArray(answer) ? { objects: objectsIn(answer), total: answer.length } : undefined
    },
    nameOf: ({ id }) => nameIn({ kind, id: stringIn(id) }),
  })
  return json([...here, ...elsewhere], 200, { 'cache-control': 'no-store' })
}
