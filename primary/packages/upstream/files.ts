/**
 * Files of remote repositories: fetched from the upstream, checked against every checksum that it gives, stored, and recorded before a
 * client has all of the bytes. download.ts continues a download that breaks.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type SiteRequest, siteOf } from '../../../protocol/format/download-site.js'
import type { Format } from '../../../protocol/format/format.js'
import { isMutable } from '../../../protocol/format/moving-paths.js'
import type { FileSource, LocatedFile, OwningVersion } from '../../../protocol/format/upstream.js'
import { ignoreOutage } from '../../../protocol/registry/kinds/checks.js'
import { earliest, latest } from '../../../protocol/registry/kinds/dates.js'
import type { OriginFileRequest } from '../../../protocol/registry/kinds/origin.js'
import type { FileDraft } from '../../../protocol/registry/kinds/remote/drafts.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { Arrival } from '../../../protocol/stores/arrival.js'
import type { Blobs, WriteOptions } from '../../../protocol/stores/blobs/store.js'
import type { Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { fileUrl } from './addresses.js'
import type { AnnouncedFiles } from './announced-files.js'
import { type ChecksumFile, checksumsIn, type ExpectedBody, hasChecksum, verifiedBody } from './checksums.js'
import type { UpstreamReply } from './client.js'
import { invalidReply } from './document.js'
import { type Documents, documentOf } from './documents.js'
import { Download, type RequestAgain } from './download.js'
import { forgeRefusal, isAtForge } from './forges.js'
import { gunzippedBody, isGzippedInTransit } from './gzipped-body.js'
import { convertedBody, locateFile, locatorOf } from './located-files.js'
import { PartSources } from './part-sources.js'
import type { ReplacedFiles } from './replaced-files.js'
import {
  blamingUpstream,
  conditionalHeaders,
  contentLengthOf,
  GONE,
  lastModifiedOf,
  REFUSALS,
  replyWith,
  requireFound,
  validators,
} from './reply.js'
import type { RepositoryRequest, UpstreamRequester } from './requests.js'
import type { UpstreamSections } from './sections.js'
import type { SideDocuments } from './side-documents.js'
import { isFolderInstead, type SiteArrival, type SiteRecord } from './site-files.js'
import { TurnClaim } from './turns.js'
import { isLabelledAsPage, isNamedAsPage, WebPageError, watchedForPage } from './web-page.js'

export interface UpstreamFilesParts {
  requests: UpstreamRequester
  sideDocuments: Pick<SideDocuments, 'read' | 'sourceOf'>
  sections: Pick<UpstreamSections, 'urlOf' | 'noteUse' | 'noteChange'>
  announced: Pick<AnnouncedFiles, 'take'>
  documents: Documents
  replaced: Pick<ReplacedFiles, 'compareLists'>
  describeSiteFile: (arrival: SiteArrival) => Promise<SiteRecord>
  metadata: Pick<Metadata, 'file' | 'stamp' | 'version' | 'versions'>
  ledger: { commit(proposal: Proposal): Promise<unknown> }
  blobs: Pick<Blobs, 'write' | 'open'>
  /** ISO 8601. */
  now: () => string
  maxFileBytes: number
  /** Author of the changes in the log. */
  by: string
}

const UNENCODED = { 'accept-encoding': 'identity' }
const REMEMBERED_WRONG = 10_000

interface FileReply {
  /** Default: as the reply says. */
  size?: number | undefined
  reply: UpstreamReply
  again?: RequestAgain
  owner: OwningVersion
  source?: FileSource
  located?: LocatedFile
}

type OwnedFile = OriginFileRequest & OwningVersion & Pick<RecordedFile, 'upstreamAt'>

export class UpstreamFiles {
  readonly #parts: UpstreamFilesParts
  /** Scopes whose files lie elsewhere than at their paths below the upstream's address. */
  readonly #elsewhere = new Set<string>()
  /** The files whose last download had wrong bytes. No range of them is passed on, or a client could complete such a file by resuming. */
  readonly #wrong = lru<true>(REMEMBERED_WRONG)
  readonly #sources: PartSources

  constructor(parts: UpstreamFilesParts) {
    this.#parts = parts
    this.#sources = new PartSources(parts.metadata)
  }

