/**
 * Fetches and records the sections of upstreams (protocol/format/sections.ts). A document waits on disk as it was sent, so one that has not
 * changed is not unpacked, even if the upstream has no validators. Large ones are read one at a time.
 *
 * A package gets a record of its own, with an empty listing, when its first file is fetched. Searches and lists of packages go by these.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { LRUCache } from 'lru-cache'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { ALL_PACKAGES, encodeAbout, Listing } from '../../../protocol/contract/records/listing.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { OriginCheck } from '../../../protocol/format/freshness.js'
import type { SectionSupport } from '../../../protocol/format/sections.js'
import {
  packText,
  readSectionDirectory,
  recordedSections,
  type SectionDirectory,
  shelfName,
} from '../../../protocol/registry/kinds/remote/stored-section.js'
import { readUploadDates, uploadDateSteps } from '../../../protocol/registry/kinds/remote/upload-dates.js'
import { unpackStream } from '../../../protocol/registry/kinds/unpack-list.js'
import { hashed, singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Budget } from '../../../protocol/runtime/reading/budget.js'
import { waitingRoom } from '../../../protocol/runtime/reading/waiting-room.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { fileUrl, folderOf } from './addresses.js'
import type { UpstreamReply } from './client.js'
import { codingOf, invalidReply } from './document.js'
import { documentOf } from './documents.js'
import type { ListingParts } from './listing.js'
import type { ReplacedFiles } from './replaced-files.js'
import { blamingUpstream, conditionalHeaders, GONE, lastModifiedOf, requireFound, validators } from './reply.js'
import type { UpstreamRequests } from './requests.js'
import { SHELVING_REVISION, shelve } from './shelving.js'
import { unlessPageReply, WebPageError } from './web-page.js'

export interface UpstreamSectionsParts extends Omit<ListingParts, 'replaced'> {
  requests: UpstreamRequests
  replaced: Pick<ReplacedFiles, 'compareOffers'>
}

interface AskedSection {
  repository: RepositoryRecord
  support: SectionSupport
  section: string
  /** The section was recorded by this revision of the code, and none of its blobs was lost. */
  isHeld: boolean
}

interface SectionReplies {
  found?: { path: string; reply: UpstreamReply }
  /** One error for each form in whose place a web page came. */
  pages: WebPageError[]
  refusal?: RegistryError
}

const MOST_UNPACKED_BYTES = 2 * 1024 ** 3
const EMPTY = createHash('sha256').digest('hex')
const NO_VERSIONS = encodeAbout({ created: '', modified: '', meta: '', tags: {} })

export class UpstreamSections {
  readonly #parts: UpstreamSectionsParts
  readonly #large = new SerialQueue()
  readonly #commits = new SerialQueue()
  /** Directories whose shelves were found within the last hour. In a bucket, each shelf costs a request. */
  readonly #whole = new LRUCache<string, true>({ max: 1000, ttl: 3_600_000 })

  constructor(parts: UpstreamSectionsParts) {
    this.#parts = parts
  }

