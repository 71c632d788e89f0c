/**
 * After a POM, a build tool asks for its parents, the BOMs that it imports, and the POMs of its dependencies. Gradle also asks for the
 * module file. Only the jars of a project's own dependencies are named, since other versions may lose against those that are nearer or higher.
 * The requirement of a POM holds the exclusions on the way to it.
 */
import type { NextRequest, NextRequestReader } from '../../protocol/format/next-requests.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { artifactAt, folderOf, isSnapshot } from './layout.js'
import { importsOf, PomResolver } from './needs.js'
import { readPomModel } from './pom.reader.js'
import type { PomDependency } from './pom-model.js'

const MOST_BYTES = 4 * 1024 * 1024
const [MOST_DEPENDENCIES, MOST_EXCLUSION_CHARACTERS] = [1000, 8192]
const JARS = new Set(['jar', 'bundle', 'maven-plugin'])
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
  const isOwn = requirement === undefined
  const { dependencies, effective } = await new PomResolver(find).dependenciesOf(model)
  const exclusions = exclusionsByName([...effective.dependencies, ...effective.managed])
  const excluded = new Set(requirement?.split(' '))
  const isExcluded = (name: string) => [name, name.replace(/:.*/, ':*'), '*:*'].some((one) => excluded.has(one))
  // The dependencies of a parent or a BOM matter only in the POMs that use it.
  const needed = model.packaging === 'pom' && isOwn ? [] : dependencies
  return [
    ...(isOwn && JARS.has(model.packaging) ? [{ path: path.replace(/pom$/, 'jar'), isPackage: true }] : []),
    ...importsOf(effective).flatMap(({ group, artifact, version }) => pomOf(`${group}:${artifact}`, version)),
    ...needed
      .filter(({ name, kind }) => kind === 'runtime' && !isExcluded(name))
      .slice(0, MOST_DEPENDENCIES)
      .flatMap(({ name, range }) => pomOf(name, range, joined(requirement, exclusions.get(name)))),
  ]
}

function exclusionsByName(entries: readonly PomDependency[]): Map<string, string> {
  const byName = new Map<string, string>()
  for (const { group, artifact, exclusions } of entries) {
    const name = `${group}:${artifact}`
    if (exclusions) byName.set(name, joined(byName.get(name), exclusions))
  }
  return byName
}

/** Exclusions that do not fit are left out, which at worst causes guesses in vain. */
function joined(earlier = '', later = ''): string {
  if (later === '' || earlier.length + later.length > MOST_EXCLUSION_CHARACTERS) return earlier
  return earlier === '' ? later : `${earlier} ${later}`
}

/** Nothing for a range, a snapshot or a version that is not known. */
function pomOf(name: string, version: string, requirement?: string): NextRequest[] {
  const folder = folderOf(name)
  if (folder === undefined || !/^\w[\w.+-]*$/.test(version) || isSnapshot(version)) return []
  return [{ path: `${folder}/${version}/${name.slice(name.indexOf(':') + 1)}-${version}.pom`, requirement }]
}
