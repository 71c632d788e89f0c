/** Base64 (RFC 4648 section 4, with padding) as a stream. Invalid characters are refused, never skipped. */
import { RegistryError } from '../../protocol/runtime/errors.js'

export async function* encodeBase64(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  let rest: Uint8Array = new Uint8Array(0)
  for await (const chunk of bytes) {
    const known = Buffer.concat([rest, chunk])
    const whole = known.length - (known.length % 3)
    rest = known.subarray(whole)
    if (whole > 0) yield Buffer.from(known.toString('base64', 0, whole))
  }
  if (rest.length > 0) yield Buffer.from(Buffer.from(rest).toString('base64'))
}

/** Each chunk is a new buffer and stays valid. Throws `invalid`. */
export async function* decodeBase64(text: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  let rest = ''
  let padded = false
  for await (const chunk of text) {
    const known = rest + latin1(chunk)
    const whole = known.length - (known.length % 4)
    rest = known.slice(whole)
    if (whole === 0) continue
    if (padded) throw refused()
    const groups = rest === '' ? known : known.slice(0, whole)
    padded = groups.endsWith('=')
    yield decode(groups)
  }
  if (rest !== '') throw refused()
}

/** Node's decoder silently skips invalid characters, so the number of bytes shows whether there were any. */
function decode(groups: string): Buffer {
  const bytes = Buffer.from(groups, 'base64')
  const padding = groups.endsWith('==') ? 2 : groups.endsWith('=') ? 1 : 0
  if (bytes.length !== (groups.length / 4) * 3 - padding) throw refused()
  return bytes
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

function refused(): RegistryError {
  return new RegistryError('invalid', 'The attachment is not valid base64', { code: 'invalid_base64' })
}