  /** A section that the upstream has dropped stays as it was. Throws `upstream` if the address has no index of any section. */
  async check(repository: RepositoryRecord, support: SectionSupport, section: string): Promise<OriginCheck> {
    const row = await this.#parts.metadata.listing(repository.scope, section)
    const isHeld = row !== undefined && (await this.#isWhole(row.blob, repository.scope))
    const asked = { repository, support, section, isHeld }
    const { found, pages, refusal } = await this.#request(asked)
    if (found && found.reply.status !== 304) await this.#receive(asked, found.path, found.reply)
    if (found) return { known: true, stale: false, ageSeconds: 0 }
    if (refusal) throw refusal
    // Some servers send a page for whatever they lack. Only another section's index tells them from one under maintenance.
    const [page] = pages
    if (page && (row || pages.length < support.documents(section).length)) throw page
    if (!row && (page || section === support.common) && !(await this.#hasOtherSection(asked)))
      throw page ?? noIndex(repository, support)
    return { known: row !== undefined, stale: false, ageSeconds: 0 }
  }

  /** The files of a section lie beside its index, unless that names another folder. undefined: the file is of no section. */
  async urlOf(repository: RepositoryRecord, path: string): Promise<URL | undefined> {
    const section = this.#parts.requests.formatOf(repository).upstream?.listing?.sections?.sectionOf(path)
    if (section === undefined) return undefined
    const { urls } = (await documentOf(this.#parts.documents, repository, section)) ?? {}
    const folder = new URL(urls?.[section] ?? '', new URL(section, this.#parts.requests.baseOf(repository)))
    return fileUrl(folderOf(folder.href), path.slice(path.lastIndexOf('/') + 1))
  }

  async noteUse(repository: RepositoryRecord, name: string): Promise<void> {
    if (!(await this.#parts.metadata.listing(repository.scope, name))) await this.noteChange(repository, name)
  }

  /** Moves the stamp of a package, which recording a file does not do. */
  async noteChange({ scope, snapshot }: RepositoryRecord, name: string): Promise<void> {
    const { ledger, by } = this.#parts
    if (snapshot) return
    const blob = await this.#store(Buffer.from(NO_VERSIONS))
    await ledger.commit({ scope, steps: [{ kind: 'listing', package: name, blob }], by })
  }

  /** Records when the upstream got a file of a section. */
  async noteUploadDate(repository: RepositoryRecord, path: string): Promise<void> {
    const { requests, metadata, ledger, now, by } = this.#parts
    const { scope } = repository
    const url = await this.urlOf(repository, path)
    const name = url && requests.formatOf(repository).upstream?.listing?.packageOf(path)
    if (!url || name === undefined || (await readUploadDates(metadata, scope, name)).has(path)) return
    let date = (await metadata.file(scope, path))?.upstreamAt
    if (date === undefined) {
      const reply = await requests.get(repository, { subject: name, url, headers: {}, method: 'HEAD' })
      reply.cancel()
      if (GONE.has(reply.status)) return
      date = (reply.status === 200 && lastModifiedOf(reply, now())) || ''
    }
    const noted = [path, date] as const
    await this.#commits.run(async () => {
      const steps = uploadDateSteps(name, [...(await readUploadDates(metadata, scope, name)), noted])
      await ledger.commit({ scope, steps, by })
    })
  }

  /** Asks for each form of the index until one exists. */
  async #request({ repository, support, section, isHeld }: AskedSection): Promise<SectionReplies> {
    const { requests, documents } = this.#parts
    const replies: SectionReplies = { pages: [] }
    for (const path of support.documents(section)) {
      const before = isHeld ? await documentOf(documents, repository, path) : undefined
      const headers = { 'accept-encoding': 'gzip', ...conditionalHeaders(before) }
      const url = fileUrl(requests.baseOf(repository), path)
      const sent = await requests.get(repository, { subject: section, url, headers })
      const { status } = sent
      if (GONE.has(status) || status === 304) sent.cancel()
      else requireFound(sent)
      // Buckets answer 403 for what they lack, but an upstream that refuses everything must not look empty.
      if (status === 401 || (status === 403 && section === support.common))
        replies.refusal = invalidReply(sent.url, `the status ${status}`)
      if (GONE.has(status)) continue
      const reply = status === 304 ? sent : await unlessPageReply(sent)
      if (reply) return { ...replies, found: { path, reply } }
      replies.pages.push(new WebPageError(path, sent.url))
    }
    return replies
  }

  async #hasOtherSection({ repository, support, section }: AskedSection): Promise<boolean> {
    const recorded = await recordedSections(this.#parts.metadata, repository.scope)
    for (const other of new Set([...recorded, support.common, ...(support.all ?? [])])) {
      if (other === section) continue
      const { found } = await this.#request({ repository, support, section: other, isHeld: true })
      found?.reply.cancel()
      if (found) return true
    }
    return false
  }

  async #isWhole(directory: StoredBlob, scope: string): Promise<boolean> {
    const { blobs } = this.#parts
    if (!(await blobs.has(directory.digest))) return false
    if (this.#whole.has(directory.digest)) return true
    const { shelves, revision } = await readSectionDirectory(await blobs.open(directory, scope))
    if (revision !== SHELVING_REVISION) return false
    for (const { blob } of Object.values(shelves)) if (!(await blobs.has(blob.digest))) return false
    this.#whole.set(directory.digest, true)
    return true
  }

  async #receive(asked: AskedSection, path: string, reply: UpstreamReply): Promise<void> {
    const { repository } = asked
    const hash = createHash('sha256')
    const isGzip = codingOf(reply) === 'gzip'
    const { content, leave } = await waitingRoom.admit(hashed(reply.body, hash), `upstream ${repository.scope}`)
    async function* text(): AsyncGenerator<Uint8Array, void, undefined> {
      const budget = new Budget('The index', { 'unpacked bytes': MOST_UNPACKED_BYTES })
      const sent = typeof content === 'string' ? createReadStream(content) : singleChunk(content)
      try {
        for await (const chunk of unpackStream(path, isGzip ? unpackStream('.gz', sent) : sent)) {
          budget.spend('unpacked bytes', chunk.length)
          yield chunk
        }
      } catch (cause) {
        throw cause instanceof RegistryError
          ? cause
          : invalidReply(reply.url, 'an index that cannot be unpacked', cause)
      }
    }
    const record = () => blamingUpstream(reply.url, () => this.#record(asked, hash.digest('hex'), text()))
    await (typeof content === 'string' ? this.#large.run(record) : record()).finally(leave)
    await this.#parts.documents.put(repository.scope, path, { ...validators(repository, reply), urls: {} })
  }

  async #record(
    { repository, support, section, isHeld }: AskedSection,
    source: string,
    text: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const { metadata, documents, blobs, replaced } = this.#parts
    const { scope, upstream = '' } = repository
    const { blob } = (await metadata.listing(scope, section)) ?? {}
    // A directory that was lost is made again.
    const before = await (blob && blobs.open(blob, scope).then(readSectionDirectory))?.catch(() => undefined)
    if (isHeld && before?.source === source && (await documentOf(documents, repository, section))) return
    // An empty file is a valid index, but it is also what a server sends while an index is being written.
    if (source === EMPTY && Object.keys(before?.shelves ?? {}).length > 0)
      throw new RegistryError('invalid', 'The index has become an empty file')
    const used = new Set<string>()
    for await (const name of metadata.names(scope)) used.add(name)
    const changed: string[] = []
    const onChanged = async (name: string, listing: string): Promise<void> => {
      if (!used.has(name)) return
      changed.push(name)
      await replaced.compareOffers(repository, name, await Listing.read(name, listing))
    }
    const urls: Record<string, string> = {}
    const reader = await support.reader()
    let about: string | undefined
    const onFolder = (url: string) => {
      if (!URL.canParse(url, upstream)) throw new RegistryError('invalid', 'The index names a folder that is no URL')
      urls[section] = url
    }
    const entries = reader.entries(text, onFolder, (said) => {
      about = said
    })
    const reusable = before?.revision === SHELVING_REVISION ? before.shelves : {}
    const shelves = await shelve(entries, { section, reader, blobs, before: reusable, onChanged })
    // The stored files of a dropped package are judged by their own records from now on.
    for (const [number, { packages }] of Object.entries(before?.shelves ?? {}))
      for (const { name } of packages)
        if (used.has(name) && !shelves[Number(number)]?.packages.some((one) => one.name === name)) changed.push(name)
    await documents.put(scope, section, { upstream, etag: undefined, modified: undefined, urls })
    await this.#commits.run(() =>
      this.#commit(scope, section, { revision: SHELVING_REVISION, source, about, shelves }, changed),
    )
  }

  /** `changed`: packages with records of their own, whose stamps must move. */
  async #commit(
    scope: string,
    section: string,
    directory: SectionDirectory,
    changed: readonly string[],
  ): Promise<void> {
    const { metadata, ledger, by } = this.#parts
    const steps: Step[] = []
    for (const [number, { blob }] of Object.entries(directory.shelves)) {
      const name = shelfName(section, number)
      if ((await metadata.listing(scope, name))?.blob.digest !== blob.digest)
        steps.push({ kind: 'listing', package: name, blob })
    }
    const sections = new Set([...(await recordedSections(metadata, scope)), section])
    steps.push(
      { kind: 'listing', package: section, blob: await this.#store(await packText(JSON.stringify(directory))) },
      { kind: 'amend', package: ALL_PACKAGES, version: null, meta: JSON.stringify([...sections].sort()) },
    )
    const blob = await this.#store(Buffer.from(NO_VERSIONS))
    for (const name of changed) steps.push({ kind: 'listing', package: name, blob })
    await ledger.commit({ scope, steps, by })
  }

  #store(bytes: Buffer): Promise<StoredBlob> {
    return this.#parts.blobs.write(singleChunk(bytes), { limit: bytes.length })
  }
}

function noIndex({ key }: RepositoryRecord, support: SectionSupport): RegistryError {
  const expected = support.documents(support.common).join(', ')
  return new RegistryError('upstream', `The upstream of ${key} has no index at all (${expected}). Check its address`)
}
