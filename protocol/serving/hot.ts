/**
 * Repeats recent replies (indexes and files) without waiting. They are keyed by the request, and used only while nothing that they depend
 * on has changed: the configuration, the gate's decisions for this principal, and what repeatable.ts compares. The result is always the
 * reply that `Registry.handle` would give.
 */
import { touches } from '../access/denied-files.js'
import type { Gate } from '../access/gate.js'
import { credentialsOf, type Format } from '../format.js'
import type { Reply } from '../http/reply.js'
import type { HttpRequest } from '../http/request.js'
import type { Metadata, Principal } from '../ports.js'
import type { RepositoryRecord } from '../records/repositories.js'
import { lru } from '../runtime/lru.js'
import type { CountFor } from './counting.js'
import type { IndexProgress } from './index-progress.js'
import type { Repeatable } from './repeatable.js'
import type { RepositoryViews } from './views.js'

export interface HotParts {
  metadata: Pick<Metadata, 'configured'>
  gate: Gate
  views: Pick<RepositoryViews, 'readableMembers'>
  countFor: CountFor
}

interface Found {
  configured: number
  record: RepositoryRecord
  format: Format
  /** The package or path that the gate decides about; undefined: the whole repository. */
  subject: string | undefined
  /** The file, or the folder of the package, that the reply was made from. */
  drawnFrom: string
  repeatable: Repeatable
  /** Set if the reply is a file of an index set, which readers wait for. */
  progress: IndexProgress | undefined
}

interface Hot extends Found {
  query: string
  accept: string | undefined
  host: string | undefined
  /** The result of `readableMembers` for the principal that the reply was made for. */
  members: string
}

const REMEMBERED = 20_000
/** Maximum number of remembered replies for one path, which differ in query, Accept, Host or the members that may be read. */
const FORMS = 8
/** These headers change absolute URLs in replies, so requests with them are always handled in full. */
const FORWARDED = ['x-forwarded-host', 'x-forwarded-proto', 'x-forwarded-prefix', 'forwarded']

export class HotReplies {
  /** Keyed by path only: hashing a longer key would cost more than comparing the few replies for one path. */
  readonly #hot = lru<Hot[]>(REMEMBERED)
  readonly #parts: HotParts

  constructor(parts: HotParts) {
    this.#parts = parts
  }

  /** undefined: the request must be handled in full, which also explains refusals. */
  reply(request: HttpRequest): Reply | undefined {
    if (request.method !== 'GET' && request.method !== 'HEAD') return undefined
    const { metadata, gate, views, countFor } = this.#parts
    const forms = this.#hot.get(request.path)
    const newest = forms?.find((each) => isFor(each, request))
    if (!forms || newest?.configured !== metadata.configured) return undefined
    const principal = this.#principal(request, newest.format)
    if (!principal) return undefined
    const members = views.readableMembers(newest.record, principal)
    const hot =
      newest.members === members ? newest : forms.find((each) => each.members === members && isFor(each, request))
    if (hot?.configured !== metadata.configured || hot.progress?.isBehind(hot.record)) return undefined
    if (!gate.decide(principal, 'read', hot.record, hot.subject).allowed) return undefined
    if (touches(gate.deniedPaths(principal, 'read', hot.record), hot.drawnFrom)) return undefined
    return hot.repeatable.again(request, countFor(principal, request))
  }

  /** `configured`: the configuration's version before the reply was made. */
  remember(request: HttpRequest, principal: Principal, found: Found): void {
    if (request.method !== 'GET' || isForwarded(request)) return
    const { query, headers } = request
    const members = this.#parts.views.readableMembers(found.record, principal)
    const hot = { ...found, query, accept: headers.get('accept'), host: headers.get('host'), members }
    const others =
      this.#hot.get(request.path)?.filter((each) => each.members !== members || !isFor(each, request)) ?? []
    this.#hot.set(request.path, [hot, ...others.slice(0, FORMS - 1)])
  }

  #principal(request: HttpRequest, format: Format): Principal | undefined {
    const { gate } = this.#parts
    const credentials = credentialsOf(format, request)
    return credentials === undefined ? gate.anonymous : gate.known(credentials, request)
  }
}

function isFor(hot: Hot, request: HttpRequest): boolean {
  const { headers } = request
  return (
    hot.host === headers.get('host') &&
    hot.accept === headers.get('accept') &&
    hot.query === request.query &&
    !isForwarded(request)
  )
}

function isForwarded({ headers }: HttpRequest): boolean {
  return FORWARDED.some((name) => headers.has(name))
}
