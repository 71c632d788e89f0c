/**
 * Removes builds of snapshots that are neither among the newest of their version nor recent, according to the repository's settings. A
 * build without a POM, in which a machine only adds its classifier, is compared with the builds that have the same classifier. A build
 * whose deploy has not ended does not count as one of the newest, and is kept for a day because more files may arrive. Upkeep also ends
 * deploys whose main file has not come (finished.ts).
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { LastFileTimes } from '../../protocol/format/growth.js'
import type { Repository } from '../../protocol/format/repository.js'
import { removeSurplus } from '../../protocol/registry/kinds/surplus.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { announced } from './announced.js'
import { showOverdueSteps } from './finished.js'
import { type Retention, retentionOf } from './policy.js'
import { allBuilds, fileSuffixes, type SnapshotBuild } from './snapshot.js'

const DEPLOY_MS = 86_400_000

export async function upkeep(repository: Repository, by: Principal, lastFileTimes?: LastFileTimes): Promise<void> {
  const retention = retentionOf(repository.record)
  await removeSurplus(repository, by, {
    surplus: async (name, target) => {
      const shown = await showOverdueSteps(repository, name, Date.parse(target.now()))
      // Builds are counted in the next run, when those that are shown now count, too.
      return shown.length > 0 || !retention ? shown : surplus(repository, target, name, retention, lastFileTimes)
    },
  })
}

async function surplus(
  repository: Repository,
  target: PublishTarget,
  name: string,
  { builds: most, ms }: Retention,
  lastFileTimes: LastFileTimes | undefined,
): Promise<Step[]> {
  const nowMs = Date.parse(target.now())
  const steps: Step[] = []
  for (const builds of (await allBuilds(repository, name)).values()) {
    const shown = new Set(announced(builds))
    const newest = newestOf([...shown], most)
    const others = builds.filter((build) => !newest.has(build))
    // A classifier may join a build long after its deploy.
    const times = await lastFileTimes?.(others.map(({ version }) => version))
    for (const [i, build] of others.entries()) {
      const { version, publishedAt } = build.version
      const keptMs = shown.has(build) ? ms : Math.max(ms, DEPLOY_MS)
      if ((times?.[i] ?? Date.parse(publishedAt)) <= nowMs - keptMs)
        steps.push({ kind: 'remove', package: name, version })
    }
  }
  return steps
}

/** `shown`: newest first. */
function newestOf(shown: readonly SnapshotBuild[], most: number): ReadonlySet<SnapshotBuild> {
  const whole = shown.filter(({ entry }) => entry.packaging !== '').slice(0, most)
  const counts = new Map<string, number>()
  const count = (rest: string): number => {
    const found = (counts.get(rest) ?? 0) + 1
    counts.set(rest, found)
    return found
  }
  const partial = shown.filter(
    ({ version, entry }) =>
      fileSuffixes(version)
        .map(count)
        .some((nth) => nth <= most) && entry.packaging === '',
  )
  return new Set([...whole, ...partial])
}
