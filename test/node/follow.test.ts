/** A node that listens to the primary: real news, old news that looks new, and late messages. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { LogFollower, type LogPeer } from '../../node/news/follow.js'
import { Replica } from '../../node/replica/replica.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import { newRecoveryKey, parseRecoveryKey, publicHalves } from '../../protocol/contract/recovery/key.js'
import { decodeFrames, encodeFrame } from '../../protocol/contract/wire/feed.js'
import { abortable } from '../../protocol/runtime/abortable.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { publish, repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { MemoryLedger } from '../support/memory-ledger.js'
import { SignedLog } from '../support/signed-log.js'

const START = Date.parse('2026-01-01T00:00:00Z')
const HOUR = 3_600_000
const record = repositoryRecord('repo', { maxStalenessSeconds: 60 })

describe('a node that listens to the primary', () => {
  let dir: string
  let nowMs: number
  let ledger: MemoryLedger
  let log: SignedLog
  let replica: Replica
  let follow: LogFollower
  /** The content of each connection to the feed. When there are no more, connections fail. */
  let feeds: AsyncIterable<Uint8Array>[]
  let isHub: boolean
  let hasHub: boolean
  /** What `random` returns. */
  let drawn: number
  /** Number of requests to the primary, and of rounds in which peers were asked. */
  let counts: { requests: number; rounds: number }
  let peers: LogPeer[]
  let told: Uint8Array[]
  /** The signal of the latest request, and each state that the link was marked with. */
  let seen: { signal?: AbortSignal | undefined; marks: boolean[] }
  /** All delays are short. */
  const clock: TimerClock = {
    now: () => nowMs,
    after: (_, call) => {
      const immediate = setImmediate(call)
      return () => clearImmediate(immediate)
    },
  }

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-follow-'))
    nowMs = START
    feeds = []
    isHub = false
    hasHub = false
    drawn = 0.5
    counts = { requests: 0, rounds: 0 }
    told = []
    seen = { marks: [] }
    peers = []
    ledger = await MemoryLedger.open()
    log = new SignedLog(ledger)
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: 'repo', record }], by: 'admin' })
    const { fleet, publicKey } = log
    const times = { wallMs: () => nowMs, steadyMs: () => nowMs }
    replica = await Replica.open({ dir, fleet, publicKey, clock: times, onAlarm: () => undefined })
    const unused = { dump: async () => undefined, text: async () => '' }
    follow = new LogFollower({
      get isHub() {
        return isHub
      },
      replica,
      link: {
        reachable: true,
        mark: (isReachable) => void seen.marks.push(isReachable),
        request: async (_, __, options) => {
          seen.signal = options?.signal
          counts.requests++
          const feed = feeds.shift()
          if (feed) return { status: 200, headers: {}, body: Object.assign(feed, unused) }
          throw new RegistryError('unavailable', 'The primary is away')
        },
      },
      gossip: { publish: async (bytes) => void told.push(bytes) },
      peers: () => {
        counts.rounds++
        return peers
      },
      hasHub: () => hasHub,
      ranges: { fetch: () => Promise.reject(new RegistryError('unavailable', 'Nobody is there')) },
      seesAll: () => true,
      isPublic: () => true,
      log: () => undefined,
      clock,
      random: () => drawn,
    })
  })
  afterEach(async () => {
    await follow.close()
    await replica.close()
    await rm(dir, { recursive: true })
  })

  const batch = (atMs: number) => {
    const { items, note } = log.batch(new Date(atMs).toISOString())
    return Buffer.concat([
      ...items.map((item) => encodeFrame({ type: 'item', item })),
      encodeFrame({ type: 'checkpoint', note }),
    ])
  }

  it('a node replaces a feed that may have died, without counting as cut off', async () => {
    async function* silentAfter(...batches: Uint8Array[]): AsyncGenerator<Uint8Array> {
      yield* batches
      await abortable(new Promise(() => undefined), seen.signal ?? assert.fail())
    }
    feeds = [silentAfter(), silentAfter(batch(START))]
    follow.start()
    await until(async () => counts.requests === 1)
    follow.listenAnew()
    await until(async () => replica.head.number > 0)
    assert.deepEqual([counts.requests, seen.marks.includes(false)], [2, false])
  })

  it('a node that is stopping ignores gossip, and fetches no more entries', async (t) => {
    await follow.close()
    const resume = t.mock.method(replica, 'resume')
    assert.equal(await follow.receive(batch(START)), 'ignore')
    follow.catchUp()
    assert.deepEqual([replica.head.number, resume.mock.callCount()], [0, 0])
  })

  it('a node asks the primary for a change that its hub has not told of by the second heartbeat', async () => {
    hasHub = true
    feeds.push(singleChunk(batch(START)))
    follow.primaryIsAt(1)
    assert.equal(counts.requests, 0)
    follow.primaryIsAt(1)
    await until(async () => replica.head.number === 1)
  })

  it('does not treat messages from before a sleep as new', async () => {
    let isRead = false
    feeds.push(
      (async function* () {
        yield batch(START)
        const next = batch(START + 15_000)
        nowMs += HOUR
        yield next
        isRead = true
      })(),
    )
    follow.start()
    await until(async () => feeds.length === 0 && replica.head.number === 1)
    await until(async () => nowMs > START)
    await follow.close()
    assert.equal(isRead, false)
    assert.ok(replica.ageMs >= HOUR, `${replica.ageMs}`)
    assert.match(replica.stale(record) ?? '', /no news/)
  })

  it('a hub announces its position after it has caught up, since its region hears from nobody else', async () => {
    isHub = true
    const missed = batch(START)
    await ledger.commit({ scope: record.scope, steps: [publish('p', '1', ['p'])], by: 'x' })
    const heard = batch(START)
    feeds.push(...[heard, missed, heard].map((frames) => singleChunk(frames)))
    follow.start()
    await until(async () => told.length > 0 && replica.head.number === 2)
    const frames: unknown[] = []
    for await (const frame of decodeFrames(singleChunk(told[0] ?? Buffer.of()))) frames.push(frame)
    assert.deepEqual(frames, [{ type: 'checkpoint', note: replica.target?.note }])
  })

  it('in a region whose hubs have no news, only the nodes that are drawn turn to the primary', async () => {
    hasHub = true
    feeds.push(singleChunk(batch(START)))
    follow.start()
    const rounds = async (count: number) => {
      const end = counts.rounds + count
      await until(async () => counts.rounds >= end)
    }
    await until(async () => replica.ageMs < HOUR)
    await rounds(2)
    nowMs += HOUR
    const before = counts.requests
    await rounds(20)
    assert.equal(counts.requests, before)
    drawn = 0.1
    await until(async () => counts.requests > before)
  })

  it('a node of a region asks one peer for news, a hub once a newer time is due, and three when that is overdue', async () => {
    hasHub = true
    const asked = new Set<string>()
    peers = ['first', 'second', 'hub', 'hub-2'].map((name) => ({
      name,
      isHub: name.startsWith('hub'),
      note: () => {
        asked.add(name)
        return singleChunk(Buffer.of())
      },
      tail: () => assert.fail(),
    }))
    feeds.push(singleChunk(batch(START)))
    follow.start()
    await until(async () => replica.ageMs === 0)
    const askedAt = async (ageMs: number) => {
      nowMs = START + ageMs
      asked.clear()
      await until(async () => asked.size > 0)
      return [...asked]
    }
    assert.deepEqual(await askedAt(5000), ['first'])
    assert.deepEqual(await askedAt(16_000), ['hub'])
    assert.deepEqual(await askedAt(26_000), ['hub', 'hub-2', 'first'])
    peers.pop()
    assert.deepEqual(await askedAt(5000), ['hub'], 'the only hub is always asked')
  })

  it('a node of a region passes on the checkpoint of gossip whose entries follow a gap', async () => {
    hasHub = true
    batch(START)
    await ledger.commit({ scope: record.scope, steps: [publish('p', '1', ['p'])], by: 'x' })
    assert.equal(await follow.receive(batch(START)), 'ignore')
    assert.deepEqual(told, [encodeFrame({ type: 'checkpoint', note: replica.target?.note ?? '' })])
  })

  it('does not blame a peer for a message of an epoch that has just ended', async () => {
    const key = parseRecoveryKey(newRecoveryKey(log.publicKey))
    const named = { id: 'key', ...publicHalves(key), createdAt: '2026-01-01T00:00:00.000Z' } as const
    const steps = [{ kind: 'access', subject: 'recovery', id: 'key', record: named }] as const
    await ledger.commit({ scope: FLEET, steps: [...steps], by: 'admin' })
    assert.equal(await follow.receive(batch(START)), 'accept')
    await ledger.commit({ scope: record.scope, steps: [publish('late', '1', ['late'])], by: 'x' })
    const late = batch(START)
    const restored = await MemoryLedger.open()
    restored.log.push(...ledger.log.slice(0, 2))
    const note = log.begin(2, restored, key.signing, new Date(START).toISOString())
    const frames = [encodeFrame({ type: 'beginning', note }), encodeFrame({ type: 'checkpoint', note })]
    await follow.receive(Buffer.concat(frames))
    assert.equal(replica.head.epoch, 2)
    assert.equal(await follow.receive(late), 'ignore')
  })
})
