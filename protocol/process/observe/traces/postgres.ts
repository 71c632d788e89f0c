/** Spans for queries. A span has the name of the prepared statement, or else its verb and first table: never its text or a parameter. */

import type { DatabasePort, Queryable } from '../tracing.js'
import { overriding } from './overriding.js'
import type { Spans } from './spans.js'

export function tracedPool<T extends DatabasePort>(pool: T, spans: Spans): T {
  const connect = async () => {
    const client = await pool.connect()
    return overriding(client, { query: tracedQuery(client, spans) })
  }
  return overriding(pool, { query: tracedQuery(pool, spans), connect })
}

function tracedQuery(target: Queryable, spans: Spans): Queryable['query'] {
  return (...asked) => {
    const answer = target.query(...asked)
    // A COPY is a stream.
    if (!spans.isSampled || !(answer instanceof Promise)) return answer
    const summary = summaryOf(asked[0] ?? '')
    const span = spans.call(summary, { 'db.system.name': 'postgresql', 'db.query.summary': summary })
    return spans.during(span, () => answer)
  }
}

export function summaryOf(query: string | { name?: string; text?: string }): string {
  const { name, text = '' } = typeof query === 'string' ? { name: undefined, text: query } : query
  const [beforeLiterals = ''] = text.split("'", 1)
  const verb = /^\W*([a-z]+)/i.exec(beforeLiterals)?.[1] ?? 'query'
  const table = /\b(?:from|into|update)\s+(\w+)/i.exec(beforeLiterals)?.[1]
  return name ?? (table === undefined ? verb : `${verb} ${table}`)
}
