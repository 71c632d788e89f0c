/**
 * Finds a file in a body that wraps it, by its size and its first bytes. The file may lie there as it is, as in a multipart form, or in
 * base64, as in JSON or in the lines of a MIME part. What is found is only a candidate, whose hash the caller must check.
 */
import type { BodyCopy } from './body-copy.js'

export interface SoughtFile {
  size: number
  beginning: Buffer
}

/** How many more bytes may be searched. All files of a body share it. */
export interface SearchBudget {
  left: number
}

type Chunks = AsyncGenerator<Uint8Array, void, undefined>

/** For each encoding. Further ones occur only in files that begin with a repeated pattern. */
const MOST_CANDIDATES = 3

export async function* candidatesIn(
  body: Pick<BodyCopy, 'size' | 'read'>,
  { size, beginning }: SoughtFile,
  budget: SearchBudget,
): AsyncGenerator<Chunks, void, undefined> {
  const inBase64 = Buffer.from(beginning.toString('base64').replace(/={1,2}$/, ''))
  const characters = Math.ceil((size * 4) / 3)
  for (const [needle, length, readFrom] of [
    [beginning, size, (start: number) => body.read(start, start + size)],
    // Line breaks take far less room than the characters between them.
    [inBase64, characters, (start: number) => fromBase64(body.read(start, start + 2 * characters), characters)],
  ] as const) {
    if (length > body.size || needle.length === 0) continue
    // The file cannot begin later than this, so the search for a large one ends early.
    const searched = body.read(0, body.size - length + needle.length)
    for (const start of await offsetsOf(needle, searched, budget)) yield readFrom(start)
  }
}

async function offsetsOf(needle: Buffer, chunks: Chunks, budget: SearchBudget): Promise<number[]> {
  const offsets: number[] = []
  let [carried, offset] = [Buffer.alloc(0), 0]
  for await (const chunk of chunks) {
    budget.left -= chunk.length
    if (budget.left < 0) break
    const window = Buffer.concat([carried, chunk])
    for (let at = window.indexOf(needle); at >= 0; at = window.indexOf(needle, at + 1))
      if (offsets.push(offset + at) === MOST_CANDIDATES) return offsets
    carried = window.subarray(Math.max(0, window.length - needle.length + 1))
    offset += window.length - carried.length
  }
  return offsets
}

/** Decodes the first `characters`, among which line breaks do not count. */
async function* fromBase64(chunks: Chunks, characters: number): Chunks {
  let [rest, left] = ['', characters]
  for await (const chunk of chunks) {
    const lines = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).toString('latin1')
    const taken = lines.replace(/[\r\n]+/g, '').slice(0, left)
    left -= taken.length
    const text = rest + taken
    const whole = text.length - (text.length % 4)
    rest = text.slice(whole)
    yield Buffer.from(text.slice(0, whole), 'base64')
    if (left === 0) break
  }
  yield Buffer.from(rest, 'base64')
}
