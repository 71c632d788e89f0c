/** A simulated node, composed like the real one in node/features.ts, on a disk, a clock and a network that fail. */
import { formats } from '../../formats/index.js'
import { NodeBlobs } from '../../node/cache/blobs.js'
import { ReceivedBlobs } from '../../node/lease/bytes.js'
import { Leasing } from '../../node/lease/leasing.js'
import { Pending } from '../../node/lease/pending.js'
import { PendingReturner } from '../../node/lease/returning.js'
import { LinkBytes } from '../../node/link/bytes.js'
import { Rebroadcast } from '../../node/mesh/connections/rebroadcast.js'
import { LogFollower } from '../../node/news/follow.js'
import { serveLog } from '../../node/news/log-server.js'
import { RangeFetch } from '../../node/news/range-fetch.js'
import { logPeers, logSources } from '../../node/news/sources.js'
import { forward } from '../../node/pushes/forward.js'
import { Replica } from '../../node/replica/replica.js'
import { type Change, FLEET } from '../../protocol/contract/records/changes.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Accounts } from '../../protocol/format/accounts.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { HostedRepository } from '../../protocol/registry/kinds/hosted.js'
import { Registry } from '../../protocol/registry/serving/registry.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'
import type { Random } from '../support/random.js'
import { KeptCache } from './blobs.js'
import { type Process, SimulatedDisk } from './disk.js'
import { SimulatedLink } from './link.js'
import { SimulatedMesh } from './mesh.js'
import type { Network } from './network.js'
import type { SimulatedPrimary } from './primary.js'

const GENERIC = formats.filter(({ name }) => name === 'generic')

export interface Surroundings {
  network: Network
  primary: SimulatedPrimary
  random: Random
  /** The time of a correct clock. */
  nowMs: () => number
  /** This node and all others. */
  nodes: readonly SimulatedNode[]
  onChange: (node: SimulatedNode, change: Change, number: number) => void
  onAlarm: (node: SimulatedNode, sentence: string) => void
}

/** The parts that disappear with the process. */
interface Running {
  process: Process
  replica: Replica
  gate: Gate
  registry: Registry
  follow: LogFollower
  pending: Pending
  link: SimulatedLink
  returning: PendingReturner
  close(): Promise<void>
}

export class SimulatedNode {
  readonly record: NodeRecord
  readonly disk = new SimulatedDisk()
  readonly mesh: SimulatedMesh
  /** Error of the node's wall clock. */
  wrongMs = 0
  running: Running | undefined
  readonly #around: Surroundings
  readonly #cache = new KeptCache()

  constructor(record: NodeRecord, around: Surroundings) {
    this.record = record
    this.#around = around
    this.mesh = new SimulatedMesh(record.id, around.network, () => around.nodes.map(({ mesh }) => mesh))
  }

  get name(): string {
    return this.record.id
  }

