/** Compares an index over a whole repository by the files that it lists. The format's inventory reads it on both sides. */

import type { InventoryFile } from '../../../protocol/format/inventory.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Fingerprints } from '../../../protocol/runtime/fingerprints.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { fileNameOf } from '../placed-item.js'
import type { RepositoryPair } from './pair.js'
import { askEveryone } from './question.js'
import type { VerifyRun } from './run.js'
import { readWith, type Side } from './sides.js'

const JOINED = "Cairn joins the source's channels, so these files are listed at the addresses of the other channels too"

export async function compareIndexSet(run: VerifyRun, pair: RepositoryPair, folder: string): Promise<void> {
  const { findings } = run
  const { bases, inventory } = pair
  if (!bases || !inventory || !pair.once.add(`set ${folder}`)) return
  const place = { ...pair.place, path: folder.slice(0, -1) || ':index' }
  // Where indexes have sections, the folders of a source become one repository. Files that only Cairn has are found by their paths.
  const isJoined = pair.format.upstream?.listing?.sections !== undefined && pair.setFolders.size > 1
  /** Without `visit`, only the beginning is read. The value says whether the index lists anything. */
  const read = (side: Side, which: 'source' | 'cairn', visit?: (file: InventoryFile) => unknown) =>
    readWith(side, new URL(`./${folder}`, bases[which]), pair.planned.from, async (registry) => {
      let hasFiles = false
      for await (const file of inventory.files(registry)) {
        hasFiles = true
        if (!visit) break
        await visit(file)
        if (pace.isDue) await pace.rest()
      }
      return hasFiles
    })
  const readWhole = async (...what: Parameters<typeof read>) => {
    const { status } = await read(...what)
    if (status >= 300) throw new RegistryError('upstream', `A part of the index is answered with ${status}`)
  }
  const report = (who: string, { path, fields = {}, digests }: InventoryFile) => {
    const details = [...Object.values(fields), digests?.sha256].filter(Boolean).join(', ')
    const message = `Only ${who} lists ${fileNameOf(path)}${details && ` (${details})`}`
    return findings.difference('index', { ...place, otherPaths: [path, fileNameOf(path)] }, message)
  }
  await findings.attempt(place, async () => {
    await askEveryone<boolean>(run, {
      pair,
      place,
      noun: 'the index',
      ask: (side, which) => read(side, which),
      isHarmless: async (_, hasFiles) => hasFiles === false,
      async compare(_, __, { source, cairn }, isCompared) {
        if (isCompared) return
        const [own, old] = [new Fingerprints(), new Fingerprints()]
        await readWhole(cairn, 'cairn', (file) => keysOf(file).map((key) => own.add(key)))
        await readWhole(source, 'source', (file) => {
          const [key] = keysOf(file)
          return old.add(key) && !own.has(key) && report('the source', file)
        })
        await readWhole(cairn, 'cairn', (file) => {
          const [key, byName] = keysOf(file)
          if (old.has(byName) || !old.add(key)) return
          return isJoined ? findings.note(JOINED, fileNameOf(file.path)) : report('Cairn', file)
        })
        findings.counts.indexes++
      },
    })
  })
}

/** Registries give a file different paths, so it is identified by its checksum, and by its name where the index has no SHA-256. */
function keysOf({ path, fields, digests }: InventoryFile): [best: string, byName: string] {
  const keyFor = (identity: string) => JSON.stringify([fields, identity])
  return [keyFor(digests?.sha256 ?? fileNameOf(path)), keyFor(fileNameOf(path))]
}
