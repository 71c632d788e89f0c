/**
 * After a POM, a build tool asks for its parents, the BOMs that it imports, and the POMs of its dependencies. Gradle also asks for the
 * module file. Jars are left out, because many of the versions that are looked at lose against others.
 */
import type { NextRequest, NextRequestReader } from '../../protocol/format/next-requests.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { artifactAt, folderOf, isSnapshot } from './layout.js'
import { PomResolver } from './needs.js'
import { readPomModel } from './pom.reader.js'
import type { PomDependency } from './pom-model.js'

const MOST_BYTES = 4 * 1024 * 1024
/** Gradle looks for a module file only if the POM has this comment. */
const GRADLE_MARK = 'published-with-gradle-metadata'

export const readNextRequests: NextRequestReader = async ({ path, requirement, read, userAgent, reading }) => {
  if (artifactAt(path)?.rest !== '.pom') return []
  const bytesAt = async (at: string) => collect((await read(at)).read(), MOST_BYTES)
  const find = async ({ group, artifact, version }: PomDependency) => {
    const [pom] = pomOf(`${group}:${artifact}`, version)
    return pom && readPomModel(await bytesAt(pom.path), undefined, reading)
  }
  const pom = await bytesAt(path)
  const hasModule = userAgent.startsWith('Gradle/') && pom.includes(GRADLE_MARK)
  if (hasModule) read(path.replace(/pom$/, 'module')).catch(() => undefined)
  const model = await readPomModel(pom, undefined, reading)
  const { dependencies, imports } = await new PomResolver(find).dependenciesOf(model)
  // The dependencies of a parent or a BOM matter only in the POMs that use it.
  const needed = model.packaging === 'pom' && requirement === undefined ? [] : dependencies
  return [
    ...imports.flatMap(({ group, artifact, version }) => pomOf(`${group}:${artifact}`, version)),
    ...needed.flatMap(({ name, range, kind }) => (kind === 'runtime' ? pomOf(name, range, range) : [])),
  ]
}

/** Nothing for a range, a snapshot or a version that is not known. */
function pomOf(name: string, version: string, requirement?: string): NextRequest[] {
  const folder = folderOf(name)
  if (folder === undefined || !/^\w[\w.+-]*$/.test(version) || isSnapshot(version)) return []
  return [{ path: `${folder}/${version}/${name.slice(name.indexOf(':') + 1)}-${version}.pom`, requirement }]
}
