import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { publicKeyFromRaw } from '@libp2p/crypto/keys'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import { seeded } from '../../../bench/simulation/random.js'
import { backoffMs, Dialer } from '../../../node/mesh/connections/dialer.js'
import { Negotiation } from '../../../node/mesh/connections/negotiation.js'
import { Reputation } from '../../../node/mesh/connections/reputation.js'
import { Bitmap } from '../../../node/mesh/fetching/bitmap.js'
import { homes, homesNearFirst, outranks, positionsOf } from '../../../node/mesh/fetching/homes.js'
import { MemoryBudget } from '../../../node/mesh/fetching/memory-budget.js'
import { bytesPerSecond, RateLimiter } from '../../../node/mesh/rate-limiter.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { peerIdOf } from '../../../protocol/contract/trust/peer-id.js'
import { wallClock } from '../../../protocol/runtime/clock.js'
import { Slots } from '../../../protocol/runtime/slots.js'
import { staggered } from '../../../protocol/runtime/staggered.js'

const digests = Array.from({ length: 2000 }, (_, at) => createHash('sha256').update(`${at}`).digest('hex') as Digest)
const never = new AbortController().signal
/** A single region and site. */
const places = { near: () => true, isDetour: () => false, isTopLevel: () => true }

/** This timer keeps the process alive. */
function after(delayMs: number, call: () => void): () => void {
  const timer = setTimeout(call, delayMs)
  return () => clearTimeout(timer)
}

test('homes are evenly distributed and the same for every node, and only those of a lost node move', () => {
  const nodes = ['a', 'b', 'c', 'd', 'e']
  const counts = new Map<string, number>()
  for (const digest of digests) {
    const [home = '', second] = homes(digest, nodes, places)
    counts.set(home, (counts.get(home) ?? 0) + 1)
    assert.equal(homes(digest, [...nodes].reverse(), places)[0], home)
    const left = nodes.filter((node) => node !== 'c')
    assert.equal(homes(digest, left, places)[0], home === 'c' ? second : home)
  }
  for (const count of counts.values()) assert.ok(count > 150 && count < 800, `${count} of 2000`)
})

test('the nodes of a site ask one of them, which turns to another site only without the primary', () => {
  const nodes = ['a1', 'a2', 'a3', 'b1', 'b2', 'b3']
  for (const digest of digests.slice(0, 200))
    for (const reachesPrimary of [true, false]) {
      const firsts = nodes.map((self) => {
        const near = (node: string) => node[0] === self[0]
        const others = nodes.filter((node) => node !== self)
        const seen = { ...places, near, isDetour: (node: string) => !near(node) }
        return homesNearFirst(digest, self, others, seen, reachesPrimary)[0]
      })
      const crossings = nodes.filter((self, at) => firsts[at] !== undefined && firsts[at]?.[0] !== self[0])
      assert.equal(crossings.length, reachesPrimary ? 0 : 1)
      assert.equal(firsts.filter((first) => first === undefined).length, reachesPrimary ? 2 : 1)
      for (const [at, self] of nodes.entries()) {
        const first = firsts[at]
        if (first !== undefined) assert.ok(outranks(digest, first, self, places))
      }
    }
})

test('a region turns to its hubs and these to one of them, always upwards in rank', () => {
  const nodes = ['north-hub', 'north-spare-hub', 'north-1', 'north-2', 'south-hub', 'south-1', 'south-2']
  const isTopLevel = (node: string) => node.endsWith('hub')
  for (const digest of digests.slice(0, 200)) {
    const firsts = nodes.map((self) => {
      const isDetour = (node: string) => !(isTopLevel(node) && node.startsWith(self.slice(0, 5)))
      const others = nodes.filter((node) => node !== self)
      return homesNearFirst(digest, self, others, { near: () => false, isDetour, isTopLevel }, true)[0]
    })
    assert.equal(firsts.filter((home) => home === undefined).length, 2)
    for (const [at, self] of nodes.entries()) {
      const first = firsts[at]
      if (first === undefined) continue
      assert.ok(isTopLevel(first))
      assert.ok(outranks(digest, first, self, { isTopLevel }) && !outranks(digest, self, first, { isTopLevel }))
    }
  }
})

