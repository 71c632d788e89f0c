/** Nodes get blobs from scopes that they may see, unless the rules of the scope block them. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { FleetBlobs } from '../../primary/fleet/blobs.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { decodeBundle, MAX_BUNDLE_BYTES, MAX_BUNDLED_BYTES } from '../../protocol/contract/wire/swarm.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

describe('blobs that nodes request from the primary', () => {
  const { scope } = repositoryRecord('files')
  const blocked = new Set<Digest>()
  let database: TestDatabase
  let dir: string
  let disk: DiskBlobs
  let ledger: PostgresLedger
  let blobs: FleetBlobs
  let sent = 0

  before(async () => {
    database = await testDatabase()
    dir = await mkdtemp(join(tmpdir(), 'cairn-fleet-blobs-'))
    disk = new DiskBlobs(join(dir, 'store'))
    await disk.start()
    const state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, () => new Date().toISOString())
    const record = repositoryRecord('files')
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'files', record }], by: 'admin' })
    blobs = new FleetBlobs({
      metadata: state,
      baselines: { held: () => undefined },
      pool: database.pool,
      blobs: disk,
      passes: async (_, digest) => !blocked.has(digest),
      onBlobBytes: (bytes) => {
        sent += bytes
      },
    })
  })
  after(async () => {
    await ledger.close()
    await disk.close()
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  const write = (size: number) => disk.write(singleChunk(randomBytes(size)), { limit: size })
  const publish = async (name: string, stored: StoredBlob, into = scope): Promise<StoredBlob> => {
    const manifest = { package: name, version: '1', files: [{ path: name, ...stored }], meta: '{}', publishedAt: TIME }
    await ledger.commit({ scope: into, steps: [{ kind: 'publish', manifest, tags: [] }], by: 'x', redeploy: true })
    return stored
  }
  /** Blob sizes by index. */
  const bundle = async (wanted: readonly StoredBlob[], sees = true, of = scope): Promise<Record<number, number>> => {
    const digests = wanted.map(({ digest }) => digest)
    const got: Record<number, number> = {}
    const answer = await blobs.bundle({ scope: of, digests, fetch: false }, () => sees)
    for await (const { place, bytes } of decodeBundle(singleChunk(answer))) got[place] = bytes.length
    return got
  }

  it('a bundle contains the blobs that the scope records and its rules allow, and does not mention others', async () => {
    const [one, two, removed, forbidden] = await Promise.all(
      [10, 20_000, 30, 40].map(async (size) => publish(`a-${size}`, await write(size))),
    )
    assert.ok(one && two && removed && forbidden)
    const unnamed = await write(50)
    await ledger.commit({ scope, steps: [{ kind: 'remove', package: 'a-30', version: '1' }], by: 'x' })
    blocked.add(forbidden.digest)
    const before = sent
    assert.deepEqual(await bundle([unnamed, two, removed, forbidden, one]), { 1: 20_000, 4: 10 })
    assert.equal(sent - before, 20_010)
    assert.deepEqual(await bundle([one], true, 'another'), {})
    assert.deepEqual(await bundle([one], false), {})
    await assert.rejects(
      blobs.open(forbidden.digest, scope, () => true),
      { kind: 'forbidden' },
    )
    await assert.rejects(
      blobs.open(one.digest, scope, () => false),
      { kind: 'missing' },
    )
  })

  it('a bundle over several scopes judges each blob by its own scope', async () => {
    const record = repositoryRecord('others')
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'others', record }], by: 'admin' })
    const [here, there] = [
      await publish('here', await write(11)),
      await publish('there', await write(12), record.scope),
    ]
    const digests = [here, there, there].map(({ digest }) => digest)
    const places = async (sees: (scope: string) => boolean) => {
      const answer = await blobs.bundle({ scope, scopes: [scope, record.scope, scope], digests, fetch: false }, sees)
      const got: number[] = []
      for await (const { place } of decodeBundle(singleChunk(answer))) got.push(place)
      return got.sort()
    }
    assert.deepEqual(await places(() => true), [0, 1])
    assert.deepEqual(await places((one) => one === scope), [0])
  })

  it('a replaced index over the repository is still sent, another replaced file is not', async () => {
    for (const [name, isSent] of Object.entries({ 'stable/': true, moss: false })) {
      const before = await publish(name, await write(60))
      await publish(name, await write(70))
      const opened = blobs.open(before.digest, scope, () => true)
      if (isSent) assert.equal((await opened).size, 60)
      else await assert.rejects(opened, { kind: 'missing' })
    }
  })

  it('a replaced listing is still sent, but only to nodes that ask for it in its own scope', async () => {
    const [undated, dated] = [await write(80), await write(90)]
    for (const blob of [undated, dated])
      await ledger.commit({ scope, steps: [{ kind: 'listing', package: 'rope', blob }], by: 'x' })
    assert.deepEqual(await bundle([undated, dated]), { 0: 80, 1: 90 })
    assert.equal((await blobs.open(undated.digest, scope, () => true)).size, 80)
    assert.deepEqual(await bundle([undated], true, 'another'), {})
  })

  it('a bundle never exceeds the size limit of a reply', async () => {
    const sizes = [MAX_BUNDLED_BYTES + 1, ...Array<number>(5).fill(MAX_BUNDLED_BYTES)]
    const large = await Promise.all(sizes.map(async (size, at) => publish(`b-${at}`, await write(size))))
    const got = await bundle(large)
    assert.deepEqual(Object.keys(got), ['1', '2', '3', '4'])
    assert.equal(
      Object.values(got).reduce((sum, size) => sum + size),
      MAX_BUNDLE_BYTES,
    )
  })
})

const TIME = '2026-01-01T00:00:00.000Z'
