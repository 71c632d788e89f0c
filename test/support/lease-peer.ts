/** A node as its leases see it: real meshes, disk and records; the log is one in memory that all of them hear at once. */
import { generateKeyPairSync } from 'node:crypto'
import { join } from 'node:path'
import { ReceivedBlobs } from '../../node/lease/bytes.js'
import { PeerCopies } from '../../node/lease/copies.js'
import { Leasing } from '../../node/lease/leasing.js'
import { Pending } from '../../node/lease/pending.js'
import { LeaseReplication } from '../../node/lease/replication.js'
import { UndeliveredCopies } from '../../node/lease/undelivered.js'
import { BandwidthLimits } from '../../node/mesh/bandwidth-limits.js'
import type { Mesh } from '../../node/mesh/mesh.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { MemoryLedger } from './memory-ledger.js'

export interface World {
  ledger: MemoryLedger
  nowMs: () => number
}

export class LeasePeer {
  readonly name: string
  readonly mesh: Mesh
  readonly keys = generateKeyPairSync('ed25519')
  readonly #dir: string
  readonly #world: World
  readonly alarms: string[] = []
  pending!: Pending
  undelivered!: UndeliveredCopies
  leasing!: Leasing
  state!: MetadataState
  bytes!: ReceivedBlobs
  #spreading!: LeaseReplication

  private constructor(name: string, mesh: Mesh, dir: string, world: World) {
    this.name = name
    this.mesh = mesh
    this.#dir = join(dir, name)
    this.#world = world
  }

  /** The mesh's certificate has to be for `name`. */
  static async open(name: string, mesh: Mesh, dir: string, world: World): Promise<LeasePeer> {
    const peer = new LeasePeer(name, mesh, dir, world)
    const record: NodeRecord = {
      id: name,
      name,
      peer: mesh.self,
      publicKey: Buffer.from(rawPublicKey(peer.keys.publicKey)).toString('base64url'),
      repositories: ['*'],
      revoked: false,
      createdAt: '2026-01-01T00:00:00.000Z',
    }
    await world.ledger.commit({
      scope: FLEET,
      by: 'root',
      steps: [{ kind: 'access', subject: 'node', id: name, record }],
    })
    await peer.start()
    return peer
  }

  async start(): Promise<void> {
    const { ledger, nowMs } = this.#world
    const { mesh } = this
    const pending = await Pending.open(this.#dir)
    const state = await MetadataState.open(pending.over(ledger.rows), ledger.state.head)
    ledger.state.onChange((change, number) => state.note([{ change, number }], ledger.state.head))
    const nowhere = async () => Promise.reject(new RegistryError('unavailable', 'Nobody has it'))
    const bytes = new ReceivedBlobs(pending.disk, { open: nowhere, has: async () => false })
    await bytes.start()
    const limits = new BandwidthLimits({}, Date.now)
    const spreading = new LeaseReplication({
      node: this.name,
      key: this.keys.privateKey,
      mesh,
      pending,
      metadata: state,
      bytes,
      covers: ({ repositories }, scope) => repositories.includes('*') || repositories.includes(scope),
      limits,
      onError: () => undefined,
    })
    const onAlarm = (sentence: string) => void this.alarms.push(sentence)
    const folder = join(this.#dir, 'undelivered')
    const undelivered = new UndeliveredCopies({ folder, pending, state, holds: () => true, onAlarm })
    await undelivered.start()
    const leasing = new Leasing({
      node: this.name,
      pending,
      state,
      nowMs,
      isComplete: () => true,
      holds: () => true,
      copying: spreading,
      undelivered,
      onAlarm,
    })
    await leasing.start()
    new PeerCopies({ mesh, pending, leasing, metadata: state, bytes, holds: () => true, limits }).start()
    Object.assign(this, { pending, state, bytes, leasing, undelivered })
    this.#spreading = spreading
  }

  async close(): Promise<void> {
    await this.#spreading.close()
    await this.leasing.close()
    await this.pending.close()
  }

  /** A file of one version, as its package. */
  async publish(scope: string, name: string, body: string): Promise<void> {
    const stored = await this.bytes.write(chunk(body), { limit: 1e6 })
    await this.leasing.commit({ scope, by: 'ann', steps: [publishing(name, { path: name, ...stored })] })
  }

  /** Names of the packages that somebody sees here. */
  async packages(scope: string): Promise<string[]> {
    return (await this.state.packages(scope, { limit: 100 })).map(({ name }) => name)
  }

  /** Brings all peers to what was taken here. */
  spread(): Promise<void> {
    return this.#spreading.run()
  }
}

export function publishing(name: string, ...files: RecordedFile[]): Step {
  const publishedAt = '2026-01-01T00:00:00.000Z'
  return { kind: 'publish', manifest: { package: name, version: '', files, meta: '', publishedAt } }
}

export async function* chunk(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}
