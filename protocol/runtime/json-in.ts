/** The value in a JSON text, or in its UTF-8 bytes. undefined: it is not JSON. The caller checks the shape of the value. */
export function jsonIn(source: string | Uint8Array): unknown {
  try {
    return JSON.parse(
      typeof source === 'string' ? source : Buffer.from(source.buffer, source.byteOffset, source.byteLength).toString(),
    )
  } catch {
    return undefined
  }
}
