import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type PieceRequest, PRIMARY, RequestPlan } from '../../../node/mesh/fetching/request-plan.js'

const room = () => true

function newPlan(pieces = 100, options: { depth?: number; window?: number } = {}): RequestPlan {
  const plan = new RequestPlan({ pieces, self: 'self', depth: 4, random: seeded(7), ...options })
  plan.want({ next: 0, end: pieces })
  return plan
}

/** A random generator that returns the same numbers in every run (mulberry32). */
function seeded(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}

function give(plan: RequestPlan, source: string, pieces: Iterable<number>): void {
  plan.join(source)
  plan.meet(source)
  for (const piece of pieces) plan.has(source, piece)
}

function settle(plan: RequestPlan, { source, first, count }: PieceRequest, nowMs: number): void {
  for (let piece = first; piece < first + count; piece++) {
    plan.arrived(source, piece, nowMs)
    plan.ended(source, piece)
  }
  if (source === PRIMARY) plan.runEnded()
}

test('pieces without a reader are not requested', () => {
  const plan = new RequestPlan({ pieces: 10, self: 'self', depth: 4, random: seeded(1) })
  give(plan, 'a', [0, 1, 2])
  plan.usesPrimary = true
  assert.deepEqual(plan.next(0, room), [])
})

test('urgent pieces are requested first, then others of the window', () => {
  const plan = newPlan(100, { depth: 5, window: 10 })
  give(plan, 'a', Array(99).keys())
  const first = plan.next(0, room)
  assert.deepEqual(new Set(first.map((ask) => ask.first)), new Set([0, 1]))
  for (const ask of first) settle(plan, ask, 1)
  const next = plan.next(1, room).map((ask) => ask.first)
  assert.equal(next.length, 5)
  for (const piece of next) assert.ok(piece >= 2 && piece < 12, `piece ${piece} is not in the window`)
})

test('a peer never gets more requests than its depth, or requests for pieces that it does not have', () => {
  const plan = newPlan()
  give(plan, 'a', [5, 6, 7, 8, 9, 10, 11])
  // The peer's speed is still unknown.
  const first = plan.next(0, room)
  assert.equal(first.length, 2)
  assert.deepEqual(plan.next(1, room), [])
  for (const ask of first) settle(plan, ask, 1)
  const asks = plan.next(1, room)
  assert.equal(asks.length, 4)
  for (const ask of [...first, ...asks]) assert.ok(ask.first >= 5 && ask.first <= 11)
  assert.deepEqual(plan.next(2, room), [])
})

test('the home is asked for urgent pieces that no peer has, and for no others', () => {
  const plan = newPlan()
  plan.join('home', true)
  assert.deepEqual(
    plan
      .next(0, room)
      .map(({ source, first }) => [source, first])
      .sort(),
    [
      ['home', 0],
      ['home', 1],
    ],
  )
})

test('a piece that only the home has is requested by one of the interested nodes, and eventually by all', () => {
  const names = ['a', 'b', 'c', 'd']
  const plans = names.map((self) => {
    const plan = new RequestPlan({ pieces: 60, self, depth: 60, random: seeded(1) })
    plan.want({ next: 0, end: 60 })
    plan.join('home', true)
    for (const name of names) if (name !== self) give(plan, name, [])
    for (let piece = 0; piece < 60; piece++) plan.has('home', piece)
    return plan
  })
  const asked: number[] = []
  // Each response shows that the home is fast.
  for (let nowMs = 0; nowMs < 1000; nowMs++) {
    for (const plan of plans) {
      for (const ask of plan.next(nowMs, room)) {
        asked.push(ask.first)
        settle(plan, ask, nowMs)
      }
    }
  }
  assert.deepEqual(
    asked.sort((a, b) => a - b),
    [...Array(60).keys()],
  )
  const [plan] = plans
  assert.ok(plan?.isWaitingForOthers && plan.next(1600, room).length > 0)
})

test('a piece that another interested node has is requested there, not from the home', () => {
  const plan = newPlan(10)
  plan.join('home', true)
  for (let piece = 0; piece < 10; piece++) plan.has('home', piece)
  give(plan, 'a', [0, 1, 2])
  const asked = plan.next(0, room).filter(({ first }) => first < 3)
  assert.deepEqual(new Set(asked.map(({ source }) => source)), new Set(['a']))
})

test('only the home asks the primary, in runs, and for nothing that a peer has', () => {
  const plan = newPlan()
  assert.deepEqual(plan.next(0, room), [])
  plan.usesPrimary = true
  give(plan, 'a', [3])
  const asks = plan.next(0, room)
  assert.deepEqual(asks.find(({ source }) => source === 'a')?.first, 3)
  const run = asks.find(({ source }) => source === PRIMARY)
  assert.deepEqual(run && [run.first, run.count], [0, 3])
})

test('without room in memory, nothing more is requested', () => {
  const plan = newPlan()
  give(plan, 'a', [0, 1, 2, 3])
  let left = 2
  assert.equal(plan.next(0, () => left-- > 0).length, 2)
})

