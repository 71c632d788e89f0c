/** Imports keep what only the source's index says about a package, and verification compares it. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type CondaTables, condaOf, filesOf, repodataOf } from '../support/conda-package.js'
import type { TestFleet } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { ociRegistry } from '../support/oci-registry.js'
import { wheel } from '../support/python-package.js'
import { download, importAll, serveFolder, writeFiles } from './command.js'
import { hosted, nexusAnswers } from './products/nexus.js'
import { OLD_ADMINISTRATOR as auth, productServer } from './products/server.js'
import { assertFindings, verified } from './verifying.js'

const moss = condaOf({ name: 'moss', index: { depends: ['numpy'], constrains: ['scipy'] } })
const broken = condaOf({ name: 'moss', build: '1' })

/** A channel whose index has patched one build and removed the other. */
function channelWith(depends: string): Record<string, Buffer> {
  const record = { ...moss.record, depends: [depends], constrains: undefined }
  return {
    [moss.path]: moss.bytes,
    [broken.path]: broken.bytes,
    'noarch/repodata.json': repodataOf([{ file: moss.file, record }], { removed: [broken.file] }),
  }
}

describe("what the index of an import's source says", () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await importingFleet()
  })
  after(() => fleet.close())

  const assertListed = async (key: string, depends: string) => {
    const tables: CondaTables = JSON.parse(await download(fleet, `${key}/noarch/repodata.json`))
    const record = tables['packages.conda'][moss.file]
    assert.deepEqual([filesOf(tables), record?.depends, record?.constrains], [[moss.file], [depends], undefined])
  }

  for (const source of ['folder', 'server'])
    it(`a conda channel in a ${source} keeps its patched dependencies and removed builds, and verifies by them`, async (t) => {
      const root = join(fleet.dir, 'primary', 'import', source)
      await writeFiles(root, channelWith('numpy <2'))
      const server = await serveFolder(root)
      t.after(() => server.close())
      const { plan } = await importAll(fleet, source, source === 'folder' ? [source] : [server.url, '--kind', 'conda'])
      const key = /\bkey: (\S+)/.exec(plan ?? '')?.[1] ?? ''
      await assertListed(key, 'numpy <2')
      if (source === 'folder') await download(fleet, `${key}/${broken.path}`)
      const same = await verified(fleet, source, ['--no-publish'])
      assert.deepEqual([same.findings.filter((one) => one.startsWith('index')), same.counts.indexes], [[], 1])

      await writeFiles(root, { 'noarch/repodata.json': channelWith('numpy <1.26')['noarch/repodata.json'] ?? '' })
      const { findings } = await verified(fleet, source, ['--no-publish'])
      assert.match(findings.join('\n'), /index .*moss-1\.0.*numpy <1\.26/)
      await new TestImport(fleet, source).round()
      await assertListed(key, 'numpy <1.26')
      if (source === 'folder') assertFindings(await verified(fleet, source), 0)
    })

  it("Nexus's conda records and yanked Python files stay as they are", async (t) => {
    const file = 'moss-1.0.0-py3-none-any.whl'
    const assets = {
      channel: channelWith('numpy <2'),
      wheels: {
        [`packages/moss/1.0.0/${file}`]: wheel({ name: 'moss', version: '1.0.0' }).bytes,
        'simple/moss/': `<a href="../../packages/moss/1.0.0/${file}" data-yanked="Broken">${file}</a>`,
      },
    }
    const images = await ociRegistry()
    const repositories = [hosted('channel', 'conda'), hosted('wheels', 'pypi')]
    const server = await productServer(nexusAnswers(assets, images, repositories))
    t.after(() => Promise.all([server.close(), images.close()]))
    const job = new TestImport(fleet, 'nexus')
    const { plan } = await job.plan({ address: server.url, auth })
    await job.apply({ plan: plan?.replace('people: true', 'people: false') ?? '' })
    await assertListed('channel', 'numpy <2')
    assert.match(await download(fleet, 'wheels/simple/moss/'), /data-yanked="Broken"/)
  })
})
