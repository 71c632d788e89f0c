/**
 * Keeps packages with many versions in memory for a while, as people know them. A page about a package asks several questions, and each
 * would read all its versions. A package is kept under its stamp, so a change or another set of rules or members reads it again. Packages
 * that an upstream could have a part in are not kept, since asking for their stamp may ask the upstream. Packages whose versions have trees
 * of files are always kept, because a few such versions cost as much as thousands of others.
 */
import { LRUCache } from 'lru-cache'
import type { VersionRecord } from '../../contract/records/packages.js'
import type { Repository } from '../../format/repository.js'

/** Smaller packages are read again quickly enough. */
const LEAST_VERSIONS = 200
/** A version takes about a kilobyte, besides its entry. */
const KEPT_VERSIONS = 50_000
const KEPT_MS = 300_000

interface StampedPackage<Shown> {
  stamp: string
  shown: Shown
}

export class LargePackages<Shown extends { versions: readonly { record: Pick<VersionRecord, 'meta'> }[] }> {
  readonly #kept = new LRUCache<string, StampedPackage<Shown>>({
    maxSize: KEPT_VERSIONS,
    sizeCalculation: ({ shown }) => shown.versions.reduce((sum, { record }) => sum + 1 + (record.meta.length >> 10), 1),
    ttl: KEPT_MS,
    ttlAutopurge: true,
  })
  /** Reads that are under way, by key and stamp. */
  readonly #reading = new Map<string, Promise<Shown | undefined>>()

  /** `read` must return the whole package, as everybody sees it who may see all its files. */
  async get(
    repository: Repository,
    name: string,
    read: () => Promise<Shown | undefined>,
    hasTrees = false,
  ): Promise<Shown | undefined> {
    if (!hasTrees && (repository.record.type === 'remote' || repository.virtual?.hasRemoteMember)) return read()
    const entry = await repository.package(name)
    if (!entry || (!hasTrees && entry.versions < LEAST_VERSIONS)) return read()
    // A stamp does not cover the parts of a package, which other members of a virtual repository may provide.
    const key = `${repository.record.scope}\0${name}\0${repository.virtual?.readableMembers ?? ''}`
    // The stamp is taken first, so that what is kept is never older than its stamp.
    const stamp = await repository.stamp(name)
    const known = this.#kept.get(key)
    if (known?.stamp === stamp) return known.shown
    const shown = await this.#shared(`${key}\0${stamp}`, read)
    if (shown) this.#kept.set(key, { stamp, shown })
    return shown
  }

  #shared(key: string, read: () => Promise<Shown | undefined>): Promise<Shown | undefined> {
    const running = this.#reading.get(key) ?? read().finally(() => this.#reading.delete(key))
    this.#reading.set(key, running)
    return running
  }
}
