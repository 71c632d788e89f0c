/**
 * Parses a tar header block, and the extended headers that may precede it (POSIX.1-2001 pax, GNU long names). Anything that two readers
 * could interpret differently is refused: base-256 numbers, sparse files, conflicting names.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'

export const BLOCK = 512
const OWNER_EXECUTES = 0o100

export interface Header {
  name: string
  target: string
  size: number
  /** The type flag. Older notations for an ordinary file are converted to '0'. */
  type: string
  /** Seconds since 1970; 0 if the header does not tell. */
  modified: number
  isExecutable: boolean
}

/** Fields that extended headers set for the entry after them. */
export interface Extension {
  path?: string
  linkpath?: string
  size?: number
}

export function isZero(block: Uint8Array): boolean {
  for (let at = 0; at < block.length; at++) if (block[at] !== 0) return false
  return true
}

/** Throws `invalid`. */
export function parseHeader(block: Buffer): Header {
  if (octal(block, 148, 8, 'checksum') !== checksum(block)) throw brokenArchive('has a header with a wrong checksum')
  const type = String.fromCharCode(block[156] ?? 0)
  const name = text(block, 0, 100)
  const isPosix = block.toString('latin1', 257, 263) === 'ustar\0'
  const prefix = isPosix && block[345] !== 0 ? upToNul(block.subarray(345, 500)) : ''
  return {
    name: prefix === '' ? name : `${prefix}/${name}`,
    // Only links have a target. abuild keeps the checksum of an ordinary file in this field.
    target: '12'.includes(type) ? text(block, 157, 100) : '',
    size: octal(block, 124, 12, 'size'),
    type: type === '\0' || type === '7' ? '0' : type,
    modified: lenientOctal(block, 136, 12),
    isExecutable: (lenientOctal(block, 100, 8) & OWNER_EXECUTES) !== 0,
  }
}

/**
 * Parses the records of a pax header: "25 path=some/long/name\n", where the number is the length of the whole record. Throws `invalid`.
 */
export function parsePax(records: Buffer): Extension {
  const extension: Extension = {}
  for (let at = 0; at < records.length;) {
    const space = records.indexOf(0x20, at)
    const length = space < 0 ? 0 : decimal(records.toString('latin1', at, space))
    const end = at + length
    if (length === 0 || end > records.length || records[end - 1] !== 0x0a)
      throw brokenArchive('has a broken pax header')
    assignRecord(extension, records.toString('utf8', space + 1, end - 1))
    at = end
  }
  return extension
}

/** A GNU long name ends with a NUL byte. */
export function parseLongName(content: Buffer): string {
  return upToNul(content)
}

export function brokenArchive(how: string, cause?: unknown): RegistryError {
  return new RegistryError('invalid', `The archive ${how}`, { code: 'invalid_archive', cause })
}

function assignRecord(extension: Extension, record: string): void {
  const equals = record.indexOf('=')
  if (equals <= 0) throw brokenArchive('has a broken pax header')
  const key = record.slice(0, equals)
  const value = record.slice(equals + 1)
  if (key.startsWith('GNU.sparse')) throw brokenArchive('holds a sparse file')
  if (key === 'path') extension.path = value
  else if (key === 'linkpath') extension.linkpath = value
  else if (key === 'size') extension.size = size(value)
}

function size(value: string): number {
  const bytes = decimal(value)
  if (!Number.isSafeInteger(bytes)) throw brokenArchive('has an entry of an impossible size')
  return bytes
}

function decimal(value: string): number {
  if (!/^\d{1,19}$/.test(value)) throw brokenArchive('has a broken pax header')
  return Number(value)
}

/** Refuses a name that continues after a NUL byte, because some readers would use only its first part. */
function text(block: Buffer, from: number, length: number): string {
  let end = from
  while (end < from + length && block[end] !== 0) end++
  for (let at = end; at < from + length; at++)
    if (block[at] !== 0) throw brokenArchive('has an entry whose name holds NUL')
  return end === from ? '' : block.toString('utf8', from, end)
}

function upToNul(field: Buffer): string {
  const nul = field.indexOf(0)
  return field.toString('utf8', 0, nul < 0 ? field.length : nul)
}

function octal(block: Buffer, from: number, length: number, what: string): number {
  const digits = block.toString('latin1', from, from + length).replace(/^ +|[ \0]+$/g, '')
  if (digits === '') return 0
  if (!/^[0-7]{1,12}$/.test(digits)) throw brokenArchive(`has a header whose ${what} is not an octal number`)
  return Number.parseInt(digits, 8)
}

/** Returns 0 for a field that is no octal number. For fields that cannot mislead anybody. */
function lenientOctal(block: Buffer, from: number, length: number): number {
  return Number.parseInt(/^ *([0-7]{1,12})[ \0]*$/.exec(block.toString('latin1', from, from + length))?.[1] ?? '0', 8)
}

/** The sum of all header bytes, with the checksum field itself counted as spaces. */
export function checksum(block: Buffer): number {
  let sum = 8 * 0x20
  for (let i = 0; i < 148; i++) sum += block[i] ?? 0
  for (let i = 156; i < BLOCK; i++) sum += block[i] ?? 0
  return sum
}
