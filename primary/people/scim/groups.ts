/**
 * Groups as reported by a company's identity provider. A change writes one record per member who joins or leaves, regardless
 * of the group's size. The provider never fills a group that administrators created here, unless its `group_map` says so.
 */
import { randomUUID } from 'node:crypto'
import type pg from 'pg'
import { invalid } from './error.js'
import type { ScimValues } from './evaluate.js'
import type { ListRequest, ResourceList } from './list.js'
import { MemberChanges } from './member-changes.js'
import { nameKey } from './name-key.js'
import { operationsOf } from './patch.js'
import { type ProvisioningParts, transact, updateAccounts } from './provisioning.js'
import { entryOf, readText, wants } from './resource.js'
import { group as resource } from './schema.js'
import { type ResourceRow, type ScimCall, ScimTable, type VersionedResource } from './table.js'
import { externalIdOf } from './users.js'

export interface GroupRow extends ResourceRow {
  display_name: string
}

interface Draft {
  displayName: string
  externalId: string | undefined
}

const TABLE = new ScimTable<GroupRow>('scim_group', resource)
const MAX_DISPLAY_NAME = 128
/** Maximum number of members on one page of groups. A single group is always returned completely. */
const MAX_MEMBERS_SHOWN = 20_000

export interface ScimGroupsParts extends ProvisioningParts {
  /** Throws `conflict` if this provider may not fill the group. */
  refuseForeignGroup: (provider: string, displayName: string, client: pg.PoolClient) => Promise<void>
}

export class ScimGroups {
  readonly #parts: ScimGroupsParts

  constructor(parts: ScimGroupsParts) {
    this.#parts = parts
  }

  /** Returns groups with their members. The page is shortened if it would contain too many members. */
  async list(call: ScimCall, ask: ListRequest): Promise<ResourceList> {
    const { pool } = this.#parts
    const columns = 'r.*, (select count(*) from scim_member m where m.group_id = r.id) as size'
    const { total, rows } = await TABLE.page<{ size: string }>(pool, call.provider, ask, columns)
    const shown = wants(call.selection, 'members') ? withinMemberLimit(rows) : rows
    return { total, items: (await this.#resources(pool, call, shown)).map(({ json }) => json) }
  }

  /** Throws `missing`. */
  async get(call: ScimCall, id: string): Promise<VersionedResource> {
    const { pool } = this.#parts
    return this.#shown(pool, call, [await TABLE.row(pool, call.provider, id)], id)
  }

  create(call: ScimCall, sent: ScimValues): Promise<VersionedResource> {
    const { provider } = call
    const draft = draftOf(sent)
    const members = new MemberChanges().set(entryOf(sent, 'members'))
    return transact(this.#parts, async (client) => {
      const id = randomUUID()
      const { rows } = await client.query<GroupRow>(
        `insert into scim_group (id, provider, display_key, display_name, external_id, created_at, modified_at)
         values ($1, $2, $3, $4, $5, $6, $6) returning *`,
        [id, provider, ...columnsOf(draft), this.#now()],
      )
      await this.#parts.refuseForeignGroup(provider, draft.displayName, client)
      await this.#updateMembers(client, provider, await members.write(client, provider, id))
      return this.#shown(client, call, rows, id)
    })
  }

  replace(call: ScimCall, id: string, sent: ScimValues): Promise<VersionedResource> {
    const draft = draftOf(sent)
    const members = new MemberChanges().set(entryOf(sent, 'members'))
    return transact(this.#parts, async (client) => {
      const before = await TABLE.locked(client, call, id)
      const after = await this.#write(client, call.provider, before, draft, members)
      return this.#shown(client, call, [after], id)
    })
  }

  patch(call: ScimCall, id: string, sent: ScimValues): Promise<string> {
    const operations = operationsOf(sent, resource)
    return transact(this.#parts, async (client) => {
      const before = await TABLE.locked(client, call, id)
      const members = new MemberChanges()
      const values: ScimValues = { displayName: before.display_name, externalId: before.external_id }
      for (const { kind, target, value } of operations) {
        if (target.attribute.name === 'members') await members.apply(client, id, kind, target, value)
        else values[target.attribute.name] = kind === 'remove' ? undefined : value
      }
      return (await this.#write(client, call.provider, before, draftOf(values), members)).version
    })
  }

  remove(call: ScimCall, id: string): Promise<void> {
    const { provider } = call
    return transact(this.#parts, async (client) => {
      await TABLE.locked(client, call, id)
      const left = await new MemberChanges().set([]).write(client, provider, id)
      await client.query('delete from scim_group where id = $1', [id])
      await this.#updateMembers(client, provider, left)
    })
  }

