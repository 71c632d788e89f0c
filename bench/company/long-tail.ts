/**
 * Adds the packages over which reads are measured: far more than a node's memory holds, each with a document of about 18 kB. Most of that is
 * the README, since a dozen versions of each would be more than the rest of the company has.
 */
import { get } from '../rig/rest.js'
import type { Company } from './company.js'
import { MAKERS } from './formats/makers.js'
import { FOUNDED_AT, type PlannedPackage, versionName } from './plan.js'

export interface TailPackage {
  /** Paths in the public repository that holds the package. */
  direct: TailPaths
  /** Paths in the company's virtual repository, which needs a token. */
  virtual: TailPaths
}

export type TailPaths = Record<'document' | 'file', string>

const README_CHARACTERS = 16_000
const VERSION = versionName(0)

/** The packages are spread over the public members of the virtual repository. A company that has them already is not changed. */
export async function longTail(company: Company, count: number): Promise<TailPackage[]> {
  const { key, members } = company.plan.virtual
  const holders = members.filter(({ isPublic }) => isPublic)
  const packages = Array.from({ length: count }, (_, number): PlannedPackage[] => {
    const repository = holders[number % holders.length]
    const about = { name: `long-tail-${number}`, versions: 1, dependencies: [], readmeCharacters: README_CHARACTERS }
    return repository ? [{ repository, ...about }] : []
  }).flat()
  const last = packages.at(-1)
  const isThere = last && (await get(company.cairn.primary + pathsOf(last).document).catch(() => undefined))
  const versions = packages.map((one) => ({ package: one, version: VERSION, publishedAt: FOUNDED_AT }))
  if (!isThere) await company.extend((writer) => writer.publish(versions))
  return packages.map((one) => ({
    direct: pathsOf(one),
    virtual: pathsOf({ ...one, repository: { ...one.repository, key } }),
  }))
}

function pathsOf(planned: PlannedPackage): TailPaths {
  return { document: MAKERS.npm.documentPath(planned), file: MAKERS.npm.filePath(planned, VERSION) }
}
