/** Relative links of a README, in archives as ecosystems lay them out. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { renderMarkdown } from '../../admin/markdown.js'
import { readmeOf } from '../../admin/pages/packages/readme.js'
import type { PackageVersion } from '../../admin/pages/packages/version.js'
import type { RestReader } from '../../admin/rest.js'
import { folderOf } from '../../protocol/rest/api/contents.js'

/** Links of the README of a package whose archive has these files, without the part that all have in common. */
async function linksOf(files: Record<string, string>, readme: string | null = null): Promise<string[]> {
  const entries = Object.keys(files).map((path) => ({ path, size: 1, modified: 0, isFile: true }))
  const find = async (_path: string, _schema: unknown, { entry }: { entry: string }) =>
    entry in files ? { items: [], text: files[entry] } : folderOf({ entries, isComplete: true }, { entry, limit: 1000 })
  const version = { repository: 'r', facts: { readme }, files: [{ path: 'a.tgz', held: true, size: 1 }] }
  const found = await readmeOf({ find } as unknown as RestReader, version as unknown as PackageVersion)
  const { text } = await renderMarkdown(found ?? assert.fail('there is no README'))
  const start = '/browse/r/contents/a.tgz?entry='
  return [...text.matchAll(/href="([^"#][^"]*)"/g)].map(([, href = '']) =>
    href.startsWith(start) ? decodeURIComponent(href.slice(start.length)) : href,
  )
}

const LINKS =
  '[a](docs/a.md#x) ![b](./b%20c.png) [d](/docs) [e](missing.md) [f](#x) [g](//other.example/a) [h](../../b)'

it('links lead to files and folders that the archive has, and to nothing else', async () => {
  const found = ['package/docs/a.md', 'package/b+c.png', 'package/docs/']
  const files = { 'package/README.md': LINKS, 'package/docs/a.md': '', 'package/b c.png': '' }
  assert.deepEqual(await linksOf(files), found)
  assert.deepEqual(await linksOf({ ...files, 'package/README.md': '' }, LINKS), found, 'the README is in the records')
})

it('the README of the records belongs to the top folder, not to the only folder below it', async () => {
  const files = { 'package/package.json': '{}', 'package/docs/README.md': 'other', 'package/docs/a.md': '' }
  assert.deepEqual(await linksOf(files, LINKS), ['package/docs/a.md', 'package/docs/'])
})

it('a README of the records is shown without links if the archive cannot be read', async () => {
  assert.deepEqual(await linksOf({}, LINKS), [])
})

it('a gem has its files in an inner archive', async () => {
  const files = { 'metadata/x': '', 'checksums.yaml.gz': '', 'data/README.md': LINKS, 'data/docs/a.md': '' }
  assert.deepEqual(await linksOf(files), ['data/docs/a.md', 'data/docs/'])
})

describe('the README of a Python package', () => {
  const HEAD = 'Metadata-Version: 2.1\nName: leaf\nVersion: 1.0\n'
  const MARKDOWN = `${HEAD}Description-Content-Type: text/markdown; charset=UTF-8\n\n# Leaf\n\nGreen.\n`
  const readme = async (path: string, entries: Record<string, string>) => {
    const listed = Object.keys(entries).map((entry) => ({ path: entry, size: 1, modified: 0, isFile: true }))
    const find = async (_path: string, _schema: unknown, { entry }: { entry: string }) =>
      entry in entries
        ? { items: [], text: entries[entry] }
        : folderOf({ entries: listed, isComplete: true }, { entry, limit: 1000 })
    const version = { repository: 'r', refusal: null, facts: { readme: null }, files: [{ path, held: true, size: 1 }] }
    const { text, isMarkdown } =
      (await readmeOf({ find } as unknown as RestReader, version as unknown as PackageVersion)) ?? {}
    return [text, isMarkdown]
  }

  it('the README of a Python package is the description in its core metadata, next to a wheel or in it', async () => {
    const markdown = ['# Leaf\n\nGreen.', true]
    assert.deepEqual(await readme('leaf-1.0-py3-none-any.whl.metadata', { '': MARKDOWN }), markdown)
    const wheel = { 'leaf/__init__.py': '', 'leaf-1.0.dist-info/METADATA': MARKDOWN, 'leaf-1.0.dist-info/RECORD': '' }
    assert.deepEqual(await readme('leaf-1.0-py3-none-any.whl', wheel), markdown)
    assert.deepEqual(
      await readme('leaf-1.0.tar.gz', { 'leaf-1.0/PKG-INFO': MARKDOWN, 'leaf-1.0/setup.py': '' }),
      markdown,
    )
  })

  it('a Python README is plain text unless it says that it is Markdown, and may be in a header of old tools', async () => {
    const name = 'leaf-1.0-py3-none-any.whl.metadata'
    assert.deepEqual(await readme(name, { '': `${HEAD}\nLeaf\n====\n` }), ['Leaf\n====', false])
    assert.deepEqual(await readme(name, { '': `${HEAD}Description: Leaf\n        ====\nPlatform: any\n` }), [
      'Leaf\n====',
      false,
    ])
    assert.deepEqual(await readme(name, { '': `${HEAD}Description: UNKNOWN\n` }), [undefined, undefined])
  })
})
