/** What an image contains: its operating system and the packages in its layers, or the images of an index. Nothing is fetched for it. */

import { type CatalogueView, ignoreRefusal } from '../../protocol/catalogue/view.js'
import { RegistryError } from '../../protocol/errors.js'
import type { ImageParts, ImageSupport } from '../../protocol/format/images.js'
import { packageUrl } from '../../protocol/format/purl.js'
import type { Format } from '../../protocol/format.js'
import type { VersionRecord } from '../../protocol/records.js'
import type { Repository } from '../../protocol/repository.js'
import { byBytes } from '../../protocol/runtime/byte-order.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import type { LayerStore } from '../who-uses/layer-store.js'
import { type LayerContents, packagesIn } from '../who-uses/layers.js'
import type { BillComponent } from './bill.js'
import { identityOf } from './identity.js'

export interface ImageContentsParts {
  view: CatalogueView
  format: Format
  images: ImageSupport
  layers: Pick<LayerStore, 'contentsOf'>
  ecosystems: readonly Format[]
  /** Gets a sentence for everything that could not be read. */
  gaps: string[]
  signal: AbortSignal
}

/** Indexes may list each other many times over. */
const MOST_IMAGES = 100
/** For all layers of all images of an index together. */
const MOST_FINDINGS = 500_000
const AT_ONCE = 2

export class ImageContents {
  readonly #parts: ImageContentsParts
  readonly #held: Repository
  #images = 0
  #findings = 0

  constructor(parts: ImageContentsParts) {
    this.#parts = parts
    this.#held = parts.view.repository.held()
  }

  async of(image: VersionRecord): Promise<BillComponent[]> {
    const parts = await this.#orGap(`The manifest ${image.version}`, this.#parts.images.partsOf(this.#held, image))
    if (!parts) return []
    const components = await this.#installed(parts.layers)
    for (const part of parts.images) components.push(await this.#part(image.package, part))
    return components
  }

  async #part(name: string, { version, platform }: ImageParts['images'][number]): Promise<BillComponent> {
    const { view, format, gaps } = this.#parts
    const component = { ...containerOf(format, name, version, platform), description: platform }
    if (++this.#images > MOST_IMAGES) {
      gaps.push(`Only ${MOST_IMAGES} images of an index are read`)
      return component
    }
    const record = await this.#held.version(name, version).catch(ignoreRefusal)
    if (record?.files.every(({ path }) => view.mayLook(path))) return { ...component, parts: await this.of(record) }
    gaps.push(`The image ${version}${platform === undefined ? '' : ` for ${platform}`} is not here`)
    return component
  }

  async #installed(named: ImageParts['layers']): Promise<BillComponent[]> {
    const { gaps, ecosystems } = this.#parts
    const layers = await this.#layers(named)
    const system = layers.findLast((layer) => layer.system)?.system
    const found = packagesIn(layers)
    for (const gap of found.gaps) gaps.push(gap)
    const components = new Map<string, BillComponent>()
    for (const one of found.packages) {
      const identity = identityOf(
        ecosystems.find(({ name }) => name === one.format) ?? { name: one.format },
        one,
        system,
      )
      const key = identity.purl ?? `${one.format} ${one.package} ${one.version}`
      const { licences, supplier } = one
      if (!components.has(key)) components.set(key, { kind: 'library', ...identity, licences, supplier, places: [] })
      components.get(key)?.places?.push(`/${one.place}`)
    }
    const packages = [...components].sort(([a], [b]) => byBytes(a, b)).map(([, component]) => component)
    if (!system) return packages
    return [
      { kind: 'operating-system', name: system.id, version: system.version, description: system.title },
      ...packages,
    ]
  }

  /** Reads some at a time, and takes their results in order, so that the gaps have the same order every time. */
  async #layers(named: ImageParts['layers']): Promise<LayerContents[]> {
    const { gaps, signal } = this.#parts
    const queue = new ParallelQueue(AT_ONCE)
    const read = async (path: string) => {
      signal.throwIfAborted()
      if (this.#findings > MOST_FINDINGS) throw new RegistryError('too_large', 'The image names too many packages')
      const layer = await this.#layer(path)
      this.#findings += layer.files.reduce((sum, { packages }) => sum + 1 + packages.length, 1 + layer.deleted.length)
      return layer
    }
    const readings = named.map(({ digest, path }) => ({ digest, reading: queue.run(() => read(path)) }))
    await Promise.allSettled(readings.map(({ reading }) => reading))
    const layers: LayerContents[] = []
    for (const { digest, reading } of readings) {
      const layer = await this.#orGap(`The layer ${digest}`, reading)
      if (layer) layers.push(layer)
      if (layer?.problem !== undefined) gaps.push(`The layer ${digest} was not read to its end: ${layer.problem}`)
    }
    return layers
  }

  /** A manifest can name any digest, so the store is asked only about a layer that this repository has and shows. */
  async #layer(path: string): Promise<LayerContents> {
    const { view, layers } = this.#parts
    const file = view.mayLook(path) ? await this.#held.file(path).catch(ignoreRefusal) : undefined
    if (!file) throw new RegistryError('missing', 'It is not here')
    return layers.contentsOf(file.digest, () => this.#held.open(file))
  }

  async #orGap<T>(what: string, reading: Promise<T>): Promise<T | undefined> {
    try {
      return await reading
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind === 'throttled') throw error
      this.#parts.gaps.push(`${what} was not read: ${error.message}`)
      return undefined
    }
  }
}

/** `digest`: with its algorithm. `platform`: `os/architecture`, perhaps with a variant. */
export function containerOf(format: Format, name: string, digest: string, platform: string | undefined): BillComponent {
  const [algorithm = '', value = ''] = digest.split(':')
  const purl = packageUrl(format, { package: name, version: digest }, { qualifiers: { arch: platform?.split('/')[1] } })
  return { kind: 'container', name, version: digest, purl, hashes: { [algorithm]: value } }
}
