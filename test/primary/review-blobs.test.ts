import assert from 'node:assert/strict'
import { it } from 'node:test'
import { quarantinedBlobs } from '../../primary/packages/admission/review-blobs.js'
import { markOf } from '../../protocol/metadata/review-mark.js'
import type { Digest } from '../../protocol/records/files.js'
import type { VersionReview } from '../../protocol/records/packages.js'
import { testDatabase } from '../support/postgres.js'

const OTHER_VERSIONS = 1000

it('garbage collection finds the blobs of held and of recently removed held versions without reading other versions', async (t) => {
  const database = await testDatabase()
  const client = await database.pool.connect()
  t.after(async () => {
    client.release(true)
    await database.close()
  })
  const addHeld = (digest: string, removedAt?: string) => {
    const review = { state: 'held', arrived: [{ path: digest, digest, size: 1 }] } as unknown as VersionReview
    return client.query(
      `insert into record (kind, scope, name, sub, since, value) values ('version', 's', $1, '1', 1, $2)`,
      [digest, JSON.stringify({ files: [markOf(review)], removedAt })],
    )
  }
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
  await addHeld('removed-lately', '2026-02-01T00:00:00.000Z')
  await addHeld('removed-long-ago', '2025-02-01T00:00:00.000Z')
  await client.query('analyze record')
  const before = await rowsRead()
  const limits = { scopes: ['s'], removedSince: '2026-01-01T00:00:00.000Z' }
  const isKept = await quarantinedBlobs.others?.keeper?.(client, undefined as never, limits)
  const digests = ['held', 'removed-lately', 'removed-long-ago'] as Digest[]
  assert.deepEqual(
    digests.filter((digest) => isKept?.(digest)),
    ['held', 'removed-lately'],
  )
  assert.equal((await rowsRead()) - before, digests.length)
})
