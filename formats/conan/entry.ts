/**
 * The entries of records. That of a binary has the text of conaninfo.txt, from which the client chooses a binary. That of an upstream's
 * revision has its time as the upstream wrote it, because the client compares times of its cache with it.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'

export const EMPTY_ENTRY = '{}'

/** Throws `invalid`. */
export function writeBinary(conaninfo: Uint8Array): string {
  try {
    return JSON.stringify({ content: new TextDecoder('utf-8', { fatal: true }).decode(conaninfo) })
  } catch (cause) {
    throw new RegistryError('invalid', 'conaninfo.txt is not UTF-8', { cause, code: 'invalid_conaninfo' })
  }
}

/** The binary as the client reads it in a search. */
export function readBinary(meta: string): JsonObject {
  const content = textIn(meta, 'content')
  return content === undefined ? {} : { content }
}

export function writeTime(time: string): string {
  return JSON.stringify({ time })
}

export function readTime(meta: string): string | undefined {
  return textIn(meta, 'time')
}

function textIn(meta: string, field: string): string | undefined {
  const entry = parseJson(meta, 'A stored entry')
  const value = isObject(entry) ? entry[field] : undefined
  return typeof value === 'string' ? value : undefined
}
