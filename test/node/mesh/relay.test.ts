import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import type { Mesh } from '../../../node/mesh/mesh.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { until } from '../../support/fleet.js'
import { localMulticast } from './local-multicast.js'
import { newRig, type Rig, reached } from './rig.js'

const never = new AbortController().signal

async function withRig(run: (rig: Rig) => Promise<void>): Promise<void> {
  const rig = newRig()
  try {
    await run(rig)
  } finally {
    await rig.close()
  }
}

/** Introduces an address on which nothing listens, like that of a node behind a NAT. */
function introduceBehindNat(one: Mesh, other: Mesh): void {
  one.introduce([{ peer: other.self, addresses: ['/ip4/127.0.0.2/tcp/9'] }])
  other.introduce([{ peer: one.self, addresses: ['/ip4/127.0.0.2/tcp/9'] }])
}

test('two nodes that cannot dial each other connect through a third one, and serve each other', () =>
  withRig(async (rig) => {
    const [a, b, third] = [await rig.join('a'), await rig.join('b'), await rig.join('third')]
    for (const mesh of [a, b]) await mesh.dial(third.addresses)
    introduceBehindNat(a, b)
    await Promise.all([reached(a, 2), reached(b, 2)])
    assert.deepEqual([a.isRelayed(b.self), a.isRelayed(third.self), third.isRelayed(b.self)], [true, false, false])
    assert.equal(a.member(b.self)?.certificate.sub, 'b')
    for (const { addresses } of [a, b]) assert.ok(addresses.every((address) => !address.includes('circuit')))
    const bytes = randomBytes(5_000_000)
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      to.handle('body', async function* (member) {
        assert.equal(member.peer, from.self)
        yield bytes
      })
      const options = { signal: never, limit: 1e7, bulk: true }
      assert.ok((await collect(from.request(to.self, 'body', Buffer.of(), options))).equals(bytes))
    }
  }))

test('a relay keeps to its bandwidth limits in both directions', () =>
  withRig(async (rig) => {
    const counted = new Map<string, number>()
    let permission = Promise.resolve()
    const count = (direction: string) => (peer: string, bytes: number) => {
      counted.set(`${direction} ${peer}`, (counted.get(`${direction} ${peer}`) ?? 0) + bytes)
      return permission
    }
    const third = await rig.join('third', {}, { limits: { download: count('from'), upload: count('to') } })
    const [a, b] = [await rig.join('a'), await rig.join('b')]
    for (const mesh of [a, b]) await mesh.dial(third.addresses)
    await reached(third, 2)
    await a.dial([`/p2p/${third.self}/p2p-circuit/p2p/${b.self}`])
    await Promise.all([reached(a, 2), reached(b, 2)])
    const bytes = randomBytes(3_000_000)
    for (const [asker, holder] of [
      [a, b],
      [b, a],
    ] as const) {
      let isAsked = false
      holder.handle('body', async function* () {
        isAsked = true
        yield bytes
      })
      let permit = (): void => undefined
      permission = new Promise((resolve) => {
        permit = resolve
      })
      counted.clear()
      const body = collect(asker.request(holder.self, 'body', Buffer.of(), { signal: never, limit: 1e7, bulk: true }))
      await until(async () => counted.has(`from ${asker.self}`))
      assert.equal(isAsked, false)
      permit()
      assert.ok((await body).equals(bytes))
      for (const key of [`from ${holder.self}`, `to ${asker.self}`]) assert.ok((counted.get(key) ?? 0) > bytes.length)
    }
  }))

test('relayed nodes switch to a direct connection as soon as that is possible, and their requests need the relay no more', () =>
  withRig(async (rig) => {
    const [a, b, third] = [await rig.join('a'), await rig.join('b'), await rig.join('third')]
    for (const mesh of [a, b]) await mesh.dial(third.addresses)
    introduceBehindNat(a, b)
    await Promise.all([reached(a, 2), reached(b, 2)])
    assert.ok(a.isRelayed(b.self))
    // Both have exchanged the addresses on which they listen, where they can be dialled in this test.
    await until(async () => {
      a.review()
      return !a.isRelayed(b.self) && !b.isRelayed(a.self)
    })
    assert.equal(a.members().length, 2)
    b.handle('reply', async function* () {
      await third.close()
      yield Buffer.from('direct')
    })
    assert.equal(String(await collect(a.request(b.self, 'reply', Buffer.of(), { signal: never, limit: 6 }))), 'direct')
  }))

test('a relayed neighbour is reported again when its connection becomes direct, so that running transfers can use it', () =>
  withRig(async (rig) => {
    const [a, b] = [await rig.join('a', {}, { site: 'oslo' }), await rig.join('b', {}, { site: 'oslo' })]
    const third = await rig.join('third')
    for (const mesh of [a, b]) await mesh.dial(third.addresses)
    await reached(third, 2)
    const wasRelayed: boolean[] = []
    a.onNear((peer) => peer === b.self && wasRelayed.push(a.isRelayed(peer)))
    await a.dial([`/p2p/${third.self}/p2p-circuit/p2p/${b.self}`])
    await until(async () => wasRelayed.length > 0)
    await a.dial(b.addresses)
    assert.deepEqual(wasRelayed, [true, false])
  }))

test('many reviews at once open one direct connection to a relayed peer, which would ban the node for more', (t) =>
  withRig(async (rig) => {
    const [a, b, third] = [await rig.join('a'), await rig.join('b'), await rig.join('third')]
    for (const mesh of [a, b]) await mesh.dial(third.addresses)
    await reached(third, 2)
    const allowed = t.mock.method(b.reputation, 'allows')
    await a.dial([`/p2p/${third.self}/p2p-circuit/p2p/${b.self}`])
    await until(async () => {
      for (let change = 0; change < 50; change++) a.review()
      return !a.isRelayed(b.self)
    })
    const handshakes = allowed.mock.calls.filter(({ arguments: [, doing] }) => doing === 'connection')
    assert.equal(handshakes.length, 2, 'one through the relay, and a direct one')
    assert.equal(b.reputation.offences, 0)
  }))

test('a node that was reached through a relay is still found by multicast, and dialled directly', (t) =>
  withRig(async (rig) => {
    localMulticast(t)
    const [a, b, third] = [await rig.join('a'), await rig.join('b', {}, { mdns: true }), await rig.join('third')]
    for (const mesh of [a, b]) await mesh.dial(third.addresses)
    await reached(third, 2)
    await a.dial([`/p2p/${third.self}/p2p-circuit/p2p/${b.self}`])
    // The neighbour cannot be dialled, so only its own dial can connect the two.
    const neighbour = await rig.join('neighbour', {}, { mdns: true, listen: [] })
    await until(async () => neighbour.member(b.self) !== undefined)
    assert.equal(neighbour.isRelayed(b.self), false)
  }))

test('a banned peer is refused through a relay as well, and relayed connections end with the relay', () =>
  withRig(async (rig) => {
    const a = await rig.join('a')
    const [b, third] = [await rig.join('b', {}, { revoked: ({ sub }) => sub === 'a' }), await rig.join('third')]
    const c = await rig.join('c')
    for (const mesh of [a, b, c]) await mesh.dial(third.addresses)
    await reached(third, 3)
    introduceBehindNat(a, b)
    introduceBehindNat(a, c)
    await reached(a, 2)
    assert.deepEqual(b.members().length, 1)
    await third.close()
    await Promise.all([a, b, c].map((mesh) => reached(mesh, 0)))
  }))
