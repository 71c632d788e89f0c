/** The dependencies of a cached package, from its header. */
import type { DependencyReader } from '../../protocol/format/dependencies.js'
import { readBeginning } from '../archive/beginning.js'
import { facts } from './facts.js'
import { RpmReader } from './reader.js'

export const readDependencies: DependencyReader = async ({ repository, files, reading }) => {
  if (repository.record.type !== 'remote') return undefined
  const file = (await files()).find(({ path }) => path.endsWith('.rpm'))
  if (!file) return { dependencies: [] }
  const about = await readBeginning(new RpmReader((await repository.open(file)).read(undefined, reading.signal)))
  if (!about) return { dependencies: [], gaps: [{ reason: 'its header cannot be read' }] }
  const { name, version, entry: meta } = about
  return { dependencies: facts({ package: name, version, meta, files: [], publishedAt: '' }).dependencies ?? [] }
}
