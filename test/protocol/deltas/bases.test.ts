import assert from 'node:assert/strict'
import { it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { formats } from '../../../formats/index.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { distantFiles, similarFiles } from '../../../protocol/registry/similar-files.js'
import { bestBase } from '../../../protocol/stores/deltas/best-base.js'
import { edited, inMemory, sourceText } from '../../support/builds.js'

function record(path: string, day = 0, version = ''): FileRecord {
  const publishedAt = new Date(day * 86_400_000).toISOString()
  return { path, digest: path as Digest, size: 5e6, root: '', hashes: {}, package: 'app', version, publishedAt }
}

async function similarToLast(files: FileRecord[], images: string[][] = []): Promise<string[]> {
  const metadata = {
    files: async (_: string, { prefix = '' }) => files.filter(({ path }) => path.startsWith(prefix)),
    async *versions() {
      for (const references of images)
        yield { ...record(''), files: [], first: 0, meta: JSON.stringify({ mediaType: '', size: 1, references }) }
    },
  }
  const format = formats.find(({ parts }) => parts?.composition && !parts.composition.treeOf)
  return (await similarFiles(files.at(-1) ?? assert.fail(), { metadata, scope: 's', format })).map(({ path }) => path)
}

/** Paths in the order of their publication. The second is the best base for the last. */
const SERIES = [
  ['a/-/a-1.0.0.tgz', 'a/-/a-1.0.9.tgz', 'b/-/b-1.1.0.tgz', 'a/-/a-1.1.0.tgz'],
  ['n/n-1.0-cp311-linux.whl', 'n/n-2.0-cp311-linux.whl', 'n/n-2.1-cp311-win.whl', 'n/n-2.1-cp311-linux.whl'],
  ['log4j/1/log4j-1.jar', 'log4j/2/log4j-2.jar', 'log4j/3/log4j-3-sources.jar', 'log4j/3/log4j-3.jar'],
  ['ci/0a1b2c/app.tar', 'ci/ff31d0/app.tar', 'ci/e4d909/docs.tar', 'ci/e4d909/app.tar'],
  ['disk/monday.img', 'disk/tuesday.img', 'other/friday.img', 'disk/friday.img'],
]
for (const paths of SERIES)
  it(`the first base for ${paths.at(-1)} is ${paths[1]}`, async () => {
    assert.equal((await similarToLast(paths.map((path, day) => record(path, day))))[0], paths[1])
  })

it('distant bases have a related name or the same path in another repository, the same type, and about the same size', async () => {
  const file = record('team/app-pr-123/7/app.tar')
  const crowd = Array.from({ length: 2500 }, (_, at) => record(`aaa/${at}.txt`))
  const recorded: Record<string, FileRecord[]> = {
    own: [
      ...crowd,
      record('team/app/6/app.tar'),
      record('team/app/6/app.zip'),
      { ...record('team/app/5/app.tar'), size: 1e6 },
      file,
    ],
    other: [record('team/app-pr-9/1/app.tar'), record('unrelated/1/app.tar')],
  }
  const metadata = {
    files: async (scope: string, { prefix = '', after = '', limit = 0 }) =>
      (recorded[scope] ?? []).filter(({ path }) => path.startsWith(prefix) && path > after).slice(0, limit),
    async *versions() {},
  }
  const found = await distantFiles(file, { metadata, scope: 'own', others: ['other'] })
  assert.deepEqual(
    found.map(({ scope, path }) => `${scope} ${path}`),
    ['other team/app-pr-9/1/app.tar', 'own team/app/6/app.tar'],
  )
})

it('the first base for a layer is the one in its place in the image before', async () => {
  const layers = ['a1', 'b1', 'b2', 'a2'].map((name, day) => record(`app/blobs/${name}`, day, name))
  assert.equal(
    (
      await similarToLast(layers, [
        ['a1', 'b1'],
        ['a2', 'b2'],
      ])
    )[0],
    'app/blobs/a1',
  )
})

it('the beginnings of files decide between bases that their records cannot tell apart', async () => {
  const own = sourceText(1, 100_000)
  const texts: Record<string, Buffer> = {
    old: own,
    new: edited(own),
    other: sourceText(2, 100_000),
    third: sourceText(3, 100_000),
  }
  const best = async (...names: string[]) => {
    const open = async ({ path }: FileRecord) => inMemory(gzipSync(texts[path] ?? assert.fail('lost')))
    const found = await bestBase(
      record('new'),
      names.map((name) => record(name)),
      open,
    )
    return [found?.base.path, found?.isAlike]
  }
  assert.deepEqual(await best('other', 'old', 'third'), ['old', true])
  assert.deepEqual(await best('lost', 'other', 'third'), ['other', false])
})
