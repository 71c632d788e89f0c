/**
 * ansible-galaxy sends the file of its form in base64, in lines as for e-mail, while curl and browsers send the bytes themselves. The first
 * byte tells which it is: gzip data begins with 0x1f, and its base64 with the letter H.
 */
import { decodeBase64 } from '../text/base64-stream.js'

const LETTER_H = 0x48

/** Throws `invalid` for damaged base64. */
export async function* decodedPart(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const chunks = body[Symbol.asyncIterator]()
  try {
    const first = await chunks.next()
    if (first.done) return
    const whole = resumed(first.value, chunks)
    yield* first.value[0] === LETTER_H ? decodeBase64(withoutLineBreaks(whole)) : whole
  } finally {
    await chunks.return?.()
  }
}

async function* resumed(
  first: Uint8Array,
  rest: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield first
  for (let next = await rest.next(); !next.done; next = await rest.next()) yield next.value
}

async function* withoutLineBreaks(text: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const { buffer, byteOffset, byteLength } of text) {
    const lines = Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
    yield Buffer.from(lines.replace(/[\r\n]+/g, ''), 'latin1')
  }
}
