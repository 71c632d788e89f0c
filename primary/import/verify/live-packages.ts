/**
 * For an import from a copy of a registry's folder: the copy may be outdated, so the running registry is asked for its packages, too. Each
 * user lists what that user may see.
 */
import { withSource } from '../connect.js'
import type { VerifyAccounts } from './callers.js'
import { ListingComparison } from './listings.js'
import type { RepositoryPair } from './pair.js'
import type { VerifyRun } from './run.js'

export async function compareLivePackages(
  run: VerifyRun,
  pairs: readonly RepositoryPair[],
  users: VerifyAccounts['users'],
): Promise<void> {
  const { parts, plan, old, findings, signal, callers } = run
  if (!old?.view.listsItself || Number.isFinite(run.sample))
    return findings.note('Packages that the running registry has and the folder lacks were not looked for')
  const valid = users.filter(({ name }) => callers.some((caller) => caller.name === name))
  const credentials = valid.map(({ credential }) => ({ origin: old.url.origin, credential }))
  const source = { ...plan.source, address: old.url.href }
  for (const pair of pairs.filter(({ bases }) => bases !== undefined)) {
    const names = new Set<string>()
    for (const credential of credentials.length > 0 ? credentials : [undefined])
      await findings.attempt(pair.place, () =>
        withSource(parts, { source, limits: plan.limits, credential, signal }, async (live) => {
          for (const repository of await live.repositories())
            for await (const { path } of live.items(repository)) {
              const name = pair.format.upstream?.listing?.packageOf(path)
              if (name !== undefined && !pair.once.has(`listing ${name}`)) names.add(name)
            }
        }),
      )
    // The listing has a connection of its own, so the comparison waits for its end to stay within the plan's limits.
    const listings = new ListingComparison(run, pair)
    for (const name of names) await listings.compare(name, false)
  }
}
