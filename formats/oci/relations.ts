/**
 * The references between the manifests of an image, and what a deletion removes: the manifests that only the deleted one needed, those that
 * refer to them as their subject (signatures, SBOMs), and blobs that no remaining manifest refers to. Everything that a tag, another index
 * or another subject needs stays.
 */
import type { PackageRecords } from '../../protocol/format/repository.js'
import { withoutAnnotations } from './annotations.js'
import { readEntry } from './entry.js'
import { INDEXES } from './manifest.js'

interface Related {
  /** The digests of its blobs and manifests. */
  references: readonly string[]
  /** The digest of its subject. */
  subject: string | undefined
  tags: string[]
}

/** Tags that clients create for manifests with a subject: those of the specification's referrers tag schema, and those of cosign. */
const ABOUT = /^sha256-([0-9a-f]{64})(?:\.(?:sig|att|sbom))?$/

export class Relations {
  readonly #manifests: ReadonlyMap<string, Related>
  /** The digests of the indexes that contain a manifest, by its digest. */
  readonly #indexes = new Map<string, string[]>()
  /** The digests of the manifests that refer to another one by their subject or by a tag, by the digest of that one. */
  readonly #about = new Map<string, string[]>()
  /** Counted when they are first needed, so that asking about each of many images does not go through all manifests again. */
  #referenceCounts: ReadonlyMap<string, number> | undefined

  private constructor(manifests: ReadonlyMap<string, Related>) {
    this.#manifests = manifests
    for (const [digest, { references, subject, tags }] of manifests) {
      const subjects = tags.map(subjectOf)
      for (const one of [subject, ...subjects]) if (one !== undefined) add(this.#about, one, digest)
      // The index under a referrers tag lists manifests, but does not need them.
      const isList = tags.length > 0 && subjects.every((one) => one !== undefined)
      if (!isList) for (const one of references) if (manifests.has(one)) add(this.#indexes, one, digest)
    }
  }

  /** With `withBlobs: false`, only references to manifests are kept, so that memory does not grow with the number of layers. */
  static async of(repository: PackageRecords, name: string, { withBlobs = true } = {}): Promise<Relations> {
    const manifests = new Map<string, Related>()
    for await (const { version, meta } of repository.versions(name)) {
      const { mediaType, references, subject } = readEntry(withoutAnnotations(meta))
      const isKept = withBlobs || INDEXES.includes(mediaType)
      manifests.set(version, { references: isKept ? references : [], subject, tags: [] })
    }
    for (const [tag, digest] of Object.entries(await repository.tags(name))) manifests.get(digest)?.tags.push(tag)
    return new Relations(manifests)
  }

  has(digest: string): boolean {
    return this.#manifests.has(digest)
  }

  /** The manifests that say something about this one. */
  referrers(digest: string): readonly string[] {
    return this.#about.get(digest) ?? []
  }

  tags(digest: string): readonly string[] {
    return this.#manifests.get(digest)?.tags ?? []
  }

  /** An index that contains the manifest. */
  indexOf(digest: string): string | undefined {
    return this.#indexes.get(digest)?.[0]
  }

  /** A manifest that refers to the blob or manifest. */
  user(digest: string): string | undefined {
    for (const [user, { references }] of this.#manifests) if (references.includes(digest)) return user
    return undefined
  }

  /** Whether an index contains the manifest, or it says something about another manifest that is here. */
  isPart(digest: string): boolean {
    if (this.#indexes.has(digest)) return true
    const { subject, tags = [] } = this.#manifests.get(digest) ?? {}
    return [subject, ...tags.map(subjectOf)].some((one) => one !== undefined && this.#manifests.has(one))
  }

  /** The digests of its blobs and manifests. */
  references(digest: string): readonly string[] {
    return this.#manifests.get(digest)?.references ?? []
  }

  /** The digests of everything that a pull of the manifest can ask for, besides the manifest itself. */
  neededBy(digest: string): Set<string> {
    const needed = new Set(this.references(digest))
    for (const one of needed) for (const next of this.references(one)) needed.add(next)
    needed.delete(digest)
    return needed
  }

  /** The manifests, and all others that are removed with them. */
  goingWith(...digests: string[]): Set<string> {
    const going = new Set(digests)
    // The loop also visits digests that are added to the set on the way. Each removal can make further manifests removable.
    for (const one of going)
      for (const next of [...(this.#manifests.get(one)?.references ?? []), ...(this.#about.get(one) ?? [])])
        if (this.#manifests.has(next) && !this.isNeeded(next, going)) going.add(next)
    return going
  }

  /** The digests that only these manifests refer to. */
  onlyNamedBy(manifests: ReadonlySet<string>): Set<string> {
    this.#referenceCounts ??= this.#countReferences(this.#manifests.keys())
    const all = this.#referenceCounts
    const own = [...this.#countReferences(manifests)]
    return new Set(own.flatMap(([digest, count]) => (all.get(digest) === count ? digest : [])))
  }

  /** How often these manifests refer to each digest. */
  #countReferences(manifests: Iterable<string>): Map<string, number> {
    const counts = new Map<string, number>()
    for (const digest of manifests)
      for (const one of this.references(digest)) counts.set(one, (counts.get(one) ?? 0) + 1)
    return counts
  }

  /** The digests that any manifest refers to. */
  named(): Set<string> {
    return this.onlyNamedBy(new Set(this.#manifests.keys()))
  }

  /** True when a tag, an index or a subject outside of `going` keeps the manifest. */
  isNeeded(digest: string, going: ReadonlySet<string> = new Set()): boolean {
    const { subject, tags = [] } = this.#manifests.get(digest) ?? {}
    if (subject !== undefined && !going.has(subject)) return true
    if (tags.some((tag) => !going.has(subjectOf(tag) ?? ''))) return true
    return (this.#indexes.get(digest) ?? []).some((index) => !going.has(index))
  }
}

/** The manifest that a tag says something about; undefined for other tags. */
export function subjectOf(tag: string): string | undefined {
  const [, hex] = ABOUT.exec(tag) ?? []
  return hex === undefined ? undefined : `sha256:${hex}`
}

function add(lists: Map<string, string[]>, key: string, value: string): void {
  const list = lists.get(key)
  if (list) list.push(value)
  else lists.set(key, [value])
}
