import assert from 'node:assert/strict'
import { open } from 'node:fs/promises'
import { test } from 'node:test'
import { homes } from '../../../node/mesh/fetching/homes.js'
import { MeshSwarm } from '../../../node/mesh/fetching/swarm.js'
import { inclusionProof } from '../../../protocol/contract/log/merkle.js'
import { encodeBundled, encodePieceAnswer } from '../../../protocol/contract/wire/swarm.js'
import { pause, wallClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Manner, manners } from '../../support/evil/manners.js'
import { until } from '../../support/fleet.js'
import { reached } from './rig.js'
import { type Blob, type NodeOptions, newSwarmRig, type SwarmRig, type TestNode } from './swarm-rig.js'

const MIB = 1_048_576

async function withSwarm(run: (swarm: SwarmRig) => Promise<void>): Promise<void> {
  const swarm = await newSwarmRig()
  try {
    await run(swarm)
    assert.deepEqual(swarm.rig.faults, [])
  } finally {
    await swarm.close()
  }
}

async function fleet(swarm: SwarmRig, count: number, options: NodeOptions = {}): Promise<TestNode[]> {
  for (let at = 0; at < count; at++) await swarm.node(`node-${at}`, options)
  await swarm.connect()
  return swarm.nodes
}

function homeOf(nodes: TestNode[], blob: Blob): TestNode {
  const [home] = homes(
    blob.stored.digest,
    nodes.map(({ mesh }) => mesh.self),
    { isTopLevel: () => true },
  )
  const found = nodes.find(({ mesh }) => mesh.self === home)
  assert.ok(found)
  return found
}

test('five nodes that fetch one blob at once take about one copy from the primary', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 5, { clock: swarm.patient })
    const blob = await swarm.blob(8 * MIB + 12_345)
    const read = await Promise.all(nodes.map((node) => node.read(blob)))
    for (const { body } of read) assert.ok(body.equals(blob.bytes))
    assert.ok(
      swarm.primary.sent <= 1.2 * blob.bytes.length,
      `${swarm.primary.sent / blob.bytes.length} copies left the primary`,
    )
    for (const node of nodes) {
      await node.kept(blob)
      assert.equal((await node.read(blob)).source, 'cache')
    }
  }))

test('a small blob is fetched from the primary once, by its home', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 4, { clock: swarm.patient })
    for (const size of [1, 65_536, 200_000, 262_144]) {
      const blob = await swarm.blob(size)
      const before = swarm.primary.reads
      const read = await Promise.all(nodes.map((node) => node.read(blob)))
      for (const { body } of read) assert.ok(body.equals(blob.bytes))
      assert.equal(swarm.primary.reads - before, 1)
    }
  }))

test('many small blobs are bundled, all are correct, and a missing one delays no other', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 3)
    const [reader] = nodes
    let exchanges = 0
    for (const { mesh } of nodes) {
      const request = mesh.request.bind(mesh)
      mesh.request = (peer, what, ...rest) => {
        if (what === 'bundle' || what === 'piece') exchanges++
        return request(peer, what, ...rest)
      }
    }
    const blobs = await Promise.all(Array.from({ length: 200 }, (_, at) => swarm.blob(1 + ((at * 997) % 60_000))))
    const read = await Promise.all(blobs.map((blob) => reader?.read(blob)))
    for (const [at, one] of read.entries()) assert.ok(one?.body.equals(blobs[at]?.bytes ?? Buffer.of()))
    assert.ok(exchanges < 100, `${exchanges} exchanges for ${blobs.length} blobs`)
    // On a busy machine, a slow home may be overtaken by a request to the primary.
    assert.ok(swarm.primary.reads <= 1.5 * blobs.length, `${swarm.primary.reads} reads`)
    assert.ok(swarm.primary.bundles < 100, `${swarm.primary.bundles} bundles of the primary`)
    // The blob is recorded at the nodes, but lost at the primary.
    const lost = await swarm.blob(500)
    swarm.primary.lost.add(lost.stored.digest)
    const more = await Promise.all([...Array(20)].map(() => swarm.blob(1000)))
    const results = await Promise.allSettled([lost, ...more].map((blob) => reader?.read(blob)))
    assert.deepEqual(
      results.map(({ status }) => status),
      ['rejected', ...more.map(() => 'fulfilled')],
    )
  }))

