/**
 * Names the packages whose files do not tell their whole name, such as jars without a POM. A repository here that has the same bytes knows
 * the name. Otherwise the package may be any that advisories name with the same last part. This is decided for each answer, so a jar that
 * arrives later counts, and a reader learns nothing from repositories that it may not see.
 */
import type pg from 'pg'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PackageInImage } from './image-inventory.js'

export interface PackageNaming {
  /** False: `package` is a guess, or only a part of the name. No advisory about it may be ruled out by its name alone. */
  isCertain: boolean
  /** For a package that is not certain: the names in advisories that it may have. A match with one of them is uncertain. */
  mayBe?: readonly string[]
  /** The stored file with the same bytes, from which the name is taken. */
  namedBy?: { scope: string; path: string }
  /** What the package's own file tells, for readers who may not see `namedBy`. Only one name of a package has it. */
  guessed?: PackageInImage
}

export interface NamingParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'scope'>
  gate: Pick<Gate, 'maySeeMetadata'>
  lists: Pick<AdvisoryLists, 'names'>
}

interface SameFile {
  repository: RepositoryRecord
  file: FileRecord
}

/** The most copies of one jar that are looked at. */
const MOST_COPIES = 50
/** For each set of names in advisories, the names by their last part. */
const byLastPart = new WeakMap<ReadonlySet<string>, Map<string, string[]>>()

/** The part of a name that a file without its group still tells: `spring-beans` of `org.springframework:spring-beans`. */
export function lastPartOf(name: string): string {
  return name.slice(name.lastIndexOf(':') + 1)
}

/** A package is listed once for each name that its bytes have here. */
export async function withNames(
  parts: NamingParts,
  packages: readonly PackageInImage[],
  reader: Principal | undefined,
): Promise<(PackageInImage & PackageNaming)[]> {
  const copies = await filesWith(
    parts,
    packages.flatMap(({ digest }) => digest ?? []),
  )
  const named: (PackageInImage & PackageNaming)[] = []
  for (const one of packages) {
    if (pace.isDue) await pace.rest()
    const same = (copies.get(one.digest ?? '') ?? []).filter(
      ({ repository, file }) =>
        repository.format === one.format && (!reader || parts.gate.maySeeMetadata(reader, repository, file.path)),
    )
    const { isUnidentified: _, isUnpublished: __, aliases = [], ...rest } = one
    const names = new Map(same.toReversed().map((copy) => [`${copy.file.package} ${copy.file.version}`, copy]))
    // People upload the jars of others under names of their own, which must not hide the real one.
    const telling = [...names.values()].findLast(
      ({ repository, file }) => repository.type === 'remote' || lastPartOf(file.package) === lastPartOf(one.package),
    )
    for (const copy of names.values()) {
      const { package: name, version, path } = copy.file
      const naming = { namedBy: { scope: copy.repository.scope, path }, ...(copy === telling && { guessed: one }) }
      named.push({ ...rest, package: name, version, isCertain: true, ...naming })
    }
    if (telling) continue
    if (one.isUnidentified || one.digest !== undefined) {
      const guesses = [one.package, ...aliases].map((name) => namesEndingLike(parts, { ...one, package: name }))
      const mayBe = [...new Set((await Promise.all(guesses)).flat())]
      named.push({ ...one, isCertain: false, mayBe })
    } else named.push({ ...one, isCertain: true })
  }
  return named
}

/** Files of remote repositories come first. */
async function filesWith({ pool, metadata }: NamingParts, digests: string[]): Promise<Map<string, SameFile[]>> {
  const copies = new Map<string, SameFile[]>()
  if (digests.length === 0) return copies
  const { rows } = await pool.query<{ scope: string; name: string; value: string }>(
    `select found.* from unnest($1::text[]) as wanted cross join lateral (
       select scope, name, value from record where kind = 'file' and until is null and digest = wanted
       and value not like '%"removedAt":%' order by since limit $2) as found`,
    [[...new Set(digests)], MOST_COPIES],
  )
  for (const { scope, name, value } of rows) {
    const [repository, file] = [metadata.scope(scope), { ...(JSON.parse(value) as FileRecord), path: name }]
    if (!repository || file.version === '') continue
    const others = copies.get(file.digest) ?? []
    copies.set(file.digest, others)
    if (repository.type === 'remote') others.unshift({ repository, file })
    else others.push({ repository, file })
  }
  return copies
}

export async function namesEndingLike(
  { lists }: Pick<NamingParts, 'lists'>,
  { format, package: name }: Pick<PackageInImage, 'format' | 'package'>,
): Promise<string[]> {
  const names = await lists.names(format)
  let index = byLastPart.get(names)
  if (!index) {
    index = new Map()
    for (const one of names) index.set(lastPartOf(one), [...(index.get(lastPartOf(one)) ?? []), one])
    byLastPart.set(names, index)
  }
  return index.get(lastPartOf(name)) ?? []
}
