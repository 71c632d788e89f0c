/**
 * Server-sent events for the parts of pages that change while they are open (`AdminPage.live`). At fixed times the stream renders the part
 * alone, once for all readers with the same rights, and sends it if it differs from what the reader has. In between, a comment keeps proxies
 * and browsers from closing the connection. The stream ends when nothing changes any more, and when the session ends.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { withPrefixedLinks } from '../protocol/http/path.js'
import type { Reply } from '../protocol/http/reply.js'
import { type HttpRequest, withRequestView } from '../protocol/http/request.js'
import { type ErrorKind, RegistryError } from '../protocol/runtime/errors.js'
import { KeyCounts } from '../protocol/runtime/key-counts.js'
import type { Visitor } from './console-accounts.js'
import { html } from './html.js'
import { pageReply } from './layout.js'
import type { LivePart } from './table.js'

export interface LiveUpdatesParts {
  /** undefined: the page has no part that changes. */
  find: (page: HttpRequest, visitor: Visitor) => LiveView | undefined
  /** Finds the session of a request again. undefined: it has ended. */
  revisit: (request: HttpRequest) => Promise<Visitor | undefined>
  /** Aborted when the process ends. */
  ending: AbortSignal
}

export interface LiveView {
  /** Readers with the same rights see the same. */
  rights: string
  /** Throws a `RegistryError` if REST refuses something. */
  render(): Promise<LivePart>
}

export const EVENTS = '/admin/events'

const EVERY_SECONDS = 3
/** Readers who ask within this time share what was rendered. */
const SHARED_MS = 1_000
/** A part that takes longer is left as it is until the next time. */
const RENDER_MS = 10_000
/** Refusals that end a stream. After any other failure, the reader keeps the part that was sent last. */
const FINAL: readonly ErrorKind[] = ['unauthenticated', 'forbidden', 'missing']
const MOST_PER_VISITOR = 12
const MOST = 500
const END = 'event: end\ndata:\n\n'
const HEADERS = {
  'content-type': 'text/event-stream; charset=utf-8',
  'cache-control': 'no-store, no-transform',
  // nginx would collect the events in its buffer.
  'x-accel-buffering': 'no',
}

interface RenderedPart {
  text: string
  isChanging: boolean
  everyMs: number
}

export class LiveUpdates {
  readonly #parts: LiveUpdatesParts
  /** Number of open streams by session, or by address for visitors without one. */
  readonly #open = new KeyCounts<string>()
  readonly #shared = new Map<string, Promise<RenderedPart | 'unchanged' | undefined>>()
  #all = 0

  constructor(parts: LiveUpdatesParts) {
    this.#parts = parts
  }

  /** The query names the page: `page=/admin/jobs?state=running`. */
  async open(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const [path = '', query = ''] = (new URLSearchParams(request.query).get('page') ?? '').split('?', 2)
    if (!path.startsWith('/')) throw new RegistryError('invalid', '"page" must be the path of a page of the console')
    const key = visitor.session?.id ?? request.remote
    if (this.#all >= MOST || this.#open.of(key) >= MOST_PER_VISITOR)
      throw new RegistryError('unavailable', 'Too many pages that update themselves are open', { retryAfter: 30 })
    const page = withRequestView(request, { path, query })
    return { status: 200, headers: HEADERS, body: this.#counted(key, this.#events(page, visitor)) }
  }

  async *#counted(key: string, events: AsyncIterable<string>): AsyncGenerator<Uint8Array, void, undefined> {
    this.#all++
    this.#open.hold(key)
    try {
      for await (const event of events) yield Buffer.from(event)
    } finally {
      this.#all--
      this.#open.release(key)
    }
  }

  async *#events(page: HttpRequest, first: Visitor): AsyncGenerator<string, void, undefined> {
    const signal = AbortSignal.any([page.signal, this.#parts.ending])
    let [visitor, shown, everyMs] = [first, '', EVERY_SECONDS * 1000]
    const revisited = async () => (first.session && !signal.aborted ? await this.#parts.revisit(page) : visitor)
    const isOver = (found: Visitor | undefined) => found?.session?.id !== first.session?.id
    while (!signal.aborted) {
      const part = await this.#part(page, visitor)
      // The session may have ended while the part was rendered.
      if (part === undefined) return yield (isOver(await revisited()) ? message(page, ended(page)) : '') + END
      if (part === 'unchanged' || part.text === shown) yield ':\n\n'
      else yield message(page, part.text)
      if (part !== 'unchanged') {
        if (!part.isChanging) return yield END
        ;({ text: shown, everyMs } = part)
      }
      // All streams wake up at the same time, so that they can share their parts.
      await delay(everyMs - (Date.now() % everyMs), undefined, { signal }).catch(() => undefined)
      const again = await revisited()
      if (isOver(again)) return yield message(page, ended(page)) + END
      visitor = again ?? visitor
    }
  }

  #part(page: HttpRequest, visitor: Visitor): Promise<RenderedPart | 'unchanged' | undefined> {
    const view = this.#parts.find(page, visitor)
    if (!view) return Promise.resolve(undefined)
    const key = JSON.stringify([view.rights, page.path, page.query])
    const shared = this.#shared.get(key) ?? render(view)
    if (!this.#shared.has(key)) {
      this.#shared.set(key, shared)
      setTimeout(() => this.#shared.delete(key), SHARED_MS).unref()
    }
    return shared
  }
}

async function render(view: LiveView): Promise<RenderedPart | 'unchanged' | undefined> {
  const late = delay(RENDER_MS, undefined, { ref: false })
  try {
    const part = await Promise.race([view.render(), late])
    if (part === undefined) return 'unchanged'
    const { content, isChanging, everySeconds = EVERY_SECONDS } = part
    return { text: html`${content}`.text, isChanging, everyMs: everySeconds * 1000 }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return FINAL.includes(error.kind) ? undefined : 'unchanged'
  }
}

function message(page: HttpRequest, text: string): string {
  const { body } = withPrefixedLinks(page, pageReply(text))
  return `${String(body).replace(/^/gm, 'data: ')}\n\n`
}

function ended({ path, query }: HttpRequest): string {
  const next = new URLSearchParams({ next: query === '' ? path : `${path}?${query}` })
  return html`<p class="notice" role="alert">Your session has ended. <a href="/admin/login?${next.toString()}">Log in again</a></p>`
    .text
}
