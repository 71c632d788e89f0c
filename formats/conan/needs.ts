/** The requirements of a recipe, from its conanfile.py. Binaries have none of their own. */
import type { DependencyGap, DependencyReader } from '../../protocol/format/dependencies.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { CONANFILE, CONANFILE_LIMIT, computesRequirements, facts, factsOfRecipe } from './facts.js'

const MOST_REVISIONS = 100
const COMPUTED: DependencyGap = { reason: `its ${CONANFILE} computes some of them` }

/** The entry of a published version has the requirements of its newest revision. The gaps are those of all revisions. */
export const readDependencies: DependencyReader = async ({ repository, record, files }) => {
  const stored = await files()
  const recipes = stored.filter(({ path }) => path.endsWith(`/files/${CONANFILE}`))
  const distinct = [...new Map(recipes.map((file) => [file.digest, file])).values()]
  const isLocal = repository.record.type !== 'remote'
  let dependencies = isLocal && record ? (facts(record).dependencies ?? []) : undefined
  let isComputed = false
  for (const file of distinct.slice(0, MOST_REVISIONS)) {
    const source = String(await collect((await repository.open(file)).read(), CONANFILE_LIMIT))
    dependencies ??= factsOfRecipe(source).dependencies ?? []
    isComputed ||= computesRequirements(source)
  }
  if (dependencies) return { dependencies, gaps: isComputed ? [COMPUTED] : [] }
  const hasCode = stored.some(({ path }) => path.endsWith('.tgz'))
  return { dependencies: [], gaps: hasCode ? [{ reason: `its ${CONANFILE} is not stored here` }] : [] }
}
