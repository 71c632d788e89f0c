/** Shared by all parts of the accounts: the replicated records, a way to change them, and a lock for changes. */

import {
  FLEET,
  type FleetRecordKind,
  type FleetRecords,
  type Position,
  type Step,
} from '../../../protocol/contract/records/changes.js'
import type {
  GroupRecord,
  ProjectRecord,
  RoleRecord,
  TokenRecord,
  UserRecord,
} from '../../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export class Directory {
  /** Serializes changes. Code that checks something before it writes runs inside. */
  readonly turn = new SerialQueue()
  readonly #metadata: Metadata
  readonly #ledger: Ledger

  constructor(metadata: Metadata, ledger: Ledger) {
    this.#metadata = metadata
    this.#ledger = ledger
  }

  user(name: string): UserRecord | undefined {
    return this.#metadata.access('user', name)
  }

  token(id: string): TokenRecord | undefined {
    return this.#metadata.access('token', id)
  }

  group(name: string): GroupRecord | undefined {
    return this.#metadata.access('group', name)
  }

  role(name: string): RoleRecord | undefined {
    return this.#metadata.access('role', name)
  }

  project(key: string): ProjectRecord | undefined {
    return this.#metadata.access('project', key)
  }

  repositories(): RepositoryRecord[] {
    return this.#metadata.repositories()
  }

  all<K extends FleetRecordKind>(kind: K): FleetRecords[K][] {
    return this.#metadata.accessAll(kind)
  }

  tokensOf(user: string): TokenRecord[] {
    return this.all('token').filter((token) => token.user === user)
  }

  /**
   * Commits the user's record again, unchanged, so that every cache of verified passwords drops the user. Call it inside
   * `turn`.
   */
  async touch(user: UserRecord): Promise<void> {
    await this.commit([{ kind: 'access', subject: 'user', id: user.name, record: { ...user } }], user.name)
  }

  /** Commits all steps or none. The changes are visible as soon as it returns. */
  commit(steps: Step[], by: string): Promise<Position> {
    return this.#ledger.commit({ scope: FLEET, steps, by })
  }
}

export function putToken(token: TokenRecord): Step {
  return { kind: 'access', subject: 'token', id: token.id, record: token }
}

export function dropToken(id: string): Step {
  return { kind: 'access', subject: 'token', id, record: null }
}
