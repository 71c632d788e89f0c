/** Walks through the repositories of both registries: whether each exists and is set up alike, then its files, its indexes and its rights. */
import { Fingerprints } from '../../../protocol/runtime/fingerprints.js'
import { folderOf } from '../../packages/upstream/addresses.js'
import { urlOf } from '../connect.js'
import type { Source, SourceRepository } from '../source.js'
import { bytesQuestion } from './bytes.js'
import { compareListed, compareUnlisted } from './files.js'
import { compareIndexSet } from './index-sets.js'
import { ListingComparison } from './listings.js'
import { packagesOf, type RepositoryPair } from './pair.js'
import { comparePublishing } from './publishing.js'
import { askEveryone } from './question.js'
import { forEach, type VerifyRun } from './run.js'
import { lackedDependencies } from './unlisted-packages.js'

/** An upstream cannot be listed, and each question about it may be passed on to it. */
const REMOTE_SAMPLE = 20

/** `isChosen`: whether a repository is to be compared, by its name at the source. */
export async function compareRepositories(
  run: VerifyRun,
  source: Source,
  pairs: readonly RepositoryPair[],
  isChosen: (name: string) => boolean,
): Promise<void> {
  const { findings, plan } = run
  const offered = new Map((await source.repositories()).map((one) => [one.name, one]))
  const byName = new Map(pairs.map((pair) => [pair.planned.from, pair]))
  for (const { name: repository, refusal } of offered.values()) {
    if (byName.has(repository) || !isChosen(repository)) continue
    const planned = plan.repositories.find(({ from }) => from === repository)
    if (planned?.skip) findings.note('The plan skips these repositories', repository)
    else {
      const why = planned
        ? `Cairn has no ${planned.type} repository ${planned.key}`
        : (refusal ?? 'The plan does not name it')
      await findings.difference('repository', { repository }, `Only the source has this repository. ${why}`)
    }
  }
  const chosen = pairs.filter(({ planned }) => isChosen(planned.from))
  const isVirtual = ({ record }: RepositoryPair) => record.type === 'virtual'
  const virtuals = chosen.filter((pair) => isVirtual(pair) && offered.has(pair.planned.from))
  const listed = new Map<string, { seen: Fingerprints; sourcesLeft: number }>()
  // Members come first, because their files tell which index sets a virtual repository has.
  for (const pair of [...chosen.filter((one) => !isVirtual(one)), ...chosen.filter(isVirtual)]) {
    const { place, planned, record } = pair
    const repository = offered.get(planned.from)
    if (!repository) {
      if (record.type !== 'local' || !(await packagesOf(run, pair).next()).done)
        await findings.difference('repository', place, 'Only Cairn has this repository')
      continue
    }
    findings.counts.repositories++
    const fronts = virtuals.filter((one) => one.place.members?.includes(planned.from))
    await compareSetUp(run, pair, repository, pairs)
    let isWhole = true
    await findings.attempt(place, async () => {
      if (record.type === 'remote') await compareCached(run, pair, source, repository)
      if (record.type !== 'local') return
      const listing = listed.get(record.key) ?? { seen: new Fingerprints(), sourcesLeft: pair.sources }
      listed.set(record.key, listing)
      const files = { run, pair, fronts, source, repository, seen: listing.seen }
      isWhole = await compareListed(files)
      if (!isWhole || --listing.sourcesLeft > 0) return
      listed.delete(record.key)
      await compareUnlisted(files)
    })
    const holders = isVirtual(pair) ? (place.members ?? []).flatMap((name) => byName.get(name) ?? []) : [pair]
    const hasAllPackages = await comparePackages(
      run,
      pair,
      holders.filter((one) => !isVirtual(one)),
    )
    if (!isWhole || !hasAllPackages)
      await findings.gap(place, `Only a sample was compared: the first ${run.sample} files and packages`)
  }
  for (const key of listed.keys())
    findings.note('These repositories were not searched for files that only Cairn has', key)
}

