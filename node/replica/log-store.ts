/**
 * The log as a node stores it: the entries that it received, in order, and the checkpoints that they were verified against. Peers that were
 * away get their missing tail from here.
 *
 *     log\0<number, 16 hex digits>   ->  u8 1 | u32 CRC-32 of key and rest | 16 bytes salt | body
 *                                        u8 2 | u32 CRC-32 of key and rest | 32 bytes leaf hash
 *                                        or, as earlier versions wrote it, 8 hex digits CRC | {"salt","body"} or {"leaf"}, base64
 *     note\0<number, 16 hex digits>  ->  CRC | "<signed note>"
 */
import { crc32 } from 'node:zlib'
import { bytesOf, type LogItem, leafOf, SALT_BYTES } from '../../protocol/contract/log/entry.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Database, DatabaseOperation } from '../disk/disk.js'
import { isDamage } from './database.js'
import { seal, unseal } from './level-rows.js'

export interface Tail {
  items: LogItem[]
  note: string
}

/** The length of a checkpoint, and its signed note. */
export interface StoredNote {
  number: number
  note: string
}

const ENTRY = 1
const HIDDEN = 2
const HEADER = Buffer.alloc(5)
/** One entry can have 16 MiB, so what is read into memory ends early once it has this size. */
const READ_BYTES = 8 * 1024 * 1024

export class LogStore {
  readonly #db: Database

  constructor(db: Database) {
    this.#db = db
  }

  operations(items: readonly LogItem[], notes: readonly StoredNote[]): DatabaseOperation[] {
    return [
      ...items.map(stored),
      ...notes.map(({ number, note }): DatabaseOperation => {
        const key = noteKey(number)
        return { type: 'put', key, value: seal(key, JSON.stringify(note)) }
      }),
    ]
  }

  /** Entries (after, end] in order, up to the first one that is damaged or lost. */
  async *items(after: number, end: number): AsyncGenerator<{ item: LogItem }, void, undefined> {
    let number = after
    for await (const item of this.intact(after, end)) {
      if (item.number !== ++number) return
      yield { item }
    }
  }

  /** Entries (after, end], undefined for each that is damaged or lost. If they are large, only the first ones. */
  async held(after: number, end: number): Promise<(LogItem | undefined)[]> {
    const found = Array.from({ length: end - after }, (): LogItem | undefined => undefined)
    let bytes = 0
    for await (const item of this.intact(after, end)) {
      found[item.number - after - 1] = item
      bytes += bytesOf(item)
      if (bytes >= READ_BYTES) return found.slice(0, item.number - after)
    }
    return found
  }

  /** The intact entries, as far as LevelDB can be read. */
  async *intact(after: number, end: number): AsyncGenerator<LogItem, void, undefined> {
    try {
      for await (const [key, bytes] of this.#iterate(after, end)) {
        const item = decode(key, bytes)
        if (item) yield item
      }
    } catch (error) {
      if (!isDamage(error)) throw error
    }
  }

