/**
 * Remembers a few addresses at which each upstream has served something lately, for lockout.ts. They are stored among the documents, so
 * they outlast a restart. Until the first one is stored, the addresses of recorded listings stand in for them.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { lru } from '../../../protocol/runtime/lru.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type Documents, documentOf } from './documents.js'

export interface ServedAddress {
  /** The package that the address belongs to. */
  subject: string
  url: URL
  /** At most `Accept`, without which registries of images deny that they have a manifest. It is not stored. */
  headers: Record<string, string>
}

export interface ServedAddressesParts {
  documents: Documents
  metadata: Pick<Metadata, 'packages'>
  formatOf: (repository: RepositoryRecord) => Format
  nowMs: () => number
}

interface ServedLately {
  /** Newest first, each of another subject. */
  addresses: readonly ServedAddress[]
  storedAtMs: number
}

/** No package and no path has this name. */
const DOCUMENT = '//served'
const [UPSTREAMS, SUBJECTS, PACKAGES_TRIED] = [10_000, 3, 20]
const STORE_EVERY_MS = 600_000

export class ServedAddresses {
  readonly #parts: ServedAddressesParts
  readonly #known = lru<ServedLately>(UPSTREAMS)

  constructor(parts: ServedAddressesParts) {
    this.#parts = parts
  }

  async of(repository: RepositoryRecord, base: URL): Promise<readonly ServedAddress[]> {
    return (await this.#lately(repository, base)).addresses
  }

  async note(repository: RepositoryRecord, base: URL, address: ServedAddress): Promise<void> {
    // The front page of a private upstream may be open to everybody. It counts only if it was requested as a listing.
    if (address.url.href === base.href && address.headers.accept === undefined) return
    const { documents, nowMs } = this.#parts
    const lately = await this.#lately(repository, base)
    const before = lately.addresses
    lately.addresses = [address, ...before.filter(({ subject }) => subject !== address.subject)].slice(0, SUBJECTS)
    if (lately.addresses.length === before.length && Math.abs(nowMs() - lately.storedAtMs) < STORE_EVERY_MS) return
    lately.storedAtMs = nowMs()
    const { scope, upstream = '' } = repository
    const urls = Object.fromEntries(lately.addresses.map(({ subject, url }) => [subject, url.href]))
    await documents.put(scope, DOCUMENT, { upstream, etag: undefined, modified: undefined, urls })
  }

  async #lately(repository: RepositoryRecord, base: URL): Promise<ServedLately> {
    const key = `${repository.scope} ${repository.upstream}`
    const known = this.#known.get(key)
    if (known) return known
    const stored = await documentOf(this.#parts.documents, repository, DOCUMENT)
    const addresses = stored
      ? Object.entries(stored.urls).map(([subject, url]) => ({ subject, url: new URL(url), headers: {} }))
      : await this.#ofListings(repository, base)
    const lately = this.#known.get(key) ?? { addresses, storedAtMs: Number.NEGATIVE_INFINITY }
    this.#known.set(key, lately)
    return lately
  }

  /** No address is guessed: a bucket refuses a wrong one, and would seem to refuse everything. */
  async #ofListings(repository: RepositoryRecord, base: URL): Promise<ServedAddress[]> {
    const { documents, metadata, formatOf } = this.#parts
    const { listing } = formatOf(repository).upstream ?? {}
    if (!listing || listing.locate || listing.sections || listing.askMore) return []
    const addresses: ServedAddress[] = []
    for (const { name } of await metadata.packages(repository.scope, { limit: PACKAGES_TRIED, withListed: true })) {
      const question = (await documentOf(documents, repository, name)) && listing.ask(name, base)
      const url = question && new URL(question.path, base)
      if (url?.origin === base.origin) addresses.push({ subject: name, url, headers: {} })
      if (addresses.length === SUBJECTS) break
    }
    return addresses
  }
}
