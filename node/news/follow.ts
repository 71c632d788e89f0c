/**
 * Keeps the replica at the head of the log. It listens to the primary's feed and gossips what it hears; while the primary is away, it uses
 * the gossip of others, and it fetches missing entries from the primary or any peer. It restarts by itself after any fault. In a region
 * with hubs, only the hubs listen to the primary. The other nodes act as if the primary were away, as long as what they hear is recent.
 */

import { decodeChange, type LogItem, leafOf } from '../../protocol/contract/log/entry.js'
import { decodeFrames, encodeFrame } from '../../protocol/contract/wire/feed.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { pause, type TimerClock, wallClock } from '../../protocol/runtime/clock.js'
import { deadlineBy } from '../../protocol/runtime/deadline.js'
import { type ErrorKind, RegistryError } from '../../protocol/runtime/errors.js'
import { limited, type PrimaryLink, refusal } from '../link/link.js'
import type { BatchResult, Replica } from '../replica/replica.js'
import { catchUp } from './catch-up.js'
import { repairLog } from './log-repair.js'
import type { RangeFetch } from './range-fetch.js'

/** A peer that holds at least the repositories that this node may see. */
export interface LogPeer {
  name: string
  /** The peer is a hub of this node's region, and listens to the primary. */
  isHub: boolean
  /** Yields the peer's newest checkpoint as frames, after the beginnings of epochs; nothing if it has none. */
  note(signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Yields the missing tail of the log as frames. Only older versions need this. */
  tail(after: number, limit: number, signal: AbortSignal): AsyncIterable<Uint8Array>
}

export interface LogFollowerOptions {
  replica: Replica
  link: Pick<PrimaryLink, 'reachable' | 'request' | 'mark'>
  gossip: { publish(bytes: Uint8Array): Promise<void> }
  /** Hubs first. */
  peers: () => LogPeer[]
  /** True if this node is a hub. */
  isHub: boolean
  /** True if a hub of this node's region is connected. */
  hasHub: () => boolean
  ranges: Pick<RangeFetch, 'fetch'>
  /** Continues from a baseline if that is shorter. */
  shorten?: (signal: AbortSignal) => Promise<void>
  /** True if this node may see every repository. A peer that hides entries from it is then not believed. */
  seesAll: () => boolean
  /** True if changes of this scope may be sent to every member. */
  isPublic: (scope: string) => boolean
  /** Receives notices, which the feed carries besides the log. */
  onNotice?: (notice: Record<string, unknown>) => void
  /** Called when the feed names a checkpoint whose entries it has not brought. */
  onGap?: () => void
  /** Called when the primary refuses the feed. */
  onRefused?: () => void
  log: (sentence: string, error?: unknown) => void
  clock?: TimerClock
  random?: () => number
}

const PAGE = 2000
/** The page after this number has no entries, only the newest checkpoint. */
const BEYOND_ANY_LOG = 10 ** 15
const RETRY_MIN_MS = 250
const RETRY_MAX_MS = 5_000
/** The feed sends something every 5 s. */
const SILENCE_MS = 15_000
const GOSSIP_MAX_BYTES = 64 * 1024
const CATCH_UP_MS = 60_000
/** Number of peers that are asked for their newest checkpoint when neither the primary nor a hub has news. */
const ASKED = 3
const NOTE_MS = 5_000
const MAX_NOTE_BYTES = 65_536
/** The primary signs the time this often. Such checkpoints are not gossiped, so the nodes of a region ask for them. */
const SIGNED_EVERY_MS = 15_000
/** At this age, a node has asked one hub for a newer checkpoint in vain. */
const OVERDUE_MS = 25_000
/** An older checkpoint means that news did not get through. */
const YOUNG_MS = 40_000
/**
 * Probability with which a node turns to the primary when its region's hubs are silent. Not all of them should do so at once: those that do
 * inform the others. With 100 nodes and an outage of two minutes, the primary refuses 220 requests instead of 1,700.
 */
const VOLUNTEERS = 1 / 8

export class LogFollower {
  readonly #options: LogFollowerOptions
  readonly #clock: TimerClock
  readonly #random: () => number
  readonly #stop = new AbortController()
  /** Ends the present feed only. */
  #feed = new AbortController()
  #running: Promise<void> | undefined
  #catching: Promise<void> | undefined
  /** True once the primary itself was heard since the start. A node that does not know the time cannot learn it from peers. */
  #heard = false
  #isListening = false
  /** The end of the primary's log at the last heartbeat. */
  #primaryNumber = 0

  constructor(options: LogFollowerOptions) {
    this.#options = options
    this.#clock = options.clock ?? wallClock
    this.#random = options.random ?? Math.random
  }

