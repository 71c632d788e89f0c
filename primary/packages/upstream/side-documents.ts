/**
 * Documents that a format needs besides the one that it asked for: small files of the upstream that many packages refer to, which are
 * remembered, and the further pages of a long document.
 */
import { LRUCache } from 'lru-cache'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { DocumentSource, LookupSource, SummarizeDocument } from '../../../protocol/format/upstream.js'
import type { UpstreamReply } from './client.js'
import { invalidReply, readDocument } from './document.js'
import { conditionalHeaders, GONE, nextLinkIn, nextPageOf, replyWith, requireFound, validators } from './reply.js'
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
/** An entry counts for at least a thousandth of this. */
const REMEMBERED_BYTES = 96 * 1024 * 1024

interface RememberedDocument {
  atMs: number
  /** The document or its summary. undefined: there is no such document. */
  document: Uint8Array | undefined
  reply: Pick<UpstreamReply, 'url' | 'headers'>
}

export class SideDocuments {
  readonly #parts: SideDocumentsParts
  /** A copy stays until a newer one has arrived, so a failed request does not fail those who accept its age. */
  readonly #known = new LRUCache<string, RememberedDocument>({
    maxSize: REMEMBERED_BYTES,
    sizeCalculation: ({ document }) => Math.max(document?.length ?? 0, Math.ceil(REMEMBERED_BYTES / 1000)),
  })
  readonly #reading = new Map<string, { atMs: number; copy: Promise<RememberedDocument> }>()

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
  async read(repository: RepositoryRecord, name: string, url: URL): Promise<Uint8Array | undefined> {
    return (await this.#request(repository, name, url)).document
  }

  /** Presents an excerpt as the upstream's reply, with the address and the date of the summarized document. It cannot be revalidated. */
  replyWithExcerpt({ scope }: RepositoryRecord, url: URL, excerpt: Uint8Array): UpstreamReply {
    const { reply } = this.#known.get(keyOf(scope, url, true)) ?? {}
    const headers = new Map([...(reply?.headers ?? [])].filter(([name]) => name === 'last-modified'))
    return { ...replyWith(excerpt, reply?.url ?? url), headers }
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
    const key = keyOf(repository.scope, url, summarize !== undefined)
    const nowMs = this.#parts.nowMs()
    const [known, running] = [this.#known.get(key), this.#reading.get(key)]
    if (known && nowMs - known.atMs < maxAgeMs) return known.document
    if (running && nowMs - running.atMs < maxAgeMs) return (await running.copy).document
    const reading = { atMs: nowMs, copy: this.#request(repository, name, url, summarize, known) }
    this.#reading.set(key, reading)
    try {
      const copy = await reading.copy
      if (this.#reading.get(key) === reading || !this.#known.has(key)) this.#known.set(key, copy)
      return copy.document
    } finally {
      if (this.#reading.get(key) === reading) this.#reading.delete(key)
    }
  }

  /** A document that has a summary may be large, so it is revalidated. */
  async #request(
    repository: RepositoryRecord,
    name: string,
    url: URL,
    summarize?: SummarizeDocument,
    known?: RememberedDocument,
  ): Promise<RememberedDocument> {
    const atMs = this.#parts.nowMs()
    const before = summarize && known?.document ? validators(repository, known.reply) : undefined
    const headers = { 'accept-encoding': 'gzip', ...conditionalHeaders(before) }
    const reply = await this.#parts.requests.get(repository, { subject: name, url, headers })
    const copy = { atMs, document: undefined, reply: { url: reply.url, headers: reply.headers } }
    if (GONE.has(reply.status) || (before && reply.status === 304)) {
      reply.cancel()
      return known && reply.status === 304 ? { ...known, atMs } : copy
    }
    requireFound(reply)
    const whole = await readDocument(reply, summarize ? this.#parts.maxDocumentBytes : MAX_BYTES)
    return { ...copy, document: summarize ? await summarize(whole) : whole }
  }
}

function keyOf(scope: string, { href }: URL, isSummary: boolean): string {
  return `${scope}\0${href}${isSummary ? ' summary' : ''}`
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
    for (let next = nextPageOf(this.#document.first); next;) {
      const reply = await this.#get(next)
      yield await this.#take(reply)
      next = nextPageOf(reply)
    }
  }

  async *from(first: URL): AsyncGenerator<Uint8Array, void, undefined> {
    for (let query: string | undefined = first.search; query !== undefined;) {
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
