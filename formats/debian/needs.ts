/** The dependencies of a cached version, from the control file of each of its packages. */

import type { DependencyReader } from '../../protocol/format/dependencies.js'
import { readBeginning } from '../archive/beginning.js'
import { dependenciesOfBuilds } from '../text/builds.js'
import { DebReader } from './deb.js'
import { writeEntry } from './entry.js'
import { facts } from './facts.js'

export const readDependencies: DependencyReader = async ({ repository, files, reading }) => {
  if (repository.record.type !== 'remote') return undefined
  const packages = (await files()).filter(({ path }) => /\.[ud]?deb$/.test(path))
  return dependenciesOfBuilds(packages, async (file) => {
    const control = await readBeginning(new DebReader((await repository.open(file)).read(undefined, reading.signal)))
    if (!control) return { dependencies: [], gaps: [{ reason: 'its control file cannot be read' }] }
    const meta = writeEntry({ '': { text: control.text, places: [] } })
    const { package: name, version } = control
    return { dependencies: facts({ package: name, version, meta, files: [], publishedAt: '' }).dependencies ?? [] }
  })
}
