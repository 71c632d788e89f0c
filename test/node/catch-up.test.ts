/** A replica on disk that catches up from several sources, some of which lie, withhold entries, stall or send too much. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, it } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { Level } from 'level'
import type { ConnectedPeer, PeerRequestHandler } from '../../node/mesh/mesh.js'
import { catchUp } from '../../node/news/catch-up.js'
import { repairLog } from '../../node/news/log-repair.js'
import { serveLog } from '../../node/news/log-server.js'
import { type LogSource, RangeFetch, type RangeFetchOptions } from '../../node/news/range-fetch.js'
import { Replica } from '../../node/replica/replica.js'
import { bytesOf, type LogItem, leafOf } from '../../protocol/contract/log/entry.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { encodeRangeAsk } from '../../protocol/contract/wire/range.js'
import { wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { counted, honest, lying } from '../support/range-sources.js'
import { SignedLog } from '../support/signed-log.js'

const COUNT = 3000
const record = repositoryRecord('repo')
const signal = new AbortController().signal

describe('a replica that is behind', () => {
  let root: string
  let dir: string
  let ledger: MemoryLedger
  let log: SignedLog
  const open: Replica[] = []
  const alarms: string[] = []
  let peer: Replica
  let node: Replica
  let blamed: string[]

  const openAt = (path: string) =>
    Replica.open({
      dir: path,
      fleet: log.fleet,
      publicKey: log.publicKey,
      onAlarm: (sentence) => alarms.push(sentence),
    })
  const replicaIn = async (name: string) => {
    const replica = await openAt(join(dir, name))
    open.push(replica)
    return replica
  }
  const publishMany = async (count: number, from = 0, meta = 0) => {
    for (let i = from; i < from + count; i++) {
      const step = publish(`p${i}`, '1', [`p${i}`])
      if (step.kind === 'publish' && meta > 0) step.manifest.meta = JSON.stringify('x'.repeat(meta))
      await ledger.commit({ scope: record.scope, steps: [step], by: 'x' })
    }
  }
  const tell = async (replica: Replica) => {
    const { items, note } = log.batch()
    await replica.receive(items, note)
    return note
  }
  const fetching = (sources: LogSource[], replica = node, more: Partial<RangeFetchOptions> = {}) =>
    new RangeFetch({
      ...more,
      sources: () => sources,
      held: (start, end) => replica.entries(start, end),
      blame: (name) => blamed.push(name),
      log: () => undefined,
    })
  const equal = async (one: Replica, other: Replica) => {
    for (const of of ['epoch', 'number'] as const) assert.equal(one.head[of], other.head[of])
    for (let i = 0; i < COUNT; i += 97)
      assert.deepEqual(await one.state.file(record.scope, `p${i}`), await other.state.file(record.scope, `p${i}`))
    for (let start = 0; start < one.head.number;) {
      const entries = await one.entries(start, one.head.number)
      assert.deepEqual(entries, await other.entries(start, other.head.number))
      start += entries.length
    }
  }
  /** Changes the database of the node while it is closed. `keys`: those of its entries. */
  const damage = async (change: (db: Level<string, string>, keys: string[]) => Promise<void>) => {
    await node.close()
    open.splice(open.indexOf(node), 1)
    const db = new Level<string, string>(join(dir, 'node', 'records'))
    await change(db, await db.keys({ gt: 'log', lt: 'log\u0001' }).all())
    await db.close()
    node = await replicaIn('node')
  }

  const writeLog = async () => {
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    await publishMany(COUNT)
    peer = await openAt(await mkdtemp(join(root, 'peer-')))
    await tell(peer)
  }

  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'cairn-catch-up-'))
    await writeLog()
  })
  beforeEach(async () => {
    // Most tests only read the log and the peer, and leave them to the next one.
    if (ledger.log.length > COUNT + 1) await peer.close().then(writeLog)
    dir = await mkdtemp(join(root, 'test-'))
    blamed = []
    alarms.length = 0
    node = await replicaIn('node')
    await node.receive([], peer.target?.note ?? assert.fail())
  })
  afterEach(async () => {
    for (const replica of open.splice(0)) await replica.close()
  })
  after(async () => {
    await peer.close()
    await rm(root, { recursive: true })
  })

  it('fetches the log in ranges from several sources, and then serves it to others', async () => {
    const [one, two] = [honest('one', peer), honest('two', peer)]
    assert.equal(await catchUp(node, fetching([one, two]), signal), true)
    await equal(node, peer)
    assert.ok(one.asks.length > 0 && two.asks.length > 0)
    const third = await replicaIn('third')
    await third.receive([], node.target?.note ?? '')
    assert.equal(await catchUp(third, fetching([honest('node', node)], third), signal), true)
    await equal(third, peer)
  })

  it('turns to the primary after asking many distant peers in vain', async () => {
    let nowMs = 0
    const behind = Array.from({ length: 100 }, (_, at) => ({
      name: `behind-${at}`,
      range: () => {
        nowMs += 100
        if (nowMs > 60_000) stop.abort()
        throw new RegistryError('missing', 'The log is not so far here')
      },
    }))
    const stop = new AbortController()
    const sources = [...behind, { ...honest('primary', peer), isReserve: true }]
    const ranges = fetching(sources, node, { clock: { ...wallClock, now: () => nowMs } })
    assert.equal(await catchUp(node, ranges, stop.signal), true)
  })

  it('takes a new entry from the second hub before it has given up a silent first one', async () => {
    await catchUp(node, fetching([honest('first', peer)]), signal)
    await publishMany(1, COUNT)
    await node.receive([], await tell(peer))
    const silent = counted('silent', async function* (_, asked) {
      yield await sleep(60_000, Buffer.of(), { signal: asked })
    })
    const ranges = fetching([silent, honest('second', peer)].map((source) => ({ ...source, isHub: true })))
    assert.equal(await catchUp(node, ranges, signal), true)
    assert.deepEqual([silent.asks.length, ranges.refusals.silent], [1, 0])
  })

  it('a hub waits for its feed before it refuses a request for entries that it lacks', async (t) => {
    const hub = await replicaIn('hub')
    t.mock.method(hub, 'reached', async () => (await hub.receive(log.items, peer.target?.note ?? '')) === 'applied')
    const handlers = new Map<string, PeerRequestHandler>()
    serveLog({ handle: (name, handler) => void handlers.set(name, handler) }, hub, () => true, true)
    const answer = handlers.get('range') ?? assert.fail()
    const source: LogSource = { name: 'hub', range: (ask) => answer({} as ConnectedPeer, encodeRangeAsk(ask), signal) }
    assert.equal(await catchUp(node, fetching([source]), signal), true)
  })

  it('counts versions alike whether they arrived one by one or all at once', async () => {
    const versions = 700
    for (let i = 0; i < versions; i++)
      await ledger.commit({ scope: record.scope, steps: [publish('many', `${i}`, [`many-${i}`])], by: 'x' })
    await node.receive([], await tell(peer))
    await catchUp(node, fetching([honest('one', peer)]), signal)
    for (const replica of [peer, node]) {
      assert.equal((await replica.state.package(record.scope, 'many'))?.versions, versions)
      replica.start()
      await replica.checked()
    }
    assert.deepEqual(alarms, [])
  })

  it('receives hardly more bytes than the records have', async () => {
    const source = honest('one', peer)
    await catchUp(node, fetching([source]), signal)
    const size = log.items.reduce((sum, item) => sum + ('body' in item ? item.body.length : 0), 0)
    assert.ok(source.bytes < size, `${source.bytes} for ${size}`)
  })

  it('requests only the few entries that it lacks', async () => {
    await catchUp(node, fetching([honest('one', peer)]), signal)
    await publishMany(5, COUNT)
    await node.receive([], await tell(peer))
    const source = honest('one', peer)
    await catchUp(node, fetching([source]), signal)
    await equal(node, peer)
    assert.equal(source.asks.length, 1)
    assert.ok(source.bytes < 5 * 600, `${source.bytes}`)
  })

  it('finds entries that its disk lost or damaged, and fetches only those', async () => {
    await catchUp(node, fetching([honest('one', peer)]), signal)
    await damage(async (db, keys) => {
      assert.equal(keys.length, COUNT + 1)
      for (const at of [3, 4, 700, 2048]) await db.del(keys[at] ?? '')
      const spoiled = (await db.get(keys[2500] ?? '')) ?? ''
      await db.put(keys[2500] ?? '', spoiled.replace(/[a-f]/, 'x'))
    })
    const source = honest('one', peer)
    const options = { replica: node, ranges: fetching([source]), bytesPerSecond: 1e9 }
    assert.equal(await repairLog(options, signal), 5)
    await equal(node, peer)
    assert.deepEqual(
      source.asks.map(({ wanted }) => wanted?.reduce((sum, [from, to]) => sum + to - from, 0)),
      [3, 2],
    )
    assert.ok(source.bytes < 5 * 1000, `${source.bytes}`)
    assert.equal(await repairLog(options, signal), 0)
  })

  it('continues an interrupted catch-up, also after a restart', async () => {
    const stop = new AbortController()
    const slow = counted('slow', async function* (ask, asked) {
      if (ask.start >= 1024) {
        await node.reached({ epoch: 1, number: 1024 }, 180_000)
        stop.abort()
        asked.throwIfAborted()
      }
      yield* honest('one', peer).range(ask, asked)
    })
    await assert.rejects(catchUp(node, fetching([slow]), stop.signal))
    assert.equal(node.head.number, 1024)
    await node.close()
    open.splice(open.indexOf(node), 1)
    node = await replicaIn('node')
    assert.equal(node.head.number, 1024)
    const source = honest('one', peer)
    assert.equal(await catchUp(node, fetching([source]), signal), true)
    assert.ok(source.asks.every(({ start }) => start >= 1024))
    await equal(node, peer)
  })

  it('fetches entries that are too large for one response in several', async () => {
    await publishMany(40, COUNT, 400_000)
    await node.receive([], await tell(peer))
    const source = honest('one', peer)
    assert.equal(await catchUp(node, fetching([source]), signal), true)
    await equal(node, peer)
    assert.ok(source.asks.length > 4, `${source.asks.length}`)
  })

  it('holds only a few large entries at a time while it catches up, mends its log and rebuilds its rows', async () => {
    const MIB = 1024 * 1024
    // The large entries are 3,052 to 3,081, on both sides of the end of a range.
    await publishMany(50, COUNT)
    for (let i = 0; i < 30; i++) {
      await publishMany(1, COUNT + 50 + i, MIB)
      await node.receive([], await tell(peer))
    }
    const sizes: number[] = []
    const measure = (items: readonly (LogItem | undefined)[]) =>
      sizes.push(items.reduce((sum, item) => sum + (item ? bytesOf(item) : 0), 0))
    const measured: Pick<RangeFetch, 'fetch'> = {
      async fetch(...asked) {
        const fetched = await fetching([honest('one', peer)]).fetch(...asked)
        measure(fetched.flatMap(({ range }) => range.items))
        return fetched
      },
    }
    assert.equal(await catchUp(node, measured, signal), true)
    await equal(node, peer)

    const lost = [2050, 3052, 3060, 3061, 3071, 3072, 3080]
    await damage(async (db, keys) => {
      for (const at of lost) await db.del(keys[at] ?? '')
    })
    assert.equal(await repairLog({ replica: node, ranges: measured, bytesPerSecond: 1e12 }, signal), lost.length)
    await equal(node, peer)

    measure((await peer.tail(COUNT + 1, 5000))?.items ?? assert.fail())
    await node.reinterpret()
    assert.equal(node.head.number, peer.head.number)
    assert.equal((await node.state.version(record.scope, `p${COUNT + 79}`, '1'))?.meta.length, MIB + 2)
    assert.ok(Math.max(...sizes) < 16 * MIB, sizes.join())
  })

  it('gets only the leaf hashes of entries that it may not see, and still verifies the root', async () => {
    const hiding = honest('one', peer, (item) => ('body' in item ? { number: item.number, leaf: leafOf(item) } : item))
    assert.equal(await catchUp(node, fetching([hiding]), signal), true)
    assert.equal(node.head.number, peer.head.number)
    assert.equal(await node.state.file(record.scope, 'p1'), undefined)
    assert.ok(!JSON.stringify(await node.entries(0, 10)).includes('body'))
  })

  const liars: [string, 'wrong' | 'silent' | 'absent', () => LogSource][] = [
    [
      'changes an entry',
      'wrong',
      () =>
        lying('evil', peer, ({ items: [first, ...rest], ...answer }) => ({
          ...answer,
          items: first ? [{ number: first.number, salt: Buffer.alloc(16), body: Buffer.from('{}') }, ...rest] : rest,
        })),
    ],
    [
      'leaves an entry out',
      'wrong',
      () => lying('evil', peer, (answer) => ({ ...answer, items: answer.items.slice(1) })),
    ],
    [
      'sends another part than it was asked for',
      'wrong',
      () =>
        counted('evil', (ask, asked) => honest('one', peer).range({ ...ask, start: (ask.start + 1024) % 2048 }, asked)),
    ],
    [
      'proves it to be of an older log',
      'wrong',
      () => counted('evil', (ask, asked) => honest('one', peer).range({ ...ask, length: 2048 }, asked)),
    ],
    [
      'sends what no one can read',
      'wrong',
      () =>
        counted('evil', async function* () {
          yield Buffer.alloc(10_000, 7)
        }),
    ],
    [
      'sends without end',
      'wrong',
      () =>
        counted('evil', async function* () {
          for (;;) yield Buffer.alloc(1024 * 1024)
        }),
    ],
    [
      'says nothing',
      'silent',
      () =>
        counted('evil', async function* (_, asked) {
          // Real sources keep the process alive with a socket.
          const timer = setInterval(() => undefined, 1000)
          await new Promise((resolve) => asked.addEventListener('abort', resolve)).finally(() => clearInterval(timer))
          asked.throwIfAborted()
          yield Buffer.of()
        }),
    ],
    [
      'trickles',
      'silent',
      () =>
        counted('evil', async function* (_, asked) {
          for (;;) {
            yield Buffer.of(0)
            await new Promise((resolve) => setTimeout(resolve, 20))
            asked.throwIfAborted()
          }
        }),
    ],
  ]
  for (const [does, refusal, evil] of liars)
    it(`asks another source if a peer ${does}`, async () => {
      const source = honest('good', peer)
      const ranges = fetching([evil(), source], node, refusal === 'silent' ? { deadlineMs: 10_000 } : {})
      assert.equal(await catchUp(node, ranges, signal), true)
      await equal(node, peer)
      assert.ok(ranges.refusals[refusal] > 0, JSON.stringify(ranges.refusals))
      assert.deepEqual([...new Set(blamed)], refusal === 'wrong' ? ['evil'] : [])
      assert.deepEqual(alarms, [])
    })

  it('does not blame a peer in another epoch for not having the log', async () => {
    const log = { epoch: 2, length: peer.head.number, root: peer.root }
    await assert.rejects(fetching([honest('one', peer)]).fetch(log, 0, 1024, signal), { kind: 'unavailable' })
    assert.deepEqual(blamed, [])
  })

  it('asks another source if a peer is not that far yet', async () => {
    const behind = await replicaIn('behind')
    const ranges = fetching([honest('behind', behind), honest('good', peer)])
    assert.equal(await catchUp(node, ranges, signal), true)
    assert.ok(ranges.refusals.absent > 0)
    assert.deepEqual(blamed, [])
  })

  it('does not believe a peer that hides entries, if it may see everything', async () => {
    const hiding = honest('hiding', peer, (item) =>
      item.number === 1500 ? { number: item.number, leaf: leafOf(item) } : item,
    )
    const ranges = fetching([hiding, honest('two', peer)], node, { seesAll: () => true })
    assert.equal(await catchUp(node, ranges, signal), true)
    await equal(node, peer)
    assert.deepEqual(blamed, [])
    const alone = await replicaIn('alone')
    await alone.receive([], peer.target?.note ?? '')
    await assert.rejects(catchUp(alone, fetching([hiding], alone, { seesAll: () => true }), signal), {
      kind: 'unavailable',
    })
  })

  it('reports that no source has the entries', async () => {
    const behind = await replicaIn('behind')
    await assert.rejects(catchUp(node, fetching([honest('behind', behind)]), signal), { kind: 'unavailable' })
    assert.equal(node.head.number, 0)
  })

  it('trusts nothing more after a longer log is signed that does not contain its own', async () => {
    await catchUp(node, fetching([honest('one', peer)]), signal)
    const other = new SignedLog(ledger)
    const fork = new Frontier()
    const { items } = other.batch()
    for (const item of items) fork.append(leafOf(item))
    for (let i = 0; i < 2000; i++) fork.append(Buffer.alloc(32, i))
    const note = log.sign(fork, '2100-01-01T00:00:00.000Z')
    const hidden = [
      ...items,
      ...Array.from({ length: 2000 }, (_, i) => ({ number: items.length + i + 1, leaf: Buffer.alloc(32, i) })),
    ]
    const forked = await replicaIn('forked')
    await forked.receive(hidden, note)
    await node.receive([], note)
    await assert.rejects(catchUp(node, fetching([honest('forked', forked)]), signal), { code: 'log_contradiction' })
    assert.match(node.contradiction?.sentence ?? '', /does not contain/)
    assert.equal(node.head.number, COUNT + 1)
  })
})
