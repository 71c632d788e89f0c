/** Collects the changes that one request makes to a group's members, and writes them as a difference to the stored members. */

import type pg from 'pg'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { invalid } from './error.js'
import { matchesFilter } from './evaluate.js'
import type { Filter, PatchTarget } from './filter.js'
import type { PatchOperation } from './patch.js'
import { objectOf, readText } from './resource.js'
import { memberCondition } from './sql.js'

const MAX_MEMBERS = 50_000

export class MemberChanges {
  /** The complete new list of members. Undefined if only #left and #come apply to the stored members. */
  #all: Set<string> | undefined
  readonly #joined = new Set<string>()
  readonly #left = new Set<string>()

  set(sent: unknown): this {
    this.#all = new Set(idsOf(sent))
    return this
  }

  async apply(
    client: pg.PoolClient,
    group: string,
    kind: PatchOperation['kind'],
    target: PatchTarget,
    sent: unknown,
  ): Promise<void> {
    const { filter, sub } = target
    if (sub || (filter && kind !== 'remove'))
      throw invalid('invalidPath', 'Members are added, removed and replaced as a whole')
    if (filter) this.#remove([...(await matchingMembers(client, group, target)), ...(await this.#pending(filter))])
    else if (kind === 'add') this.#add(idsOf(sent))
    else if (kind === 'replace') this.set(sent)
    // Entra ID lists the members to remove in the value instead of the path.
    else if (sent !== undefined && sent !== null) this.#remove(idsOf(sent))
    else this.set([])
  }

  /** Returns the users who joined or left. Throws `invalidValue` for users unknown to the provider. */
  async write(client: pg.PoolClient, provider: string, group: string): Promise<string[]> {
    const left = this.#all
      ? await ids(
          client,
          'delete from scim_member where group_id = $1 and user_id not in (select unnest($2::text[])) returning user_id',
          [group, [...this.#all]],
        )
      : await ids(client, 'delete from scim_member where group_id = $1 and user_id = any($2) returning user_id', [
          group,
          [...this.#left],
        ])
    const wanted = [...(this.#all ?? this.#joined)]
    await demandUsers(client, provider, wanted)
    const come = await ids(
      client,
      `insert into scim_member (group_id, user_id) select $1, unnest($2::text[]) on conflict do nothing returning user_id`,
      [group, wanted],
    )
    return [...left, ...come]
  }

  #add(users: string[]): void {
    for (const user of users) {
      this.#all?.add(user)
      this.#joined.add(user)
      this.#left.delete(user)
    }
  }

  #remove(users: string[]): void {
    for (const user of users) {
      this.#all?.delete(user)
      this.#joined.delete(user)
      this.#left.add(user)
    }
  }

  async #pending(filter: Filter): Promise<string[]> {
    const matching: string[] = []
    for (const value of this.#all ?? this.#joined) {
      if (pace.isDue) await pace.rest()
      if (matchesFilter({ value, type: 'User' }, filter)) matching.push(value)
    }
    return matching
  }
}

/** Throws `invalidValue`. */
function idsOf(sent: unknown): string[] {
  const list = sent === undefined || sent === null ? [] : [sent].flat()
  if (list.length > MAX_MEMBERS) throw invalid('tooMany', `There are more than ${MAX_MEMBERS} members`)
  return list.map((one) => {
    return readText('value', typeof one === 'string' ? one : objectOf(one, 'A member').value)
  })
}

async function matchingMembers(client: pg.PoolClient, group: string, { filter }: PatchTarget): Promise<string[]> {
  if (!filter) return []
  const values: unknown[] = [group]
  const condition = memberCondition(filter, values)
  return ids(client, `select m.user_id from scim_member m where m.group_id = $1 and ${condition}`, values)
}

async function demandUsers(client: pg.PoolClient, provider: string, wanted: string[]): Promise<void> {
  const known = new Set(
    await ids(client, 'select id as user_id from scim_user where provider = $1 and id = any($2)', [provider, wanted]),
  )
  const stranger = wanted.find((id) => !known.has(id))
  if (stranger !== undefined) throw invalid('invalidValue', `There is no user ${stranger.slice(0, 100)}`)
}

async function ids(client: pg.PoolClient, sql: string, values: unknown[]): Promise<string[]> {
  const { rows } = await client.query<{ user_id: string }>(sql, values)
  return rows.map(({ user_id }) => user_id)
}
