/**
 * Upstreams that describe all their packages in one document. Each package gets a listing of its own, as from other upstreams, and those
 * that have not changed are left alone: the document may have tens of megabytes, and changes often in a few places.
 */
import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { Step } from '../../../protocol/contract/records/changes.js'
import { ALL_PACKAGES } from '../../../protocol/contract/records/listing.js'
import type { OriginCheck } from '../../../protocol/format/freshness.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { readDocument } from './document.js'
import { firstSightings, type ListingCheck, type ListingParts, requestDocument, storeListing } from './listing.js'
import { blamingUpstream, validators } from './reply.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
const REMEMBERED = 100_000
/** Steps that are committed together. */
const AT_ONCE = 500

export class WholeDocuments {
  readonly #parts: ListingParts
  /** Digests of the parts that were last recorded, by upstream, scope and package. */
  readonly #recorded = lru<string>(REMEMBERED)

  constructor(parts: ListingParts) {
    this.#parts = parts
  }

  async check(check: ListingCheck): Promise<OriginCheck> {
    const { repository, listing } = check
    const { metadata, documents, maxDocumentBytes } = this.#parts
    const { scope } = repository
    const found = await requestDocument(check, ALL_PACKAGES, this.#parts)
    if ('known' in found) return found
    const { reply, headers, before: recorded } = found
    const document = await readDocument(reply, maxDocumentBytes)
    const packages: (readonly [name: string, part: Uint8Array])[] = []
    await blamingUpstream(reply.url, async () => {
      for await (const one of listing.parts?.(document) ?? []) packages.push(one)
    })
    const source = check.contextOf(reply, headers)
    const changes: { step: Step; key: string; digest: string }[] = []
    for (const [name, part] of packages) {
      const key = `${repository.upstream}\0${scope}\0${name}`
      const digest = createHash('sha256').update(part).digest('base64')
      if (this.#recorded.get(key) === digest) continue
      const before = await metadata.listing(scope, name)
      const parsed = await blamingUpstream(reply.url, () => listing.parse(name, part, source))
      const times = firstSightings({ repository, name }, reply, before?.blob, this.#parts)
      const blob = await storeListing(name, parsed, times, this.#parts)
      await documents.put(scope, name, { ...validators(repository, reply), urls: check.elsewhere(parsed.urls) })
      if (before && blob.digest !== before.blob.digest)
        await this.#parts.replaced.compareListing(repository, name, blob)
      if (blob.digest === before?.blob.digest) this.#recorded.set(key, digest)
      else changes.push({ step: { kind: 'listing', package: name, blob }, key, digest })
      await setImmediate()
    }
    for (let at = 0; at < changes.length; at += AT_ONCE) {
      const group = changes.slice(at, at + AT_ONCE)
      await this.#commit(
        scope,
        group.map(({ step }) => step),
      )
      for (const { key, digest } of group) this.#recorded.set(key, digest)
    }
    const names = packages.map(([name]) => name)
    const blob = await this.#storeNames(names)
    if (blob.digest !== recorded?.digest) await this.#commit(scope, [{ kind: 'listing', package: ALL_PACKAGES, blob }])
    await documents.put(scope, ALL_PACKAGES, { ...validators(repository, reply), urls: {} })
    return { known: true, stale: false, ageSeconds: 0 }
  }

  #storeNames(names: readonly string[]) {
    const tags = Object.fromEntries(names.toSorted().map((name) => [name, '']))
    const listing = { created: BEGINNING, modified: BEGINNING, meta: '', tags, versions: [] }
    return storeListing(ALL_PACKAGES, listing, async (offer) => offer, this.#parts)
  }

  async #commit(scope: string, steps: Step[]): Promise<void> {
    await this.#parts.ledger.commit({ scope, steps, by: this.#parts.by })
  }
}
