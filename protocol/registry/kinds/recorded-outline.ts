/** The outline of the packages that have records in one scope. It is read once; after that, only changed packages are read again. */
import { isIndexSet } from '../../contract/records/packages.js'
import type { Outline } from '../../format/sections.js'
import { SerialQueue } from '../../runtime/turn.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { usableVersions } from './usable.js'

export class RecordedOutline {
  readonly #metadata: Metadata
  readonly #scope: string
  readonly #turn = new SerialQueue()
  /** `Package.last` by name. The map is replaced and never changed, since earlier outlines must go on agreeing with their stamps. */
  #packages: ReadonlyMap<string, number> = new Map<string, number>()
  /** The revisions of the scope at which the packages were last read, and at which they had last changed. */
  #readAt = Number.NEGATIVE_INFINITY
  #changedAt = 0

  constructor(metadata: Metadata, scope: string) {
    this.#metadata = metadata
    this.#scope = scope
  }

  async current(): Promise<Outline> {
    const [metadata, scope] = [this.#metadata, this.#scope]
    if (this.#readAt !== metadata.revision(scope)) await this.#turn.run(() => this.#update())
    const packages = this.#packages
    const records = { versions: (name: string) => metadata.versions(scope, name) }
    return {
      stamp: `${scope}@${metadata.clock.origin}.${this.#changedAt}`,
      names: () => packages.keys(),
      claims: (name) => packages.has(name),
      package: (name) =>
        packages.has(name)
          ? {
              stamp: `${scope}:${metadata.head.epoch}.${packages.get(name)}`,
              versions: () => usableVersions(records, name),
            }
          : undefined,
    }
  }

  async #update(): Promise<void> {
    const [metadata, scope] = [this.#metadata, this.#scope]
    const revision = metadata.revision(scope)
    const names = metadata.changedSince(scope, this.#readAt)?.filter((name) => name !== '' && !isIndexSet(name))
    if (names?.length !== 0) {
      const packages = new Map(names && this.#packages)
      for (const name of names ?? []) {
        const last = await metadata.stamp(scope, name)
        if (last === 0) packages.delete(name)
        else packages.set(name, last)
      }
      if (!names) for await (const { name, last } of metadata.allPackages(scope)) packages.set(name, last)
      this.#packages = packages
      this.#changedAt = revision
    }
    this.#readAt = revision
  }
}
