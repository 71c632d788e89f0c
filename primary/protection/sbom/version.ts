/** The SBOM of one version: the facts from its index entry and its files, its declared dependencies, and the packages inside it. */

import type { PackageFile } from '../../../protocol/contract/records/files.js'
import type { FileRecord, Package } from '../../../protocol/contract/records/packages.js'
import { isAttachment } from '../../../protocol/format/attachment.js'
import type { VersionDependency } from '../../../protocol/format/facts.js'
import type { Format } from '../../../protocol/format/format.js'
import { readVisible } from '../../../protocol/registry/access/visible-files.js'
import type { ShownVersion } from '../../../protocol/registry/catalogue/reader.js'
import type { CatalogueView } from '../../../protocol/registry/catalogue/view.js'
import { filesOf } from '../../../protocol/rest/api/version-files.js'
import type { DependencyGaps } from '../assessment/dependency-gaps.js'
import { assessedVersion } from '../assessment/listed.js'
import type { SbomSource } from './found.js'
import { identityOf } from './identity.js'
import { containerOf, ImageContents } from './image.js'
import { packedContents } from './packed.js'
import type { Sbom, SbomComponent } from './sbom.js'

export async function versionSbom(
  source: SbomSource,
  version: ShownVersion,
  dependencyGaps: DependencyGaps,
): Promise<Sbom> {
  const { view, format } = source
  const entry = await view.repository.package(version.record.package)
  const files = await filesOfVersion(source, version)
  const { parts = [], ...subject } = componentOf(format, version, files, entry)
  const { dependencies = [] } = format.facts?.(version.record, entry) ?? {}
  const gaps =
    format.images || format.isPlain ? [] : await dependencyGaps(await assessedVersion(view, version), view.principal)
  const needed = dependencies.filter(({ name }) => name !== '').map((one) => dependencyOf(format, one))
  const components = [...parts, ...needed, ...(await contentsOf(source, version, gaps))]
  return { subject, components, remarks: { at: version.record.publishedAt, gaps } }
}

/** The packages inside an image, or inside the files of a package. */
export async function contentsOf(source: SbomSource, version: ShownVersion, gaps: string[]): Promise<SbomComponent[]> {
  const images = await source.format.images?.()
  if (images) return new ImageContents({ ...source, images, gaps }).of(version.record)
  return packedContents(source, version, await filesOfVersion(source, version), gaps)
}

async function filesOfVersion(source: SbomSource, version: ShownVersion): Promise<PackageFile[]> {
  const named = await ownFiles(source.view, version)
  return named.length > 0 ? named : fetchedFiles(source, version)
}

/** The files that the reader may see, without layers and attached SBOMs. */
export async function ownFiles(view: CatalogueView, version: ShownVersion): Promise<PackageFile[]> {
  return (await filesOf(view, { ...version, needs: async () => [] })).filter((file) => !isAttachment(file))
}

/** For upstreams that list versions without their files, as those of Maven do. */
async function fetchedFiles({ view, format, signal }: SbomSource, { record }: ShownVersion): Promise<FileRecord[]> {
  const prefix = format.grammar?.path?.(record.package)
  if (prefix === undefined) return []
  const found: FileRecord[] = []
  for await (const files of readVisible(view.repository.held(), { prefix, signal }, (path) =>
    view.maySeeMetadata(path),
  ))
    found.push(...files.filter((file) => file.package === record.package && file.version === record.version))
  return unlistedFiles(format, found)
}

/** Leaves out documents that change. The artifact has the shortest name. */
export function unlistedFiles({ upstream }: Format, files: readonly FileRecord[]): FileRecord[] {
  return files.filter(({ path }) => !upstream?.mutable?.(path)).sort((a, b) => a.path.length - b.path.length)
}

/** The hashes are those of the artifact. If there are several files, each is a part. */
export function componentOf(
  format: Format,
  { record, label }: ShownVersion,
  files: readonly PackageFile[],
  entry: Package | undefined,
): SbomComponent {
  const facts = format.facts?.(record, entry) ?? {}
  const licence = (facts.licence ?? format.grammar?.licence?.(record.meta))?.trim().slice(0, 1000)
  const about = {
    description: facts.description,
    licences: licence ? [licence] : [],
    supplier: facts.authors?.[0],
    homepage: facts.links?.homepage,
  }
  const platform = facts.platforms?.length === 1 ? facts.platforms[0] : undefined
  if (format.images) return { ...containerOf(format, record.package, record.version, platform), ...about }
  const named = { package: facts.name ?? record.package, version: label, meta: record.meta, architecture: platform }
  const parts = files.map((file): SbomComponent => {
    const hashes = 'offered' in file ? file.promised : { sha256: file.digest, ...file.hashes }
    return { kind: 'file', name: file.path, path: file.path, hashes }
  })
  const { path, hashes } = parts[0] ?? {}
  return { kind: 'library', ...identityOf(format, named), ...about, path, hashes, parts: parts.length > 1 ? parts : [] }
}

/**
 * Even a requirement that looks like a single version may match others. RPM also requires files and capabilities, which are not packages.
 */
function dependencyOf(format: Format, { name, range, kind }: VersionDependency): SbomComponent {
  const isCapability = /^\/|[\s()]/.test(name)
  const identity = identityOf(format, { package: name, version: '', ...(isCapability && { isUnidentified: true }) })
  return { kind: 'library', ...identity, requirement: { range, kind } }
}
