/**
 * Asks an upstream for the dates that its listings and the records of its files lack: by HEAD, or else in the document that the format
 * names. It is called only when a minimum age or a freeze depends on the answer. What the upstream tells is recorded, and never asked again.
 *
 * Only the newest versions of a long listing are looked up. The others stay listed, and each of their files is judged when it is requested.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile, UpstreamFile } from '../../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../../protocol/contract/records/listing.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { earliest } from '../../../protocol/registry/kinds/dates.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import { fileUrl } from './addresses.js'
import { documentOf, type UpstreamDocument } from './documents.js'
import { isAtForge } from './forges.js'
import { type ListingParts, storeListing } from './listing.js'
import { locateFile } from './located-files.js'
import { blamingUpstream, lastModifiedOf } from './reply.js'
import type { UpstreamRequests } from './requests.js'
import type { SideDocuments } from './side-documents.js'

export interface DateLookupsParts extends ListingParts {
  requests: UpstreamRequests
  sideDocuments: Pick<SideDocuments, 'sourceOf'>
  /** A ledger without validators, for a file that has been admitted before. Default: `ledger`. */
  unjudgedLedger?: Ledger
}

/** The date of one file. It is empty if the upstream tells nothing. */
type ToldDate = Pick<RecordedFile, 'upstreamAt' | 'declaredAt'>
/** The dates of files, by path. */
type ToldDates = Map<string, ToldDate>
type AskDate = (path: string) => Promise<ToldDate>

/** The number of requests that are sent together, and the most for one listing. */
const AT_ONCE = 16
const MOST_REQUESTS = 128
const MOST_FILES_OF_VERSION = 12
/** A listing in order of publication ends with the newest fixes for older lines, which have low numbers. */
const LAST_LISTED = 4
/** Lower versions are not looked up once all that were asked for together are this old. */
const OLD_MS = 90 * DAY_MS
/** The files of one version are requested within this time, and share a document that dates them. */
const BESIDE_SECONDS = 5
/** A longer document dates nothing. That of a Terraform module has the READMEs of all its submodules. */
const BESIDE_BYTES = 1024 * 1024

export class DateLookups {
  readonly #parts: DateLookupsParts

  constructor(parts: DateLookupsParts) {
    this.#parts = parts
  }

