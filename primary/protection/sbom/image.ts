/**
 * Lists the contents of an image: its operating system and the packages in its layers, or the images of an index. Nothing is fetched from
 * upstreams.
 */

import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import type { ImageParts, ImageSupport } from '../../../protocol/format/images.js'
import { packageUrl } from '../../../protocol/format/purl.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { imageBudget, TEXT } from '../inventory/image-budget.js'
import { inventoryOf } from '../inventory/image-inventory.js'
import type { BlobRole, LayerContents } from '../inventory/layers.js'
import { MOST_IMAGES } from '../inventory/version-inventory.js'
import { componentsOf, orGap, type SbomSource } from './found.js'
import type { SbomComponent } from './sbom.js'

interface ImageContentsParts extends SbomSource {
  images: ImageSupport
  /** Gets a sentence for everything that could not be read. */
  gaps: string[]
}

/** Layers with more characters of names and paths than this make a large SBOM. That is about 5,000 packages. */
const LARGE = 1_500_000

export class ImageContents {
  readonly #parts: ImageContentsParts
  readonly #held: Repository
  /** All images of an index share one budget. */
  readonly #budget = imageBudget()
  #images = 0
  #characters = 0

  constructor(parts: ImageContentsParts) {
    this.#parts = parts
    this.#held = parts.view.repository.held()
  }

  async of(image: VersionRecord): Promise<SbomComponent[]> {
    const parts = await orGap(
      this.#parts.gaps,
      `The manifest ${image.version}`,
      this.#parts.images.partsOf(this.#held, image),
    )
    if (!parts) return []
    const components = await this.#installed(parts.layers)
    for (const part of parts.images) {
      if (++this.#images > MOST_IMAGES) {
        this.#parts.gaps.push(`Only ${MOST_IMAGES} images of an index are read`)
        break
      }
      components.push(await this.#part(image.package, part))
    }
    return components
  }

  async #part(name: string, { version, platform }: ImageParts['images'][number]): Promise<SbomComponent> {
    const { view, format, gaps } = this.#parts
    const component = { ...containerOf(format, name, version, platform), description: platform }
    const record = await this.#held.version(name, version).catch(ignoreRefusal)
    if (record?.files.every(({ path }) => view.maySeeMetadata(path)))
      return { ...component, parts: await this.of(record) }
    gaps.push(`The image ${version}${platform === undefined ? '' : ` for ${platform}`} is not here`)
    return component
  }

  async #installed(named: ImageParts['layers']): Promise<SbomComponent[]> {
    const { gaps } = this.#parts
    const layers = new Map(named.map((layer) => [layer.digest, layer]))
    const layerOf = (digest: string, links?: BlobRole['links']) => {
      const { path = '', name } = layers.get(digest) ?? {}
      return orGap(gaps, `The layer ${digest}`, this.#layerInTurn(path, { name, links }))
    }
    const { system, ...found } = await inventoryOf(
      named.map(({ digest }) => digest),
      layerOf,
      this.#budget,
    )
    for (const gap of found.gaps) gaps.push(gap)
    const packages = await componentsOf(this.#parts, found.packages, { root: '/', system })
    if (!system) return packages
    return [
      { kind: 'operating-system', name: system.id, version: system.version, description: system.title },
      ...packages,
    ]
  }

  /** The layer that makes the SBOM large is dropped and loaded again, so that a request uses little memory while it waits for its turn. */
  async #layerInTurn(path: string, role: BlobRole): Promise<LayerContents> {
    if (this.#characters > LARGE) return this.#layer(path, role)
    const small = await this.#layer(path, role).then((layer) => {
      this.#characters += layer.costs?.[TEXT] ?? 0
      return this.#characters > LARGE ? undefined : layer
    })
    if (small) return small
    await this.#parts.turn.wait()
    return this.#layer(path, role)
  }

  /** A manifest can name any digest, so the store is asked only about a layer that this repository has and shows. */
  async #layer(path: string, role: BlobRole): Promise<LayerContents> {
    const { view, inventory, signal } = this.#parts
    signal.throwIfAborted()
    const file = view.maySeeMetadata(path) ? await this.#held.file(path).catch(ignoreRefusal) : undefined
    if (!file) throw new RegistryError('missing', 'It is not here')
    return inventory.layers.contentsOf(file.digest, () => this.#held.open(file), role)
  }
}

/** `digest`: with its algorithm. `platform`: `os/architecture`, perhaps with a variant. */
export function containerOf(format: Format, name: string, digest: string, platform: string | undefined): SbomComponent {
  const [algorithm = '', value = ''] = digest.split(':')
  const purl = packageUrl(format, { package: name, version: digest }, { qualifiers: { arch: platform?.split('/')[1] } })
  return { kind: 'container', name, version: digest, purl, hashes: { [algorithm]: value } }
}
