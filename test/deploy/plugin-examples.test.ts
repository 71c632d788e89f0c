/** The template and the examples, as an author gets and tests them. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { pluginSource } from '../support/plugin.js'
import { cairn } from './scripted.js'

describe('cairn plugin new and test', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-plugin-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))
  const plugin = (...args: string[]) => cairn(['plugin', ...args], { folder, environment: {} })

  for (const example of ['licence-gate', 'lookalike-names', 'own-ci', 'held-ticket'])
    it(`the example ${example} has fewer than 80 lines, and passes its cases`, async () => {
      await plugin('new', `my-${example}`, '--like', example)
      const source = await readFile(join(folder, `my-${example}.js`), 'utf8')
      assert.ok(source.split('\n').length < 80)
      assert.ok(source.includes(`name: 'my-${example}'`))
      const { code, out } = await plugin('test', `my-${example}.js`)
      assert.equal(code, 0, out)
      assert.ok((out.match(/^ok /gm) ?? []).length > 3, out)
    })

  it('the template passes its cases, fails them with other settings, and is not overwritten', async () => {
    assert.match((await plugin('new', 'mine')).out, /mine.js, mine.test.json, cairn-plugin.d.ts/)
    assert.equal((await plugin('test', 'mine.js')).code, 0)
    const { code, out } = await plugin('test', 'mine.js', '--set', 'except=sample')
    assert.equal(code, 1)
    assert.match(out, /^FAILED +a package with an install script is refused\n +pass\n +expected: refuse/m)
    assert.match((await plugin('new', 'mine')).err, /mine.js exists already/)
  })

  it('a plugin without cases is run with samples, and none of its requests is sent', async () => {
    const code = `export const onEvent = ({ subject }, host) => host.fetch('https://chat.example/' + subject)
      export const onDownloads = ([{ count }]) => console.log(count)`
    const manifest = { name: 'bare', events: ['version.removed'], hosts: ['chat.example'] }
    await writeFile(join(folder, 'bare.js'), pluginSource(manifest, code))
    const { out } = await plugin('test', 'bare.js')
    assert.match(out, /^FAILED +version.removed\n +GET https:..chat.example.pkg:npm.sample@1.0.0\n.*has no reply/m)
    assert.match(out, /^ok +onDownloads\n +printed: 3$/m)
  })
})