  /** Throws `conflict` if the listing has changed meanwhile. */
  async ofListing(repository: RepositoryRecord, name: string): Promise<void> {
    const { metadata, listings, blobs, ledger, requests, now, by } = this.#parts
    const { scope } = repository
    const last = await metadata.stamp(scope, name)
    const row = await metadata.listing(scope, name)
    if (!row) return
    const listing = await listings.read(name, row.blob, () => blobs.open(row.blob, scope))
    const format = requests.formatOf(repository)
    const undated: UndatedVersion[] = []
    for await (const version of listing.all())
      if (isUnasked(version)) undated.push({ version: version.version, paths: pathsOf(format, version) })
    if (undated.length === 0) return
    const document = await documentOf(this.#parts.documents, repository, name)
    const ask: AskDate = async (path) =>
      (await this.#byHead(repository, name, path, document)) ?? this.#beside(repository, name, path)
    const told = await askNewest(newestFirst(format, undated), ask, Date.parse(now()))
    const tellsAny = [...told.values()].some(({ upstreamAt }) => upstreamAt !== undefined)
    const versions = async function* (): AsyncGenerator<OfferedVersion, void, undefined> {
      for await (const version of listing.all())
        yield isUnasked(version) ? dated(version, pathsOf(format, version), told, tellsAny) : offerOf(version)
    }
    const about = { ...listing.package(0, ''), tags: listing.tags }
    const blob = await storeListing(name, { ...about, versions: versions() }, async (offer) => offer, this.#parts)
    const steps: Step[] = [{ kind: 'listing', package: name, blob }]
    await ledger.commit({ scope, steps, by, unchanged: { package: name, last } })
  }

  async ofFile(repository: RepositoryRecord, path: string): Promise<void> {
    const { metadata, ledger, unjudgedLedger = ledger, requests, by } = this.#parts
    const { scope } = repository
    const held = await metadata.file(scope, path)
    if (!held || held.upstreamAt || held.declaredAt) return
    const { package: name, version, publishedAt, digest, size, root, hashes } = held
    const document = await documentOf(this.#parts.documents, repository, name)
    const byHead = held.upstreamAt === undefined ? await this.#byHead(repository, name, path, document) : undefined
    const told = byHead ?? (await this.#beside(repository, name, path))
    if (!told.upstreamAt && !told.declaredAt) return
    // The upstream may have written the file again since it was fetched.
    const upstreamAt = told.upstreamAt ? earliest(told.upstreamAt, publishedAt) : ''
    // Without `publishedAt`, the file would count as first seen now.
    const file = { path, digest, size, root, hashes, publishedAt, ...told, upstreamAt }
    const { listing, lookup } = requests.formatOf(repository).upstream ?? {}
    const step: Step =
      listing && !lookup?.referenceOf(path)
        ? { kind: 'hold', package: name, version, file }
        : { kind: 'add', package: name, version, files: [file] }
    await unjudgedLedger.commit({ scope, steps: [step], by })
  }

  async #byHead(
    repository: RepositoryRecord,
    name: string,
    path: string,
    document: UpstreamDocument | undefined,
  ): Promise<ToldDate | undefined> {
    const { requests, now } = this.#parts
    const url = requests.formatOf(repository).upstream?.locateFile
      ? await this.#located(repository, name, path)
      : fileUrl(requests.baseOf(repository), path, document)
    if (!url) return undefined
    // A forge tells at most the time of a commit, and counts each request against a small quota.
    if (isAtForge(requests, repository, path, url)) return undefined
    const { lookup } = requests.formatOf(repository).upstream ?? {}
    const named = lookup?.referenceOf(path)
    const headers = (named && lookup?.ask(named.name, named.reference)[0]?.headers) ?? {}
    const reply = await requests.get(repository, { subject: name, url, headers, method: 'HEAD' })
    reply.cancel()
    const isTold = reply.status === 200 && !isAtForge(requests, repository, path, reply.url)
    const upstreamAt = isTold ? lastModifiedOf(reply, now()) : undefined
    return upstreamAt === undefined ? undefined : { upstreamAt }
  }

  /** A version with a malformed document has no date, and must not keep the others from getting theirs. */
  async #located(repository: RepositoryRecord, name: string, path: string): Promise<URL | undefined> {
    const located = await locateFile(this.#parts, repository, name, path).catch((error: unknown): undefined => {
      if (!(error instanceof RegistryError && error.code === 'upstream')) throw error
    })
    return located && new URL(located.url)
  }

  async #beside(repository: RepositoryRecord, name: string, path: string): Promise<ToldDate> {
    const { requests, sideDocuments } = this.#parts
    const beside = requests.formatOf(repository).upstream?.dateBeside?.(path)
    if (!beside) return {}
    const url = fileUrl(requests.baseOf(repository), beside.path)
    const unlessLong = async (whole: Uint8Array) => (whole.length > BESIDE_BYTES ? new Uint8Array() : whole)
    const document = await sideDocuments.sourceOf(repository, name).read(url.href, BESIDE_SECONDS, unlessLong)
    const date = document?.length ? await blamingUpstream(url, () => beside.read(document)) : undefined
    if (date === undefined) return {}
    return beside.isDeclared ? { declaredAt: date } : { upstreamAt: date }
  }
}

interface UndatedVersion {
  version: string
  /** The files whose dates tell that of the version. */
  paths: string[]
}

function isUnasked({ seenAt, dateLookup }: VersionRecord): boolean {
  return seenAt !== undefined && dateLookup === undefined
}

function pathsOf({ upstream, grammar }: Format, version: VersionRecord): string[] {
  const [leading] = upstream?.listing?.datedBy?.(version) ?? []
  if (leading !== undefined) return [leading]
  const paths = version.files.map(({ path }) => path)
  return paths.filter((path) => grammar?.roleOf?.(path) === undefined).slice(0, MOST_FILES_OF_VERSION)
}

function newestFirst({ grammar }: Format, listed: readonly UndatedVersion[]): UndatedVersion[] {
  const reversed = listed.filter(({ paths }) => paths.length > 0).reverse()
  const highest = reversed.toSorted((a, b) => grammar?.compare?.(b.version, a.version) ?? 0)
  return [...new Set([...reversed.slice(0, LAST_LISTED), ...highest])]
}

/** Asks for the dates of the newest versions, and ends early if the upstream tells none. */
async function askNewest(versions: readonly UndatedVersion[], ask: AskDate, nowMs: number): Promise<ToldDates> {
  const told: ToldDates = new Map()
  let paths: string[] = []
  for (const [at, version] of versions.entries()) {
    paths.push(...version.paths)
    if (paths.length < AT_ONCE && at < versions.length - 1) continue
    const dates = await Promise.all(paths.map(ask))
    for (const [i, path] of paths.entries()) told.set(path, dates[i] ?? {})
    const isAnyRecent = dates.some((one) => Date.parse(one.upstreamAt ?? one.declaredAt ?? '') >= nowMs - OLD_MS)
    if (told.size >= MOST_REQUESTS || !isAnyRecent) break
    paths = []
  }
  return told
}

/** A version is as old as its oldest file. */
function dated(version: VersionRecord, paths: readonly string[], told: ToldDates, tellsAny: boolean): OfferedVersion {
  const offer = offerOf(version)
  const [publishedAt] = paths.flatMap((path) => told.get(path)?.upstreamAt ?? []).sort()
  if (publishedAt === undefined) {
    const isSkipped = tellsAny && !paths.some((path) => told.has(path))
    const declared = earliest(offer.publishedAt, ...paths.map((path) => told.get(path)?.declaredAt))
    return { ...offer, publishedAt: declared, dateLookup: isSkipped ? 'skipped' : 'none' }
  }
  const files = offer.files.map(({ publishedAt: _, ...file }): UpstreamFile => {
    const own = told.get(file.path)?.upstreamAt
    return own !== undefined && own > publishedAt ? { ...file, publishedAt: own } : file
  })
  return { version: offer.version, publishedAt, dateLookup: 'found', files, meta: offer.meta }
}

function offerOf({ files, ...version }: VersionRecord): OfferedVersion {
  return { ...version, files: files.filter((file) => 'offered' in file) }
}
