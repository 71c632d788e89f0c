/**
 * Parses JSON from outside. The result has no own `__proto__` key at any depth, so that copying it cannot change a prototype. Use `own` to
 * look up a name that a client chose.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { describeJsonError } from '../../protocol/runtime/json-error.js'
import { printable } from '../../protocol/runtime/printable.js'
import { checkJsonBudget } from '../../protocol/runtime/reading/json-budget.js'
import { parseInSlices } from '../../protocol/runtime/reading/json-slices.js'

export type JsonObject = Record<string, unknown>

/**
 * Throws `invalid`, also for bytes that are not UTF-8 and for a byte order mark. For a text, the message says where it breaks. Throws
 * `too_large` for too many values or levels.
 */
export function parseJson(source: string | Uint8Array, what = 'The body', mostValues?: number): unknown {
  try {
    const text = typeof source === 'string' ? source : UTF8.decode(source)
    checkJsonBudget(text, what, mostValues)
    return printable(JSON.parse(text, MAY_NAME_PROTO.test(text) ? withoutProto : undefined), text)
  } catch (cause) {
    if (cause instanceof RegistryError) throw cause
    const place = typeof source === 'string' ? ` (${describeJsonError(source)})` : ''
    throw new RegistryError('invalid', `${what} is not JSON${place}`, { cause, code: 'invalid_json' })
  }
}

/** Like `parseJson`, with pauses in a long document. */
export function parseLongJson(bytes: Uint8Array, what: string, mostValues?: number): Promise<unknown> {
  return parseInSlices(bytes, (slice) => parseJson(slice, what, mostValues), what, mostValues)
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The value if it is a string, and else ''. */
export function stringIn(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** The strings in a list, as they are; none for other values. */
export function stringsIn(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((one) => typeof one === 'string') : []
}

/** A field of the object itself, not of its prototype. */
export function own<T>(object: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(object, key) ? object[key] : undefined
}

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
/** Matches the name, also when some of its characters are escaped. A reviver is slow, so it is used only when the text matches. */
const MAY_NAME_PROTO = /__proto__|\\u00[567]/i

function withoutProto(key: string, value: unknown): unknown {
  return key === '__proto__' ? undefined : value
}
