import { setTimeout } from 'node:timers/promises'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import {
  isListOfFiles,
  isNamedList,
  type NamedList,
  type UpstreamIndexSupport,
} from '../../../protocol/format/index-set.js'
import { ignoreMissing } from '../../../protocol/registry/kinds/checks.js'
import { REPLACED_FILES } from '../../../protocol/registry/kinds/remote/replaced.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { nextGeneration, notesOf } from '../index-sets/generation.js'
import { recordedSets } from '../index-sets/packages.js'
import { isSignedByAny, parsePemKeys } from '../index-sets/pem-keys.js'
import { parseKeys } from '../openpgp/public-keys.js'
import { whyUnsigned } from '../openpgp/verify.js'
import { fileUrl } from './addresses.js'
import { verifiedBody } from './checksums.js'
import { readDocument } from './document.js'
import { OtherListError } from './other-list.js'
import type { ReplacedFiles } from './replaced-files.js'
import { blamingUpstream, GONE, requireFound } from './reply.js'
import type { UpstreamRequests } from './requests.js'
import { beginsAsPage, WebPageError, watchedForPage } from './web-page.js'

export interface UpstreamIndexSetsParts {
  requests: UpstreamRequests
  metadata: Pick<Metadata, 'version' | 'allVersions' | 'scope'>
  ledger: Pick<Ledger, 'commit'>
  blobs: Pick<Blobs, 'write' | 'open' | 'has'>
  replaced: Pick<ReplacedFiles, 'compareLists'>
  /** ISO 8601. */
  now: () => string
  maxFileBytes: number
  maxDocumentBytes: number
  /** Author of the changes in the log. */
  by: string
}

interface IndexSet {
  repository: RepositoryRecord
  support: UpstreamIndexSupport
  name: string
}

type NamedLists = ReadonlyMap<string, NamedList>

/** How often a set is read again while the upstream replaces it, and the time in between. */
const [ATTEMPTS, AGAIN_MS] = [4, 500]
/**
 * The documents of a set are requested one after another. A set that was read this recently is not read again for the next one,
 * unless the repository's time to live is shorter.
 */
const RECENT_MS = 5000
const REMEMBERED = 100
const UNTRUSTED = 'upstream_signature'
/** A document of more bytes than this is downloaded again only if its ETag has changed. */
const LARGE = 256 * 1024

export class UpstreamIndexSets {
  readonly #parts: UpstreamIndexSetsParts
  /** The last piece of work on each set. The next one waits for it. */
  readonly #turns = new Map<string, Promise<unknown>>()
  readonly #readAtMs = lru<number>(REMEMBERED)
  readonly #lackedAtMs = lru<number>(REMEMBERED)
  /** The lists that documents name, by digest of the document. */
  readonly #named = lru<NamedLists>(REMEMBERED)
  /** The ETags of large documents, by scope and URL. */
  readonly #etags = lru<{ etag: string; digest: string }>(REMEMBERED)

  constructor(parts: UpstreamIndexSetsParts) {
    this.#parts = parts
  }

