import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, open, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { Level } from 'level'
import { seal, unseal } from '../../node/replica/level-rows.js'
import { Replica } from '../../node/replica/replica.js'
import { leafOf } from '../../protocol/contract/log/entry.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import { type Change, FLEET } from '../../protocol/contract/records/changes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { metadataContract, publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

metadataContract('a replica of a memory ledger', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-replica-'))
  const ledger = await MemoryLedger.open()
  const log = new SignedLog(ledger)
  const replica = await Replica.open({ dir, fleet: log.fleet, publicKey: log.publicKey, onAlarm: assert.fail })
  return {
    ledger,
    metadata: replica.state,
    settle: async () => {
      const { items, note } = log.batch()
      await replica.receive(items, note)
    },
    close: async () => {
      await replica.close()
      await rm(dir, { recursive: true })
    },
  }
})

describe('a replica', () => {
  let dir: string
  let ledger: MemoryLedger
  let log: SignedLog
  let replica: Replica
  let alarms: string[]
  const record = repositoryRecord('repo')

  const reopen = async () => {
    replica = await Replica.open({
      dir,
      fleet: log.fleet,
      publicKey: log.publicKey,
      onAlarm: (sentence) => alarms.push(sentence),
    })
  }

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-replica-'))
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    alarms = []
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    await reopen()
  })
  afterEach(async () => {
    await replica.close()
    await rm(dir, { recursive: true })
  })

  async function publishMany(count: number, from = 0) {
    for (let i = from; i < from + count; i++)
      await ledger.commit({ scope: record.scope, steps: [publish(`p${i}`, '1', [`p${i}`])], by: 'x' })
  }

  it('refuses a batch whose changes do not lead to the signed root, and applies none of it', async () => {
    await publishMany(2)
    const { items, note } = log.batch()
    const [first, second, third] = items
    assert.ok(first && second && third && 'body' in third)
    const forged = { ...third, body: Buffer.from(Buffer.from(third.body).toString().replace('p1', 'p9')) }
    await assert.rejects(replica.receive([first, second, forged], note), /do not lead to the root/)
    assert.equal(replica.head.number, 0)
    assert.equal(alarms.length, 1)
    assert.equal(await replica.receive(items, note), 'applied')
  })

  it('refuses a checkpoint by another key', async () => {
    await publishMany(1)
    const { items } = log.batch()
    const frontier = new Frontier()
    for (const item of items) frontier.append(leafOf(item))
    const foreign = log.sign(frontier, undefined, generateKeyPairSync('ed25519').privateKey)
    await assert.rejects(
      replica.receive(items, foreign),
      (error) => error instanceof RegistryError && error.kind === 'corrupt',
    )
    assert.equal(replica.head.number, 0)
  })

  it('no signed message is applied twice or out of order', async () => {
    await publishMany(3)
    const one = log.batch()
    await publishMany(3, 3)
    const two = log.batch()
    assert.equal(await replica.receive(two.items, two.note), 'behind')
    assert.equal(await replica.receive(one.items, one.note), 'applied')
    assert.equal(await replica.receive([...one.items, ...two.items], two.note), 'applied')
    assert.equal(await replica.receive(one.items, one.note), 'known')
    assert.equal(await replica.receive(two.items, two.note), 'known')
    assert.equal((await replica.state.package(record.scope, 'p0'))?.versions, 1)
    assert.equal(replica.head.number, 7)
  })

  it('raises an alarm for a second log of the same length', async () => {
    await publishMany(1)
    const { items, note } = log.batch()
    await replica.receive(items, note)
    const fork = new Frontier()
    for (let i = 0; i < items.length; i++) fork.append(Buffer.alloc(32, i))
    await assert.rejects(replica.receive([], log.sign(fork)), /forked/)
    assert.match(alarms[0] ?? '', /forked/)
  })

  /** A log that is identical up to `number`, and different from there on. */
  const forkedAt = (number: number, length: number) => {
    const fork = new Frontier()
    for (const item of log.items.slice(0, number)) fork.append(leafOf(item))
    while (fork.size < length) fork.append(Buffer.alloc(32, fork.size))
    return fork
  }
  const refusedForGood = async (note: string, sentence: RegExp) => {
    await assert.rejects(replica.receive([], note), { code: 'log_contradiction' })
    assert.match(replica.contradiction?.sentence ?? '', sentence)
    assert.equal(replica.contradiction?.notes[1], note)
    await replica.close()
    await reopen()
    await publishMany(1, 90)
    const next = log.batch()
    await assert.rejects(replica.receive(next.items, next.note), { code: 'log_contradiction' })
    assert.match(replica.contradiction?.sentence ?? '', sentence)
  }

  it('trusts nothing more after a fork of the log that it holds, also after a restart', async () => {
    await publishMany(5)
    const { items, note } = log.batch('2026-01-01T00:00:05.000Z')
    await replica.receive(items, note)
    await refusedForGood(log.sign(forkedAt(2, 4), '2026-01-01T00:00:04.000Z'), /forked/)
    assert.equal(replica.contradiction?.notes[0], note)
    assert.equal((await replica.state.file(record.scope, 'p1'))?.size, 100)
  })

  it('trusts nothing more after a shorter log with a later time', async () => {
    await publishMany(5)
    const { items, note } = log.batch('2026-01-01T00:00:05.000Z')
    await replica.receive(items, note)
    await refusedForGood(log.sign(forkedAt(4, 4), '2026-01-01T00:00:06.000Z'), /rolled back/)
  })

  it('trusts nothing more after a longer log that does not contain a known checkpoint', async () => {
    await publishMany(3)
    log.batch()
    await assert.rejects(replica.receive([], 'nothing'), { kind: 'corrupt' })
    assert.equal(await replica.receive([], log.sign(forkedAt(2, 3), '2026-01-01T00:00:00.000Z')), 'behind')
    await publishMany(2, 3)
    const { note } = log.batch()
    await assert.rejects(replica.receive(log.items, note), /does not contain/)
    assert.equal(replica.head.number, 0)
  })

  it('accepts an older checkpoint of the same log that arrives late', async () => {
    await publishMany(3)
    const one = log.batch('2026-01-01T00:00:03.000Z')
    await publishMany(2, 3)
    const two = log.batch('2026-01-01T00:00:05.000Z')
    await replica.receive([...one.items, ...two.items], two.note)
    assert.equal(await replica.receive(one.items, one.note), 'known')
    assert.equal(replica.highest?.time, '2026-01-01T00:00:05.000Z')
    assert.equal(replica.contradiction, undefined)
  })

  it('remembers the highest checkpoint over a restart, and knows that it is behind', async () => {
    await publishMany(1)
    const one = log.batch()
    await replica.receive(one.items, one.note)
    await publishMany(5, 1)
    const two = log.batch()
    assert.equal(await replica.receive([], two.note), 'behind')
    await replica.close()
    await reopen()
    assert.equal(replica.highest?.number, 7)
    assert.equal(replica.current, false)
    assert.equal(await replica.receive(two.items, two.note), 'applied')
    assert.equal(replica.current, true)
  })

  it('reports the age of what it applied, however new the checkpoints that it heard of', async () => {
    const now = Date.now()
    await publishMany(1)
    const one = log.batch(new Date(now).toISOString())
    await replica.receive(one.items, one.note, true)
    assert.ok(replica.ageMs < 60_000)
    await publishMany(2, 1)
    const two = log.batch(new Date(now + 3_600_000).toISOString())
    await publishMany(1, 3)
    const three = log.batch(new Date(now + 7_200_000).toISOString())
    // Neither a checkpoint that is not reached yet, nor a page on the way there, makes the applied access rules any newer.
    assert.equal(await replica.receive([], three.note, true), 'behind')
    assert.equal(replica.nowMs < now + 60_000, true)
    await replica.receive(two.items, two.note)
    await replica.receive(three.items, three.note)
    assert.equal(replica.nowMs >= now + 7_200_000, true)
    const bounded = { ...record, maxStalenessSeconds: 60 }
    assert.equal(replica.stale(bounded), undefined)
    await replica.close()
    for (const name of await readdir(join(dir, 'records')))
      if (/^(CURRENT|MANIFEST|\d+\.log)/.test(name)) await rm(join(dir, 'records', name))
    await reopen()
    assert.match(
      replica.stale(bounded) ?? '',
      /no news of the primary since .* serves repo for at most 60 seconds without news\.$/,
    )
    assert.equal(replica.stale(record), undefined)
  })

  /** Writes a change as the primary of a later version would. */
  const writeUnknown = (scope: string, more: object = {}) => {
    const number = ledger.state.head.number + 1
    const step = { kind: 'bless', package: 'p0', ...more }
    const change = { ...step, scope, at: new Date().toISOString(), by: 'x' } as unknown as Change
    ledger.log.push({ number, change })
    ledger.state.note([{ number, change }], { epoch: 1, number })
  }

  it('stops a repository at an unknown kind of change, reports it, and continues with the others', async () => {
    const other = repositoryRecord('other')
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'other', record: other }], by: 'admin' })
    await publishMany(1)
    writeUnknown(record.scope)
    await publishMany(1, 1)
    await ledger.commit({ scope: other.scope, steps: [publish('p2', '1', ['p2'])], by: 'x' })
    const { items, note } = log.batch()
    assert.equal(await replica.receive(items, note), 'applied')
    assert.match(alarms.join(), /Change 4 of repo is of the kind "bless"/)
    await replica.close()
    await reopen()
    assert.deepEqual(replica.stopped, { [record.scope]: { number: 4, kind: 'bless' } })
    assert.equal(replica.current, true)
    assert.equal((await replica.state.file(record.scope, 'p0'))?.size, 100)
    assert.equal(await replica.state.file(record.scope, 'p1'), undefined)
    assert.equal((await replica.state.file(other.scope, 'p2'))?.size, 100)
    assert.deepEqual(
      (await replica.entries(0, items.length)).map((item) => item && leafOf(item)),
      items.map(leafOf),
    )
  })

  it('skips an unknown change that is optional, and passes it on as it was signed', async () => {
    await publishMany(1)
    writeUnknown(record.scope, { optional: true })
    writeUnknown(FLEET, { optional: true })
    await publishMany(1, 1)
    const { items, note } = log.batch()
    assert.equal(await replica.receive(items, note), 'applied')
    await replica.close()
    await reopen()
    assert.deepEqual([replica.stopped, alarms, replica.head.number], [{}, [], 5])
    assert.equal((await replica.state.file(record.scope, 'p1'))?.size, 100)
    assert.equal(await replica.state.stamp(record.scope, 'p0'), 2)

    const relayed = (await replica.entries(0, items.length)).flatMap((item) => (item && 'body' in item ? [item] : []))
    const peerDir = join(dir, 'peer')
    const peer = await Replica.open({ dir: peerDir, fleet: log.fleet, publicKey: log.publicKey, onAlarm: assert.fail })
    try {
      assert.equal(await peer.receive(relayed, note), 'applied')
      assert.equal(peer.head.number, 5)
    } finally {
      await peer.close()
    }

    await replica.close()
    const db = new Level<string, string>(join(dir, 'records'))
    const stand = JSON.parse(unseal('stand', await db.get('stand')) ?? '') as { skipped: string[] }
    await db.close()
    await reopen()
    assert.deepEqual(stand.skipped, ['bless'])
  })

  it('applies a known change that is optional, and stops at an unknown one whose mark is not `true`', async () => {
    const step = { ...publish('p0', '1', ['p0']), optional: true }
    await ledger.commit({ scope: record.scope, steps: [step], by: 'x' })
    writeUnknown(record.scope, { optional: 'false' })
    const { items, note } = log.batch()
    await replica.receive(items, note)
    assert.equal((await replica.state.file(record.scope, 'p0'))?.size, 100)
    assert.deepEqual(replica.stopped, { [record.scope]: { number: 3, kind: 'bless' } })
  })

  for (const [what, leftOut] of [
    ['unknown', { stopped: { [record.scope]: { number: 2, kind: 'publish' } } }],
    ['skipped', { skipped: ['publish'] }],
  ] as const)
    it(`applies formerly ${what} changes after an update`, async () => {
      await publishMany(3)
      const { items, note } = log.batch()
      await replica.receive(items, note)
      await replica.close()
      // The database as a version without publishes would have left it.
      const db = new Level<string, string>(join(dir, 'records'))
      const stand = JSON.parse(unseal('stand', await db.get('stand')) ?? '') as object
      await db.put('stand', seal('stand', JSON.stringify({ ...stand, ...leftOut })))
      for await (const key of db.keys()) if (key.includes('\0file\0')) await db.del(key)
      await db.close()
      await reopen()
      assert.deepEqual(replica.stopped, {})
      assert.equal((await replica.state.file(record.scope, 'p2'))?.size, 100)
    })

  it('notes after an update which tags have left which images, as the primary has', async () => {
    const { scope } = record
    const tag = (version: string | null) => ({ kind: 'tag', package: 'app', tag: 'stable', version }) as const
    const digests = ['sha256:a', 'sha256:b', 'sha256:c']
    for (const digest of digests)
      await ledger.commit({ scope, steps: [publish('app', digest, [digest]), tag(digest)], by: 'x' })
    await ledger.commit({ scope, steps: [tag(null), tag('sha256:a')], by: 'x' })
    const { items, note } = log.batch()
    await replica.receive(items, note)
    await replica.close()
    // The database as the previous version would have left it.
    const db = new Level<string, string>(join(dir, 'records'))
    for await (const [key, text] of db.iterator()) {
      if (key !== 'stand' && !key.includes('\0version\0')) continue
      const { formerTags: _, movesNoted: __, ...rest } = JSON.parse(unseal(key, text) ?? '') as Record<string, unknown>
      await db.put(key, seal(key, JSON.stringify(rest)))
    }
    await db.close()
    await reopen()
    assert.equal((await replica.state.version(scope, 'app', 'sha256:b'))?.formerTags?.[0]?.tag, 'stable')
    for (const digest of digests)
      assert.deepEqual(
        await replica.state.version(scope, 'app', digest),
        await ledger.state.version(scope, 'app', digest),
      )
    assert.deepEqual(alarms, [])
  })

  it("stops entirely at an unknown change in the fleet's own history", async () => {
    await publishMany(1)
    writeUnknown(FLEET)
    const { items, note } = log.batch()
    await assert.rejects(replica.receive(items, note), { code: 'unknown_change' })
    assert.equal(replica.head.number, 0)
  })

  it('reads the log in the format of earlier versions', async () => {
    await publishMany(3)
    const { items, note } = log.batch()
    await replica.receive(items, note)
    await replica.close()
    const db = new Level<string, string>(join(dir, 'records'))
    for (const item of items) {
      assert.ok('body' in item)
      const key = `log\0${item.number.toString(16).padStart(16, '0')}`
      const [salt, body] = [item.salt, item.body].map((bytes) => Buffer.from(bytes).toString('base64'))
      await db.put(key, seal(key, JSON.stringify({ salt, body })))
    }
    await db.close()
    await reopen()
    assert.deepEqual((await replica.tail(0, 10))?.items.map(leafOf), items.map(leafOf))
  })

  it('gives a peer the missing tail, ending at a checkpoint', async () => {
    await publishMany(3)
    const one = log.batch()
    await replica.receive(one.items, one.note)
    await publishMany(3, 3)
    const two = log.batch()
    await replica.receive(two.items, two.note)
    const tail = await replica.tail(0, 4)
    assert.deepEqual(
      tail?.items.map((item) => item.number),
      [1, 2, 3, 4],
    )
    const rest = await replica.tail(4, 100)
    assert.equal(rest?.items.length, 3)
    assert.equal(rest?.note, two.note)
    assert.equal(await replica.tail(7, 100), undefined)
  })

  it('never serves a damaged record, and rebuilds it', async () => {
    await publishMany(50)
    const { items, note } = log.batch()
    await replica.receive(items, note)
    await replica.close()
    await damage(dir, 'p7')
    await reopen()
    await assert.rejects(
      replica.state.file(record.scope, 'p7'),
      (error) => error instanceof RegistryError && error.code === 'replica_damaged',
    )
    await replica.rebuilt()
    assert.equal((await replica.state.file(record.scope, 'p7'))?.size, 100)
    assert.equal(replica.head.number, 51)
  })

  it('notices a lost record after its start, and rebuilds it', async () => {
    await publishMany(50)
    const { items, note } = log.batch()
    await replica.receive(items, note)
    await replica.close()
    await lose(dir, 'p7')
    await reopen()
    replica.start()
    await replica.checked()
    assert.equal((await replica.state.file(record.scope, 'p7'))?.size, 100)
  })

  it('deletes the earlier rows that a stop has left, also over several starts, and keeps its own', async () => {
    await publishMany(3)
    const { items, note } = log.batch()
    await replica.receive(items, note)
    for (let rebuilds = 0; rebuilds < 2; rebuilds++) await replica.reinterpret()
    await replica.close()
    const stored = async (added: readonly string[] = []) => {
      const db = new Level<string, string>(join(dir, 'records'))
      await db.batch(added.map((key) => ({ type: 'put', key, value: '' })))
      const keys = await db.keys({ gt: 'g', lt: 'h' }).all()
      await db.close()
      return keys
    }
    const own = await stored()
    const all = await stored([...Array.from({ length: 45_000 }, (_, i) => `g2\0${i}`), 'g2d\0digest', 'g1\0row'])

    await reopen()
    replica.start()
    await replica.close()
    const { length } = await stored()
    assert.ok(length > own.length && length < all.length, `${length} keys`)

    await reopen()
    replica.start()
    await replica.checked()
    await replica.close()
    assert.deepEqual(await stored(), own)
    await reopen()
  })

  it('starts from nothing if LevelDB lost its files, and still knows the highest checkpoint', async () => {
    await publishMany(5)
    const { items, note } = log.batch()
    await replica.receive(items, note)
    await replica.close()
    for (const name of await readdir(join(dir, 'records')))
      if (/^(CURRENT|MANIFEST|\d+\.log)/.test(name)) await rm(join(dir, 'records', name))
    await reopen()
    assert.equal(replica.current, false)
    assert.equal(await replica.receive(items, note), 'applied')
    assert.equal((await replica.state.file(record.scope, 'p1'))?.size, 100)
  })

  it('sets aside a database that cannot be opened, and fetches the log again', async () => {
    await publishMany(5)
    const { items, note } = log.batch()
    await replica.receive(items, note)
    await replica.close()
    for (const name of await readdir(join(dir, 'records'))) {
      if (!name.startsWith('MANIFEST')) continue
      const file = await open(join(dir, 'records', name), 'r+')
      await file.write(Buffer.alloc(64, 0xff), 0, 64, 0)
      await file.close()
    }
    await reopen()
    assert.equal(replica.current, false)
    assert.equal(await replica.receive(items, note), 'applied')
  })
})

async function damage(dir: string, path: string): Promise<void> {
  await edit(dir, path, (db, key, value) => db.put(key, value.replace('"size":100', '"size":101')))
}

async function lose(dir: string, path: string): Promise<void> {
  await edit(dir, path, (db, key) => db.del(key))
}

async function edit(
  dir: string,
  path: string,
  change: (db: Level<string, string>, key: string, value: string) => Promise<void>,
): Promise<void> {
  const db = new Level<string, string>(join(dir, 'records'))
  await db.open()
  for await (const [key, value] of db.iterator())
    if (key.includes(`\0file\0`) && key.endsWith(`\0${path}\0`)) await change(db, key, value)
  await db.close()
}
