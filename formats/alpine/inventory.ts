/**
 * Lists another apk repository by its indexes. The protocol tells neither folders nor architectures. The address is therefore a line of
 * /etc/apk/repositories, or the option `folders` names those below it. The option `architectures` replaces Alpine's own.
 */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { encodePath } from '../../protocol/http/path.js'
import { entriesOfList } from '../../protocol/registry/kinds/list-entries.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isGzip } from '../archive/gzip-members.js'
import { optionList, withFileTimes } from '../text/inventory.js'
import { fieldOf } from './entry.js'
import { archiveBytes, signedIndex } from './index-archive.js'
import { ARCHITECTURES, INDEX, NOARCH } from './name.js'
import { offers } from './upstream.js'

export const inventory: Inventory = {
  async repositories(registry) {
    const { url, isNamed } = registry
    const [folder = ''] = foldersOf(registry)
    for (const path of indexesOf(registry, folder).slice(0, isNamed ? undefined : 1)) {
      const index = await registry.document(`./${encodePath(path)}`)
      if (index && isGzip(index.body))
        return [
          {
            url,
            losses: ["Indexes of other architectures than Alpine's are read only with the option architectures=A,B"],
          },
        ]
    }
    return isNamed
      ? [{ url, refusal: 'The address has no index; name the folders below it with the option folders=A/B,C/D' }]
      : undefined
  },
  async *files(registry) {
    for (const folder of foldersOf(registry)) yield* withFileTimes(registry, filesIn(registry, folder))
  },
}

function foldersOf(registry: OtherRegistry): string[] {
  const named = optionList(registry, 'folders')
  return named.length === 0 ? [''] : named.map((folder) => `${folder.replace(/^\/|\/$/g, '')}/`)
}

function indexesOf(registry: OtherRegistry, folder: string): string[] {
  const named = optionList(registry, 'architectures')
  return (named.length === 0 ? [...ARCHITECTURES, NOARCH] : named).map((one) => `${folder}${one}/${INDEX}`)
}

async function* filesIn(registry: OtherRegistry, folder: string): AsyncGenerator<InventoryFile, void, undefined> {
  // The packages in noarch/ are in every index.
  const seen = new Set<string>()
  let hasIndex = false
  for (const list of indexesOf(registry, folder)) {
    const index = await registry.document(`./${encodePath(list)}`)
    if (!index) continue
    hasIndex = true
    await signedIndex(index.body)
    for await (const stanzas of entriesOfList(list, archiveBytes(index.body), offers.entries))
      for (const stanza of stanzas) {
        if (pace.isDue) await pace.rest()
        const path = offers.read(stanza, list)?.files[0]?.path
        if (path === undefined) throw new RegistryError('upstream', `An entry of the source's ${list} names no package`)
        if (seen.has(path)) continue
        seen.add(path)
        yield {
          path,
          location: new URL(`./${encodePath(path)}`, registry.url).href,
          size: Number(fieldOf(stanza, 'S')) || undefined,
        }
      }
  }
  if (!hasIndex)
    throw new RegistryError('upstream', `The source has no ${INDEX} below ${registry.url.pathname}${folder}`)
}
