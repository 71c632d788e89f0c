/** Code that the CycloneDX and SPDX writers share. Both stream their output, so fields that depend on all components come last. */
import { createHash } from 'node:crypto'
import type { PromisedHashes } from '../../../protocol/contract/records/files.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'

const CHUNK_CHARACTERS = 64 * 1024

/** Ends an open JSON object with a field that identifies the document: a UUID that is made from all the text before it. */
export async function* identified(texts: AsyncIterable<string>, field: string): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256')
  let waiting = ''
  for await (const text of texts) {
    if (pace.isDue) await pace.rest()
    hash.update(text)
    waiting += text
    if (waiting.length < CHUNK_CHARACTERS) continue
    yield Buffer.from(waiting)
    waiting = ''
  }
  const uuid = hash.digest('hex').replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-5$3-8$4-$5')
  yield Buffer.from(`${waiting},\n"${field}":"urn:uuid:${uuid}"}\n`)
}

/** A field of an open JSON object, with a line for each item. */
export async function* listField(name: string, items: AsyncIterable<object> | Iterable<object>): AsyncIterable<string> {
  let separator = ''
  yield `,\n"${name}":[`
  for await (const item of items) {
    yield `${separator}\n${JSON.stringify(item)}`
    separator = ','
  }
  yield ']'
}

/** Formats a time in whole seconds, as SPDX demands. The time may be unknown if the upstream did not report it. */
export function timestampOf(at: string): string {
  return new Date(Date.parse(at) || 0).toISOString().replace(/\.\d+Z$/, 'Z')
}

const ALGORITHMS = [
  ['sha256', 'SHA-256', 64],
  ['sha512', 'SHA-512', 128],
  ['sha1', 'SHA-1', 40],
  ['md5', 'MD5', 32],
] as const

export function hashesIn(hashes: PromisedHashes = {}): { algorithm: string; value: string }[] {
  return ALGORITHMS.flatMap(([key, algorithm, digits]) => {
    const value = hashes[key] ?? ''
    return value.length === digits && /^[0-9a-f]+$/.test(value) ? { algorithm, value } : []
  })
}

/** undefined: the text names nobody. */
export function partyIn(text = ''): { name: string; email: string | undefined } | undefined {
  const [email] = /[\w+-]+(?:\.[\w+-]+)*@[a-z\d-]+(?:\.[a-z\d-]+)+/i.exec(text.slice(0, 400)) ?? []
  const name = text
    .slice(0, 400)
    .replace(/<[^>]*>|\([^)]*\)|["()]/g, ' ')
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim()
  return name === '' && email === undefined ? undefined : { name: name || (email ?? ''), email }
}

/** Validators refuse many addresses that browsers open. Those are left out. */
export function plainUrl(url = ''): string | undefined {
  return /^https?:\/\/(?:[a-z\d]+[.-])+[a-z]{2,5}(?::\d+)?(?:\/[\w./~+@:=&?-]*(?:#[\w-]*)?)?$/.test(url)
    ? url
    : undefined
}

/** For fields that are left out of JSON when they have no items. */
export function unlessEmpty<T>(items: readonly T[]): readonly T[] | undefined {
  return items.length === 0 ? undefined : items
}