test('blobs are requested one by one from a primary or peer that does not support bundles', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 3, { clock: swarm.patient })
    swarm.primary.older = true
    for (const { mesh } of nodes)
      mesh.handle('bundle', () => {
        throw new RegistryError('unsupported', 'This request is not known here')
      })
    const blobs = await Promise.all(Array.from({ length: 30 }, () => swarm.blob(3000)))
    const read = await Promise.all(blobs.map((blob) => nodes[0]?.read(blob)))
    for (const [at, one] of read.entries()) assert.ok(one?.body.equals(blobs[at]?.bytes ?? Buffer.of()))
    assert.equal(swarm.primary.bundles, 0)
    assert.ok(read.some((one) => one?.source === 'peer'))
  }))

test('a range is exact, and distant pieces are not fetched', () =>
  withSwarm(async (swarm) => {
    const [node] = await fleet(swarm, 1)
    const blob = await swarm.blob(64 * MIB)
    const range = { start: 40 * MIB - 5, end: 40 * MIB + 70_000 }
    const got = await node?.read(blob, range)
    assert.ok(got?.body.equals(blob.bytes.subarray(range.start, range.end)))
    assert.ok(swarm.primary.sent <= 2 * MIB, `${swarm.primary.sent} bytes for a range`)
  }))

test('while the primary is away, a blob that one peer has is served to all, large or small', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 4)
    for (const size of [5 * MIB, 1000]) {
      const blob = await swarm.blob(size)
      swarm.primary.reachable = true
      const home = homeOf(nodes, blob)
      // Choose a holder that is not the home, so that no node would ask it first.
      const holder = nodes.find((node) => node !== home)
      await holder?.cache.keep(blob.stored, blob.bytes)
      swarm.primary.reachable = false
      const read = await Promise.all(nodes.map((node) => node.read(blob)))
      for (const { body } of read) assert.ok(body.equals(blob.bytes))
    }
    assert.equal(swarm.primary.sent, 0)
  }))

test('a relayed node is asked only for pieces that the relay does not have', () =>
  withSwarm(async (swarm) => {
    const [near, between, far] = await Promise.all(['near', 'between', 'far'].map((name) => swarm.node(name)))
    assert.ok(near && between && far)
    for (const { mesh } of [near, far]) await mesh.dial(between.mesh.addresses)
    near.mesh.introduce([{ peer: far.mesh.self, addresses: ['/ip4/127.0.0.2/tcp/9'] }])
    await reached(near.mesh, 2)
    assert.ok(near.mesh.isRelayed(far.mesh.self))
    swarm.primary.reachable = false
    for (const size of [3 * MIB, 20_000]) {
      const [both, one] = [await swarm.blob(size), await swarm.blob(size)]
      for (const { cache } of [between, far]) await cache.keep(both.stored, both.bytes)
      await far.cache.keep(one.stored, one.bytes)
      const before: number = far.blobs.served
      assert.ok((await near.read(both)).body.equals(both.bytes))
      assert.equal(far.blobs.served, before)
      assert.ok((await near.read(one)).body.equals(one.bytes))
      assert.ok(far.blobs.served >= before + size)
    }
  }))

test('a blob that no node has is unavailable, with an error that names the file and a time to retry', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 3)
    swarm.primary.reachable = false
    for (const size of [5 * MIB, 1000]) {
      const blob = await swarm.blob(size)
      for (const node of nodes) {
        await assert.rejects(node.read(blob), (error: { kind: string; message: string; retryAfter: number }) => {
          assert.equal(error.kind, 'unavailable')
          assert.match(error.message, /\/the\/file.*the primary cannot be reached/)
          assert.ok(error.retryAfter > 0)
          return true
        })
      }
    }
  }))

test('a home that does not answer delays one small blob, not each of them', () =>
  withSwarm(async (swarm) => {
    const [reader, silent] = await fleet(swarm, 2)
    assert.ok(reader && silent)
    let asked = 0
    silent.mesh.handle('bundle', async function* (_, _payload, signal) {
      asked++
      await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))
      yield* []
    })
    for (let left = 4; left > 0;) {
      const blob = await swarm.blob(1000)
      if (homeOf(swarm.nodes, blob) !== silent) continue
      assert.ok((await reader.read(blob)).body.equals(blob.bytes))
      left--
    }
    // On a slow machine, it is time to ask it again before all are read.
    assert.ok(asked > 0 && asked < 4, `${asked}`)
  }))

