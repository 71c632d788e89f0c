/**
 * A member that means harm: it joined with a genuine token, has a certificate, a copy of the log, libp2p and the bulk channel like any
 * node, says that it has every blob, and gives answers that it spoils in one of the ways of manners.ts.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PrimaryLink } from '../../../node/link/link.js'
import { identity, type NodeIdentity } from '../../../node/membership/identity.js'
import { geometryOf } from '../../../node/mesh/fetching/pieces.js'
import { type ConnectedPeer, Mesh } from '../../../node/mesh/mesh.js'
import { Replica } from '../../../node/replica/replica.js'
import { signCheckpoint } from '../../../protocol/contract/log/checkpoint.js'
import type { LogItem } from '../../../protocol/contract/log/entry.js'
import { inclusionProof, LEAF_BYTES } from '../../../protocol/contract/log/merkle.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { publicKeyObject } from '../../../protocol/contract/trust/raw-key.js'
import { decodeFrames, encodeFrame } from '../../../protocol/contract/wire/feed.js'
import { decodeRangeAsk } from '../../../protocol/contract/wire/range.js'
import {
  decodeBundleAsk,
  decodePieceAsk,
  decodeSwarmAsk,
  encodeBundled,
  encodePieceAnswer,
  encodeSwarmNews,
} from '../../../protocol/contract/wire/swarm.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { hashBody } from '../../../protocol/stores/blobs/hashing.js'
import { RangeAnswerer } from '../../../protocol/stores/proofs/ranges.js'
import { reached } from '../../node/mesh/rig.js'
import { type Manner, manners } from './manners.js'

interface Blob {
  stored: StoredBlob
  leaves: Uint8Array
  bytes: Buffer
}

/** What came of asking one peer for something. */
export interface Asked {
  peer: string
  /** undefined: it was answered. */
  refused: string | undefined
  /** base64. */
  answer: string
}

const LIMIT = 64 * 1024 * 1024
const ASK_MS = 10_000

export class EvilMember {
  readonly self: NodeIdentity
  readonly mesh: Mesh
  readonly #dir: string
  readonly #link: PrimaryLink
  readonly #replica: Replica
  readonly #blobs = new Map<string, Promise<Blob>>()
  /** What the primary signed when this member first looked. */
  oldNote = ''
  /** Of the others, as the primary tells them. */
  others: { peer: string; addresses: string[] }[] = []
  #manner: Manner = manners['says nothing']

  private constructor(self: NodeIdentity, dir: string, link: PrimaryLink, replica: Replica) {
    this.self = self
    this.#dir = dir
    this.#link = link
    this.#replica = replica
    this.mesh = new Mesh({
      seed: Buffer.from(self.seed, 'base64url'),
      keyring: { fleet: self.fleet, keys: [publicKeyObject(Buffer.from(self.logKey, 'base64url'))] },
      certificate: () => self.certificate,
      logTime: () => new Date(0),
      revoked: () => false,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      bulk: { host: '127.0.0.1', port: 0 },
    })
  }

  static async join(token: string): Promise<EvilMember> {
    const dir = await mkdtemp(join(tmpdir(), 'cairn-evil-'))
    const self = await identity(dir, token, undefined)
    const { url, pin, key, node, fleet } = self
    const link = new PrimaryLink({ url, pin, identity: { key, node, fleet }, now: Date.now })
    const publicKey = Buffer.from(self.logKey, 'base64url')
    const replica = await Replica.open({ dir: join(dir, 'replica'), fleet, publicKey, onAlarm: () => undefined })
    const member = new EvilMember(self, dir, link, replica)
    await member.learn()
    member.#handle()
    await member.mesh.start()
    return member
  }

