/**
 * Shares the entries of build caches within a site. A node asks its neighbours about what it lacks, and keeps a copy of what it gets. It asks
 * nobody beyond its site, so a miss never waits for the line.
 */

import type { NodeCertificate } from '../../protocol/contract/trust/certificate.js'
import {
  type EntryHead,
  type EntryPlace,
  type EntryQuestion,
  entryQuestionSchema,
} from '../../protocol/contract/wire/cache-entries.js'
import { validate } from '../../protocol/http/body.js'
import type { CacheEntries } from '../../protocol/registry/build-cache/entries.js'
import type { CacheNeighbours, NearEntry } from '../../protocol/registry/build-cache/visit.js'
import { copiedChunks } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { hash32 } from '../../protocol/runtime/hash32.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { BandwidthLimits } from '../mesh/bandwidth-limits.js'
import type { ConnectedPeer, Mesh } from '../mesh/mesh.js'
import { FETCH_REQUEST, FIND_REQUEST, type FoundEntries, Neighbour } from './neighbour.js'
import { paced } from './paced.js'

export interface CacheSiteParts {
  mesh: Pick<Mesh, 'self' | 'members' | 'near' | 'isRelayed' | 'request' | 'handle' | 'onLeave'>
  limits: BandwidthLimits
  entries: () => Promise<CacheEntries>
  /** Whether the node with this certificate may hold the cache. */
  mayHold: (certificate: NodeCertificate, cache: string) => boolean
  isFiller: (certificate: NodeCertificate, cache: string) => boolean
  /** Whether this node may pass the cache's entries on at the moment. */
  mayShare: (cache: string) => boolean
  use: { note(cache: string): void; follows(cache: string): boolean }
  ending: AbortSignal
}

/** In a larger site, all nodes ask the same ones, beginning with the fillers. */
const MOST_ASKED = 16
const FETCHES_AT_ONCE = 32

export class CacheSite implements CacheNeighbours {
  readonly #parts: CacheSiteParts
  readonly #neighbours = new Map<string, Neighbour>()
  readonly #fetching = new Map<string, Promise<void>>()
  readonly #fetches = new ParallelQueue(FETCHES_AT_ONCE)

  constructor(parts: CacheSiteParts) {
    this.#parts = parts
    parts.mesh.handle(FIND_REQUEST, (from, payload) => this.#answerFind(from, payload))
    parts.mesh.handle(FETCH_REQUEST, (from, payload, signal) => this.#answerFetch(from, payload, signal))
    parts.mesh.onLeave(({ peer }) => this.#neighbours.delete(peer))
  }

  noteUse(cache: string): void {
    this.#parts.use.note(cache)
  }

  async find(cache: string, places: readonly EntryPlace[]): Promise<NearEntry | undefined> {
    const neighbours = this.#around(cache)
    if (neighbours.length === 0) return undefined
    const entries = await this.#parts.entries()
    return new Promise((resolve) => {
      const asked = neighbours.map(async (neighbour) => {
        const heads = await neighbour.find({ cache, places: [...places], isUse: true })
        const head = heads.find((one) => one && entries.isShared(one))
        if (!head) return
        const stream = () => entries.passOn(this.#download(neighbour, head), head)
        resolve({ head, stream, copy: () => this.#copy(entries, neighbour, head) })
      })
      void Promise.all(asked).then(() => resolve(undefined))
    })
  }

  /**
   * The entries among `heads` that this node should bring into its site. No neighbour has them, and of all nodes that follow the cache, this one
   * comes first by a hash of their names.
   */
  async ownShare(cache: string, heads: readonly EntryHead[]): Promise<EntryHead[]> {
    const neighbours = heads.length === 0 ? [] : this.#around(cache)
    const held = await Promise.all(neighbours.map((one) => one.find({ cache, places: [...heads] })))
    const rank = (peer: string, { name }: EntryHead) => hash32(`${peer} ${name}`)
    const followers = neighbours.filter(({ follows }) => follows.has(cache))
    return heads.filter(
      (head, at) =>
        held.every((theirs) => theirs[at]?.digest !== head.digest) &&
        followers.every(({ peer }) => rank(peer, head) <= rank(this.#parts.mesh.self, head)),
    )
  }

  /** Temporary nodes are not asked, because nobody accepts their entries. */
  #around(cache: string): Neighbour[] {
    const { mesh, mayHold, isFiller, ending } = this.#parts
    const isAsked = ({ peer, certificate }: ConnectedPeer) =>
      certificate.key === undefined && mesh.near(peer) && !mesh.isRelayed(peer) && mayHold(certificate, cache)
    const order = ({ peer, certificate }: ConnectedPeer) => `${isFiller(certificate, cache) ? 0 : 1}${peer}`
    const asked = mesh.members().filter(isAsked)
    if (asked.length > MOST_ASKED) asked.sort((a, b) => (order(a) < order(b) ? -1 : 1)).length = MOST_ASKED
    return asked.map(({ peer }) => {
      const neighbour = this.#neighbours.get(peer) ?? new Neighbour(peer, mesh, ending)
      this.#neighbours.set(peer, neighbour)
      return neighbour
    })
  }

  #download(neighbour: Neighbour, head: EntryHead): AsyncIterable<Uint8Array> {
    const { limits, ending } = this.#parts
    return paced(neighbour.fetch(head), (bytes) => limits.download(neighbour.peer, bytes, ending))
  }

  /** An entry that does not arrive is a miss. */
  #copy(entries: CacheEntries, neighbour: Neighbour, head: EntryHead): Promise<void> {
    const id = ({ cache, space, name }: EntryHead) => `${cache} ${space} ${name}`
    const copy = () => entries.receive(this.#download(neighbour, head), (sent) => id(sent) === id(head))
    const fetching =
      this.#fetching.get(id(head)) ??
      this.#fetches
        .run(copy)
        .catch(() => undefined)
        .finally(() => this.#fetching.delete(id(head)))
    this.#fetching.set(id(head), fetching)
    return fetching
  }

  async *#answerFind(from: ConnectedPeer, payload: Buffer): AsyncGenerator<Uint8Array, void> {
    const { cache, places, isUse } = this.#questionOf(from, payload)
    const entries = await this.#parts.entries()
    if (isUse) this.noteUse(cache)
    const heads: FoundEntries['heads'] = []
    for (const place of places) {
      const entry = await entries.find(cache, place)
      if (isUse) entry?.touch()
      heads.push(entry && entries.isShared(entry.head) ? entry.head : null)
    }
    yield Buffer.from(JSON.stringify({ heads, follows: this.#parts.use.follows(cache) } satisfies FoundEntries))
  }

  async *#answerFetch(from: ConnectedPeer, payload: Buffer, signal: AbortSignal): AsyncGenerator<Uint8Array, void> {
    const { cache, places } = this.#questionOf(from, payload)
    const stream = copiedChunks((await this.#parts.entries()).send(cache, places))
    yield* paced(stream, (bytes) => this.#parts.limits.upload(from.peer, bytes, signal))
  }

  #questionOf({ certificate }: ConnectedPeer, payload: Buffer): EntryQuestion {
    const { mayHold, mayShare } = this.#parts
    const question = validate(jsonIn(payload), entryQuestionSchema, 'question')
    if (mayShare(question.cache) && mayHold(certificate, question.cache)) return question
    throw new RegistryError('missing', 'There is no such cache')
  }
}
