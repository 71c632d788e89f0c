/** Counts the bytes of files that peers at other sites send, because those cross the line of this node's site. */

/** A node that never reports them does not remember more senders. The total stays right. */
const MOST_SENDERS = 1000

export class FarBytes {
  /** Since the start. */
  total = 0
  readonly #mesh: { near(peer: string): boolean }
  readonly #bySender = new Map<string, number>()

  constructor(mesh: { near(peer: string): boolean }) {
    this.#mesh = mesh
  }

  add(peer: string, bytes: number): void {
    if (this.#mesh.near(peer)) return
    this.total += bytes
    const before = this.#bySender.get(peer)
    if (before !== undefined || this.#bySender.size < MOST_SENDERS) this.#bySender.set(peer, bytes + (before ?? 0))
  }

  /** Returns the bytes by sender since the last call. */
  take(): [peer: string, bytes: number][] {
    const taken = [...this.#bySender]
    this.#bySender.clear()
    return taken
  }
}
