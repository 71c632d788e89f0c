/**
 * The counts of all nodes in Postgres. A node has at most one row for each hour of the last week and for each day of the last 90, whatever
 * it reports.
 */
import type pg from 'pg'
import {
  addCounts,
  addSenders,
  COUNT_NAMES,
  type CountedHour,
  MOST_SENDERS,
  type NodeCounts,
} from '../../../protocol/contract/wire/node-history.js'
import { DAY_MS, HOUR_MS, KEPT_SPANS, type PeriodSpan } from './periods.js'

/** A node that has reported counts, with its name and site at that time. */
export interface Reporter {
  node: string
  name: string
  site: string
}

/** What a node got from a peer at another site. */
export interface SentBytes {
  node: string
  peer: string
  bytes: number
}

const SUMS = COUNT_NAMES.map((name) => `sum(${name}) as ${name}`).join(', ')
const ADD_REPORT = `
  with fresh as (
    insert into node_reporter as known (node, name, site, report) values ($1, $2, $3, $4)
    on conflict (node) do update set name = $2, site = $3, report = $4 where known.report <> $4 returning node
  )
  insert into node_counts as known select * from json_populate_recordset(null::node_counts, $5) where exists (select from fresh)
  on conflict (hours, start, node) do update set ${COUNT_NAMES.map((name) => `${name} = known.${name} + excluded.${name}`).join(', ')},
    senders = (
      select coalesce(jsonb_object_agg(key, bytes), '{}') from (
        select key, sum(value::float8) as bytes
        from (select * from jsonb_each_text(known.senders) union all select * from jsonb_each_text(excluded.senders)) sent
        group by key order by bytes desc limit ${MOST_SENDERS}
      ) largest
    )`
const ZEROS = Object.fromEntries(COUNT_NAMES.map((name) => [name, 0]))

export class StoredCounts {
  readonly #pool: Pick<pg.Pool, 'query'>

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  /** Adds a report, unless it is the one that this node sent last. An hour in the future counts as the present one. */
  async add(from: Reporter, id: string, hours: readonly CountedHour[], nowMs: number): Promise<void> {
    const rows = KEPT_SPANS.flatMap((span) => {
      const startOf = ({ startMs }: CountedHour) =>
        Math.floor(Math.min(startMs, nowMs) / (span.hours * HOUR_MS)) * span.hours * HOUR_MS
      return [...Map.groupBy(hours, startOf)]
        .filter(([startMs]) => startMs >= nowMs - span.days * DAY_MS)
        .map(([startMs, within]) => ({
          ...{ hours: span.hours, start: new Date(startMs), node: from.node, ...ZEROS },
          ...within.reduce((sum: NodeCounts, { counts }) => addCounts(sum, counts), {}),
          senders: Object.fromEntries(addSenders(...within.map(({ senders }) => senders))),
        }))
    })
    const values = [from.node, from.name, from.site, id, JSON.stringify(rows)]
    await this.#pool.query({ name: 'node_counts_add', text: ADD_REPORT, values })
  }

  async reporters(): Promise<Reporter[]> {
    return (await this.#pool.query<Reporter>('select node, name, site from node_reporter')).rows
  }

  /** The sums of each step of a period; undefined where no node has reported. `nodes`: only these. */
  async steps(span: PeriodSpan, nodes: readonly string[] | undefined): Promise<(NodeCounts | undefined)[]> {
    // Each step is summed by itself. To group the rows, Postgres would sort them all on disk.
    const startOf = (step: string) => `$2::timestamptz + ${step} * $3::float8 * interval '1 millisecond'`
    const { rows } = await this.#pool.query<NodeCounts & { step: number }>(
      `select step, sums.* from generate_series(0, $4::int - 1) as step cross join lateral (
         select ${SUMS} from node_counts
         where hours = $1 and start >= ${startOf('step')} and start < ${startOf('(step + 1)')} ${nodes ? 'and node = any($5)' : ''}
         having count(*) > 0) as sums`,
      [span.rowHours.steps, new Date(span.sinceMs), span.stepMs, span.steps, ...(nodes ? [nodes] : [])],
    )
    const byStep = new Map(rows.map(({ step, ...counts }) => [step, counts]))
    return Array.from({ length: span.steps }, (_, step) => byStep.get(step))
  }

  async byNode(span: PeriodSpan): Promise<(NodeCounts & { node: string })[]> {
    const text = `select node, ${SUMS} from node_counts where hours = $1 and start >= $2 group by node`
    const values = [span.rowHours.totals, new Date(span.sinceMs)]
    return (await this.#pool.query<NodeCounts & { node: string }>(text, values)).rows
  }

  async bySender(span: PeriodSpan): Promise<SentBytes[]> {
    const { rows } = await this.#pool.query<SentBytes>(
      `select node, key as peer, sum(value::float8) as bytes from node_counts, jsonb_each_text(senders)
       where hours = $1 and start >= $2 and from_afar > 0 group by node, key`,
      [span.rowHours.totals, new Date(span.sinceMs)],
    )
    return rows
  }

  async forgetOld(nowMs: number): Promise<void> {
    for (const { hours, days } of KEPT_SPANS) {
      const before = new Date(nowMs - days * DAY_MS)
      await this.#pool.query('delete from node_counts where hours = $1 and start < $2', [hours, before])
    }
    await this.#pool.query(
      'delete from node_reporter r where not exists (select from node_counts c where c.hours = 24 and c.node = r.node)',
    )
  }
}

/** undefined: there is nothing to add up, which is not the same as zero. */
export function sumOf(all: readonly (NodeCounts | undefined)[]): NodeCounts | undefined {
  return all.reduce((sum, counts) => (counts ? addCounts(sum ?? {}, counts) : sum), undefined)
}
