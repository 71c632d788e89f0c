/** Lists another RPM repository by its primary list, together with the groups, modules and errata that people have written for it. */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { encodePath } from '../../protocol/http/path.js'
import { entriesIn } from '../../protocol/registry/kinds/list-entries.js'
import { easiestForm } from '../../protocol/registry/kinds/unpack-list.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listText, requireDocument } from '../text/inventory.js'
import { readOffer } from './offer.js'
import { type NamedFile, namedFiles } from './upstream.js'

const REPOMD = 'repodata/repomd.xml'
/** Names of files by their types in repomd.xml. */
const WRITTEN = new Map([
  ['group', 'comps.xml'],
  ['modules', 'modules.yaml'],
  ['updateinfo', 'updateinfo.xml'],
])

export const inventory: Inventory = {
  async repositories(registry) {
    const repomd = await registry.document(REPOMD)
    return repomd?.body.includes('<repomd') ? [{ url: registry.url }] : undefined
  },
  async *files(registry) {
    const named = namedFiles((await requireDocument(registry, REPOMD)).body)
    const primary = easiestForm(named.flatMap(({ type, href }) => (type === 'primary' ? [{ path: href }] : [])))
    if (!primary) throw new RegistryError('upstream', 'The source has no primary list that Cairn can unpack')
    for await (const entries of entriesIn(listText(registry, primary.path), { begin: '<package ', end: '</package>' }))
      for (const entry of entries) yield packageIn(registry, entry)
    for (const file of named) yield* writtenFile(registry, file)
  },
}

function packageIn({ url }: OtherRegistry, entry: Buffer): InventoryFile {
  const offer = readOffer(entry)
  const path = offer?.files[0]?.path
  if (!offer || path === undefined)
    throw new RegistryError('upstream', "An entry of the source's list names no package")
  const text = entry.toString('utf8')
  const [, base] = /<location[^<>]*\sxml:base="(https?:[^"]*?)\/?"/.exec(text) ?? []
  const [, type = '', sum] = /<checksum[^<>]*\stype="(\w+)"[^<>]{0,200}>\s*([0-9a-f]+)/.exec(text) ?? []
  return {
    path: path.replace(/^(?:\.\.?\/)+/, ''),
    location: new URL(`./${encodePath(path)}`, base === undefined ? url : `${base}/`).href,
    size: Number(/<size[^<>]*\spackage="(\d+)"/.exec(text)?.[1]) || undefined,
    digests: { [type === 'sha' ? 'sha1' : type]: sum },
    publishedAt: offer.publishedAt || undefined,
  }
}

function writtenFile({ url }: OtherRegistry, { type, href, packed }: NamedFile): InventoryFile[] {
  const name = WRITTEN.get(type)
  if (name === undefined) return []
  const [packing = ''] = /\.(?:gz|xz|zst|bz2)$/.exec(href) ?? []
  const path = `repodata/${name}${packing}`
  const digests = { [packed.hash ?? 'sha256']: packed.digest }
  return [{ path, location: new URL(href, url).href, size: packed.size, digests }]
}
