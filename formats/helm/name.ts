/**
 * The paths of charts in a repository. Besides the files that every OCI artifact has (oci/name.ts), a chart's version has the archive and its
 * provenance under the names that classic clients use:
 *
 *     {name}/{name}-{version}.tgz
 *     {name}/{name}-{version}.tgz.prov
 *
 * A removed path only accepts its old bytes, so a version never means another chart.
 */
import { isVersion } from './version.js'

export interface ChartKey {
  name: string
  version: string
}

export const PROVENANCE_SUFFIX = '.prov'

export function archivePath({ name, version }: ChartKey): string {
  return `${name}/${name}-${version}.tgz`
}

export function provenancePath(chart: ChartKey): string {
  return archivePath(chart) + PROVENANCE_SUFFIX
}

/**
 * Splits {name}-{version}. A complete version is preferred, and then the shortest name, because most names contain hyphens, and few contain
 * versions.
 */
export function splitName(text: string): ChartKey | undefined {
  const found: ChartKey[] = []
  for (let at = text.indexOf('-', 1); at > 0; at = text.indexOf('-', at + 1)) {
    const version = text.slice(at + 1)
    if (isVersion(version)) found.push({ name: text.slice(0, at), version })
  }
  return found.find(({ version }) => /^v?\d+\.\d+\.\d+/.test(version)) ?? found[0]
}

/**
 * Artifactory keeps a chart in any folder, so the name of the file alone says which one is meant. The exception is a chart whose name ends
 * with a version: only its own folder tells `mesh-1.5.0` 0.1.0 from `mesh` 1.5.0-0.1.0.
 */
export function ownPath(path: string): string {
  const [, folder, file = ''] = /^\/(?!v2\/|api\/)(.+)\/([^/]+\.tgz(?:\.prov)?)$/.exec(path) ?? []
  if (folder === undefined) return path
  const stem = file.slice(0, file.lastIndexOf('.tgz'))
  const isOwnFolder = stem.startsWith(`${folder}-`) && isVersion(stem.slice(folder.length + 1))
  return isOwnFolder && folder.length > (splitName(stem)?.name.length ?? 0) ? path : `/charts/${file}`
}
