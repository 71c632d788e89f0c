/** The builds of one version, such as those for several architectures, may need different packages. The version needs them all. */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { DeclaredDependencies } from '../../protocol/format/dependencies.js'
import type { VersionDependency } from '../../protocol/format/facts.js'
import { KEPT_DEPENDENCIES } from './facts.js'

const MOST_BUILDS = 100

export function distinctDependencies(all: readonly VersionDependency[]): VersionDependency[] {
  const distinct = new Map(all.map((one) => [`${one.kind} ${one.name} ${one.range}`, one]))
  return [...distinct.values()].slice(0, KEPT_DEPENDENCIES)
}

/** Reads the builds one after the other. */
export async function dependenciesOfBuilds(
  builds: readonly RecordedFile[],
  read: (build: RecordedFile) => Promise<DeclaredDependencies>,
): Promise<DeclaredDependencies> {
  const found: DeclaredDependencies[] = []
  for (const build of builds.slice(0, MOST_BUILDS)) found.push(await read(build))
  const cut = builds.length > MOST_BUILDS ? [{ reason: `it has more than ${MOST_BUILDS} builds` }] : []
  return {
    dependencies: distinctDependencies(found.flatMap(({ dependencies }) => dependencies)),
    gaps: [...cut, ...found.flatMap(({ gaps = [] }) => gaps)],
  }
}
