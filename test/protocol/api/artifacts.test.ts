import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { visibleFiles } from '../../../protocol/registry/access/visible-files.js'
import type { PageRequest } from '../../../protocol/stores/metadata/metadata.js'

/** Ten folders with ten files each, in byte order. */
const PATHS = Array.from({ length: 100 }, (_, i) => `f${Math.floor(i / 10)}/${i % 10}`)

it('a page of files searches only readable prefixes and continues where the previous one stopped', async () => {
  for (const limit of [1, 3, 7, 10, 100]) {
    const { repository, asked } = files()
    const found: string[] = []
    let after: string | undefined
    do {
      const page = await visibleFiles(repository, { allowedPrefixes: ['f2/', 'f5/3', 'f9/'], limit, after }, () => true)
      found.push(...page.files.map(({ path }) => path))
      after = page.next ?? undefined
    } while (after !== undefined)
    assert.deepEqual(
      found,
      PATHS.filter((path) => /^f2|^f5.3|^f9/.test(path)),
      `pages of ${limit}`,
    )
    assert.ok(asked.every(({ prefix }) => ['f2/', 'f5/3', 'f9/'].includes(prefix ?? '')))
  }
})

it('a page of files respects the requested prefix and is empty if nothing may be seen', async () => {
  const paths = async (allowedPrefixes: string[], prefix: string) => {
    const { files: found } = await visibleFiles(files().repository, { allowedPrefixes, prefix, limit: 50 }, () => true)
    return found.map(({ path }) => path)
  }
  assert.deepEqual(await paths(['f2/', 'f5/'], 'f5/1'), ['f5/1'])
  assert.deepEqual(await paths(['f5/1'], 'f5'), ['f5/1'])
  assert.deepEqual(await paths(['f2/'], 'f5'), [])
  assert.deepEqual(await paths([], ''), [])
})

it('a page of files ends with its last file, however many hidden files follow, and is the last one if they are all that follows', async () => {
  const page = (limit: number, after?: string) =>
    visibleFiles(files().repository, { limit, after }, (path) => /^f[09].[01]/.test(path))
  assert.deepEqual(await page(2), { files: [{ path: 'f0/0' }, { path: 'f0/1' }], next: 'f0/1' })
  assert.deepEqual(await page(2, 'f0/1'), { files: [{ path: 'f9/0' }, { path: 'f9/1' }], next: null })
})

function files() {
  const asked: PageRequest[] = []
  const repository = {
    async files(page: PageRequest): Promise<FileRecord[]> {
      asked.push(page)
      return PATHS.filter((path) => path.startsWith(page.prefix ?? '') && path > (page.after ?? ''))
        .slice(0, page.limit)
        .map((path) => ({ path }) as FileRecord)
    },
  }
  return { repository, asked }
}
