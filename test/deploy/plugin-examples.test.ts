/** The template and the examples, as an author gets and tests them. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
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

  it("the manual's example refuses exactly the dependencies that npm fetches with Git", async () => {
    const manual = await readFile(join(packageRoot(), 'admin/manual/protection/plugins.md'), 'utf8')
    await writeFile(join(folder, 'no-git.js'), /<<'END'\n(.*?)END\n/s.exec(manual)?.[1] ?? '')
    // npm-package-arg gives the type `git` to the first ranges, and another type to the others.
    const git =
      'acme/tool acme/tool#v1 bitbucket:a/b gist:1a git://h.example/a git+ssh://git@h.example/a.git git@github.com:a/b.git https://github.com/a/b https://gitlab.com/a/b.git#v1'
    const others =
      '^1.0.0 gitless npm:@acme/tool@1 file:../a ./a https://h.example/a.tgz https://github.com/a/b/archive/v1.tar.gz'
    const cases = (ranges: string, verdict: string) =>
      ranges.split(' ').map((range) => ({
        title: range,
        validate: { facts: { dependencies: [{ name: 'leaf', range, kind: 'runtime' }] } },
        expect: [verdict],
      }))
    await writeFile(
      join(folder, 'no-git.test.json'),
      JSON.stringify({ cases: [...cases(git, 'refuse'), ...cases(others, 'pass')] }),
    )
    const { code, out } = await plugin('test', 'no-git.js')
    assert.equal(code, 0, out)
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
