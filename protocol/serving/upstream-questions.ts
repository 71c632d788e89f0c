/**
 * Questions that only an upstream can answer: advisories, signing keys, attestations, searches. A format asks the upstreams behind a
 * repository and merges their answers; for a virtual repository it asks all remote members. Only the primary connects to upstreams.
 *
 * An upstream is never told a private name: a name that a rule reserves, a name that a local member of the repository has, or a name that
 * another local repository of the format has and the upstream itself has never listed. Neither is it told a name that is denied to the client.
 */

import { RegistryError } from '../errors.js'
import type { Reply } from '../http/reply.js'
import type { RepositoryRecord } from '../records/repositories.js'
import type { RepositoryMember } from '../repository.js'
import { sourceScope } from '../snapshots/snapshot.js'

export interface UpstreamQuestion {
  /** Relative to the upstream's URL (percent-encoded, without a leading slash), or an absolute URL that the upstream itself supplied. */
  path: string
  headers?: Record<string, string>
  /** Sent by POST. Without a body, the question is a GET. */
  body?: Uint8Array
}

/** An upstream's reply with any status below 500, except redirects and 429. */
export interface UpstreamAnswer {
  status: number
  /** Names in lowercase. */
  headers: ReadonlyMap<string, string>
  /** The complete body, with its content encoding removed. */
  body: Uint8Array
}

/** How the primary asks upstreams. */
export interface UpstreamGateway {
  /** Throws `unavailable` when the upstream cannot be asked at the moment, `upstream` when its answer is invalid. */
  ask(repository: RepositoryRecord, question: UpstreamQuestion, signal: AbortSignal): Promise<UpstreamAnswer>
  /** Finds which of the names are recorded in which of the scopes, as packages or in an upstream's listings. */
  recorded(scopes: readonly string[], names: readonly string[]): Promise<{ scope: string; name: string }[]>
}

/** Sends one more question to the same upstream. */
export type AskUpstream = (question: UpstreamQuestion) => Promise<UpstreamAnswer>

/**
 * Asks one upstream. `names`: those of the given names that this upstream may be told. `mayRead` tells which packages of its
 * answer the client may see.
 */
export type Consult<T> = (ask: AskUpstream, names: readonly string[], mayRead: (name: string) => boolean) => Promise<T>

export interface ConsultContext {
  /** undefined on a node. */
  gateway: UpstreamGateway | undefined
  /** All repositories behind this one, regardless of who asks. */
  members: readonly RepositoryMember[]
  /** Tells the names that the principal may read in a remote member; undefined: none. */
  readableIn: (record: RepositoryRecord) => ((name: string) => boolean) | undefined
  /** Whether all members show their versions of this name, so that upstreams are asked about it even if a local member has it. */
  merges: (name: string) => boolean
  /** Local repositories of the same format. */
  locals: readonly RepositoryRecord[]
  signal: AbortSignal
}

/** Returns one result for each upstream; without upstreams there are none. */
export async function consultUpstreams<T>(
  context: ConsultContext,
  names: readonly string[],
  consult: Consult<T>,
): Promise<T[]> {
  try {
    return await consultAll(context, names, consult)
  } catch (error) {
    throw withoutDelay(error)
  }
}

/** For a reply that was made although an upstream could not be asked. A warning of the handler itself is kept. */
export function asIncomplete(reply: Reply): Reply {
  const warning = '299 - "This answer lacks that of an upstream, which cannot be asked"'
  return { ...reply, headers: { warning, ...reply.headers } }
}

/** Clients ask such questions by the way. Some would wait for as long as Retry-After says before they go on with an installation. */
function withoutDelay(error: unknown): unknown {
  if (!(error instanceof RegistryError) || !['unavailable', 'throttled'].includes(error.kind)) return error
  return new RegistryError(error.kind, error.message, { code: error.code, cause: error, retryAfter: 0 })
}

async function consultAll<T>(
  { gateway, members, readableIn, merges, locals, signal }: ConsultContext,
  names: readonly string[],
  consult: Consult<T>,
): Promise<T[]> {
  const remotes = members.flatMap((member) => {
    const mayRead = member.record.type === 'remote' && readableIn(member.record)
    return mayRead ? { ...member, mayRead } : []
  })
  if (remotes.length === 0) return []
  if (!gateway)
    throw new RegistryError(
      'unavailable',
      'Only the upstream can answer this, and the primary, which asks it, cannot be reached',
      { code: 'cut_off' },
    )
  // The names in a snapshot are among those that its source has had.
  const scopes = [...new Set([...locals, ...remotes.map(({ record }) => record)].map(sourceScope))]
  const recorded = names.length === 0 ? [] : await gateway.recorded(scopes, names)
  const holders = new Map<string, string[]>()
  for (const { scope, name } of recorded) holders.set(name, [...(holders.get(name) ?? []), scope])
  const own = new Set(members.filter(({ record }) => record.type === 'local').map(({ record }) => sourceScope(record)))
  const isPrivate = (name: string, upstream: string) => {
    const holding = holders.get(name) ?? []
    if (holding.some((scope) => own.has(scope))) return !merges(name)
    return holding.length > 0 && !holding.includes(upstream)
  }
  return Promise.all(
    remotes.map(({ record, repository, mayRead }) =>
      consult(
        (question) => gateway.ask(record, question, signal),
        names.filter((name) => mayRead(name) && !repository.reserves?.(name) && !isPrivate(name, sourceScope(record))),
        mayRead,
      ),
    ),
  )
}
