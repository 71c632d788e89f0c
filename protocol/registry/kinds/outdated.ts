/**
 * A member of a virtual repository whose data is too old to be served at the moment. It lists nothing, and requests for packages that it
 * has are refused with the reason: neither "not found" nor another member's answer would be correct. Other members answer for packages
 * that it does not have.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { MemberRestriction, SingleRepository } from '../../format/repository.js'
import type { RegistryError } from '../../runtime/errors.js'
import { keepFormerMembers } from './former-members.js'
import { UNKNOWN } from './recorded.js'

export class OutdatedRepository implements SingleRepository {
  static {
    keepFormerMembers(OutdatedRepository, 'upstream')
  }

  readonly key: string
  readonly record: RepositoryRecord
  readonly target = undefined
  readonly upstream: SingleRepository['upstream']
  readonly screen: SingleRepository['screen']
  readonly virtual = undefined
  readonly restriction: MemberRestriction | undefined
  readonly whole = undefined
  readonly isOutdated = true
  readonly licenceOf = undefined
  readonly #inner: SingleRepository
  readonly #refusal: RegistryError

  constructor(inner: SingleRepository, refusal: RegistryError) {
    this.key = inner.key
    this.record = inner.record
    this.#inner = inner
    this.#refusal = refusal
    this.upstream = inner.upstream && {
      ...inner.upstream,
      freshness: () => undefined,
      revalidating: () => this,
      // The refusal is no outage of the upstream, so a later member must not answer in its place.
      unlessAway: (answer) => answer,
    }
    this.screen = inner.screen
    this.restriction = inner.restriction
  }

  get revision(): number {
    return this.#inner.revision
  }

  async stamp(name: string): Promise<string> {
    await this.package(name)
    return UNKNOWN
  }

  async package(name: string): Promise<undefined> {
    if (await this.#inner.package(name)) throw this.#refusal
  }

  async packages(): Promise<never[]> {
    return []
  }

  outline(): Promise<never> {
    return Promise.reject(this.#refusal)
  }

  async *versions(name: string): AsyncIterable<never> {
    await this.package(name)
    yield* []
  }

  version(name: string): Promise<undefined> {
    return this.package(name)
  }

  async tags(name: string): Promise<Record<string, string>> {
    await this.package(name)
    return {}
  }

  tag(name: string): Promise<undefined> {
    return this.package(name)
  }

  async file(path: string): Promise<undefined> {
    if (await this.#inner.file(path)) throw this.#refusal
  }

  fileOrArrival(path: string): Promise<undefined> {
    return this.file(path)
  }

  async owner(path: string): Promise<undefined> {
    if (await this.#inner.owner(path)) throw this.#refusal
  }

  recorded(name: string): Promise<undefined> {
    return this.package(name)
  }

  async files(): Promise<never[]> {
    return []
  }

  open(): Promise<never> {
    return Promise.reject(this.#refusal)
  }

  ready(): undefined {
    return undefined
  }

  fileStamp(): undefined {
    return undefined
  }

  held(): SingleRepository {
    return new OutdatedRepository(this.#inner.held(), this.#refusal)
  }
}
