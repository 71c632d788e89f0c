/**
 * The company on paper: its repositories, its packages and the order in which their versions were published. The same sizes always give
 * the same plan, so a load can name any package or file without asking the registry. Repositories and packages have a long tail: a few
 * are large, and most are small.
 */
import { type Random, seeded } from '../simulation/random.js'

export interface CompanySizes {
  versions: number
  repositories: number
  users: number
  groups: number
  tokens: number
  /** Versions of the largest npm package. */
  largestPackage: number
  /** Tags of the largest image, each with a manifest of its own. */
  largestImage: number
}

export type CompanyFormat = 'npm' | 'maven' | 'pypi' | 'oci'

/** A hosted repository. */
export interface PlannedRepository {
  key: string
  format: CompanyFormat
  isPublic: boolean
  /** The group whose members may read and publish. */
  group: string
  /** A member of that group, who has published everything here. */
  publisher: string
}

export interface PlannedPackage {
  repository: PlannedRepository
  name: string
  versions: number
  /** Packages of the same repository that every version depends on. */
  dependencies: readonly string[]
  /** The length of its README. Default: a few lines. */
  readmeCharacters?: number
}

export interface PlannedVersion {
  package: PlannedPackage
  version: string
  /** ISO 8601. */
  publishedAt: string
}

export interface CompanyPlan {
  sizes: CompanySizes
  /** The larger ones of each format come first. */
  repositories: readonly PlannedRepository[]
  /** A private virtual repository for npm. Every user may read it and its members. */
  virtual: { key: string; members: readonly PlannedRepository[] }
  packages: readonly PlannedPackage[]
  largestPackage: PlannedPackage
  largestImage: PlannedPackage
}

/** The group that every user belongs to. */
export const EVERYBODY = 'engineering'
export const FOUNDED_AT = '2023-01-01T00:00:00.000Z'

const SEED = 1
const HISTORY_MS = 3 * 365 * 86_400_000
const VIRTUAL_MEMBERS = 50
const MOST_DEPENDENCIES = 3
/** With these bounds, half of the packages have at most seven versions, and the average is about twenty. */
const PACKAGE_VERSIONS = { least: 4, most: 1000 }
const PERCENT: Readonly<Record<CompanyFormat, number>> = { npm: 40, maven: 30, pypi: 15, oci: 15 }
const FORMATS = ['npm', 'maven', 'pypi', 'oci'] as const
const SUBJECTS = 'billing orders search account catalog shipping payment report ledger gateway metrics'.split(' ')
const PURPOSES = 'client server core model worker tools schema adapter parser'.split(' ')

/** A share of the whole company, which has a million versions. */
export function sizesAt(share: number): CompanySizes {
  const part = (whole: number, least = 1) => Math.max(least, Math.round(whole * share))
  return {
    versions: part(1_000_000),
    repositories: part(5000, 20),
    users: part(10_000, 4),
    groups: part(1000, 3),
    tokens: part(20_000, 8),
    largestPackage: part(10_000),
    largestImage: part(20_000),
  }
}

export function planCompany(sizes: CompanySizes): CompanyPlan {
  const random = seeded(SEED)
  const repositories: PlannedRepository[] = []
  const packages: PlannedPackage[] = []
  const largest: Partial<Record<CompanyFormat, number>> = { npm: sizes.largestPackage, oci: sizes.largestImage }
  for (const format of FORMATS) {
    const own = planRepositories(sizes, format, repositories.length)
    repositories.push(...own)
    const versions = Math.round((sizes.versions * PERCENT[format]) / 100)
    for (const one of planPackages(own, versions, largest[format], random)) packages.push(one)
  }
  const first = (format: CompanyFormat) => packages.find(({ repository }) => repository.format === format)
  const [largestPackage, largestImage] = [first('npm'), first('oci')]
  if (!largestPackage || !largestImage) throw new Error('the company is too small to have every format')
  const members = repositories.filter(({ group }) => group === EVERYBODY)
  return { sizes, repositories, virtual: { key: 'npm-company', members }, packages, largestPackage, largestImage }
}

/** Version number `index` of any package, counted from 0. It is also the tag of an image. */
export function versionName(index: number): string {
  return `1.${Math.floor(index / 10)}.${index % 10}`
}

export function userName(number: number): string {
  return `user-${number}`
}

/** Each user belongs to one team, and to `EVERYBODY`. */
export function teamOf(user: number, { groups }: CompanySizes): string {
  return `team-${user % (groups - 1)}`
}

/** All versions in the order of publication, over three years. Packages take turns at random, as in a real history. */
export function* history({ packages }: CompanyPlan): Generator<PlannedVersion> {
  const turns = packages.flatMap((one) => Array.from({ length: one.versions }, () => one))
  const random = seeded(SEED)
  const published = new Map<PlannedPackage, number>()
  const stepMs = HISTORY_MS / turns.length
  for (let atMs = Date.parse(FOUNDED_AT); turns.length > 0; atMs += stepMs) {
    const drawn = Math.floor(random() * turns.length)
    const next = turns[drawn]
    const last = turns.pop()
    if (!next || !last) return
    if (drawn < turns.length) turns[drawn] = last
    const index = published.get(next) ?? 0
    published.set(next, index + 1)
    yield { package: next, version: versionName(index), publishedAt: new Date(atMs).toISOString() }
  }
}

/** `before`: the number of repositories of other formats that were planned earlier. */
function planRepositories(sizes: CompanySizes, format: CompanyFormat, before: number): PlannedRepository[] {
  const count = Math.round((sizes.repositories * PERCENT[format]) / 100)
  const shared = format === 'npm' ? Math.min(VIRTUAL_MEMBERS, Math.floor(count / 2)) : 0
  return Array.from({ length: count }, (_, i) => {
    const publisher = (before + i) % sizes.users
    return {
      key: `${format}-${i}`,
      format,
      isPublic: i % 5 === 0,
      group: i < shared ? EVERYBODY : teamOf(publisher, sizes),
      publisher: userName(publisher),
    }
  })
}

/** `largest`: the versions of the first package, if it is to be a very large one. */
function planPackages(
  repositories: readonly PlannedRepository[],
  versions: number,
  largest: number | undefined,
  random: Random,
): PlannedPackage[] {
  const packages: PlannedPackage[] = []
  const libraries = new Map<PlannedRepository, readonly string[]>()
  for (let left = versions; left > 0;) {
    const number = packages.length
    // Every repository gets one package, and the rest go mostly to the first few.
    const repository = repositories[number] ?? repositories[Math.floor(repositories.length * random() ** 3)]
    if (!repository) break
    const drawn = Math.min(PACKAGE_VERSIONS.most, Math.floor(PACKAGE_VERSIONS.least / (1 - random()) ** 0.92))
    const isLargest = number === 0 && largest !== undefined
    const name = packageName(repository.format, number)
    const dependencies = libraries.get(repository) ?? []
    if (!isLargest && dependencies.length < MOST_DEPENDENCIES) libraries.set(repository, [...dependencies, name])
    const own = Math.min(left, isLargest ? largest : drawn)
    packages.push({ repository, name, versions: own, dependencies })
    left -= own
  }
  return packages
}

function packageName(format: CompanyFormat, number: number): string {
  const subject = SUBJECTS[number % SUBJECTS.length]
  const purpose = `${PURPOSES[number % PURPOSES.length]}-${number}`
  if (format === 'maven') return `com.example.${subject}:${purpose}`
  return format === 'oci' ? `${subject}/${purpose}` : `${subject}-${purpose}`
}
