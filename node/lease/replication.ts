/**
 * Copies changes that this node accepts under its leases to peers that may hold the repository. The peers of its site serve them to clients
 * as well, and as many peers as the lease demands have them on disk before the client gets its reply. Peers copy a change first, then this
 * node writes it to its disk, then the peers show it. So a change that is refused for lack of peers is never visible anywhere.
 */
import type { KeyObject } from 'node:crypto'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import type { NodeCertificate } from '../../protocol/contract/trust/certificate.js'
import {
  type CopyAsk,
  decodeBytesAsk,
  decodeEntryAsk,
  encodeAsk,
  type LeaseEntry,
  signEntry,
} from '../../protocol/contract/wire/lease.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Periodic } from '../../protocol/runtime/periodic.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import type { ConnectedPeer } from '../mesh/mesh.js'
import type { Neighbours } from '../mesh/neighbours.js'
import { leaseIntervalMs } from './interval.js'
import type { CopyingToPeers } from './leasing.js'
import { LostEntries } from './lost-entries.js'
import type { Pending } from './pending.js'

export interface LeaseReplicationOptions {
  /** The node's id. */
  node: string
  /** The node's private key. */
  key: KeyObject
  mesh: Pick<Neighbours, 'members' | 'near' | 'request' | 'handle' | 'onLeave'>
  pending: Pick<Pending, 'of' | 'entries' | 'newestInLog'>
  metadata: Pick<Metadata, 'accessAll' | 'access'>
  bytes: Pick<Blobs, 'open'>
  /** True if the certificate's owner may hold the content of the scope. */
  covers: (certificate: NodeCertificate, scope: string) => boolean
  limits: Pick<BandwidthLimits, 'upload'>
  onError: (error: unknown) => void
}

/** Peers send a sign of life every second while they work. */
const SILENCE_MS = 5000
const ANSWER_BYTES = 1_048_576
const RETRY_SECONDS = 10

/** The newest entry that a peer has on its disk, and the newest that it serves to clients. */
type ConfirmedCopy = Pick<CopyAsk, 'last' | 'shown'>

export class LeaseReplication implements CopyingToPeers {
  readonly #options: LeaseReplicationOptions
  readonly #periodic: Periodic
  readonly #stop = new AbortController()
  /** The change that is being accepted, by lease. */
  readonly #offered = new Map<string, LeaseEntry>()
  /** The position that each peer has confirmed, keyed by peer and then by lease. */
  readonly #confirmed = new Map<string, Map<string, ConfirmedCopy>>()
  readonly #lost: LostEntries
  readonly #running = new Map<string, Promise<void>>()
  readonly #copies = new Map<string, number>()