  start(): void {
    this.#running = this.#run()
  }

  async close(): Promise<void> {
    this.#stop.abort()
    this.#feed.abort()
    await this.#running
    await this.#catching
  }

  /**
   * Handles a message from the mesh, and decides whether it is passed on. Only verified messages are: otherwise this node would be blamed
   * for something that it could not know. `reject` means that the primary cannot have signed it, and no honest peer passes that on.
   */
  async receive(bytes: Uint8Array): Promise<'accept' | 'ignore' | 'reject'> {
    try {
      const { items, note, beginnings } = await readBatch(singleChunk(bytes)).catch(forged)
      // The mesh outlives the follower, and nothing would wait for the writes that a late message causes.
      if (this.#stop.signal.aborted) return 'ignore'
      // Omitted entries do not show whether this node may see them, so it asks a source that knows.
      const taken = items.every((item) => 'body' in item) ? items : []
      const verdict = await this.#options.replica.receive(taken, note, false, beginnings)
      if (verdict === 'behind') this.catchUp()
      // Entries after a gap cannot be verified, but their checkpoint can, and the rest of the region has no feed to learn of it.
      if (verdict === 'behind' && taken.length > 0 && this.#options.hasHub()) await this.#publish([], note)
      return verdict === 'applied' || (verdict === 'behind' && taken.length === 0) ? 'accept' : 'ignore'
    } catch (error) {
      if (error instanceof RegistryError && error.code === 'epoch_ended') return 'ignore'
      this.#options.log('A gossip message was refused', error)
      return error instanceof RegistryError && error.code === 'corrupt' ? 'reject' : 'ignore'
    }
  }

  /** Replaces the feed at once, because its connection may have died unnoticed. */
  listenAnew(): void {
    this.#feed.abort()
  }

  /** Fetches missing entries. Runs only once at a time. */
  catchUp(): void {
    this.#runAlone(() => this.#catchUp())
  }

  /**
   * Takes the end of the primary's log from the reply to a heartbeat. If the hubs have not told of it by the next heartbeat, the node asks
   * the primary. So a revocation does not wait until a silent hub has been given up.
   */
  primaryIsAt(number: number): void {
    const { replica, hasHub } = this.#options
    const isUntold = replica.current && replica.head.number < this.#primaryNumber
    this.#primaryNumber = number
    if (isUntold && hasHub() && !replica.contradiction && !replica.refusal) this.#runAlone(() => this.#fetchTail())
  }

  /** Asks the primary for its newest checkpoint, and begins to fetch what is missing. Throws if the replica does not believe it. */
  async askPrimary(signal: AbortSignal): Promise<void> {
    const { link, replica } = this.#options
    const reply = await link.request('GET', `/fleet/v1/log?after=${BEYOND_ANY_LOG}&limit=1`, { signal })
    if (reply.status !== 200) throw refusal(reply, await limited(reply.body, MAX_NOTE_BYTES))
    const { note, beginnings } = await readBatch(reply.body)
    const verdict = await replica.receive([], note, true, beginnings)
    // An open feed catches up by itself, and a thin line must not carry the entries twice.
    if (verdict === 'behind' && !this.#isListening) this.catchUp()
  }

  #runAlone(fetch: () => Promise<void>): void {
    if (this.#stop.signal.aborted) return
    this.#catching ??= fetch().finally(() => {
      this.#catching = undefined
    })
  }

  /**
   * Called when this node's access has changed. Fetches the whole log again from the primary, which made that decision. Throws if that
   * fails.
   */
  async reloadVisible(outdated: AbortSignal): Promise<void> {
    const { replica, link, ranges } = this.#options
    const signal = AbortSignal.any([outdated, this.#stop.signal])
    // Entries that a baseline made unnecessary are needed for this.
    await repairLog({ replica, ranges, bytesPerSecond: Number.POSITIVE_INFINITY }, signal)
    const end = replica.head.number
    for (let after = 0; after < end;) {
      const reply = await link.request('GET', `/fleet/v1/log?after=${after}&limit=${PAGE}`, { signal })
      if (reply.status !== 200) {
        await reply.body.dump()
        throw new RegistryError('unavailable', `The primary refused its log with ${reply.status}`)
      }
      const { items } = await readBatch(reply.body)
      await replica.exchange(items)
      after = items.at(-1)?.number ?? end
    }
    await replica.reinterpret()
  }

  async #run(): Promise<void> {
    let wait = RETRY_MIN_MS
    while (!this.#stop.signal.aborted) {
      const begun = this.#clock.now()
      this.#feed = new AbortController()
      try {
        this.#isListening = this.#listens
        if (this.#isListening) await this.#listen()
      } catch (error) {
        if (this.#feed.signal.aborted && !this.#stop.signal.aborted) continue
        if (!this.#stop.signal.aborted && this.#options.link.reachable) this.#options.log('The feed ended', error)
        this.#options.link.mark(false)
      }
      this.#isListening = false
      if (this.#clock.now() - begun > RETRY_MAX_MS) wait = RETRY_MIN_MS
      if (!this.#stop.signal.aborted) await this.#askPeers()
      if (!this.#options.replica.current && !this.#options.replica.contradiction) this.catchUp()
      await pause(this.#clock, wait * (0.5 + this.#random()), this.#stop.signal)
      wait = Math.min(wait * 2, RETRY_MAX_MS)
    }
  }

  get #listens(): boolean {
    if (this.#hearsFromHub) return false
    return !this.#heard || !this.#options.hasHub() || this.#random() < VOLUNTEERS
  }

  /** True if other nodes listen to the primary for this one and pass on what it says. */
  get #hearsFromHub(): boolean {
    const { hasHub, replica } = this.#options
    return hasHub() && replica.ageMs < YOUNG_MS
  }

  async #listen(): Promise<void> {
    const path = this.#options.isHub ? '/fleet/v1/feed?hub' : '/fleet/v1/feed'
    const reply = await this.#options.link.request('GET', path, {
      signal: this.#feed.signal,
      idleMs: SILENCE_MS,
    })
    if (reply.status !== 200) {
      this.#options.onRefused?.()
      await reply.body.dump()
      throw new RegistryError('unavailable', `The primary refused the feed with ${reply.status}`)
    }
    let items: LogItem[] = []
    let beginnings: string[] = []
    let heardMs = this.#clock.now()
    for await (const frame of decodeFrames(reply.body)) {
      // After the machine slept, the buffers contain old news, so the node reconnects.
      if (this.#clock.now() - heardMs > 2 * SILENCE_MS)
        throw new RegistryError('unavailable', 'The feed was not read for too long')
      heardMs = this.#clock.now()
      this.#options.link.mark(true)
      if (frame.type === 'item') items.push(frame.item)
      if (frame.type === 'beginning') beginnings.push(frame.note)
      if (frame.type === 'notice') this.#options.onNotice?.(frame.notice)
      if (frame.type !== 'checkpoint') continue
      const batch = { items, note: frame.note, beginnings }
      items = []
      beginnings = []
      await this.#apply(batch)
      if (this.#hearsFromHub) return
    }
  }

  async #apply({ items, note, beginnings }: ReadBatch): Promise<void> {
    const { replica } = this.#options
    // The primary answers, even if nothing that it signs is believed until the operator begins a new epoch.
    if (replica.contradiction && beginnings.length === 0) return
    const verdict = await replica.receive(items, note, true, beginnings)
    this.#heard = true
    if (verdict === 'behind') {
      this.#options.onGap?.()
      const begunMs = this.#clock.now()
      await this.#catchUp()
      await replica.receive([], note, this.#clock.now() - begunMs < SILENCE_MS)
    }
    if (verdict === 'applied') await this.#publish(items, note)
  }

  /** Every node that heard the feed sends identical bytes, so that gossip treats them as one message. */
  async #publish(items: LogItem[], note: string): Promise<void> {
    const { isPublic, gossip, log, replica } = this.#options
    const begun = replica.beginnings.map((beginning) => encodeFrame({ type: 'beginning', note: beginning }))
    const frames = items.map((item) => encodeFrame({ type: 'item', item: outward(item, isPublic) }))
    const size = frames.reduce((sum, frame) => sum + frame.length, 0)
    const checkpoint = Buffer.concat([...begun, encodeFrame({ type: 'checkpoint', note })])
    await gossip
      .publish(size <= GOSSIP_MAX_BYTES ? Buffer.concat([...frames, checkpoint]) : checkpoint)
      .catch((error: unknown) => log('Gossip could not be sent', error))
  }

  /** Asks peers for their newest checkpoint while the primary is silent. */
  async #askPeers(): Promise<void> {
    const { log } = this.#options
    const ask = async (peer: LogPeer): Promise<void> => {
      try {
        await this.#ask(peer)
      } catch (error) {
        log(`The newest checkpoint of peer ${peer.name} was not taken`, error)
      }
    }
    await Promise.all(this.#peersToAsk().map(ask))
  }

  /**
   * Any one peer can tell of a change that gossip has lost. The hubs serve a whole region, so they are spared until a newer time is due.
   * A region's only hub is always asked, because its failure must be noticed soon.
   */
  #peersToAsk(): LogPeer[] {
    const { peers, hasHub, replica } = this.#options
    const ageMs = hasHub() ? replica.ageMs : Number.POSITIVE_INFINITY
    const all = peers()
    const prefersHub = ageMs >= SIGNED_EVERY_MS || all.filter(({ isHub }) => isHub).length === 1
    return all
      .map((peer) => ({ peer, order: this.#random() - Number(peer.isHub && prefersHub) }))
      .sort((one, other) => one.order - other.order)
      .slice(0, ageMs < OVERDUE_MS ? 1 : ASKED)
      .map(({ peer }) => peer)
  }

  async #ask({ note, tail }: LogPeer): Promise<void> {
    try {
      const frames = await collect(note(deadlineBy(this.#clock.after, NOTE_MS, this.#stop.signal)), MAX_NOTE_BYTES)
      if (frames.length > 0) await this.#receive(singleChunk(frames))
    } catch (error) {
      if (!is(error, 'unsupported')) throw error
      await this.#askOlder(tail)
    }
  }

  /** An older peer cannot send its checkpoint alone, but sends the entries after ours, if there are any. */
  async #askOlder(tail: LogPeer['tail']): Promise<void> {
    const { replica, seesAll } = this.#options
    const signal = deadlineBy(this.#clock.after, CATCH_UP_MS, this.#stop.signal)
    try {
      while ((await this.#receive(tail(replica.head.number, PAGE, signal), seesAll())) === 'applied');
    } catch (error) {
      if (!is(error, 'missing')) throw error
    }
  }

  async #catchUp(): Promise<void> {
    const { replica, isHub, log } = this.#options
    // Nothing is fetched that could not be written.
    if (!(await replica.resume())) return
    const before = replica.head.number
    try {
      await this.#options.shorten?.(this.#stop.signal)
      while (!this.#stop.signal.aborted && !replica.current)
        if (!(await catchUp(replica, this.#options.ranges, this.#stop.signal))) break
    } catch (error) {
      if (!this.#stop.signal.aborted) log('The log could not be fetched in parts', error)
    }
    if (!replica.current) await this.#fetchTail()
    // Gossip from others could not be passed on before it was verified, and this hub is the region's only source.
    if (isHub && replica.target && replica.head.number > before) await this.#publish([], replica.target.note)
  }

  /** Fetches the tail of the log as older versions send it. */
  async #fetchTail(): Promise<void> {
    const signal = deadlineBy(this.#clock.after, CATCH_UP_MS, this.#stop.signal)
    while (!signal.aborted) {
      const verdict = await this.#page(signal)
      if (verdict !== 'applied') return
    }
  }

  async #page(signal: AbortSignal): Promise<BatchResult | undefined> {
    const { replica, link, peers, log, seesAll } = this.#options
    const after = replica.head.number
    try {
      const reply = await link.request('GET', `/fleet/v1/log?after=${after}&limit=${PAGE}`, { signal })
      if (reply.status === 200) return await this.#receive(reply.body)
      await reply.body.dump()
    } catch (error) {
      log('The log could not be fetched from the primary', error)
    }
    for (const { name, tail } of peers()) {
      try {
        const verdict = await this.#receive(tail(after, PAGE, signal), seesAll())
        if (verdict === 'applied') return verdict
      } catch (error) {
        log(`The log could not be fetched from peer ${name}`, error)
      }
    }
    return undefined
  }

  async #receive(bytes: AsyncIterable<Uint8Array>, isWhole = false): Promise<BatchResult> {
    const { items, note, beginnings } = await readBatch(bytes)
    if (isWhole && items.some((item) => 'leaf' in item))
      throw new RegistryError('missing', 'Entries are hidden that this node may see')
    return this.#options.replica.receive(items, note, false, beginnings)
  }
}

interface ReadBatch {
  items: LogItem[]
  note: string
  /** Notes that begin epochs. */
  beginnings: string[]
}

async function readBatch(bytes: AsyncIterable<Uint8Array>): Promise<ReadBatch> {
  const items: LogItem[] = []
  const beginnings: string[] = []
  for await (const frame of decodeFrames(bytes)) {
    if (frame.type === 'item') items.push(frame.item)
    if (frame.type === 'beginning') beginnings.push(frame.note)
    if (frame.type === 'checkpoint') return { items, note: frame.note, beginnings }
  }
  throw new RegistryError('invalid', 'A part of the log without a checkpoint')
}

function forged(cause: unknown): never {
  throw new RegistryError('corrupt', 'That is no part of a log', { cause })
}

function outward(item: LogItem, isPublic: (scope: string) => boolean): LogItem {
  if ('leaf' in item) return item
  return isPublic(decodeChange(item.body).scope) ? item : { number: item.number, leaf: leafOf(item) }
}

function is(error: unknown, kind: ErrorKind): boolean {
  return error instanceof RegistryError && error.kind === kind
}
