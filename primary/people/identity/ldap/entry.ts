/**
 * Reads attribute values from a directory entry. There may be any number of values in any order, attribute names are
 * case-insensitive, and values may be binary.
 */
import type { Entry } from 'ldapts'
import { RegistryError } from '../../../../protocol/runtime/errors.js'

const GUID_BYTES = 16

/** Text values only, sorted, since directories keep no order. */
export function textsOf(entry: Entry, attribute: string): string[] {
  return valuesOf(entry, attribute)
    .filter((value) => typeof value === 'string' && value !== '' && !/\p{Cc}/u.test(value))
    .sort() as string[]
}

/** Values of an attribute that the connection returns as bytes. */
export function bytesOf(entry: Entry, attribute: string): Buffer[] {
  return valuesOf(entry, attribute).filter((value) => Buffer.isBuffer(value))
}

/** Throws `invalid` unless the entry has exactly one id that can be written as text. */
export function idOf(entry: Entry, attribute: string): string {
  const [value, ...others] = valuesOf(entry, attribute)
  if (value === undefined || value.length === 0) throw unusable(`${entry.dn} has no ${attribute}`)
  if (others.length > 0) throw unusable(`${entry.dn} has several values of ${attribute}`)
  if (typeof value === 'string') return value
  if (isGuid(attribute) && value.length === GUID_BYTES) return guidOf(value)
  throw unusable(`The ${attribute} of ${entry.dn} is no text`)
}

/** Converts an id back to its value in the directory. */
export function idValue(id: string, attribute: string): string | Buffer {
  return isGuid(attribute) ? guidBytes(id) : id
}

/** The directory's own spelling: the library returns binary values only for attributes requested under that name. */
export function idAttribute(attribute: string): string {
  return isGuid(attribute) ? 'objectGUID' : attribute
}

function isGuid(attribute: string): boolean {
  return attribute.toLowerCase() === 'objectguid'
}

function valuesOf(entry: Entry, attribute: string): (string | Buffer)[] {
  const name = Object.keys(entry).find((key) => key.toLowerCase() === attribute.toLowerCase())
  return name === undefined || name === 'dn' ? [] : [entry[name] ?? []].flat()
}

/** Formats a GUID (MS-DTYP, section 2.3.4.2), whose first three groups are little-endian. */
function guidOf(bytes: Buffer): string {
  const hex = swapped(bytes).toString('hex')
  return [[0, 8], [8, 12], [12, 16], [16, 20], [20]].map(([from, to]) => hex.slice(from, to)).join('-')
}

function guidBytes(guid: string): Buffer {
  return swapped(Buffer.from(guid.replaceAll('-', ''), 'hex'))
}

function swapped(bytes: Buffer): Buffer {
  const part = (from: number, to: number) => Buffer.from(bytes.subarray(from, to)).reverse()
  return Buffer.concat([part(0, 4), part(4, 6), part(6, 8), bytes.subarray(8)])
}

function unusable(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'id_unusable' })
}