  /** The stored entries, undecoded. The range has room after its last key, which makes it cheaper to end (level-entries.ts). */
  #iterate(after: number, end = Number.MAX_SAFE_INTEGER): AsyncIterable<[string, Uint8Array]> {
    return this.#db.bytes({ gt: logKey(after), lt: `${logKey(end)}\u0001` })
  }

  #read(key: string): Promise<Uint8Array | undefined> {
    return this.#db.getBytes(key)
  }

  /** The last checkpoint in (after, end]. */
  async lastNote(after: number, end: number): Promise<string | undefined> {
    for await (const [key, text] of this.#db.iterator({
      gt: noteKey(after),
      lte: noteKey(end),
      reverse: true,
      limit: 1,
    }))
      return readNote(key, text)?.note
    return undefined
  }

  /** Replaces entries by others with the same leaf hash, which may add or omit the body. Throws `corrupt` for any other entry. */
  async exchange(items: LogItem[]): Promise<void> {
    const operations: DatabaseOperation[] = []
    for (const item of items) {
      const held = await this.entry(item.number)
      if (!held || Buffer.compare(leafOf(held), leafOf(item)) !== 0)
        throw new RegistryError('corrupt', `Entry ${item.number} of the log is not the one that is held`)
      operations.push(stored(item))
    }
    await this.#db.batch(operations)
  }

  /**
   * Entries after a number, up to a checkpoint that this node verified. If they are large, the result ends at an earlier checkpoint.
   * Returns undefined if there is nothing newer or an entry is damaged.
   */
  async tail(after: number, limit: number): Promise<Tail | undefined> {
    try {
      return await this.#tail(after, limit)
    } catch (error) {
      if (isDamage(error)) return undefined
      throw error
    }
  }

  async entry(number: number): Promise<LogItem | undefined> {
    const key = logKey(number)
    const bytes = await this.#read(key)
    return bytes && decode(key, bytes)
  }

  async note(number: number): Promise<string | undefined> {
    const key = noteKey(number)
    const text = await this.#db.get(key)
    return text === undefined ? undefined : readNote(key, text)?.note
  }

  /** Packed leaf hashes of entries (after, end]. Throws `unavailable` if one is missing or damaged. */
  async leaves(after: number, end: number): Promise<Uint8Array> {
    const leaves: Uint8Array[] = []
    for await (const [key, bytes] of this.#iterate(after, end)) {
      const item = decode(key, bytes)
      if (item?.number === after + leaves.length + 1) leaves.push(leafOf(item))
    }
    if (leaves.length === end - after) return Buffer.concat(leaves)
    const sentence = 'This node has not fetched all of the log yet, or an entry is damaged here; ask another node'
    throw new RegistryError('unavailable', sentence, { retryAfter: 60 })
  }

  /** Everything stored beyond a number, and the operations that delete it. Damaged entries are missing from `items`. */
  async beyond(number: number): Promise<{ items: LogItem[]; notes: string[]; operations: DatabaseOperation[] }> {
    const items: LogItem[] = []
    const notes: string[] = []
    const operations: DatabaseOperation[] = []
    for await (const [key, bytes] of this.#iterate(number)) {
      const item = decode(key, bytes)
      if (item) items.push(item)
      operations.push({ type: 'del', key })
    }
    for await (const [key, text] of this.#db.iterator({ gt: noteKey(number), lt: 'note\u0001' })) {
      const noted = readNote(key, text)
      if (noted) notes.push(noted.note)
      operations.push({ type: 'del', key })
    }
    return { items, notes, operations }
  }

  /** Deletes the entries and checkpoints beyond a number, without holding them in memory. This is not atomic. */
  async truncate(number: number): Promise<void> {
    await this.#db.clear({ gt: noteKey(number), lt: 'note\u0001' })
    await this.#db.clear({ gt: logKey(number), lt: 'log\u0001' })
  }

  async #tail(after: number, limit: number): Promise<Tail | undefined> {
    const end = await this.checkpoint(after, limit)
    if (!end) return undefined
    const items: LogItem[] = []
    let size = 0
    for await (const [key, bytes] of this.#iterate(after, end.number)) {
      const item = decode(key, bytes)
      if (item?.number !== after + items.length + 1) return undefined
      items.push(item)
      size += bytes.length
      const note = item.number === end.number ? end.note : size >= READ_BYTES && (await this.note(item.number))
      if (note) return { items, note }
    }
    return undefined
  }

  /** The last checkpoint within the limit, or the first one beyond it. */
  async checkpoint(after: number, limit: number): Promise<StoredNote | undefined> {
    const within = { gt: noteKey(after), lte: noteKey(after + limit), reverse: true, limit: 1 }
    for await (const [key, text] of this.#db.iterator(within)) return readNote(key, text)
    for await (const [key, text] of this.#db.iterator({ gt: noteKey(after + limit), lt: 'note\u0001', limit: 1 }))
      return readNote(key, text)
    return undefined
  }
}

function readNote(key: string, text: string): StoredNote | undefined {
  const json = unseal(key, text)
  return json === undefined ? undefined : { number: Number.parseInt(key.slice(5), 16), note: String(JSON.parse(json)) }
}

function stored(item: LogItem): DatabaseOperation {
  const key = logKey(item.number)
  const rest = 'leaf' in item ? [item.leaf] : [item.salt, item.body]
  const value = Buffer.concat([HEADER, ...rest])
  value.writeUInt8('leaf' in item ? HIDDEN : ENTRY)
  value.writeUInt32BE(crc32(value.subarray(HEADER.length), crc32(key)), 1)
  return { type: 'put', key, value }
}

/** Returns undefined for a damaged entry. */
function decode(key: string, value: Uint8Array): LogItem | undefined {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length)
  const number = Number.parseInt(key.slice(4), 16)
  const [form = 0] = bytes
  if (form !== ENTRY && form !== HIDDEN) return decodeText(key, number, bytes.toString('utf8'))
  const rest = bytes.subarray(HEADER.length)
  if (bytes.length < HEADER.length || bytes.readUInt32BE(1) !== crc32(rest, crc32(key))) return undefined
  return form === HIDDEN
    ? { number, leaf: rest }
    : { number, salt: rest.subarray(0, SALT_BYTES), body: rest.subarray(SALT_BYTES) }
}

/** Decodes the format of earlier versions. */
function decodeText(key: string, number: number, text: string): LogItem | undefined {
  const json = unseal(key, text)
  if (json === undefined) return undefined
  const { leaf, salt = '', body = '' } = JSON.parse(json) as { salt?: string; body?: string; leaf?: string }
  if (leaf !== undefined) return { number, leaf: Buffer.from(leaf, 'base64') }
  return { number, salt: Buffer.from(salt, 'base64'), body: Buffer.from(body, 'base64') }
}

function logKey(number: number): string {
  return `log\0${number.toString(16).padStart(16, '0')}`
}

function noteKey(number: number): string {
  return `note\0${number.toString(16).padStart(16, '0')}`
}
