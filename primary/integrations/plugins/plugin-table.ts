/** Plugins in Postgres, each with its place in the log. */
import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import { seal, unseal } from '../../database/sealing.js'
import type { InstalledPlugin } from './plugin.js'

interface PluginRow {
  name: string
  source: string
  record: string
  sealed: Buffer
}

export class PluginTable {
  readonly #db: Pick<pg.Pool, 'query'>
  readonly #key: Uint8Array

  /** `key`: encrypts secrets. */
  constructor(db: Pick<pg.Pool, 'query'>, key: Uint8Array) {
    this.#db = db
    this.#key = key
  }

  async all(): Promise<InstalledPlugin[]> {
    const { rows } = await this.#db.query<PluginRow>('select name, source, record, sealed from plugin')
    return rows.map((row) => ({
      ...(JSON.parse(row.record) as Omit<InstalledPlugin, 'name' | 'source' | 'secrets'>),
      name: row.name,
      source: row.source,
      secrets: this.#secrets(row),
    }))
  }

  /** A plugin's events begin at `head` when it is first enabled with the function onEvent. */
  async save({ name, source, secrets, ...record }: InstalledPlugin, head: Position): Promise<void> {
    const follows = record.manifest.functions.includes('onEvent')
    const begin = follows && record.isEnabled ? [head.epoch, head.number] : [null, null]
    await this.#db.query(
      `insert into plugin as old (name, source, record, sealed, epoch, number) values ($1, $2, $3, $4, $5, $6)
       on conflict (name) do update set source = $2, record = $3, sealed = $4,
         epoch = case when $7 then coalesce(old.epoch, $5) end, number = case when $7 then coalesce(old.number, $6) end`,
      [
        name,
        source,
        JSON.stringify(record),
        seal(this.#key, scopeOf(name), JSON.stringify(secrets)),
        ...begin,
        follows,
      ],
    )
  }

  async remove(name: string): Promise<void> {
    await this.#db.query('delete from plugin where name = $1', [name])
  }

  async position(name: string): Promise<Position | undefined> {
    const { rows } = await this.#db.query<{ epoch: string; number: string }>(
      'select epoch, number from plugin where name = $1 and epoch is not null',
      [name],
    )
    return rows[0] && { epoch: Number(rows[0].epoch), number: Number(rows[0].number) }
  }

  async advance(name: string, { epoch, number }: Position): Promise<void> {
    await this.#db.query('update plugin set epoch = $2, number = $3 where name = $1', [name, epoch, number])
  }

  /** If the key was lost, the plugin lacks its secrets, and fails until they are set again. */
  #secrets({ name, sealed }: PluginRow): Record<string, string> {
    try {
      return JSON.parse(unseal(this.#key, scopeOf(name), sealed)) as Record<string, string>
    } catch {
      return {}
    }
  }
}

function scopeOf(name: string): string {
  return `plugin/${name}`
}
