/**
 * Requests to the upstream of a repository: at its address or a mirror, with the repository's credentials for the upstream's own host, and
 * with a token where the format's registries demand one.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { notGuessed } from '../../../protocol/registry/kinds/not-guessed.js'
import { SILENT_MS } from '../../../protocol/registry/kinds/silence.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { sourceScope } from '../../../protocol/stores/snapshots/snapshot.js'
import type { Guard } from '../../network/guard.js'
import { baseAddress, requestedUrl } from './addresses.js'
import { quotaOf } from './budget.js'
import type { UpstreamClient, UpstreamReply } from './client.js'
import type { UpstreamCredentials } from './credentials.js'
import type { Documents } from './documents.js'
import { UpstreamLockouts } from './lockout.js'
import { UpstreamLogins } from './logins.js'
import { REFUSALS, requireCredentialsAccepted } from './reply.js'
import { ServedAddresses } from './served-addresses.js'
import { UpstreamTokens } from './tokens.js'
import type { TurnClaim } from './turns.js'

export interface UpstreamRequestsParts {
  documents: Documents
  metadata: Metadata
  client: UpstreamClient
  guard: Pick<Guard, 'names'>
  credentials: Pick<UpstreamCredentials, 'authorization' | 'headers'>
  formats: readonly Format[]
  /** ISO 8601. */
  now: () => string
  /** How long a request waits for the head of its reply until the upstream counts as silent. */
  silentMs?: number
}

export interface RepositoryRequest {
  /** The package that the request is about. Tokens are given out for one package. */
  subject: string
  url: URL
  headers: Record<string, string>
  method?: 'HEAD' | undefined
  /** A query that is sent by POST, also after a redirect. */
  body?: Uint8Array
  /** Credentials that the upstream has issued for this URL, as headers. They take precedence over the repository's. */
  issued?: Record<string, string> | undefined
  /** Upstreams count documents and files apart. Default: a document. */
  isFile?: boolean
  /** The reply may not be needed: sent only while the upstream's budget has room, and to no mirror. */
  spare?: boolean
  /** Default: a client waits for the reply. */
  claim?: TurnClaim | undefined
}

export type UpstreamRequester = Pick<UpstreamRequests, 'baseOf' | 'formatOf' | 'get'>

export class UpstreamRequests {
  readonly #parts: UpstreamRequestsParts
  readonly #tokens: UpstreamTokens
  readonly #logins: UpstreamLogins
  readonly #served: ServedAddresses
  readonly #lockouts: UpstreamLockouts
  /** The requests whose replies have not begun. `sinceMs` is by `performance.now()`. */
  readonly #unanswered = new Set<{ scope: string; subject: string; sinceMs: number }>()

