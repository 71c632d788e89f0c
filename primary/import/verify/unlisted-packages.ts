/**
 * Finds packages that the source serves although none of its lists has them. Their names cannot be asked for, but the imported packages
 * betray some: those that they depend on in their own namespace, such as `@acme/`. Other names are mostly public, and are not asked for.
 */
import { packagesOf, type RepositoryPair } from './pair.js'
import type { VerifyRun } from './run.js'

/** The names that packages of a local repository depend on, and that it lacks. */
export async function* lackedDependencies(
  run: VerifyRun,
  pair: RepositoryPair,
): AsyncGenerator<string, void, undefined> {
  const recorded = run.parts.registry.recorded(pair.record)
  for await (const name of packagesOf(run, pair)) {
    const namespace = name.slice(0, Math.max(name.lastIndexOf('/'), name.lastIndexOf(':')) + 1)
    const needed = new Set<string>()
    for await (const version of namespace === '' ? [] : recorded.versions(name))
      for (const one of pair.format.facts?.(version, undefined).dependencies ?? [])
        if (one.name.startsWith(namespace)) needed.add(one.name)
    for (const other of needed) if (!(await recorded.package(other))?.versions) yield other
  }
}