  async start(): Promise<void> {
    const { network, primary, random, nowMs, onChange, onAlarm } = this.#around
    const process: Process = { alive: true }
    const bootMs = nowMs()
    const clock: TimerClock = {
      now: nowMs,
      after: (delayMs, call) => network.timeline.after(delayMs, () => process.alive && call()),
    }
    const alarm = (sentence: string) => process.alive && onAlarm(this, sentence)
    const disk = this.disk.mount(process)
    const link = new SimulatedLink(network, primary, this.record)
    const pending = await Pending.open('pending', disk)
    const replica = await Replica.open({
      dir: 'replica',
      fleet: primary.log.fleet,
      publicKey: primary.log.publicKey,
      onAlarm: alarm,
      clock: { wallMs: () => nowMs() + this.wrongMs, steadyMs: () => nowMs() - bootMs },
      disk,
      timers: clock,
      wrapRows: (rows) => pending.over(rows),
    })
    const { state } = replica
    const stale = (record: RepositoryRecord) => replica.stale(record)
    const gate = new Gate(state, { verify: async () => false }, { nowMs: () => replica.nowMs, stale })
    const isStale = (scope: string) => {
      const record = state.scope(scope)
      return record !== undefined && stale(record) !== undefined
    }
    const mesh = this.mesh.boot(process)
    const blobs = new NodeBlobs({
      cache: this.#cache,
      mesh,
      primary: new LinkBytes(link),
      entitled: (_, scope, digest) => (isStale(scope) ? undefined : replica.held(scope, digest)),
      covers: () => true,
      clock,
      random: () => random.next(),
    })
    const ranges = new RangeFetch({
      sources: () => logSources(mesh, link, ['*'], replica),
      held: (start, end) => replica.entries(start, end),
      blame: (name) => mesh.blame(name, 'wrong_range'),
      seesAll: () => true,
      log: () => undefined,
      clock,
    })
    const rebroadcast = new Rebroadcast({
      publish: (bytes) => mesh.publish(bytes),
      others: () => this.#around.nodes.length - 1,
      isHub: false,
      clock,
      random: () => random.next(),
      onError: () => undefined,
    })
    const follow = new LogFollower({
      replica,
      link,
      gossip: { publish: async (bytes) => rebroadcast.schedule(bytes) },
      peers: () => logPeers(mesh, ['*']),
      isHub: false,
      hasHub: () => false,
      seesAll: () => true,
      ranges,
      isPublic: (scope) => scope === FLEET || state.scope(scope)?.public === true,
      log: () => undefined,
      clock,
      random: () => random.next(),
    })
    mesh.onGossip((bytes) => rebroadcast.receive(bytes, (unknown) => follow.receive(unknown)))
    serveLog(mesh, replica, () => true)
    const leasing = new Leasing({
      node: this.name,
      pending,
      state,
      nowMs: () => replica.nowMs,
      isComplete: () => replica.current && replica.contradiction === undefined,
      holds: () => true,
      copying: { before: async () => undefined, after: async () => undefined, copies: () => 0 },
      onAlarm: alarm,
    })
    await leasing.start()
    const received = new ReceivedBlobs(pending.disk, blobs)
    await received.start()
    const publishing = {
      blobs: received,
      ledger: leasing,
      now: () => new Date(replica.nowMs).toISOString(),
      maxUploadBytes: 1e9,
      restoreMs: 3_600_000,
    }
    const reached: Replica['reached'] = (position, timeoutMs) => replica.reached(position, timeoutMs)
    const registry = new Registry({
      metadata: state,
      access: gate,
      accounts: () => ({}) as Accounts,
      formats: GENERIC,
      open: (record) => new HostedRepository(record, state, publishing),
      primary: {
        get reachable() {
          return link.reachable
        },
        forward: (request) => forward(request, { link, reached }),
        takes: (record, name) => leasing.takes(record, name),
      },
      holders: async (digest) => [...pending.holders(digest), ...(await replica.holders(digest))],
      onError: (error) => {
        throw error
      },
      nowMs,
    })
    const returning = new PendingReturner({
      pending,
      leasing,
      link,
      bytes: received,
      reached,
      keep: (bytes) => blobs.take(bytes.read(), bytes.size),
      nowMs,
      onAlarm: alarm,
      onError: () => undefined,
      clock,
    })
    state.onChange((change, number) => process.alive && onChange(this, change, number))
    const close = async () => {
      await returning.close()
      await follow.close()
      await leasing.close()
      await blobs.close()
      await replica.close()
      await pending.close()
    }
    this.running = { process, replica, gate, registry, follow, pending, link, returning, close }
    replica.start()
    follow.start()
    returning.start()
  }

  /** Stops the node like an operator does. */
  async stop(): Promise<void> {
    const { running } = this
    this.running = undefined
    await running?.close()
    if (running) running.process.alive = false
  }

  /** Kills the process (SIGKILL). `power`: the whole machine loses power. */
  crash(power: boolean): void {
    if (this.running) this.running.process.alive = false
    this.running = undefined
    if (power) this.disk.losePower(this.#around.random)
  }

  async handle(request: HttpRequest): Promise<Reply> {
    return (await this.running?.registry.handle(request)) ?? { status: 503, headers: {} }
  }
}
