/** The simulated primary, which serves ranges of blobs and their leaf hashes. */
import type { PrimaryBytes } from '../../node/mesh/fetching/primary-bytes.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Pulse } from '../../protocol/runtime/pulse.js'
import { type Blob, blobOf } from './blob.js'
import { Flow, type Network, type SimulatedHost } from './network.js'
import type { Random } from './random.js'

const CHUNK_BYTES = 65_536
const REQUEST_BYTES = 400
/** A node gives up a connection without data after this time, and then considers the primary unreachable. */
const SILENT_MS = 10_000
/** Time until a node notices an outage, and longest time until it notices the end. */
const [NOTICED_MS, RECONNECTED_MS] = [100, 5000]
/** With the cable out, the first request fails after this time, and each node sends its first within so much more. */
const [NO_ROUTE_MS, ASKED_WITHIN_MS] = [3000, 7000]

export class BlobOrigin {
  readonly host: SimulatedHost
  readonly #network: Network
  readonly #blobs: readonly Blob[]
  /** Beats when all open connections end. */
  readonly #cut = new Pulse()
  #isCut = false
  /** The last outage, and from when on and within which time the nodes notice it. */
  #outage = { cutMs: 0, startMs: 0, spreadMs: 0, endMs: 0 }

  constructor(network: Network, host: SimulatedHost, blobs: readonly Blob[]) {
    this.#network = network
    this.host = host
    this.#blobs = blobs
  }

  /** Ends all connections and refuses new ones for `forMs`. */
  cut(forMs: number): void {
    const { timeline } = this.#network
    this.#outage = { cutMs: timeline.now(), startMs: timeline.now(), spreadMs: 0, endMs: timeline.now() + forMs }
    this.#isCut = true
    this.#cut.beat()
    timeline.after(forMs, () => {
      this.#isCut = false
    })
  }

  /** Drops all packets for `forMs`, as a pulled cable does. Nodes notice that late, or not at all. */
  unplug(forMs: number): void {
    const { timeline } = this.#network
    const cutMs = timeline.now()
    this.#outage = { cutMs, startMs: cutMs + NO_ROUTE_MS, spreadMs: ASKED_WITHIN_MS, endMs: cutMs + forMs }
    this.host.side = 1
    timeline.after(forMs, () => {
      this.host.side = 0
    })
  }

  /** The outage as one node sees it. `random` decides how soon the node notices its start and its end. */
  seenFrom(node: SimulatedHost, random: Random): PrimaryBytes {
    const [reconnectMs, lateness] = [random() * RECONNECTED_MS, random()]
    let answeredMs = 0
    const answered = (): void => {
      answeredMs = this.#network.timeline.now()
    }
    const isBack = (): boolean =>
      this.#network.timeline.now() >= this.#outage.endMs + reconnectMs || answeredMs >= this.#outage.endMs
    const quietMs = (): number => (isBack() ? 0 : this.#network.timeline.now() - this.#outage.cutMs)
    const reaches = (): boolean => {
      const { startMs, spreadMs, endMs } = this.#outage
      const nowMs = this.#network.timeline.now()
      const isNoticed = Math.min(nowMs, endMs) > startMs + NOTICED_MS + lateness * spreadMs && !isBack()
      return !isNoticed && node.side === 0
    }
    return {
      get reachable() {
        return reaches()
      },
      get quietMs() {
        return quietMs()
      },
      read: ({ digest }, _scope, start, end, signal) =>
        this.#read(node, blobOf(this.#blobs, digest).bytes.subarray(start, end), answered, signal),
      leaves: (stored) => this.#leaves(node, stored),
      bundle: () => {
        throw new RegistryError('unsupported', 'The blob is too large for bundles')
      },
    }
  }

  async *#read(
    node: SimulatedHost,
    bytes: Buffer,
    answered: () => void,
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { timeline } = this.#network
    if (this.#isCut) throw cutOff()
    const flow = new Flow(this.host, node)
    const arrived: Uint8Array[] = []
    const pulse = new Pulse()
    let late = false
    let cancel = timeline.after(SILENT_MS, () => undefined)
    const watch = (): void => {
      cancel()
      cancel = timeline.after(SILENT_MS, () => {
        late = true
        pulse.beat()
      })
    }
    this.#network.message(node, this.host, REQUEST_BYTES, () => void this.#pour(flow, bytes, arrived, pulse))
    watch()
    try {
      for (let at = 0; at < bytes.length;) {
        const chunk = arrived.shift()
        if (chunk) {
          watch()
          answered()
          yield chunk
          at += chunk.length
          continue
        }
        signal?.throwIfAborted()
        if (late) throw new RegistryError('unavailable', 'The primary fell silent')
        if (this.#isCut) throw cutOff()
        await Pulse.any([pulse, this.#cut], signal ? { signal } : {})
      }
    } finally {
      cancel()
      this.#network.close(flow)
    }
  }

  async #pour(flow: Flow, bytes: Buffer, arrived: Uint8Array[], pulse: Pulse): Promise<void> {
    for (let at = 0; at < bytes.length && !flow.closed; at += CHUNK_BYTES) {
      const chunk = bytes.subarray(at, at + CHUNK_BYTES)
      await this.#network.send(flow, chunk.length, () => {
        arrived.push(chunk)
        pulse.beat()
      })
    }
  }

  #leaves(node: SimulatedHost, stored: StoredBlob): Promise<Uint8Array> {
    const { leaves } = blobOf(this.#blobs, stored.digest).tree
    if (this.#isCut) return Promise.reject(cutOff())
    return new Promise((resolve, reject) => {
      const cancel = this.#network.timeline.after(SILENT_MS, () =>
        reject(new RegistryError('unavailable', `The primary does not send the leaves of ${stored.digest}`)),
      )
      const answer = (): void => {
        cancel()
        resolve(leaves)
      }
      this.#network.message(node, this.host, REQUEST_BYTES, () =>
        this.#network.message(this.host, node, leaves.length, answer),
      )
    })
  }
}

function cutOff(): RegistryError {
  return new RegistryError('unavailable', 'The connection to the primary ended')
}
