/**
 * The state at one length of the log, for nodes that would take long to process the log from its beginning. For each repository, and for
 * the fleet itself, a baseline has the rows (records/rows.ts) as one blob, and a part that names this blob and is signed with the log's
 * key. A node receives only the parts of repositories that it may see. All parts with the same number belong together. The fleet's part
 * contains the edge of the log's tree at that length, which proves that the following entries continue the same log. That the rows follow from
 * the log is not proved: a baseline is believed by its signature.
 *
 * A blob contains two lines for each row, its key and its JSON value, in the order of the keys, compressed with raw DEFLATE. Keys contain
 * no control characters except NUL.
 */
import type { KeyObject } from 'node:crypto'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createDeflateRaw, createInflateRaw } from 'node:zlib'
import { z } from 'zod'
import { copiedChunks } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import type { StoredBlob } from '../records/files.js'
import { isSigned, type SignedJson, signed } from '../trust/signed.js'
import { Frontier } from './merkle.js'

export interface BaselinePart {
  fleet: string
  epoch: number
  /** Number of changes that the rows include. */
  number: number
  scope: string
  rows: number
  blob: StoredBlob
  /** Edge of the log's tree, as JSON. Only in the fleet's part. */
  frontier?: unknown
}

/** A row as stored: the text of its key (rows.ts), and its value as JSON. */
export interface BaselineRow {
  key: string
  json: string
}

/** A node replays fewer changes than this within seconds, so it needs no shorter way. */
export const FAR = 10_000
/** Maximum size of all parts together, enough for about ten thousand repositories. */
export const MAX_PARTS_BYTES = 16_777_216

const CONTEXT = 'cairn snapshot\n'
/** Number of characters that are converted to rows at a time. */
const LOT = 262_144
const hex = z.string().regex(/^[0-9a-f]{64}$/)
const natural = z.int().nonnegative()
const partShape = z.object({
  fleet: z.string(),
  epoch: natural,
  number: natural,
  scope: z.string(),
  rows: natural,
  blob: z.object({ digest: hex, size: natural, root: hex, hashes: z.object({}) }),
  frontier: z.unknown().optional(),
})
const signedShape = z.array(z.object({ text: z.string(), signature: z.string().max(128) }))

export function signPart(part: BaselinePart, key: KeyObject): SignedJson {
  return signed(CONTEXT, part, key)
}

/** `keys`: keys of the log, 32 raw bytes each. Throws `corrupt` unless one of them signed the part for this fleet. */
export function openPart(signedPart: SignedJson, fleet: string, keys: readonly Uint8Array[]): BaselinePart {
  const part = partShape.safeParse(jsonIn(Buffer.from(signedPart.text)))
  if (part.data?.fleet === fleet && keys.some((key) => isSigned(CONTEXT, signedPart, key)))
    return part.data as unknown as BaselinePart
  throw new RegistryError('corrupt', 'This part of a baseline is not signed by the primary')
}

export function encodeParts(parts: readonly SignedJson[]): Buffer {
  return Buffer.from(JSON.stringify(parts))
}

/** Throws `invalid`. */
export function decodeParts(bytes: Uint8Array): SignedJson[] {
  const parts = signedShape.safeParse(jsonIn(bytes))
  if (parts.success) return parts.data
  throw new RegistryError('invalid', 'These are no parts of a baseline', { code: 'malformed_message' })
}

/** Throws `corrupt`. */
export function frontierOf({ number, frontier }: BaselinePart): Frontier {
  const edge = Frontier.fromJSON(frontier)
  if (edge.size === number) return edge
  throw new RegistryError('corrupt', 'A baseline tells the edge of another log')
}

export async function* encodeRows(rows: AsyncIterable<readonly BaselineRow[]>): AsyncGenerator<Uint8Array> {
  const lines = async function* () {
    for await (const some of rows) yield Buffer.from(some.map(({ key, json }) => `${key}\n${json}\n`).join(''))
  }
  yield* through(lines(), createDeflateRaw({ level: 1 }))
}

/** Yields rows in batches. Throws `corrupt` if the data ends within a row. */
export async function* decodeRows(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<BaselineRow[]> {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  let text = ''
  const taken = (): BaselineRow[] => {
    const lines = text.split('\n')
    // The text after the last complete pair of lines waits for the next chunk.
    const whole = Math.floor((lines.length - 1) / 2) * 2
    text = lines.slice(whole).join('\n')
    return Array.from({ length: whole / 2 }, (_, i) => ({ key: lines[2 * i] ?? '', json: lines[2 * i + 1] ?? '' }))
  }
  for await (const chunk of through(copiedChunks(bytes), createInflateRaw({ chunkSize: 262_144 }))) {
    text += decoder.decode(chunk, { stream: true })
    if (text.length >= LOT) yield taken()
  }
  yield taken()
  if (text !== '') throw new RegistryError('corrupt', 'A part of a baseline ends in the middle of a row')
}

async function* through(
  source: AsyncIterable<Uint8Array>,
  transform: ReturnType<typeof createDeflateRaw | typeof createInflateRaw>,
): AsyncGenerator<Uint8Array> {
  const done = pipeline(Readable.from(source, { objectMode: true }), transform)
  // Readers get the error through the stream.
  done.catch(() => undefined)
  yield* transform as AsyncIterable<Buffer>
  await done
}
