/** The roots of the log's tiles that the primary stores for its proofs. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type pg from 'pg'
import { storedTree } from '../../primary/database/log/tiles.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { followTiles } from '../../primary/storage/tile-follower.js'
import { MerkleTree } from '../../protocol/contract/log/merkle.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { logReaderOf } from '../support/log-reader.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

describe('the stored tiles of the log', () => {
  const record = repositoryRecord('main')
  let database: TestDatabase
  let state: MetadataState
  let ledger: PostgresLedger

  before(async () => {
    database = await testDatabase()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, () => '2026-01-01T00:00:00.000Z')
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'ann' })
  })
  after(async () => {
    await ledger.close()
    await database.close()
  })

  async function grow(changes: number): Promise<void> {
    const steps = Array.from(
      { length: changes },
      (): Step => ({ kind: 'amend', package: 'p', version: null, meta: '' }),
    )
    await ledger.commit({ scope: record.scope, steps, by: 'ann' })
  }

  async function follow(): Promise<void> {
    const reader = logReaderOf(database.pool, state)
    await followTiles(reader).catchUp()
    await reader.close()
  }

  /** Compares the first proof of a new process with one from all leaves. Returns the number of leaves that it has read. */
  async function leavesForProof(): Promise<number> {
    const { pool } = database
    let read = 0
    const query = async (asked: pg.QueryConfig) => {
      const result = await pool.query<{ leaves?: Buffer }>(asked)
      read += (result.rows[0]?.leaves?.length ?? 0) / 32
      return result
    }
    const { rows } = await pool.query<{ leaf: Buffer }>('select leaf from log order by number')
    const whole = new MerkleTree(Buffer.concat(rows.map(({ leaf }) => leaf)))
    assert.deepEqual(await storedTree({ query } as pg.Pool).proof(5, rows.length), whole.proof(4, 1))
    return read
  }

  it('the first proof reads only its own tile, and the entries that the follower has not stored yet', async () => {
    for (const changes of [299, 730]) {
      await grow(changes)
      await follow()
    }
    assert.equal(await leavesForProof(), 256 + 6)
    await grow(256)
    assert.equal(await leavesForProof(), 256 + 256 + 6)
  })

  it('the tiles of an earlier epoch are not used', async () => {
    await database.pool.query(`update head set epoch = 2; update log set leaf = sha256(leaf) where number = 300`)
    assert.equal(await leavesForProof(), 256 + 1286)
  })
})
