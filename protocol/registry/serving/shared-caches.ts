/**
 * Tells proxies and CDNs what they may keep. They give a `public` reply to everybody, so it is only for repositories of which an anonymous
 * client may read everything: a public virtual repository may have a private member, and a grant may deny a folder of a public one.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Reply } from '../../http/reply.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Gate } from '../access/gate.js'

const PUBLIC = 'public'

export class SharedCaches {
  readonly #gate: Gate
  readonly #metadata: Pick<Metadata, 'configured'>
  readonly #known = new WeakMap<RepositoryRecord, { configured: number; mayKeep: boolean }>()

  constructor(gate: Gate, metadata: Pick<Metadata, 'configured'>) {
    this.#gate = gate
    this.#metadata = metadata
  }

  mayKeep(record: RepositoryRecord): boolean {
    if (!record.public) return false
    const { configured } = this.#metadata
    const known = this.#known.get(record)
    if (known?.configured === configured) return known.mayKeep
    const mayKeep = this.#gate.decideIndex(this.#gate.anonymous, 'read', record).allowed
    this.#known.set(record, { configured, mayKeep })
    return mayKeep
  }

  /** The same reply, unless a format has called it public although shared caches must not keep it. */
  corrected(record: RepositoryRecord, reply: Reply): Reply {
    const control = reply.headers['cache-control']
    if (!control?.startsWith(PUBLIC) || this.mayKeep(record)) return reply
    return { ...reply, headers: { ...reply.headers, 'cache-control': `private${control.slice(PUBLIC.length)}` } }
  }
}
