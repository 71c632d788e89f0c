/** What a package provides and needs, as its header says. */
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { type FileList, isCommonlyRequired, PATH_KINDS, pathsOf } from './files.js'
import { invalidRpm, type RpmHeader } from './header.js'

export interface Dependency {
  name: string
  /** Absent: any version. */
  flags?: 'LT' | 'GT' | 'EQ' | 'LE' | 'GE'
  /** `[epoch:]version[-release]`. */
  version?: string
  /** Needed already when the package's scripts run. */
  pre?: true
}

/** In the order in which createrepo_c lists them. */
export const DEPENDENCY_KINDS = [
  'provides',
  'requires',
  'conflicts',
  'obsoletes',
  'suggests',
  'enhances',
  'recommends',
  'supplements',
] as const
export type DependencyKind = (typeof DEPENDENCY_KINDS)[number]
/** Kinds without entries are absent. */
export type Dependencies = { [K in DependencyKind]?: Dependency[] }

interface DependencyTags {
  names: number
  flags: number
  versions: number
}

const TAGS: Readonly<Record<DependencyKind, DependencyTags>> = {
  provides: { names: 1047, flags: 1112, versions: 1113 },
  requires: { names: 1049, flags: 1048, versions: 1050 },
  conflicts: { names: 1054, flags: 1053, versions: 1055 },
  obsoletes: { names: 1090, flags: 1114, versions: 1115 },
  recommends: { names: 5046, versions: 5047, flags: 5048 },
  suggests: { names: 5049, versions: 5050, flags: 5051 },
  supplements: { names: 5052, versions: 5053, flags: 5054 },
  enhances: { names: 5055, versions: 5056, flags: 5057 },
}

/** The bits for "less", "greater" and "equal". */
const COMPARISONS: ReadonlyMap<number, NonNullable<Dependency['flags']>> = new Map([
  [2, 'LT'],
  [4, 'GT'],
  [8, 'EQ'],
  [10, 'LE'],
  [12, 'GE'],
])
const COMPARISON_BITS = 0b1110
/** The bits for a prerequisite, and for what the scripts before and after the installation need. */
const PRE_BITS = (1 << 6) | (1 << 9) | (1 << 10)

export function readDependencies(header: RpmHeader, files: FileList): Dependencies {
  // A kernel provides about 30,000 symbols.
  const budget = new Budget('The package', { dependencies: 100_000 })
  const found: Dependencies = {}
  for (const kind of DEPENDENCY_KINDS) {
    const read = readKind(header, kind)
    budget.spend('dependencies', read.length)
    const kept = kind === 'requires' ? openRequirements(read, found.provides ?? [], files) : read
    if (kept.length > 0) found[kind] = kept
  }
  return found
}

function readKind(header: RpmHeader, kind: DependencyKind): Dependency[] {
  const tags = TAGS[kind]
  const [names, flags, versions] = [header.texts(tags.names), header.numbers(tags.flags), header.texts(tags.versions)]
  if (flags.length !== names.length || versions.length !== names.length)
    throw invalidRpm(`has ${names.length} names and ${versions.length} versions in what it ${kind}`)
  return names.flatMap((name, i) => {
    const [bits = 0, version = ''] = [flags[i], versions[i]]
    const comparison = COMPARISONS.get(bits & COMPARISON_BITS)
    if (name === '') return []
    return {
      name,
      ...(comparison === undefined ? {} : { flags: comparison }),
      ...(version === '' ? {} : { version }),
      ...(kind === 'requires' && (bits & PRE_BITS) !== 0 ? { pre: true as const } : {}),
    }
  })
}

/** Without repetitions, features of rpm itself, and what the package brings along: createrepo_c leaves these out, too. */
function openRequirements(
  requirements: readonly Dependency[],
  provides: readonly Dependency[],
  files: FileList,
): Dependency[] {
  const provided = new Set(provides.map(keyOf))
  const paths = new Set(PATH_KINDS.flatMap((kind) => [...pathsOf(files[kind])].filter(isCommonlyRequired)))
  const open = new Map<string, Dependency>()
  for (const one of requirements)
    if (!one.name.startsWith('rpmlib(') && !provided.has(keyOf(one)) && !paths.has(one.name))
      open.set(`${keyOf(one)} ${one.pre}`, one)
  return [...open.values()]
}

function keyOf({ name, flags, version }: Dependency): string {
  return `${name} ${flags} ${version}`
}
