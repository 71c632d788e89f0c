/** Parses a Range header with one byte range (RFC 9110, section 14). Requests for several ranges get the whole body. */
import type { ByteRange } from '../runtime/bytes.js'

/** 'all': send everything. 'none': the requested range does not exist. */
export function parseRangeHeader(header: string, size: number): ByteRange | 'all' | 'none' {
  // "A server MAY ignore the Range header field" (14.2). This applies to odd syntax, other units, and several ranges, which were once used
  // to make servers send the same bytes a thousand times.
  const match = /^bytes=(\d*)-(\d*)$/i.exec(header.trim())
  if (match === null) return 'all'
  const [, first = '', last = ''] = match
  if (first === '') return last === '' ? 'all' : suffix(Number(last), size)
  // "An int-range is invalid if the last-pos value is present and less than first-pos." (14.1.1)
  if (last !== '' && Number(last) < Number(first)) return 'all'
  if (Number(first) >= size) return 'none'
  // "If the last-pos value is absent, or if the value is greater than or equal to the current length of the
  // representation data, the byte range is interpreted as the remainder" (14.1.2)
  return { start: Number(first), end: last === '' ? size : Math.min(size, Number(last) + 1) }
}

function suffix(length: number, size: number): ByteRange | 'all' | 'none' {
  if (length === 0) return 'none'
  // An empty body has no first byte that a Content-Range could name.
  return size === 0 ? 'all' : { start: Math.max(0, size - length), end: size }
}

/** Whether the header names one range that ends before it begins. HTTP allows a server to ignore that, but some ecosystems expect a refusal. */
export function isBackwardsRange(header: string | undefined): boolean {
  const match = header === undefined ? null : /^bytes=(\d+)-(\d+)$/.exec(header)
  return match !== null && Number(match[2]) < Number(match[1])
}
