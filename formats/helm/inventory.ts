/** Lists another chart repository, such as ChartMuseum, by its index.yaml. The index does not name provenance files, so each is asked for. */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { eachOf, requireDocument, withFileTimes } from '../text/inventory.js'
import { stringIn } from '../text/json.js'
import { linkFrom } from '../text/link.js'
import { isoTime } from '../text/time.js'
import { isYamlObject } from '../text/yaml.js'
import { chartsIn, versionsIn } from './index-parts.js'
import { INDEX } from './index-set.js'
import { archivePath, PROVENANCE_SUFFIX } from './name.js'
import { withSuffix } from './upstream.js'

export const inventory: Inventory = {
  async repositories(registry) {
    const index = await registry.document(INDEX)
    return index && /^entries:|"entries"\s*:/m.test(index.body.toString('latin1')) ? [{ url: registry.url }] : undefined
  },
  async *files(registry) {
    const { body } = await requireDocument(registry, INDEX)
    yield* eachOf(registry, withFileTimes(registry, archivesIn(body, registry.url)), async (archive) => [
      archive,
      ...(await provenanceOf(registry, archive)),
    ])
  },
}

async function* archivesIn(index: Uint8Array, base: URL): AsyncGenerator<InventoryFile, void, undefined> {
  for await (const [name, part] of chartsIn(index))
    for await (const entry of versionsIn(part)) {
      if (!isYamlObject(entry) || entry.removed === 'true') continue
      const path = archivePath({ name, version: stringIn(entry.version) })
      const location = linkFrom(base, Array.isArray(entry.urls) ? entry.urls[0] : undefined)?.href
      const digests = { sha256: stringIn(entry.digest).replace(/^sha256:/, '') }
      yield location === undefined
        ? { path, refusal: 'The index has no http or https address for the chart' }
        : { path, location, digests, publishedAt: isoTime(entry.created) }
    }
}

async function provenanceOf(registry: OtherRegistry, archive: InventoryFile): Promise<InventoryFile[]> {
  const { path, publishedAt } = archive
  if (archive.location === undefined) return []
  const location = withSuffix(archive.location)
  // Buckets answer 403 for what they do not have.
  const found = await registry.document(location).catch((error) => {
    if (!(error instanceof RegistryError && error.kind === 'forbidden')) throw error
  })
  if (!found?.body.includes('-----BEGIN PGP SIGNED MESSAGE-----')) return []
  const { body } = found
  return [
    { path: path + PROVENANCE_SUFFIX, location, size: body.length, digests: { sha256: sha256(body) }, publishedAt },
  ]
}
