/**
 * Repeats recent replies (indexes and files) without waiting. They are keyed by the request, and used only while nothing that they depend
 * on has changed: the configuration, the gate's decision for this principal, and what repeatable.ts compares. The result is always the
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
}

const REMEMBERED = 20_000
/** Maximum number of remembered replies for one path, which differ in query, Accept or Host. */
const FORMS = 8
/** These headers change absolute URLs in replies, so requests with them are always handled in full. */
const FORWARDED = ['x-forwarded-host', 'x-forwarded-proto', 'x-forwarded-prefix', 'forwarded']

export class HotReplies {
  /** Keyed by path only: hashing a longer key would cost more than comparing the few replies for one path. */
  readonly #hot = lru<Hot[]>(REMEMBERED)
  readonly #metadata: Pick<Metadata, 'configured'>
  readonly #gate: Gate
  readonly #countFor: CountFor

  constructor(metadata: Pick<Metadata, 'configured'>, gate: Gate, countFor: CountFor) {
    this.#metadata = metadata
    this.#gate = gate
    this.#countFor = countFor
  }

  /** undefined: the request must be handled in full, which also explains refusals. */
  reply(request: HttpRequest): Reply | undefined {
    if (request.method !== 'GET' && request.method !== 'HEAD') return undefined
    const hot = this.#hot.get(request.path)?.find((each) => isFor(each, request))
    if (!hot || hot.configured !== this.#metadata.configured || hot.progress?.isBehind(hot.record)) return undefined
    const principal = this.#principal(request, hot.format)
    if (!principal || !this.#gate.decide(principal, 'read', hot.record, hot.subject).allowed) return undefined
    if (touches(this.#gate.deniedPaths(principal, 'read', hot.record), hot.drawnFrom)) return undefined
    return hot.repeatable.again(request, this.#countFor(principal, request))
  }

  /** `configured`: the configuration's version before the reply was made. */
  remember(request: HttpRequest, found: Found): void {
    if (request.method !== 'GET' || isForwarded(request)) return
    const { query, headers } = request
    const hot = { ...found, query, accept: headers.get('accept'), host: headers.get('host') }
    const others = this.#hot.get(request.path)?.filter((each) => !isFor(each, request)) ?? []
    this.#hot.set(request.path, [hot, ...others.slice(0, FORMS - 1)])
  }

  #principal(request: HttpRequest, format: Format): Principal | undefined {
    const credentials = credentialsOf(format, request)
    return credentials === undefined ? this.#gate.anonymous : this.#gate.known(credentials, request)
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