async function compareSetUp(
  { findings, old, plan }: VerifyRun,
  { place, planned, record, roots: [root], isReachable }: RepositoryPair,
  { settings = {} }: SourceRepository,
  pairs: readonly RepositoryPair[],
): Promise<void> {
  const differs = (path: string, what: string, source: string, cairn: string) =>
    source !== cairn &&
    findings.difference(
      'repository',
      { repository: planned.from, path },
      `${what} ${source} at the source, and ${cairn} at Cairn`,
    )
  if (root && !isReachable)
    await findings.difference(
      'address',
      { repository: planned.from },
      `${root.href} does not lead to ${record.key} at Cairn`,
    )
  if (old && !root && !pairs.some((one) => one.roots.length > 0 && one.place.members?.includes(planned.from)))
    await findings.gap(place, 'Its old address is not known, so indexes and rights were not compared')
  if (settings.members?.length) {
    const keys = settings.members.flatMap((name) => {
      const member = plan.repositories.find(({ from }) => from === name)
      return member?.skip ? [] : (member?.key ?? name)
    })
    await differs(':members', 'The members are', [...new Set(keys)].join(', '), record.members.join(', ') || 'none')
  }
  const publishTo = plan.repositories.find(({ from }) => from === settings.publishTo)?.key
  if (publishTo !== undefined)
    await differs(':publish_to', 'Publishes go to', publishTo, record.publishTo ?? 'no member')
  if (record.type !== 'remote') return
  const shown = (address = '') =>
    URL.canParse(address) ? new URL(address).origin + folderOf(address).pathname : 'unknown'
  if (settings.upstream)
    await differs(':upstream_url', 'The upstream is', shown(settings.upstream), shown(record.upstream))
  const access = (isPublic = false) => (isPublic ? 'public' : 'private')
  if (root && settings.public !== undefined)
    await differs(':public', 'The repository is', access(settings.public), access(record.public))
}

/** Asks both sides for a few of the files that the source has cached, which shows that Cairn reaches the upstream. */
async function compareCached(
  run: VerifyRun,
  pair: RepositoryPair,
  source: Source,
  repository: SourceRepository,
): Promise<void> {
  const { findings, plan, signal } = run
  const address = urlOf(plan.source.address)
  let count = 0
  const cached = address && pair.isReachable ? source.items(repository) : []
  await forEach(run, cached, Math.min(REMOTE_SAMPLE, run.sample), async ({ path, location, refusal }) => {
    if (location === undefined || refusal !== undefined) return
    const place = { ...pair.place, path }
    await findings.attempt(place, async () => {
      await askEveryone(run, bytesQuestion(run, pair, new URL(location, address), place))
      findings.counts.files++
      count++
    })
    // Not every product lists its caches. The note below says so.
  }).catch(() => signal.throwIfAborted())
  const hasSample = count > 0 || !(await packagesOf(run, pair).next()).done
  findings.note(
    hasSample
      ? `Of these remote repositories, at most ${REMOTE_SAMPLE} cached files and packages were compared; --log compares what clients use`
      : 'Of these remote repositories, only the settings were compared, since no package is known; --log compares what clients use',
    pair.planned.from,
  )
}

/** `holders`: the repositories whose packages are asked for. Returns false if only a sample of the local ones was compared. */
async function comparePackages(
  run: VerifyRun,
  pair: RepositoryPair,
  holders: readonly RepositoryPair[],
): Promise<boolean> {
  if (!pair.bases) return true
  const listings = new ListingComparison(run, pair)
  let isWhole = true
  await comparePublishing(run, pair)
  for (const holder of holders) {
    const isLocal = holder.record.type === 'local'
    const most = isLocal ? run.sample : Math.min(REMOTE_SAMPLE, run.sample)
    const hasAll = await forEach(run, packagesOf(run, holder), most, async (name) => {
      await listings.compare(name, isLocal)
      if (isLocal) await comparePublishing(run, pair, name)
    })
    if (isLocal && hasAll)
      await forEach(run, lackedDependencies(run, holder), most, (name) => listings.compare(name, false))
    isWhole &&= hasAll || !isLocal
  }
  for (const folder of pair.setFolders) await compareIndexSet(run, pair, folder)
  return isWhole
}
