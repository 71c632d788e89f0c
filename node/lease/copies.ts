/**
 * Keeps copies of what peers publish under their leases. For each lease, the copies are an unbroken sequence from the first entry that was
 * not in the log; each entry is signed by the lease's node and concerns only its names. An entry that the peer has not accepted yet is kept
 * but not visible.
 */

import type { HashName, RecordedFile } from '../../protocol/contract/records/files.js'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { NodeCertificate } from '../../protocol/contract/trust/certificate.js'
import {
  type CopyAsk,
  decodeCopyAsk,
  decodeNewestAsk,
  decodeSigned,
  encodeAsk,
  type LeaseEntry,
  MAX_SIGNED_BYTES,
  openEntry,
} from '../../protocol/contract/wire/lease.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import { covers, PENDING } from '../../protocol/stores/metadata/lease.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { changedPackage } from '../../protocol/stores/metadata/reduce.js'
import type { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import { signsOfLife } from '../mesh/connections/signs-of-life.js'
import type { ConnectedPeer } from '../mesh/mesh.js'
import type { Neighbours } from '../mesh/neighbours.js'
import type { Leasing } from './leasing.js'
import type { Pending, PendingEntry } from './pending.js'

export interface PeerCopiesOptions {
  mesh: Pick<Neighbours, 'request' | 'handle'>
  pending: Pick<Pending, 'of' | 'isInLog' | 'isAccepted' | 'disk'>
  leasing: Pick<Leasing, 'copy' | 'forget' | 'reveal'>
  metadata: Pick<Metadata, 'access' | 'scope'>
  bytes: Pick<Blobs, 'write'>
  /** True if this node holds the repository. */
  holds: (record: RepositoryRecord) => boolean
  limits: Pick<BandwidthLimits, 'download'>
}

const SILENCE_MS = 30_000

export class PeerCopies {
  readonly #options: PeerCopiesOptions
  readonly #turns = new Map<string, SerialQueue>()

  constructor(options: PeerCopiesOptions) {
    this.#options = options
  }

  start(): void {
    this.#options.mesh.handle('lease-copy', (from, payload, signal) =>
      this.#answer(from, decodeCopyAsk(payload), signal),
    )
    this.#options.mesh.handle('lease-newest', (from, payload) => this.#newest(from, payload))
  }

  async *#newest({ certificate }: ConnectedPeer, payload: Buffer): AsyncGenerator<Uint8Array, void, undefined> {
    const { pending } = this.#options
    const { id } = this.#lease(decodeNewestAsk(payload).lease, certificate)
    yield encodeAsk({ number: pending.of(id).findLast((entry) => pending.isAccepted(entry))?.number ?? 0 })
  }

  /** Sends a sign of life every second while it works, since copying blobs may take long. */
  async *#answer(from: ConnectedPeer, ask: CopyAsk, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const lease = this.#lease(ask.lease, from.certificate)
    const turn = this.#turns.get(lease.id) ?? new SerialQueue()
    this.#turns.set(lease.id, turn)
    yield* signsOfLife(
      turn.run(() => this.#take(from, lease, ask, signal)),
      0,
    )
    yield Uint8Array.of(1)
  }

  #lease(id: string, { sub }: NodeCertificate): LeaseRecord {
    const { metadata, holds } = this.#options
    const lease = metadata.access('lease', id)
    const repository = lease && metadata.scope(lease.scope)
    if (lease && !lease.closed && lease.node === sub && repository && holds(repository)) return lease
    throw new RegistryError('forbidden', 'The peer has no such lease, or it is not known here')
  }

  async #take(from: ConnectedPeer, lease: LeaseRecord, { shown, last }: CopyAsk, signal: AbortSignal): Promise<void> {
    const { pending, leasing } = this.#options
    const { id, scope } = lease
    const isHere = pending.of(id).some(({ number }) => number === last)
    if (!isHere && !(await pending.isInLog({ scope, lease: id, number: last }))) {
      await leasing.forget(id)
      let after = pending.of(id).at(-1)?.number ?? 0
      while (after !== last) {
        const next = await this.#next(from, lease, { after, last }, signal)
        for (const file of next.files) await this.#fetch(from, id, file, signal)
        await leasing.copy(next)
        after = next.number
      }
    }
    await leasing.reveal(id, shown)
  }

  /** Returns the next entry. Throws unless the lease's node signed it and it concerns only names under the lease. */
  async #next(
    { peer }: ConnectedPeer,
    lease: LeaseRecord,
    { after, last }: { after: number; last: number },
    signal: AbortSignal,
  ) {
    const ask = encodeAsk({ lease: lease.id, after, last })
    const options = { signal, limit: MAX_SIGNED_BYTES, idleMs: SILENCE_MS, bulk: true }
    const answer = await collect(this.#options.mesh.request(peer, 'lease-entry', ask, options))
    if (answer.length === 0) throw new RegistryError('invalid', 'The peer does not have what it speaks of')
    const signed = decodeSigned(answer)
    const entry = openEntry(signed, this.#options.metadata.access('node', lease.node)?.publicKey ?? '')
    if (isUnder(lease, entry) && entry.number > Math.max(after, PENDING) && entry.number <= last)
      return { ...entry, signed } satisfies PendingEntry
    throw new RegistryError('forbidden', 'That is not under the lease')
  }

  async #fetch({ peer }: ConnectedPeer, lease: string, file: RecordedFile, signal: AbortSignal): Promise<void> {
    const { mesh, pending, bytes } = this.#options
    if (await pending.disk.has(file.digest)) return
    const ask = encodeAsk({ lease, digest: file.digest })
    const body = mesh.request(peer, 'lease-bytes', ask, { signal, limit: file.size, idleMs: SILENCE_MS, bulk: true })
    const hashes = Object.keys(file.hashes) as HashName[]
    const stored = await bytes.write(this.#limited(peer, body, signal), { hashes, limit: file.size, signal })
    if (stored.digest !== file.digest || stored.root !== file.root)
      throw new RegistryError('invalid', `What the peer sent is ${stored.digest}, not ${file.digest}`)
  }

  async *#limited(peer: string, body: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    for await (const chunk of body) {
      await this.#options.limits.download(peer, chunk.length, signal)
      yield chunk
    }
  }
}

/** True if the entry concerns only names under the lease, and lists every file that it refers to. */
function isUnder(lease: LeaseRecord, { lease: id, scope, at, by, steps, files }: LeaseEntry): boolean {
  const digests = new Set<string>(files.map(({ digest }) => digest))
  const named = steps.flatMap((step) =>
    step.kind === 'publish' ? step.manifest.files : step.kind === 'add' ? step.files : [],
  )
  return (
    id === lease.id &&
    scope === lease.scope &&
    steps.every((step) => covers(lease, changedPackage({ ...step, scope, at, by }) ?? '')) &&
    named.every((file) => 'digest' in file && digests.has(file.digest))
  )
}
