/**
 * A member of a virtual repository whose data is too old to be served at the moment. It lists nothing, and requests for packages that it
 * has are refused with the reason: neither "not found" nor another member's answer would be correct. Other members answer for packages
 * that it does not have.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { MemberRestriction, Repository } from '../../format/repository.js'
import type { RegistryError } from '../../runtime/errors.js'
import { UNKNOWN } from './recorded.js'

export class OutdatedRepository implements Repository {
  readonly key: string
  readonly record: RepositoryRecord
  readonly target = undefined
  readonly #inner: Repository
  readonly #refusal: RegistryError

  constructor(inner: Repository, refusal: RegistryError) {
    this.key = inner.key
    this.record = inner.record
    this.#inner = inner
    this.#refusal = refusal
  }

  get restriction(): MemberRestriction | undefined {
    return this.#inner.restriction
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

  packageOf(path: string): string | undefined {
    return this.#inner.packageOf?.(path)
  }

  async files(): Promise<never[]> {
    return []
  }

  open(): Promise<never> {
    return Promise.reject(this.#refusal)
  }

  held(): Repository {
    return new OutdatedRepository(this.#inner.held(), this.#refusal)
  }
}
