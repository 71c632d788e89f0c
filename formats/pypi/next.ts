/** After the page of a project, an installer reads the metadata of one wheel, and then asks for the pages of its requirements. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { NextRequest, NextRequestReader, NextRequestSource } from '../../protocol/format/next-requests.js'
import { requestsAfterChoice } from '../text/chosen-version.js'
import { readCoreMetadata } from './core-metadata.reader.js'
import { type ListedDistribution, listDistributions } from './entry.js'
import { parseRequirement } from './facts.js'
import { parseFilename } from './filename.js'
import { PythonInstaller } from './installer.js'
import { metadataPath } from './name.js'
import { isPrerelease, parseVersion } from './version.js'
import { readZipMetadata } from './wheel.js'

export const readNextRequests: NextRequestReader = async (source) => {
  const [, project] = /^simple\/([^/]+)\/$/.exec(source.path) ?? []
  const installer = new PythonInstaller(source.userAgent)
  // A project's own requirements are often pinned, and the client asks for their wheels at once anyway.
  if (project !== undefined) return source.requirement === undefined ? [] : wheelOf(project, source, installer)
  return /\.whl(?:\.metadata)?$/.test(source.path) ? pagesNeededBy(source, installer) : []
}

async function wheelOf(
  name: string,
  { repository, requirement, grammar }: NextRequestSource,
  installer: PythonInstaller,
): Promise<NextRequest[]> {
  const usableIn = (version: VersionRecord): ListedDistribution[] =>
    listDistributions(version).filter(
      ({ yanked, requiresPython }) => yanked === undefined && installer.meets(requiresPython),
    )
  const isUsable = (one: VersionRecord) => {
    const parsed = parseVersion(one.version)
    return parsed !== undefined && !isPrerelease(parsed) && usableIn(one).length > 0
  }
  return requestsAfterChoice({ versions: repository.versions(name), requirement, grammar, isUsable }, (chosen) => {
    const [wheel] = usableIn(chosen)
      .filter(({ isWheel, file }) => isWheel && installer.preference(file) > 0)
      .sort((a, b) => installer.preference(b.file) - installer.preference(a.file))
    if (!wheel) return []
    return [...(wheel.metadata ? [{ path: metadataPath(wheel.path) }] : []), { path: wheel.path, isPackage: true }]
  })
}

async function pagesNeededBy(
  { path, read, reading }: NextRequestSource,
  installer: PythonInstaller,
): Promise<NextRequest[]> {
  const bytes = await read(path)
  const metadata = path.endsWith('.metadata')
    ? bytes.read()
    : await readZipMetadata(bytes, parseFilename(path.slice(path.lastIndexOf('/') + 1)), reading)
  const { fields } = await readCoreMetadata(metadata, undefined, reading)
  return (fields.get('requires-dist') ?? []).flatMap((text) => {
    const needed = parseRequirement(text)
    const isFetched = needed && !needed.range.startsWith('@') && installer.applies(needed.marker)
    return isFetched ? { path: `simple/${needed.name}/`, requirement: needed.range } : []
  })
}
