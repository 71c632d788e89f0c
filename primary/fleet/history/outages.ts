/**
 * The spans in which the primary did not hear from a node. They are measured by the primary's clock, between two heartbeats, so they are
 * known for nodes of every version. The node only adds when it did not run.
 */
import type pg from 'pg'
import { HISTORY_DAYS } from '../../../protocol/contract/wire/node-history.js'
import type { OUTAGE_CAUSES } from '../../../protocol/rest/shapes/node-history.js'
import { DAY_MS } from './periods.js'

export interface TimeSpan {
  fromMs: number
  toMs: number
}

export interface Outage extends TimeSpan {
  cause: (typeof OUTAGE_CAUSES)[number]
}

/** Stands for the primary in the column `node`. */
export const PRIMARY = ''
/** Part of an outage that is shorter gets the cause of its neighbour: a restart also costs a few heartbeats before and after it. */
const SHORTEST_MS = 45_000
const COLUMNS = `(extract(epoch from began) * 1000)::float8 as "fromMs", (extract(epoch from ended) * 1000)::float8 as "toMs", cause`

export class StoredOutages {
  readonly #pool: Pick<pg.Pool, 'query'>

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  /** The first call notes that nothing is known of the time before. */
  begin(nowMs: number): Promise<void> {
    return this.#insert(PRIMARY, [{ fromMs: 0, toMs: nowMs, cause: 'silent' }])
  }

  /** Since when outages have been noted. */
  async beganMs(): Promise<number> {
    const text = `select ${COLUMNS} from node_outage where node = $1 and began = 'epoch'`
    return (await this.#pool.query<Outage>(text, [PRIMARY])).rows[0]?.toMs ?? 0
  }

  /** Notes a span in which the primary did not run, so that no node is blamed for it. */
  addAbsence(span: TimeSpan): Promise<void> {
    return this.#insert(PRIMARY, [{ ...span, cause: 'primary_away' }])
  }

  /** `silence.cause` holds wherever the node was not stopped. The time in which the primary was away is left out. */
  async add(node: string, silence: Outage, stops: readonly TimeSpan[]): Promise<void> {
    const { rows: absences } = await this.#pool.query<Outage>(
      `select ${COLUMNS} from node_outage where node = $1 and ended > $2 order by began desc`,
      [PRIMARY, new Date(silence.fromMs)],
    )
    const known = [...stops.map((stop): Outage => ({ ...stop, cause: 'stopped' })), ...absences]
    const own = dividedByCause(silence, known).filter(({ cause }) => cause !== 'primary_away')
    await this.#insert(node, own)
  }

  /** The outages that reach into the time since `sinceMs`, those that ended last first. `nodes`: only those of these nodes, and the primary's. */
  async list(sinceMs: number, nodes: readonly string[] | undefined, most: number) {
    const { rows } = await this.#pool.query<Outage & { node: string }>(
      `select node, ${COLUMNS} from node_outage where ended > $2 and case
         when node = $1 then began > 'epoch' and ended - began >= interval '${SHORTEST_MS} ms' else $3::text[] is null or node = any($3) end
       order by ended desc, node limit $4`,
      [PRIMARY, new Date(sinceMs), nodes ?? null, most],
    )
    return rows
  }

  /** The number and the length of each node's own outages since `sinceMs`. */
  async byNode(sinceMs: number): Promise<{ node: string; outages: number; ms: number }[]> {
    const { rows } = await this.#pool.query<{ node: string; outages: number; ms: number }>(
      `select node, count(*)::float8 as outages, (extract(epoch from sum(ended - greatest(began, $1))) * 1000)::float8 as ms
       from node_outage where ended > $1 and node <> $2 group by node`,
      [new Date(sinceMs), PRIMARY],
    )
    return rows
  }

  async forgetOld(nowMs: number): Promise<void> {
    const before = new Date(nowMs - HISTORY_DAYS * DAY_MS)
    await this.#pool.query("delete from node_outage where ended < $1 and began > 'epoch'", [before])
  }

  async #insert(node: string, outages: readonly Outage[]): Promise<void> {
    const rows = outages.map(({ fromMs, toMs, cause }) => ({
      node,
      began: new Date(fromMs),
      ended: new Date(toMs),
      cause,
    }))
    await this.#pool.query(
      'insert into node_outage select * from json_populate_recordset(null::node_outage, $1) on conflict do nothing',
      [JSON.stringify(rows)],
    )
  }
}

/** Divides a silence into spans of one cause each, which cover it whole. Where `known` spans overlap, the first one counts. */
export function dividedByCause(silence: Outage, known: readonly Outage[]): Outage[] {
  const inside = known
    .flatMap(({ fromMs, toMs }) => [fromMs, toMs])
    .filter((ms) => ms > silence.fromMs && ms < silence.toMs)
  const starts = [...new Set([silence.fromMs, ...inside])].sort((a, b) => a - b)
  const causeAt = (ms: number) => (known.find(({ fromMs, toMs }) => fromMs <= ms && ms < toMs) ?? silence).cause
  const parts = joined(
    starts.map((fromMs) => ({ fromMs, cause: causeAt(fromMs) })),
    silence,
  )
  const lengthOf = ({ fromMs, toMs }: TimeSpan) => toMs - fromMs
  const leastMs = Math.min(SHORTEST_MS, Math.max(...parts.map(lengthOf)))
  return joined(
    parts.filter((part) => lengthOf(part) >= leastMs),
    silence,
  )
}

/** Each cause lasts until the next one begins. */
function joined(starts: readonly Omit<Outage, 'toMs'>[], whole: TimeSpan): Outage[] {
  return starts
    .filter(({ cause }, i) => cause !== starts[i - 1]?.cause)
    .map(({ fromMs, cause }, i, all) => ({
      fromMs: i === 0 ? whole.fromMs : fromMs,
      toMs: all[i + 1]?.fromMs ?? whole.toMs,
      cause,
    }))
}
