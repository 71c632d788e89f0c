/**
 * Parses a long JSON document with pauses, for callers that need all of it: the result of a lane would cost as much to copy as to parse.
 * The members of each long list or object go to the parser in slices, in which a long member is replaced by a placeholder. Only the cutting
 * happens here; the parser judges every byte.
 */
import { randomUUID } from 'node:crypto'
import { Budget, pastLimit } from './budget.js'
import { MOST_JSON_LEVELS, MOST_JSON_VALUES } from './json-budget.js'
import { pace } from './pace.js'

const SLICE_BYTES = 128 * 1024
const [QUOTE, COMMA, BACKSLASH, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('",\\[]{}')
const MARK = randomUUID()
const PLACEHOLDER = Buffer.from(`["${MARK}"]`)

type Members = Record<PropertyKey, unknown> | unknown[]

/** A list or object whose end is not reached yet. */
interface OpenValue {
  start: number
  /** The position of the first member that is not parsed yet. */
  from: number
  parsed?: Members
  /** A long member after `from`. `end` is exclusive. */
  long?: { start: number; end: number; value: unknown } | undefined
}

/** `parse` must throw for anything that is not JSON. Throws what it throws, and `too_large`. `what`: the subject of the error. */
export async function parseInSlices(
  bytes: Uint8Array,
  parse: (slice: Uint8Array) => unknown,
  what: string,
  mostValues: number = MOST_JSON_VALUES,
): Promise<unknown> {
  if (bytes.length <= SLICE_BYTES) return parse(bytes)
  const budget = new Budget(what, { values: mostValues })
  const unparsed = ({ from, long }: OpenValue, end: number): Uint8Array[] =>
    long ? [bytes.subarray(from, long.start), PLACEHOLDER, bytes.subarray(long.end, end)] : [bytes.subarray(from, end)]
  const parseUpTo = (value: OpenValue, end: number): void => {
    const opening = bytes.subarray(value.start, value.start + 1)
    const isLast = bytes[end] !== COMMA
    const closing = isLast ? bytes.subarray(end, end + 1) : Buffer.from(opening[0] === OPEN_LIST ? ']' : '}')
    const members = parse(Buffer.concat([opening, ...unparsed(value, end), closing])) as Members
    // A comma needs a member on each side, so the parser gets to see a lone one.
    if ((value.parsed || !isLast) && isBlank(unparsed(value, end))) parse(Buffer.from(','))
    value.parsed = joined(value.parsed, members, value.long?.value)
    value.from = end + 1
    value.long = undefined
  }
  const document: OpenValue = { start: 0, from: 0 }
  const around: OpenValue[] = []
  let value = document
  for (let at = 0, restAt = 0; at < bytes.length; at++) {
    if (at >= restAt) {
      restAt = at + SLICE_BYTES / 4
      if (pace.isDue) await pace.rest()
    }
    const byte = bytes[at]
    if (byte === QUOTE) at = endOfString(bytes, at)
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
      budget.spend('values')
      if (around.push(value) > MOST_JSON_LEVELS) throw pastLimit(what, MOST_JSON_LEVELS, 'levels of nesting')
      value = { start: at, from: at + 1 }
    } else if (byte === COMMA) {
      budget.spend('values')
      if (value !== document && at - value.from > SLICE_BYTES) parseUpTo(value, at)
    } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) {
      const outer = around.pop()
      if (!outer) break
      if (at - value.start > SLICE_BYTES) {
        parseUpTo(value, at)
        outer.long ??= { start: value.start, end: at + 1, value: value.parsed }
        if (pace.isDue) await pace.rest()
      }
      value = outer
    }
  }
  // The document breaks off, so the parser gets to see a bracket that is not closed.
  if (value !== document) return parse(bytes.subarray(value.start, value.start + 1))
  const whole = parse(Buffer.concat(unparsed(document, bytes.length)))
  return document.long ? document.long.value : whole
}

function joined(before: Members | undefined, members: Members, long: unknown): Members {
  const resolved = (member: unknown) => (Array.isArray(member) && member[0] === MARK ? long : member)
  if (Array.isArray(members)) {
    const list = Array.isArray(before) ? before : []
    for (const member of members) list.push(resolved(member))
    return list
  }
  const object = before && !Array.isArray(before) ? before : members
  for (const key of Object.keys(members)) if (key !== '__proto__') object[key] = resolved(members[key])
  // runtime/printable.ts may have given the slice a way to become a text.
  const toText = members[Symbol.toPrimitive]
  if (toText && !(Symbol.toPrimitive in object)) Object.defineProperty(object, Symbol.toPrimitive, { value: toText })
  return object
}

function isBlank(parts: readonly Uint8Array[]): boolean {
  return parts.every((part) => part.every((byte) => byte <= 0x20))
}

function endOfString(bytes: Uint8Array, start: number): number {
  for (let at = start + 1; at < bytes.length; at++) {
    if (bytes[at] === QUOTE) return at
    if (bytes[at] === BACKSLASH) at++
  }
  return bytes.length
}
