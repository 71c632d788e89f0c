/** Whatever follows the log reads it in pages of a few megabytes, however large its entries are, and misses none of them. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { generic } from '../../formats/generic.js'
import { readLogPage } from '../../primary/database/log/entries.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { LogPages } from '../../primary/events/log-pages.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

describe('pages of a log with large entries', () => {
  const [heavy, light] = [repositoryRecord('heavy'), repositoryRecord('light')]
  /** The entries 3 to 9: their repositories, and their sizes in MiB. */
  const PUBLISHES = [
    [heavy, 5],
    [light, 0],
    [heavy, 3],
    [light, 0],
    [heavy, 3],
    [heavy, 0],
    [light, 0],
  ] as const
  let database: TestDatabase
  let ledger: PostgresLedger
  let metadata: MetadataState

  before(async () => {
    database = await testDatabase()
    metadata = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    let nowMs = Date.UTC(2026, 0)
    const now = () => new Date(nowMs++).toISOString()
    ledger = new PostgresLedger(database.pool, metadata, now)
    for (const record of [heavy, light])
      await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'ann' })
    for (const [i, [{ scope }, mebibytes]] of PUBLISHES.entries()) {
      const meta = JSON.stringify({ text: 'x'.repeat(mebibytes * 1024 * 1024) })
      const manifest = { package: 'leaf', version: `${i}`, files: [], meta, publishedAt: now() }
      await ledger.commit({ scope, steps: [{ kind: 'publish', manifest }], by: 'ann' })
    }
  })
  after(async () => {
    await ledger.close()
    await database.close()
  })

  async function pages(limit: number): Promise<string> {
    const found: number[][] = []
    for (let isFull = true; isFull;) {
      const page = await readLogPage(database.pool, found.at(-1)?.at(-1) ?? 0, limit)
      found.push(page.items.map(({ item }) => item.number))
      isFull = page.isFull
    }
    return found.join(' ')
  }

  it('a page of the log ends with the entry that fills it', async () => {
    assert.equal(await pages(100), '1,2,3 4,5,6,7 8,9')
    assert.equal(await pages(2), '1,2 3 4,5 6,7 8,9 ')
  })

  it('every large publish becomes one event, although they do not fit into one page', async () => {
    const log = new LogPages({ pool: database.pool, metadata, formats: [generic] })
    const ends: number[] = []
    const ids: string[] = []
    for (let page = await log.after({ epoch: 1, number: 2 }); page; page = await log.after(page.end)) {
      ends.push(page.end.number)
      ids.push(...(await page.events()).map(({ id }) => id))
    }
    assert.deepEqual(ends, [3, 6, 9])
    assert.equal(new Set(ids).size, PUBLISHES.length)
    assert.equal(ids.length, PUBLISHES.length)
  })
})
