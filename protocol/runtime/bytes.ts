/** Bytes as their readers see them, whether they lie in memory, on a disk or in a bucket. */

export interface ByteRange {
  start: number
  /** Exclusive. */
  end: number
}

/**
 * Bytes that can be read any number of times. A chunk is valid only until the next one is requested, because its buffer is reused; copy a
 * chunk to keep it. Ending the iteration releases the underlying resources.
 */
export interface Bytes {
  readonly size: number
  /** Where the bytes come from, for X-Cairn-Source. */
  readonly source: 'cache' | 'peer' | 'primary' | 'upstream'
  /** All bytes, if they are already in memory. */
  readonly whole?: Uint8Array
  /** A small part, if it is available without waiting; otherwise use `read`. `into`: memory that may be used for it. */
  part?(start: number, end: number, into?: Uint8Array): Uint8Array | undefined
  /** A URL that gives these bytes to everybody for a short time, with the given headers. Only where the operator allows redirects. */
  link?(headers: Readonly<Record<string, string>>): Promise<string>
  /**
   * `start` is inclusive, `end` exclusive, both in bytes; without a range, reads everything. A chunk is valid only until the next one is
   * requested.
   */
  read(range?: ByteRange, signal?: AbortSignal): AsyncIterable<Uint8Array>
}
