/** The records of a node on a disk that accepts no writes, simulated by a disk that fails on demand. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { Database } from '../../node/disk/disk.js'
import { isRefusal } from '../../node/disk/disk-refusal.js'
import { Replica } from '../../node/replica/replica.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { FlakyDisk } from '../support/flaky-disk.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

/** Longer than a database waits between two attempts to reopen it. */
const MINUTE = 60_000

let dir: string
let flaky: FlakyDisk

beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'cairn-flaky-'))
  flaky = new FlakyDisk()
})
afterEach(() => rm(dir, { recursive: true }))

describe('a replica on a full disk', () => {
  const record = repositoryRecord('repo')
  let ledger: MemoryLedger
  let log: SignedLog
  let replica: Replica
  let alarms: string[]

  const open = async () => {
    const { fleet, publicKey } = log
    const onAlarm = (sentence: string) => alarms.push(sentence)
    replica = await Replica.open({ dir, fleet, publicKey, onAlarm, disk: flaky.disk })
  }
  const publishNext = async (name: string) => {
    await ledger.commit({ scope: record.scope, steps: [publish(name, '1', [name])], by: 'x' })
    return log.batch()
  }
  const sizeOf = async (path: string) => (await replica.state.file(record.scope, path))?.size

  beforeEach(async () => {
    alarms = []
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    await open()
    const { items, note } = await publishNext('before')
    await replica.receive(items, note)
  })
  afterEach(() => replica.close())

  it('serves its records, and reports once why it accepts nothing new', async () => {
    flaky.isFull = true
    for (const name of ['one', 'two']) {
      const { items, note } = await publishNext(name)
      assert.equal(await replica.receive(items, note), 'behind')
    }
    await replica.rebuilt()
    assert.equal(await sizeOf('before'), 100)
    assert.equal(await sizeOf('one'), undefined)
    assert.equal(replica.refusal, 'The disk of this node is full')
    assert.equal(replica.current, false)
    assert.equal(alarms.length, 1)
    assert.match(alarms[0] ?? '', /^The disk of this node is full: nothing new/)
  })

  it('reports each time that the disk fills up, also if a write in the background noticed it first', async () => {
    for (const count of [1, 2]) {
      flaky.isFull = true
      await assert.rejects(async () => flaky.newest?.batch([{ type: 'put', key: 'other', value: '' }]), isRefusal)
      const { items, note } = await publishNext(`missed-${count}`)
      assert.equal(await replica.receive(items, note), 'behind')
      assert.equal(alarms.length, count)
      flaky.isFull = false
      flaky.nowMs += MINUTE
      assert.equal(await replica.receive(items, note), 'applied')
      await replica.checked()
    }
  })

  it('catches up once there is room, without a restart and without loss', async () => {
    flaky.isFull = true
    const missed = await publishNext('missed')
    await replica.receive(missed.items, missed.note)
    flaky.isFull = false
    const later = await publishNext('later')
    assert.equal(await replica.receive([...missed.items, ...later.items], later.note), 'applied')
    assert.equal(replica.refusal, undefined)
    await replica.close()
    await open()
    for (const name of ['before', 'missed', 'later']) assert.equal(await sizeOf(name), 100, name)
    replica.start()
    await replica.checked()
    assert.equal(alarms.length, 1, alarms.join('\n'))
    assert.equal((await readdir(dir)).includes('records.damaged'), false)
  })

  it('stores the newest checkpoint as soon as there is room', async () => {
    flaky.isFull = true
    const { note } = await publishNext('missed')
    await replica.receive([], note)
    flaky.isFull = false
    assert.equal(await replica.resume(), true)
    await replica.close()
    await open()
    assert.equal(replica.highest?.number, 3)
  })

  it('answers the reads that arrive while it reopens its records', async () => {
    flaky.isFull = true
    const { items, note } = await publishNext('missed')
    await replica.receive(items, note)
    flaky.isFull = false
    let reads: Promise<unknown> | undefined
    flaky.onOpen = () => {
      const paths = replica.state.files(record.scope, { limit: 5 }).then((files) => files.map(({ path }) => path))
      reads ??= Promise.all([sizeOf('before'), paths])
    }
    await replica.resume()
    assert.deepEqual(await reads, [100, ['before']])
  })

  it('does not start if there is no room to open its records, and leaves them unchanged', async () => {
    await replica.close()
    flaky.isFull = true
    await assert.rejects(open(), isRefusal)
    flaky.isFull = false
    await open()
    assert.equal(await sizeOf('before'), 100)
  })
})

describe('a database on a full disk', () => {
  let db: Database
  const put = (key: string, value: string) => db.batch([{ type: 'put', key, value }], { sync: true })

  beforeEach(async () => {
    db = await flaky.database(join(dir, 'records'))
    await put('kept', 'old')
    flaky.isFull = true
  })
  afterEach(() => db.close())

  it('never applies a batch that it refused, even if LevelDB finds it in its log', async () => {
    const refused = db.batch([
      { type: 'put', key: 'kept', value: 'new' },
      { type: 'put', key: 'added', value: 'new' },
    ])
    await assert.rejects(refused, { code: 'disk_full', message: 'The disk of this node is full' })
    flaky.isFull = false
    await put('other', 'x')
    assert.deepEqual(await db.getMany(['kept', 'added', 'other']), ['old', undefined, 'x'])
  })

  it('a database on a full disk is not reopened in a loop while writes fail', async () => {
    await assert.rejects(put('a', '1'), isRefusal)
    flaky.isFull = false
    await put('a', '1')
    flaky.isFull = true
    await assert.rejects(put('b', '1'), isRefusal)
    flaky.isFull = false
    await assert.rejects(put('b', '2'), isRefusal)
    assert.equal(flaky.opened, 2)
    flaky.nowMs += MINUTE
    await put('b', '3')
    assert.deepEqual([flaky.opened, await db.get('b')], [3, '3'])
  })
})
