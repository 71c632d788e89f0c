/**
 * The real `gem` and `bundle`, of Debian and of the newest RubyGems, each time with a new home: sign in, push to the primary and through a
 * node, install, update, yank, search, list owners, and use private, remote and virtual repositories. With the primary stopped, they install
 * from another node.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { rubygems } from '../../formats/rubygems.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { type GemDraft, gemOf } from '../support/gem.js'
import { built, type Client, fails, missing, newHome, program, type RunOptions, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

interface Clients {
  gem: Client
  bundle: Client
  /** A gem that only this version publishes. */
  leaf: string
}

const RUBY = program('ruby')
const OLD: Clients = { gem: program('gem'), bundle: program('bundle'), leaf: 'leaf' }
const NEW: Clients = { gem: built('gem-4'), bundle: built('bundle-4'), leaf: 'leaf-4' }
const VERSIONS = { 'RubyGems 3.3': OLD, 'RubyGems 4': NEW }
/** `elsewhere` does not exist; `all` shows the gems of `gems`; `far` reads them as an upstream, and `both` adds them to those of `own`. */
type Key = 'gems' | 'elsewhere' | 'closed' | 'own' | 'all' | 'far' | 'both'
type Side = 'primary' | number

describe('RubyGems', () => {
  let fleet: TestFleet
  let token: string
  const url = (at: Side, key: Key) => `${at === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[at]}/repository/${key}`

  before(async () => {
    fleet = await testFleet({ nodes: 2, primary: { upstreamAllow: ['127.0.0.1'] } })
    token = fleet.admin.replace('Bearer ', '')
    const repository = (key: Key, repo_type: string, more = {}) =>
      fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format: 'rubygems',
        repo_type,
        is_public: true,
        ...more,
      })
    for (const key of ['gems', 'closed', 'own'] as const)
      await repository(key, 'local', { is_public: key !== 'closed' })
    await repository('far', 'remote', { upstream_url: `${url('primary', 'gems')}/` })
    for (const [key, members] of Object.entries({ all: ['gems'], both: ['own', 'far'] })) {
      await repository(key as Key, 'virtual')
      for (const member_key of members) await fleet.api('POST', `/api/v1/repositories/${key}/members`, { member_key })
    }
    await publish('gems', { name: 'moss', version: '1.0.0' })
    for (const node of [0, 1]) await until(async () => (await fetch(`${url(node, 'both')}/info/moss`)).status === 200)
  })
  after(() => fleet.close())

  describe('with all machines', { concurrency: true }, () => {
    for (const [version, { gem, bundle, leaf }] of Object.entries(VERSIONS)) {
      it(`${version}: pushes gems, and installs them once they are listed`, missing(gem), async () => {
        const at = await place()
        await push(gem, 'primary', at, await buildGem(gem, at, { name: leaf, version: '1.0.0' }))
        await listed('gems', leaf, '1.0.0')
        const project = await gemfile('primary', 'gems', leaf)
        await succeeds(bundle, ['install'], project)
        assert.match(await lockOf(project), new RegExp(`${leaf} \\(1\\.0\\.0\\)`))
        const stem: GemDraft = { name: `${leaf}-stem`, version: '0.1.0', dependencies: [[leaf, '~> 1.1']] }
        await publish('gems', stem)
        await push(gem, 0, at, await writeGem(at, { name: leaf, version: '1.1.0' }))
        await listed('gems', leaf, '1.1.0')
        await succeeds(bundle, ['update', '--all'], project)
        assert.match(await lockOf(project), new RegExp(`${leaf} \\(1\\.1\\.0\\)`))
        const source = ['--clear-sources', '--source', `${url(0, 'gems')}/`]
        const installed = await succeeds(gem, ['install', stem.name, '--remote', '--no-document', ...source], at)
        assert.match(installed, /2 gems installed/)
        await succeeds(gem, ['yank', leaf, '-v', '1.0.0', '--host', url(0, 'gems')], at)
        const search = ['search', `^${leaf}$`, '--all', '--details', ...source]
        const remaining = new RegExp(`^${leaf} \\(1\\.1\\.0\\)[\\s\\S]*All about`, 'm')
        await untilDespiteErrors(async () => remaining.test(await succeeds(gem, search, at)))
      })

      it(`${version}: installs from an upstream, through a virtual repository`, missing(gem), async () => {
        const project = await gemfile(0, 'both', 'moss')
        await succeeds(bundle, ['install'], project)
        assert.match(await lockOf(project), /moss \(1\.0\.0\)/)
        await checkLockFile(project.cwd, 'Gemfile.lock', fleet.nodeUrls[0] ?? '', 'both')
      })
    }

    it('lists for gem have no time, so that gem never keeps an old one of the same second', async () => {
      const list = () => fetch(`${url(0, 'gems')}/specs.4.8.gz`)
      await until(async () => (await list()).ok)
      for (const _ of [1, 2]) assert.equal((await list()).headers.get('last-modified'), null)
    })

    it('signs in, and lists, adds and removes owners', missing(NEW.gem), async () => {
      await publish('gems', { name: 'owned', version: '1.0.0' })
      const { cwd, home } = await place()
      const at = { cwd, home, variables: { RUBYGEMS_HOST: url(0, 'gems') } }
      const answers: [string, string][] = [
        ['Username/email:', 'admin'],
        ['Password:', ADMIN_PASSWORD],
        ['API Key name', ''],
        ['customise scopes?', 'n'],
      ]
      // It asks only in a terminal.
      const terminal = ['-qec', `${NEW.gem.command?.join(' ')} signin`, '/dev/null']
      assert.match(await succeeds(program('script'), terminal, { ...at, answers }), /Signed in with API key/)
      const owner = (...args: string[]) => succeeds(NEW.gem, ['owner', 'owned', ...args], at)
      assert.match(await owner('--add', 'friend'), /- admin \(owner\)\n- friend/)
      assert.doesNotMatch(await owner('--remove', 'friend'), /- friend/)
    })

    it('shows why a gem is refused', missing(OLD.gem), async () => {
      const at = await place()
      const file = await writeGem(at, { name: 'moss', version: '1.0.0', summary: 'other' })
      const said = await fails(OLD.gem, ['push', file, '--host', url('primary', 'gems')], at)
      assert.match(said, /moss-1\.0\.0 is already here with other content/)
    })

    it('lists and describes gems in the same way as `gem generate_index`', missing(OLD.gem), async () => {
      const at = await place()
      const more = [
        "s.add_dependency 'leaf', '~> 1.2', '>= 1.2.3'",
        "s.add_development_dependency 'rake'",
        's.description = "Größe:\\n  #{\'x\' * 300}"',
        "s.email = ['a@example.test']",
        "s.homepage = 'https://example.test/'",
        "s.metadata = { 'k' => 'v' }",
        "s.required_ruby_version = '>= 2.5'",
      ]
      const file = await buildGem(OLD.gem, at, { name: 'flower', version: '1.0.0', more: more.join('\n') })
      await mkdir(join(at.cwd, 'gems'))
      const bytes = await readFile(join(at.cwd, file))
      await writeFile(join(at.cwd, 'gems', file), bytes)
      await send('own', bytes)
      await succeeds(OLD.gem, ['generate_index', '-d', '.'], at)
      const files = { 'quick/Marshal.4.8/flower-1.0.0.gemspec.rz': 'inflate', 'specs.4.8.gz': 'gunzip' }
      const script = ['def read(file, how) = Marshal.load(Gem::Util.public_send(how, File.binread(file)))']
      for (const [i, [path, how]] of Object.entries(files).entries()) {
        const reply = await fetch(`${url('primary', 'own')}/${path}`)
        await writeFile(join(at.cwd, `ours-${i}`), Buffer.from(await reply.arrayBuffer()))
        script.push(`ours, theirs = read('ours-${i}', :${how}), read('${path}', :${how})`)
        script.push('abort "#{ours.inspect}\\n#{theirs.inspect}" unless ours == theirs')
        script.push('abort ours.to_ruby if ours.respond_to?(:to_ruby) && ours.to_ruby != theirs.to_ruby')
      }
      await succeeds(RUBY, ['-e', script.join('\n')], at)
    })

    it('needs credentials for a private repository', missing(NEW.bundle), async () => {
      await publish('closed', { name: 'secret', version: '1.0.0' })
      const project = await gemfile(0, 'closed', 'secret')
      assert.match(await fails(NEW.bundle, ['install'], project), /Authentication is required/)
      const source = `${url(0, 'closed')}/`
      await succeeds(NEW.bundle, ['config', 'set', '--global', source, `admin:${token}`], project)
      await succeeds(NEW.bundle, ['install'], project)
    })

    it('`cairn run` points gem and bundle at a private repository', missing(OLD.bundle), async () => {
      await publish('closed', { name: 'hidden', version: '1.0.0' })
      const project = await gemfile('primary', 'elsewhere', 'hidden')
      const target = { base: url(0, 'closed'), key: 'closed', token, folder: project.home }
      const { variables, files = {} } = environmentOf(rubygems, target) ?? { variables: {} }
      for (const [name, text] of Object.entries(files)) await writeFile(join(project.home, name), text)
      const at = { ...project, variables: { ...project.variables, ...variables } }
      await succeeds(OLD.bundle, ['install'], at)
      await succeeds(OLD.gem, ['install', 'hidden', '--no-document'], at)
    })
  })

  describe('with the primary stopped', { concurrency: true }, () => {
    before(() => cutOff(fleet))

    for (const [version, { gem, bundle, leaf }] of Object.entries(VERSIONS))
      it(`${version}: installs from a node that has never been asked for the list of gems`, missing(gem), async () => {
        const project = await gemfile(1, 'all', `${leaf}-stem`)
        await succeeds(bundle, ['install'], project)
        assert.match(await lockOf(project), new RegExp(`${leaf} \\(1\\.1\\.0\\)`))
      })

    it('says that pushing has to wait', missing(NEW.gem), async () => {
      const at = await place()
      const file = await writeGem(at, { name: 'later', version: '1.0.0' })
      assert.match(await fails(NEW.gem, ['push', file, '--host', url(0, 'gems')], at), /primary cannot be reached/i)
    })
  })

  /** An empty folder, and a home with an API key. Nothing in it leads to the public registry. */
  async function place(): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    const cwd = await mkdtemp(join(fleet.dir, 'gem-'))
    const gems = url('primary', 'gems')
    await writeFile(join(home, '.gemrc'), `:sources:\n- ${gems}/\n`)
    return { cwd, home, variables: { GEM_HOME: join(home, 'gems'), GEM_HOST_API_KEY: token, RUBYGEMS_HOST: gems } }
  }

  /** `more`: further lines of the specification. */
  async function buildGem(gem: Client, at: RunOptions, { name, version, more = '' }: GemDraft & { more?: string }) {
    await writeFile(join(at.cwd, `${name}.rb`), 'puts 1\n')
    const specification = `Gem::Specification.new do |s|
      s.name = '${name}'; s.version = '${version}'; s.summary = 'All about ${name}'; s.authors = ['Ann']
      s.files = ['${name}.rb']; s.require_paths = ['.']; s.license = 'MIT'
      ${more}
    end`
    await writeFile(join(at.cwd, `${name}.gemspec`), specification)
    await succeeds(gem, ['build', `${name}.gemspec`], at)
    return `${name}-${version}.gem`
  }

  async function writeGem({ cwd }: RunOptions, draft: GemDraft): Promise<string> {
    const file = `${draft.name}-${draft.version}.gem`
    await writeFile(join(cwd, file), gemOf(draft))
    return file
  }

  async function push(gem: Client, to: Side, at: RunOptions, file: string): Promise<void> {
    assert.match(await succeeds(gem, ['push', file, '--host', url(to, 'gems')], at), /Successfully registered gem/)
  }

  async function publish(key: Key, draft: GemDraft): Promise<void> {
    await send(key, gemOf(draft))
    await listed(key, draft.name, draft.version)
  }

  /** Others publish at the same time, so the indexes may follow a little later. */
  async function listed(key: Key, gem: string, version: string): Promise<void> {
    const line = new RegExp(`^${gem} (\\S+,)?${version}[, ]`, 'm')
    for (const side of ['primary', 0] as const)
      await until(async () => {
        const reply = await fetch(`${url(side, key)}/versions`, { headers: { authorization: token } })
        return line.test(await reply.text())
      })
  }

  async function send(key: Key, body: Uint8Array): Promise<void> {
    const headers = { authorization: token }
    const reply = await fetch(`${url('primary', key)}/api/v1/gems`, { method: 'POST', headers, body })
    assert.equal(reply.status, 200, await reply.text())
  }

  async function gemfile(at: Side, key: Key, gem: string): Promise<RunOptions> {
    const { cwd, home } = await place()
    await writeFile(join(cwd, 'Gemfile'), `source "${url(at, key)}/"\ngem "${gem}"\n`)
    return { cwd, home, variables: { BUNDLE_PATH: join(home, 'bundle'), GEM_HOME: join(home, 'gems') } }
  }

  function lockOf({ cwd }: RunOptions): Promise<string> {
    return readFile(join(cwd, 'Gemfile.lock'), 'utf8')
  }
})
