/**
 * The real Conan client with the lines of the snippet: creates, uploads through a node, installs by a version range elsewhere, lists,
 * searches and removes, in public and private repositories. With the primary stopped, it installs from the other node.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { conan } from '../../formats/conan.js'
import { snippetText } from '../../protocol/format/guide-text.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { fails, missing, newHome, ofPython, type RunOptions, run, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

const CONAN = ofPython('conan')
const only = missing(CONAN)
const REPOSITORIES = { moss: true, closed: false }
type Key = keyof typeof REPOSITORIES | 'all'

describe('conan', () => {
  let fleet: TestFleet
  let token: string
  /** Where everything was created. */
  let author: RunOptions
  const url = (at: 'primary' | number, key: Key) =>
    `${at === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[at]}/repository/${key}`

  before(async () => {
    fleet = await testFleet({ nodes: 2 })
    token = fleet.admin.replace('Bearer ', '')
    for (const [key, is_public] of Object.entries(REPOSITORIES))
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'conan', repo_type: 'local', is_public })
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'all',
      format: 'conan',
      repo_type: 'virtual',
      is_public: true,
    })
    await fleet.api('POST', '/api/v1/repositories/all/members', { member_key: 'moss' })
    for (const node of [0, 1]) await until(async () => (await fetch(`${url(node, 'all')}/v1/ping`)).status === 200)
    author = await machine({ closed: url(0, 'closed') })
  })
  after(() => fleet.close())

  it('uploads a recipe and its binary through a node, with the lines of the snippet', only, async () => {
    await recipe(author, 'moss', '1.0')
    await recipe(author, 'moss', '1.1')
    for (const line of snippetText(conan, { base: url(0, 'moss'), key: 'moss' })
      .split('\n')
      .slice(1)) {
      const [program, ...args] = line.replace('YOU ', 'admin ').replace('YOUR-TOKEN', token).split(' ')
      assert.equal(program, 'conan')
      const named = args.map((arg) => arg.replace('your-package/1.0', 'moss/1.0').replace('your-package', 'moss'))
      await succeeds(CONAN, named, author)
    }
  })

  it('uploads again by force', only, async () => {
    const said = await output(author, 'upload', 'moss/1.0', '-r', 'moss', '-c', '--force')
    assert.match(said, /already in server, forcing upload/)
  })

  it('installs the newest version of a range from a virtual repository, and locks it', only, async () => {
    await fleet.settled()
    const at = await machine({ cairn: url(1, 'all') })
    const ranged = ['--requires', 'moss/[>=1 <2]', '-r', 'cairn']
    assert.match(await output(at, 'install', ...ranged, '--lockfile-out', 'conan.lock'), /moss\/1\.1/)
    assert.match(await readFile(join(at.cwd, 'conan.lock'), 'utf8'), /"moss\/1\.1#[0-9a-f]{32}%/)
    await checkLockFile(at.cwd, 'conan.lock', fleet.nodeUrls[1] ?? '', 'all')
  })

  it('uploads metadata to a revision that exists, and downloads it', only, async () => {
    const path = (await succeeds(CONAN, ['cache', 'path', 'moss/1.0', '--folder', 'metadata'], author)).trim()
    await mkdir(join(path, 'logs'), { recursive: true })
    await writeFile(join(path, 'logs', 'build.log'), 'built')
    await succeeds(CONAN, ['upload', 'moss/1.0', '-r', 'moss', '-c', '--metadata', 'logs/*'], author)
    const at = await machine({ cairn: url(0, 'moss') })
    await succeeds(CONAN, ['download', 'moss/1.0', '-r', 'cairn', '--metadata', 'logs/*'], at)
    const found = (await succeeds(CONAN, ['cache', 'path', 'moss/1.0', '--folder', 'metadata'], at)).trim()
    assert.equal(await readFile(join(found, 'logs', 'build.log'), 'utf8'), 'built')
  })

  it('searches, lists and removes', only, async () => {
    assert.match(await output(author, 'list', 'moss/1.1#*:*#*', '-r', 'moss'), /os: Linux/)
    await succeeds(CONAN, ['remove', 'moss/1.1:*', '-r', 'moss', '-c'], author)
    assert.doesNotMatch(await output(author, 'list', 'moss/1.1#*:*', '-r', 'moss'), /os: Linux/)
    await succeeds(CONAN, ['remove', 'moss/1.1', '-r', 'moss', '-c'], author)
    const found = await output(author, 'search', 'mos*', '-r', 'moss')
    assert.match(found, /moss\/1\.0/)
    assert.doesNotMatch(found, /moss\/1\.1/)
  })

  it('uses a private repository with a token from the environment, and not without', only, async () => {
    const variables = { CONAN_LOGIN_USERNAME: 'ci', CONAN_PASSWORD: token }
    await succeeds(CONAN, ['upload', 'moss/1.0', '-r', 'closed', '-c'], { ...author, variables })
    const at = await machine({ cairn: url(0, 'closed') })
    const install = ['install', '--requires', 'moss/1.0', '-r', 'cairn', '-cc', 'core:non_interactive=True']
    assert.match(await fails(CONAN, install, at), /needs authentication/)
    await succeeds(CONAN, install, { ...at, variables })
  })

  describe('with the primary stopped', () => {
    before(() => cutOff(fleet))

    for (const key of ['moss', 'closed'] as const)
      it(`installs from node 2 with an empty cache, ${key}`, only, async () => {
        const folder = await mkdtemp(join(fleet.dir, 'conan-'))
        const home = await newHome(fleet.dir)
        const made = environmentOf(conan, { base: url(1, key), key: 'cairn', token, folder })
        for (const [name, text] of Object.entries(made?.files ?? {})) {
          await mkdir(dirname(join(folder, name)), { recursive: true })
          await writeFile(join(folder, name), text)
        }
        const at = { cwd: home, home, ...(made ? { variables: made.variables } : {}) }
        await succeeds(CONAN, ['install', '--requires', 'moss/1.0', '-s', 'os=Linux'], at)
      })

    it('shows that an upload has to wait', only, async () => {
      const once = ['core.net.http:max_retries=0', 'core.upload:retry=0'].flatMap((setting) => ['-cc', setting])
      const said = await fails(CONAN, ['upload', 'moss/1.0', '-r', 'moss', '-c', '--force', ...once], author)
      assert.match(said, /503 .*primary cannot be reached/)
    })
  })

  /** A new home with a profile and remotes. */
  async function machine(remotes: Record<string, string> = {}): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    const settings = join(home, '.conan2')
    await mkdir(join(settings, 'profiles'), { recursive: true })
    await writeFile(join(settings, 'profiles', 'default'), '[settings]\nos=Linux\narch=x86_64\nbuild_type=Release\n')
    const list = Object.entries(remotes).map(([name, address]) => ({ name, url: address, verify_ssl: true }))
    await writeFile(join(settings, 'remotes.json'), JSON.stringify({ remotes: list }))
    return { cwd: home, home }
  }

  async function recipe(at: RunOptions, name: string, version: string): Promise<void> {
    const cwd = await mkdtemp(join(fleet.dir, 'recipe-'))
    const lines = [
      'import os',
      'from conan import ConanFile',
      'from conan.tools.files import save',
      'class Recipe(ConanFile):',
      `    name, version = "${name}", "${version}"`,
      '    settings = "os"',
      '    exports_sources = "*.h"',
      '    def package(self):',
      '        save(self, os.path.join(self.package_folder, "include", "moss.h"), self.version)',
      '        os.symlink("include", os.path.join(self.package_folder, "headers"))',
    ]
    await writeFile(join(cwd, 'conanfile.py'), `${lines.join('\n')}\n`)
    await writeFile(join(cwd, 'moss.h'), '#pragma once\n')
    await succeeds(CONAN, ['create', '.'], { ...at, cwd })
  }

  async function output(at: RunOptions, ...args: string[]): Promise<string> {
    const { output: said, code } = await run(CONAN, args, at)
    assert.equal(code, 0, said)
    return said
  }
})
