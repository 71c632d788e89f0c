/**
 * Hugging Face's models and data sets in Artifactory. Each upload is a folder `KIND/OWNER/NAME/REVISION/TIME/` with a description in it, and
 * clients get the newest one of a revision. That one becomes a branch here.
 */

import type { StoredProductFile } from '../../protocol/format/imported-products.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { urlPath } from '../text/inventory.js'
import { modelFile } from './imported-item.js'

const UPLOAD = /^(?:models\/|(?=datasets\/))((?:[^/]+\/){1,3}?)([^/]+)\/(\d{4}-\d\d-\d\dT[^/]+|\d{10,13})\/(.+)$/
const GENERATED = /^\.jfrog\/|\/\.(?:jfrog|latest)_huggingface_\w{1,20}\.json$/

/** `list`: the repository's files whose names match a glob. `endpoint`: the address that clients have in HF_ENDPOINT. */
export async function* modelItems(
  list: (names: string) => AsyncIterable<StoredProductFile>,
  endpoint: string,
): AsyncIterable<InventoryFile> {
  const newest = new Map<string, string>()
  for await (const { path } of list('.jfrog_huggingface_*')) {
    const [, model = '', revision = '', time = ''] = UPLOAD.exec(path) ?? []
    if (time > (newest.get(model + revision) ?? '')) newest.set(model + revision, time)
  }
  for await (const { path, size, digests, created } of list('*')) {
    if (GENERATED.test(path)) continue
    const [, model = '', revision = '', time = '', file = ''] = UPLOAD.exec(path) ?? []
    const served = newest.get(model + revision)
    if (served === undefined || time > served)
      yield { path, refusal: 'It belongs to no complete upload of a model or data set' }
    else if (time === served) {
      const item = modelFile(model.slice(0, -1), revision, file)
      yield { ...item, location: endpoint + urlPath(item.path), size, digests, publishedAt: created }
    }
  }
}
