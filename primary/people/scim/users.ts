/**
 * Users as reported by a company's identity provider. A user whom the provider deletes disappears from SCIM and loses all
 * sessions and tokens. The account stays, disabled, because the audit trail refers to its name. The same person gets it back
 * when the same `externalId` is provisioned again.
 */
import { randomUUID } from 'node:crypto'
import type pg from 'pg'
import { invalid } from './error.js'
import type { ScimValues } from './evaluate.js'
import type { ListRequest, ResourceList } from './list.js'
import { nameKey } from './name-key.js'
import { operationsOf, patched } from './patch.js'
import type { ProvisionedAccounts } from './provisioned-accounts.js'
import { managedIdentityOf, type ProvisioningParts, transact, updateAccounts } from './provisioning.js'
import { entryOf, read, readText, wants } from './resource.js'
import { user as resource } from './schema.js'
import { type ResourceRow, type ScimCall, ScimTable, type VersionedResource } from './table.js'

interface Row extends ResourceRow {
  attributes: ScimValues
}

interface Draft {
  externalId: string | undefined
  attributes: ScimValues
}

interface GroupRow {
  user_id: string
  id: string
  display_name: string
}

const TABLE = new ScimTable<Row>('scim_user', resource)
const MAX_USER_NAME = 256
const MAX_EXTERNAL_ID = 512

export class ScimUsers {
  readonly #parts: ProvisioningParts
  readonly #provisionedAccounts: ProvisionedAccounts

  constructor(parts: ProvisioningParts, provisionedAccounts: ProvisionedAccounts) {
    this.#parts = parts
    this.#provisionedAccounts = provisionedAccounts
  }