test('a home says that it is working only while it fetches a small blob for the peer that asks', () =>
  withSwarm(async (swarm) => {
    const [home, reader] = await fleet(swarm, 2)
    assert.ok(home && reader)
    const blob = await blobAt(swarm, swarm.nodes, 0, 1000)
    const isWorking = () => new MeshSwarm(reader.mesh, () => true, wallClock).isWorking(home.mesh.self)
    assert.equal(await isWorking(), false)
    const line = Promise.withResolvers<void>()
    swarm.primary.pace = () => line.promise
    const reading = reader.read(blob)
    await until(isWorking).finally(line.resolve)
    assert.ok((await reading).body.equals(blob.bytes))
  }))

test('a home that lost a blob gets it from its successor, not from the primary again', () =>
  withSwarm(async (swarm) => {
    // The home waits only briefly for its successors, so time stands still here.
    const nodes = await fleet(swarm, 4, { clock: { now: () => 0, after: () => () => undefined } })
    const blob = await swarm.blob(5 * MIB)
    const home = homeOf(nodes, blob)
    const others = nodes.filter((node) => node !== home)
    await homeOf(others, blob).cache.keep(blob.stored, blob.bytes)
    assert.ok((await home.read(blob)).body.equals(blob.bytes))
    assert.equal(swarm.primary.sent, 0)
  }))

test('nodes that do not reach the primary get their own blobs through nodes that do', () =>
  withSwarm(async (swarm) => {
    const away = (): never => {
      throw new RegistryError('unavailable', 'The primary is away')
    }
    const primary = { reachable: false, read: away, bundle: away, leaves: away }
    for (const name of ['cut-0', 'cut-1']) await swarm.node(name, { primary, clock: swarm.patient })
    const cut = [...swarm.nodes]
    await fleet(swarm, 2, { clock: swarm.patient })
    for (const size of [2 * MIB, 1000]) {
      const own = await Promise.all([0, 1, 0, 1].map((at) => blobAt(swarm, swarm.nodes, at, size)))
      const before = swarm.primary.sent
      for (const blob of own.slice(0, 2)) {
        const read = await Promise.all(cut.map((node) => node.read(blob)))
        for (const { body } of read) assert.ok(body.equals(blob.bytes))
      }
      const copies = (swarm.primary.sent - before) / size / 2
      // One for each node that reaches it. Usually it is one for both, but on a busy machine they do not wait for each other.
      assert.ok(copies <= 2, `${copies} copies left the primary`)
      for (const blob of own.slice(2)) {
        const read = await Promise.all(swarm.nodes.map((node) => node.read(blob)))
        for (const { body } of read) assert.ok(body.equals(blob.bytes))
      }
    }
  }))

for (const [outcome, gapMs, copies] of [
  ['is waited for', 3000, 1],
  ['is given up after ten seconds', Number.POSITIVE_INFINITY, 2],
] as const)
  test(`a home that falls behind the log for ${gapMs} ms during a transfer ${outcome}`, () =>
    withSwarm(async (swarm) => {
      const blob = await swarm.blob(8 * MIB)
      let [nowMs, checks] = [0, 0]
      const entitled = async () => {
        if (++checks <= 4 || nowMs >= gapMs) return blob.stored
        nowMs += 600
        throw new RegistryError('throttled', 'This node is catching up')
      }
      const nodes = await fleet(swarm, 2, { clock: { now: () => nowMs, after: () => () => undefined }, entitled })
      const home = homeOf(nodes, blob)
      await home.read(blob)
      await home.kept(blob)
      checks = 0
      const read = await nodes.find((node) => node !== home)?.read(blob)
      assert.ok(read?.body.equals(blob.bytes))
      assert.equal(Math.round(swarm.primary.sent / blob.bytes.length), copies)
    }))

test('if the home is killed during a transfer, all other nodes finish', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 4, { clock: swarm.patient })
    const blob = await swarm.blob(16 * MIB)
    const home = homeOf(nodes, blob)
    const others = nodes.filter((node) => node !== home)
    let killed: Promise<void> | undefined
    swarm.primary.pace = async () => {
      if (swarm.primary.sent > 5 * MIB) killed ??= home.mesh.close()
    }
    const read = await Promise.all(others.map((node) => node.read(blob)))
    assert.ok(killed, 'the home was not in the middle of anything')
    await killed
    for (const { body } of read) assert.ok(body.equals(blob.bytes))
    // The old home and the new one each fetch the blob at most once.
    assert.ok(swarm.primary.sent <= 2.5 * blob.bytes.length, `${swarm.primary.sent} bytes left the primary`)
  }))