  async #write(
    client: pg.PoolClient,
    provider: string,
    before: GroupRow,
    draft: Draft,
    members: MemberChanges,
  ): Promise<GroupRow> {
    const renamed = draft.displayName !== before.display_name
    if (renamed) await this.#parts.refuseForeignGroup(provider, draft.displayName, client)
    const changed = await members.write(client, provider, before.id)
    const { rows } = await client.query<GroupRow>(
      `update scim_group set display_key = $2, display_name = $3, external_id = $4, version = version + 1, modified_at = $5
       where id = $1 and ($6 or (display_name, external_id) is distinct from ($3, $4)) returning *`,
      [before.id, ...columnsOf(draft), this.#now(), changed.length > 0],
    )
    const all = renamed
      ? [...changed, ...(await membersOf(client, [before.id])).map(({ user_id }) => user_id)]
      : changed
    await this.#updateMembers(client, provider, [...new Set(all)])
    return rows[0] ?? before
  }

  /** Updates the users' own resources too, because they list the groups. */
  async #updateMembers(client: pg.PoolClient, provider: string, users: readonly string[]): Promise<void> {
    await client.query('update scim_user set version = version + 1, modified_at = $2 where id = any($1)', [
      users,
      this.#now(),
    ])
    await updateAccounts(this.#parts, client, provider, users, false)
  }

  async #shown(
    client: Pick<pg.Pool, 'query'>,
    call: ScimCall,
    rows: GroupRow[],
    id: string,
  ): Promise<VersionedResource> {
    return TABLE.first(await this.#resources(client, call, rows), id)
  }

  async #resources(client: Pick<pg.Pool, 'query'>, call: ScimCall, rows: GroupRow[]): Promise<VersionedResource[]> {
    const ids = rows.map(({ id }) => id)
    const members = new Map(ids.map((id): [string, ScimValues[]] => [id, []]))
    if (wants(call.selection, 'members'))
      for (const { group_id, user_id } of await membersOf(client, ids))
        members.get(group_id)?.push({ value: user_id, $ref: `${call.base}/Users/${user_id}`, type: 'User' })
    return rows.map((row) =>
      TABLE.shown(call, row, { displayName: row.display_name, members: members.get(row.id) ?? [] }),
    )
  }

  #now(): string {
    return new Date(this.#parts.nowMs()).toISOString()
  }
}

/** A server "MAY return fewer results" than requested (RFC 7644, section 3.4.2.4). */
function withinMemberLimit<R extends { size: string }>(rows: R[]): R[] {
  let members = 0
  const end = rows.findIndex(({ size }) => {
    members += Number(size)
    return members > MAX_MEMBERS_SHOWN
  })
  return end < 0 ? rows : rows.slice(0, Math.max(1, end))
}

/** Throws `invalidValue`. */
function draftOf(sent: ScimValues): Draft {
  const displayName = readText('displayName', entryOf(sent, 'displayName') ?? '', MAX_DISPLAY_NAME)
  if (displayName.trim() === '' || /\p{Cc}/u.test(displayName))
    throw invalid('invalidValue', 'A group must have a displayName without control characters')
  return { displayName, externalId: externalIdOf(sent) }
}

function columnsOf({ displayName, externalId }: Draft): [string, string, string | null] {
  return [nameKey(displayName), displayName, externalId ?? null]
}

async function membersOf(
  client: Pick<pg.Pool, 'query'>,
  groups: readonly string[],
): Promise<{ group_id: string; user_id: string }[]> {
  const { rows } = await client.query<{ group_id: string; user_id: string }>(
    'select group_id, user_id from scim_member where group_id = any($1) order by group_id, user_id',
    [groups],
  )
  return rows
}