  /** False: the path belongs to no set. Otherwise the file is recorded if the upstream has it. */
  async fetch(repository: RepositoryRecord, path: string): Promise<boolean> {
    const support = this.#parts.requests.formatOf(repository).upstream?.indexSets
    const name = support?.setOf(path)
    if (!support || name === undefined) return false
    const set = { repository, support, name }
    if (repository.snapshot) return this.#fetchLate(set, path)
    const isDocument = support.documents(name).includes(path)
    const isKnown = (await this.#recorded(set)) !== undefined
    // A client that has just found no documents tries each form of a list.
    if (!isDocument && !isKnown && this.#isRecent(set, this.#lackedAtMs)) return false
    try {
      if (isDocument || !isKnown) await this.#inTurn(set, () => this.#refresh(set))
    } catch (error) {
      // The primary may have stopped between a change of keys and `removeUntrusted`.
      if (error instanceof RegistryError && error.code === UNTRUSTED)
        await this.#inTurn(set, () => this.#removeIfUntrusted(set))
      ignoreMissing(error)
      this.#lackedAtMs.set(keyOf(set), Date.parse(this.#parts.now()))
      // Lists without a document are passed on like other files.
      if (isDocument) throw error
      return false
    }
    return isDocument || this.#fetchList(set, path)
  }

  /** Removes the recorded sets that the repository's keys would have refused. The upstream is not asked. */
  async removeUntrusted(repository: RepositoryRecord): Promise<void> {
    const support = this.#parts.requests.formatOf(repository).upstream?.indexSets
    if (!support || repository.snapshot) return
    for await (const { package: name } of recordedSets(this.#parts.metadata, repository)) {
      if (name === REPLACED_FILES) continue
      const set = { repository, support, name }
      await this.#inTurn(set, () => this.#removeIfUntrusted(set))
    }
  }

  async #removeIfUntrusted(set: IndexSet): Promise<void> {
    const { repository, support, name } = set
    const recorded = await this.#recorded(set)
    if (!recorded || !this.#keysOf(set)) return
    const documents = new Map<string, Buffer>()
    for (const path of support.documents(name)) {
      const file = recorded.files.find((one): one is RecordedFile => one.path === path && 'digest' in one)
      const document = file && (await this.#heldDocument(set, file.digest))
      if (document) documents.set(path, document)
    }
    try {
      // The last good set stays in service when its key expires.
      await this.#verify(set, documents, this.#listsIn(set, documents) ?? new Map(), recorded.publishedAt)
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      this.#readAtMs.delete(keyOf(set))
      await this.#commit(repository, { kind: 'remove', package: name, version: '' })
    }
  }

  /** The keys may have changed since the request began. */
  #keysOf({ repository }: IndexSet): string | undefined {
    return (this.#parts.metadata.scope(repository.scope) ?? repository).upstreamKeys
  }

  #recorded({ repository, name }: IndexSet): Promise<VersionRecord | undefined> {
    return this.#parts.metadata.version(repository.scope, name, '')
  }

  #inTurn<T>(set: IndexSet, work: () => Promise<T>): Promise<T> {
    const key = keyOf(set)
    const done = (this.#turns.get(key) ?? Promise.resolve()).then(work, work)
    this.#turns.set(key, done)
    const forget = () => void (this.#turns.get(key) === done && this.#turns.delete(key))
    done.then(forget, forget)
    return done
  }

  async #refresh(set: IndexSet): Promise<void> {
    const nowMs = Date.parse(this.#parts.now())
    if (this.#isRecent(set, this.#readAtMs)) return
    for (let attempt = 1; !(await this.#readGeneration(set, attempt === ATTEMPTS)); attempt++) {
      if (attempt === ATTEMPTS)
        throw new RegistryError('upstream', `The upstream's indexes ${set.name} do not agree with each other`, {
          code: 'upstream_mismatch',
        })
      await setTimeout(AGAIN_MS)
    }
    this.#readAtMs.set(keyOf(set), nowMs)
  }

  #isRecent(set: IndexSet, times: { get(key: string): number | undefined }): boolean {
    const recentMs = Math.min(RECENT_MS, (set.repository.metadataTtlSeconds ?? Number.POSITIVE_INFINITY) * 1000)
    return Date.parse(this.#parts.now()) - (times.get(keyOf(set)) ?? Number.NEGATIVE_INFINITY) < recentMs
  }

  /** False: the upstream is just replacing the set. `isLast`: it had enough time for that. */
  async #readGeneration(set: IndexSet, isLast: boolean): Promise<boolean> {
    const { repository, support, name } = set
    const documents = new Map<string, Buffer>()
    for (const path of support.documents(name)) {
      const document = await this.#document(set, path)
      if (document) documents.set(path, document)
    }
    // Clients read the first document, and others only where it does not exist. Caches in between may keep old ones for long.
    if (isLast && !this.#listsIn(set, documents))
      for (const path of [...documents.keys()].slice(1)) documents.delete(path)
    const named = this.#listsIn(set, documents)
    if (!named) return false
    const recorded = await this.#recorded(set)
    const before = new Map(recorded?.files.flatMap((file) => ('digest' in file ? [[file.path, file]] : [])))
    const isUnchanged = recorded && [...documents].every(([path, bytes]) => before.get(path)?.digest === sha256(bytes))
    if (!isUnchanged || this.#keysOf(set)) await this.#verify(set, documents, named, this.#parts.now())
    if (isUnchanged) {
      await this.#parts.replaced.compareLists(repository, support, [...before.values()])
      return true
    }
    if (!(await this.#isStillThere(set, documents))) return false
    const files: RecordedFile[] = []
    for (const [path, bytes] of documents) files.push({ path, ...(await this.#store(bytes)) })
    const lasting: string[] = []
    for (const path of Object.keys(notesOf(recorded?.meta).lists)) {
      const list = named.get(path)
      if (!list) continue
      const held = before.get(path)
      const blob = held && isNamedList(list, held) ? held : await this.#list(set, path, list).catch(ignoreMissing)
      if (!blob) return false
      files.push({ ...blob, path })
      const other = support.lastingPath?.(path, list.digest)
      if (other !== undefined) files.push({ ...blob, path: other })
      if (other !== undefined) lasting.push(other)
    }
    const lists = Object.fromEntries(files.flatMap(({ path, digest }) => (named.has(path) ? [[path, digest]] : [])))
    const manifest = nextGeneration({
      set: name,
      recorded,
      files,
      named: lasting,
      notes: { lists },
      at: this.#parts.now(),
    })
    await this.#parts.replaced.compareLists(repository, support, files)
    await this.#commit(repository, { kind: 'publish', manifest })
    return true
  }

  /** False: the set does not name such a list. */
  async #fetchList(set: IndexSet, path: string): Promise<boolean> {
    const { support, repository, name } = set
    const digest = support.digestIn?.(path)
    const named = await this.#namedNow(set)
    const found = [...named].find(([one, list]) => one === path || support.lastingPath?.(one, list.digest) === path)
    // A client may still have the documents of an older generation.
    if (!found && digest === undefined) return false
    const [plain, list] = found ?? [path, { digest: digest ?? '', size: undefined }]
    const blob = await this.#list(set, plain, list)
    if (!blob) throw new RegistryError('missing', `The upstream does not have ${path} as its indexes say`)
    await this.#inTurn(set, async () => {
      const recorded = await this.#recorded(set)
      if (!recorded) return
      const other = found && support.lastingPath?.(plain, list.digest)
      const isCurrent = found !== undefined && (await this.#namedNow(set)).get(plain)?.digest === list.digest
      const paths = [...(isCurrent ? [plain] : []), ...(other === undefined ? [] : [other]), ...(found ? [] : [path])]
      const notes = notesOf(recorded.meta)
      if (isCurrent) notes.lists[plain] = blob.digest
      notes.lasting[0] = [...(notes.lasting[0] ?? []), ...paths.filter((one) => one !== plain || !isCurrent)]
      const files = paths.map((one) => ({ ...blob, path: one }))
      if (isCurrent) await this.#parts.replaced.compareLists(repository, support, files)
      await this.#commit(
        repository,
        { kind: 'add', package: name, version: '', files },
        { kind: 'amend', package: name, version: '', meta: JSON.stringify(notes) },
      )
    })
    return true
  }

  /** A snapshot's record of a set cannot change, so a list that it fetches later is another version of the set. */
  async #fetchLate(set: IndexSet, path: string): Promise<boolean> {
    const { support, repository, name } = set
    const pathsOf = (one: string, list: NamedList) => new Set([one, support.lastingPath?.(one, list.digest) ?? one])
    const [plain, list] = [...(await this.#namedNow(set))].find((named) => pathsOf(...named).has(path)) ?? []
    if (plain === undefined || !list) return false
    const blob = await this.#list(set, plain, list)
    if (!blob) throw new RegistryError('missing', `The upstream no longer has ${path} as the snapshot's indexes say`)
    const files = [...pathsOf(plain, list)].map((one) => ({ ...blob, path: one }))
    const manifest = { package: name, version: plain, files, meta: '', publishedAt: this.#parts.now() }
    await this.#commit(repository, { kind: 'publish', manifest })
    return true
  }

  /** The lists that the recorded documents name. */
  async #namedNow(set: IndexSet): Promise<NamedLists> {
    const { support, name, repository } = set
    const files = (await this.#recorded(set))?.files ?? []
    for (const path of support.documents(name)) {
      const file = files.find((one): one is RecordedFile => one.path === path && 'digest' in one)
      if (!file) continue
      const known = this.#named.get(file.digest)
      if (known) return known
      const bytes = await this.#parts.blobs.open(file, repository.scope)
      const named = support.lists(path, await collect(bytes.read(), file.size))
      if (!named) continue
      this.#named.set(file.digest, named)
      return named
    }
    return new Map()
  }

  /** undefined: the documents disagree, because the upstream is just replacing them. */
  #listsIn({ support, name }: IndexSet, documents: ReadonlyMap<string, Buffer>): NamedLists | undefined {
    if (documents.size === 0) throw new RegistryError('missing', `The upstream has no indexes ${name}`)
    const named = [...documents].flatMap(([path, document]) => support.lists(path, document) ?? [])
    const [first = new Map<string, NamedList>(), ...others] = named
    return others.every((other) => areSame(first, other)) ? first : undefined
  }

  /** Throws if the documents are damaged, or if the repository has keys and none that was valid at the time `at` has signed them. */
  async #verify(set: IndexSet, documents: ReadonlyMap<string, Buffer>, named: NamedLists, at: string): Promise<void> {
    const { repository, support, name } = set
    if (support.pemSigned) for (const [path, document] of documents) await this.#checkPemSigned(set, path, document)
    const keys = this.#keysOf(set)
    if (!keys || support.pemSigned) return
    const found = support.signed?.(documents)
    const reason = found && whyUnsigned(parseKeys(keys), found.content, found.signatures, found.type, Date.parse(at))
    const signed = found && !reason ? support.lists(found.path, found.content) : undefined
    // Text outside of the signed part must not name other lists.
    if (!signed || !areSame(named, signed)) throw untrusted(repository, name, reason)
  }

  async #checkPemSigned(set: IndexSet, path: string, document: Buffer): Promise<void> {
    const { repository, support, name } = set
    const url = fileUrl(this.#parts.requests.baseOf(repository), path)
    const signed = await blamingUpstream(url, () => support.pemSigned?.(document))
    const keys = this.#keysOf(set)
    if (signed && keys && !(await isSignedByAny(parsePemKeys(keys), signed))) throw untrusted(repository, name)
  }

  /** A signature that was read last belongs to the first document only if the upstream has not replaced that one meanwhile. */
  async #isStillThere(set: IndexSet, documents: ReadonlyMap<string, Buffer>): Promise<boolean> {
    const [[path, document] = []] = documents
    if (path === undefined || document === undefined || documents.size === 1) return true
    return (await this.#document(set, path))?.equals(document) === true
  }

  /** undefined: the upstream has no such document. */
  async #document(set: IndexSet, path: string): Promise<Buffer | undefined> {
    const { repository, support, name } = set
    const { requests, maxDocumentBytes } = this.#parts
    const url = fileUrl(requests.baseOf(repository), path)
    const key = `${repository.scope}\0${url.href}`
    const known = this.#etags.get(key)
    const held = known && (await this.#heldDocument(set, known.digest))
    const headers = known && held ? { ...UNENCODED, 'if-none-match': known.etag } : UNENCODED
    const reply = await requests.get(repository, { subject: name, url, headers })
    if (held && reply.status === 304) {
      reply.cancel()
      return held
    }
    if (GONE.has(reply.status)) {
      reply.cancel()
      return undefined
    }
    requireFound(reply)
    const document = await readDocument(reply, maxDocumentBytes)
    await blamingUpstream(reply.url, () => support.lists(path, document)).catch((error: unknown) => {
      throw beginsAsPage(document) ? new WebPageError(path, reply.url) : error
    })
    const etag = reply.headers.get('etag')
    if (etag && document.length > LARGE) this.#etags.set(key, { etag, digest: sha256(document) })
    return document
  }

  /** undefined: the recorded set has no such document, or its bytes cannot be read. */
  async #heldDocument(set: IndexSet, digest: string): Promise<Buffer | undefined> {
    const { blobs } = this.#parts
    const { files = [] } = (await this.#recorded(set)) ?? {}
    const file = files.find((one): one is RecordedFile => 'digest' in one && one.digest === digest)
    if (!file || !(await blobs.has(file.digest))) return undefined
    return collect((await blobs.open(file, set.repository.scope)).read(), file.size).catch(() => undefined)
  }

  /** undefined: the upstream does not have the list. Throws if it sends other bytes, or a web page for a list of packages. */
  async #list(
    { repository, support, name }: IndexSet,
    path: string,
    { digest, hash, size }: NamedList,
  ): Promise<StoredBlob | undefined> {
    const { requests, blobs, maxFileBytes } = this.#parts
    const places = new Set([support.lastingPath?.(path, digest) ?? path, path])
    let page: RegistryError | undefined
    let hasOtherBytes = false
    for (const place of places) {
      const url = fileUrl(requests.baseOf(repository), place)
      const reply = await requests.get(repository, { subject: name, url, headers: UNENCODED, isFile: true })
      if (reply.status !== 200) {
        reply.cancel()
        continue
      }
      const watched = watchedForPage(reply.body, () => {
        page = new WebPageError(place, reply.url)
      })
      const body = verifiedBody(watched, { path: place, size, promised: { [hash ?? 'sha256']: digest } })
      const hashes = [...requests.formatOf(repository).hashes, ...(hash ? [hash] : [])]
      try {
        return await blobs.write(body, { hashes, limit: maxFileBytes })
      } catch (error) {
        if (!(error instanceof RegistryError) || error.code !== 'upstream_mismatch') throw error
        hasOtherBytes = true
      }
    }
    if (page && isListOfFiles(support.offers, path)) throw page
    if (hasOtherBytes) throw new OtherListError(path)
    return undefined
  }

  #store(document: Uint8Array): Promise<StoredBlob> {
    return this.#parts.blobs.write(once(document), { limit: this.#parts.maxDocumentBytes })
  }

  async #commit({ scope }: RepositoryRecord, ...steps: Step[]): Promise<void> {
    await this.#parts.ledger.commit({ scope, steps, by: this.#parts.by, redeploy: true })
  }
}

function keyOf({ repository, name }: IndexSet): string {
  return `${repository.scope}\0${name}`
}

function untrusted({ key }: RepositoryRecord, set: string, reason?: string): RegistryError {
  const sentence = `The indexes ${set} of the upstream are not signed with a key that ${key} trusts`
  return new RegistryError('upstream', reason ? `${sentence}. ${reason}` : sentence, { code: UNTRUSTED })
}

function areSame(one: NamedLists, other: NamedLists): boolean {
  return other.size === one.size && [...one].every(([path, { digest }]) => other.get(path)?.digest === digest)
}

const UNENCODED = { 'accept-encoding': 'identity' }

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  yield bytes
}
