/**
 * Administration of leases: with a lease, one node alone publishes packages of certain names for a time, even while it is cut off. Nobody
 * else can publish those names until the lease has ended and its node has delivered everything. If the node is lost, an operator can give
 * up what it may still hold, with a reason that is recorded. That is possible only after the end of the lease, since until then the node
 * may publish more.
 */

import { randomUUID } from 'node:crypto'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Grammar } from '../../protocol/format/grammar.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { matchesAny } from '../../protocol/runtime/glob.js'
import type { SerialQueue } from '../../protocol/runtime/turn.js'
import { DRIFT_MS } from '../../protocol/stores/metadata/lease.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { refuseSealed } from '../../protocol/stores/metadata/sealed-stage.js'
import { refuseSnapshot } from '../../protocol/stores/snapshots/snapshot.js'

export interface LeaseDraft {
  /** Key of the repository. */
  repository: string
  /** Id or name of the node. */
  node: string
  /** Prefixes of package names, each with a "*" at its end. */
  names: string[]
  days: number
  /** Number of peers that must have a copy before a publish is acknowledged. */
  copies?: number
}

export interface LeasesOptions {
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'repository' | 'scope'>
  ledger: Pick<Ledger, 'commit'>
  /** How names of a format are spelled. */
  grammar: (format: string) => Grammar | undefined
  /** Why a repository gives no leases; undefined: it does. Default: all do. */
  forbidden?: (repository: RepositoryRecord) => string | undefined
  turn: SerialQueue
  nowMs: () => number
}

const DAY_MS = 86_400_000

export class Leases {
  readonly #options: LeasesOptions

  constructor(options: LeasesOptions) {
    this.#options = options
  }

  list(): LeaseRecord[] {
    return this.#options.metadata.accessAll('lease')
  }

  /** Throws `missing`. */
  get(id: string): LeaseRecord {
    const lease = this.#options.metadata.access('lease', id)
    if (!lease) throw new RegistryError('missing', `There is no lease ${id}`)
    return lease
  }