test('if the primary is cut off during a transfer, the download waits and continues, and a new one is told to retry', () =>
  withSwarm(async (swarm) => {
    const [node] = await fleet(swarm, 1)
    assert.ok(node)
    const blob = await swarm.blob(16 * MIB)
    swarm.primary.pace = async () => {
      if (swarm.primary.sent >= 8 * MIB) swarm.primary.reachable = false
    }
    const bytes = await node.blobs.open(blob.stored, blob.scope)
    const parts: Buffer[] = []
    const reading = (async () => {
      for await (const chunk of bytes.read()) parts.push(Buffer.from(chunk))
    })()
    for (let refused = false; !refused;) {
      refused = await node.blobs.open(blob.stored, blob.scope).then(
        () => false,
        (error: { code: string; retryAfter: number }) => error.code === 'blob_unavailable' && error.retryAfter > 0,
      )
      await new Promise((resolve) => setImmediate(resolve))
    }
    swarm.primary.pace = () => Promise.resolve()
    swarm.primary.reachable = true
    await reading
    assert.ok(Buffer.concat(parts).equals(blob.bytes))
    assert.ok(swarm.primary.sent < 1.1 * blob.bytes.length, `${swarm.primary.sent} bytes left the primary`)
  }))

test('a download waits for a primary that needs five seconds for its first byte, but not for one that stays silent', () =>
  withSwarm(async (swarm) => {
    const node = await swarm.node('alone', { clock: swarm.fast })
    const [slow, never] = [await swarm.blob(300_000), await swarm.blob(300_000)]
    swarm.primary.hesitate = (signal) => pause(swarm.fast, 5000, signal)
    assert.ok((await node.read(slow)).body.equals(slow.bytes))
    swarm.primary.hesitate = aborted
    await assert.rejects(node.read(never), { code: 'blob_unavailable' })
  }))

test('a peer that flips bits is banned, and no wrong byte is delivered', () =>
  withSwarm(async (swarm) => {
    const nodes = await fleet(swarm, 4)
    for (const size of [8 * MIB, 9000]) {
      const blob = await swarm.blob(size)
      const evil = homeOf(
        nodes.filter(({ mesh }) => mesh.members().length > 0),
        blob,
      )
      const wrong = { ...blob, bytes: Buffer.from(blob.bytes) }
      for (let at = 0; at < size; at += 5000) wrong.bytes[at] = (wrong.bytes[at] ?? 0) ^ 1
      lie(evil, wrong)
      const victims = nodes.filter((node) => node !== evil && node.mesh.members().length > 0)
      const read = await Promise.all(victims.map((node) => node.read(blob)))
      for (const { body } of read) assert.ok(body.equals(blob.bytes))
      assert.ok(victims.some(({ mesh }) => mesh.reputation.isBanned(evil.mesh.self)))
    }
  }))

/** Claims to have everything, and answers piece requests with other bytes. */
function lie(node: TestNode, blob: Blob): void {
  node.mesh.handle('swarm', async function* (_, __, signal) {
    yield Buffer.from(
      JSON.stringify({
        pieceLeaves: 4,
        have: Buffer.alloc(Math.ceil(blob.bytes.length / 262_144 / 8), 0xff).toString('base64'),
      }),
    )
    await aborted(signal)
  })
  node.mesh.handle('piece', async function* (_, payload) {
    const { first, count } = JSON.parse(payload.toString())
    const header = Buffer.alloc(6)
    header.writeUInt32BE(first, 0)
    yield header
    yield blob.bytes.subarray(first * 65_536, (first + count) * 65_536)
  })
  node.mesh.handle('bundle', async function* () {
    yield encodeBundled([{ place: 0, bytes: blob.bytes }])
  })
}

for (const [what, manner] of Object.entries(manners)) {
  test(`a home that ${what} delays a transfer, and does no other harm`, () =>
    withSwarm(async (swarm) => {
      const nodes = await fleet(swarm, 3)
      const blobs = [await blobAt(swarm, nodes, 0, 3 * MIB), await blobAt(swarm, nodes, 0, 100_000)]
      for (const blob of blobs) {
        pieces(nodes[0] as TestNode, blob, manner)
        for (const node of nodes.slice(1)) assert.ok((await node.read(blob)).body.equals(blob.bytes))
      }
    }))
}

/** Creates a blob whose home is the given node. */
async function blobAt(swarm: SwarmRig, nodes: TestNode[], at: number, size: number): Promise<Blob> {
  for (;;) {
    const blob = await swarm.blob(size)
    if (homeOf(nodes, blob) === nodes[at]) return blob
  }
}

