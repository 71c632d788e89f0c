/** What a list of versions tells only on request, because it takes a look into the log for each of them. */
import type { ShownVersion } from '../catalogue/reader.js'
import type { CatalogueView } from '../catalogue/view.js'
import type { GuideTarget } from '../format/client-guide.js'
import type { ReadOptions } from './read-options.js'

interface VersionDetails {
  published_by: string | null
  downloads: number | null
  install: string | null
}

export async function versionDetails(
  { authorOf, packageUses }: Pick<ReadOptions, 'authorOf' | 'packageUses'>,
  view: CatalogueView,
  versions: readonly ShownVersion[],
  target: GuideTarget,
): Promise<VersionDetails[]> {
  const pathsOf = ({ record }: ShownVersion) =>
    record.files.map(({ path }) => path).filter((path) => view.maySeeMetadata(path))
  const { record: own, members = [] } = view.repository
  const scopes = [own.scope, ...members.map(({ record }) => record.scope)]
  const counts = await packageUses?.ofFiles(scopes, versions.flatMap(pathsOf))
  const details: VersionDetails[] = []
  for (const version of versions) {
    const { record, label, refusal } = version
    const files = pathsOf(version)
    const [guide] =
      view.format?.clients?.({ ...target, package: { name: record.package, version: label, files } }) ?? []
    details.push({
      published_by: (await authorOf?.(record.first))?.by ?? null,
      // One installation may fetch several files of a version, so the most wanted file counts.
      downloads: counts ? Math.max(0, ...files.map((path) => counts.get(path) ?? 0)) : null,
      install: (!refusal && guide?.install?.code) || null,
    })
  }
  return details
}
