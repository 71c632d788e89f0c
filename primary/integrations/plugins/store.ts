/** The small store of a plugin: JSON by key, encrypted in Postgres. */
import type pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { seal, unseal } from '../../database/sealing.js'
import type { PluginStore } from './host.js'

const MOST_KEYS = 5000
const MOST_BYTES = 4 * 1024 * 1024
const VALUE_BYTES = 64 * 1024

export function storeOf(plugin: string, db: Pick<pg.Pool, 'query'>, sealingKey: Uint8Array): PluginStore {
  const scopeOf = (key: string) => `plugin/${plugin}/${key}`
  return {
    async get(key) {
      const { rows } = await db.query<{ sealed: Buffer }>(
        'select sealed from plugin_value where plugin = $1 and key = $2',
        [plugin, key],
      )
      return rows[0] && unseal(sealingKey, scopeOf(key), rows[0].sealed)
    },
    async set(key, json) {
      if (json === null) {
        await db.query('delete from plugin_value where plugin = $1 and key = $2', [plugin, key])
        return
      }
      refuseLarge(json)
      const { rowCount } = await db.query(
        `insert into plugin_value (plugin, key, sealed) select $1::text, $2::text, $3::bytea
         from plugin_value where plugin = $1 and key <> $2
         having count(*) < $4 and coalesce(sum(length(sealed)), 0) + length($3::bytea) <= $5
         on conflict (plugin, key) do update set sealed = excluded.sealed`,
        [plugin, key, seal(sealingKey, scopeOf(key), json), MOST_KEYS, MOST_BYTES],
      )
      if (rowCount === 0) throw full()
    },
  }
}

/** A store whose changes stay in memory, for trials and tests. `base`: where other keys are read. */
export function scratchStore(base?: Pick<PluginStore, 'get'>): PluginStore {
  const changed = new Map<string, string | null>()
  let size = 0
  return {
    get: async (key) => (changed.has(key) ? (changed.get(key) ?? undefined) : base?.get(key)),
    async set(key, json) {
      if (json !== null) refuseLarge(json)
      const after = size + (json?.length ?? 0) - (changed.get(key)?.length ?? 0)
      if (after > MOST_BYTES || (changed.size >= MOST_KEYS && !changed.has(key))) throw full()
      size = after
      changed.set(key, json)
    },
  }
}

function refuseLarge(json: string): void {
  if (Buffer.byteLength(json) > VALUE_BYTES)
    throw new RegistryError('too_large', `A value in the store has at most ${VALUE_BYTES} bytes`)
}

function full(): RegistryError {
  return new RegistryError('over_quota', `The store is full: it holds ${MOST_KEYS} keys and ${MOST_BYTES} bytes`)
}
