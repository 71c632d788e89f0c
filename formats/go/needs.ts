/** The requirements of a cached module, from its go.mod. */
import type { DependencyReader } from '../../protocol/format/dependencies.js'
import { factsOfGoMod } from './facts.js'
import { readGoMod } from './go-mod.reader.js'

export const readDependencies: DependencyReader = async ({ repository, files, reading }) => {
  if (repository.record.type !== 'remote') return undefined
  const stored = await files()
  const file = stored.find(({ path }) => path.endsWith('.mod'))
  const hasCode = stored.some(({ path }) => path.endsWith('.zip'))
  if (!file) return { dependencies: [], gaps: hasCode ? [{ reason: 'its go.mod is not stored here' }] : [] }
  const goMod = await readGoMod((await repository.open(file)).read(), undefined, reading)
  return { dependencies: factsOfGoMod(goMod).dependencies ?? [] }
}
