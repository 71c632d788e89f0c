/** Creates proofs from a log on this machine: the primary's own log, or a node's copy. */

import { verifierKey } from '../../contract/log/checkpoint.js'
import { witnessKey, witnessOf } from '../../contract/log/cosignature.js'
import { decodeChange, type LogEntry } from '../../contract/log/entry.js'
import type { LogKeys } from '../../contract/log/keys.js'
import { encodeIncluded, type IncludedEntry, type PublicationProof } from '../../contract/log/proof.js'
import type { LogTree } from '../../contract/log/tree.js'
import type { Change } from '../../contract/records/changes.js'
import { RegistryError } from '../../runtime/errors.js'
import { Memo } from '../../runtime/memo.js'
import type { Metadata } from '../metadata/metadata.js'
import { ProofBundle } from './bundle.js'

export interface ProvableLog {
  /** The newest checkpoint. Waits a short time for one that covers `least` entries. */
  newest(least?: number): Promise<{ number: number; note: string } | undefined>
  /** undefined if the entry may not be seen here, or its body is no longer stored. */
  entry(number: number): Promise<LogEntry | undefined>
  /** Replaced when entries are revoked. */
  readonly tree: LogTree
}

export interface LogSummary {
  fleet: string
  /** The key in the form that verifiers use. */
  key: string
  checkpoint: string
  /** The newest checkpoint with cosignatures of witnesses; null: there is none, or only the primary knows it. */
  witnessed: string | null
  /** Keys of all witnesses, in the form that verifiers use. */
  witnesses: string[]
  /** Earlier keys, newest first, with the end of the time in which each of them also signs. */
  older: { key: string; until: string }[]
  /** Notes in which each key names its successor (log/keys.ts). */
  successions: string[]
}

export interface ProverOptions {
  log: ProvableLog
  metadata: Pick<Metadata, 'recordedBy' | 'configuredBy' | 'head' | 'accessAll'>
  keys: LogKeys
  /** The newest checkpoint with cosignatures of witnesses. */
  witnessed?: () => { number: number; note: string } | undefined
}

type ChangeOrigin = Pick<Change, 'by' | 'at' | 'lease'>

/** In bytes: an entry whose origin is remembered, and that origin. */
const [LARGE_ENTRY, ORIGIN_BYTES] = [64 * 1024, 200]

export class Prover {
  readonly #options: ProverOptions
  /** A list of versions asks for the author of each, and the entry of a data set's commit has megabytes. */
  readonly #origins = new WeakMap<LogTree, Memo<ChangeOrigin>>()

  constructor(options: ProverOptions) {
    this.#options = options
  }

  /** The keys and the checkpoint for verifying proofs created here. Throws `unavailable` while no part of the log is here. */
  async believed(): Promise<LogSummary> {
    const { log, keys, metadata, witnessed } = this.#options
    // Waits for a checkpoint that was signed by the newest key.
    const newest = await log.newest(metadata.head.number)
    const { fleet, successions } = keys
    const [key, ...older] = keys.all.map(({ publicKey, until = '' }) => ({ key: verifierKey(fleet, publicKey), until }))
    const nodes = metadata.accessAll('node').filter(({ witness, revoked }) => witness && !revoked)
    if (newest && key)
      return {
        fleet,
        key: key.key,
        checkpoint: newest.note,
        witnessed: witnessed?.()?.note ?? null,
        witnesses: nodes.map((node) => witnessKey(witnessOf(node))),
        older,
        successions: successions.map(({ note }) => note),
      }
    throw new RegistryError('unavailable', 'Nothing of the log is here yet', { retryAfter: 2 })
  }

  /**
   * Creates a consistency proof (RFC 9162 section 2.1.4.1) between two lengths of the log. Without `to`, uses the newest checkpoint, which
   * is returned as well. Throws `invalid` if `from` is too large, `unavailable` if the data on this machine is not enough.
   */
  async consistency(from: number, to?: number): Promise<{ checkpoint: string; proof: string }> {
    const newest = await this.#options.log.newest(from)
    if (!newest) throw new RegistryError('unavailable', 'Nothing of the log is here yet', { retryAfter: 2 })
    const hashes = await this.#options.log.tree.consistency(from, Math.min(to ?? newest.number, newest.number))
    return { checkpoint: newest.note, proof: Buffer.from(hashes).toString('base64') }
  }

  /** Proves a file against a checkpoint with cosignatures, if one covers the file. undefined if the data on this machine is not enough. */
  async prove(scope: string, path: string): Promise<PublicationProof | undefined> {
    const { log, metadata, witnessed } = this.#options
    const recordedBy = await metadata.recordedBy(scope, path)
    const configuredBy = metadata.configuredBy(scope)
    const least = Math.max(recordedBy ?? 0, configuredBy ?? 0)
    const cosigned = witnessed?.()
    const newest = cosigned && cosigned.number >= least ? cosigned : await log.newest(least)
    if (!newest) return undefined
    const file = await this.#proved(recordedBy, newest.number)
    const repository = await this.#proved(configuredBy, newest.number)
    return file && repository && { checkpoint: newest.note, file, repository }
  }

  /**
   * Creates proofs for many files. `length`: length of an earlier checkpoint, so that all proofs lead to the same one. `cosigned`: prefer
   * the newest checkpoint with cosignatures. Throws `unavailable` while no part of the log is here.
   */
  async bundle({
    length,
    cosigned = false,
  }: {
    length?: number | undefined
    cosigned?: boolean | undefined
  }): Promise<ProofBundle> {
    const { log, metadata, witnessed } = this.#options
    const newest = (cosigned ? witnessed?.() : undefined) ?? (await log.newest(metadata.head.number))
    if (!newest) throw new RegistryError('unavailable', 'Nothing of the log is here yet', { retryAfter: 2 })
    return new ProofBundle(newest.note, metadata, (number) =>
      this.#proved(number, Math.min(length ?? Infinity, newest.number)),
    )
  }

  /** Finds out who made a change, and when; undefined if its entry is not here. `node`: name of the node that accepted it under a lease. */
  async authorOf(number: number): Promise<{ by: string; at: string; node: string | undefined } | undefined> {
    const { metadata } = this.#options
    const origin = await this.#originOf(number)
    if (!origin) return undefined
    const { by, at, lease } = origin
    const of = lease && metadata.accessAll('lease').find(({ id }) => id === lease.id)
    return { by, at, node: of && metadata.accessAll('node').find(({ id }) => id === of.node)?.name }
  }

  async #originOf(number: number): Promise<ChangeOrigin | undefined> {
    const { log, metadata } = this.#options
    const origins = this.#origins.get(log.tree) ?? new Memo<ChangeOrigin>(ORIGIN_BYTES)
    this.#origins.set(log.tree, origins)
    const key = `${metadata.head.epoch} ${number}`
    const known = origins.get(key)
    const entry = known ? undefined : await log.entry(number)
    if (!entry) return known
    const { by, at, lease } = decodeChange(entry.body)
    const origin = { by, at, ...(lease && { lease }) }
    if (entry.body.length > LARGE_ENTRY) origins.set(key, origin)
    return origin
  }

  async #proved(number: number | undefined, length: number): Promise<IncludedEntry | undefined> {
    if (number === undefined || number > length) return undefined
    const entry = await this.#options.log.entry(number)
    return entry && encodeIncluded(entry, await this.#options.log.tree.proof(number, length))
  }
}
