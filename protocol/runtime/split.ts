import { RegistryError } from './errors.js'

/**
 * Cuts a stream into records that end with `end`, and yields each with its end. The last one may lack it. Throws `too_large` for a record
 * of more than `limit` bytes.
 */
export async function* splitAt(
  chunks: AsyncIterable<Uint8Array>,
  end: string,
  limit: number,
): AsyncGenerator<Buffer, void, undefined> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of chunks) {
    const searched = Math.max(0, rest.length - end.length + 1)
    rest = Buffer.concat([rest, chunk])
    for (let at = rest.indexOf(end, searched); at >= 0; at = rest.indexOf(end)) {
      yield rest.subarray(0, at + end.length)
      rest = rest.subarray(at + end.length)
    }
    if (rest.length > limit) throw new RegistryError('too_large', `An entry of the list has more than ${limit} bytes`)
  }
  if (rest.length > 0) yield rest
}