test('bytes pass no faster than the limit, which may depend on the time of day', async () => {
  let nowMs = Date.parse('2026-11-01T07:59:59Z')
  const limit = { general: 1000, windows: [{ from: '08:00', to: '18:00', bytesPerSecond: 100 }] }
  assert.equal(bytesPerSecond(limit, nowMs), 1000)
  assert.equal(bytesPerSecond(limit, nowMs + 1000), 100)
  const night = { general: 5, windows: [{ from: '22:00', to: '06:00', bytesPerSecond: 9 }] }
  assert.deepEqual(
    ['23:00', '05:59', '06:00', '21:59'].map((time) => bytesPerSecond(night, Date.parse(`2026-11-01T${time}:00Z`))),
    [9, 9, 5, 5],
  )
  const rate = new RateLimiter(limit, () => nowMs)
  // A tenth of a second's worth may pass at once, in addition to the first request.
  await rate.take(100, never)
  await rate.take(100, never)
  let passed = false
  const third = rate.take(100, never).then(() => {
    passed = true
  })
  await new Promise((resolve) => setImmediate(resolve))
  assert.ok(!passed)
  nowMs += 100
  await third
  const stop = new AbortController()
  const fourth = rate.take(1_000_000, stop.signal)
  stop.abort(new Error('enough'))
  await assert.rejects(fourth, /enough/)
})

test('of two nodes, exactly one may make the other fetch', () => {
  for (const digest of digests.slice(0, 50))
    assert.notEqual(outranks(digest, 'a', 'b', places), outranks(digest, 'b', 'a', places))
})

test('a have-map can be encoded and decoded, and a wrong length is rejected', () => {
  for (const size of [1, 7, 8, 9, 100]) {
    const map = new Bitmap(size)
    for (let piece = 0; piece < size; piece += 3) assert.ok(map.add(piece))
    assert.ok(!map.add(0) && !map.add(size) && !map.add(-1) && !map.add(0.5))
    const read = Bitmap.parse(map.toBytes(), size)
    for (let piece = 0; piece < size; piece++) assert.equal(read?.has(piece), piece % 3 === 0)
    assert.equal(read?.count, map.count)
    assert.ok(map.remove(0) && !map.remove(0))
    assert.equal(Bitmap.parse(new Uint8Array(Math.ceil(size / 8) + 1), size), undefined)
  }
})

test('offences add up, decay over time, and ban a peer for an hour', () => {
  let nowMs = 0
  const standing = new Reputation(() => nowMs)
  assert.ok(!standing.blame('a', 'malformed_frame') && !standing.blame('a', 'malformed_frame'))
  nowMs += 3_600_000
  assert.ok(standing.points('a') < 2)
  assert.ok(!standing.isBanned('a'))
  assert.ok(standing.blame('a', 'wrong_piece') && standing.isBanned('a'))
  assert.ok(!standing.isBanned('b'))
  nowMs += 3_599_000
  assert.ok(standing.isBanned('a'))
  nowMs += 2000
  assert.ok(!standing.isBanned('a'))
})

test('a peer that exceeds rate limits is told apart from a busy one', () => {
  let nowMs = 0
  const standing = new Reputation(() => nowMs)
  const busy = () => standing.allows('a', 'request', 2500)
  for (; nowMs < 60_000; nowMs += 1000) assert.ok(busy())
  let times = 0
  while (standing.allows('a', 'request')) times++
  assert.ok(times > 20_000 && times < 40_000)
  assert.ok(standing.allows('a', 'gossip') && standing.allows('b', 'request'))
  nowMs += 1000
  assert.ok(busy())
})

test('a peer id is derived from the key as in libp2p', () => {
  for (let at = 0; at < 50; at++) {
    const key = randomBytes(32)
    assert.equal(peerIdOf(key), peerIdFromPublicKey(publicKeyFromRaw(key)).toString())
  }
})

