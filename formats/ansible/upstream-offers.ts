/**
 * Turns an upstream's list of versions into entries. Only the newest versions and those that the repository needs are described here, each
 * by a request for its document. The others are listed without a description, which description.ts fetches on demand. One version fails
 * alone. It is left out if its document is absent or malformed. If the request fails, the version stays listed, so that no client silently
 * gets an older one.
 */
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { DocumentSource, FindRecordedEntry } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { parseLongJson } from '../text/json.js'
import { type CollectionEntry, readEntry } from './entry.js'
import { archivePath } from './names.js'
import type { ListedCollectionVersion } from './upstream-pages.js'
import { entryOf, readVersionDocument, versionDocumentIn } from './version-document.reader.js'

export interface VersionDocuments {
  name: string
  /** The address below which each version has its document. */
  folder: string
  read: DocumentSource['read']
  needsEntry: DocumentSource['needsEntry']
  recorded: FindRecordedEntry | undefined
}

/** The number of documents that are requested together. As many of the newest versions are always described, which takes one round. */
const AT_ONCE = 8
/** One check makes no further requests after so many have failed. The next check goes on from there. */
const MAX_FAILURES = 10

/** The oldest version comes first. `isComplete`: every listed version has a current description. Throws `too_large`. */
export async function offersOf(
  listed: readonly ListedCollectionVersion[],
  documents: VersionDocuments,
): Promise<{ versions: OfferedVersion[]; isComplete: boolean }> {
  const budget = new Budget("The upstream's list of versions", { 'characters in entries': 32_000_000 })
  const describer = new VersionDescriber(documents)
  // Clients most likely want the newest versions, so those are requested first. Galaxy lists them first, too.
  const newestFirst = listed.toSorted(
    (a, b) => Number(a.publishedAt < b.publishedAt) - Number(a.publishedAt > b.publishedAt),
  )
  const offers = new Map<string, OfferedVersion>()
  const waiting = newestFirst.entries()
  const work = async () => {
    for (const [position, one] of waiting) {
      if (pace.isDue) await pace.rest()
      const entry = await describer.entryOf(one, position < AT_ONCE)
      if (!entry) continue
      const offer = offerOf(documents.name, one, entry)
      budget.spend('characters in entries', offer.meta.length)
      offers.set(one.version, offer)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work))
  const versions = newestFirst.flatMap(({ version }) => offers.get(version) ?? []).reverse()
  return { versions, isComplete: describer.isComplete && versions.length === listed.length }
}

class VersionDescriber {
  isComplete = true
  #failures = 0
  readonly #documents: VersionDocuments

  constructor(documents: VersionDocuments) {
    this.#documents = documents
  }

  /** undefined: the version cannot be served. A recorded description stays until the upstream has sent a better one. */
  async entryOf(listed: ListedCollectionVersion, isAmongNewest: boolean): Promise<CollectionEntry | undefined> {
    const { name, needsEntry } = this.#documents
    const recorded = readEntry((await this.#documents.recorded?.(listed.version)) ?? '')
    const known = recorded.mirrored && recorded
    if (known?.mirrored?.listedAs === listed.listedAs) return known
    const isWanted = isAmongNewest || ((await needsEntry?.(archivePath(name, listed.version))) ?? true)
    try {
      if (isWanted && this.#failures < MAX_FAILURES) return (await this.#request(listed)) ?? known
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      if (!known && (error.kind === 'invalid' || error.kind === 'too_large')) return undefined
      this.#failures++
    }
    this.isComplete = false
    return (isWanted && known) || { metadata: undefined, requires_ansible: listed.requiresAnsible, signatures: [] }
  }

  async #request({ version, listedAs }: ListedCollectionVersion): Promise<CollectionEntry | undefined> {
    const { name, folder, read } = this.#documents
    const wanted = { package: name, version }
    const summarize = async (document: Uint8Array) =>
      Buffer.from(JSON.stringify(await readVersionDocument(document, wanted, { client: 'upstreams' })))
    const summary = await read(`${folder}${version}/`, 0, summarize)
    if (!summary) return undefined
    return entryOf(versionDocumentIn(await parseLongJson(summary, 'The summary of a version'), wanted), listedAs)
  }
}

function offerOf(
  name: string,
  { version, publishedAt }: ListedCollectionVersion,
  entry: CollectionEntry,
): OfferedVersion {
  const { sha256 } = entry.mirrored ?? {}
  const files: OfferedVersion['files'] = [
    { path: archivePath(name, version), offered: true, ...(sha256 && { promised: { sha256 } }) },
  ]
  return { version, publishedAt, files, meta: JSON.stringify(entry) }
}
