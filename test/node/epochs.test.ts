import assert from 'node:assert/strict'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { Level } from 'level'
import { RecordGaps } from '../../node/outdated/gaps.js'
import { type BatchResult, Replica } from '../../node/replica/replica.js'
import type { LogItem } from '../../protocol/contract/log/entry.js'
import { signSuccession, successionTime } from '../../protocol/contract/log/keys.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { RecoveryRecord } from '../../protocol/contract/records/recovery.js'
import type { Rows } from '../../protocol/contract/records/rows.js'
import {
  endorse,
  newRecoveryKey,
  parseRecoveryKey,
  publicHalves,
  type RecoveryKey,
} from '../../protocol/contract/recovery/key.js'
import { decodeFrames } from '../../protocol/contract/wire/feed.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { FlakyDisk } from '../support/flaky-disk.js'
import { until } from '../support/fleet.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

const record = repositoryRecord('repo')

describe('an epoch', () => {
  let dir: string
  let log: SignedLog
  let ledger: MemoryLedger
  let key: RecoveryKey
  let replica: Replica
  let alarms: string[]
  let flaky: FlakyDisk
  let onNewRows: (() => void) | undefined

  const reopen = async () => {
    const { fleet, publicKey } = log
    const onAlarm = (sentence: string) => alarms.push(sentence)
    const wrapRows = (rows: Rows) => {
      onNewRows?.()
      return rows
    }
    replica = await Replica.open({ dir, fleet, publicKey, onAlarm, wrapRows, disk: flaky.disk })
  }
  const recoveryRecord = (of: RecoveryKey, endorsement?: string): RecoveryRecord => ({
    id: 'key',
    ...publicHalves(of),
    ...(endorsement === undefined ? {} : { endorsement }),
    createdAt: '2026-01-01T00:00:00.000Z',
  })
  const name = (of: RecoveryKey, endorsement?: string) =>
    ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'recovery', id: 'key', record: recoveryRecord(of, endorsement) }],
      by: 'admin',
    })
  const newKey = () => parseRecoveryKey(newRecoveryKey(log.publicKey))
  const publishAll = async (...names: string[]) => {
    for (const each of names)
      await ledger.commit({ scope: record.scope, steps: [publish(each, '1', [each])], by: 'somebody' })
  }
  const knows = async (path: string) => (await replica.state.file(record.scope, path)) !== undefined
  const head = () => ({ epoch: replica.head.epoch, number: replica.head.number })
  /** A ledger that has the changes that the new epoch keeps, to continue from there. */
  const restored = async (length: number) => {
    const made = await MemoryLedger.open()
    await made.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    for (let i = 1; i < length; i++)
      await made.commit({ scope: record.scope, steps: [publish(`kept-${i}`, '1', [`kept-${i}`])], by: 'x' })
    return made
  }
  const begin = async (length: number, recovery = key.signing) => {
    ledger = await restored(length)
    return log.begin(length, ledger, recovery)
  }

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-epochs-'))
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    alarms = []
    onNewRows = undefined
    flaky = new FlakyDisk()
    key = newKey()
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    await name(key)
    await publishAll('one', 'two')
    const { items, note } = log.batch()
    await reopen()
    await replica.receive(items, note)
  })
  afterEach(async () => {
    await replica.close()
    await rm(dir, { recursive: true })
  })

  for (const reachable of [true, false])
    it(`a ${reachable ? 'connected' : 'cut-off'} node that hears of a restore from a peer is outdated while it undoes changes`, async (t) => {
      await publishAll('lost')
      let newest = log.batch()
      await replica.receive(newest.items, newest.note)
      const gaps = new RecordGaps({
        wallMs: () => 0,
        replica,
        link: {
          reachable,
          isConnected: reachable,
          isHandshakeArriving: false,
          receivedBytes: 0,
          onChange: () => () => undefined,
          renewConnections: () => undefined,
        },
        lists: { revision: 0, table: () => undefined },
        removal: { note: async () => undefined },
        clock: wallClock,
        ask: async () => {
          if (!reachable) throw new RegistryError('unavailable', 'The primary is away', { code: 'cut_off' })
          await replica.receive([], newest.note, true)
        },
      })
      t.after(() => gaps.close())
      gaps.start()
      await until(async () => !gaps.isAny)
      const beginning = await begin(4)
      await publishAll('after')
      newest = log.batch()
      let meanwhile: string | undefined
      onNewRows = () => {
        meanwhile = gaps.reason()
      }
      await replica.receive([], beginning, false, [beginning])
      assert.equal(meanwhile, 'this node is undoing the changes that a restore of the primary took back')
      await gaps.end.settled()
      assert.equal(gaps.reason(), reachable ? 'this node is 1 change behind' : undefined)
      await replica.receive(newest.items, newest.note)
      assert.equal(gaps.reason(), undefined)
    })

  it('an epoch that begins while the disk is full is followed once there is room, and not mistaken for a fork', async () => {
    await publishAll('lost-a', 'lost-b')
    const lost = log.batch()
    await replica.receive(lost.items, lost.note)
    const beginning = await begin(4)
    await publishAll('after')
    const { items, note } = log.batch()
    flaky.isFull = true
    for (let i = 0; i < 2; i++) assert.equal(await replica.receive(items, note, true, [beginning]), 'behind')
    assert.deepEqual(head(), { epoch: 1, number: 6 })
    flaky.isFull = false
    assert.equal(await replica.receive(items, note, true, [beginning]), 'applied')
    assert.deepEqual(head(), { epoch: 2, number: 5 })
    assert.deepEqual([await knows('lost-a'), await knows('after')], [false, true])
    assert.equal(replica.contradiction, undefined)
  })

  it('an epoch that the recovery key began takes back later changes, keeps them in a file, and continues the log', async () => {
    await publishAll('lost-a', 'lost-b')
    const lost = log.batch()
    await replica.receive(lost.items, lost.note)
    assert.equal(await knows('lost-b'), true)
    const beginning = await begin(4)
    await publishAll('after')
    const { items, note } = log.batch()
    assert.equal(await replica.receive(items, note, true, [beginning]), 'applied')
    assert.deepEqual(head(), { epoch: 2, number: 5 })
    assert.deepEqual(
      [await knows('two'), await knows('lost-a'), await knows('lost-b'), await knows('after')],
      [true, false, false, true],
    )
    const [file = ''] = (await readdir(dir)).filter((each) => each.startsWith('taken-back'))
    const kept: unknown[] = []
    for await (const frame of decodeFrames(singleChunk(await readFile(join(dir, file)))))
      kept.push(frame.type === 'item' ? frame.item.number : frame.type === 'checkpoint' ? frame.note : frame)
    assert.deepEqual(kept, [5, 6, lost.note])
    await replica.close()
    await reopen()
    assert.deepEqual(head(), { epoch: 2, number: 5 })
    assert.deepEqual(replica.beginnings, [beginning])
    assert.deepEqual([await knows('lost-a'), await knows('after')], [false, true])
  })

  it('an epoch is not followed without the signature of the recovery key', async () => {
    const beginning = await begin(3, newKey().signing)
    await publishAll('after')
    const { items, note } = log.batch()
    await assert.rejects(replica.receive(items, note, true, [beginning]), /not begun with the recovery key/)
    await assert.rejects(replica.receive(items, note, true), /which the recovery key did not begin/)
    assert.equal(alarms.length, 2)
    assert.deepEqual(head(), { epoch: 1, number: 4 })
    assert.equal(await knows('two'), true)
  })

  it('a node that holds a log but knows no recovery key does not follow an epoch', async () => {
    const other = await mkdtemp(join(tmpdir(), 'cairn-epochs-'))
    const { fleet, publicKey } = log
    const fresh = await Replica.open({ dir: other, fleet, publicKey, onAlarm: (sentence) => alarms.push(sentence) })
    await fresh.receive(log.items.slice(0, 1), log.sign(log.frontier(1), '2026-01-01T00:00:00.000Z'))
    const beginning = await begin(1)
    const { note } = log.batch()
    await assert.rejects(fresh.receive([], note, true, [beginning]), /no recovery key is known here/)
    assert.equal(alarms.length, 1)
    await fresh.close()
    await rm(other, { recursive: true })
  })

  it('a new node learns the recovery key from the log, and follows the epoch', async () => {
    const other = await mkdtemp(join(tmpdir(), 'cairn-epochs-'))
    const { fleet, publicKey } = log
    const fresh = await Replica.open({ dir: other, fleet, publicKey, onAlarm: (sentence) => alarms.push(sentence) })
    const beginning = await begin(4)
    await publishAll('after')
    const { note } = log.batch()
    assert.equal(await fresh.receive([], note, true, [beginning]), 'behind')
    assert.equal(await fresh.receive(log.items, note), 'applied')
    assert.deepEqual(fresh.head, { epoch: 2, number: 5 })
    assert.equal(fresh.recovery?.signing, publicHalves(key).signing)
    await fresh.close()
    await rm(other, { recursive: true })
  })

  it('a node that lost the recovery key and its record still follows the epoch', async () => {
    await replica.close()
    await rm(join(dir, 'epochs'))
    const db = new Level<string, string>(join(dir, 'records'))
    for await (const key of db.keys()) if (key.includes('\0recovery\0')) await db.del(key)
    await db.close()
    await reopen()
    replica.start()
    await replica.checked()
    const beginning = await begin(4)
    await replica.receive([], log.batch().note, true, [beginning])
    assert.deepEqual(head(), { epoch: 2, number: 4 })
  })

  it('an epoch that continues another log than the one held here is refused', async () => {
    const beginning = await begin(3)
    const fork = new SignedLog(await restored(3))
    Object.assign(fork, { key: log.key, publicKey: log.publicKey })
    fork.batch()
    const forked = fork.begin(3, await restored(3), key.signing)
    await assert.rejects(replica.receive([], forked, true, [forked]), /another log than the one that is held here/)
    assert.deepEqual(head(), { epoch: 1, number: 4 })
    await replica.receive([], log.batch().note, true, [beginning])
    assert.deepEqual(head(), { epoch: 2, number: 3 })
  })

  it('an epoch that keeps everything that a node holds takes nothing back', async () => {
    const beginning = await begin(4)
    assert.equal(await replica.receive([], log.batch().note, true, [beginning]), 'known')
    assert.deepEqual(head(), { epoch: 2, number: 4 })
    assert.equal(await knows('two'), true)
  })

  it('a new epoch ends the previous one: its changes count only up to the new beginning', async () => {
    await publishAll('lost')
    const lost = log.batch()
    await replica.receive(lost.items, lost.note)
    const beginning = await begin(4)
    await replica.receive([], log.batch().note, true, [beginning])
    await assert.rejects(replica.receive(lost.items, lost.note), /ended epoch 1/)
    await publishAll('after', 'more')
    const next = log.batch()
    assert.equal(await replica.receive(next.items, next.note), 'applied')
    assert.deepEqual(head(), { epoch: 2, number: 6 })
  })

  it('a new node reaches the current epoch through the earlier ones', async () => {
    const [first, second] = [log.items.slice(0, 4), log.batch('2026-01-01T00:00:00.000Z').note]
    const beginning = await begin(4)
    await publishAll('after')
    const next = log.batch()
    const other = await mkdtemp(join(tmpdir(), 'cairn-epochs-'))
    const { fleet, publicKey } = log
    const fresh = await Replica.open({ dir: other, fleet, publicKey, onAlarm: (sentence) => alarms.push(sentence) })
    assert.equal(await fresh.receive(first, second), 'applied')
    assert.equal(await fresh.receive(next.items, next.note, true, [beginning]), 'applied')
    assert.deepEqual(fresh.head, { epoch: 2, number: 5 })
    await fresh.close()
    await rm(other, { recursive: true })
  })

  it('an epoch restores the trust of a node that was shown two logs', async () => {
    const shorter = log.sign(log.frontier(3), new Date(Date.now() + 60_000).toISOString())
    await assert.rejects(replica.receive([], shorter), { code: 'log_contradiction' })
    const beginning = await begin(3)
    await publishAll('after')
    const { items, note } = log.batch()
    assert.equal(await replica.receive(items, note, true, [beginning]), 'applied')
    assert.equal(replica.contradiction, undefined)
    await replica.close()
    await reopen()
    assert.equal(replica.contradiction, undefined)
    assert.deepEqual(head(), { epoch: 2, number: 4 })
  })

  it('an epoch may continue with a log key whose replacement was taken back', async () => {
    const [old, next] = [log.key, generateKeyPairSync('ed25519').privateKey]
    const time = new Date().toISOString()
    const succession = signSuccession({ fleet: log.fleet, time, until: time }, old, next)
    Object.assign(log, { key: next })
    await publishAll('lost')
    const lost = log.batch()
    await replica.receive(lost.items, lost.note, true, [succession])
    Object.assign(log, { key: old })
    const beginning = await begin(4)
    await publishAll('after')
    for (const isReopened of [false, true]) {
      if (isReopened) {
        await replica.close()
        await reopen()
      }
      const { items, note } = log.batch()
      // A peer that is behind still reports the key that was taken back.
      await replica.receive(items, note, true, [succession, beginning])
      assert.deepEqual([head(), await knows('after'), await knows('lost')], [{ epoch: 2, number: 5 }, true, false])
    }
  })

  it('a key can be replaced after an epoch that returned to an older key while the checkpoints were ahead of the calendar', async () => {
    const old = log.key
    const replace = (time: Date) => {
      const { privateKey } = generateKeyPairSync('ed25519')
      const note = signSuccession(
        { fleet: log.fleet, time: time.toISOString(), until: time.toISOString() },
        old,
        privateKey,
      )
      Object.assign(log, { key: privateKey })
      return note
    }
    const ahead = '2099-01-01T00:00:00.000Z'
    const takenBack = replace(new Date())
    await replica.receive([], log.batch(ahead).note, true, [takenBack])
    Object.assign(log, { key: old })
    ledger = await restored(4)
    const beginning = log.begin(4, ledger, key.signing, ahead)
    await replica.receive([], beginning, true, [beginning])
    const succession = replace(successionTime(Date.now(), [takenBack, beginning]))
    await publishAll('after')
    const { items, note } = log.batch(ahead)
    assert.equal(await replica.receive(items, note, true, [succession, beginning]), 'applied')
  })

  it('an epoch can be begun by the newest endorsed recovery key, and by no other key that the log names', async () => {
    const [thief, heir] = [newKey(), newKey()]
    await name(thief)
    await name(thief, endorse(publicHalves(thief), thief))
    const stolen = log.batch()
    await replica.receive(stolen.items, stolen.note)
    assert.match(alarms[0] ?? '', /did not endorse/)
    await name(heir, endorse(publicHalves(heir), key))
    const named = log.batch()
    await replica.receive(named.items, named.note)
    await replica.close()
    await reopen()
    for (const [signer, isRight] of [
      [thief, false],
      [key, false],
      [heir, true],
    ] as const) {
      log.epoch = 1
      const beginning = log.begin(7, await restored(7), signer.signing)
      const received = replica.receive([], beginning, true, [beginning])
      if (isRight) assert.equal(await received, 'known')
      else await assert.rejects(received, { code: 'epoch_unproved' })
    }
    assert.deepEqual(head(), { epoch: 2, number: 7 })
  })

  it('proofs in a new epoch do not include what was taken back', async () => {
    const many = Array.from({ length: 300 }, (_, i) => `lost-${i}`)
    await publishAll(...many)
    const lost = log.batch()
    await replica.receive(lost.items, lost.note)
    const { heldLog } = replica
    await heldLog.tree.root(304)
    const beginning = await begin(4)
    await publishAll(...many.map((each) => `${each}-${randomBytes(4).toString('hex')}`))
    const next = log.batch()
    await replica.receive(next.items, next.note, true, [beginning])
    assert.equal(Buffer.compare(await heldLog.tree.root(304), log.frontier(304).root()), 0)
  })

  it('a second restore that goes back further than the first is not mistaken for a fork', async () => {
    const beginnings: string[] = []
    for (const length of [4, 2]) {
      beginnings.push(await begin(length))
      await publishAll(...names(`after-${length}`, 3))
      const { items, note } = log.batch()
      assert.equal(await replica.receive(items, note, true, beginnings), 'applied')
    }
    assert.deepEqual(head(), { epoch: 3, number: 5 })
    // First the node loses the beginnings, and then everything, which makes it a new node.
    for (const lost of [['epochs'], await readdir(dir)]) {
      await replica.close()
      for (const name of lost) await rm(join(dir, name), { recursive: true })
      await reopen()
      await replica.receive(log.items, log.batch().note, true, beginnings)
      assert.deepEqual([head(), await knows('one'), await knows('after-2-2')], [{ epoch: 3, number: 5 }, false, true])
    }
  })

  it('a node that is stopped while it takes changes back follows the epoch after its next start', async () => {
    const beginning = await begin(2)
    await publishAll('after')
    const { items, note } = log.batch()
    await Promise.allSettled([replica.receive(items, note, true, [beginning]), replica.close()])
    await reopen()
    assert.equal(await replica.receive(items, note, true, [beginning]), 'applied')
  })

  /** Gives the node 304 changes, and lets it compute their roots. */
  async function receiveLost(): Promise<void> {
    await publishAll(...names('lost', 300))
    const { items, note } = log.batch()
    await replica.receive(items, note)
    await replica.heldLog.tree.root(304)
  }

  /** Begins an epoch that keeps 10 changes and has 304, too. Returns a function that offers it to the node. */
  async function replaceLost(): Promise<(items?: LogItem[]) => Promise<BatchResult>> {
    const beginning = await begin(10)
    await publishAll(...names('after', 294))
    const { note } = log.batch()
    return (items = log.items) => replica.receive(items, note, true, [beginning])
  }

  async function rebuildWithoutLastEntry(): Promise<void> {
    await flaky.newest?.batch([{ type: 'del', key: `log\0${(304).toString(16).padStart(16, '0')}` }])
    await replica.reinterpret()
    assert.ok(replica.head.number < 10)
  }

  async function assertProvesNewLog(): Promise<void> {
    assert.deepEqual(head(), { epoch: 2, number: 304 })
    assert.equal(Buffer.compare(await replica.heldLog.tree.root(300), log.frontier(300).root()), 0)
  }

  it('a node gives proofs of the new epoch although its disk filled up while it deleted the old rows', async () => {
    await receiveLost()
    const offer = await replaceLost()
    onNewRows = () => {
      flaky.isFull = true
    }
    assert.equal(await offer(), 'behind')
    flaky.isFull = false
    await offer()
    await assertProvesNewLog()
  })

  it('a node whose rebuild stopped at damage sees no fork in a new epoch that it enters by a baseline', async () => {
    await receiveLost()
    await rebuildWithoutLastEntry()
    const offer = await replaceLost()
    await offer([])
    assert.equal(await replica.adopt({ epoch: 2, frontier: log.frontier() }, []), true)
    assert.equal(await replica.receive([], log.sign(log.frontier(300), '2026-01-01T00:00:00.000Z')), 'known')
    assert.deepEqual(await replica.entries(10, 12), [undefined, undefined])
    assert.equal(await replica.ranges.note(10, 304), undefined)
  })

  it('a node whose rebuild stopped at damage gives proofs of the new epoch after it has caught up', async () => {
    await receiveLost()
    await rebuildWithoutLastEntry()
    const offer = await replaceLost()
    await offer()
    await assertProvesNewLog()
  })

  for (const isRebuilt of [false, true])
    it(`a damaged block in the log does not keep a node ${isRebuilt ? 'that has rebuilt its rows ' : ''}out of a new epoch`, async () => {
      await receiveLost()
      // Opening the database moves its newest writes into a table.
      await replica.close()
      await reopen()
      await replica.close()
      await damageEntry(join(dir, 'records'), log.items.slice(100, 110))
      await reopen()
      if (isRebuilt) await replica.reinterpret()
      const offer = await replaceLost()
      await offer().catch(() => offer())
      await assertProvesNewLog()
      assert.match(alarms.join('\n'), /set aside and fetched again/)
    })
})

function names(prefix: string, length: number): string[] {
  return Array.from({ length }, (_, i) => `${prefix}-${i}`)
}

/** Flips a bit of one of these entries in LevelDB's table. It is found by its salt, which compression seldom alters. */
async function damageEntry(folder: string, items: readonly LogItem[]): Promise<void> {
  const table = (await readdir(folder)).find((name) => name.endsWith('.ldb')) ?? assert.fail('there is no table')
  const bytes = await readFile(join(folder, table))
  const at = Math.max(...items.map((item) => ('salt' in item ? bytes.indexOf(item.salt) : -1)))
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at)
  await writeFile(join(folder, table), bytes)
}