  async list(call: ScimCall, ask: ListRequest): Promise<ResourceList> {
    const { pool } = this.#parts
    const { total, rows } = await TABLE.page(pool, call.provider, ask)
    return { total, items: (await this.#resources(pool, call, rows)).map(({ json }) => json) }
  }

  /** Throws `missing`. */
  async get(call: ScimCall, id: string): Promise<VersionedResource> {
    const { pool } = this.#parts
    return this.#shown(pool, call, [await TABLE.row(pool, call.provider, id)], id)
  }

  create(call: ScimCall, sent: ScimValues): Promise<VersionedResource> {
    const { provider } = call
    const draft = draftOf(sent)
    draft.attributes.active ??= true
    return transact(this.#parts, async (client) => {
      const id = await this.#reservedId(provider, draft)
      const { rows } = await client.query<Row>(
        `insert into scim_user (id, provider, user_key, external_id, attributes, created_at, modified_at)
         values ($1, $2, $3, $4, $5, $6, $6) returning *`,
        [id, provider, ...columnsOf(draft), this.#now()],
      )
      await this.#provisionedAccounts.adopt(provider, id, String(draft.attributes.userName), draft.externalId)
      await updateAccounts(this.#parts, client, provider, [id], true)
      await client.query('delete from scim_promise where id = $1', [id])
      return this.#shown(client, call, rows, id)
    })
  }

  /** Replaces all attributes. If `active` is missing, it keeps its value. */
  replace(call: ScimCall, id: string, sent: ScimValues): Promise<VersionedResource> {
    const draft = draftOf(sent)
    return this.#change(call, id, ({ attributes: { active } }) => {
      draft.attributes.active ??= active ?? true
      return draft
    })
  }

  patch(call: ScimCall, id: string, sent: ScimValues): Promise<VersionedResource> {
    const operations = operationsOf(sent, resource)
    return this.#change(call, id, async ({ attributes, external_id }) => {
      const { externalId, ...rest } = await patched(
        { ...attributes, ...(external_id === null ? {} : { externalId: external_id }) },
        operations,
      )
      const active = rest.active ?? attributes.active ?? true
      return draftOf({ ...rest, active, externalId })
    })
  }

  remove(call: ScimCall, id: string): Promise<void> {
    const { provider } = call
    const { federation } = this.#parts
    return transact(this.#parts, async (client) => {
      const row = await TABLE.locked(client, call, id)
      await client.query(
        'update scim_group set version = version + 1 where id in (select group_id from scim_member where user_id = $1)',
        [id],
      )
      await client.query('delete from scim_user where id = $1', [id])
      await federation.updateManaged([{ ...managedIdentityOf(provider, id, row.attributes, []), active: false }], false)
      await this.#provisionedAccounts.leave(provider, id, row.external_id ?? undefined)
    })
  }

  /** Reserves an id outside of the transaction, because the account is created for this id even if the transaction fails. */
  async #reservedId(provider: string, draft: Draft): Promise<string> {
    const [userKey, externalId] = columnsOf(draft)
    const { rows } = await this.#parts.pool.query<{ id: string }>(
      `insert into scim_promise (provider, user_key, external_id, id) values ($1, $2, $3, $4)
       on conflict (provider, user_key) do update set external_id = excluded.external_id,
         id = case when scim_promise.external_id is not distinct from excluded.external_id then scim_promise.id else excluded.id end
       returning id`,
      [provider, userKey, externalId, randomUUID()],
    )
    return rows[0]?.id ?? ''
  }

  #change(call: ScimCall, id: string, next: (before: Row) => Draft | Promise<Draft>): Promise<VersionedResource> {
    return transact(this.#parts, async (client) => {
      const before = await TABLE.locked(client, call, id)
      const draft = await next(before)
      const { rows } = await client.query<Row>(
        `update scim_user set user_key = $2, external_id = $3, attributes = $4, version = version + 1, modified_at = $5
         where id = $1 and (attributes, external_id) is distinct from ($4::jsonb, $3::text) returning *`,
        [id, ...columnsOf(draft), this.#now()],
      )
      // Runs even if nothing changes here, so that an account that someone else changed is updated again.
      await updateAccounts(this.#parts, client, call.provider, [id], true)
      return this.#shown(client, call, rows.length > 0 ? rows : [before], id)
    })
  }

  async #shown(client: Pick<pg.Pool, 'query'>, call: ScimCall, rows: Row[], id: string): Promise<VersionedResource> {
    return TABLE.first(await this.#resources(client, call, rows), id)
  }

  async #resources(client: Pick<pg.Pool, 'query'>, call: ScimCall, rows: Row[]): Promise<VersionedResource[]> {
    const groups = wants(call.selection, 'groups') ? await groupsOf(client, rows) : []
    return rows.map((row) => {
      const within = groups
        .filter(({ user_id }) => user_id === row.id)
        .map(({ id, display_name }) => ({
          value: id,
          $ref: `${call.base}/Groups/${id}`,
          display: display_name,
          type: 'direct',
        }))
      return TABLE.shown(call, row, { ...row.attributes, groups: within })
    })
  }

  #now(): string {
    return new Date(this.#parts.nowMs()).toISOString()
  }
}

/** Throws `invalidValue`. */
function draftOf(sent: ScimValues): Draft {
  const attributes = read(resource, sent)
  const userName = readText('userName', attributes.userName ?? '', MAX_USER_NAME)
  if (userName.trim() === '') throw invalid('invalidValue', 'A user must have a userName')
  return { externalId: externalIdOf(sent), attributes }
}

export function externalIdOf(sent: ScimValues): string | undefined {
  const given = entryOf(sent, 'externalId')
  if (given === undefined || given === null || given === '') return undefined
  return readText('externalId', given, MAX_EXTERNAL_ID)
}

function columnsOf({ externalId, attributes }: Draft): [string, string | null, string] {
  return [nameKey(String(attributes.userName)), externalId ?? null, JSON.stringify(attributes)]
}

async function groupsOf(client: Pick<pg.Pool, 'query'>, users: readonly Row[]): Promise<GroupRow[]> {
  if (users.length === 0) return []
  const { rows } = await client.query<GroupRow>(
    `select m.user_id, g.id, g.display_name from scim_member m join scim_group g on g.id = m.group_id
     where m.user_id = any($1) order by g.display_key`,
    [users.map(({ id }) => id)],
  )
  return rows
}
