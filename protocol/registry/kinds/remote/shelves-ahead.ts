/**
 * Fetches shelves (stored-section.ts) ahead of a reader that goes through a whole section. At a node, each of them would otherwise cost a
 * round trip to the primary. A reader of single packages causes no such fetches.
 */
import type { StoredBlob } from '../../../contract/records/files.js'
import type { ReadableBlobs } from '../recorded.js'

export interface LinkedShelf {
  blob: StoredBlob
  next?: LinkedShelf
}

interface ShelfWalk {
  /** The shelf that its reader will need next, and the number of shelves that it has read in a row. */
  expected: LinkedShelf | undefined
  length: number
  /** The first shelf that has not been fetched ahead, and its distance from the expected one. */
  frontier: LinkedShelf | undefined
  distance: number
}

const [LEAST_LENGTH, MOST_AHEAD, MOST_WALKS] = [3, 32, 4]

export class ShelvesAhead {
  readonly #blobs: ReadableBlobs
  readonly #scope: string
  /** The latest one comes first. */
  #walks: ShelfWalk[] = []

  constructor(blobs: ReadableBlobs, scope: string) {
    this.#blobs = blobs
    this.#scope = scope
  }

  /** Call this when a shelf is read. */
  note(shelf: LinkedShelf): void {
    const known = this.#walks.find(({ expected }) => expected === shelf)
    const walk = known ?? { expected: shelf, length: 0, frontier: shelf, distance: 0 }
    this.#walks = [walk, ...this.#walks.filter((other) => other !== walk)].slice(0, MOST_WALKS)
    walk.expected = shelf.next
    if (walk.distance > 0) walk.distance--
    else walk.frontier = shelf.next
    if (++walk.length < LEAST_LENGTH) return
    for (; walk.frontier && walk.distance < MOST_AHEAD; walk.distance++) {
      // The reader meets the same failure, and reports it.
      this.#fetch(walk.frontier.blob).catch(() => undefined)
      walk.frontier = walk.frontier.next
    }
  }

  async #fetch(blob: StoredBlob): Promise<void> {
    if (!(await this.#blobs.has(blob.digest)))
      for await (const _ of (await this.#blobs.open(blob, this.#scope)).read());
  }
}
