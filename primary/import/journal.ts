/**
 * The journal of one repository: every file that the source has listed, and what became of it. It may lag behind the log, since copying a
 * file again changes nothing. It is never ahead.
 */
import { randomUUID } from 'node:crypto'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { IS_FILE_BY_KEY } from '../database/postgres/by-key.js'
import { LONG_QUERY } from '../database/postgres/pool.js'
import { markInLog } from './imported-records.js'
import type { ImportParts } from './parts.js'
import type { PlacedItem } from './placed-item.js'
import type { SourceItem } from './source.js'

/**
 * - `pending`: new or changed. `early`: it needs another file that may still come in this round
 * - `failed`: the next round tries again. `refused`: only a change or a retry does
 * - `gone`: the source has deleted it. `kept`: the plan or a guard leaves it here nevertheless
 * - `diverged`: it was copied, but somebody has removed it here, or has given one of its tags to another version
 */
export type ItemState = 'pending' | 'early' | 'done' | 'failed' | 'refused' | 'gone' | 'kept' | 'diverged'

export interface JournalItem {
  id: string
  group: string
  turn: string
  item: SourceItem
  /** The item as it was last copied, and its path here. */
  copied: SourceItem | undefined
  recorded: string | undefined
  /** What the report last said about it. */
  reason: string | undefined
}

export interface ItemOutcome {
  id: string
  state: ItemState
  recorded?: string | undefined
  reason?: string | undefined
}

export interface JournalHead {
  id: string
  import: string
  source: string
  scope: string
  is_created: boolean
  epoch: string
  listed: number
  mark: string | null
  problem: string | null
}

type Queryable = ImportParts['pool']
type ItemRow = Record<'id' | 'item_group' | 'turn' | 'item', string> &
  Record<'copied' | 'recorded' | 'reason', string | null>

const PAGE = 200
/** Repeats the condition of the index `import_item_open`, so that queries use it. */
export const IS_OPEN = `(state <> 'done' or reason is not null)`
/**
 * `fileCountOf` in SQL, except that an item which is not done counts as at least one file. It counts a key that each file of an export has,
 * because Postgres cannot read JSON that contains an escaped NUL.
 */
const FILE_COUNT = `case when item not like '%"exported":{%' then 1
  else greatest(cardinality(string_to_array(item, '"hashes":{')) - 1, (state <> 'done')::int) end`
/** The current row of an item's file in the scope `$2`. The limit makes the planner look it up instead of joining whole tables. */
const RECORDED_FILE = `(select since, value from record where ${IS_FILE_BY_KEY} and scope = $2 and name = recorded limit 1) as file`
const ITS_CHANGE = '(select body from log where number = file.since)'
/** The states in which a file here is known to differ from the source. */
export const DIFFERING: readonly ItemState[] = ['failed', 'refused', 'gone', 'kept', 'diverged']
/** How the problem of a repository begins that was deleted or renamed at the source. */
export const VANISHED = 'The source no longer has this repository'

export class Journal {
  readonly head: JournalHead
  readonly #db: Queryable

  constructor(db: Queryable, head: JournalHead) {
    this.#db = db
    this.head = head
  }

  /** The journals of an import whose repositories exist. */
  static async of({ pool, metadata }: { pool: Queryable; metadata: Metadata }, name: string): Promise<Journal[]> {
    const { rows } = await pool.query<JournalHead>('select * from import_repository where import = $1', [name])
    return rows.filter(({ scope }) => metadata.scope(scope)).map((head) => new Journal(pool, head))
  }

  /** The scopes of the repositories that an import has created, and whose settings it may change. */
  static async createdBy(parts: { pool: Queryable; metadata: Metadata }, name: string): Promise<Set<string>> {
    return new Set((await Journal.of(parts, name)).flatMap(({ head }) => (head.is_created ? head.scope : [])))
  }

  static async ensure(
    { pool, metadata }: { pool: Queryable; metadata: Metadata },
    { name, source, scope, isCreated }: { name: string; source: string; scope: string; isCreated: boolean },
  ): Promise<void> {
    await pool.query(
      `insert into import_repository (id, import, source, scope, is_created, epoch) values ($1, $2, $3, $4, $5, $6)
       on conflict do nothing`,
      [randomUUID(), name, source, scope, isCreated, metadata.head.epoch],
    )
  }

