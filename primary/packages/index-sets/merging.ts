/** The part of upstreams in the index sets of a virtual repository: which packages they add, and which of them are hidden here. */
import { RegistryError } from '../../../protocol/errors.js'
import type { IndexSetSupport, MergeSupport, UpstreamIndexSupport } from '../../../protocol/format/index-set.js'
import type { Blobs, Metadata } from '../../../protocol/ports.js'
import type { RepositoryRecord, StoredBlob } from '../../../protocol/records.js'
import type { SingleRepository } from '../../../protocol/repository.js'
import type { ListText } from './list-text.js'
import { MergedLists, type MergePlan } from './merged-lists.js'
import type { PackageSource } from './packages.js'
import { type RecordedSet, readUpstreamSet } from './upstream-sets.js'

export interface IndexMergingParts {
  record: RepositoryRecord
  /** Remote members, in order of priority. */
  members: readonly SingleRepository[]
  support: IndexSetSupport
  upstream: UpstreamIndexSupport
  merging: MergeSupport
  packages: PackageSource
  merges: (name: string) => boolean
  metadata: Pick<Metadata, 'version'>
  blobs: Pick<Blobs, 'open'>
  /** Called with the reason when a member is left out. */
  onFault: (error: RegistryError) => void
}

export interface SetPlan extends MergePlan {
  /** Scopes of the members whose upstreams have no such set. */
  absent: string[]
}

export class IndexMerging {
  readonly #parts: IndexMergingParts
  readonly #lists: MergedLists
  /** Names of the packages that local members know. */
  readonly #known = new Set<string>()

  constructor(parts: IndexMergingParts, write: (body: AsyncIterable<Uint8Array>) => Promise<StoredBlob>) {
    this.#parts = parts
    const { record, merging, merges, packages, support, blobs, onFault } = parts
    this.#lists = new MergedLists({
      scope: record.scope,
      merging,
      merges,
      mergesUpstreams: record.mergesUpstreams === true,
      blobs,
      write,
      support,
      onFault,
      frame: (list, entries) => support.frame?.(list, entries) ?? {},
      hides: (name, version) => this.#known.has(name) && (!merges(name) || hasVersion(packages, name, version())),
    })
  }

  get bytes(): number {
    return this.#lists.bytes
  }

  async start(): Promise<void> {
    for await (const name of this.#parts.packages.names()) this.#known.add(name)
  }

  /** To be called for each package that has changed here. Returns whether that changes what upstreams add. */
  note(name: string): boolean {
    this.#known.add(name)
    return this.#lists.note(name)
  }

  /**
   * `own`: the lists of local packages in the set. `absentBefore`: scopes of members whose upstreams had no such set, which counts while they
   * cannot be asked. undefined: neither an upstream nor a local member has the set.
   */
  async plan(
    set: string,
    own: ReadonlyMap<string, ListText>,
    absentBefore: readonly string[],
  ): Promise<SetPlan | undefined> {
    const { members, upstream: support, merging, metadata, onFault } = this.#parts
    const sets: RecordedSet[] = []
    const absent: string[] = []
    for (const member of members) {
      const { scope } = member.record
      const wasAbsent = absentBefore.includes(scope)
      const found = await readUpstreamSet(member, set, { metadata, support, merging }).catch((error: unknown) => {
        // An upstream that cannot be understood does not stop the others.
        const isWrong = error instanceof RegistryError && error.kind === 'upstream'
        if (!wasAbsent && !isWrong) throw error
        if (isWrong) onFault(error)
        return undefined
      })
      if (found) sets.push(found)
      else absent.push(scope)
    }
    if (sets.length === 0 && own.size === 0) return undefined
    return { ...(await this.#lists.plan(own, sets)), absent }
  }
}

async function hasVersion(packages: PackageSource, name: string, version: string): Promise<boolean> {
  return (await packages.versions(name)).some((one) => one.version === version)
}
