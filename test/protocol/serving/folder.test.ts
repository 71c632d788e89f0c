/** Reading one folder of a repository that has many files below it. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { readFolder } from '../../../protocol/registry/serving/folder.js'
import type { PageRequest } from '../../../protocol/stores/metadata/metadata.js'

it('a folder has each file and each folder in it once, whatever the size of a page', async () => {
  const { repository } = files(['a', 'b/1', 'b/2/3', 'b!', 'c/1', 'd'])
  for (const limit of [1, 2, 3, 100]) assert.deepEqual(await names(repository, '', limit), ['a', 'b!', 'b/', 'c/', 'd'])
  assert.deepEqual(await names(repository, 'b/', 1), ['1', '2/'])
})

it('a level of 10,000 folders with many files each costs a few records for each folder', async () => {
  const paths = Array.from({ length: 100_000 }, (_, i) => `f${String(Math.floor(i / 10)).padStart(5, '0')}/${i % 10}`)
  const { repository, read } = files(paths)
  const { entries, next } = await readFolder(
    repository,
    { folder: '', after: undefined, limit: 200, allowedPrefixes: [''] },
    () => true,
  )
  assert.deepEqual([entries.length, next], [200, 'f00199/'])
  assert.ok(read() < 200 * 12, `${read()} records`)
})

it('a folder lists only readable files, and the search through hidden ones is limited', async () => {
  const { repository } = files(Array.from({ length: 200_000 }, (_, i) => `secret${i}`))
  const request = { folder: '', after: undefined, limit: 10, allowedPrefixes: [''] }
  await assert.rejects(
    readFolder(repository, request, () => false),
    { kind: 'too_large' },
  )
  const own = { ...request, allowedPrefixes: ['secret199999'] }
  assert.deepEqual(
    (await readFolder(repository, own, () => true)).entries.map(({ name }) => name),
    ['secret199999'],
  )
})

async function names(repository: ReturnType<typeof files>['repository'], folder: string, limit: number) {
  const found: string[] = []
  let after: string | undefined
  do {
    const page = await readFolder(repository, { folder, after, limit, allowedPrefixes: [''] }, () => true)
    found.push(...page.entries.map(({ name }) => name))
    after = page.next ?? undefined
  } while (after !== undefined)
  return found
}

function files(paths: string[]) {
  const sorted = [...paths].sort()
  let count = 0
  const repository = {
    async files({ prefix = '', after = '', limit }: PageRequest): Promise<FileRecord[]> {
      const found: FileRecord[] = []
      for (let i = firstAfter(sorted, after < prefix ? prefix : after, after < prefix); found.length < limit; i++) {
        const path = sorted[i]
        if (path === undefined || !path.startsWith(prefix)) break
        found.push({ path } as FileRecord)
      }
      count += found.length
      return found
    },
  }
  return { repository, read: () => count }
}

function firstAfter(sorted: string[], text: string, orEqual: boolean): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >> 1
    const path = sorted[middle] ?? ''
    if (path < text || (!orEqual && path === text)) low = middle + 1
    else high = middle
  }
  return low
}
