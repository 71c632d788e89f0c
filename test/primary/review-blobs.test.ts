import assert from 'node:assert/strict'
import { it } from 'node:test'
import type pg from 'pg'
import { quarantinedBlobs } from '../../primary/packages/admission/review-blobs.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { VersionReview } from '../../protocol/contract/records/packages.js'
import { markOf } from '../../protocol/stores/metadata/review-mark.js'
import { testDatabase } from '../support/postgres.js'

const OTHER_VERSIONS = 1000
const LATELY = '2026-02-01T00:00:00.000Z'
const LIMITS = { scopes: ['s'], removedSince: '2026-01-01T00:00:00.000Z' }

function heldRow(digest: string, removedAt?: string): string {
  const review = { state: 'held', arrived: [{ path: digest, digest, size: 1 }] } as unknown as VersionReview
  return JSON.stringify({ files: [markOf(review)], removedAt })
}

it('garbage collection finds the blobs of held and of recently removed held versions without reading other versions', async (t) => {
  const database = await testDatabase()
  const client = await database.pool.connect()
  t.after(async () => {
    client.release(true)
    await database.close()
  })
  const addHeld = (digest: string, removedAt?: string) =>
    client.query(`insert into record (kind, scope, name, sub, since, value) values ('version', 's', $1, '1', 1, $2)`, [
      digest,
      heldRow(digest, removedAt),
    ])
  const rowsRead = async () => {
    const { rows } = await client.query<{ count: string }>(
      `select seq_tup_read + idx_tup_fetch as count from pg_stat_xact_user_tables where relname = 'record'`,
    )
    return Number(rows[0]?.count)
  }

  await client.query('begin')
  await client.query(
    `insert into record (kind, scope, name, sub, since, value)
     select 'version', 's', 'other-' || i, '1', 1, '{"files":[]}' from generate_series(1, $1::int) as i`,
    [OTHER_VERSIONS],
  )
  await addHeld('held')
  await addHeld('removed-lately', LATELY)
  await addHeld('removed-long-ago', '2025-02-01T00:00:00.000Z')
  await client.query('analyze record')
  const before = await rowsRead()
  const isKept = await quarantinedBlobs.others?.keeper?.(client, undefined as never, LIMITS)
  const digests = ['held', 'removed-lately', 'removed-long-ago'] as Digest[]
  assert.deepEqual(
    digests.filter((digest) => isKept?.(digest)),
    ['held', 'removed-lately'],
  )
  assert.ok((await rowsRead()) - before <= 2 * digests.length)
})

it('garbage collection keeps the blobs of a held version that is restored or removed between its queries', async (t) => {
  const { pool, close } = await testDatabase()
  t.after(close)
  await pool.query(`insert into record (kind, scope, name, sub, since, value) values ('version', 's', 'p', '1', 1, '')`)
  const store = (removedAt?: string) =>
    pool.query(`update record set value = $1 where kind = 'version'`, [heldRow('held', removedAt)])

  for (const [change, from, to] of [
    ['restored', LATELY, undefined],
    ['removed', undefined, LATELY],
  ])
    for (const changesAfter of [1, 2]) {
      await store(from)
      let queries = 0
      const query = async (text: string, values: unknown[]) => {
        const result = await pool.query(text, values)
        if (++queries === changesAfter) await store(to)
        return result
      }
      const isKept = await quarantinedBlobs.others?.keeper?.({ query } as pg.Pool, undefined as never, LIMITS)
      assert.ok(isKept?.('held' as Digest), `${change} after query ${changesAfter}`)
    }
})
