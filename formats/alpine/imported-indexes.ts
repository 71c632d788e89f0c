/** Finds the folders and architectures of the packages in Gitea, by reading the indexes of the usual ones. */
import type { GiteaPlatforms } from '../../protocol/format/imported-products.js'
import type { OtherRegistry } from '../../protocol/format/inventory.js'
import { entriesOfList } from '../../protocol/registry/kinds/list-entries.js'
import { optionList, urlPath } from '../text/inventory.js'
import { fieldOf } from './entry.js'
import { archiveBytes } from './index-archive.js'
import { ARCHITECTURES, INDEX, NOARCH } from './name.js'
import { offers } from './upstream.js'

const BRANCHES = ['edge', 'latest-stable', 'stable', ...Array.from({ length: 10 }, (_, i) => `v3.${25 - i}`)]
const USUAL_FOLDERS = ['main', 'community', 'testing'].flatMap((one) => BRANCHES.map((branch) => `${branch}/${one}`))

export const platforms: GiteaPlatforms = {
  keyOf: ({ path, size }) => `${path} ${size}`,
  async *listed(registry) {
    for (const folder of new Set([...optionList(registry, 'folders'), ...USUAL_FOLDERS])) {
      // The index of each architecture repeats the packages of noarch.
      const checksums = new Set<string | undefined>()
      for (const architecture of new Set([NOARCH, ...ARCHITECTURES, ...optionList(registry, 'architectures')]))
        for await (const stanza of stanzasAt(registry, `${folder}/${architecture}/${INDEX}`)) {
          const [checksum, name, version, size] = ['C', 'P', 'V', 'S'].map((field) => fieldOf(stanza, field))
          const file = `${name}-${version}.apk`
          if (!checksums.has(checksum)) yield { key: `${file} ${size}`, path: `${folder}/${architecture}/${file}` }
          checksums.add(checksum)
        }
    }
  },
  refusal:
    'Gitea does not tell where it lies; the options folders=BRANCH/REPOSITORY,… and architectures=A,B name further places to look',
}

async function* stanzasAt(registry: OtherRegistry, path: string): AsyncIterable<Buffer> {
  const index = await registry.document(`./${urlPath(path)}`)
  if (index) for await (const stanzas of entriesOfList(path, archiveBytes(index.body), offers.entries)) yield* stanzas
}
