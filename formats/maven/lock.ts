/**
 * Lock files of Gradle. Where they contain only coordinates, the POM determines which files a build reads: the parent POMs, the
 * imported ones (BOMs), the jar, and Gradle's module metadata if the POM refers to it.
 */

import { LRUCache } from 'lru-cache'
import type { LockedVersion, LockSupport, NeededFile } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { childText } from '../text/xml.js'
import { effectivePom, filledIn } from './effective-pom.js'
import { artifactAt, isSnapshot } from './layout.js'
import { readCoordinates, readVerification } from './lock/read.js'
import { POM_LIMIT, readProject } from './pom.js'
import { modelOf, type PomDependency, type PomModel } from './pom-model.js'
import { newestPath } from './snapshot.js'

export const lock: LockSupport = {
  names: 'gradle.lockfile, verification-metadata.xml, a list of group:artifact:version',
  files: [
    { name: /verification-metadata.*\.xml/, read: readVerification },
    { name: /.*\.(?:lockfile|txt)/, read: readCoordinates },
  ],
  find,
}

/** Maven itself gives up long before this. */
const MAX_PARENTS = 20
/** Parents and BOMs of one version. Spring Boot imports about fifty BOMs, and many of them have parents. */
const MAX_RELATED = 500
/** The comment that Gradle writes into the POM of a module with metadata of its own. */
const MODULE_MARK = 'do_not_remove: published-with-gradle-metadata'

interface Coordinates {
  package: string
  version: string
}

interface Described {
  packaging: string
  /** Without dependencies, and with only the imports among the managed ones. */
  model: PomModel
  hasModule: boolean
}

/** The keys are digests, since the versions of a lock file share their parents and BOMs. The size is the number of entries. */
const descriptions = new LRUCache<string, Described>({
  maxSize: 20_000,
  sizeCalculation: ({ model }) => 1 + model.properties.length + model.managed.length,
})

async function find(repository: Repository, { package: name, version, files }: LockedVersion): Promise<NeededFile[]> {
  if (files.length > 0)
    return Promise.all(files.map((file) => needed(repository, `${folderOf(name, version)}/${file.name}`, file.sums)))
  const at = { package: name, version }
  const pom = await needed(repository, pathOf(at, '.pom'))
  const described = await describe(repository, pom)
  const own = [pom]
  if (described?.packaging !== 'pom') own.push(await needed(repository, pathOf(at, '.jar')))
  if (described?.hasModule) own.push(await needed(repository, pathOf(at, '.module')))
  return [...own, ...(described ? await related(repository, described.model) : [])]
}

/** The parents of a POM, and the BOMs that it or one of them imports, each with its own parents and BOMs. `seen`: their paths so far. */
async function related(repository: Repository, first: PomModel, seen = new Set<string>()): Promise<NeededFile[]> {
  const found: NeededFile[] = []
  const add = async ({ group, artifact, version }: PomDependency): Promise<PomModel | undefined> => {
    const path = pathOf({ package: `${group}:${artifact}`, version }, '.pom')
    // A POM that cannot be looked up counts as missing.
    const isKnown = !path.includes('${') && seen.size < MAX_RELATED
    const pom = isKnown ? await needed(repository, path) : { name: path, path: undefined, sums: [] }
    if (!seen.has(path)) found.push(pom)
    seen.add(path)
    return isKnown ? (await describe(repository, pom))?.model : undefined
  }
  const lineage = [first]
  for (const { parent, properties } of lineage) {
    const next = parent?.version && lineage.length <= MAX_PARENTS && (await add(filledIn(parent, new Map(properties))))
    if (next) lineage.push(next)
  }
  for (const bom of firstImports((await effectivePom(lineage)).managed)) {
    if (seen.has(pathOf({ package: `${bom.group}:${bom.artifact}`, version: bom.version }, '.pom'))) continue
    const model = await add(bom)
    if (model) found.push(...(await related(repository, model, seen)))
  }
  return found
}

/** A child's import of a BOM replaces that of its parent. */
function firstImports(managed: readonly PomDependency[]): PomDependency[] {
  const imports = managed.filter(({ scope }) => scope === 'import').reverse()
  return [...new Map(imports.map((one) => [`${one.group}:${one.artifact}`, one])).values()]
}

/** For a snapshot, the file of the newest build. */
async function needed(repository: Repository, path: string, sums: string[] = []): Promise<NeededFile> {
  const asked = artifactAt(path)
  const newest = asked && isSnapshot(asked.version) ? await newestPath(repository, asked) : undefined
  return { name: path, path: newest ?? path, sums }
}

/** Returns undefined when there is no such POM, or when its source cannot be reached. */
async function describe(repository: Repository, { path = '' }: NeededFile): Promise<Described | undefined> {
  try {
    const file = await repository.file(path)
    if (!file) return undefined
    const known = descriptions.get(file.digest)
    if (known) return known
    const bytes = await collect((await repository.open(file)).read(), POM_LIMIT)
    const project = readProject(bytes)
    const packaging = childText(project, 'packaging') ?? 'jar'
    const model = modelOf(project)
    const imports = model.managed.filter(({ scope }) => scope === 'import')
    const hasModule = bytes.includes(MODULE_MARK)
    const described = { packaging, model: { ...model, dependencies: [], managed: imports }, hasModule }
    descriptions.set(file.digest, described)
    return described
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'unavailable') return undefined
    throw error
  }
}

function pathOf(at: Coordinates, rest: string): string {
  const artifact = at.package.slice(at.package.indexOf(':') + 1)
  return `${folderOf(at.package, at.version)}/${artifact}-${at.version}${rest}`
}

function folderOf(name: string, version: string): string {
  const colon = name.indexOf(':')
  return `${name.slice(0, colon).replaceAll('.', '/')}/${name.slice(colon + 1)}/${version}`
}
