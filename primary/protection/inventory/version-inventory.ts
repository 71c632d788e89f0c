/**
 * Puts the inventory of one version together from the contents of its blobs: the layers of an image, the images of an index, or the files
 * of a package. Nothing is fetched from upstreams, and only blobs that the version's own repository has are looked at.
 */
import { KEPT_LAYERS } from '../../../formats/text/facts.js'
import { isEvidence, isFileSystem } from '../../../formats/text/layer-types.js'
import type { RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { ImageParts, ImageSupport } from '../../../protocol/format/images.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import { type ChosenFiles, chooseFiles, inFolder } from './file-choice.js'
import { imageBudget } from './image-budget.js'
import { type ImageInventory, inventoryOf, type PackageInImage } from './image-inventory.js'
import { withoutItself } from './itself.js'
import { type LayerSource, TOO_SLOW } from './layer-store.js'
import type { BlobRole, LayerContents } from './layers.js'
import { type NamingParts, type PackageNaming, withNames } from './naming.js'

export interface InventoryPackage extends PackageInImage, PackageNaming {
  /** Globs for the releases of a distribution that the package belongs to, as in `AdvisorySubject`. */
  releases?: readonly string[] | undefined
  /** The image of an index that has the package. */
  image?: { version: string; platform: string | undefined }
}

export interface VersionInventory {
  packages: InventoryPackage[]
  /** The gaps are all of the kind `unread`. */
  gaps: Gap[]
  /** Something has not been read yet, so a later answer may have fewer gaps. */
  isWaiting: boolean
  /** The first gap that a limit, damage or missing bytes have caused, without the name of its layer. */
  problem?: string | undefined
}

export interface VersionInventoryParts extends NamingParts {
  metadata: Metadata
  /** The formats, and the ecosystems without repositories. */
  formats: readonly Format[]
  layers: LayerSource
  /** Opens a repository without its rules. */
  recorded: (record: RepositoryRecord) => SingleRepository
}

export interface VersionReading {
  /** Blobs are read until this is aborted. Afterwards only stored results count. Absent: there is no hurry. */
  patience?: AbortSignal
  /** The sentence for something that has not been read. */
  unread: string
  reader?: Principal | undefined
  /** The record and the files of a package, if the caller has them already. */
  known?: { record: VersionRecord; chosen: ChosenFiles }
}

/** Indexes may list each other many times over. */
export const MOST_IMAGES = 100
/** The places that are listed for one package in one image or file. */
const MOST_PLACES = 20
export const EVICTED = 'Its bytes are not in the cache at present'
/** Kinds of errors that a retry would not cure. */
const LASTING = ['invalid', 'too_large', 'missing', 'corrupt']

/** Without `patience`, it throws errors that a retry may cure. */
export async function readVersion(
  parts: VersionInventoryParts,
  key: SubjectKey,
  reading: VersionReading,
): Promise<VersionInventory> {
  const record = parts.metadata.scope(key.scope)
  const format = parts.formats.find(({ name }) => name === record?.format)
  if (!record || !format)
    return { packages: [], gaps: [{ kind: 'unread', reason: 'The repository cannot be read' }], isWaiting: false }
  const reader = new VersionReader(parts, parts.recorded(record).held(), format, reading)
  const images = await format.images?.()
  await (images ? reader.addImage(images, key, undefined) : reader.addPackage(key))
  return reader.found
}

class VersionReader {
  readonly found: VersionInventory = { packages: [], gaps: [], isWaiting: false }
  readonly #parts: VersionInventoryParts
  readonly #held: SingleRepository
  readonly #format: Format
  readonly #reading: VersionReading
  /** All images of an index share one budget. */
  readonly #budget = imageBudget()
  #images = 0

  constructor(parts: VersionInventoryParts, held: SingleRepository, format: Format, reading: VersionReading) {
    this.#parts = parts
    this.#held = held
    this.#format = format
    this.#reading = reading
  }

  async addImage(images: ImageSupport, key: VersionKey, image: InventoryPackage['image']): Promise<void> {
    const what = `The image ${key.version}${image?.platform === undefined ? '' : ` for ${image.platform}`}`
    const record = await this.#held.recorded(key.package, key.version).catch(ignoreRefusal)
    const parts = record && ((await images.partsOf(this.#held, record).catch(ignoreRefusal)) ?? this.#layersIn(record))
    if (!parts) return this.#addGap(`${what} is not here, or its manifest cannot be read`)
    const layers = new Map(parts.layers.map((layer) => [layer.digest, layer]))
    const layerOf = async (digest: string, links?: BlobRole['links']): Promise<LayerContents | undefined> => {
      const { path = '', name } = layers.get(digest) ?? {}
      const file = (await this.#held.file(path).catch(ignoreRefusal)) ?? (await this.#fileWith(digest))
      if (file) return this.#contentsOf(`The layer ${digest}`, file, { name, links })
      if (!links && !layers.get(digest)?.isEvidence) this.#addGap(`The layer ${digest} is not here`)
      return undefined
    }
    const digests = parts.layers.map(({ digest }) => digest)
    await this.#add(await inventoryOf(digests, layerOf, this.#budget), image)
    for (const part of parts.images) {
      if (++this.#images > MOST_IMAGES) return this.#addGap(`Only ${MOST_IMAGES} images of an index are read`)
      await this.addImage(images, { package: key.package, version: part.version }, part)
    }
  }

  async addPackage(key: VersionKey): Promise<void> {
    const { known } = this.#reading
    const record = known?.record ?? (await this.#held.recorded(key.package, key.version).catch(ignoreRefusal))
    const { files, gaps } =
      known?.chosen ?? (await chooseFiles(this.#parts, this.#held.record, this.#format, record ?? key))
    for (const gap of gaps) this.#addGap(gap)
    const { grammar } = this.#format
    const own = { package: key.package, version: grammar?.version?.(record?.meta ?? '') ?? key.version }
    for (const { file, name, folder } of files) {
      const contentsOf = () => this.#contentsOf(`The file ${name}`, file, { name })
      const inventory = await inventoryOf([file.digest], contentsOf, this.#budget, name)
      const packages = withoutItself(this.#format, inventory.packages, [key, own], file.digest)
      await this.#add({ ...inventory, packages: inFolder(folder, packages) }, undefined)
    }
  }

  /** The entry of an image names its layers, too, which helps if its manifest cannot be read, as in quarantine. */
  #layersIn(image: VersionRecord): ImageParts | undefined {
    const { layers = [] } = this.#format.facts?.(image, undefined) ?? {}
    if (layers.length === 0 || layers.length >= KEPT_LAYERS) return undefined
    const named = layers.map((layer) => ({
      digest: layer.digest,
      path: '',
      name: isFileSystem(layer) ? undefined : layer.digest,
      isEvidence: isEvidence(layer),
    }))
    return { layers: named, images: [] }
  }

  /** A client that has a layer from another image does not download it again under this image's name. */
  async #fileWith(digest: string): Promise<RecordedFile | undefined> {
    const { rows } = await this.#parts.pool.query<{ name: string; value: string }>(
      `select name, value from record where kind = 'file' and until is null and digest = $1 and scope = $2
       and value not like '%"removedAt":%' limit 1`,
      [digest.replace('sha256:', ''), this.#held.record.scope],
    )
    return rows[0] && { ...(JSON.parse(rows[0].value) as StoredBlob), path: rows[0].name }
  }

  async #contentsOf(what: string, file: RecordedFile, role: BlobRole): Promise<LayerContents | undefined> {
    const { layers } = this.#parts
    const { patience, unread } = this.#reading
    try {
      const contents = patience?.aborted
        ? await layers.stored(file.digest, role)
        : await unlessAborted(
            layers.contentsOf(file.digest, () => this.#open(file), role),
            patience,
          )
      if (contents) return contents
      if (!this.found.gaps.some(({ reason }) => reason === unread)) this.#addGap(unread)
      this.found.isWaiting = true
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      const isLasting = LASTING.includes(error.kind) || error.message === TOO_SLOW
      if (!isLasting && !patience) throw error
      this.#addGap(`${what} was not read: ${error.message}`)
      this.found.problem ??= error.message
      this.found.isWaiting ||= !isLasting
    }
    return undefined
  }

  async #open(file: RecordedFile): Promise<Bytes> {
    try {
      return await this.#held.open(file)
    } catch (cause) {
      const isAway = cause instanceof RegistryError && cause.kind === 'unavailable'
      throw isAway && this.#held.record.type === 'remote' ? new RegistryError('missing', EVICTED, { cause }) : cause
    }
  }

  async #add({ packages, gaps, release, problem }: ImageInventory, image: InventoryPackage['image']): Promise<void> {
    for (const gap of gaps) this.#addGap(image?.platform === undefined ? gap : `${gap} (${image.platform})`)
    this.found.problem ??= problem
    const distributions = this.#parts.formats.filter(({ advisories }) => advisories?.distribution)
    for (const one of await withNames(this.#parts, inFewPlaces(packages), this.#reading.reader)) {
      if (one.isUnpublished) continue
      const isOfRelease = release !== undefined && distributions.some(({ name }) => name === one.format)
      this.found.packages.push({ ...one, ...(isOfRelease && { releases: [release] }), ...(image && { image }) })
    }
  }

  #addGap(reason: string): void {
    const gap: Gap = { kind: 'unread', reason: reason.replaceAll('\0', '') }
    // Every file after the end of the budget has the same gap.
    if (this.found.gaps.at(-1)?.reason !== gap.reason) this.found.gaps.push(gap)
  }
}

/** Links cost an image nothing, but every place of a package is a row that pages have to read. */
function inFewPlaces(packages: readonly PackageInImage[]): PackageInImage[] {
  const counts = new Map<string, number>()
  return packages.filter(({ format, package: name, version, meta, digest, isUnpublished }) => {
    const key = [format, name, version, meta, digest, isUnpublished].join('\0')
    const count = (counts.get(key) ?? 0) + 1
    counts.set(key, count)
    return count <= MOST_PLACES
  })
}

/** undefined: the signal came first. The work goes on. */
function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T | undefined> {
  if (!signal) return work
  return new Promise((resolve, reject) => {
    const giveUp = (): void => resolve(undefined)
    signal.addEventListener('abort', giveUp, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp))
  })
}
