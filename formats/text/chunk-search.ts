/** Searches a stream of bytes for something short, which may lie across the boundary of two chunks. */

/** In bytes: the longest thing that is certainly found. */
const LONGEST_SOUGHT = 128

export class ChunkSearch<Found> {
  /** The first result. */
  found: Found | undefined
  readonly #find: (bytes: Buffer) => Found | undefined
  /** The end of the bytes so far. */
  #cut: Buffer = Buffer.alloc(0)

  constructor(find: (bytes: Buffer) => Found | undefined) {
    this.#find = find
  }

  write(chunk: Buffer): void {
    if (this.found !== undefined) return
    const seam = Buffer.concat([this.#cut, chunk.subarray(0, LONGEST_SOUGHT)])
    this.found = this.#find(seam) ?? this.#find(chunk)
    this.#cut = Buffer.from((chunk.length > LONGEST_SOUGHT ? chunk : seam).subarray(-LONGEST_SOUGHT))
  }
}
