/** A POM with what it inherits from its parents, and with its properties filled in. */
import { pace } from '../../protocol/runtime/reading/pace.js'
import { withValues } from './facts.js'
import type { PomDependency, PomModel } from './pom-model.js'

/** The first entry for an artifact counts. */
export type EffectivePom = Pick<PomModel, 'dependencies' | 'managed'>

/** `lineage`: a POM, followed by its parents. The properties of a child also apply to what it inherits. */
export async function effectivePom(lineage: readonly PomModel[]): Promise<EffectivePom> {
  const { own, parent } = lineage[0] ?? {}
  const values = new Map(lineage.toReversed().flatMap(({ properties }) => properties))
  const fields = { groupId: 'group', artifactId: 'artifact', version: 'version' } as const
  for (const [name, field] of Object.entries(fields)) {
    for (const prefix of ['project.', 'pom.']) values.set(prefix + name, own?.[field] || (parent?.[field] ?? ''))
    for (const prefix of parent ? ['project.parent.', 'parent.'] : []) values.set(prefix + name, parent?.[field] ?? '')
  }
  const effective: EffectivePom = { dependencies: [], managed: [] }
  for (const list of ['dependencies', 'managed'] as const)
    for (const one of lineage.flatMap((pom) => pom[list])) {
      if (pace.isDue) await pace.rest()
      effective[list].push(filledIn(one, values))
    }
  return effective
}

export function filledIn(dependency: PomDependency, values: ReadonlyMap<string, string>): PomDependency {
  const fill = (field: keyof PomDependency) => withValues(dependency[field], values)
  const [group, artifact, version, scope] = [fill('group'), fill('artifact'), fill('version'), fill('scope')]
  return { ...dependency, group, artifact, version, scope, optional: fill('optional') }
}
