/**
 * The entries of a machine that still count. Every entry is compared with the present records whenever it is used, so a removal or the end of
 * a node's membership takes effect with the change itself. Entries from other machines must also have a valid signature.
 */

import { createHash, type KeyObject } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { type BuildCacheRecord, isRemovedFrom, PRIMARY_MACHINE } from '../../contract/records/build-cache.js'
import { isSigned, signText } from '../../contract/trust/signed.js'
import {
  decodeEntries,
  ENTRY_CONTEXT,
  type EntryHead,
  type EntryPlace,
  encodeSignedHead,
  type JournalPage,
  MOST_NAMED,
  PROTECTED_SPACE,
  type TravellingEntry,
} from '../../contract/wire/cache-entries.js'
import { hashed } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'
import type { CacheStore, StoredEntry } from '../../stores/build-cache/store.js'
import type { Metadata } from '../../stores/metadata/metadata.js'

export interface CacheMachine {
  /** The id of this node, or `PRIMARY_MACHINE`. */
  id: string
  key: () => KeyObject
  /** The keys with which the primary may sign at present. */
  primaryKeys: () => readonly Uint8Array[]
}

/** A page of the journal names about this many bytes at most, so that little is repeated after a broken connection. */
const PAGE_BYTES = 32 * 1024 * 1024

export class CacheEntries {
  readonly store: CacheStore
  readonly machine: CacheMachine
  readonly #metadata: Pick<Metadata, 'access' | 'head'>

  constructor(store: CacheStore, metadata: Pick<Metadata, 'access' | 'head'>, machine: CacheMachine) {
    this.store = store
    this.#metadata = metadata
    this.machine = machine
  }

  get epoch(): number {
    return this.#metadata.head.epoch
  }

  async find(cache: string, place: EntryPlace): Promise<StoredEntry | undefined> {
    const entry = await this.store.find(cache, place)
    return !entry || this.#counts(entry.head) ? entry : void entry.remove()
  }

  /** Whether other machines accept protected entries from the one with this id. */
  isFiller({ fillers }: BuildCacheRecord, machine = this.machine.id): boolean {
    return machine === PRIMARY_MACHINE || fillers.includes(machine)
  }

  /** Whether a machine accepts the entry from another one, if it is signed. The nodes of jobs are not believed: their job may be anybody's. */
  isShared(head: EntryHead): boolean {
    const { node } = head.writer
    const cache = this.#cacheOf(head)
    if (!cache) return false
    const record = this.#metadata.access('node', node)
    const isMember = node === PRIMARY_MACHINE || (record !== undefined && !record.revoked && !record.ephemeral)
    return isMember && (head.space !== PROTECTED_SPACE || this.isFiller(cache, node))
  }

  /** Whether this machine lacks an entry that it would accept. */
  async wants(head: EntryHead): Promise<boolean> {
    if (!this.isShared(head) || !this.store.hasRoomFor(head.size)) return false
    const held = await this.find(head.cache, head)
    return !held || (held.head.digest !== head.digest && (head.revision ?? 0) > (held.head.revision ?? 0))
  }

  /** The shared entries of the protected space from one position up to another. */
  async journal(
    cache: string,
    from: number,
    before: number,
    isListed?: (head: EntryHead) => boolean,
  ): Promise<JournalPage> {
    const heads: EntryHead[] = []
    let bytes = 0
    for await (const [position, { head }] of this.store.before(this.store.shelves.of(cache, true), before)) {
      if (position < from) break
      if (!this.isShared(head) || isListed?.(head) === false) continue
      bytes += head.size
      if (heads.push(head) === MOST_NAMED || bytes >= PAGE_BYTES) return { heads, before: position }
    }
    return { heads, before: from }
  }

  /** A stream of the shared entries in these places. A chunk is valid only until the next one is requested. */
  async *send(cache: string, places: readonly EntryPlace[]): AsyncGenerator<Uint8Array, void> {
    for (const place of places) {
      const entry = await this.find(cache, place)
      const body = entry && this.isShared(entry.head) ? await entry.open() : undefined
      if (!entry || !body) continue
      const { text, signature } = entry.signed
      yield encodeSignedHead(signature === '' ? signText(ENTRY_CONTEXT, text, this.machine.key()) : entry.signed)
      if (!(body instanceof Uint8Array)) yield* body
      else if (body.length > 0) yield body
    }
  }

  /** Keeps those entries of a stream that are expected and count here. Throws `corrupt` for one with other bytes than its head names. */
  async receive(stream: AsyncIterable<Uint8Array>, isExpected: (head: EntryHead) => boolean): Promise<void> {
    for await (const entry of decodeEntries(stream)) {
      const { head, signed, body } = entry
      if (!isExpected(head) || !(await this.wants(head)) || !this.#isAuthentic(entry)) {
        for await (const _ of body);
        continue
      }
      const headOf = (_: number, digest: string) => {
        if (digest === head.digest) return signed
        throw wrongBytes()
      }
      await this.store.put({ ...head, body, headOf, replaces: head.revision !== undefined })
    }
  }

  /**
   * The bytes of the entry with this head, from a stream that another machine sends, without keeping them. The last chunk is withheld unless
   * all are right. Throws `corrupt`.
   */
  async *passOn(stream: AsyncIterable<Uint8Array>, expected: EntryHead): AsyncGenerator<Uint8Array, void> {
    for await (const entry of decodeEntries(stream)) {
      if (!isDeepStrictEqual(entry.head, expected) || !this.#isAuthentic(entry)) break
      const digest = createHash('sha256')
      let left = expected.size
      for await (const chunk of hashed(entry.body, digest)) {
        left -= chunk.length
        if (left === 0 && digest.digest('hex') !== expected.digest) throw wrongBytes()
        yield chunk
      }
      return
    }
    throw wrongBytes()
  }

  /** Frees the room of the entries that count no longer. */
  async sweep(cache: string, signal: AbortSignal): Promise<void> {
    for (const isProtected of [true, false])
      for await (const [, entry] of this.store.before(this.store.shelves.of(cache, isProtected), Infinity)) {
        signal.throwIfAborted()
        if (!this.#counts(entry.head)) entry.remove()
      }
  }

  /** A machine's own clients also get the protected entries that it has accepted without being a filler. They trust that machine anyway. */
  #counts(head: EntryHead): boolean {
    return head.writer.node === this.machine.id ? this.#cacheOf(head) !== undefined : this.isShared(head)
  }

  /** undefined: the entry has been removed from its cache, or with it. */
  #cacheOf(head: EntryHead): BuildCacheRecord | undefined {
    const cache = this.#metadata.access('buildCache', head.cache)
    return cache && head.epoch === this.epoch && !isRemovedFrom(cache, head.writer, head.after) ? cache : undefined
  }

  #isAuthentic({ head, signed }: TravellingEntry): boolean {
    const { node } = head.writer
    const own = this.#metadata.access('node', node)?.publicKey
    const keys = node === PRIMARY_MACHINE ? this.machine.primaryKeys() : own ? [Buffer.from(own, 'base64url')] : []
    return keys.some((key) => isSigned(ENTRY_CONTEXT, signed, key))
  }
}

function wrongBytes(): RegistryError {
  return new RegistryError('corrupt', 'Another machine has sent wrong bytes for an entry of a build cache')
}
