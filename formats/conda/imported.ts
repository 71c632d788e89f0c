/**
 * Imports from other registries, and from any channel by its indexes. A package stays in the subdir in which the source has it. A source
 * names it as `SUBDIR/FILE`.
 */

import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest, sendText } from '../../protocol/format/imported-file.js'
import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { encodePath } from '../../protocol/http/path.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { folders } from './imported-folder.js'
import { platforms, withChannelRecords } from './imported-indexes.js'
import { fileOf, indexReader, readBuild } from './index-reader.js'
import { parseEnding, SUBDIRS } from './name.js'
import { entryOf, withSourceRecord } from './source-records.js'

const GENERATED = /\.(?:json(?:\.\w{2,3})?|msgpack\.zst|jlap|html)$/

export const imports: ImportSupport = {
  place: ({ path }) => (GENERATED.test(path) ? undefined : {}),
  requests(file) {
    const parsed = parseEnding(file.item.path)
    return parsed && onlyRequest(sendWhole('PUT', `/${encodePath(parsed.path)}`, file))
  },
  followEntry: (meta, { path }, entry) => withSourceRecord(meta, path, entry),
  inventoryFolder: ({ path }) => (parseEnding(path) ? path.split('/').slice(0, -2).concat('').join('/') : undefined),
  remove: ({ path }) => sendText('DELETE', `/${encodePath(path)}`),
  products: {
    generated: GENERATED,
    packages: /\.(?:conda|tar\.bz2)$/,
    change: 'The channels in its folders become one channel, which answers at all their addresses',
    withIndexes: withChannelRecords,
    artifactory: { derivedProperties: ['conda'] },
    // The name of a package begins with its channel.
    gitea: { item: ({ name, file }) => ({ path: name.slice(0, name.lastIndexOf('/') + 1) + file }), platforms },
  },
  folders,
}

export const inventory: Inventory = {
  async repositories(registry) {
    for (const subdir of registry.isNamed ? SUBDIRS : ['noarch'])
      if (await hasIndex(registry, subdir)) return [{ url: registry.url }]
    return undefined
  },
  async *files(registry) {
    let isFound = false
    for (const subdir of SUBDIRS) {
      if (!(await hasIndex(registry, subdir))) continue
      isFound = true
      yield* filesIn(registry, subdir)
    }
    if (!isFound) throw new RegistryError('upstream', 'The source has no repodata.json for any platform')
  },
}

/** Some servers answer every path with a web page. */
async function hasIndex(registry: OtherRegistry, subdir: string): Promise<boolean> {
  const head = await registry.document(`${subdir}/repodata.json`, { method: 'HEAD', isProbe: true })
  return head !== undefined && !head.headers.get('content-type')?.includes('html')
}

async function* filesIn(registry: OtherRegistry, subdir: string): AsyncGenerator<InventoryFile, void, undefined> {
  let folder = new URL(`${subdir}/`, registry.url)
  const index = indexReader.entries(registry.stream(`${subdir}/repodata.json`), (url) => {
    if (url !== '' && URL.canParse(url, folder.href)) folder = new URL(url.replace(/\/?$/, '/'), folder)
  })
  for await (const entries of index)
    for (const entry of entries) {
      const [path, build] = [`${subdir}/${fileOf(entry)}`, readBuild(entry)]
      if (!build) yield { path, refusal: 'The name of the file is not that of the package in its entry' }
      else if (build.isV3) yield { path, refusal: 'The source lists it below `v3`, which only mirrors have here' }
      else {
        const { file, record, promised, publishedAt } = build
        const size = typeof record.size === 'number' ? record.size : undefined
        yield {
          path,
          location: new URL(file, folder).href,
          size,
          digests: promised,
          entry: entryOf(build),
          publishedAt: publishedAt || undefined,
        }
      }
    }
}