test('the next attempt starts when the previous one fails or is slow, and the losers are aborted', async () => {
  const begun: string[] = []
  const stopped: string[] = []
  const way = (name: string, outcome: 'works' | 'fails' | 'hangs') => (signal: AbortSignal) => {
    begun.push(name)
    signal.addEventListener('abort', () => stopped.push(name))
    if (outcome === 'works') return Promise.resolve(name)
    return outcome === 'fails' ? Promise.reject(new Error(name)) : new Promise<string>(() => undefined)
  }
  const options = { after, staggerMs: 10_000, signal: never }
  assert.equal(await staggered([way('a', 'fails'), way('b', 'works'), way('c', 'works')], options), 'b')
  assert.deepEqual(begun, ['a', 'b'])
  assert.equal(await staggered([way('slow', 'hangs'), way('fast', 'works')], { ...options, staggerMs: 1 }), 'fast')
  assert.ok(stopped.includes('slow'))
  await assert.rejects(staggered([way('x', 'fails'), way('y', 'fails')], options), /y/)
  await assert.rejects(
    staggered([way('z', 'hangs')], { ...options, signal: AbortSignal.abort(new Error('gone')) }),
    /gone/,
  )
})

test('buffers for pieces are reused while transfers run, within the memory limit', () => {
  const budget = new MemoryBudget(4)
  const begin = (bytes: number): Uint8Array => {
    assert.ok(budget.take(bytes))
    return budget.memory(bytes)
  }
  const end = (memory: Uint8Array): void => {
    budget.reuse(memory)
    budget.give(memory.length)
  }
  const [small, large] = [begin(1), begin(3)]
  end(small)
  assert.equal(begin(1), small)
  end(large)
  // Two are in use and three are kept for reuse, so there is no room for another one.
  const other = begin(1)
  end(other)
  assert.notEqual(begin(1), other)
  for (const bytes of [1, 1]) budget.give(bytes)
  assert.notEqual(begin(3), large, 'nothing is kept when nothing is under way')
})

test('slots limit how many tasks run and wait, and refuse the rest', async () => {
  const slots = new Slots(1, 1)
  await slots.enter(never)
  const second = slots.enter(never)
  await assert.rejects(slots.enter(never), { kind: 'throttled' })
  slots.leave()
  await second
  const third = new AbortController()
  const waiting = slots.enter(third.signal)
  third.abort(new Error('no more'))
  await assert.rejects(waiting, /no more/)
  slots.leave()
  assert.ok(slots.idle)
})

test('a negotiation passes up to a supported protocol, however it is cut, and ends at its first invalid byte', () => {
  const hello = '\x13/multistream/1.0.0\n'
  const states = (text: string, cut: number) => {
    const negotiation = new Negotiation(() => ['/spoken/1'])
    const bytes = Buffer.from(text, 'latin1')
    for (let at = 0; at < bytes.length; at += cut) {
      const state = negotiation.push(bytes.subarray(at, at + cut))
      if (state !== 'more') return state
    }
    return 'more'
  }
  for (const cut of [1, 5, 1000]) {
    assert.equal(states(`${hello}\x0a/spoken/1\n\xff\xff`, cut), 'done')
    assert.equal(states(`${hello}\x0b/other/1\nx`.replace('\nx', 'x\n'), cut), 'more')
    assert.equal(states(`${hello}\x09/other/1\n\x0a/spoken/1\n`, cut), 'done')
    for (const bad of [
      '\xff',
      '\x00',
      `${hello}\xff`,
      `${hello}\x00`,
      `${hello}\x80\x01`,
      '\x03abc',
      `${hello}\x03abc`,
      `${hello}${'\x02x\n'.repeat(30)}`,
    ]) {
      assert.equal(states(bad, cut), 'bad', JSON.stringify(bad))
    }
  }
})

