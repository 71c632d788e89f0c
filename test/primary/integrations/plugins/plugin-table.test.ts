/** Plugins in the database, after a rescue and after the loss of the key. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { fingerprints, readParcel, writeParcels } from '../../../../primary/backups/rescue/parcels.js'
import { DECLARED } from '../../../../primary/features.js'
import { DEFAULT_CHOICES, type InstalledPlugin } from '../../../../primary/integrations/plugins/plugin.js'
import { PluginTable } from '../../../../primary/integrations/plugins/plugin-table.js'
import { storeOf } from '../../../../primary/integrations/plugins/store.js'
import { type TestDatabase, testDatabase } from '../../../support/postgres.js'

const KEY = randomBytes(32)
const PLUGIN: InstalledPlugin = {
  name: 'gate',
  source: 'export function onEvent() {}',
  sha256: '',
  origin: 'https://tools.example/gate.js',
  manifest: {
    name: 'gate',
    version: '1',
    description: '',
    events: [],
    hosts: [],
    may: [],
    settings: {},
    functions: ['onEvent'],
  },
  settings: { most: 3 },
  secrets: { token: 'a secret of the plugin' },
  isEnabled: true,
  installedAt: '2026-01-01T00:00:00.000Z',
  ...DEFAULT_CHOICES,
}

describe('a plugin in the database', () => {
  let database: TestDatabase
  let table: PluginTable
  before(async () => {
    database = await testDatabase()
    table = new PluginTable(database.pool, KEY)
    await table.save(PLUGIN, { epoch: 1, number: 5 })
  })
  after(() => database.close())

  it('has neither its secrets nor its store in plain text, and lacks only the secrets if the key is lost', async () => {
    await storeOf('gate', database.pool, KEY).set('token', '"a secret of the plugin"')
    const { rows } = await database.pool.query(
      `select record || encode(p.sealed || v.sealed, 'escape') as text from plugin p, plugin_value v`,
    )
    assert.doesNotMatch(rows[0].text, /a secret/)
    assert.deepEqual(await new PluginTable(database.pool, randomBytes(32)).all(), [{ ...PLUGIN, secrets: {} }])
  })

  it('comes back from its parcel for a rescue, which does not change with each event', async () => {
    const before = await fingerprints(database.pool, DECLARED)
    await table.advance('gate', { epoch: 1, number: 9 })
    assert.deepEqual(await fingerprints(database.pool, DECLARED), before)
    const parcel = await readParcel(database.pool, DECLARED, 'plugin/gate')
    await table.remove('gate')
    await writeParcels(database.pool, DECLARED, new Map([['plugin/gate', parcel]]))
    assert.deepEqual(await table.all(), [PLUGIN])
  })
})
