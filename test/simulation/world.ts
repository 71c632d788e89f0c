/**
 * A primary, nodes and clients, and everything that can happen to them. All events are arguments, so that a history can be repeated and
 * reduced.
 */
import assert from 'node:assert/strict'
import { Timeline } from '../../bench/simulation/timeline.js'
import type { Change, Position, Step } from '../../protocol/contract/records/changes.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { TokenRecord } from '../../protocol/contract/records/people.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { newToken } from '../../protocol/registry/access/token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { sha256 } from '../support/book.js'
import type { History, Outcome } from '../support/history.js'
import { access, grant, user } from '../support/memory-fleet.js'
import { Random } from '../support/random.js'
import { bodyOf, requestOf } from '../support/request.js'
import { Judge, type Rights } from './judge.js'
import { Network } from './network.js'
import { SimulatedNode } from './node.js'
import { type Committed, SimulatedPrimary } from './primary.js'

const CREATED_AT = '2026-01-01T00:00:00.000Z'
const START_MS = Date.parse(CREATED_AT)
/** Staleness limits in seconds; undefined for a public repository, or where it does not matter. */
const REPOSITORIES = { open: undefined, inner: 120, loose: undefined } as const
export type Key = keyof typeof REPOSITORIES
const PRIVATE = ['inner', 'loose'] as const
const KEYS = [...PRIVATE, 'open'] as const
/** Bob's tokens. Ann has one of her own, and may do everything. */
const TOKENS = ['bob-0', 'bob-1'] as const

interface Rules {
  /** Repositories that Bob may read. */
  granted: Set<string>
  /** Bob's tokens that exist and are not revoked. */
  tokens: Set<string>
}

interface Copy {
  log: Committed
  line: History
  rules: Rules
}

export class World {
  readonly random: Random
  readonly timeline = new Timeline()
  readonly network: Network
  readonly judge = new Judge()
  readonly nodes: SimulatedNode[] = []
  /** What happened, one line per event. */
  readonly trace: string[] = []
  primary!: SimulatedPrimary
  #asleepMs = 0
  #rules: Rules = { granted: new Set(), tokens: new Set() }
  readonly #secrets = new Map<string, { value: string; record: TokenRecord }>()
  readonly #underWay = new Set<Promise<void>>()
  #failure: unknown
  #copy: Copy | undefined

  private constructor(seed: number) {
    this.random = new Random(seed)
    this.network = new Network(this.timeline, this.random)
  }

  static async open(seed: number, nodes: number): Promise<World> {
    const world = new World(seed)
    await world.#begin(nodes)
    return world
  }

  /** The time of a correct clock. */
  readonly nowMs = (): number => START_MS + this.timeline.elapsedMs + this.#asleepMs

  /** Lets time pass, and throws errors that were found meanwhile. */
  async pass(ms: number): Promise<void> {
    const end = this.timeline.now() + ms
    this.timeline.at(end, () => undefined, true)
    await this.timeline.run(() => this.#failure !== undefined, ms)
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Suspends all machines at once, in the middle of their work. */
  sleep(ms: number): void {
    this.#asleepMs += ms
    this.tell(`everything sleeps for ${Math.round(ms / 1000)} s`)
  }

  tell(what: string): void {
    this.trace.push(`${(this.timeline.elapsedMs / 1000).toFixed(1).padStart(6)} s  ${what}`)
  }

  put(place: number, key: Key, path: string, body: string): void {
    const { line } = this.judge
    const full = `${key}/${path}`
    const digest = sha256(Buffer.from(body))
    line.path(full).sent.add(digest)
    this.#run(async () => {
      const { status } = await this.#ask(place, 'PUT', full, 'ann', body)
      this.tell(`ann puts ${body} as ${full} at ${this.#place(place)}: ${status}`)
      this.judge.wrote(line, full, digest, outcomeOf(status))
    })
  }

