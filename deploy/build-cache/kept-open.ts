/** A view of a body that its reader cannot close. If the reader gives up, the owner can still skip the rest, and go on with its input. */
export function keptOpen(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const chunks = body[Symbol.asyncIterator]()
  return { [Symbol.asyncIterator]: () => ({ next: () => chunks.next() }) }
}