test('a piece of a silent source is requested from another peer, later from the primary, and then given up', () => {
  const plan = newPlan(1)
  give(plan, 'slow', [0])
  plan.usesPrimary = true
  assert.equal(plan.next(0, room).length, 1)
  give(plan, 'other', [0])
  assert.deepEqual(plan.next(1000, room), [])
  assert.deepEqual(plan.next(1600, room), [{ source: 'other', first: 0, count: 1 }])
  assert.deepEqual(plan.next(2900, room), [])
  assert.deepEqual(plan.overdue(2900), [])
  assert.deepEqual(
    plan.overdue(3100).map(({ source }) => source),
    ['slow'],
  )
  assert.deepEqual(plan.next(4700, room), [{ source: PRIMARY, first: 0, count: 1 }])
})

test('a home that says that it is fetching is waited for, unless it withholds a piece that it has', () => {
  for (const hasIt of [false, true]) {
    const plan = newPlan(1)
    plan.join('home', true)
    if (hasIt) plan.has('home', 0)
    assert.equal(plan.next(0, room).length, 1)
    plan.excuse('home', 9000)
    assert.equal(plan.overdue(10_000).length, Number(hasIt))
    assert.equal(plan.overdue(13_000).length, 1)
  }
})

test('a home that keeps saying that it is fetching is given up, even if it sends a piece now and then', () => {
  for (const everyMs of [40_000, Number.POSITIVE_INFINITY]) {
    const plan = newPlan()
    plan.join('home', true)
    const asked: PieceRequest[] = []
    for (let nowMs = 1000; plan.overdue(nowMs).length === 0; nowMs += 1000) {
      assert.ok(nowMs < 120_000, 'the home is still waited for')
      if (nowMs % everyMs === 0) for (const ask of asked.splice(0, 1)) settle(plan, ask, nowMs)
      asked.push(...plan.next(nowMs, room))
      plan.excuse('home', nowMs)
    }
  }
})

test('if other peers answer fast, a silent newcomer is given no more time than they take', () => {
  const plan = newPlan(3)
  give(plan, 'fast', [0, 1])
  for (const ask of plan.next(0, room)) settle(plan, ask, 50)
  give(plan, 'silent', [2])
  assert.equal(plan.next(50, room).length, 1)
  plan.has('fast', 2)
  assert.deepEqual(plan.next(400, room), [])
  assert.deepEqual(plan.next(460, room), [{ source: 'fast', first: 2, count: 1 }])
})

test('with many sources, a slow one never gets two requests at once', () => {
  const plan = newPlan()
  for (let at = 0; at < 12; at++) give(plan, `peer-${at}`, Array(100).keys())
  const asked = plan.next(0, room).map(({ source }) => source)
  assert.deepEqual([asked.length, new Set(asked).size], [12, 12])
})

test('pieces that were left to others are requested at once if their source disconnects', () => {
  const plan = newPlan(20)
  plan.join('home', true)
  for (const name of ['a', 'b', 'c']) give(plan, name, [])
  for (let piece = 0; piece < 20; piece++) plan.has('home', piece)
  for (const ask of plan.next(0, room)) plan.ended(ask.source, ask.first)
  assert.ok(plan.isWaitingForOthers)
  plan.leave('home')
  assert.deepEqual(plan.next(1, room), [])
  assert.ok(!plan.isWaitingForOthers)
})

test('nothing is left to others if none of them reports to this node', () => {
  const plan = newPlan(20, { depth: 20 })
  plan.join('home', true)
  for (const name of ['a', 'b', 'c']) plan.meet(name)
  // The peer takes pieces from this node, and has nothing to pass on.
  plan.join('child')
  for (let piece = 0; piece < 20; piece++) plan.has('home', piece)
  for (let at = 0; at < 20; at++) for (const ask of plan.next(at, room)) settle(plan, ask, at)
  assert.ok(plan.have.full)
})

test('a busy home does not extend the time for which a piece is left to others', () => {
  const plan = newPlan(40)
  plan.join('home', true)
  for (const name of ['a', 'b', 'c']) give(plan, name, [])
  for (let piece = 0; piece < 40; piece++) plan.has('home', piece)
  const own = plan.next(0, room)
  for (let nowMs = 100; nowMs < 1500; nowMs += 100) {
    plan.progress('home', nowMs)
    assert.deepEqual(plan.next(nowMs, room), [], 'the home has enough to do')
  }
  for (const { source, first } of own) {
    plan.arrived(source, first, 1500)
    plan.ended(source, first)
  }
  const owned = new Set<number>()
  for (let asks = plan.next(1501, room); asks.length > 0; asks = plan.next(1501, room)) {
    for (const { source, first } of asks) {
      plan.arrived(source, first, 1501)
      plan.ended(source, first)
      owned.add(first)
    }
  }
  // Four nodes want the blob. Each owns about a quarter of the pieces, and is second for another quarter.
  assert.ok(owned.size + own.length > 10, `${owned.size} and ${own.length}`)
})

