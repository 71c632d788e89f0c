/**
 * The real `gem` and Bundler with gem servers that are folders made by `gem generate_index`, without a compact index: through a remote repository, and
 * through a virtual one that has gems of its own, too.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type Listening, serve } from '../../protocol/http/engine/server.js'
import { type GemDraft, gemOf } from '../support/gem.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { ORIGIN } from '../support/request.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { built, missing, newHome, program, type RunOptions, run, succeeds } from './client.js'

const [GEM, BUNDLE] = [program('gem'), built('bundle-4')]

describe('gem servers without a compact index', { skip: missing(GEM).skip || missing(BUNDLE).skip }, () => {
  let folder: string
  let fleet: MemoryFleet
  let server: Listening
  const upstreams: ScriptedUpstream[] = []

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-gems-'))
    fleet = await MemoryFleet.open()
    server = await serve({ host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }, async (request) => {
      const reply = await fleet.primary.handle(request)
      return reply ?? { status: 404, headers: {}, body: '' }
    })
    await remote('near', [
      { name: 'leaf', version: '1.0.0' },
      { name: 'leaf', version: '1.1.0' },
      { name: 'moss', version: '9.0.0' },
    ])
    await remote('far', [
      { name: 'leaf', version: '3.0.0' },
      { name: 'fern', version: '2.0.0' },
    ])
    await fleet.repository('own', 'rubygems')
    const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const body = gemOf({ name: 'moss', version: '1.0.0' })
    assert.equal((await ann(`${ORIGIN}/repository/own/api/v1/gems`, { method: 'POST', body })).status, 200)
    await fleet.repository('all', 'rubygems', { type: 'virtual', members: ['near', 'far', 'own'] })
    await fleet.indexer.settled()
  })
  after(async () => {
    await server.close({ graceMs: 0 })
    await fleet.close()
    for (const upstream of upstreams) await upstream.close()
    await rm(folder, { recursive: true, force: true })
  })

  /** A remote repository over a folder with these gems. */
  async function remote(key: string, gems: GemDraft[]): Promise<void> {
    const root = join(folder, key)
    await mkdir(join(root, 'gems'), { recursive: true })
    for (const gem of gems) await writeFile(join(root, 'gems', `${gem.name}-${gem.version}.gem`), gemOf(gem))
    await succeeds(GEM, ['generate_index', '--directory', root], { cwd: root, home: await newHome(folder) })
    const upstream = await scriptedUpstream()
    upstreams.push(upstream)
    for (const entry of await readdir(root, { recursive: true, withFileTypes: true }))
      if (entry.isFile()) {
        const path = join(entry.parentPath, entry.name)
        upstream.answer(`/${relative(root, path)}`, bytes(await readFile(path)))
      }
    await fleet.repository(key, 'rubygems', { type: 'remote', upstream: upstream.url })
  }

  async function machine(key: string): Promise<RunOptions> {
    const home = await newHome(folder)
    await writeFile(join(home, '.gemrc'), `:sources:\n- ${server.url}/repository/${key}/\n`)
    return { cwd: home, home, variables: { GEM_HOME: join(home, 'gems') } }
  }

  it('gem install finds gems through a remote repository', async () => {
    const at = await machine('near')
    assert.match(await succeeds(GEM, ['install', 'leaf', '--no-document'], at), /installed leaf-1\.1\.0/)
  })

  it('gem update, fetch and specification find the gems of all members of a virtual repository', async () => {
    const at = await machine('all')
    await succeeds(GEM, ['install', 'leaf', '--version', '1.0.0', '--no-document'], at)
    assert.match(await succeeds(GEM, ['outdated'], at), /^leaf \(1\.0\.0 < 1\.1\.0\)$/m)
    assert.match(await succeeds(GEM, ['update', 'leaf', '--no-document'], at), /Gems updated: leaf/)
    for (const [name, version] of [
      ['fern', '2.0.0'],
      ['moss', '1.0.0'],
    ] as const) {
      assert.match(await succeeds(GEM, ['fetch', name], at), new RegExp(`Downloaded ${name}-${version}`))
      assert.match(await succeeds(GEM, ['specification', '--remote', name, 'version'], at), new RegExp(version))
    }
  })

  it('Bundler finds the gems of all members of a virtual repository, each at the first member that has it', async () => {
    assert.deepEqual(await locked('all', 'leaf', 'fern', 'moss'), ['fern (2.0.0)', 'leaf (1.1.0)', 'moss (1.0.0)'])
  })

  it('Bundler takes no gem of a later upstream with a compact index in its place, and passes over a blocked version', async () => {
    const open = await scriptedUpstream()
    upstreams.push(open)
    open.answer('/versions', bytes(Buffer.from('---\nleaf 9.0.0 0\nreed 1.0.0 0\n')))
    open.answer('/info/leaf', bytes(Buffer.from('---\n9.0.0 |\n')))
    open.answer('/info/reed', bytes(Buffer.from('---\n1.0.0 leaf:>= 0|\n')))
    await fleet.repository('open', 'rubygems', { type: 'remote', upstream: open.url })
    const blocked = [{ name: 'leaf', versions: '1.1.0', reason: 'a hole' }]
    const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
    await fleet.repository('mixed', 'rubygems', { type: 'virtual', members: ['near', 'open'], rules })
    await fleet.indexer.settled()
    assert.deepEqual(await locked('mixed', 'reed'), ['leaf (1.0.0)', 'reed (1.0.0)'])
    assert.equal(open.count('/info/leaf'), 0)
  })

  async function locked(key: string, ...names: string[]): Promise<string[]> {
    const at = await machine(key)
    const lines = [`source "${server.url}/repository/${key}/"`, ...names.map((name) => `gem "${name}"`)]
    await writeFile(join(at.cwd, 'Gemfile'), lines.join('\n'))
    return (await succeeds(BUNDLE, ['lock', '--print'], at)).match(/(?<=^ {4})\w+ \(.*/gm) ?? []
  }

  it('a gem that was published here, or that an earlier upstream has, hides the versions of an upstream', async () => {
    const at = await machine('all')
    for (const [name, version] of [
      ['moss', '9.0.0'],
      ['leaf', '3.0.0'],
    ] as const) {
      const { output } = await run(GEM, ['fetch', name, '--version', version], at)
      assert.match(output, /Could not find a valid gem/)
    }
  })
})
