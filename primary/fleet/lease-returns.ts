/**
 * Takes in what a node published under a lease while it was cut off: the bytes first, then the entries in order. Each entry is committed
 * once, with its original time and author. The author must still have the right to publish; otherwise its node withholds the entry until an
 * operator decides. Peers may deliver copies with the node's signature in its place. After the node was removed, they may do so only if an operator
 * allows it.
 *
 *     PUT  leases/{id}/blobs/{digest}  <bytes>
 *     POST leases/{id}/entries         {number, at, by, token, steps} -> its position in the log
 *     POST leases/{id}/copies          a signed entry (protocol/contract/wire/lease.ts) -> the same
 *     POST leases/{id}/close           the node publishes nothing more under the lease, and has delivered everything
 */

import type { Position } from '../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { LeaseRecord, NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Rows } from '../../protocol/contract/records/rows.js'
import type { SignedJson } from '../../protocol/contract/trust/signed.js'
import {
  decodeSigned,
  decodeTaken,
  type LeaseEntry,
  MAX_ENTRY_BYTES,
  MAX_SIGNED_BYTES,
  openEntry,
} from '../../protocol/contract/wire/lease.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import {
  AUTHOR_REFUSED,
  type AuthoredEntry,
  authorRefusal,
  lacksToken,
} from '../../protocol/registry/access/lease-author.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { matchesAny } from '../../protocol/runtime/glob.js'
import type { Blobs } from '../../protocol/stores/blobs/store.js'
import { ChangeBatch } from '../../protocol/stores/metadata/batch.js'
import { requiredFiles } from '../../protocol/stores/metadata/conditions.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { Leases } from './leases.js'

export interface LeaseReturnsOptions {
  metadata: Metadata
  rows: Pick<Rows, 'get'>
  gate: Gate
  ledger: Pick<Ledger, 'commit'>
  leases: Leases
  blobs: Pick<Blobs, 'write'> & { leaves(stored: StoredBlob): Promise<Uint8Array> }
  maxUploadBytes: number
  nowMs: () => number
}

/** Codes of the ledger for an entry that it has already. */
const IS_HERE = new Set(['returned', 'out_of_order'])

type LeasedEntry = Omit<LeaseEntry, 'lease' | 'scope' | 'files'>

export class LeaseReturns {
  readonly #options: LeaseReturnsOptions

  constructor(options: LeaseReturnsOptions) {
    this.#options = options
  }

  /** The array holds the segments of the path after `leases/`. Throws `missing` for an unknown endpoint. */
  async handle(node: NodeRecord, [id = '', what = '', digest = '']: string[], request: HttpRequest): Promise<Reply> {
    switch (`${request.method} ${what}`) {
      case 'PUT blobs':
        return this.#receive(this.#copied(node, id), digest, request)
      case 'POST entries':
        return json(await this.#take(this.#lease(node, id), decodeTaken(await read(request, MAX_ENTRY_BYTES))))
      case 'POST copies':
        return json(await this.#takeCopy(this.#copied(node, id), decodeSigned(await read(request, MAX_SIGNED_BYTES))))
      case 'POST close':
        await this.#options.leases.close(id, node.id)
        return empty()
      default:
        throw new RegistryError('missing', 'There is no such fleet endpoint')
    }
  }

  #lease({ id: node }: NodeRecord, id: string): LeaseRecord {
    const lease = this.#options.leases.get(id)
    if (lease.node === node) return lease
    throw new RegistryError('forbidden', 'That is the lease of another node')
  }

  /** The lease for a request that may come from a peer: any node that may hold the lease's repository. */
  #copied(node: NodeRecord, id: string): LeaseRecord {
    const { leases, metadata } = this.#options
    const lease = leases.get(id)
    if (lease.node === node.id) return lease
    if (!matchesAny(node.repositories, metadata.scope(lease.scope)?.key ?? '')) return this.#lease(node, id)
    if (lease.recovery || metadata.access('node', lease.node)?.revoked === false) return lease
    throw new RegistryError(
      'forbidden',
      `The node was removed: take what its peers have (cairn lease recover ${id}), or give it up (cairn lease void)`,
      { code: 'node_removed' },
    )
  }

  async #takeCopy(lease: LeaseRecord, signed: SignedJson): Promise<Position> {
    const entry = openEntry(signed, this.#options.metadata.access('node', lease.node)?.publicKey ?? '')
    if (entry.lease === lease.id) return this.#take(lease, entry)
    throw new RegistryError('forbidden', 'That was taken under another lease')
  }

  async #receive({ closed }: LeaseRecord, digest: string, { body, signal }: HttpRequest): Promise<Reply> {
    if (closed) throw new RegistryError('conflict', `The lease was closed at ${closed.at}`)
    const stored = await this.#options.blobs.write(body, { limit: this.#options.maxUploadBytes, signal })
    if (stored.digest === digest) return empty()
    throw new RegistryError('invalid', `What arrived is ${stored.digest}, not ${digest}`)
  }

  async #take({ id, scope }: LeaseRecord, entry: LeasedEntry): Promise<Position> {
    const { number, at, by, steps } = entry
    const { metadata, rows, ledger, blobs } = this.#options
    const repository = metadata.scope(scope)
    if (!repository) throw new RegistryError('missing', 'The repository was deleted')
    await this.#refuseAuthor({ ...entry, lease: id }, repository)
    // The blobs must be here, with the size and tree root that the records give.
    for (const file of await requiredFiles(scope, steps, new ChangeBatch(rows))) await blobs.leaves(file)
    try {
      return await ledger.commit({ scope, steps, by, returned: { id, number, at } })
    } catch (error) {
      // The entry was delivered before, or given up. Since entries come in order, a later one in the log proves the same.
      if (error instanceof RegistryError && IS_HERE.has(error.code)) return metadata.head
      throw error
    }
  }

  /** Throws `forbidden` unless the author would have the right to publish this now. */
  async #refuseAuthor(entry: AuthoredEntry, repository: RepositoryRecord): Promise<void> {
    const { metadata, rows, gate, nowMs } = this.#options
    const isTokenRevoked = lacksToken(entry, metadata, nowMs())
    const refusal = await authorRefusal(entry, repository, { metadata, rows, gate, isTokenRevoked })
    if (refusal !== undefined) throw new RegistryError('forbidden', refusal, { code: AUTHOR_REFUSED })
  }
}

function read({ body }: HttpRequest, limit: number): Promise<Buffer> {
  return collect(body, limit, () => new RegistryError('too_large', 'The message is too large'))
}