  constructor(options: LeaseReplicationOptions) {
    this.#options = options
    this.#lost = new LostEntries({ ...options, ending: this.#stop.signal })
    this.#periodic = new Periodic(
      () => this.run(),
      () => leaseIntervalMs(options.metadata),
      options.onError,
    )
    const { mesh } = options
    mesh.onLeave(({ peer }) => this.#confirmed.delete(peer))
    mesh.handle('lease-entry', (from, payload) => this.#entry(from, payload))
    mesh.handle('lease-bytes', (from, payload, signal) => this.#bytes(from, payload, signal))
  }

  start(): void {
    this.#periodic.start()
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#periodic.close()
  }

  /** How many peers had everything under a lease when it last accepted a change. At least as many have the earlier ones. */
  copies(lease: string): number {
    return this.#copies.get(lease) ?? 0
  }

  async before(entry: LeaseEntry, lease: LeaseRecord): Promise<void> {
    const { copies = 0 } = lease
    const keepers = this.#candidates(lease).filter(({ peer }) => copies > 0 || this.#options.mesh.near(peer))
    await this.#lost.refuse(lease, keepers)
    if (copies === 0) return
    this.#offered.set(lease.id, entry)
    const shown = this.#options.pending.of(lease.id).at(-1)?.number ?? 0
    const found = await this.#ask(copies, { lease: lease.id, shown, last: entry.number })
    if (found === copies) return
    this.#offered.delete(lease.id)
    throw new RegistryError(
      'unavailable',
      `Nothing was published: the lease demands copies on ${copies} peers, and ${found} can be reached`,
      { code: 'too_few_copies', retryAfter: RETRY_SECONDS },
    )
  }

  async after({ number }: LeaseEntry, lease: LeaseRecord): Promise<void> {
    const { copies = 0 } = lease
    const found = await this.#ask(copies, { lease: lease.id, shown: number, last: number })
    this.#offered.delete(lease.id)
    this.#copies.set(lease.id, found)
    this.run().catch(this.#options.onError)
    if (found === copies) return
    throw new RegistryError(
      'unavailable',
      `It was published here, but only ${found} of ${copies} peers say that they have it; the others get it when they are back`,
      { code: 'too_few_copies', retryAfter: RETRY_SECONDS },
    )
  }

  /** Brings all peers of the site up to date. */
  async run(): Promise<void> {
    const { metadata, node, pending, mesh } = this.#options
    for (const lease of metadata.accessAll('lease').filter((one) => one.node === node && !one.closed)) {
      if (pending.of(lease.id).length === 0) continue
      const near = this.#candidates(lease).filter(({ peer }) => mesh.near(peer))
      await Promise.all(near.map((member) => this.#update(member, lease.id)))
    }
  }

  /** Runs once at a time per peer and lease, until the peer is up to date. */
  #update(member: ConnectedPeer, lease: string): Promise<void> {
    const key = `${member.peer} ${lease}`
    const running = this.#running.get(key) ?? this.#bring(member, lease).finally(() => this.#running.delete(key))
    this.#running.set(key, running)
    return running
  }

  async #bring(member: ConnectedPeer, lease: string): Promise<void> {
    for (;;) {
      const last = this.#options.pending.of(lease).at(-1)?.number
      if (last === undefined || this.#confirmed.get(member.peer)?.get(lease)?.shown === last) return
      if (!(await this.#sendCopy(member, { lease, shown: last, last }))) return
    }
  }

  /** Returns how many peers complied, at most `wanted`. If one fails, another is asked. */
  async #ask(wanted: number, ask: CopyAsk): Promise<number> {
    const lease = this.#options.metadata.access('lease', ask.lease)
    const waiting = lease ? this.#candidates(lease) : []
    let found = 0
    const one = async (): Promise<void> => {
      for (let member = waiting.shift(); member; member = waiting.shift())
        if (await this.#sendCopy(member, ask)) {
          found++
          return
        }
    }
    await Promise.all(Array.from({ length: wanted }, one))
    return found
  }

  /** Peers that may hold the repository: first those that have the most, then those at this site. */
  #candidates({ id, scope }: LeaseRecord): ConnectedPeer[] {
    const { mesh, covers } = this.#options
    const keeps = ({ certificate }: ConnectedPeer) => certificate.key === undefined && covers(certificate, scope)
    const rank = ({ peer }: ConnectedPeer) =>
      (this.#confirmed.get(peer)?.get(id)?.last ?? 0) * 2 + Number(mesh.near(peer))
    return mesh
      .members()
      .filter(keeps)
      .sort((a, b) => rank(b) - rank(a))
  }

  /** False if the peer refuses or does not answer. */
  async #sendCopy({ peer }: ConnectedPeer, ask: CopyAsk): Promise<boolean> {
    const options = { signal: this.#stop.signal, limit: ANSWER_BYTES, idleMs: SILENCE_MS }
    try {
      for await (const _ of this.#options.mesh.request(peer, 'lease-copy', encodeAsk(ask), options));
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      return false
    }
    const confirmed = this.#confirmed.get(peer) ?? new Map<string, ConfirmedCopy>()
    this.#confirmed.set(peer, confirmed.set(ask.lease, ask))
    return true
  }

  async *#entry({ certificate }: ConnectedPeer, payload: Buffer): AsyncGenerator<Uint8Array, void, undefined> {
    const { lease, after, last } = decodeEntryAsk(payload)
    const next = this.#of(lease, certificate).find(({ number }) => number > after && number <= last)
    if (next) yield encodeAsk(signEntry(next, this.#options.key))
  }

  async *#bytes(
    { peer, certificate }: ConnectedPeer,
    payload: Buffer,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { lease, digest } = decodeBytesAsk(payload)
    const entry = this.#of(lease, certificate).find(({ files }) => files.some((file) => file.digest === digest))
    const file = entry?.files.find((one) => one.digest === digest)
    if (!entry || !file) throw new RegistryError('missing', 'No publish that waits here contains this blob')
    const bytes = await this.#options.bytes.open(file, entry.scope)
    for await (const chunk of bytes.read(undefined, signal)) {
      await this.#options.limits.upload(peer, chunk.length, signal)
      // Copied, because the mesh takes ownership of what is yielded.
      yield Buffer.from(chunk)
    }
  }

  /** Entries of a lease that the peer may see, including the one that is being accepted. */
  #of(lease: string, certificate: NodeCertificate): LeaseEntry[] {
    const offered = this.#offered.get(lease)
    const own = this.#options.pending.of(lease).flatMap((entry) => (entry.signed ? [] : [entry]))
    return [...own, ...(offered && !own.includes(offered) ? [offered] : [])].filter(({ scope }) =>
      this.#options.covers(certificate, scope),
    )
  }
}
