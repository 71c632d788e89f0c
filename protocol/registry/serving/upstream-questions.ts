/**
 * Questions that only an upstream can answer: advisories, signing keys, attestations, searches. A format asks the upstreams behind a
 * repository and merges their answers; for a virtual repository it asks all remote members. Only the primary connects to upstreams.
 *
 * An upstream is never told a private name: a name that a rule reserves, a name that a local member of the repository has, or a name that
 * another local repository of the format has and the upstream itself has never listed. Neither is it told a name that is denied to the client.
 * Upstreams can be private, too, so a name that only another upstream lists is told only where an installation would ask for it.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Consult, UpstreamAnswer, UpstreamQuestion, WithholdingReason } from '../../format/consult.js'
import type { RepositoryMember } from '../../format/repository.js'
import type { Reply } from '../../http/reply.js'
import { RegistryError } from '../../runtime/errors.js'
import { sourceScope } from '../../stores/snapshots/snapshot.js'

/** How the primary asks upstreams. */
export interface UpstreamGateway {
  /** Throws `unavailable` when the upstream cannot be asked at the moment, `upstream` when its answer is invalid. */
  ask(repository: RepositoryRecord, question: UpstreamQuestion, signal: AbortSignal): Promise<UpstreamAnswer>
  /** Finds which of the names are recorded in which of the scopes, as packages or in an upstream's listings. */
  recorded(scopes: readonly string[], names: readonly string[]): Promise<{ scope: string; name: string }[]>
}

export interface ConsultContext {
  /** undefined on a node. */
  gateway: UpstreamGateway | undefined
  /** All repositories behind this one, regardless of who asks. */
  members: readonly RepositoryMember[]
  /** Tells the names that the principal may read in a remote member; undefined: none. */
  readableIn: (record: RepositoryRecord) => ((name: string) => boolean) | undefined
  /** Whether all members show their versions of this name, so that upstreams are asked about it even if a local member has it. */
  merges: (name: string) => boolean
  /** Whether later upstreams are asked about a name that an earlier one has. */
  mergesUpstreams: boolean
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

const INCOMPLETE = '299 - "This answer lacks that of an upstream, which cannot be asked"'

/** For a reply that was made although an upstream could not be asked. A warning of the handler itself is kept. */
export function asIncomplete(reply: Reply): Reply {
  return { ...reply, headers: { warning: INCOMPLETE, ...reply.headers } }
}

export function isIncomplete({ headers }: Reply): boolean {
  return headers?.warning === INCOMPLETE
}

/** Clients ask such questions by the way. Some would wait for as long as Retry-After says before they go on with an installation. */
function withoutDelay(error: unknown): unknown {
  if (!(error instanceof RegistryError) || !['unavailable', 'throttled'].includes(error.kind)) return error
  return new RegistryError(error.kind, error.message, { code: error.code, cause: error, retryAfter: 0 })
}

async function consultAll<T>(
  { gateway, members, readableIn, merges, mergesUpstreams, locals, signal }: ConsultContext,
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
  const upstreams = remotes.map(({ record }) => sourceScope(record))
  const held = new Set(recorded.map(({ scope }) => scope))
  const readable = locals
    .filter((record) => held.has(sourceScope(record)))
    .map((record) => ({ scope: sourceScope(record), mayRead: readableIn(record) }))
  const isVisible = (scope: string, name: string): boolean =>
    upstreams.includes(scope) || readable.some((one) => one.scope === scope && one.mayRead?.(name))
  return Promise.all(
    remotes.map(({ record, repository, mayRead }, place) => {
      const whyWithheld = (name: string, holding: readonly string[] = []): WithholdingReason | undefined => {
        const isOwn = holding.some((scope) => own.has(scope))
        if (isOwn && !merges(name)) return 'own'
        if (!mayRead(name) || repository.screen?.reserves(name)) return 'private'
        if (isOwn || holding.length === 0 || holding.includes(sourceScope(record))) return undefined
        const provider = upstreams.findIndex((scope) => holding.includes(scope))
        if (provider < 0) return 'private'
        const isAskedAnyway = place < provider || mergesUpstreams || merges(name)
        return isAskedAnyway && holding.every((scope) => upstreams.includes(scope)) ? undefined : 'elsewhere'
      }
      const withheld = new Map<string, WithholdingReason>()
      for (const name of names) {
        const reason = whyWithheld(
          name,
          holders.get(name)?.filter((scope) => isVisible(scope, name)),
        )
        if (reason) withheld.set(name, reason)
      }
      const told = names.filter((name) => !whyWithheld(name, holders.get(name)))
      return consult((question) => gateway.ask(record, question, signal), told, mayRead, withheld)
    }),
  )
}