test('a node that helps a slow home starts at the other end, and continues only if that is much faster', () => {
  for (const [tookMs, helps] of [
    [100, true],
    [900, false],
  ] as const) {
    const plan = newPlan(100)
    plan.aloneMs = 1000
    const tried = plan.next(0, room)
    assert.deepEqual(tried, [{ source: PRIMARY, first: 96, count: 4 }])
    for (let at = 0; at < 4; at++) {
      plan.arrived(PRIMARY, 96 + at, tookMs * (at + 1))
      plan.ended(PRIMARY, 96 + at)
    }
    plan.runEnded()
    assert.equal(plan.helps, helps)
    assert.deepEqual(plan.next(4000, room), helps ? [{ source: PRIMARY, first: 80, count: 16 }] : [])
  }
})

test('only one node goes on fetching from the primary when two have begun to help a slow home', () => {
  const asksOf = (self: string, other: string) => {
    const plan = new RequestPlan({ pieces: 100, self, depth: 4, random: seeded(7) })
    plan.want({ next: 0, end: 100 })
    plan.aloneMs = 1000
    plan.join(other)
    plan.helped(other)
    return plan.next(0, room)
  }
  assert.deepEqual([...asksOf('a', 'b'), ...asksOf('b', 'a')], [{ source: PRIMARY, first: 96, count: 4 }])
})

test('a source that makes progress is not late, however long its piece takes', () => {
  const plan = newPlan(1)
  give(plan, 'a', [0])
  give(plan, 'b', [0])
  const [ask] = plan.next(0, room)
  for (let nowMs = 0; nowMs < 10_000; nowMs += 1000) plan.progress(ask?.source ?? '', nowMs)
  assert.deepEqual(plan.next(10_000, room), [])
  assert.deepEqual(plan.overdue(10_000), [])
})

test('pieces requested from a peer that left are requested again at once', () => {
  const plan = newPlan(2)
  give(plan, 'a', [0, 1])
  assert.equal(plan.next(0, room).length, 2)
  plan.leave('a')
  give(plan, 'b', [0, 1])
  assert.deepEqual(new Set(plan.next(1, room).map(({ source }) => source)), new Set(['b']))
})

test('a source is given up after three consecutive failures', () => {
  const plan = newPlan()
  give(plan, 'a', [0, 1, 2, 3])
  assert.deepEqual(
    [0, 1, 2].map((piece) => plan.failed('a', piece)),
    [false, false, true],
  )
})

test('thirty-two simulated nodes take one copy from the primary, and no node serves all others', () => {
  const [pieces, nodes, capacity] = [96, 32, 4]
  const name = (at: number) => (at === 0 ? 'home' : `node-${at}`)
  const plans = Array.from({ length: nodes }, (_, at) => {
    const plan = new RequestPlan({ pieces, self: name(at), depth: 4, random: seeded(at) })
    plan.want({ next: 0, end: pieces })
    return plan
  })
  for (const [at, plan] of plans.entries()) {
    for (let other = 0; other < nodes; other++)
      if (other !== at) {
        if (other === 0 || (other + at) % 3 === 0) plan.join(name(other), other === 0)
        if (other !== 0) plan.meet(name(other))
      }
  }
  const [home] = plans
  if (home) home.usesPrimary = true
  const served = new Map<string, number>()
  let fromPrimary = 0
  let queue: { to: number; ask: PieceRequest }[] = []
  let round = 0
  for (; plans.some((plan) => plan.isMissingPieces); round++) {
    assert.ok(round < 1000, 'it does not end')
    const nowMs = round * 10
    for (const [to, plan] of plans.entries()) for (const ask of plan.next(nowMs, room)) queue.push({ to, ask })
    const load = new Map<string, number>()
    const waiting: typeof queue = []
    for (const { to, ask } of queue) {
      const holder = ask.source === PRIMARY ? undefined : plans[ask.source === 'home' ? 0 : Number(ask.source.slice(5))]
      const busy = load.get(ask.source) ?? 0
      const ready = holder === undefined || holder.have.has(ask.first)
      if (!ready || busy >= (ask.source === PRIMARY ? 1 : capacity)) {
        plans[to]?.progress(ask.source, nowMs)
        waiting.push({ to, ask })
        continue
      }
      load.set(ask.source, busy + 1)
      if (ask.source === PRIMARY) fromPrimary += ask.count
      else served.set(ask.source, (served.get(ask.source) ?? 0) + 1)
      const plan = plans[to]
      if (plan) settle(plan, ask, nowMs)
      for (let piece = ask.first; piece < ask.first + ask.count; piece++)
        for (const other of plans) other.has(name(to), piece)
    }
    queue = waiting
  }
  assert.equal(fromPrimary, pieces)
  assert.ok((served.get('home') ?? 0) <= 4 * pieces, `the home served ${served.get('home')} of ${pieces * (nodes - 1)}`)
})
