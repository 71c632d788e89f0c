import { printable } from '../printable.js'
import { checkJsonBudget } from './json-budget.js'
import { parseInSlices } from './json-slices.js'

/** The value in a JSON text, or in its UTF-8 bytes. undefined: it is not JSON, or past its budget. The caller checks the shape of the value. */
export function jsonIn(source: string | Uint8Array): unknown {
  try {
    const text =
      typeof source === 'string' ? source : Buffer.from(source.buffer, source.byteOffset, source.byteLength).toString()
    checkJsonBudget(text, 'The document')
    return printable(JSON.parse(text), text)
  } catch {
    return undefined
  }
}

/** Like `jsonIn`, with pauses in a long document. */
export function longJsonIn(bytes: Uint8Array): Promise<unknown> {
  const parse = (slice: Uint8Array): unknown => {
    const value = jsonIn(slice)
    if (value === undefined) throw new SyntaxError('not JSON')
    return value
  }
  return parseInSlices(bytes, parse, 'The document').catch(() => undefined)
}