  /** Continues the journal under the repository's new name at the source, unless that name has a journal already. */
  async rename(source: string): Promise<void> {
    await this.#query(
      `update import_repository as own set source = $2, mark = null where id = $1
         and not exists (select from import_repository where import = own.import and scope = own.scope and source = $2)`,
      source,
    )
  }

  /** An item that differs from its last listing becomes pending. Of two with one id, the later counts. */
  async addListed(round: number, listed: readonly PlacedItem[]): Promise<void> {
    const items = [...new Map(listed.map((one) => [one.id, one])).values()]
    await this.#query(
      `insert into import_item as old (repository, id, path, item_group, turn, is_part, size, item, hides, seen, state, unread_since)
       select $1, *, $2, 'pending', case when hides is not null then $2::int end
       from unnest($3::text[], $4::text[], $5::text[], $6::text[], $7::boolean[], $8::bigint[], $9::text[], $10::text[])
         as listed(id, path, item_group, turn, is_part, size, item, hides)
       on conflict (repository, id) do update set turn = excluded.turn, size = excluded.size, item = excluded.item, seen = $2,
         hides = excluded.hides, unread_since = case when excluded.hides is not null then coalesce(old.unread_since, $2) end,
         state = case when old.item <> excluded.item or old.state in ('gone', 'kept') then 'pending' else old.state end`,
      round,
      items.map(({ id }) => id),
      items.map(({ path }) => path),
      items.map(({ group }) => group),
      items.map(({ turn }) => turn),
      items.map(({ isPart }) => isPart),
      items.map(({ item }) => item.size ?? null),
      items.map(({ item }) => JSON.stringify(item)),
      items.map(({ item }) => item.hides?.replaceAll('\0', '') ?? null),
    )
  }

  /** How many copied files there are, and how many of them a round has not listed. */
  async countUnlisted(round: number): Promise<{ unlisted: number; all: number }> {
    const [counts] = await this.#query<{ unlisted: number; all: number }>(
      `select count(*) filter (where seen < $2)::int as unlisted, count(*)::int as all from import_item
       where repository = $1 and recorded is not null`,
      round,
    )
    return counts ?? { unlisted: 0, all: 0 }
  }

  /**
   * Marks the files that a complete listing no longer has. Those that were never copied are forgotten. `keeping`: why the others stay here.
   * A file also stays if an index that could not be read may list it. An index that has never brought a file keeps none.
   */
  async markUnlisted(round: number, keeping: string | undefined): Promise<void> {
    await this.#query('delete from import_item where repository = $1 and seen < $2 and recorded is null', round)
    await this.#db.query({
      text: `with unlisted as materialized (select path, seen from import_item where repository = $1 and seen < $2),
         hidden as materialized (select array_agg(distinct hides) as prefixes from import_item as unread
           where repository = $1 and ${IS_OPEN} and seen = $2 and hides is not null and (recorded is not null
             or exists (select from unlisted where unlisted.path ^@ unread.hides and unlisted.seen < unread.unread_since)))
       update import_item set state = case when path ^@ any(prefixes) then 'kept' else $3 end,
         reason = case when path ^@ any(prefixes) then $5 else $4 end
       from hidden where repository = $1 and seen < $2`,
      values: [
        this.head.id,
        round,
        keeping === undefined ? 'gone' : 'kept',
        keeping ?? null,
        'The source may have deleted it. It stays until the index or manifest that may list it can be read again',
      ],
      ...LONG_QUERY,
    })
  }

  /** Whether the last listing has failed, as a whole or for an index. `path`: only that index counts. */
  async isPartlyListed(path?: string): Promise<boolean> {
    const unread = await this.#query(
      `select from import_item where repository = $1 and ${IS_OPEN} and hides is not null and path = coalesce($2, path) limit 1`,
      path ?? null,
    )
    return unread.length > 0 || this.head.problem !== null
  }

  async setListed(round: number, mark: string | undefined, problem: string | undefined): Promise<void> {
    await this.#query(
      'update import_repository set listed = $2, mark = coalesce($3, mark), problem = $4 where id = $1',
      round,
      mark ?? null,
      problem ?? null,
    )
  }

  /** A restored log may lack files that the journal counts as copied. */
  async distrustBefore(epoch: number): Promise<void> {
    if (Number(this.head.epoch) === epoch) return
    await this.#db.query({
      text: `update import_item set state = 'pending', copied = null where repository = $1 and state = 'done'`,
      values: [this.head.id],
      ...LONG_QUERY,
    })
    await this.#query('update import_repository set epoch = $2 where id = $1', epoch)
  }

  /** Makes items pending again. With a path: its whole group, since files of a group may need each other. */
  async reopen(states: readonly ItemState[], path?: string): Promise<number> {
    const reopened = await this.#db.query(
      `update import_item set state = 'pending' where repository = $1 and state = any($2) and ${IS_OPEN} and ($3::text is null
         or item_group in (select item_group from import_item where repository = $1 and path = $3 and ${IS_OPEN}))`,
      [this.head.id, states, path ?? null],
    )
    return reopened.rowCount ?? 0
  }

  /**
   * Makes copied files pending that are no longer here, and returns their number. Only those that the import itself has removed, together
   * with another file, are fetched again. Yanked files are left out, because some formats yank by removing.
   */
  async reopenRemoved(): Promise<number> {
    const reopened = await this.#db.query({
      text: `update import_item set state = 'pending', copied = case when not exists
               (select from ${RECORDED_FILE} where position($3 in ${ITS_CHANGE}) > 0) then copied end
             where repository = $1 and state = 'done' and recorded is not null and item not like '%"yanked":%'
               and not exists (select from ${RECORDED_FILE} where value not like '%"removedAt":%')`,
      values: [this.head.id, this.head.scope, markInLog(this.head.import)],
      ...LONG_QUERY,
    })
    return reopened.rowCount ?? 0
  }

  /**
   * Makes copied files pending that a client has written here, unless a checksum of the listing shows that the bytes are the same. Copying
   * then compares the bytes, and fails for those that differ.
   */
  async reopenOverwritten(): Promise<void> {
    await this.#db.query({
      text: `update import_item set state = 'pending', copied = null where repository = $1 and state = 'done' and exists
               (select from ${RECORDED_FILE} where value not like '%"removedAt":%' and position($3 in ${ITS_CHANGE}) = 0
                  and coalesce(position(substring(item from '"sha[0-9]+":"([0-9a-f]{40,})"') in value), 0) = 0)`,
      values: [this.head.id, this.head.scope, markInLog()],
      ...LONG_QUERY,
    })
  }

  /** Fetches a file again although it was removed here. */
  async bringBack(path: string): Promise<void> {
    await this.#query(
      `update import_item set state = 'pending', copied = null where repository = $1 and ${IS_OPEN} and state = 'diverged' and path = $2`,
      path,
    )
  }

  /** Whether the item has brought a file here that no other repository of the source has brought as well. */
  async ownsFile({ group, recorded }: JournalItem): Promise<boolean> {
    if (recorded === undefined) return false
    const others = await this.#query(
      `select from import_item where repository in (select id from import_repository where id <> $1 and import = $2 and scope = $3)
         and item_group = $4 and recorded = $5 and state = 'done' limit 1`,
      this.head.import,
      this.head.scope,
      group,
      recorded,
    )
    return others.length === 0
  }

  /** Ends a pass: files that still wait for another one have failed. */
  async failWaiting(): Promise<void> {
    await this.#query(
      `update import_item set state = case when is_part and copied is not distinct from item then 'done' else 'failed' end,
         reason = case when not is_part then reason when copied is distinct from item then $2 end
       where repository = $1 and ${IS_OPEN} and (state = 'early' or state = 'pending' and is_part)`,
      'It comes only together with the file that describes it, which did not come or has not changed',
    )
  }

  /** Yields items in the order of copying, or in reverse order for files that are gone. Parts are left out. */
  async *inState(state: 'pending' | 'gone'): AsyncGenerator<JournalItem, void, undefined> {
    const [beyond, order] = state === 'pending' ? ['>', 'asc'] : ['<', 'desc']
    for (let turn = state === 'pending' ? '' : '\u{10ffff}'; ;) {
      const rows = await this.#query<ItemRow>(
        `select * from import_item where repository = $1 and ${IS_OPEN} and state = $2 and not is_part and turn ${beyond} $3
         order by turn ${order} limit ${PAGE}`,
        state,
        turn,
      )
      yield* rows.map(itemOf)
      if (rows.length < PAGE) return
      turn = rows.at(-1)?.turn ?? ''
    }
  }

  /** Yields the copied items that have tags. */
  async *tagged(): AsyncGenerator<JournalItem, void, undefined> {
    for (let id = ''; ;) {
      const { rows } = await this.#db.query<ItemRow>({
        text: `select * from import_item where repository = $1 and id > $2 and state = 'done' and recorded is not null
                 and item like '%"tags":["%' order by id limit ${PAGE}`,
        values: [this.head.id, id],
        ...LONG_QUERY,
      })
      yield* rows.map(itemOf)
      if (rows.length < PAGE) return
      id = rows.at(-1)?.id ?? ''
    }
  }

  async copiedFiles(group: string): Promise<SourceItem[]> {
    const rows = await this.#query<ItemRow>(
      'select * from import_item where repository = $1 and item_group = $2 and recorded is not null order by turn',
      group,
    )
    return rows.map((row) => itemOf(row).item)
  }

  async parts(group: string, prefix: string): Promise<JournalItem[]> {
    const rows = await this.#query<ItemRow>(
      'select * from import_item where repository = $1 and item_group = $2 and is_part and starts_with(path, $3) order by path',
      group,
      prefix,
    )
    return rows.map(itemOf)
  }

  /** Whether the source still has a file that is recorded under one of the paths. `fields`: only one with these. */
  async lists(group: string, recorded: readonly string[], fields?: SourceItem['fields']): Promise<boolean> {
    const rows = await this.#query(
      `select from import_item where repository = $1 and item_group = $2 and recorded = any($3) and state not in ('gone', 'kept')
         and position($4 in item) > 0 limit 1`,
      group,
      recorded,
      fields ? JSON.stringify(fields) : '',
    )
    return rows.length > 0
  }

  /** Other files of the group may have lost one of the tags to this one. Their next listing counts as a change. */
  async outdateTagged({ id, group, item }: JournalItem): Promise<void> {
    await this.#query(
      `update import_item set item = item || ' ' where repository = $1 and item_group = $2 and id <> $3 and state = 'done'
         and exists (select from unnest($4::text[]) as tag where position(tag in item) > 0)`,
      group,
      id,
      item.tags?.map((tag) => JSON.stringify(tag)),
    )
  }

  async settle(outcomes: readonly ItemOutcome[]): Promise<void> {
    await this.#query(
      `update import_item as old set state = new.state, reason = new.reason, recorded = coalesce(new.recorded, old.recorded),
         copied = case when new.state in ('done', 'diverged') then old.item else old.copied end
       from unnest($2::text[], $3::text[], $4::text[], $5::text[]) as new(id, state, recorded, reason)
       where old.repository = $1 and old.id = new.id`,
      outcomes.map(({ id }) => id),
      outcomes.map(({ state }) => state),
      outcomes.map(({ recorded }) => recorded ?? null),
      outcomes.map(({ reason }) => reason?.replaceAll('\0', '').slice(0, 2000) ?? null),
    )
  }

  async forget(id: string): Promise<void> {
    await this.#query('delete from import_item where repository = $1 and id = $2', id)
  }

  /** `unsized`: files whose size the source does not tell. */
  async counts(): Promise<{ state: ItemState; files: number; bytes: number; unsized: number }[]> {
    return this.#query(
      `select state, sum(${FILE_COUNT})::int as files, coalesce(sum(size), 0)::float8 as bytes, (count(*) - count(size))::int as unsized
       from import_item where repository = $1 group by state`,
    )
  }

  /** Updates the planner's statistics, which describe an empty table until autovacuum reaches it. */
  async analyse(): Promise<void> {
    await this.#db.query('analyze import_item')
  }

  async #query<T extends object>(text: string, ...values: unknown[]): Promise<T[]> {
    return (await this.#db.query<T>(text, [this.head.id, ...values])).rows
  }
}

function itemOf({ id, item_group: group, turn, item, copied, recorded, reason }: ItemRow): JournalItem {
  return {
    id,
    group,
    turn,
    item: JSON.parse(item) as SourceItem,
    copied: copied === null ? undefined : (JSON.parse(copied) as SourceItem),
    recorded: recorded ?? undefined,
    reason: reason ?? undefined,
  }
}
