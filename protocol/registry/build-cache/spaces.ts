/**
 * Decides which spaces of a cache a caller reads and writes. Whoever writes an entry can put code into the builds that read it, so the spaces
 * follow from the caller's verified identity alone. No header, path or key has any part in that.
 */

import type { BuildCacheRecord, CacheWriter } from '../../contract/records/build-cache.js'
import type { Principal } from '../../contract/records/principal.js'
import type { Workload } from '../../contract/records/workload.js'
import { PROTECTED_SPACE } from '../../contract/wire/cache-entries.js'
import { matchesAny } from '../../runtime/glob.js'
import { sha256 } from '../../runtime/sha256.js'

export interface CallerSpaces {
  /** In the order in which they are searched. */
  reads: readonly string[]
  /** undefined: the caller only reads. */
  writes: string | undefined
  /** Says why, in one sentence. */
  reason: string
}

const BRANCH = 'refs/heads/'

/** `refusal`: why the caller lacks the right to write, if it does. */
export function spacesOf(principal: Principal, cache: BuildCacheRecord, refusal: string | undefined): CallerSpaces {
  const spaces = byIdentity(principal, cache)
  const reason = spaces.writes === undefined ? undefined : (refusal ?? removalOfJob(principal, cache))
  return reason === undefined ? spaces : { reads: spaces.reads, writes: undefined, reason }
}

export function writerOf({ name, token }: Principal, node: string): CacheWriter {
  return {
    account: name,
    token: token?.id ?? '',
    family: token?.family,
    job: token?.workload ? jobName(token.workload) : '',
    node,
  }
}

function byIdentity({ user, token }: Principal, cache: BuildCacheRecord): CallerSpaces {
  const workload = token?.workload
  const { trigger, facts = {} } = workload ?? {}
  // What a CI system says about a job counts for more than the job's account, which pull requests may share.
  if (!trigger && cache.accounts.some(({ name, createdAt }) => name === user?.name && createdAt === user.createdAt))
    return protectedOnly(PROTECTED_SPACE, 'The cache names this account as a writer of its protected space.')
  if (!workload) return protectedOnly(undefined, 'Only CI jobs, and the accounts that the cache names, write entries.')
  const own = (reason: string, ...names: (string | undefined)[]): CallerSpaces => {
    const space = sha256(JSON.stringify([workload.issuer, trigger?.kind, ...names])).slice(0, 32)
    return { reads: [space, PROTECTED_SPACE], writes: space, reason }
  }
  if (!trigger) return own('The CI system does not say what has started this job.', workload.subject, facts.ref)
  const { kind, repository, ref } = trigger
  if (kind === 'tag') return protectedOnly(undefined, 'A job for a tag only reads the protected space.')
  if (kind === 'change') return own('This job runs for a pull request.', repository, ref)
  if (kind === 'other')
    return own("The event that has started this job may run anybody's code.", workload.run ?? token?.id)
  const sources = cache.sources.map((source) => source.toLowerCase())
  if (!matchesAny(sources, facts.source?.toLowerCase() ?? ''))
    return own(
      `${facts.source ?? 'The repository of this job'} is not among the sources of the cache.`,
      repository,
      ref,
    )
  const branch = ref.slice(BRANCH.length)
  if (!matchesAny(cache.branches, branch)) return own(`${branch} is no protected branch of the cache.`, repository, ref)
  return protectedOnly(PROTECTED_SPACE, `This job runs for the protected branch ${branch}.`)
}

function protectedOnly(writes: string | undefined, reason: string): CallerSpaces {
  return { reads: [PROTECTED_SPACE], writes, reason }
}

/** A job whose entries were removed may still be running. */
function removalOfJob({ token }: Principal, { removals }: BuildCacheRecord): string | undefined {
  if (!token?.workload) return undefined
  const job = jobName(token.workload)
  const isRemoved = removals.some(({ of, name, at }) => of === 'job' && name === job && token.createdAt <= at)
  return isRemoved ? 'The entries of this job were removed.' : undefined
}

function jobName({ subject, facts }: Workload): string {
  return facts.url ?? (facts.number === undefined ? subject : `${subject} ${facts.number}`)
}
