/**
 * Lists the assets of a Nexus repository. Pages can be read only one after another, and have 10 entries in older versions, so the number of
 * pages decides how long a round takes.
 */

import { z } from 'zod'
import { urlPath } from '../../../../formats/text/inventory.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { SourceItem } from '../../source.js'
import type { SourceHttp } from '../../source-http.js'
import { ask, askIfOffered, maybe, text } from '../product/api.js'
import { type NexusRepository, REST } from './repositories.js'

const asset = z.object({
  path: z.string(),
  checksum: maybe(z.record(z.string(), z.string().catch(''))),
  fileSize: maybe(z.number()),
  blobCreated: text,
  lastModified: text,
  uploader: text,
})
const PAGES = {
  assets: z.object({ items: z.array(asset), continuationToken: text }),
  components: z.object({
    items: z.array(z.object({ assets: z.array(asset) })).transform((all) => all.flatMap(({ assets }) => assets)),
    continuationToken: text,
  }),
}

type NexusAssetPage = z.output<typeof PAGES.assets>

/** `root`: the address of the repository's files. */
export async function* assetsOf(
  http: SourceHttp,
  repository: string,
  root: string,
  settings: NexusRepository | undefined,
): AsyncIterable<SourceItem> {
  const query = new URLSearchParams({ repository })
  // A Maven component has many assets, so components take far fewer pages. Only the strict layout puts every artifact into one.
  const isStrict = settings?.maven?.layoutPolicy?.toUpperCase() === 'STRICT'
  const first = isStrict ? await askIfOffered(http, `${REST}components?${query}`, PAGES.components) : undefined
  const list = first ? 'components' : 'assets'
  const read = () => ask<NexusAssetPage>(http, `${REST}${list}?${query}`, PAGES[list])
  for (let page = first ?? (await read()); ; page = await read()) {
    const { items, continuationToken } = page
    for (const one of items) yield itemOf(one, root)
    if (!continuationToken) return
    if (continuationToken === query.get('continuationToken'))
      throw new RegistryError('upstream', `The pages of the ${list} of ${repository} do not end`)
    query.set('continuationToken', continuationToken)
  }
}

function itemOf(one: z.output<typeof asset>, root: string): SourceItem {
  const { checksum, fileSize, blobCreated, lastModified, uploader } = one
  const path = one.path.replace(/^\//, '')
  return {
    path,
    location: root + urlPath(path),
    // Nexus writes 0 for a size that it does not know.
    size: fileSize || undefined,
    digests: checksum,
    revision: lastModified,
    publishedAt: blobCreated ?? lastModified,
    properties: uploader ? { uploader } : undefined,
  }
}
