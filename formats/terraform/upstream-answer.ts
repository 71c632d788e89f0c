/** Reads the small documents of an upstream. Both functions throw `invalid`. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'

export function objectIn(document: Uint8Array): JsonObject {
  const told = parseJson(document, "The upstream's answer")
  if (isObject(told)) return told
  throw new RegistryError('invalid', "The upstream's answer is no JSON object")
}

export function urlIn(value: unknown, base: string): string {
  const url = typeof value === 'string' && URL.canParse(value, base) ? new URL(value, base) : undefined
  if (url && /^https?:$/.test(url.protocol)) return url.href
  throw new RegistryError('invalid', "The upstream's answer lacks an address with http or https")
}