test('an unreachable peer is dialled again with growing delays, while others are dialled', async () => {
  let nowMs = 0
  const dialled: string[] = []
  const connected = new Set<string>()
  const dialling = new Dialer({
    self: 'm',
    most: 10,
    connected: () => connected,
    allowed: (peer) => peer !== 'refused',
    dial: async ({ peer }) => {
      dialled.push(peer)
      if (peer === 'z-dead') throw new Error('nobody there')
      connected.add(peer)
    },
    clock: { ...wallClock, now: () => nowMs },
    random: () => 0.5,
  })
  const turn = () => new Promise((resolve) => setImmediate(resolve))
  dialling.introduce(
    ['m', 'refused', 'z-dead', 'z-good', 'a-good'].map((peer) => ({ peer, addresses: ['/ip4/127.0.0.1/tcp/1'] })),
  )
  await turn()
  assert.deepEqual(dialled, ['z-dead', 'z-good'])
  // The smaller id dials first, so a-good is given time to do so.
  nowMs = 1500
  dialling.wake()
  await turn()
  assert.deepEqual(dialled.slice(2).sort(), ['a-good', 'z-dead'])
  for (; nowMs < 600_000; nowMs += 250) {
    dialling.wake()
    await turn()
  }
  const tries = dialled.filter((peer) => peer === 'z-dead').length
  assert.ok(tries > 10 && tries < 25, `${tries} tries in ten minutes`)
  assert.equal(dialled.length - tries, 2)
  dialled.length = 0
  dialling.resetBackoff()
  assert.deepEqual(dialled, ['z-dead'], 'the backoff ends when the network is back')
  await dialling.close()
  assert.equal(
    backoffMs(0, () => 0.5),
    500,
  )
  assert.equal(
    backoffMs(1000, () => 0.5),
    60_000,
  )
})

test('an unreachable peer is dialled until it is missing from a complete list', async () => {
  let nowMs = 0
  const dialled: string[] = []
  const dialling = new Dialer({
    self: 'm',
    most: 10,
    connected: () => new Set(),
    allowed: () => true,
    dial: async ({ peer }) => {
      dialled.push(peer)
      throw new Error('nobody there')
    },
    clock: { ...wallClock, now: () => nowMs },
    random: () => 0.5,
  })
  const turn = () => new Promise((resolve) => setImmediate(resolve))
  const later = async () => {
    await turn()
    dialled.length = 0
    nowMs += 120_000
    dialling.wake()
    await turn()
    return dialled.sort()
  }
  const introductions = (...peers: string[]) => peers.map((peer) => ({ peer, addresses: ['/ip4/127.0.0.1/tcp/1'] }))
  dialling.introduce(introductions('x-away', 'y-gone'))
  assert.deepEqual(await later(), ['x-away', 'y-gone'])
  assert.deepEqual(await later(), ['x-away', 'y-gone'])
  dialling.forgetOthers(introductions('x-away'))
  assert.deepEqual(await later(), ['x-away'])
  await dialling.close()
})

test('a node among 3,000 dials a nearer node for every blob of which it is not the home, in the fleet and in its site', async () => {
  const all = Array.from({ length: 3000 }, (_, at) => ({ peer: `n${at}`, addresses: ['a'], near: at % 300 === 299 }))
  const connected = new Set<string>()
  const dial = async ({ peer }: { peer: string }) => void connected.add(peer)
  const dialer = new Dialer({
    self: 'm',
    most: 64,
    connected: () => connected,
    allowed: () => true,
    dial,
    clock: wallClock,
    random: seeded(1),
  })
  dialer.introduce(all)
  await new Promise((resolve) => setImmediate(resolve))
  await dialer.close()
  assert.ok(connected.size < 100, `${connected.size} connections`)
  const nearby = [...positionsOf('m')].flatMap((position) =>
    Array.from(
      { length: 16 },
      (_, bit) => ((position ^ (1 << (16 + bit))) >>> 0).toString(16).padStart(8, '0').padEnd(64, '0') as Digest,
    ),
  )
  for (const group of [all, all.filter(({ near }) => near)])
    for (const digest of nearby) {
      const nearer = homesNearFirst(
        digest,
        'm',
        group.map(({ peer }) => peer),
        places,
        true,
      )
      assert.ok(nearer.length === 0 || nearer.some((peer) => connected.has(peer)), digest)
    }
})

test('a late first attempt runs alone for as long as it is granted more time', async () => {
  let asked = 0
  const attempts = [() => new Promise<number>(() => undefined), async () => asked]
  assert.equal(await staggered(attempts, { after, staggerMs: 1, signal: never, extend: async () => ++asked < 3 }), 3)
})
