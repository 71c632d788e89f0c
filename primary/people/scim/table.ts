/** What users and groups have in common as rows of Postgres: how they are listed, read, locked for a change, and shown. */
import type pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ScimValues } from './evaluate.js'
import { clausesOf, type ListRequest } from './list.js'
import { type Selection, select } from './resource.js'
import type { ResourceType } from './schema.js'

/** What every request says besides the resource that it is about. */
export interface ScimCall {
  provider: string
  /** URL of `/scim/v2`, for references. */
  base: string
  selection: Selection
  ifMatch: string | undefined
}

export interface ResourceRow {
  id: string
  external_id: string | null
  version: string
  created_at: Date
  modified_at: Date
}

export interface VersionedResource {
  version: string
  json: ScimValues
}

export class ScimTable<R extends ResourceRow> {
  readonly #name: string
  readonly #resource: ResourceType

  constructor(name: 'scim_user' | 'scim_group', resource: ResourceType) {
    this.#name = name
    this.#resource = resource
  }

  /** A page of rows, and the number of all that match. `columns`: what to select; the table is called `r`. */
  async page<More>(
    pool: pg.Pool,
    provider: string,
    ask: ListRequest,
    columns = 'r.*',
  ): Promise<{ total: number; rows: (R & More)[] }> {
    const values: unknown[] = [provider]
    const { where, order } = clausesOf(ask, this.#resource, values)
    const from = `from ${this.#name} r where r.provider = $1${where}`
    const total = Number((await pool.query(`select count(*) as total ${from}`, values)).rows[0].total)
    const page = `select ${columns} ${from} order by ${order} offset ${ask.offset} limit ${ask.limit}`
    return { total, rows: ask.limit > 0 ? (await pool.query<R & More>(page, values)).rows : [] }
  }

  /** Throws `missing`. */
  async row(client: Pick<pg.Pool, 'query'>, provider: string, id: string, lock: '' | 'for update' = ''): Promise<R> {
    const { rows } = await client.query<R>(`select * from ${this.#name} where provider = $1 and id = $2 ${lock}`, [
      provider,
      id,
    ])
    return this.first(rows, id)
  }

  /** Locks a row, and checks If-Match (RFC 7644, section 3.14). Throws `missing` and `precondition`. */
  async locked(client: pg.PoolClient, { provider, ifMatch }: ScimCall, id: string): Promise<R> {
    const row = await this.row(client, provider, id, 'for update')
    if (ifMatch === undefined || ifMatch.trim() === '*') return row
    // Clients send both weak and strong tags.
    if ([...ifMatch.matchAll(/"([^"]*)"/g)].some(([, tag]) => tag === row.version)) return row
    throw new RegistryError('precondition', 'The resource has changed since it was read; read it again')
  }

  /** Throws `missing` if nothing was found for this id. */
  first<T>([found]: readonly T[], id: string): T {
    if (found) return found
    throw new RegistryError('missing', `There is no ${this.#resource.name.toLowerCase()} ${id.slice(0, 100)}`)
  }

  /** The resource with the attributes that the client has selected. */
  shown({ base, selection }: ScimCall, row: R, attributes: ScimValues): VersionedResource {
    const { name, endpoint, schema, extension } = this.#resource
    const whole = {
      schemas: extension && attributes[extension.schema] ? [schema, extension.schema] : [schema],
      id: row.id,
      ...(row.external_id === null ? {} : { externalId: row.external_id }),
      ...attributes,
      meta: {
        resourceType: name,
        created: row.created_at.toISOString(),
        lastModified: row.modified_at.toISOString(),
        location: `${base}${endpoint}/${row.id}`,
        version: tagOf(row.version),
      },
    }
    return { version: row.version, json: select(whole, selection, this.#resource) }
  }
}

export function tagOf(version: string): string {
  return `W/"${version}"`
}
