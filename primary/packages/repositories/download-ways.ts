/**
 * A download is counted under the repository that the client asked. So the downloads of a member's files are also found under the virtual
 * repositories that contain it, under those that once did, and under its snapshots. A snapshot is treated as if its source were its member.
 * Former memberships are read from the replaced records of repositories.
 */
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

type NamedRepository = Pick<RepositoryRecord, 'scope' | 'key' | 'createdAt'>

/** A repository through which clients could download the files of another one, or that one itself. */
export interface DownloadWay extends NamedRepository {
  /** When that ended, in milliseconds since 1970; `STILL_OPEN` if it has not. */
  untilMs: number
}

/** The first way is the repository itself. */
export type WaysTo = (record: NamedRepository, options?: { withSnapshots: boolean }) => DownloadWay[]

export const STILL_OPEN = Number.POSITIVE_INFINITY

interface Membership extends DownloadWay {
  /** The member's key. */
  member: string
  isSnapshot: boolean
}

export class DownloadWays {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #metadata: Pick<Metadata, 'repositories' | 'configured' | 'head'>
  #known: { configured: number; number: number; past: Map<string, Membership>; waysTo: WaysTo } | undefined

  constructor(pool: Pick<pg.Pool, 'query'>, metadata: Pick<Metadata, 'repositories' | 'configured' | 'head'>) {
    this.#pool = pool
    this.#metadata = metadata
  }

  /** Sends a query only after the configuration has changed. */
  async read(): Promise<WaysTo> {
    const { configured, head } = this.#metadata
    const known = this.#known
    if (known?.configured === configured) return known.waysTo
    const records = this.#metadata.repositories()
    const past = new Map(known?.past)
    for (const one of await this.#replacedAfter(known?.number ?? 0)) past.set(`${one.scope} ${one.member}`, one)
    const waysTo = waysAmong(records, [...past.values()])
    this.#known = { configured, number: head.number, past, waysTo }
    return waysTo
  }

  /** The memberships in the records that were replaced or removed after a change of the log. */
  async #replacedAfter(number: number): Promise<Membership[]> {
    const { rows } = await this.#pool.query<Omit<Membership, 'untilMs'> & { at: Date }>({
      // Postgres refuses some Unicode escapes that a description may have, and the fields that are read here have none.
      text: `select scope, key, "createdAt", member, "isSnapshot", coalesce((select at from log where number = last), now()) as at from (
               select was.scope, was.key, was."createdAt", member, snapshot is not null as "isSnapshot", max(until) as last
               from record,
                 json_to_record(replace(value, '\\u', '\\n')::json) as was(scope text, key text, "createdAt" text, members text[], snapshot json),
                 unnest(case when members = '{}' and snapshot #> '{source,isDeleted}' is null
                   then array[snapshot #>> '{source,key}'] else members end) as member
               where kind = 'repository' and record.scope = $1 and until > $2 and member is not null
                 and (value like '%"members":["%' or value like '%"snapshot":{%')
               group by 1, 2, 3, 4, 5) as membership`,
      values: [FLEET, number],
      ...LONG_QUERY,
    })
    return rows.map(({ at, ...membership }) => ({ ...membership, untilMs: at.getTime() }))
  }
}

function waysAmong(records: readonly RepositoryRecord[], past: readonly Membership[]): WaysTo {
  // A restored repository has a new scope and a new date, and has taken over the downloads of its former scopes.
  const heirs = new Map(
    records.flatMap(({ scope, formerScopes = [] }) => formerScopes.map((former) => [former, scope] as const)),
  )
  const restored = new Set(heirs.values())
  const byMember = new Map<string, Omit<Membership, 'member'>[]>()
  for (const { member, ...way } of [...records.flatMap(membershipsOf), ...past]) {
    const list = byMember.get(member) ?? []
    list.push({ ...way, scope: heirs.get(way.scope) ?? way.scope })
    byMember.set(member, list)
  }
  return ({ scope, key, createdAt }, options) => {
    const ways = new Map<string, DownloadWay>()
    const visit = (way: DownloadWay): void => {
      if (way.untilMs <= (ways.get(way.scope)?.untilMs ?? 0)) return
      ways.set(way.scope, way)
      // A membership that ended before this time named an earlier repository with the same key.
      const sinceMs = restored.has(way.scope) ? 0 : Date.parse(way.createdAt) || 0
      for (const { isSnapshot, ...above } of byMember.get(way.key) ?? [])
        if (above.untilMs >= sinceMs && (!isSnapshot || options?.withSnapshots))
          visit({ ...above, untilMs: Math.min(above.untilMs, way.untilMs) })
    }
    visit({ scope, key, createdAt, untilMs: STILL_OPEN })
    return [...ways.values()]
  }
}

/** The snapshot of a virtual repository is reached through its members, which are snapshots too. */
function membershipsOf({ scope, key, createdAt, members, snapshot }: RepositoryRecord): Membership[] {
  const sources = members.length === 0 && snapshot && !snapshot.source.isDeleted ? [snapshot.source.key] : []
  const way = { scope, key, createdAt, untilMs: STILL_OPEN, isSnapshot: snapshot !== undefined }
  return [...members, ...sources].map((member) => ({ ...way, member }))
}
