/** The dependencies of a cached version, from the .PKGINFO of each of its packages. */
import type { DependencyReader } from '../../protocol/format/dependencies.js'
import { readBeginning } from '../archive/beginning.js'
import { dependenciesOfBuilds } from '../text/builds.js'
import { dependenciesIn } from './facts.js'
import { ApkReader } from './package.js'

export const readDependencies: DependencyReader = async ({ repository, files, reading }) => {
  if (repository.record.type !== 'remote') return undefined
  const packages = (await files()).filter(({ path }) => path.endsWith('.apk'))
  return dependenciesOfBuilds(packages, async (file) => {
    const info = await readBeginning(new ApkReader((await repository.open(file)).read(undefined, reading.signal)))
    return info
      ? { dependencies: dependenciesIn(info.fields) }
      : { dependencies: [], gaps: [{ reason: 'its .PKGINFO cannot be read' }] }
  })
}
