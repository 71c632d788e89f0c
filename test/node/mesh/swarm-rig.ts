/** Nodes with cache, mesh and NodeBlobs around a fake primary that counts what it sends. */
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NodeBlobs, type NodeBlobsOptions } from '../../../node/cache/blobs.js'
import type { PrimaryBytes } from '../../../node/mesh/fetching/primary-bytes.js'
import type { Mesh } from '../../../node/mesh/mesh.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { NodeCertificate } from '../../../protocol/contract/trust/certificate.js'
import type { BundleAsk, BundledBlob } from '../../../protocol/contract/wire/swarm.js'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'
import { hashBody } from '../../../protocol/stores/blobs/hashing.js'
import { Cache } from '../../../protocol/stores/cache/cache.js'
import { until } from '../../support/fleet.js'
import { TickingClock } from '../../support/ticking-clock.js'
import { connectAll, newRig, type Rig } from './rig.js'

export interface Blob {
  bytes: Buffer
  stored: StoredBlob
  leaves: Uint8Array
  scope: string
}

export interface TestNode {
  name: string
  mesh: Mesh
  cache: Cache
  blobs: NodeBlobs
  read(blob: Blob, range?: { start: number; end: number }): Promise<{ body: Buffer; source: string }>
  /** Resolves when the blob is in the cache, which is a little later than readers have all bytes. */
  kept(blob: Blob): Promise<void>
  /** Path of the blob's file in the cache. */
  path(blob: Blob): string
  stop(): Promise<void>
}

export interface SwarmRig {
  rig: Rig
  primary: FakePrimary
  nodes: TestNode[]
  /** A clock for nodes among which no peer may be late, not even when the disk is slow. */
  patient: TimerClock
  /** A clock that runs five times as fast as usual. */
  fast: TimerClock
  blob(size: number, scope?: string): Promise<Blob>
  node(name: string, options?: NodeOptions): Promise<TestNode>
  connect(nodes?: TestNode[]): Promise<void>
  close(): Promise<void>
}

export interface NodeOptions extends Partial<NodeBlobsOptions> {
  site?: string
  repositories?: string[]
  limit?: number
}

const REPOSITORIES: Record<string, string> = { s1: 'public', s2: 'secret' }
const CHUNK = 65_536

class FakePrimary implements PrimaryBytes {
  reachable = true
  /** Number of blob bytes sent. */
  sent = 0
  /** Number of requests for blobs or parts of them. */
  reads = 0
  bundles = 0
  /** The primary does not support bundles. */
  older = false
  readonly blobs = new Map<string, Blob>()
  /** Blobs that are recorded but lost. */
  readonly lost = new Set<string>()
  /** Called and awaited before each chunk, to slow the primary down. */
  pace: () => Promise<void> = () => Promise.resolve()
  /** Called and awaited before the first chunk of each range. */
  hesitate: (signal: AbortSignal) => Promise<void> = () => Promise.resolve()

  async *read(
    stored: StoredBlob,
    _: string,
    start: number,
    end: number,
    signal?: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    this.reads++
    if (signal) await this.hesitate(signal)
    for (let at = start; at < end; at += CHUNK) {
      await this.pace()
      await new Promise((resolve) => setImmediate(resolve))
      signal?.throwIfAborted()
      const chunk = this.#blob(stored).bytes.subarray(at, Math.min(at + CHUNK, end))
      this.sent += chunk.length
      yield chunk
    }
  }

  async *bundle({ digests }: BundleAsk, signal: AbortSignal): AsyncGenerator<BundledBlob, void, undefined> {
    if (this.older) throw new RegistryError('unsupported', 'There is no such endpoint')
    this.bundles++
    for (const [place, digest] of digests.entries()) {
      await this.pace()
      await new Promise((resolve) => setImmediate(resolve))
      signal.throwIfAborted()
      const blob = this.blobs.get(digest)
      if (!this.reachable || !blob || this.lost.has(digest)) continue
      this.reads++
      this.sent += blob.bytes.length
      yield { place, bytes: blob.bytes }
    }
  }

