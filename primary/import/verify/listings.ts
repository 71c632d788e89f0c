/**
 * Compares the index of one package by its meaning. Both documents go through the reader that the format has for upstreams, so layout, order,
 * dates and addresses do not matter.
 */
import { documentSources, pagesFrom } from '../../../formats/text/inventory.js'
import type { PackageListing } from '../../../protocol/contract/records/listing.js'
import type { OtherDocument, OtherRegistry } from '../../../protocol/format/inventory.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { listingDifferences } from './listing-differences.js'
import type { RepositoryPair } from './pair.js'
import { askEveryone } from './question.js'
import type { VerifyRun } from './run.js'
import { readWith, type Side, type SideAnswer } from './sides.js'

/** A document about all packages, cut into the part of each. */
type SharedListing = Omit<OtherDocument, 'body'> & { parts: Map<string, Uint8Array> }

const NO_INDEX = 'The source serves no index of these packages'

export class ListingComparison {
  readonly #run: VerifyRun
  readonly #pair: RepositoryPair
  readonly #shared = new Map<Side, Promise<SideAnswer<SharedListing>>>()

  constructor(run: VerifyRun, pair: RepositoryPair) {
    this.#run = run
    this.#pair = pair
  }

  /** The old address of a package's index, if it follows from the name. */
  addressOf(name: string): URL | undefined {
    const base = this.#base('source')
    const path = base && this.#pair.format.upstream?.listing?.ask(name, base)?.path
    return path === undefined ? undefined : new URL(path, base)
  }

  /** `isLocal`: the package was published at the source, so all its tags are looked up. Those of an upstream could be thousands. */
  async compare(name: string, isLocal: boolean): Promise<void> {
    const [run, pair] = [this.#run, this.#pair]
    if (!this.addressOf(name) || !pair.once.add(`listing ${name}`)) return
    const { findings } = run
    const place = { ...pair.place, path: name }
    const reported = new Set<string>()
    await findings.attempt(place, async () => {
      const served = await askEveryone<PackageListing>(run, {
        pair,
        place,
        noun: 'the index of the package',
        ask: (side, which, isCompared) => this.#read(side, which, name, isLocal && !isCompared),
        async compare(source, cairn, { name: user }, isCompared) {
          for (const { about, message, paths } of listingDifferences(pair, name, source, cairn)) {
            if (reported.has(about)) continue
            reported.add(about)
            const where = { ...place, otherPaths: paths, ...(isCompared && { user }) }
            await findings.difference('index', where, isCompared ? `For ${user}: ${message}` : message)
          }
        },
        async isHarmless(only, listing) {
          if (listing?.versions.length === 0 && Object.keys(listing.tags).length === 0) return true
          // Some registries have no such indexes. Where the plan joins repositories, each old address shows the packages of all.
          const isOptional = pair.format.upstream?.listing?.withoutListing !== undefined || pair.sources > 1
          if (only === 'source' || !isOptional) return false
          findings.note(NO_INDEX, name)
          return true
        },
      })
      if (served === 'both') findings.counts.indexes++
      if (served === 'neither') findings.note(NO_INDEX, name)
    })
  }

  #base(which: 'source' | 'cairn'): URL | undefined {
    const { bases, support } = this.#pair
    return bases && new URL(support.listingFolder ?? './', bases[which])
  }

  async #read(
    side: Side,
    which: 'source' | 'cairn',
    name: string,
    resolvesTags: boolean,
  ): Promise<SideAnswer<PackageListing>> {
    const [base, listing] = [this.#base(which), this.#pair.format.upstream?.listing]
    if (!base || !listing) return { status: 404 }
    try {
      const shared = listing.parts && (await this.#sharedListing(side, base, name))
      if (shared && !shared.value) return { status: shared.status }
      return await readWith(side, base, base.pathname + name, async (registry) => {
        const sourceOf = documentSources(registry)
        if (shared?.value) {
          const part = shared.value.parts.get(name)
          return part && listing.parse(name, part, sourceOf({ ...shared.value, body: Buffer.alloc(0) }))
        }
        const located = await listing.locate?.(sourceOf({ url: base, headers: new Map(), body: Buffer.alloc(0) }), name)
        const { path = '', headers = {} } = listing.ask(name, located ?? base) ?? {}
        const pages = pagesFrom(registry, path, { headers })
        const { value: first } = await pages.next()
        if (!first) return undefined
        async function* rest(): AsyncGenerator<Uint8Array, void, undefined> {
          for await (const { body } of pages) yield body
        }
        const parsed = await listing.parse(name, first.body, { ...sourceOf(first), rest })
        return resolvesTags ? this.#withTagsResolved(registry, name, parsed) : parsed
      })
    } catch (cause) {
      if (!(cause instanceof RegistryError)) throw cause
      const whose = which === 'source' ? "The source's" : "Cairn's"
      throw new RegistryError(cause.kind, `${whose} index could not be read: ${cause.message}`, { cause })
    }
  }

  #sharedListing(side: Side, base: URL, name: string): Promise<SideAnswer<SharedListing>> {
    const listing = this.#pair.format.upstream?.listing
    const answer =
      this.#shared.get(side) ??
      readWith(side, base, base.pathname, async (registry) => {
        const document = await registry.document(listing?.ask(name, base)?.path ?? '')
        if (!document) return undefined
        const parts = new Map<string, Uint8Array>()
        for await (const [one, part] of listing?.parts?.(document.body) ?? []) parts.set(one, part)
        return { url: document.url, headers: document.headers, parts }
      })
    this.#shared.set(side, answer)
    return answer
  }

  /** For formats whose lists of tags do not say which version each one names. */
  async #withTagsResolved(registry: OtherRegistry, name: string, listing: PackageListing): Promise<PackageListing> {
    const { lookup } = this.#pair.format.upstream ?? {}
    if (!lookup) return listing
    const tags = new Map(Object.entries(listing.tags))
    // Only the version is wanted, so the format need not read any further document.
    const known = { repository: this.#pair.record, isRecorded: async () => true, async *pages() {} }
    for (const [reference, listed] of tags) {
      if (listed !== '') continue
      const [{ path = '', headers = {} } = {}] = lookup.ask(name, reference)
      const document = await registry.document(path, { headers })
      const version =
        document &&
        (lookup.versionIn?.(document.headers) ??
          (await lookup.parse({ name, reference }, document.body, { ...documentSources(registry)(document), ...known }))
            ?.version)
      tags.set(reference, version ?? 'not served')
    }
    return { ...listing, tags: Object.fromEntries(tags) }
  }
}