  remove(place: number, key: Key, path: string): void {
    const { line } = this.judge
    const full = `${key}/${path}`
    line.removing(full)
    this.#run(async () => {
      const { status } = await this.#ask(place, 'DELETE', full, 'ann')
      this.tell(`ann removes ${full} at ${this.#place(place)}: ${status}`)
      line.removed(full, outcomeOf(status))
    })
  }

  read(place: number, key: Key, path: string, who: string): void {
    this.#run(() => this.look(place, key, path, who).then(() => undefined))
  }

  /** Reads a path as a user. Returns the status and the digest of the content. */
  async look(
    place: number,
    key: Key,
    path: string,
    who: string,
    isTold = true,
  ): Promise<{ status: number; digest: string | undefined }> {
    const full = `${key}/${path}`
    const where = this.#place(place)
    const at = { ...this.#head(place), ms: this.nowMs() }
    const { status, body } = await this.#ask(place, 'GET', full, who)
    if (isTold) this.tell(`${who} reads ${full} at ${where}: ${status}`)
    if (status !== 200) return { status, digest: undefined }
    const digest = sha256(Buffer.from(body))
    this.judge.saw(full, digest, at, where)
    const bound = REPOSITORIES[key]
    if (key !== 'open' && who !== 'ann' && place > 0)
      this.judge.gave(who, key, at, bound === undefined ? undefined : bound * 1000, where)
    return { status, digest }
  }

  async grant(key: Key, isGranted: boolean): Promise<void> {
    if (isGranted) this.#rules.granted.add(key)
    else this.#rules.granted.delete(key)
    this.tell(`bob ${isGranted ? 'may' : 'may not'} read ${key}`)
    const made = grant('bob', key, { actions: ['read'] })
    await this.#configure(isGranted ? made : withdrawn(made))
  }

  /** Creates or revokes the token. A revoked token never comes back. */
  async token(who: string): Promise<void> {
    const known = this.#secrets.get(who)
    if (!known || this.#rules.tokens.has(who)) await this.#setToken(who, known === undefined)
  }

  /** Leases the names that begin with `ship-` in the public repository. */
  async lease(node: number): Promise<void> {
    const { primary } = this
    const [open] = primary.leases.list().filter(({ closed }) => !closed)
    const name = this.#place(node)
    this.tell(open ? 'the lease ends' : `${name} gets a lease on open/ship-*`)
    const done = open
      ? primary.leases.end(open.id, 'root')
      : primary.leases.create({ repository: 'open', node: name, names: ['ship-*'], days: 1 }, 'root')
    await done
    await this.#configure()
  }

  /** An operator grants a lease again that a restored primary has forgotten. */
  async giveAgain(): Promise<void> {
    const { leases, ledger } = this.primary
    const waiting = this.nodes.find(({ running }) =>
      running?.pending.entries.some(({ lease }) => !ledger.state.access('lease', lease)),
    )
    const other = leases.list().find(({ closed }) => !closed)
    if (!waiting || (other && Date.parse(other.until) <= this.nowMs())) return
    if (!other || other.node !== waiting.name) await this.lease(this.nodes.indexOf(waiting) + 1)
  }

  /** An operator voids pending publishes that a restored primary cannot accept, because the names were published by others meanwhile. */
  async giveUp(): Promise<void> {
    for (const { running } of this.nodes)
      for (const [id, why] of running?.returning.refused ?? []) {
        if (!why.includes('already published')) continue
        const [path = ''] = running?.pending.of(id).flatMap(({ files }) => files.map((file) => file.path)) ?? []
        const { voided = [] } = this.primary.leases.get(id)
        if (voided.some(({ prefix }) => prefix === path)) continue
        this.tell(`${path} is given up, which waits under the lease`)
        await this.primary.leases.void(id, { prefix: path, reason: 'published by others' }, 'root')
        await this.#configure()
      }
  }

  crashPrimary(forMs: number): void {
    this.primary.crash()
    this.tell(`the primary is down for ${Math.round(forMs / 1000)} s`)
    this.timeline.after(forMs, () => {
      this.primary.isUp = true
    })
  }

  back(): void {
    if (!this.primary.isUp) return
    const { granted, tokens } = this.#rules
    const rules = { granted: new Set(granted), tokens: new Set(tokens) }
    const line = this.judge.copy()
    for (const node of this.nodes) giveUpWaiting(node, line)
    this.#copy = { log: this.primary.copy(), line, rules }
    this.tell(`a copy is made of ${this.#copy.log.length} changes`)
  }

  /** Restores the newest backup, if there is one. */
  async restore(): Promise<void> {
    const copy = this.#copy
    if (!copy || !this.primary.isUp) return
    this.primary.crash()
    this.primary.isUp = true
    this.judge.restored(this.primary.log.epoch + 1, copy.line)
    this.#rules = copy.rules
    this.#copy = undefined
    await this.primary.restore(copy.log)
    this.judge.logIs(this.primary.log.epoch, this.primary.ledger.log)
    this.#noteRights()
    this.tell(`the primary is restored from ${copy.log.length} changes`)
  }

  /** Kills or stops a process and starts it again; `power`: unsynced data is lost. */
  async restart(
    node: number,
    how: 'stopped' | 'killed' | 'without power' | 'replaced',
    damaged: boolean,
  ): Promise<void> {
    const one = this.#node(node)
    if (how === 'stopped') await one.stop()
    else if (how !== 'replaced') one.crash(how === 'without power')
    if (how === 'replaced') this.#replace(one)
    const lost = damaged ? one.disk.damage('replica/records', this.random) : undefined
    this.tell(`${one.name} is ${how} and starts again${lost === undefined ? '' : `, ${JSON.stringify(lost)} damaged`}`)
    this.judge.beginsAnew(one.name)
    await one.start()
  }

  /** Replaces a node. Data that only this node had is lost, as documented for leases. */
  #replace(node: SimulatedNode): void {
    giveUpWaiting(node, this.judge.line)
    for (const path of waitingAt(node)) this.judge.line.lost(path)
    node.crash(false)
    node.disk.clear()
  }

  /** All users, each of whom sends the same requests. */
  get whose(): readonly string[] {
    return ['ann', ...this.#secrets.keys()]
  }

  /** True if the model allows the user to read the repository. */
  mayRead(who: string, key: Key): boolean {
    return who === 'ann' || key === 'open' ? this.#isKnown(who) : this.#rights().has(`${who} ${key}`)
  }

  /** Resolves when all requests of clients are done. */
  async settled(): Promise<void> {
    for (let tries = 0; this.#underWay.size > 0 && tries < 200; tries++) await this.pass(1000)
  }

  #isKnown(who: string): boolean {
    return who === 'ann' || this.#rules.tokens.has(who)
  }

  async #begin(count: number): Promise<void> {
    const { network, random, nowMs, nodes, judge } = this
    this.primary = await SimulatedPrimary.start(network, nowMs)
    judge.logIs(1, this.primary.ledger.log)
    const records = Array.from({ length: count }, (_, i) => nodeRecord(`node-${i + 1}`))
    await this.#configure(
      recoveryKey(),
      access(user('ann')),
      access(user('bob')),
      grant('ann', '*'),
      ...KEYS.map(repository),
      ...records.map((record): Step => ({ kind: 'access', subject: 'node', id: record.id, record })),
    )
    await this.#setToken('ann', true)
    await this.#setToken(TOKENS[0], true)
    const around = {
      network,
      primary: this.primary,
      random,
      nowMs,
      nodes,
      onChange: ({ name, running }: SimulatedNode, change: Change, number: number) =>
        this.#guard(() => judge.applied(name, change, number, running?.replica.head.epoch ?? 1)),
      onAlarm: ({ name }: SimulatedNode, sentence: string) => {
        judge.beginsAnew(name)
        this.tell(`${name}: ${sentence}`)
      },
    }
    for (const record of records) nodes.push(new SimulatedNode(record, around))
    for (const node of nodes) await node.start()
    for (const key of KEYS) this.put(0, key, 'a', `bytes-of-${key}`)
    await this.grant('inner', true)
    await this.pass(1000)
  }

  async #configure(...steps: Step[]): Promise<void> {
    await this.primary.configure(...steps)
    this.#noteRights()
  }

  #noteRights(): void {
    this.judge.rightsAre(this.primary.ledger.state.head, this.nowMs(), this.#rights())
  }

  #rights(): Rights {
    const { granted, tokens } = this.#rules
    return new Set([...tokens].flatMap((who) => [...granted].map((key) => `${who} ${key}`)))
  }

  async #setToken(who: string, isMade: boolean): Promise<void> {
    if (who !== 'ann' && isMade) this.#rules.tokens.add(who)
    else this.#rules.tokens.delete(who)
    const { value, record } = this.#secrets.get(who) ?? secretOf(who, this.random)
    this.#secrets.set(who, { value, record })
    this.tell(`the token ${who} is ${isMade ? 'made' : 'revoked'}`)
    await this.#configure({ kind: 'access', subject: 'token', id: record.id, record: isMade ? record : null })
  }

  async #ask(place: number, method: string, path: string, who: string, body?: string) {
    const { value = 'nobody' } = this.#secrets.get(who) ?? {}
    const headers = { authorization: `Bearer ${value}` }
    const request = requestOf(method, `/repository/${path}`, { headers, ...(body === undefined ? {} : { body }) })
    const isThere = place > 0 || this.primary.isUp
    if (!isThere) return { status: 503, body: Buffer.alloc(0) }
    try {
      const reply = await (place > 0 ? this.#node(place) : this.primary).handle(request)
      return { status: reply.status, body: await bodyOf(reply) }
    } catch (error) {
      // An incomplete body does not count as a reply.
      if (error instanceof RegistryError) return { status: 503, body: Buffer.alloc(0) }
      throw error
    }
  }

  #node(place: number): SimulatedNode {
    return this.nodes[place - 1] ?? assert.fail(`there is no node ${place}`)
  }

  #place(place: number): string {
    return place === 0 ? 'the primary' : this.#node(place).name
  }

  #head(place: number): Position {
    return (
      (place === 0 ? this.primary.ledger.state.head : this.#node(place).running?.replica.head) ?? {
        epoch: 1,
        number: 0,
      }
    )
  }

  /** Clients do not wait for each other. */
  #run(work: () => Promise<void>): void {
    const done: Promise<void> = work()
      .catch((error: unknown) => {
        this.#failure ??= error
      })
      .finally(() => this.#underWay.delete(done))
    this.#underWay.add(done)
  }

  #guard(check: () => void): void {
    try {
      check()
    } catch (error) {
      this.#failure ??= error
    }
  }
}

