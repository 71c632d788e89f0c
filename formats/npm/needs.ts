/** The versions that a package pins in its npm-shrinkwrap.json. npm installs these in place of those that its ranges would choose. */
import type { DependencyReader } from '../../protocol/format/dependencies.js'
import type { VersionDependency } from '../../protocol/format/facts.js'
import { SOURCES } from '../archive/gunzip.js'
import { readTarFiles } from '../archive/tar-files.js'
import { fieldsIn } from '../text/facts.js'
import { facts } from './facts.js'

const SHRINKWRAP = 'npm-shrinkwrap.json'

export const readDependencies: DependencyReader = async ({ repository, record, files, readLockFile, reading }) => {
  if (!record?.meta.includes('"_hasShrinkwrap":true') || fieldsIn(record.meta)._hasShrinkwrap !== true) return undefined
  const tarball = (await files()).find(({ path }) => path.endsWith('.tgz'))
  if (!tarball) return undefined
  for await (const { path, content } of readTarFiles(await repository.open(tarball), SOURCES, reading.signal)) {
    if (path.slice(path.indexOf('/') + 1) !== SHRINKWRAP) continue
    const { locked, elsewhere, unchecked } = await readLockFile(SHRINKWRAP, content)
    const pinned = locked.map(
      ({ package: name, version }): VersionDependency => ({ name, range: version, kind: 'runtime' }),
    )
    const names = new Set(pinned.map(({ name }) => name))
    const others = (facts(record, undefined).dependencies ?? []).filter(({ name }) => !names.has(name))
    const unknown = elsewhere.length + unchecked.length
    const gaps =
      unknown > 0 ? [{ reason: `its ${SHRINKWRAP} has entries that name no version in a registry (${unknown})` }] : []
    return { dependencies: [...others, ...pinned], gaps }
  }
  return undefined
}
