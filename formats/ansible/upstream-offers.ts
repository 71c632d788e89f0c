/**
 * Turns an upstream's list of versions into entries, by reading the document of each version that is new or has changed. One version fails
 * alone. It is left out if its document is absent or malformed. If the request fails, the version stays listed without a description, so
 * that no client silently gets an older one, and the next check asks again.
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
import { readVersionDocument, versionDocumentIn } from './version-document.reader.js'

export interface VersionDocuments {
  name: string
  /** The address below which each version has its document. */
  folder: string
  read: DocumentSource['read']
  recorded: FindRecordedEntry | undefined
}

const AT_ONCE = 8
/** One check makes no further requests after so many have failed. The next check goes on from there. */
const MAX_FAILURES = 10
const UNDESCRIBED: CollectionEntry = { metadata: undefined, requires_ansible: null, signatures: [] }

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
  const waiting = newestFirst.values()
  const work = async () => {
    for (const one of waiting) {
      if (pace.isDue) await pace.rest()
      const entry = await describer.entryOf(one)
      if (!entry) continue
      const offer = offerOf(documents.name, one, entry)
      budget.spend('characters in entries', offer.meta.length)
      offers.set(one.version, offer)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work))
  const versions = newestFirst.flatMap(({ version }) => offers.get(version) ?? []).reverse()
  return { versions, isComplete: describer.failures === 0 && versions.length === listed.length }
}

class VersionDescriber {
  failures = 0
  readonly #documents: VersionDocuments

  constructor(documents: VersionDocuments) {
    this.#documents = documents
  }

  /** undefined: the version cannot be served. A recorded description stays until the upstream has sent a better one. */
  async entryOf(listed: ListedCollectionVersion): Promise<CollectionEntry | undefined> {
    const recorded = readEntry((await this.#documents.recorded?.(listed.version)) ?? '')
    const known = recorded.mirrored && recorded
    if (known?.mirrored?.listedAs === listed.listedAs) return known
    if (this.failures >= MAX_FAILURES) return known ?? UNDESCRIBED
    try {
      return (await this.#request(listed)) ?? known
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      if (!known && (error.kind === 'invalid' || error.kind === 'too_large')) return undefined
      this.failures++
      return known ?? UNDESCRIBED
    }
  }

  async #request({ version, listedAs }: ListedCollectionVersion): Promise<CollectionEntry | undefined> {
    const { name, folder, read } = this.#documents
    const wanted = { package: name, version }
    const summarize = async (document: Uint8Array) =>
      Buffer.from(JSON.stringify(await readVersionDocument(document, wanted, { client: 'upstreams' })))
    const summary = await read(`${folder}${version}/`, 0, summarize)
    if (!summary) return undefined
    const document = versionDocumentIn(await parseLongJson(summary, 'The summary of a version'), wanted)
    const { metadata, requires_ansible, signatures, artifact } = document
    return { metadata, requires_ansible, signatures, mirrored: { ...artifact, listedAs } }
  }
}

function offerOf(
  name: string,
  { version, publishedAt }: ListedCollectionVersion,
  entry: CollectionEntry,
): OfferedVersion {
  const { sha256 } = entry.mirrored ?? {}
  const files: OfferedVersion['files'] = sha256
    ? [{ path: archivePath(name, version), offered: true, promised: { sha256 } }]
    : []
  return { version, publishedAt, files, meta: JSON.stringify(entry) }
}
