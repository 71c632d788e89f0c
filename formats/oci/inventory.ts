/**
 * Lists another OCI registry: the images of its catalogue, their tags, the manifests in their indexes, and their referrers. The signatures
 * of cosign are tags like others. An address with a path means the images whose names begin with it.
 */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { eachOf, fieldsOf, pagesFrom } from '../text/inventory.js'
import { stringsIn } from '../text/json.js'
import { type ImageAtSource, imageFiles, MANIFEST_REQUEST } from './image-inventory.js'

/** Some registries refuse larger pages. */
const CATALOGUE = '/v2/_catalog?n=100'
const UNTAGGED = 'The protocol does not list manifests that no tag, index or subject leads to; they stay behind'
const NO_DATES = 'The protocol does not tell when an image was pushed; it gets the date on which it was built'

export const inventory: Inventory = {
  async repositories(registry) {
    const prefix = prefixOf(registry)
    const { repositories } = await fieldsOf(
      await registry.document(prefix === '' ? CATALOGUE : `${CATALOGUE}&last=${prefix}`),
    )
    if (!Array.isArray(repositories)) return undefined
    // One host may serve images and, below a path, something else.
    const isMeant = prefix === '' || registry.isNamed || stringsIn(repositories).some((name) => name.startsWith(prefix))
    if (!isMeant) return undefined
    return [{ url: registry.url, name: prefix.slice(0, -1) || undefined, losses: [UNTAGGED, NO_DATES] }]
  },
  files: (registry) =>
    eachOf(registry, imagesOf(registry), async (image) => {
      const files: InventoryFile[] = []
      for await (const file of imageFiles(registry, image)) files.push(file)
      return files
    }),
  request: ({ path }) => ({
    subject: path.replace(/\/(?:blobs|manifests)\/[^/]+$/, ''),
    ...(/\/manifests\/[^/]+$/.test(path) ? MANIFEST_REQUEST : {}),
  }),
}

async function* imagesOf(registry: OtherRegistry): AsyncGenerator<ImageAtSource, void, undefined> {
  const prefix = prefixOf(registry)
  let isListed = false
  for await (const page of pagesFrom(registry, CATALOGUE)) {
    const { repositories } = await fieldsOf(page)
    isListed = Array.isArray(repositories)
    if (!isListed) break
    for (const name of stringsIn(repositories))
      if (name.startsWith(prefix)) yield { name, as: name.slice(prefix.length) }
  }
  if (!isListed) throw new RegistryError('upstream', 'The source sent something else than a catalogue of images')
}

/** Empty, or with a slash at the end. */
function prefixOf({ url }: OtherRegistry): string {
  return url.pathname.replace(/^\/(?:v2\/)?/, '')
}
