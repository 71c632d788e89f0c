/** The requirements of a cached recipe, from its conanfile.py. Binaries have none of their own. */
import type { DependencyReader } from '../../protocol/format/dependencies.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { CONANFILE, CONANFILE_LIMIT } from './complete.js'
import { factsOfRecipe } from './facts.js'

export const readDependencies: DependencyReader = async ({ repository, files }) => {
  if (repository.record.type !== 'remote') return undefined
  const stored = await files()
  const file = stored.find(({ path }) => path.endsWith(`/files/${CONANFILE}`))
  const hasCode = stored.some(({ path }) => path.endsWith('.tgz'))
  if (!file) return { dependencies: [], gaps: hasCode ? [{ reason: `its ${CONANFILE} is not stored here` }] : [] }
  const source = await collect((await repository.open(file)).read(), CONANFILE_LIMIT)
  return { dependencies: factsOfRecipe(source.toString('utf8')).dependencies ?? [] }
}
