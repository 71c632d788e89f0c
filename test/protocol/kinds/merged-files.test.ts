/** The pages of files that a virtual repository makes from those of its members. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { MergedFiles } from '../../../protocol/registry/kinds/virtual/merged-files.js'
import { readFolder } from '../../../protocol/registry/serving/folder.js'
import type { PageRequest } from '../../../protocol/stores/metadata/metadata.js'
import { Random } from '../../support/random.js'

function pageOf(files: readonly FileRecord[], { prefix = '', after = '', limit }: PageRequest): FileRecord[] {
  const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  return sorted.filter(({ path }) => path.startsWith(prefix) && path > after).slice(0, limit)
}

/** Each file has the number of its member as its size. */
function mergedFrom(paths: readonly string[][]) {
  const asked = { pages: 0 }
  const files = paths.map((own, size) => [...new Set(own)].map((path) => ({ path, size }) as FileRecord))
  const members = files.map((own) => ({
    files: async (page: PageRequest) => {
      asked.pages++
      return pageOf(own, page)
    },
  }))
  const all = [
    ...new Map(
      files
        .flat()
        .toReversed()
        .map((file) => [file.path, file]),
    ).values(),
  ]
  return { merged: new MergedFiles(members), all, asked }
}

it('a page of merged files is the same whichever pages were read before it', async () => {
  const random = new Random(1)
  const somePath = () => `${random.pick(['a', 'b'])}/${random.below(100)}`
  const { merged, all } = mergedFrom([0, 3, 20, 60, 150].map((length) => Array.from({ length }, somePath)))
  let page: PageRequest = { limit: 5 }
  for (let i = 0; i < 2000; i++) {
    const found = await merged.page(page)
    assert.deepEqual(found, pageOf(all, page), JSON.stringify(page))
    const after = random.below(5) === 0 || found.length === 0 ? somePath() : random.pick(found).path
    const prefix = random.below(10) === 0 ? random.pick(['', 'a/', 'b/']) : (page.prefix ?? '')
    page = { prefix, after, limit: 1 + random.below(12) }
  }
})

it('listing the folders of many members asks each member about as often as it has folders', async () => {
  const folderOf = (name: string) => Array.from({ length: 200 }, (_, i) => `${name}/${i}`)
  const { merged, asked } = mergedFrom(
    Array.from({ length: 20 }, (_, i) => [...folderOf(`a${i}`), ...folderOf(`b${i}`)]),
  )
  const request = { folder: '', after: undefined, limit: 100, allowedPrefixes: [''] }
  const { entries } = await readFolder({ files: (page) => merged.page(page) }, request, () => true)
  assert.equal(entries.length, 40)
  assert.ok(asked.pages <= 60, `${asked.pages} pages were read`)
})
