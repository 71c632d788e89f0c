/**
 * The dependencies of a POM as Maven sees them: with those of its parents, with properties filled in, and with the versions that parents and
 * imported BOMs manage. A POM that is not stored here is a gap. Exclusions are not applied.
 */
import { LRUCache } from 'lru-cache'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type {
  DependencyGap,
  DependencyReader,
  DependencySource,
  FoundFile,
} from '../../protocol/format/dependencies.js'
import type { VersionDependency } from '../../protocol/format/facts.js'
import type { Repository } from '../../protocol/format/repository.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { type EffectivePom, effectivePom, filledIn } from './effective-pom.js'
import { kindOf } from './facts.js'
import { folderOf, isSnapshot } from './layout.js'
import { dependenciesOfModule, MODULE_LIMIT } from './module-needs.js'
import { readPomModel } from './pom.reader.js'
import type { PomDependency, PomModel } from './pom-model.js'

/** Parents and BOMs for one version. Spring Boot imports about fifty BOMs, and many of them have parents. */
const MOST_POMS = 200
/** The requirement of a dependency whose version is not known. No version certainly satisfies it. */
const UNKNOWN_VERSION = '?'

/** Many versions share their parents. The size is the number of entries. */
const models = new LRUCache<string, PomModel>({
  maxSize: 30_000,
  sizeCalculation: ({ properties, dependencies, managed }) =>
    1 + properties.length + dependencies.length + managed.length,
})

export const readDependencies: DependencyReader = async (source) => {
  const { repository } = source
  const stored = await source.files()
  // A snapshot has a POM for each build, and clients get the newest.
  const file = stored.findLast(({ path }) => path.endsWith('.pom'))
  if (file) {
    const find = async (wanted: PomDependency) => {
      const found = await source.lookUp((other) => pomIn(other, wanted).catch(ignoreRefusal))
      return found && modelOf(found, source)
    }
    const model = await modelOf({ file, open: () => repository.open(file) }, source)
    const { dependencies, gaps } = await new PomResolver(find).dependenciesOf(model)
    const module = stored.findLast(({ path }) => path.endsWith('.module'))
    const ofGradle = module
      ? dependenciesOfModule(await collect((await repository.open(module)).read(), MODULE_LIMIT))
      : []
    const known = new Set(dependencies.map(({ name, range }) => `${name} ${range}`))
    return {
      dependencies: [...dependencies, ...ofGradle.filter(({ name, range }) => !known.has(`${name} ${range}`))],
      gaps,
    }
  }
  const lacksPom = repository.record.type === 'remote' && stored.some(({ path }) => !path.endsWith('.xml'))
  return { dependencies: [], gaps: lacksPom ? [{ reason: 'its POM is not stored here' }] : [] }
}

interface ResolvedPom {
  dependencies: VersionDependency[]
  gaps: DependencyGap[]
  effective: EffectivePom
}

/** Reads a parent or a BOM. undefined: it is not stored here. */
type FindPom = (wanted: PomDependency) => Promise<PomModel | undefined>

export class PomResolver {
  readonly #find: FindPom
  readonly #gaps: DependencyGap[] = []
  readonly #imported = new Set<string>()
  #read = 0

  constructor(find: FindPom) {
    this.#find = find
  }

  async dependenciesOf(model: PomModel): Promise<ResolvedPom> {
    const pom = await this.#effective(model)
    const declared = firstOfEach(pom.dependencies)
    const unversioned = new Set([...declared].flatMap(([key, { version }]) => (version === '' ? key : [])))
    const managed = await this.#managed(pom, unversioned)
    const dependencies = [...declared].flatMap(([key, one]): VersionDependency[] => {
      const name = `${one.group}:${one.artifact}`
      const version = one.version || managed.get(key)?.version || ''
      const isKnown = version !== '' && !`${name}${version}`.includes('${')
      if (!isKnown && this.#gaps.length === 0)
        this.#gaps.push({ reason: `its POM does not tell the version of ${name}` })
      const kind = kindOf(one.scope || managed.get(key)?.scope, one.optional)
      return name.includes('${') ? [] : [{ name, range: isKnown ? version : UNKNOWN_VERSION, kind }]
    })
    return { dependencies, gaps: this.#gaps, effective: pom }
  }

  /** BOMs are read only until the versions in `wanted` are known. It removes those that it finds. */
  async #managed(pom: EffectivePom, wanted: Set<string>): Promise<Map<string, PomDependency>> {
    const found = firstOfEach(pom.managed.filter(({ scope }) => scope !== 'import'))
    for (const key of found.keys()) wanted.delete(key)
    for (const bom of importsOf(pom)) {
      if (wanted.size === 0) break
      if (this.#imported.has(coordinatesOf(bom))) continue
      this.#imported.add(coordinatesOf(bom))
      const model = await this.#lookUp(bom, 'BOM')
      const imported = model ? await this.#managed(await this.#effective(model), wanted) : []
      for (const [key, one] of imported) if (!found.has(key)) found.set(key, one)
    }
    return found
  }

  async #effective(model: PomModel): Promise<EffectivePom> {
    const lineage = [model]
    for (const one of lineage) {
      const properties = new Map(one.properties)
      const next = one.parent && (await this.#lookUp(filledIn(one.parent, properties), 'parent POM'))
      if (next && !lineage.includes(next)) lineage.push(next)
    }
    return effectivePom(lineage)
  }

  async #lookUp(wanted: PomDependency, what: string): Promise<PomModel | undefined> {
    if (++this.#read > MOST_POMS) {
      if (this.#read === MOST_POMS + 1) this.#gaps.push({ reason: `it has more than ${MOST_POMS} parents and BOMs` })
      return undefined
    }
    const found = await this.#find(wanted)
    if (found) return found
    const awaits = `${wanted.group}:${wanted.artifact}`
    this.#gaps.push({ reason: `the ${what} ${coordinatesOf(wanted)} is not stored here`, awaits })
    return undefined
  }
}

async function modelOf({ file, open }: FoundFile, { reading }: DependencySource): Promise<PomModel> {
  const model = models.get(file.digest) ?? (await readPomModel((await open()).read(), undefined, reading))
  models.set(file.digest, model)
  return model
}

export function importsOf({ managed }: EffectivePom): PomDependency[] {
  return [...firstOfEach(managed.filter(({ scope }) => scope === 'import')).values()]
}

/** For a snapshot, this is the POM of its newest build. */
async function pomIn(
  repository: Repository,
  { group, artifact, version }: PomDependency,
): Promise<RecordedFile | undefined> {
  const folder = folderOf(`${group}:${artifact}`)
  if (folder === undefined || !/^[\w.+-]+$/.test(version)) return undefined
  const prefix = `${folder}/${version}/`
  if (!isSnapshot(version)) return repository.file(`${prefix}${artifact}-${version}.pom`)
  const files = await repository.files({ prefix, limit: 5000 })
  return files.findLast(({ path }) => path.endsWith('.pom'))
}

function firstOfEach(dependencies: readonly PomDependency[]): Map<string, PomDependency> {
  const first = new Map<string, PomDependency>()
  for (const one of dependencies) {
    const key = [one.group, one.artifact, one.type || 'jar', one.classifier].join(':')
    if (!first.has(key)) first.set(key, one)
  }
  return first
}

function coordinatesOf({ group, artifact, version }: PomDependency): string {
  return `${group}:${artifact}:${version}`
}