/** Claims to have everything, and answers piece requests with a function of its own; the proof is correct. */
function pieces(node: TestNode, blob: Blob, answer: Manner): void {
  lie(node, blob)
  node.mesh.handle('piece', async function* (_, payload, signal) {
    const { first, count } = JSON.parse(payload.toString())
    const proof = inclusionProof(blob.leaves, first, count)
    const parts = encodePieceAnswer({
      first,
      proof,
      bytes: blob.bytes.subarray(first * 65_536, (first + count) * 65_536),
    })
    yield* answer(Buffer.concat(parts), signal)
  })
  node.mesh.handle('bundle', (_, __, signal) => answer(encodeBundled([{ place: 0, bytes: blob.bytes }]), signal))
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve()))
}

test("a blob outside the certificate's repositories or the scope is refused", () =>
  withSwarm(async (swarm) => {
    const holder = await swarm.node('holder')
    const narrow = await swarm.node('narrow', { repositories: ['pub*'] })
    await swarm.connect()
    const signal = AbortSignal.timeout(60_000)
    const ask = async (name: string, fields: object): Promise<void> => {
      const payload = Buffer.from(JSON.stringify({ first: 0, count: 1, fetch: true, ...fields }))
      for await (const _ of narrow.mesh.request(holder.mesh.self, name, payload, { signal, limit: 1e7 })) return
    }
    const secret = await swarm.blob(1000, 's2')
    const shown = await swarm.blob(1000, 's1')
    for (const { stored, bytes } of [secret, shown]) await holder.cache.keep(stored, bytes)
    for (const name of ['piece', 'swarm']) {
      await ask(name, { digest: shown.stored.digest, scope: 's1' })
      await assert.rejects(ask(name, { digest: secret.stored.digest, scope: 's2' }), { kind: 'forbidden' })
      await assert.rejects(ask(name, { digest: secret.stored.digest, scope: 's1' }), { kind: 'forbidden' })
      await assert.rejects(ask(name, { digest: shown.stored.digest, scope: 'nowhere' }), { kind: 'forbidden' })
      await assert.rejects(ask(name, { digest: '../../etc/passwd', scope: 's1' }), { kind: 'invalid' })
      await assert.rejects(ask(name, { scope: 's1' }), { kind: 'invalid' })
    }
    for (const [first, count] of [
      [0, 2],
      [5, 1],
      [-1, 1],
      [0.5, 1],
      [0, 0],
      [0, 1e9],
    ]) {
      await assert.rejects(ask('piece', { digest: shown.stored.digest, scope: 's1', first, count }), {
        kind: 'invalid',
      })
    }
  }))

test('the cache limit holds while more arrives at once than fits', () =>
  withSwarm(async (swarm) => {
    const limit = 3 * MIB
    const node = await swarm.node('small', { limit, lingerMs: 50 })
    const blobs = await Promise.all(
      [MIB, 2 * MIB, MIB, 4 * MIB, 300_000, 5000, 1_500_000, 2 * MIB].map((size) => swarm.blob(size)),
    )
    let most = 0
    swarm.primary.pace = async () => {
      most = Math.max(most, node.cache.used)
    }
    for (let round = 0; round < 2; round++) {
      const read = await Promise.all(blobs.map((blob) => node.read(blob)))
      for (const [at, { body }] of read.entries()) assert.ok(body.equals(blobs[at]?.bytes ?? Buffer.alloc(0)))
    }
    // A blob that is still being written to the cache cannot be evicted, so one round may not be enough.
    for (let round = 0; round === 0 || (node.cache.evicted === 0 && round < 200); round++)
      for (const blob of blobs) assert.ok((await node.read(blob)).body.equals(blob.bytes))
    assert.ok(most <= limit && node.cache.used <= limit, `${most} of ${limit}`)
    assert.ok(node.cache.evicted > 0)
  }))

test("damaged bytes in the cache are replaced by a peer's", () =>
  withSwarm(async (swarm) => {
    const [a, b] = await fleet(swarm, 2)
    assert.ok(a && b)
    const blob = await swarm.blob(3 * MIB)
    await Promise.all([a.read(blob), b.read(blob), a.kept(blob), b.kept(blob)])
    swarm.primary.reachable = false
    const file = await open(a.path(blob), 'r+')
    await file.write(Buffer.from('rotten'), 0, 6, 1_000_000)
    await file.close()
    assert.ok((await a.read(blob)).body.equals(blob.bytes))
  }))
