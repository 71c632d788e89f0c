import assert from 'node:assert/strict'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { connect, type TLSSocket } from 'node:tls'
import { BulkChannel } from '../../../node/mesh/connections/channel.js'
import { selfSigned } from '../../../node/mesh/connections/self-signed.js'
import type { Mesh } from '../../../node/mesh/mesh.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { until } from '../../support/fleet.js'
import { connectAll, newRig, type Rig, reached } from './rig.js'

const never = new AbortController().signal

async function withRig(run: (rig: Rig) => Promise<void>): Promise<void> {
  const rig = newRig()
  try {
    await run(rig)
  } finally {
    await rig.close()
  }
}

async function body(from: Mesh, to: Mesh, isRepeatable = false): Promise<Buffer> {
  return collect(from.request(to.self, 'body', Buffer.of(), { signal: never, limit: 1e8, bulk: true, isRepeatable }))
}

async function portOf(from: Mesh, to: Mesh): Promise<number> {
  const options = { signal: never, limit: 1000 }
  const answer = await collect(from.request(to.self, 'channel', Buffer.from('{"port":1}'), options))
  return (JSON.parse(answer.toString()) as { port: number }).port
}

test("bulk bytes use a TLS connection that the client opened, or the peer's until it has its own", () =>
  withRig(async (rig) => {
    const [a, b] = [await rig.join('a'), await rig.join('b')]
    await connectAll([a, b])
    const bytes = randomBytes(5_000_000)
    for (const mesh of [a, b]) {
      mesh.handle('body', async function* () {
        yield bytes
      })
    }
    assert.ok((await body(a, b)).equals(bytes))
    await until(async () => a.channels === 1 && b.channels === 1)
    assert.ok((await body(b, a)).equals(bytes))
    await until(async () => a.channels === 2 && b.channels === 2)
    assert.ok((await body(b, a)).equals(bytes))
    assert.ok((await body(a, b)).equals(bytes))
    assert.deepEqual([a.channels, b.channels], [2, 2])
  }))

test('the parts of a response after its header are contiguous in memory, however they are cut', () =>
  withRig(async (rig) => {
    const [a, b] = [await rig.join('a'), await rig.join('b')]
    await connectAll([a, b])
    const bytes = randomBytes(700_000)
    b.handle('body', async function* () {
      yield Buffer.from('header')
      for (let at = 0; at < bytes.length; at += 99_999) yield bytes.subarray(at, at + 99_999)
    })
    // A request goes over libp2p if the channel takes more than 300 ms to open.
    await body(a, b)
    await until(async () => a.channels === 1)
    const options = { signal: never, limit: 1e6, bulk: true, memory: () => Buffer.alloc(bytes.length) }
    const parts: Uint8Array[] = []
    for await (const part of a.request(b.self, 'body', Buffer.of(), options)) parts.push(part)
    const [, first] = parts
    assert.ok(first && Buffer.from(first.buffer, first.byteOffset, bytes.length).equals(bytes))
  }))

test('a node that cannot be dialled dials instead, and serves over that connection', () =>
  withRig(async (rig) => {
    const a = await rig.join('a')
    // Peers are told a port on which nothing listens.
    const b = await rig.join('b', {}, { bulk: { host: '127.0.0.2', port: 0 } })
    await connectAll([a, b])
    b.handle('body', async function* () {
      yield Buffer.from('here')
    })
    while (a.channels === 0) assert.equal((await body(a, b)).toString(), 'here')
  }))

test('libp2p carries bulk bytes if neither node can be dialled, or one has no channel', () =>
  withRig(async (rig) => {
    const [a, b, c] = [
      await rig.join('a', {}, { bulk: { host: '127.0.0.2', port: 0 } }),
      await rig.join('b', {}, { bulk: { host: '127.0.0.3', port: 0 } }),
      await rig.join('c', {}, { bulk: undefined } as never),
    ]
    await connectAll([a, b, c])
    for (const mesh of [b, c]) {
      mesh.handle('body', async function* () {
        yield Buffer.from('here')
      })
      assert.equal((await body(a, mesh)).toString(), 'here')
    }
    assert.equal(a.channels, 0)
  }))

test('libp2p repeats a request whose channel closes before the response has begun, but only a repeatable one', (t) =>
  withRig(async (rig) => {
    const [a, b] = [await rig.join('a'), await rig.join('b')]
    await connectAll([a, b])
    const asked = t.mock.method(BulkChannel.prototype, 'ask')
    b.handle('body', async function* () {
      for (const call of asked.mock.calls) (call.this as BulkChannel).abort()
      yield Buffer.from('here')
    })
    while (asked.mock.callCount() === 0) assert.equal((await body(a, b, true)).toString(), 'here')
    const untilChannelIsUsed = async () => {
      while (asked.mock.callCount() === 1) await body(a, b)
    }
    await assert.rejects(untilChannelIsUsed, { code: 'peer_gone' })
  }))

test('a stranger is refused before a single byte, even with a valid name and a key of its own', () =>
  withRig(async (rig) => {
    const [a, b] = [await rig.join('a'), await rig.join('b')]
    await connectAll([a, b])
    const port = await portOf(a, b)
    const { privateKey, publicKey } = generateKeyPairSync('ed25519')
    const cert = selfSigned(privateKey, publicKey.export({ type: 'spki', format: 'der' }))
    const key = privateKey.export({ type: 'pkcs8', format: 'pem' })
    for (const options of [{ key, cert }, {}, { key, cert, ALPNProtocols: ['http/1.1'] }]) {
      const socket = connect({
        host: '127.0.0.1',
        port,
        rejectUnauthorized: false,
        ALPNProtocols: ['cairn-bulk/1'],
        ...options,
      })
      assert.equal(await heard(socket), 0)
    }
    assert.equal(b.channels, 0)
  }))

/** Counts the bytes that the other side sends until it closes the connection. */
async function heard(socket: TLSSocket): Promise<number> {
  let bytes = 0
  socket.on('data', (chunk: Buffer) => {
    bytes += chunk.length
  })
  socket.on('error', () => undefined)
  socket.once('secureConnect', () => socket.write(Buffer.alloc(100)))
  await new Promise((resolve) => socket.once('close', resolve))
  return bytes
}

test('a revoked member loses its channel at once', () =>
  withRig(async (rig) => {
    const [a, b] = [await rig.join('a'), await rig.join('b')]
    await connectAll([a, b])
    b.handle('body', async function* (_, __, signal) {
      for (; !signal.aborted;) yield Buffer.alloc(100_000)
    })
    const endless = a.request(b.self, 'body', Buffer.of(), { signal: never, limit: 1e9, bulk: true })
    await endless.next()
    // The first requests went over libp2p, because the channel was not ready in time.
    await until(async () => a.channels === 1)
    rig.revoked.add('a')
    b.review()
    await assert.rejects(async () => {
      for await (const _ of endless);
    })
    await Promise.all([reached(a, 0), reached(b, 0)])
    // The other side notices the end of the connection a moment later.
    await until(async () => a.channels + b.channels === 0)
  }))