/** Voids the pending changes that exist only at this node, and are lost with it. */
function giveUpWaiting(node: SimulatedNode, line: History): void {
  for (const path of waitingAt(node)) line.removing(path)
}

function waitingAt({ running }: SimulatedNode): string[] {
  return (running?.pending.entries ?? []).flatMap(({ files }) => files.map(({ path }) => `open/${path}`))
}

/** The server may have carried out the request before it failed. */
function outcomeOf(status: number): Outcome {
  if (status < 300) return 'done'
  return status >= 500 ? 'unknown' : 'refused'
}

function withdrawn(step: Step): Step {
  return step.kind === 'access' ? { ...step, record: null } : step
}

function repository(key: Key): Step {
  const seconds = REPOSITORIES[key]
  const more = { format: 'generic', public: key === 'open', ...(seconds ? { maxStalenessSeconds: seconds } : {}) }
  return { kind: 'repository', key, record: repositoryRecord(key, more) }
}

function recoveryKey(): Step {
  const half = Buffer.from(rawPublicKey(SimulatedPrimary.recovery.publicKey)).toString('base64url')
  const record = { id: 'key', signing: half, sealing: half, createdAt: CREATED_AT } as const
  return { kind: 'access', subject: 'recovery', id: 'key', record }
}

function nodeRecord(id: string): NodeRecord {
  return { id, name: id, peer: id, publicKey: '', repositories: ['*'], revoked: false, createdAt: CREATED_AT }
}

function secretOf(who: string, random: Random): { value: string; record: TokenRecord } {
  const { value, id, hash } = newToken((bytes) => random.bytes(bytes))
  const [name = ''] = who.split('-')
  return { value, record: { id, hash, name: who, user: name, scopes: ['*'], createdAt: CREATED_AT, use: 'api' } }
}