  async close(): Promise<void> {
    await this.mesh.close()
    await this.#replica.close()
    await this.#link.close()
    await rm(this.#dir, { recursive: true, force: true })
  }

  behave(manner: keyof typeof manners): void {
    this.#manner = manners[manner]
  }

  /** Tells the primary where it is, like any node, and connects to all others. */
  async meet(others: number): Promise<string[]> {
    const status = {
      position: this.#replica.head,
      addresses: this.mesh.addresses.map((address) => address.replace(/\/p2p\/[^/]+$/, '')),
      url: 'http://127.0.0.1:1',
      cache: { used: 0, limit: 0 },
      peers: 0,
      version: '0',
      downloads: [],
    }
    const { peers } = (await this.#link.json('POST', '/fleet/v1/heartbeat', status)) as { peers: EvilMember['others'] }
    this.others = peers
    this.mesh.introduce(peers)
    await reached(this.mesh, others)
    // Before that gossip goes nowhere.
    while (this.mesh.listeners() < others) await new Promise((resolve) => setTimeout(resolve, 20))
    return this.mesh.members().map(({ peer }) => peer)
  }

  scopeOf(repository: string): string {
    return this.#replica.state.repository(repository)?.scope ?? ''
  }

  /** Fetches a blob from the primary before any peer asks for it. */
  async preload(digest: string, repository: string): Promise<void> {
    await this.#blob(digest, this.scopeOf(repository))
  }

  /** A checkpoint that is newer than all, by a key of its own. */
  forgedNote(): string {
    const { fleet, key } = this.self
    const { epoch, number } = this.#replica.head
    const checkpoint = { fleet, epoch, number: number + 1, root: Buffer.alloc(32), time: new Date().toISOString() }
    return signCheckpoint(checkpoint, key)
  }

  /** Takes the log as the primary tells it to a member. */
  async learn(): Promise<void> {
    const reply = await this.#link.request('GET', `/fleet/v1/log?after=${this.#replica.head.number}&limit=5000`)
    const items: LogItem[] = []
    for await (const frame of decodeFrames(reply.body)) {
      if (frame.type === 'item') items.push(frame.item)
      if (frame.type !== 'checkpoint') continue
      this.oldNote ||= frame.note
      await this.#replica.receive(items, frame.note, true)
    }
  }

  /** The same of every other member. */
  ask(name: string, payload: string): Promise<Asked[]> {
    return Promise.all(
      this.mesh.members().map(async ({ peer }) => {
        const options = { signal: AbortSignal.timeout(ASK_MS), limit: LIMIT }
        try {
          const answer = await collect(this.mesh.request(peer, name, Buffer.from(payload), options), LIMIT)
          return { peer, refused: undefined, answer: answer.toString('base64') }
        } catch (error) {
          return { peer, refused: error instanceof RegistryError ? error.kind : String(error), answer: '' }
        }
      }),
    )
  }

  #handle(): void {
    const spoiled = (right: (payload: Buffer) => Promise<Buffer>) => {
      return async function* (this: EvilMember, _: ConnectedPeer, payload: Buffer, signal: AbortSignal) {
        yield* this.#manner(await right(payload), signal)
      }.bind(this)
    }
    this.mesh.handle(
      'piece',
      spoiled(async (payload) => {
        const { digest, scope, first, count } = decodePieceAsk(payload)
        const { leaves, bytes } = await this.#blob(digest, scope)
        const proof = inclusionProof(leaves, first, count)
        const piece = bytes.subarray(first * LEAF_BYTES, (first + count) * LEAF_BYTES)
        return Buffer.concat(encodePieceAnswer({ first, proof, bytes: piece }))
      }),
    )
    this.mesh.handle(
      'bundle',
      spoiled(async (payload) => {
        const { digests, scope } = decodeBundleAsk(payload)
        const blobs = await Promise.all(digests.map((digest) => this.#blob(digest, scope)))
        return encodeBundled(blobs.map(({ bytes }, place) => ({ place, bytes })))
      }),
    )
    this.mesh.handle(
      'swarm',
      async function* (this: EvilMember, _: ConnectedPeer, payload: Buffer, signal: AbortSignal) {
        const { digest, scope } = decodeSwarmAsk(payload)
        const { stored } = await this.#blob(digest, scope)
        const { pieces, pieceLeaves } = geometryOf(stored.size)
        yield encodeSwarmNews({ have: { pieceLeaves, bitmap: Buffer.alloc(Math.ceil(pieces / 8), 0xff) } })
        yield* manners['says nothing'](Buffer.of(), signal)
      }.bind(this),
    )
    const ranges = new RangeAnswerer(this.#replica.ranges)
    this.mesh.handle(
      'range',
      spoiled((payload) => ranges.answer(decodeRangeAsk(payload), (item) => item)),
    )
    this.mesh.handle('note', () => singleChunk(encodeFrame({ type: 'checkpoint', note: this.oldNote })))
  }

  #blob(digest: string, scope: string): Promise<Blob> {
    const known = this.#blobs.get(digest) ?? this.#fetch(digest, scope)
    this.#blobs.set(digest, known)
    return known
  }

  async #fetch(digest: string, scope: string): Promise<Blob> {
    const reply = await this.#link.request('GET', `/fleet/v1/blobs/${digest}?scope=${encodeURIComponent(scope)}`)
    const bytes = await collect(reply.body, LIMIT)
    return { ...(await hashBody(singleChunk(bytes), { limit: LIMIT })), bytes }
  }
}
