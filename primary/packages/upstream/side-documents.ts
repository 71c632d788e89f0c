/**
 * Documents that a format needs besides the one that it asked for: small files of the upstream that many packages refer to, which are
 * remembered, and the further pages of a long document.
 */
import { LRUCache } from 'lru-cache'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { DocumentSource, LookupSource, SummarizeDocument } from '../../../protocol/format/upstream.js'
import type { UpstreamReply } from './client.js'
import { invalidReply, readDocument } from './document.js'
import { GONE, nextLinkIn, nextPageOf, requireFound } from './reply.js'
import type { UpstreamRequests } from './requests.js'

export interface SideDocumentsParts {
  requests: Pick<UpstreamRequests, 'get' | 'baseOf'>
  /** Bytes of all pages of a document together. */
  maxDocumentBytes: number
  nowMs: () => number
}

const MAX_BYTES = 256 * 1024
const MAX_PAGES = 200
/** The pages of a lookup are read one at a time and not kept, so there may be this many times as many pages and bytes. */
const LOOKUP_FACTOR = 3
const REMEMBERED = 100

export class SideDocuments {
  readonly #parts: SideDocumentsParts
  /** A copy stays until a newer one has arrived, so a failed request does not fail those who accept its age. */
  readonly #known = new LRUCache<string, { atMs: number; document: Uint8Array | undefined }>({ max: REMEMBERED })
  readonly #reading = new Map<string, { atMs: number; document: Promise<Uint8Array | undefined> }>()

  constructor(parts: SideDocumentsParts) {
    this.#parts = parts
  }

  /** The small documents of an upstream, by their paths below its address. */
  sourceOf(repository: RepositoryRecord, name: string): Pick<DocumentSource, 'base' | 'read'> {
    const base = this.#parts.requests.baseOf(repository)
    return {
      base: base.href,
      read: (path, maxAgeSeconds, summarize) =>
        this.#recent(repository, name, new URL(path, base), maxAgeSeconds * 1000, summarize),
    }
  }

  /** Describes the upstream that sent a document to the format's parser. `headers`: headers of the request, for further pages. */
  contextOf(
    repository: RepositoryRecord,
    name: string,
    reply: UpstreamReply,
    headers: Record<string, string> | undefined,
  ): DocumentSource & Pick<LookupSource, 'pages'> {
    const document = { repository, name, first: reply, headers }
    const pages = new DocumentPages(this.#parts, document)
    return {
      ...this.sourceOf(repository, name),
      url: reply.url.href,
      headers: reply.headers,
      rest: () => pages.following(),
      pages: (path) =>
        new DocumentPages(this.#parts, document, LOOKUP_FACTOR).from(
          new URL(path, this.#parts.requests.baseOf(repository)),
        ),
      part: (url) => pages.read(partAt(url, reply.url)),
    }
  }

  /** undefined: there is no such document. */
  async read(
    repository: RepositoryRecord,
    name: string,
    url: URL,
    summarize?: SummarizeDocument,
  ): Promise<Uint8Array | undefined> {
    const headers = { 'accept-encoding': 'gzip' }
    const reply = await this.#parts.requests.get(repository, { subject: name, url, headers })
    if (GONE.has(reply.status)) {
      reply.cancel()
      return undefined
    }
    requireFound(reply)
    return summarize
      ? summarize(await readDocument(reply, this.#parts.maxDocumentBytes))
      : readDocument(reply, MAX_BYTES)
  }

  /** Drops the remembered documents of a repository, because one of them may be what could not be understood. */
  forget({ scope }: RepositoryRecord): void {
    for (const key of [...this.#known.keys()]) if (key.startsWith(`${scope}\0`)) this.#known.delete(key)
  }

  async #recent(
    repository: RepositoryRecord,
    name: string,
    url: URL,
    maxAgeMs: number,
    summarize: SummarizeDocument | undefined,
  ): Promise<Uint8Array | undefined> {
    const key = `${repository.scope}\0${url.href}${summarize ? ' summary' : ''}`
    const nowMs = this.#parts.nowMs()
    for (const copy of [this.#known.get(key), this.#reading.get(key)])
      if (copy && nowMs - copy.atMs < maxAgeMs) return copy.document
    const reading = { atMs: nowMs, document: this.read(repository, name, url, summarize) }
    this.#reading.set(key, reading)
    try {
      const document = await reading.document
      if (this.#reading.get(key) === reading || !this.#known.has(key)) this.#known.set(key, { atMs: nowMs, document })
      return document
    } finally {
      if (this.#reading.get(key) === reading) this.#reading.delete(key)
    }
  }
}

interface PagedDocument {
  repository: RepositoryRecord
  name: string
  first: UpstreamReply
  headers: Record<string, string> | undefined
}

/** The pages of one document after the first, within the limit for all of them. */
class DocumentPages {
  readonly #requests: SideDocumentsParts['requests']
  readonly #document: PagedDocument
  /** In bytes. */
  #room: number
  #pages = 1
  readonly #most: { pages: number; pageBytes: number }

  constructor({ requests, maxDocumentBytes }: SideDocumentsParts, document: PagedDocument, factor = 1) {
    this.#requests = requests
    this.#document = document
    this.#room = maxDocumentBytes * factor
    this.#most = { pages: MAX_PAGES * factor, pageBytes: maxDocumentBytes }
  }

  async *following(): AsyncGenerator<Uint8Array, void, undefined> {
    for (let next = nextPageOf(this.#document.first); next; ) {
      const reply = await this.#get(next)
      yield await this.#take(reply)
      next = nextPageOf(reply)
    }
  }

  async *from(first: URL): AsyncGenerator<Uint8Array, void, undefined> {
    for (let query: string | undefined = first.search; query !== undefined; ) {
      const reply = await this.#get(new URL(query, first))
      yield await this.#take(reply)
      query = nextLinkIn(reply.headers)?.replace(/^[^?]*/, '')
      if (query === '') throw invalidReply(first, 'a page that goes on somewhere else')
    }
  }

  async read(url: URL): Promise<Uint8Array> {
    return this.#take(await this.#get(url))
  }

  async #get(url: URL): Promise<UpstreamReply> {
    const { repository, name, first, headers } = this.#document
    if (this.#pages++ === this.#most.pages)
      throw invalidReply(first.url, `a document of more than ${this.#most.pages} pages`)
    const request = { subject: name, url, headers: { 'accept-encoding': 'gzip', ...headers } }
    const reply = await this.#requests.get(repository, request)
    requireFound(reply)
    return reply
  }

  async #take(reply: UpstreamReply): Promise<Uint8Array> {
    const page = await readDocument(reply, Math.min(this.#room, this.#most.pageBytes))
    this.#room -= page.length
    return page
  }
}

/** Throws `upstream` for a part at another host. */
function partAt(url: string, document: URL): URL {
  const part = URL.canParse(url, document.href) ? new URL(url, document) : undefined
  if (part?.origin !== document.origin) throw invalidReply(document, 'a document with parts somewhere else')
  return part
}
