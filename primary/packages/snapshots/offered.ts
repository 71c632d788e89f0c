/**
 * Decides whether the snapshot of a remote repository offers a file that it has not stored yet. It does if a recorded listing, index or
 * manifest names the file. Where listings name no files, as in Maven, the file must belong to a version that was known, and be
 * immutable or only describe that version.
 */
import { LRUCache } from 'lru-cache'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { isListOfFiles, type OfferSupport } from '../../../protocol/format/index-set.js'
import type { OwningVersion, UpstreamProtocol } from '../../../protocol/format/upstream.js'
import { recordedLists } from '../../../protocol/registry/catalogue/offers.js'
import { entriesOfList } from '../../../protocol/registry/kinds/list-entries.js'
import type { OriginFileRequest } from '../../../protocol/registry/kinds/origin.js'
import type { ListingCache } from '../../../protocol/registry/kinds/remote/listings.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface OfferedFilesParts {
  metadata: Metadata
  blobs: Pick<Blobs, 'open'>
  listings: Pick<ListingCache, 'read'>
}

/** Maps each path to its owner as JSON. Substrings of the list would keep the list's whole text in memory. */
type ListedFiles = Map<string, string>

const FILES_REMEMBERED = 300_000
const MOST_NEIGHBOURS = 5000

export class OfferedFiles {
  readonly #parts: OfferedFilesParts
  readonly #lists = new LRUCache<string, ListedFiles, () => Promise<ListedFiles>>({
    maxSize: FILES_REMEMBERED,
    sizeCalculation: ({ size }) => size + 1,
    ignoreFetchAbort: true,
    fetchMethod: (_, __, { context }) => context(),
  })

  constructor(parts: OfferedFilesParts) {
    this.#parts = parts
  }

  /** The version of the file, with the hashes that it must have; undefined: the snapshot does not offer it. */
  async owner(
    record: RepositoryRecord,
    { mutable, describesVersion, indexSets, lookup, listing }: UpstreamProtocol,
    wanted: OriginFileRequest,
  ): Promise<OwningVersion | undefined> {
    const { path } = wanted
    if (mutable?.(path) && !describesVersion?.(path)) return undefined
    if (indexSets?.offers) return this.#inIndexes(record, indexSets.offers, wanted)
    const owner = await wanted.owner()
    // The file of a section has an owner in a snapshot only if it is listed.
    if (!owner || listing?.sections) return owner
    const isOffered = lookup
      ? await this.isMentioned(record, listing?.packageOf(path) ?? wanted.package, owner.version)
      : await this.#isKnown(record, wanted, owner.version)
    return isOffered ? owner : undefined
  }

  /** Whether a recorded document of the package, such as the manifest of an image, names the digest. */
  async isMentioned({ scope }: RepositoryRecord, name: string, digest: string): Promise<boolean> {
    const { metadata, blobs } = this.#parts
    for await (const { files } of metadata.versions(scope, name))
      for (const file of files)
        if ('digest' in file && (await collect((await blobs.open(file, scope)).read(), file.size)).includes(digest))
          return true
    return false
  }

  async #isKnown({ scope }: RepositoryRecord, wanted: OriginFileRequest, version: string): Promise<boolean> {
    const { metadata, blobs, listings } = this.#parts
    const { path, package: name } = wanted
    const { blob } = (await metadata.listing(scope, name)) ?? {}
    const listing = blob && (await listings.read(name, blob, () => blobs.open(blob, scope)))
    if (await listing?.version(version)) return true
    const prefix = path.slice(0, path.lastIndexOf('/') + 1)
    const neighbours = await metadata.files(scope, { prefix, limit: MOST_NEIGHBOURS })
    return neighbours.some((file) => file.package === name && file.version === version)
  }

  async #inIndexes(
    record: RepositoryRecord,
    support: OfferSupport,
    wanted: OriginFileRequest,
  ): Promise<OwningVersion | undefined> {
    const isList = (path: string) => isListOfFiles(support, path)
    for (const list of await recordedLists(this.#parts.metadata, record, { ...support, isList })) {
      const key = `${list.digest} ${list.path}`
      const listed = await this.#lists.fetch(key, { context: () => this.#read(record, support, list) })
      const found = listed?.get(wanted.path)
      if (found === undefined) continue
      const owner = JSON.parse(found) as OwningVersion
      // An entry that only names files, such as that of a source package, leaves the version to the path.
      return { ...owner, version: owner.version || ((await wanted.owner())?.version ?? '') }
    }
    return undefined
  }

  async #read({ scope }: RepositoryRecord, support: OfferSupport, list: RecordedFile): Promise<ListedFiles> {
    const listed: ListedFiles = new Map()
    for await (const entries of entriesOfList(list.path, await this.#parts.blobs.open(list, scope), support.entries))
      for (const entry of entries) {
        const { version = '', files = support.filesIn?.(list.path, entry) ?? [] } = support.read(entry, list.path) ?? {}
        for (const { path, promised } of files)
          listed.set(Buffer.from(path).toString(), JSON.stringify({ version, promised }))
      }
    return listed
  }
}
