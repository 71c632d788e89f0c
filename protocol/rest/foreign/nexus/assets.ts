/** Files as Nexus's assets, and versions as its components. An image is one component for each of its tags. */

import { type FileRecord, isIndexSet } from '../../../contract/records/packages.js'
import type { NexusCoordinates } from '../../../format/nexus-naming.js'
import { hasTagsForVersions } from '../../../format/tagged.js'
import { contentTypeOf } from '../../../http/mime.js'
import { encodePath } from '../../../http/path.js'
import { cursorAt } from '../../../runtime/cursor.js'
import type { ScannedRepository } from '../scan.js'
import { coordinatesOf, nexusFormat } from './naming.js'

export interface NexusAsset extends NexusCoordinates {
  repository: ScannedRepository
  file: FileRecord
  /** The path that clients download. */
  path: string
  /** False for indexes, layers and manifests without a tag. */
  hasComponent: boolean
}

/** Reads the assets of one repository. Files come in the order of their paths, so it remembers only the last package and version. */
export class AssetReader {
  readonly #repository: ScannedRepository
  #tags: { name: string; byVersion: Map<string, string[]> } | undefined
  #component: NexusAsset[] = []

  constructor(repository: ScannedRepository) {
    this.#repository = repository
  }

  /** The assets of a file: one, or one for each tag. */
  async of(file: FileRecord): Promise<NexusAsset[]> {
    const repository = this.#repository
    const { format } = repository
    const isRevision = format.grammar?.release?.(file.package) !== undefined
    const hasComponent =
      isRevision ||
      format.isPlain ||
      (file.version !== '' && !isIndexSet(file.package) && format.isVersion?.(file) !== false)
    const asset = { ...coordinatesOf(format, file), repository, file, path: file.path, hasComponent }
    if (hasTagsForVersions(format)) {
      const tags = hasComponent ? await this.#tagsOf(file) : []
      if (tags.length === 0) return [{ ...asset, path: `v2/${file.path}`, hasComponent: false }]
      return tags.map((version) => ({ ...asset, version, path: `v2/${file.package}/manifests/${version}` }))
    }
    if (!hasComponent || !format.grammar?.version) return [asset]
    const entry = await repository.entryOf(file)
    return [{ ...asset, version: (entry && format.grammar.version(entry)) || asset.version }]
  }

  /** All assets of an asset's component, in the order of their paths. */
  async beside(asset: NexusAsset): Promise<NexusAsset[]> {
    if (hasTagsForVersions(this.#repository.format)) return [asset]
    if (!this.#component.some(({ path }) => path === asset.path)) {
      this.#component = []
      for (const file of await this.#repository.filesBeside(asset.file)) this.#component.push(...(await this.of(file)))
    }
    return this.#component
  }

  async #tagsOf({ package: name, version }: FileRecord): Promise<string[]> {
    if (this.#tags?.name !== name) {
      const byVersion = new Map<string, string[]>()
      for (const [tag, tagged] of Object.entries(await this.#repository.tags(name))) {
        if (!byVersion.has(tagged)) byVersion.set(tagged, [])
        byVersion.get(tagged)?.push(tag)
      }
      this.#tags = { name, byVersion }
    }
    return this.#tags.byVersion.get(version)?.sort() ?? []
  }
}

export function downloadUrl(base: string, { repository, path }: NexusAsset): string {
  return `${base}/repository/${encodePath(`${repository.name}/${path}`)}`
}

export function assetJson(base: string, asset: NexusAsset): object {
  const { repository, file, path, group, name, version, extension, classifier } = asset
  const format = nexusFormat(repository.format)
  const attributes =
    extension === undefined
      ? { name: file.package, version }
      : { extension, groupId: group, classifier: classifier || undefined, artifactId: name, version }
  return {
    downloadUrl: downloadUrl(base, asset),
    path,
    id: idOf(asset),
    repository: repository.name,
    format,
    checksum: { ...file.hashes, sha256: file.digest },
    contentType: repository.format.contentType?.(file.path) ?? contentTypeOf(file.path),
    lastModified: file.publishedAt,
    blobCreated: file.publishedAt,
    fileSize: file.size,
    ...(asset.hasComponent && version !== '' && { [format]: attributes }),
  }
}

/** The component that an asset belongs to. */
export async function componentJson(base: string, asset: NexusAsset): Promise<object> {
  const { repository, group, name, version } = asset
  const assets = await new AssetReader(repository).beside(asset)
  return {
    id: idOf(assets[0] ?? asset),
    repository: repository.name,
    format: nexusFormat(repository.format),
    group: group || null,
    name,
    version: version || null,
    assets: assets.map((one) => assetJson(base, one)),
  }
}

/** Ids are not stored. They say where the file is, so every machine understands them. */
function idOf({ repository, file, version }: NexusAsset): string {
  return cursorAt([repository.name, file.path, version])
}