  /** undefined: the upstream has no such file, or the one that is stored is still current. A draft takes the place of the download. */
  async fetch(
    repository: RepositoryRecord,
    wanted: OriginFileRequest,
    draft?: FileDraft,
  ): Promise<Arrival | undefined> {
    const isConditional = wanted.held && !wanted.isReplaced
    const isLocated = this.#parts.requests.formatOf(repository).upstream?.locateFile !== undefined
    const claim = new TurnClaim('awaited')
    const asked = [repository, wanted, claim] as const
    const site = siteOf(repository, this.#parts.requests.formatOf(repository).upstream)
    const atSite = site?.requestFor(wanted.path)
    if (site && !atSite) return undefined
    const request = () => (isConditional || atSite ? this.#requestKnown(...asked, atSite) : this.#request(...asked))
    const drafted = draft && (await this.#replay(repository, wanted, draft))
    const found =
      drafted ?? (await (isLocated ? this.#requestLocated(...asked) : this.#orElsewhere(request(), ...asked)))
    if (!found) return undefined
    const { reply, again, owner, source } = found
    const isOfForge = isAtForge(this.#parts.requests, repository, wanted.path, reply.url)
    if (GONE.has(reply.status) || reply.status === 304 || (atSite && isFolderInstead(atSite, reply))) {
      reply.cancel()
      const isRefused = isOfForge || (found.located !== undefined && REFUSALS.has(reply.status))
      if (isRefused && !wanted.held) throw forgeRefusal(repository, wanted.path, reply)
      return undefined
    }
    requireFound(reply)
    const listedSize = found.size ?? source?.size
    const size = listedSize ?? contentLengthOf(reply)
    const isGzipped = isGzippedInTransit(reply, source?.path ?? wanted.path, listedSize)
    // A file with a listed hash and size is judged by those, whatever its label.
    const hasHash = (owner.promised?.sha256 ?? source?.gitId) !== undefined
    const isAsListed = hasHash && listedSize !== undefined && (isGzipped || (contentLengthOf(reply) ?? size) === size)
    // Some servers label every type that they do not know as a page. A checksum from the listing tells.
    const isPromised = listedSize === undefined && Object.keys(owner.promised ?? {}).length > 0
    const mayBePage = isAsListed || isPromised || site?.kindOf(wanted.path) === 'page'
    const refusal = refusalOf(reply, source?.path ?? wanted.path, size, this.#parts.maxFileBytes, mayBePage)
    if (refusal) {
      reply.cancel()
      throw refusal
    }
    const format = this.#parts.requests.formatOf(repository)
    const now = this.#parts.now()
    const modified = isOfForge ? undefined : lastModifiedOf(reply, now)
    const told = owner.publishedAt ?? (owner.notBefore ? latest(earliest(owner.notBefore, now), modified) : modified)
    const owned = { ...wanted, ...owner, upstreamAt: told ?? '' }
    const { convert, promised: announced } = found.located ?? {}
    // The owner's hashes are those of the recorded file, which a conversion makes first.
    const promised = { ...checksumsIn(reply.headers), ...(convert ? announced : owned.promised) }
    const beside = Object.keys(promised).length === 0 ? this.#checksumFile(repository, format, owned) : undefined
    const expected = { path: source?.path ?? owned.path, size, promised, beside, gitId: source?.gitId }
    const isChecked = expected.gitId !== undefined || Object.values(promised).some(Boolean)
    const download = new Download({
      first: isGzipped ? { ...reply, body: gunzippedBody(reply) } : reply,
      again: isGzipped ? undefined : again,
      claim,
      size,
      hasChecksum: isChecked,
    })
    const body = download.body()
    // An upstream without listings is a folder of plain files, any of which may contain a page.
    const sent = format.upstream?.listing ? unlessPage({ ...reply, body }, expected) : body
    const kept = convert
      ? { ...expected, size: undefined, promised: owned.promised ?? {}, beside: undefined }
      : expected
    const key = `${repository.scope}\0${wanted.path}`
    const isTrusted = !convert && !this.#wrong.has(key)
    const arrival = new Arrival({
      tag: isTrusted && download.validator ? sha256(JSON.stringify([download.validator, size])) : undefined,
      part: isTrusted ? (range) => download.part(range) : undefined,
      onAwaited: (isAwaited) => {
        claim.priority = isAwaited ? 'awaited' : 'unread'
      },
      size: kept.size,
      upstreamAt: told,
      body: convert ? convertedBody(this.#parts, repository.scope, owned, verifiedBody(sent, expected), convert) : sent,
      take: (body, onWriting) => this.#store(repository, owned, { ...reply, body }, kept, onWriting),
      open: (file) => this.#parts.blobs.open(file, repository.scope),
    })
    arrival.done.then(
      () => this.#wrong.delete(key),
      (error: unknown) => isAboutContent(error) && this.#wrong.set(key, true),
    )
    return arrival
  }

  /** The digest keeps the checksum file from being requested again, which the draft has been compared with. */
  async #replay(
    repository: RepositoryRecord,
    { path, owner }: OriginFileRequest,
    { file, bytes }: FileDraft,
  ): Promise<FileReply | undefined> {
    const owned = await owner()
    if (!owned) return undefined
    const promised = { sha256: file.digest, ...owned.promised }
    const reply = replyWith(bytes, fileUrl(this.#parts.requests.baseOf(repository), path))
    return { reply, owner: { ...owned, promised, publishedAt: owned.publishedAt ?? (file.upstreamAt || undefined) } }
  }

  #again(repository: RepositoryRecord, request: RepositoryRequest, always = {}): RequestAgain {
    return (headers, claim) =>
      this.#parts.requests.get(repository, { ...request, headers: { ...UNENCODED, ...always, ...headers }, claim })
  }

  /** An address that was announced earlier may have expired, so only its success counts. */
  async #requestLocated(
    repository: RepositoryRecord,
    wanted: OriginFileRequest,
    claim: TurnClaim,
  ): Promise<FileReply | undefined> {
    const announced = this.#parts.announced.take(repository, wanted.path)
    const first = announced && this.#requestAt(repository, wanted, claim, announced)
    if (first && (await isAnswered(first.then((found) => found?.reply)))) return first
    return this.#requestAt(repository, wanted, claim)
  }

  async #requestAt(
    repository: RepositoryRecord,
    { path, package: subject, owner, held }: OriginFileRequest,
    claim: TurnClaim,
    announced?: LocatedFile,
  ): Promise<FileReply | undefined> {
    const owned = await owner()
    const located = owned && (announced ?? (await locateFile(this.#parts, repository, subject, path)))
    if (!owned || !located || (held && held.digest === located.promised?.sha256)) return undefined
    const promised = { ...(!located.convert && located.promised), ...owned.promised }
    const found = { size: located.size, owner: { ...owned, promised }, located }
    if (located.content !== undefined) return { ...found, reply: replyWith(located.content, new URL(located.url)) }
    const requestAt = ({ url, credentials }: LocatedFile) =>
      this.#again(repository, { subject, url: new URL(url), headers: UNENCODED, isFile: true, issued: credentials })
    let request = requestAt(located)
    const again: RequestAgain = async (...more) => {
      const reply = await request(...more)
      if (!reply || !GONE.has(reply.status)) return reply
      // The address may have expired.
      reply.cancel()
      const anew = await locateFile(this.#parts, repository, subject, path)
      if (!anew || anew.content !== undefined) return undefined
      request = requestAt(anew)
      return request(...more)
    }
    const reply = await request({}, claim)
    if (reply && located.instead && !held && (GONE.has(reply.status) || isLabelledAsPage(reply.headers))) {
      reply.cancel()
      const made = await blamingUpstream(reply.url, located.instead)
      if (made) return { ...found, located: { ...located, ...made }, reply: replyWith(made.content, reply.url) }
    }
    return reply && { ...found, reply, again }
  }

  /** Tries the other places of a file whose listed address fails. If none has it, the first outcome counts. */
  async #orElsewhere(
    first: Promise<FileReply | undefined>,
    repository: RepositoryRecord,
    { path, package: subject, owner, held }: OriginFileRequest,
    claim: TurnClaim,
  ): Promise<FileReply | undefined> {
    const { requests } = this.#parts
    const { locateElsewhere } = requests.formatOf(repository).upstream ?? {}
    if (!locateElsewhere || (await isAnswered(first.then((found) => found?.reply)))) return first
    const owned = await owner()
    if (!owned || held) return first
    const found = await blamingUpstream(requests.baseOf(repository), async () => {
      for await (const { url, content } of locateElsewhere(path, locatorOf(this.#parts, repository, subject))) {
        if (content !== undefined) return { reply: replyWith(content, new URL(url)), owner: owned }
        const again = this.#again(repository, { subject, url: new URL(url), headers: UNENCODED, isFile: true })
        const sending = again({}, claim)
        const reply = (await isAnswered(sending)) && (await sending)
        if (reply) return { reply, again, owner: owned }
      }
      return undefined
    })
    return found ?? first
  }

  /** Requests a file whose address needs no listing: a held one, which the upstream may only confirm, or one of a download site. */
  async #requestKnown(
    repository: RepositoryRecord,
    { path, package: name, owner, held }: OriginFileRequest,
    claim: TurnClaim,
    atSite: SiteRequest | undefined,
  ): Promise<FileReply | undefined> {
    const { requests, documents } = this.#parts
    const before = held && (await documentOf(documents, repository, path))
    const url =
      atSite?.url ??
      (await this.#parts.sections.urlOf(repository, path)) ??
      fileUrl(requests.baseOf(repository), path, before)
    const headers = { ...UNENCODED, ...atSite?.headers, ...conditionalHeaders(before) }
    const request = { subject: name, url, headers, isFile: true, claim }
    const reply = await requests.get(repository, request)
    const owned = await owner()
    return owned && { reply, again: this.#again(repository, request, atSite?.headers), owner: owned }
  }

  /** For a package that nobody has asked for yet, the file is requested together with its document, from where it most likely is. */
  async #request(
    repository: RepositoryRecord,
    { path, package: name, owner }: OriginFileRequest,
    claim: TurnClaim,
  ): Promise<FileReply | undefined> {
    const { requests, documents } = this.#parts
    const { scope } = repository
    const { listing, lookup } = requests.formatOf(repository).upstream ?? {}
    const listed = listing !== undefined && !lookup && !listing.sections
    const subject = listing?.packageOf(path) ?? name
    const base = requests.baseOf(repository)
    const owning = owner()
    owning.catch(() => undefined)
    const likely = fileUrl(base, path)
    const guessing = listed && !this.#elsewhere.has(scope) && !(await documentOf(documents, repository, name))
    const file = { subject, headers: UNENCODED, isFile: true, claim }
    const guessed = guessing
      ? requests.get(repository, { ...file, url: likely, spare: true }).catch(() => undefined)
      : undefined
    let used = false
    try {
      const owned = await owning
      if (!owned) return undefined
      if (lookup?.sourceOf) {
        const source = await this.#sources.find(lookup, scope, subject, owned.version)
        if (!source) return undefined
        const request = { ...file, url: fileUrl(base, source.path) }
        const reply = await requests.get(repository, request)
        return { reply, again: this.#again(repository, request), owner: owned, source }
      }
      const document = listed ? await documentOf(documents, repository, name) : undefined
      const named = document ? undefined : listing?.withoutListing?.(path)
      const inSection = await this.#parts.sections.urlOf(repository, path)
      const url = inSection ?? fileUrl(base, path, named ? { urls: { [path]: named.url } } : document)
      if (url.href !== likely.href) this.#elsewhere.add(scope)
      const reply = url.href === likely.href ? await guessed : undefined
      used = reply !== undefined
      const again = this.#again(repository, { ...file, url })
      return { reply: reply ?? (await requests.get(repository, { ...file, url })), again, owner: owned }
    } finally {
      if (!used) void guessed?.then((reply) => reply?.cancel())
    }
  }

  async #store(
    repository: RepositoryRecord,
    wanted: OwnedFile,
    reply: UpstreamReply,
    expected: ExpectedBody,
    onWriting: WriteOptions['onWriting'],
  ): Promise<FileRecord> {
    const { requests, blobs, metadata, documents, maxFileBytes, ledger, by } = this.#parts
    const format = requests.formatOf(repository)
    const { path } = wanted
    const options = { hashes: format.hashes, limit: maxFileBytes, size: expected.size, onWriting }
    const stored = await blobs.write(verifiedBody(reply.body, expected), options).catch((error: unknown) => {
      if (!(error instanceof RegistryError && error.kind === 'too_large')) throw error
      throw invalidReply(reply.url, `a file of more than ${maxFileBytes} bytes`)
    })
    const unconfirmedType = async () => ((await hasChecksum(expected)) ? undefined : reply.headers.get('content-type'))
    await blamingUpstream(reply.url, async () =>
      format.upstream?.checkFile?.(path, (await blobs.open(stored, repository.scope)).read(), await unconfirmedType()),
    )
    const held = wanted.held ?? (await metadata.file(repository.scope, path))
    const site = siteOf(repository, format.upstream)
    const upstream = locatorOf(this.#parts, repository, wanted.package)
    const described = site && (await this.#parts.describeSiteFile({ repository, site, path, stored, reply, upstream }))
    if (held?.digest !== stored.digest) await this.#record(repository, wanted, stored, format, described)
    else if (described?.steps.length) await ledger.commit({ scope: repository.scope, steps: described.steps, by })
    if (isMutable(repository, format, path))
      await documents.put(repository.scope, path, { ...validators(repository, reply), urls: {} })
    const file = await metadata.file(repository.scope, path)
    if (file?.digest === stored.digest) return file
    throw new RegistryError('conflict', `${path} is held here with other bytes`)
  }

  /** Requested while the file itself is arriving. */
  #checksumFile(
    repository: RepositoryRecord,
    format: Format,
    { path, package: name }: OriginFileRequest,
  ): ChecksumFile | undefined {
    const sum = format.upstream?.sumBeside?.(path)
    if (!sum) return undefined
    const { requests, sideDocuments } = this.#parts
    const url = fileUrl(requests.baseOf(repository), sum.path)
    const document = sideDocuments.read(repository, name, url).catch(ignoreRefusal)
    // A failure reaches the reader of the file, at its end.
    document.catch(() => undefined)
    return { hash: sum.hash, document }
  }

  async #record(
    repository: RepositoryRecord,
    wanted: OwnedFile,
    stored: StoredBlob,
    format: Format,
    { meta, steps }: SiteRecord = { meta: '', steps: [] },
  ): Promise<void> {
    const { metadata, ledger, now, by } = this.#parts
    const { scope } = repository
    const { path, upstreamAt = '' } = wanted
    const file = { path, ...stored, upstreamAt }
    const { package: name, version } =
      (await format.upstream?.identify?.((await this.#parts.blobs.open(stored, scope)).read())) ?? wanted
    const step: Step = format.upstream?.listing
      ? { kind: 'hold', package: name, version, file }
      : { kind: 'publish', manifest: { package: name, version, files: [file], meta, publishedAt: now() } }
    if (format.upstream?.listing?.sections) await this.#parts.sections.noteUse(repository, name)
    // A list that no document names arrives here, and not with an index set.
    const { indexSets } = format.upstream ?? {}
    if (indexSets) await this.#parts.replaced.compareLists(repository, indexSets, [file])
    const redeploy = wanted.isReplaced || isMutable(repository, format, path) ? { redeploy: true } : {}
    try {
      await ledger.commit({ scope, steps: [step, ...steps], by, ...redeploy })
      // A file that no section lists adds to the versions of its package.
      if (format.upstream?.listing?.sections && !wanted.promised)
        await this.#parts.sections.noteChange(repository, name)
    } catch (error) {
      // Another request may have stored the same bytes a moment ago.
      const isTaken = error instanceof RegistryError && error.kind === 'conflict'
      if (!isTaken || (await metadata.file(scope, path))?.digest !== stored.digest) throw error
    }
  }
}

/** Whether a request has led to the file. Any other reply is cancelled. */
async function isAnswered(sending: Promise<UpstreamReply | undefined>): Promise<boolean> {
  const reply = await sending.catch(ignoreOutage)
  if (reply && [200, 304].includes(reply.status) && !isLabelledAsPage(reply.headers)) return true
  reply?.cancel()
  return false
}

function refusalOf(
  { url, headers }: UpstreamReply,
  path: string,
  size: number | undefined,
  most: number,
  mayBePage: boolean,
): RegistryError | undefined {
  // Servers label archives as encoded whatever was asked for; their bytes are the file, as every download program stores them.
  if (!['identity', 'gzip', 'x-gzip'].includes(headers.get('content-encoding')?.toLowerCase() ?? 'identity'))
    return invalidReply(url, 'an encoding that was not asked for')
  if (size !== undefined && size > most) return invalidReply(url, `a file of more than ${most} bytes`)
  return !mayBePage && isLabelledAsPage(headers) && !isNamedAsPage(path) ? new WebPageError(path, url) : undefined
}

/**
 * The body of the reply. A web page without a checksum fails, at its beginning if no checksum file is expected. That file is awaited only
 * at the end, because its request may need the connection that this reply holds.
 */
async function* unlessPage(
  { body, url }: UpstreamReply,
  expected: ExpectedBody,
): AsyncGenerator<Uint8Array, void, undefined> {
  let isPage = false
  const refuse = async () => {
    if (isPage && !(await hasChecksum(expected))) throw new WebPageError(expected.path, url)
  }
  yield* watchedForPage(body, async () => {
    isPage = !isNamedAsPage(expected.path)
    if (!expected.beside) await refuse()
  })
  await refuse()
}

/** Whether a download failed because of its bytes, and not because they did not come. */
function isAboutContent(error: unknown): boolean {
  if (!(error instanceof RegistryError)) return false
  return error.kind !== 'unavailable' && error.code !== 'upstream_broke_off' && error.code !== 'upstream_slow'
}

/** An upstream that refuses to send a checksum file, or sends an invalid one, gives no checksum. */
function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.kind === 'upstream')) throw error
}
