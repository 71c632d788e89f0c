/** The repositories to which somebody may publish, and the scopes of a token that reads everything and publishes to some of them. */
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import { publishMemberOf } from '../../../protocol/registry/kinds/nested.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface PublishableRepository {
  record: RepositoryRecord
  /** Its own key, or that of the member to which a virtual repository hands its publishes. */
  storedIn: string
}

export class PublishRights {
  readonly #metadata: Pick<Metadata, 'repository' | 'repositories'>
  readonly #gate: Gate

  constructor(metadata: Pick<Metadata, 'repository' | 'repositories'>, gate: Gate) {
    this.#metadata = metadata
    this.#gate = gate
  }

  /** The scopes of the principal's token count, too. */
  repositories(principal: Principal): PublishableRepository[] {
    return this.#metadata.repositories().flatMap((record) => {
      const store = this.#storeFor(principal, record)
      return store ? { record, storedIn: store.key } : []
    })
  }

  /** Throws `missing` or `forbidden`, with the code `scope_exceeded` if only the principal's token lacks the right. */
  scopes(principal: Principal, keys: readonly string[]): string[] {
    const writes = keys.map((key) => {
      const record = this.#metadata.repository(key)
      if (!record || !this.#gate.sees(principal, record)) throw noRepository(key)
      const store = this.#storeFor(principal, record)
      if (store) return `write:${store.key}`
      if (this.#storeFor({ ...principal, token: undefined }, record))
        throw new RegistryError('forbidden', `This log-in may not publish to ${key}`, { code: 'scope_exceeded' })
      const isWritable = this.#storeOf(record) !== undefined
      throw new RegistryError('forbidden', isWritable ? `You may not publish to ${key}` : `${key} takes no publishes`)
    })
    return ['read', ...new Set(writes.sort())]
  }

  #storeFor(principal: Principal, record: RepositoryRecord): RepositoryRecord | undefined {
    const store = this.#gate.sees(principal, record) ? this.#storeOf(record) : undefined
    return store && this.#gate.allowedPrefixes(principal, store, ['write']).length > 0 ? store : undefined
  }

  #storeOf(record: RepositoryRecord): RepositoryRecord | undefined {
    if (record.type === 'virtual') return publishMemberOf(record, (key) => this.#metadata.repository(key))
    return record.type === 'local' && !record.snapshot ? record : undefined
  }
}
