/**
 * Reads the history of releases. It has no tables of its own: each entry is an access record that the log has written, and rows are never
 * overwritten. So the history is committed together with what it describes, and a restore to any moment finds both in agreement.
 */

import type pg from 'pg'
import { decodeChange } from '../../../protocol/contract/log/entry.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { ReleasedVersion, ReleaseEntry, StageRecord } from '../../../protocol/contract/records/releases.js'
import type { RowKey, Table, Tables } from '../../../protocol/contract/records/rows.js'
import { existedAt } from '../../../protocol/registry/access/ownership.js'
import { releaseName } from '../../../protocol/rest/resources/release.js'
import { lru } from '../../../protocol/runtime/lru.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { repositoryAfter } from '../../../protocol/stores/metadata/restored-repository.js'

/** Its `scopes` are those that the repositories have now, also after a restore. */
export interface LoggedEntry extends ReleaseEntry {
  /** The scopes as they were logged, under which the past rows are stored. Default: `scopes`. */
  loggedScopes?: ReleaseEntry['scopes']
  /** Its place in the log. */
  number: number
}

export interface Release {
  name: string
  versions: readonly ReleasedVersion[]
  /** Oldest first. The first entry is the creation. */
  entries: readonly [LoggedEntry, ...LoggedEntry[]]
}

/** The creation or promotion by which a release came into a stage. */
export interface StageStay {
  entry: LoggedEntry
  /** Place in the log of the rollback that ended it; undefined: the release is still there. */
  endedBy?: number
}

const ENTRIES = `select since, value from record where kind = 'access' and name = 'release'`
const CONTENTS_REMEMBERED = 200

export class ReleaseHistory {
  readonly #db: Pick<pg.Pool, 'query'>
  readonly #metadata: Pick<Metadata, 'scope' | 'repositories'>
  /** The contents of releases, keyed by name. They never change, so they can be cached. */
  readonly #contents = lru<ReleasedVersion[]>(CONTENTS_REMEMBERED)

  constructor(db: Pick<pg.Pool, 'query'>, metadata: Pick<Metadata, 'scope' | 'repositories'>) {
    this.#db = db
    this.#metadata = metadata
  }

  async release(name: string): Promise<Release | undefined> {
    if (!releaseName.safeParse(name).success) return undefined
    const [created, ...later] = await this.#entries(`and value::json ->> 'release' = $1 order by since`, [name])
    return created && { name, versions: await this.#contentsOf(created), entries: [created, ...later] }
  }

  /** Needs no query if the release was read lately. */
  async versionsOf(name: string): Promise<readonly ReleasedVersion[]> {
    return this.#contents.get(name) ?? (await this.release(name))?.versions ?? []
  }

  /** The creations before a place in the log, the newest first. */
  created(before: number, limit: number): Promise<LoggedEntry[]> {
    const newest = `and scope = 'fleet' and sub = 'created' and since < $1`
    return this.#entries(
      `${newest} and until is null union all (${ENTRIES} ${newest} and until is not null order by since desc limit $2)
       order by since desc limit $2`,
      [before, limit],
    )
  }

  /** Oldest first. */
  async staysIn(stage: string): Promise<StageStay[]> {
    return staysOf(
      await this.#entries(`and value::json ->> 'stage' = $1 and sub <> 'approved' order by since`, [stage]),
    )
  }

  /** The group of changes that an entry begins. */
  async changesOf(entry: LoggedEntry): Promise<Change[]> {
    return this.#changes(entry.number, await this.endOf(entry))
  }

  /** The place in the log of the last change of that group. */
  async endOf({ number }: LoggedEntry): Promise<number> {
    const [{ groupEnd = number } = {}] = await this.#changes(number, number)
    return groupEnd
  }

