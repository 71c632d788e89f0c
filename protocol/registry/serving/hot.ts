/**
 * Repeats recent replies (indexes and files) without waiting. They are keyed by the request, and used only while nothing that they depend
 * on has changed: the configuration, the gate's decisions for this principal, and what repeatable.ts compares. The result is always the
 * reply that `Registry.handle` would give.
 */
import { LRUCache } from 'lru-cache'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { credentialsOf, type Format } from '../../format/format.js'
import { isOwnPagePath } from '../../http/path.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import { Turnover } from '../../runtime/turnover.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { mayHaveCopies } from '../access/denied-copies.js'
import { touches } from '../access/denied-files.js'
import type { Gate } from '../access/gate.js'
import type { LookAhead } from '../ahead/look-ahead.js'
import type { CountFor } from './counting.js'
import type { IndexProgress } from './index-progress.js'
import type { Repeatable } from './repeatable.js'
import type { RepositoryViews } from './views.js'

export interface HotParts {
  metadata: Pick<Metadata, 'configured'>
  gate: Gate
  views: Pick<RepositoryViews, 'forRepeats'>
  countFor: CountFor
  ahead: Pick<LookAhead, 'isWatching' | 'repeated'> | undefined
  maxBytes: number
}

interface MadeReply {
  /** The configuration's version before the reply was made. */
  configured: number
  record: RepositoryRecord
  format: Format
  /** The path within the repository. */
  path: string
  /** The package or path that the gate decides about; undefined: the whole repository. */
  subject: string | undefined
  /** The file, or the folder of the package, that the reply was made from. */
  drawnFrom: string
  repeatable: Repeatable
  /** Set if the reply is a file of an index set, which readers wait for. */
  progress: IndexProgress | undefined
}

/** What a reply depends on in a request, besides the path and the principal. */
interface RequestForm {
  query: string
  accept: string | undefined
  site: string
}

interface HotReply extends MadeReply {
  form: RequestForm
}

/** Maximum number of remembered replies for one path. They differ in the request's form, or in their `variant`. */
const FORMS = 8
/** In bytes: a reply's entry here, without its repeatable. The path is counted once for each text that contains it. */
const ENTRY_BYTES = 300
const COPIES_OF_PATH = 4
/** These headers change absolute URLs in replies. */
const FORWARDED = ['x-forwarded-host', 'x-forwarded-proto', 'x-forwarded-prefix', 'forwarded']

export class HotReplies {
  /** Keyed by path only: hashing a longer key would cost more than comparing the few replies for one path. */
  readonly #hot: LRUCache<string, HotReply[]>
  readonly #parts: HotParts
  readonly #turnover: Turnover
  /** The forms of recent requests. Most replies share one of a few. */
  #forms: RequestForm[] = []
  /** The configuration's version that all replies belong to. */
  #configured = 0

  constructor(parts: HotParts) {
    this.#parts = parts
    this.#hot = new LRUCache({
      maxSize: parts.maxBytes,
      sizeCalculation: (replies, path) => replies.reduce((sum, hot) => sum + bytesOf(hot, path), 0),
    })
    this.#turnover = new Turnover(parts.maxBytes)
  }

  /** undefined: the request must be handled in full, which also explains refusals. `scratch`: memory that the body may lie in. */
  reply(request: HttpRequest, scratch?: Buffer): Reply | undefined {
    if (request.method !== 'GET' && request.method !== 'HEAD') return undefined
    const replies = this.#hot.get(request.path)
    if (!replies) return undefined
    const form = formOf(request)
    for (const hot of replies) {
      const reply = isSameForm(hot.form, form) ? this.#again(hot, request, scratch) : undefined
      if (reply) return reply
    }
    return undefined
  }

  /** Whether the reply to this request should be remembered. Other senders get one of Cairn's own pages at such a page's path. */
  wants({ method, path }: HttpRequest): boolean {
    return method === 'GET' && !isOwnPagePath(path) && this.#turnover.allowsMore
  }

  remember(request: HttpRequest, made: MadeReply): void {
    if (made.configured < this.#configured) return
    // Replies of an earlier configuration are never repeated, and would keep its repositories and rules in memory.
    if (made.configured > this.#configured) this.#hot.clear()
    this.#configured = made.configured
    const form = this.#shared(formOf(request))
    const isOutdated = (other: HotReply) =>
      isSameForm(other.form, form) && other.repeatable.variant === made.repeatable.variant
    const others = this.#hot.get(request.path)?.filter((other) => !isOutdated(other)) ?? []
    const { configured, record, format, path, subject, drawnFrom, repeatable, progress } = made
    const hot = { configured, record, format, path, subject, drawnFrom, repeatable, progress, form }
    this.#turnover.spend(bytesOf(hot, request.path))
    this.#hot.set(request.path, [hot].concat(others.slice(0, FORMS - 1)))
  }

  #again(hot: HotReply, request: HttpRequest, scratch: Buffer | undefined): Reply | undefined {
    const { metadata, gate, views, countFor, ahead } = this.#parts
    const { record } = hot
    if (hot.configured !== metadata.configured || hot.progress?.isBehind(record)) return undefined
    const principal = this.#principal(request, hot.format)
    if (!principal || !gate.decide(principal, 'read', record, hot.subject).allowed) return undefined
    if (touches(gate.deniedPaths(principal, 'read', record), hot.drawnFrom)) return undefined
    const seen = record.type === 'virtual' ? views.forRepeats(record, principal) : undefined
    // A member's deny may name another copy of the file.
    const members = seen && mayHaveCopies(hot.format) ? seen.virtual?.members : undefined
    if (members?.some((one) => touches(gate.deniedPaths(principal, 'read', one.record), hot.drawnFrom)))
      return undefined
    const reply = hot.repeatable.again(request, seen, countFor(principal, request), scratch)
    if (reply && ahead?.isWatching) ahead.repeated({ request, principal, record, path: hot.path })
    return reply
  }

  #principal(request: HttpRequest, format: Format): Principal | undefined {
    const { gate } = this.#parts
    const credentials = credentialsOf(format, request)
    return credentials === undefined ? gate.anonymous : gate.known(credentials, request)
  }

  #shared(form: RequestForm): RequestForm {
    const known = this.#forms.find((other) => isSameForm(other, form))
    if (!known) this.#forms = [form, ...this.#forms.slice(0, 2 * FORMS)]
    return known ?? form
  }
}

function bytesOf({ repeatable }: HotReply, path: string): number {
  return ENTRY_BYTES + COPIES_OF_PATH * path.length + repeatable.bytes
}

function formOf(request: HttpRequest): RequestForm {
  const { query, headers } = request
  return { query, accept: headers.get('accept'), site: siteOf(request) }
}

/** Requests with the same result get the same absolute URLs. */
function siteOf(request: HttpRequest): string {
  const { host, headers } = request
  if (host !== undefined && !FORWARDED.some((name) => headers.has(name))) return host
  return `${host} ${request.origin} ${request.prefix}`
}

function isSameForm(one: RequestForm, other: RequestForm): boolean {
  return one.site === other.site && one.accept === other.accept && one.query === other.query
}