  async leaves(stored: StoredBlob): Promise<Uint8Array> {
    await this.pace()
    return this.#blob(stored).leaves
  }

  #blob(stored: StoredBlob): Blob {
    const blob = this.blobs.get(stored.digest)
    if (!this.reachable || !blob || this.lost.has(stored.digest))
      throw new RegistryError('unavailable', 'The primary is away')
    return blob
  }
}

function covers(certificate: NodeCertificate, scope: string): boolean {
  return matchesAny(certificate.repositories, REPOSITORIES[scope] ?? 'none')
}

export async function newSwarmRig(): Promise<SwarmRig> {
  const rig = newRig()
  const primary = new FakePrimary()
  const dir = await mkdtemp(join(tmpdir(), 'cairn-swarm-'))
  const nodes: TestNode[] = []
  const clock = new TickingClock()
  return {
    rig,
    primary,
    nodes,
    patient: { now: () => clock.now() / 50, after: (delayMs, call) => clock.after(delayMs, call) },
    fast: { now: () => clock.now() * 5, after: (delayMs, call) => clock.after(delayMs / 5, call) },
    blob: (size, scope = 's1') => newBlob(primary, size, scope),
    node: async (name, options) => {
      const node = await newNode(rig, primary, join(dir, name), name, { clock, ...options })
      nodes.push(node)
      return node
    },
    connect: async (some = nodes) => {
      await connectAll(some.map(({ mesh }) => mesh))
      // A dial that times out on a busy machine leads to a relayed connection for a while, and a relayed peer is nobody's home.
      for (const { mesh } of some) await until(async () => mesh.members().every(({ peer }) => !mesh.isRelayed(peer)))
    },
    close: async () => {
      await Promise.all(nodes.map((node) => node.stop()))
      await rig.close()
      clock.stop()
      await rm(dir, { recursive: true, force: true })
    },
  }
}

async function newBlob(primary: FakePrimary, size: number, scope: string): Promise<Blob> {
  const bytes = randomBytes(size)
  const { stored, leaves } = await hashBody(
    (async function* () {
      yield bytes
    })(),
    { limit: size },
  )
  const blob = { bytes, stored, leaves, scope }
  primary.blobs.set(stored.digest, blob)
  return blob
}

async function newNode(
  rig: Rig,
  primary: FakePrimary,
  dir: string,
  name: string,
  options: NodeOptions = {},
): Promise<TestNode> {
  const { repositories = ['*'], limit = 1e9, site, ...rest } = options
  const mesh = await rig.join(name, { repositories }, { site })
  const cache = await Cache.open(dir, { limit, onFault: (error) => rig.faults.push(error) })
  const entitled = (certificate: NodeCertificate, scope: string, digest: string): StoredBlob | undefined => {
    const blob = primary.blobs.get(digest)
    return covers(certificate, scope) && blob?.scope === scope ? blob.stored : undefined
  }
  const blobs = new NodeBlobs({ cache, mesh, primary, entitled, covers, ...rest })
  let stopped: Promise<void> | undefined
  return {
    name,
    mesh,
    cache,
    blobs,
    kept: ({ stored }) => until(async () => cache.has(stored.digest)),
    path: ({ stored }) => join(dir, 'blobs', stored.digest.slice(0, 2), stored.digest),
    read: (blob, range) => readAll(blobs, blob, range),
    stop: () => {
      stopped ??= mesh.close().then(async () => {
        await blobs.close()
        await cache.close()
      })
      return stopped
    },
  }
}

async function readAll(blobs: NodeBlobs, blob: Blob, range?: { start: number; end: number }) {
  const bytes = await blobs.open({ ...blob.stored, path: '/the/file' }, blob.scope)
  const parts: Buffer[] = []
  for await (const chunk of bytes.read(range)) parts.push(Buffer.from(chunk))
  return { body: Buffer.concat(parts), source: bytes.source }
}
