/**
 * Repeats the reads of an access log. A log is outside input: only its paths are used, only by GET, and only those that lie in a repository
 * of this import. Queries are sent but never reported, because they may hold secrets.
 */
import type { RequestTarget } from '../../../protocol/registry/serving/resolver.js'
import { bytesQuestion, filesWith, MOVED, type ServedBytes } from './bytes.js'
import { compareIndexSet } from './index-sets.js'
import { ListingComparison } from './listings.js'
import { isPublishable, type RepositoryPair } from './pair.js'
import { askEveryone } from './question.js'
import { forEach, type VerifyRun } from './run.js'

/** `reads`: paths with their queries, each with a leading slash. */
export async function replayReads(
  run: VerifyRun,
  pairs: readonly RepositoryPair[],
  reads: readonly string[],
): Promise<void> {
  const { old, findings } = run
  if (!old) return findings.gap({ repository: '' }, 'The log cannot be replayed without --address')
  const listings = new Map(pairs.map((pair) => [pair, new ListingComparison(run, pair)]))
  await forEach(run, reads, Number.POSITIVE_INFINITY, async (read) => {
    const url = new URL(old.url.origin + (old.view.requested?.(read) ?? read))
    const target = run.resolve(url)
    // Some products ignore the case of a repository's name.
    const isBelow = ({ href }: URL) => url.href.toLowerCase().startsWith(href.toLowerCase())
    const pair =
      pairs.find(({ roots }) => roots.some(isBelow)) ??
      pairs.find(({ record }) => record.key === target?.record.key && !record.hosts?.length)
    if (!pair || old.view.ownPaths?.test(url.pathname) || isAboutSession(pair, url, target))
      return findings.note(
        'These reads of the log are not about packages of the compared repositories, and were not replayed',
        url.pathname,
      )
    findings.counts.logged_reads++
    const path = decoded(
      url.pathname.slice([pair.bases?.source, ...pair.roots].find((one) => one && isBelow(one))?.pathname.length ?? 1),
    )
    const { support, format } = pair
    const name = support.listedAt?.(path) ?? target?.route?.subject?.(target.params)
    const listing = listings.get(pair)
    if (name !== undefined && decoded(listing?.addressOf(name)?.pathname ?? '') === decoded(url.pathname))
      return listing?.compare(name, false)
    const set = format.upstream?.indexSets?.setOf(path)
    if (set !== undefined) return compareIndexSet(run, pair, support.inventoryFolder?.({ path }) ?? '')
    await findings.attempt({ ...pair.place, path }, () => compareRead(run, pair, url, path))
  })
}

/** A file must have the same bytes. A document that each registry writes in its own way must only be served. */
async function compareRead(run: VerifyRun, pair: RepositoryPair, url: URL, path: string): Promise<void> {
  const { findings } = run
  const { upstream } = pair.format
  const question = bytesQuestion(run, pair, url, { ...pair.place, path })
  const isFile = async (digest: ServedBytes | undefined) => {
    if (!url.pathname.endsWith('/') && isPublishable(pair, path)) return true
    const files = typeof digest === 'string' ? await filesWith(run, pair, digest) : []
    const { place = () => ({}) } = pair.support
    return files.some((file) => !upstream?.mutable?.(file.path) && place({ path: file.path }) !== undefined)
  }
  await askEveryone(run, {
    ...question,
    noun: 'this address',
    ignoresRights: path === upstream?.entry,
    async compare(source, cairn, ...more) {
      if (source === cairn) return
      if (await isFile(cairn)) return question.compare?.(source, cairn, ...more)
      findings.note(
        'Both registries serve these reads of the log, each in its own form, which was not compared',
        url.pathname,
      )
    },
    async isHarmless(only, digest) {
      if (only === 'cairn') return !(await isFile(digest))
      const isLocated = upstream?.listing?.locate !== undefined && path !== upstream.entry && !(await isFile(digest))
      if (!isLocated || !pair.isReachable || run.resolve(url)?.route)
        return question.isHarmless?.(only, digest) ?? false
      findings.note(MOVED, url.pathname)
      return true
    },
  })
}

/** Such a GET may hand out a token, or continue an upload. */
function isAboutSession({ format }: RepositoryPair, { pathname }: URL, target: RequestTarget | undefined): boolean {
  const logins = format.logins?.filter(({ method }) => method === 'GET') ?? []
  return (
    target?.route?.writes === true ||
    logins.some(({ pattern }) => decoded(pathname).includes(pattern.replace(/:.*/, '')))
  )
}

function decoded(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}