  constructor(parts: UpstreamRequestsParts) {
    this.#parts = parts
    const nowMs = () => Date.parse(parts.now())
    this.#tokens = new UpstreamTokens(parts.client, parts.guard, nowMs)
    this.#logins = new UpstreamLogins(parts.client)
    this.#served = new ServedAddresses({ ...parts, formatOf: (repository) => this.formatOf(repository), nowMs })
    this.#lockouts = new UpstreamLockouts({
      served: this.#served,
      hasCredentials: async (repository, { origin, pathname }) => {
        const scope = sourceScope(repository)
        const authorization = await parts.credentials.authorization(scope, origin, pathname)
        return (authorization ?? (await parts.credentials.headers(scope, origin, pathname))) !== undefined
      },
      statusOf: async (repository, request) => {
        const reply = await this.#getAnywhere(repository, request)
        reply.cancel()
        return reply.status
      },
      nowMs,
    })
  }

  /** The address that paths are resolved below. Throws `unavailable` for a repository without an upstream. */
  baseOf(repository: RepositoryRecord): URL {
    const { upstream = '', key } = repository
    if (!URL.canParse(upstream)) throw new RegistryError('unavailable', `${key} has no upstream`)
    return baseAddress(upstream, this.formatOf(repository))
  }

  formatOf({ format, key }: RepositoryRecord): Format {
    const found = this.#parts.formats.find(({ name }) => name === format)
    if (!found) throw new RegistryError('missing', `There is no format ${format} for ${key}`)
    return found
  }

  isSilent({ scope }: RepositoryRecord, subject: string): boolean {
    const latestMs = performance.now() - (this.#parts.silentMs ?? SILENT_MS)
    return [...this.#unanswered].some(
      (one) => one.scope === scope && one.subject === subject && one.sinceMs <= latestMs,
    )
  }

  /** The same requests with another priority, whatever their own is. */
  claimedBy(claim: TurnClaim): UpstreamRequester {
    return {
      baseOf: (repository) => this.baseOf(repository),
      formatOf: (repository) => this.formatOf(repository),
      get: (repository, request) => this.get(repository, { ...request, claim }),
    }
  }

  async get(repository: RepositoryRecord, request: RepositoryRequest): Promise<UpstreamReply> {
    const waiting = { scope: repository.scope, subject: request.subject, sinceMs: performance.now() }
    // A request of a lower priority may wait long for its turn, which says nothing about the upstream.
    if ((request.claim?.priority ?? 'awaited') === 'awaited') this.#unanswered.add(waiting)
    try {
      return await this.#unlessLockedOut(repository, request, await this.#getAnywhere(repository, request))
    } finally {
      this.#unanswered.delete(waiting)
    }
  }

  /** Only requests at the upstream's own host, with the repository's credentials, tell whether it still admits this repository. */
  async #unlessLockedOut(
    repository: RepositoryRecord,
    { subject, url, headers: { accept }, body, issued, claim }: RepositoryRequest,
    reply: UpstreamReply,
  ): Promise<UpstreamReply> {
    const base = this.baseOf(repository)
    if (url.origin !== base.origin || body || issued || subject === '') return reply
    if (REFUSALS.has(reply.status)) {
      // The check needs a connection to the same host, and simultaneous refusals could hold all of them.
      reply.cancel()
      if (claim?.priority === 'guessed') throw notGuessed()
      await this.#lockouts.requireAdmitted(repository, base, subject)
    }
    // A query may contain a signature, which is secret and expires.
    if ((reply.status === 200 || reply.status === 304) && url.search === '')
      await this.#served
        .note(repository, base, { subject, url, headers: accept === undefined ? {} : { accept } })
        .catch((error: unknown) => {
          reply.cancel()
          throw error
        })
    return reply
  }

  /** URLs below the upstream's address are tried at its mirrors, in order, while the upstream is unavailable. */
  async #getAnywhere(repository: RepositoryRecord, request: RepositoryRequest): Promise<UpstreamReply> {
    const { url, spare = false } = request
    const { href } = this.baseOf(repository)
    const mirrors = url.href.startsWith(href) && !spare ? (repository.mirrors ?? []) : []
    const format = this.formatOf(repository)
    const others = mirrors.map((mirror) => ({
      upstream: mirror,
      url: new URL(baseAddress(mirror, format).href + url.href.slice(href.length)),
    }))
    let unavailable: unknown
    for (const one of [{ upstream: repository.upstream, url }, ...others]) {
      try {
        const at = requestedUrl(one.url, one.upstream, format.upstream?.entry)
        return await this.#getAt(repository, one.upstream, { ...request, url: at })
      } catch (error) {
        if (!(error instanceof RegistryError && error.kind === 'unavailable')) throw error
        unavailable ??= error
      }
    }
    throw unavailable
  }

  /** Another host than the upstream's gets only the credentials that were set for its address. */
  async #getAt(
    repository: RepositoryRecord,
    upstream: string | undefined,
    { subject, url, headers, method, body, issued, isFile = false, spare = false, claim }: RepositoryRequest,
  ): Promise<UpstreamReply> {
    const { credentials } = this.#parts
    const scope = sourceScope(repository)
    const authorization = await credentials.authorization(scope, url.origin, url.pathname)
    const own = await credentials.headers(scope, url.origin, url.pathname)
    const quota = quotaOf(method ?? (isFile ? 'files' : 'documents'), { authorization, own })
    const preferred = issued && { authorization: issued.authorization ?? authorization, own: { ...own, ...issued } }
    const options = {
      headers,
      authorization,
      own,
      ...preferred,
      body,
      repeatsPost: true,
      spare,
      claim,
      method,
      quota,
      upstream,
    }
    if (this.formatOf(repository).upstream?.tokens) return this.#tokens.get(url, { ...options, scope, subject })
    return requireCredentialsAccepted(await this.#logins.get(url, options, this.formatOf(repository)), url, options)
  }
}
