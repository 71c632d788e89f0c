/** Lists another Composer repository, such as one of Satis or Gitea: by its list of names, or by the documents that have all packages. */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { fieldsIn } from '../text/facts.js'
import { eachPackage, fieldsOf, requireDocument, withoutIndex } from '../text/inventory.js'
import { isObject, type JsonObject, stringIn, stringsIn } from '../text/json.js'
import { isoTime } from '../text/time.js'
import { type ComposerOffers, offersIn, readOffers } from './composer-metadata.reader.js'
import { distOf } from './entry.js'
import { listedPackages } from './listed-packages.js'
import { isCommit } from './path.js'
import { mirrorsIn, requestFor, serviceAddress } from './upstream.js'
import type { ArchiveMirror } from './upstream-addresses.js'
import { ROOT, templateIn } from './upstream-index.js'

const NO_NAMES = 'The source does not list the names of its packages'

export const inventory: Inventory = {
  async repositories(registry) {
    const root = await fieldsOf(await registry.document(ROOT))
    const losses = ['A Composer repository lists only the newest build of each branch']
    return root['metadata-url'] || root.packages || root.includes ? [{ url: registry.url, losses }] : undefined
  },
  async *files(registry) {
    const root = await fieldsOf(await requireDocument(registry, ROOT))
    const template = templateIn(root, registry.url.href)
    const mirrors = mirrorsIn(root, registry.url.href)
    // Satis may name its packages only by patterns, but it also writes the files of Composer 1.
    const hasNames = root['available-packages'] !== undefined || root.list !== undefined || !root.includes
    if (root['providers-url'] && !template) throw new RegistryError('upstream', NO_NAMES)
    if (template && hasNames)
      return yield* eachPackage(registry, await namesOf(registry, root), (name) =>
        packageAt(registry, template, name, mirrors),
      )
    yield* packagesIn(registry, root, mirrors)
    for (const include of keysOf(root.includes))
      yield* packagesIn(registry, await fieldsOf(await requireDocument(registry, include)), mirrors)
  },
}

async function namesOf(registry: OtherRegistry, root: JsonObject): Promise<string[]> {
  const list = serviceAddress(root.list)
  const names =
    root['available-packages'] ?? (list && (await fieldsOf(await requireDocument(registry, list))).packageNames)
  if (!Array.isArray(names)) throw new RegistryError('upstream', NO_NAMES)
  return stringsIn(names).map((name) => name.toLowerCase())
}

async function packageAt(
  registry: OtherRegistry,
  template: URL,
  name: string,
  mirrors: ArchiveMirror[],
): Promise<InventoryFile[]> {
  const files = new Map<string, InventoryFile>()
  let hasDocument = false
  for (const document of [name, `${name}~dev`]) {
    const found = await registry.document(requestFor(template, document).path)
    if (!found) continue
    hasDocument = true
    const offers = await readOffers(found.body, { name, url: found.url.href, mirrors }, { client: 'imports' })
    for await (const file of filesOf(name, offers)) files.set(file.path, file)
  }
  return hasDocument ? [...files.values()] : [withoutIndex(name)]
}

async function* packagesIn(
  { url }: OtherRegistry,
  document: JsonObject,
  mirrors: ArchiveMirror[],
): AsyncGenerator<InventoryFile, void, undefined> {
  for (const [name, entries] of listedPackages(document))
    yield* filesOf(name, offersIn({ packages: { [name]: entries } }, { name, url: url.href, mirrors }))
}

async function* filesOf(
  name: string,
  { versions, urls }: ComposerOffers,
): AsyncGenerator<InventoryFile, void, undefined> {
  for (const { version, meta, publishedAt, files } of versions) {
    if (pace.isDue) await pace.rest()
    const [entry, [file]] = [fieldsIn(meta), files]
    const { type, reference = '' } = distOf(entry) ?? {}
    if (!file || type !== 'zip' || !urls.has(file.path))
      yield { path: `${name}/${version}`, refusal: 'The source has no zip archive of it' }
    else
      yield {
        path: file.path,
        location: urls.get(file.path),
        digests: file.promised,
        fields: { version: stringIn(entry.version), ...(isCommit(reference) && { reference }) },
        publishedAt: publishedAt || isoTime(entry.time),
      }
  }
}

function keysOf(value: unknown): string[] {
  return isObject(value) ? Object.keys(value) : []
}