  /** Reads rows of an entry's repositories as they were after the change with this number, and returns a function that looks them up. */
  async rowsAt(entry: LoggedEntry, keys: readonly RowKey[], number: number): Promise<PastRows> {
    const logged = keys.map(({ table, scope, name, sub }) => ({ table, scope: loggedScope(entry, scope), name, sub }))
    // The conditions on `since` and `until` are outside the subquery. Otherwise the planner may choose the indexes of these columns and
    // read far too much.
    const { rows } = await this.#db.query<{ at: string; value: string }>(
      `select at, value from unnest($1::text[], $2::text[], $3::text[], $4::text[]) with ordinality as t(k, s, n, b, at)
       cross join lateral (
         (select since, until, value from record where kind = t.k and scope = t.s and name = t.n and sub = t.b and until is null limit 1)
         union all
         (select since, until, value from record
          where (kind, scope, name, sub) >= (t.k, t.s, t.n, t.b) and (kind, scope, name, sub, since) <= (t.k, t.s, t.n, t.b, $5)
            and until is not null order by kind desc, scope desc, name desc, sub desc, since desc limit 1)
       ) as found where since <= $5 and (until is null or until > $5)`,
      [...(['table', 'scope', 'name', 'sub'] as const).map((part) => logged.map((key) => key[part])), number],
    )
    const found = new Map(rows.map(({ at, value }) => [keys[Number(at) - 1]?.text, JSON.parse(value)]))
    return ({ text }) => found.get(text)
  }

  async #contentsOf(created: LoggedEntry): Promise<ReleasedVersion[]> {
    const contents =
      this.#contents.get(created.release) ??
      (await this.changesOf(created)).flatMap((change) => ('contents' in change ? change.contents : []))
    this.#contents.set(created.release, contents)
    return contents
  }

  async #changes(first: number, last: number): Promise<Change[]> {
    const { rows } = await this.#db.query<{ body: Buffer }>(
      'select body from log where number between $1 and $2 and body is not null order by number',
      [first, last],
    )
    return rows.map(({ body }) => decodeChange(body))
  }

  async #entries(condition: string, values: unknown[]): Promise<LoggedEntry[]> {
    const { rows } = await this.#db.query<{ since: string; value: string }>(`${ENTRIES} ${condition}`, values)
    return rows.map(({ since, value }) => {
      const entry = JSON.parse(value) as ReleaseEntry
      const current = Object.entries(entry.scopes).map(([format, scope]) => [
        format,
        repositoryAfter(this.#metadata, scope)?.scope ?? scope,
      ])
      return { ...entry, scopes: Object.fromEntries(current), loggedScopes: entry.scopes, number: Number(since) }
    })
  }
}

export type PastRows = <T extends Table>(key: RowKey<T>) => Tables[T] | undefined

/** The scope that a repository of the entry has now, given the one in the log. */
export function currentScope({ scopes, loggedScopes = scopes }: LoggedEntry, scope: string): string {
  return scopes[formatOf(loggedScopes, scope)] ?? scope
}

function loggedScope({ scopes, loggedScopes = scopes }: LoggedEntry, scope: string): string {
  return loggedScopes[formatOf(scopes, scope)] ?? scope
}

function formatOf(scopes: ReleaseEntry['scopes'], scope: string): string {
  return Object.keys(scopes).find((format) => scopes[format] === scope) ?? ''
}

/** `entries`: oldest first. */
function staysOf(entries: readonly LoggedEntry[]): StageStay[] {
  const stays: StageStay[] = []
  const open = new Map<string, StageStay>()
  for (const entry of entries) {
    const key = `${entry.stage} ${entry.release}`
    const stay = open.get(key)
    if (entry.id === 'rolled_back' && stay) stay.endedBy = entry.number
    if (entry.id !== 'created' && entry.id !== 'promoted') continue
    const begun = { entry }
    open.set(key, begun)
    stays.push(begun)
  }
  return stays
}

/** The entries by which the release came into the stages where it is now, oldest first. */
export function placesOf({ entries }: Release): LoggedEntry[] {
  return staysOf(entries).flatMap(({ entry, endedBy }) => (endedBy === undefined ? [entry] : []))
}

/**
 * Approvals by an earlier user of the same name, or for an earlier stage, do not count. In a sealed stage, neither do those from before
 * the release was rolled back there.
 */
export function hasApproved(
  { name, user }: Pick<Principal, 'name' | 'user'>,
  stage: StageRecord,
  { entries }: Release,
): boolean {
  const own = entries.filter((entry) => entry.stage === stage.id)
  const lapsed = stage.sealed ? own.findLastIndex(({ id }) => id === 'rolled_back') : -1
  const approvals = own.slice(lapsed + 1).filter(({ id, by }) => id === 'approved' && by === name)
  return user !== undefined && approvals.some(({ at }) => existedAt(user, at) && existedAt(stage, at))
}
