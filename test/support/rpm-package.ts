/** Writes small RPM packages, with whatever tags a test needs, and without rpmbuild. */
import { createHash } from 'node:crypto'

export interface RpmDraft {
  name: string
  /** Default: 1.0. */
  version?: string
  /** Default: 1. */
  release?: string
  /** Default: noarch. */
  arch?: string
  epoch?: number
  licence?: string
  summary?: string
  /** Without the tag that names the source package. */
  isWithoutSource?: boolean
  /** Further tags of the main header. */
  tags?: readonly TagDraft[]
  payload?: string
}

/** A list of texts, or one of 32-bit numbers. */
export type TagDraft = readonly [tag: number, values: readonly string[] | readonly number[]]

const [INT32, STRING, STRINGS] = [4, 6, 8]
/** Tags that have one text only. */
const SINGLE = new Set([1000, 1001, 1002, 1014, 1022, 1044, 273])

export function rpmPackage(draft: RpmDraft): Buffer {
  const { version = '1.0', release = '1', arch = 'noarch', payload = 'payload' } = draft
  const main = rpmHeader([
    [1000, [draft.name]],
    [1001, [version]],
    [1002, [release]],
    ...(draft.epoch === undefined ? [] : ([[1003, [draft.epoch]]] as const)),
    [1004, [draft.summary ?? `The package ${draft.name}`]],
    [1005, ['Made by a test']],
    [1014, [draft.licence ?? 'MIT']],
    [1022, [arch]],
    ...(draft.isWithoutSource ? [] : ([[1044, [`${draft.name}-${version}-${release}.src.rpm`]]] as const)),
    // It provides itself, as every package does.
    [1047, [draft.name]],
    [1112, [8]],
    [1113, [`${version}-${release}`]],
    ...(draft.tags ?? []),
    [5092, [sha256(Buffer.from(payload))]],
    [5093, [8]],
  ])
  return assembled(main, payload)
}

/** A package around any bytes that take the place of its main header. */
export function assembled(main: Buffer, payload = ''): Buffer {
  const signature = rpmHeader([
    [273, [sha256(main)]],
    [1000, [main.length + payload.length]],
  ])
  const padding = Buffer.alloc((8 - (signature.length % 8)) % 8)
  return Buffer.concat([LEAD, signature, padding, main, Buffer.from(payload)])
}

export function rpmHeader(tags: readonly TagDraft[]): Buffer {
  const index: Buffer[] = []
  let store = Buffer.alloc(0)
  for (const [tag, values] of tags) {
    const isText = typeof values[0] === 'string'
    // Numbers begin at a multiple of their size.
    if (!isText) store = Buffer.concat([store, Buffer.alloc((4 - (store.length % 4)) % 4)])
    index.push(words(tag, isText ? (SINGLE.has(tag) ? STRING : STRINGS) : INT32, store.length, values.length))
    store = Buffer.concat([store, isText ? Buffer.from(`${values.join('\0')}\0`) : packed(values as readonly number[])])
  }
  return Buffer.concat([Buffer.from('8eade80100000000', 'hex'), words(index.length, store.length), ...index, store])
}

/** Numbers as 32 bits each. */
export function words(...numbers: number[]): Buffer {
  return packed(numbers)
}

function packed(numbers: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * numbers.length)
  for (const [i, number] of numbers.entries()) bytes.writeUInt32BE(number >>> 0, 4 * i)
  return bytes
}

const LEAD = Buffer.concat([
  Buffer.from('edabeedb03000000', 'hex'),
  Buffer.alloc(68),
  Buffer.from('00010005', 'hex'),
  Buffer.alloc(16),
])

function sha256(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/** A file in the payload of a package. The last entry must have the name TRAILER!!!. */
export function cpioEntry(name: string, content: string): string {
  const padded = (text: string) => text.padEnd(Math.ceil(text.length / 4) * 4, '\0')
  const fields = [1, 0o100644, 0, 0, 1, 0, content.length, 0, 0, 0, 0, name.length + 1, 0]
  return padded(`070701${fields.map((one) => one.toString(16).padStart(8, '0')).join('')}${name}\0`) + padded(content)
}