  /** Throws `conflict` when another lease has some of the names. */
  create({ repository, node, names, days, copies = 0 }: LeaseDraft, by: string): Promise<LeaseRecord> {
    return this.#options.turn.run(async () => {
      const nowMs = this.#options.nowMs()
      const record = this.#repository(repository)
      this.#refuseForbidden(record)
      const until = new Date(nowMs + days * DAY_MS).toISOString()
      return this.#write(
        {
          id: randomUUID(),
          node: this.#node(node, repository),
          scope: record.scope,
          prefixes: names.map((name) => this.#prefix(name, record)),
          createdAt: new Date(nowMs).toISOString(),
          until,
          promised: until,
          ...(copies === 0 ? {} : { copies }),
        },
        by,
      )
    })
  }

  /** Makes the lease last for `days` from now. Throws `conflict` if that shortens it, or if it has ended. */
  renew(id: string, days: number, by: string): Promise<LeaseRecord> {
    return this.#options.turn.run(async () => {
      const lease = this.#open(id)
      const nowMs = this.#options.nowMs()
      const until = new Date(nowMs + days * DAY_MS).toISOString()
      if (Date.parse(lease.until) <= nowMs) throw new RegistryError('conflict', 'The lease has ended; make another one')
      this.#refuseForbidden(this.#options.metadata.scope(lease.scope))
      if (until < lease.until) throw new RegistryError('conflict', `The lease lasts until ${lease.until} already`)
      return this.#write({ ...lease, until, promised: until }, by)
    })
  }

  /** The node stops publishing when it hears of the end. The names open to others once it has delivered everything. */
  end(id: string, by: string): Promise<LeaseRecord> {
    return this.#options.turn.run(async () => {
      const lease = this.#open(id)
      const now = new Date(this.#options.nowMs()).toISOString()
      return now < lease.until ? this.#write({ ...lease, until: now }, by) : lease
    })
  }

  /** Ends the leases of repositories that no longer give any. The primary judges what their nodes still return. */
  endForbidden(by: string): Promise<void> {
    const { metadata, forbidden, turn, nowMs } = this.#options
    return turn.run(async () => {
      const now = new Date(nowMs()).toISOString()
      for (const lease of this.list()) {
        const record = !lease.closed && now < lease.until && metadata.scope(lease.scope)
        if (record && forbidden?.(record) !== undefined) await this.#write({ ...lease, until: now }, by)
      }
    })
  }

  /**
   * Gives up what waits at the node under names that begin with `prefix`. `''` gives up everything and closes the lease. That is refused
   * with `conflict` while the node may still publish because it has not heard of the end, unless it was removed from the fleet.
   */
  void(id: string, { prefix, reason }: { prefix: string; reason: string }, by: string): Promise<LeaseRecord> {
    return this.#options.turn.run(async () => {
      const lease = this.#open(id)
      const at = new Date(this.#options.nowMs()).toISOString()
      const voided = [...(lease.voided ?? []), { prefix, reason, at, by }]
      if (prefix !== '') return this.#write({ ...lease, voided }, by)
      const { node, promised } = lease
      if (at < promised && !this.#isRemoved(node))
        throw new RegistryError(
          'conflict',
          `Until ${promised} the node may take more: remove the node from the fleet if it is lost, or wait`,
          { code: 'lease_open' },
        )
      return this.#write({ ...lease, voided, closed: { at, by } }, by)
    })
  }

  /** Allows the peers of a removed node to deliver their copies of what it published. Without this the copies wait there. */
  recover(id: string, by: string): Promise<LeaseRecord> {
    return this.#options.turn.run(async () => {
      const lease = this.#open(id)
      if (!this.#isRemoved(lease.node))
        throw new RegistryError('conflict', 'Its node is a member of the fleet: what peers have comes back by itself')
      return this.#write({ ...lease, recovery: { at: new Date(this.#options.nowMs()).toISOString(), by } }, by)
    })
  }

  /** Called by the node when it has stopped publishing and has delivered everything. */
  close(id: string, node: string): Promise<LeaseRecord> {
    return this.#options.turn.run(async () => {
      const lease = this.get(id)
      if (lease.node !== node) throw new RegistryError('forbidden', 'That is the lease of another node')
      if (lease.closed) return lease
      const nowMs = this.#options.nowMs()
      if (nowMs < Date.parse(lease.until) - DRIFT_MS)
        throw new RegistryError('conflict', `The lease lasts until ${lease.until}`)
      return this.#write(
        { ...lease, closed: { at: new Date(nowMs).toISOString(), by: `node:${node}` } },
        `node:${node}`,
      )
    })
  }

  #open(id: string): LeaseRecord {
    const lease = this.get(id)
    if (lease.closed) throw new RegistryError('conflict', `The lease was closed at ${lease.closed.at}`)
    return lease
  }

  #refuseForbidden(record: RepositoryRecord | undefined): void {
    const reason = record && this.#options.forbidden?.(record)
    if (reason)
      throw new RegistryError('conflict', `${reason}, so no node can publish there by itself`, { code: 'no_leases' })
  }

  #isRemoved(node: string): boolean {
    return this.#options.metadata.access('node', node)?.revoked !== false
  }

  #repository(key: string): RepositoryRecord {
    const record = this.#options.metadata.repository(key)
    if (!record) throw new RegistryError('missing', `There is no repository ${key}`)
    refuseSnapshot(record)
    refuseSealed(record, this.#options.metadata)
    if (record.type === 'local') return record
    throw new RegistryError('invalid', `${key} is a ${record.type} repository: nothing is published there`)
  }

  #node(named: string, repository: string): string {
    const nodes = this.#options.metadata.accessAll('node').filter(({ revoked }) => !revoked)
    const node = nodes.find(({ id }) => id === named) ?? nodes.find(({ name }) => name === named)
    if (!node) throw new RegistryError('missing', `There is no node ${named}`)
    if (node.ephemeral) throw new RegistryError('invalid', 'An ephemeral node keeps nothing, so it cannot have a lease')
    if (!matchesAny(node.repositories, repository))
      throw new RegistryError('invalid', `${node.name} does not hold ${repository}`)
    return node.id
  }

  #prefix(name: string, { format }: RepositoryRecord): string {
    const spelled = this.#options.grammar(format)?.name?.(name) ?? name
    if (spelled.indexOf('*') === spelled.length - 1) return spelled.slice(0, -1)
    throw new RegistryError('invalid', `${name} must end with its only "*": a lease is on what names begin with`)
  }

  async #write(record: LeaseRecord, by: string): Promise<LeaseRecord> {
    const { id } = record
    await this.#options.ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'lease', id, record }],
      by,
    })
    return record
  }
}
