/**
 * Admits nodes that join without a token, by the secret that they share with the primary (protocol/registry/access/join-secret.ts). They
 * are ordinary members, except that they are removed automatically: when they have been silent for an hour, or a node of the same name has
 * replaced them. Such a removal is not a revocation. A node that returns joins again, under the same id.
 */

import type pg from 'pg'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import { nodeRevokedError } from '../../protocol/contract/wire/identity.js'
import {
  hasJoinedItself,
  nodeProof,
  type PinnedKeys,
  primaryProof,
  selfJoinedId,
} from '../../protocol/registry/access/join-secret.js'
import { isSameSecret } from '../../protocol/runtime/same-secret.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { NodeView } from './node-views.js'
import type { Nodes } from './nodes.js'

export interface SelfJoinedOptions {
  secret: string
  /** The keys of the primary at the moment. */
  primary: PinnedKeys
  nodes: Pick<Nodes, 'redeem' | 'list'>
  pool: Pick<pg.Pool, 'query'>
  ledger: Ledger
  metadata: Pick<Metadata, 'accessAll'>
  nowMs: () => number
}

type JoiningNode = Parameters<Nodes['redeem']>[1]

const MAX_SILENCE_MS = 3_600_000

export class SelfJoinedNodes {
  readonly #options: SelfJoinedOptions
  readonly #turn = new SerialQueue()
  /** A node's silence is counted from this time at the earliest, since no node could report while there was no primary. */
  readonly #startedMs: number

  constructor(options: SelfJoinedOptions) {
    this.#options = options
    this.#startedMs = options.nowMs()
  }

  /** The primary's keys, which a join token would otherwise pin. `proof` shows the node that they come from a holder of the secret. */
  keys(): PinnedKeys & { proof: string } {
    const { logKey, tlsPin } = this.#options.primary
    return { logKey, tlsPin, proof: primaryProof(this.#options.secret, { logKey, tlsPin }) }
  }

  /**
   * Makes the node a member. Returns undefined if `proof` was not made with the shared secret. Throws `unauthenticated` for a node that an
   * administrator has removed.
   */
  admit(proof: string, node: JoiningNode): Promise<NodeRecord> | undefined {
    const { secret, pool, nodes, nowMs } = this.#options
    if (!isSameSecret(proof, nodeProof(secret, node.publicKey))) return undefined
    const id = selfJoinedId(node.publicKey)
    return this.#turn.run(async () => {
      // The node joins in the usual way, by a join token that is made here with the proof as its secret. The token has already expired,
      // so only the public key that is stored with it can redeem it.
      const { rows } = await pool.query<{ revoked: boolean }>(
        `insert into node_join (id, secret_hash, name, repositories, created_at, expires_at, public_key)
         values ($1, $2, $3, '{*}', $4, $4, $5) on conflict (id) do update set secret_hash = excluded.secret_hash returning revoked`,
        [id, sha256(proof), node.name, new Date(nowMs()).toISOString(), node.publicKey],
      )
      if (rows[0]?.revoked) throw nodeRevokedError()
      return await nodes.redeem(proof, node)
    })
  }

  /** Removes the self-joined nodes that are silent or replaced, and returns their names. */
  forgetGone(): Promise<string[]> {
    return this.#turn.run(async () => {
      const all = await this.#options.nodes.list()
      const gone = all.filter((node) => hasJoinedItself(node.id) && this.#isGone(node) && !this.#isConfigured(node))
      for (const { id } of gone) await this.#forget(id)
      return gone.map(({ name }) => name)
    })
  }

  /** A revoked node never counts as gone: its row must stay, or it could join again. */
  #isGone({ state, replacedBy, heardAt, createdAt }: NodeView): boolean {
    const silentMs = this.#options.nowMs() - Math.max(Date.parse(heardAt ?? createdAt), this.#startedMs)
    return state !== 'revoked' && (replacedBy !== undefined || silentMs > MAX_SILENCE_MS)
  }

  /** A node for which an administrator has set something is kept, since removing it would lose those settings. */
  #isConfigured({ id, witness, policies, repositories }: NodeView): boolean {
    const hasLease = this.#options.metadata.accessAll('lease').some(({ node }) => node === id)
    return hasLease || witness || policies.length > 0 || !repositories.includes('*')
  }

  /** Removes the node's record before its rows in the tables, so that the next run still finds the node if this one is interrupted. */
  async #forget(id: string): Promise<void> {
    const { ledger, pool } = this.#options
    await ledger.commit({
      scope: FLEET,
      steps: [{ kind: 'access', subject: 'node', id, record: null }],
      by: `node:${id}`,
    })
    for (const table of ['node_status', 'node_policy', 'node_join'])
      await pool.query(`delete from ${table} where id = $1`, [id])
  }
}
