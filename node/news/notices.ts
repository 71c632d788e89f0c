/**
 * Handles notices, messages of the primary's feed besides the log. Nodes that follow the log through a hub have no feed, so the hub passes
 * notices on to them.
 */

import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { ConnectedPeer, Mesh } from '../mesh/mesh.js'

export type Notice = Record<string, unknown>

export interface NoticesOptions {
  mesh: Pick<Mesh, 'region' | 'hubs' | 'request' | 'handle'>
  /** Handles a notice at this node. */
  hear: (notice: Notice) => void
  /** True if the notice concerns this member of the region, and it may know of it. */
  concerns: (member: ConnectedPeer, notice: Notice) => boolean
}

const DEADLINE_MS = 5_000
const MAX_ANSWER_BYTES = 64

export class Notices {
  readonly #options: NoticesOptions

  constructor(options: NoticesOptions) {
    this.#options = options
    options.mesh.handle('notice', (from, payload) => this.#told(from, payload))
  }

  /** Handles a notice from the primary's feed. */
  hear(notice: Notice): void {
    const { mesh, hear, concerns } = this.#options
    if (notice.heartbeat) return
    hear(notice)
    for (const member of mesh.region()) if (concerns(member, notice)) void this.#pass(member, notice)
  }

  /** Does nothing if the member has disconnected or does not support notices. */
  async #pass({ peer }: ConnectedPeer, notice: Notice): Promise<void> {
    const options = { signal: deadline(DEADLINE_MS), limit: MAX_ANSWER_BYTES }
    try {
      for await (const _ of this.#options.mesh.request(peer, 'notice', Buffer.from(JSON.stringify(notice)), options));
    } catch {
      // The member's answer is missing from a report, or another node gives it.
    }
  }

  async *#told({ peer }: ConnectedPeer, payload: Buffer): AsyncGenerator<Uint8Array, void, undefined> {
    if (!this.#options.mesh.hubs().includes(peer)) throw new RegistryError('forbidden', 'Only hubs pass on notices')
    this.#options.hear(jsonIn(payload) as Notice)
    yield Uint8Array.of(1)
  }
}
