/**
 * The journal of one repository: every file that the source has listed, and what became of it. It may lag behind the log, since copying a
 * file again changes nothing. It is never ahead.
 */
import { randomUUID } from 'node:crypto'
import type { Metadata } from '../../protocol/ports.js'
import { LONG_QUERY } from '../database/postgres/pool.js'
import type { ImportParts } from './parts.js'
import type { PlacedItem } from './placed-item.js'
import type { SourceItem } from './source.js'

/**
 * - `pending`: new or changed. `early`: it needs another file that may still come in this round
 * - `failed`: the next round tries again. `refused`: only a change or a retry does
 * - `gone`: the source has deleted it. `kept`: the plan or a guard leaves it here nevertheless
 */
export type ItemState = 'pending' | 'early' | 'done' | 'failed' | 'refused' | 'gone' | 'kept'

export interface JournalItem {
  id: string
  group: string
  turn: string
  item: SourceItem
  /** The item as it was last copied, and its path here. */
  copied: SourceItem | undefined
  recorded: string | undefined
}

export interface ItemOutcome {
  id: string
  state: ItemState
  recorded?: string | undefined
  reason?: string | undefined
}

export interface JournalHead {
  id: string
  source: string
  scope: string
  is_created: boolean
  epoch: string
  listed: number
  mark: string | null
  problem: string | null
}

type Queryable = ImportParts['pool']
type ItemRow = Record<'id' | 'item_group' | 'turn' | 'item', string> & Record<'copied' | 'recorded', string | null>

const PAGE = 200
/** Repeats the condition of the index `import_item_open`, so that queries use it. */
export const IS_OPEN = `(state <> 'done' or reason is not null)`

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

  /** An item that differs from its last listing becomes pending. Of two with one id, the later counts. */
  async addListed(round: number, listed: readonly PlacedItem[]): Promise<void> {
    const items = [...new Map(listed.map((one) => [one.id, one])).values()]
    await this.#query(
      `insert into import_item as old (repository, id, path, item_group, turn, is_part, size, item, seen, state)
       select $1, *, $2, 'pending' from unnest($3::text[], $4::text[], $5::text[], $6::text[], $7::boolean[], $8::bigint[], $9::text[])
       on conflict (repository, id) do update set turn = excluded.turn, size = excluded.size, item = excluded.item, seen = $2,
         state = case when old.item <> excluded.item or old.state in ('gone', 'kept') then 'pending' else old.state end`,
      round,
      items.map(({ id }) => id),
      items.map(({ path }) => path),
      items.map(({ group }) => group),
      items.map(({ turn }) => turn),
      items.map(({ isPart }) => isPart),
      items.map(({ item }) => item.size ?? null),
      items.map(({ item }) => JSON.stringify(item)),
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
   */
  async markUnlisted(round: number, keeping: string | undefined): Promise<void> {
    await this.#query('delete from import_item where repository = $1 and seen < $2 and recorded is null', round)
    await this.#query(
      'update import_item set state = $3, reason = $4 where repository = $1 and seen < $2',
      round,
      keeping === undefined ? 'gone' : 'kept',
      keeping ?? null,
    )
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
    for (let turn = state === 'pending' ? '' : '\u{10ffff}'; ; ) {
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
         copied = case when new.state = 'done' then old.item else old.copied end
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
      `select state, count(*)::int as files, coalesce(sum(size), 0)::float8 as bytes, (count(*) - count(size))::int as unsized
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

function itemOf({ id, item_group: group, turn, item, copied, recorded }: ItemRow): JournalItem {
  return {
    id,
    group,
    turn,
    item: JSON.parse(item) as SourceItem,
    copied: copied === null ? undefined : (JSON.parse(copied) as SourceItem),
    recorded: recorded ?? undefined,
  }
}
