/** `cairn connect --cache` against a real fleet. test/clients/build-tools/connecting.test.ts gives its settings to the real tools. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { goCacheRegistry } from '../../../deploy/build-cache/go/registry.js'
import { toolsFor } from '../../../deploy/build-cache/tools.js'
import { filesOf } from '../../../deploy/connect/setups.js'
import type { Terminal } from '../../../deploy/terminal.js'
import { CACHE, type CacheFleet, cacheFleet } from '../../support/build-cache.js'
import { ADMIN_PASSWORD, until } from '../../support/fleet.js'
import { connectAt, userMachine, writeFiles } from '../connect/laptop.js'

const OWN = {
  '.bazelrc': 'build --jobs=2\n',
  '.config/ccache/ccache.conf': 'max_size = 1G\nremote_storage = file:/old\n',
}
const WITH_TOKEN = [
  '.gradle/init.d/cairn-cache.gradle',
  '.bazel-cairn-cache',
  '.config/ccache/ccache.conf',
  '.config/cairn/variables.sh',
]

describe('cairn connect --cache', () => {
  let world: CacheFleet
  let node: string

  before(async () => {
    world = await cacheFleet({ nodes: 1 })
    node = world.fleet.nodeUrls[0] ?? ''
    await until(async () => JSON.stringify(await world.fleet.api('GET', '/api/v1/addresses')).includes(node))
  })
  after(() => world.close())

  async function laptop(environment: Record<string, string> = { CAIRN_TOKEN: world.person }) {
    const home = await mkdtemp(join(world.fleet.dir, 'home-'))
    await writeFiles(home, OWN)
    const run = (...args: string[]) => connectAt(home, args, { environment, typed: ADMIN_PASSWORD })
    const connect = (...args: string[]) => run('--url', world.fleet.primaryUrl, '--node', 'node-1', ...args)
    const files = async () => {
      const found = (await readdir(home, { recursive: true, withFileTypes: true })).filter((one) => one.isFile())
      const paths = found.filter(({ name }) => !name.endsWith('.json')).map((one) => join(one.parentPath, one.name))
      const texts = paths.map(async (path) => [path.slice(home.length + 1), await readFile(path, 'utf8')] as const)
      return Object.fromEntries(await Promise.all(texts))
    }
    return { home, run, connect, files, environment }
  }

  it('points all tools at the node with a token that only reads, hides it, remembers the cache, and undoes it', async () => {
    const { home, run, connect, files } = await laptop({})
    const { code, output } = await connect('--cache', CACHE, '--username', 'admin', '--password-stdin')
    assert.equal(code, 0, output)
    assert.match(output, /The cache app is set up for gradle, bazel, ccache, turbo, nx, sccache, go\./)
    const terminal = {
      home,
      platform: 'linux',
      environment: { CAIRN_URL: world.fleet.primaryUrl },
    } as unknown as Terminal
    const ofGo = await goCacheRegistry(undefined, terminal)
    const token = (await ofGo.token()) ?? ''
    assert.equal(ofGo.url, node)
    assert.ok(!output.includes(token))
    const me = await fetch(`${node}/api/v1/auth/me`, { headers: { authorization: `Bearer ${token}` } })
    assert.deepEqual(((await me.json()) as { token: { scopes: string[] } }).token.scopes, ['read'])
    const written = await files()
    for (const name of WITH_TOKEN) {
      assert.ok(written[name]?.includes(token) && written[name].includes(`${new URL(node).host}/cache/app/`), name)
      assert.equal((await stat(join(home, name))).mode & 0o077, 0, name)
    }
    assert.match(written['.bazel-cairn-cache'] ?? '', /upload_local_results=false/)
    assert.match((await connect()).output, /Already connected/)
    assert.deepEqual(await files(), written)
    await run('--undo')
    assert.deepEqual(await files(), OWN)
  })

  it('sets up only the tools that were named, lets a writer upload, and --no-cache takes the settings out', async () => {
    const { connect, files } = await laptop({ CAIRN_TOKEN: await world.job() })
    assert.equal((await connect('--cache', CACHE, '--client', 'ccache', '--dry-run')).code, 0)
    assert.deepEqual(await files(), OWN)
    assert.equal((await connect('--cache', CACHE, '--client', 'ccache')).code, 0)
    assert.deepEqual(Object.keys(await files()).sort(), Object.keys(OWN).sort())
    assert.match(
      (await files())['.config/ccache/ccache.conf'] ?? '',
      /^max_size = 1G\nremote_storage=http.*\/ccache\n$/,
    )
    assert.equal((await connect('--no-cache')).code, 0)
    assert.deepEqual(await files(), OWN)
  })

  it('the check names a shell without the variables, and a file that has lost its settings', async () => {
    const { home, run, connect, environment } = await laptop()
    await connect('--cache', CACHE, '--client', 'nx', '--client', 'ccache')
    const states = async () => {
      const rows = JSON.parse((await run('--check', '--json')).output) as Record<string, string>[]
      return rows.map(({ client, state, detail }) => `${client} ${detail ?? state}`).join('; ')
    }
    assert.match(await states(), /^ccache ok; nx This shell lacks NX_SELF_HOSTED_REMOTE_CACHE_SERVER/)
    environment.NX_SELF_HOSTED_REMOTE_CACHE_SERVER = `${node}/cache/app/nx`
    environment.NX_SELF_HOSTED_REMOTE_CACHE_ACCESS_TOKEN = world.person
    await writeFiles(home, OWN)
    assert.match(await states(), /^ccache \S+ccache.conf lacks its settings.*; nx ok$/)
  })

  it('an unknown cache is an error, but one that was removed since only loses its settings', async () => {
    const { connect, files } = await laptop()
    assert.match((await connect('--cache', 'gone')).output, /There is no cache gone that you may see/)
    assert.equal((await connect('--cache', "a'b")).code, 2)
    await world.fleet.api('POST', '/api/v1/caches', { key: 'gone', public: true })
    await world.fleet.settled()
    assert.equal((await connect('--cache', 'gone')).code, 0)
    await world.fleet.api('DELETE', '/api/v1/caches/gone')
    await world.fleet.settled()
    const { code, output } = await connect()
    assert.deepEqual([code, await files()], [0, OWN])
    assert.match(output, /No machine serves the cache gone/)
  })
})

it('build tools get their own places on macOS and Windows, and ccache is refused a node with https', () => {
  const pathsOn = (platform: NodeJS.Platform, site: string, name: string) => {
    const machine = userMachine({
      platform,
      environment: { LOCALAPPDATA: '/local' },
      exists: (path) => path.endsWith('.ps1'),
    })
    const target = { site, key: CACHE, token: 'any', mayWrite: false }
    const tool = toolsFor(target, machine.home, { ...machine, platform }).find((one) => one.name === name) ?? {}
    return filesOf(tool, true, machine).map(({ path }) => path)[0]
  }
  assert.equal(pathsOn('darwin', 'http://node', 'ccache'), '/home/ann/Library/Preferences/ccache/ccache.conf')
  assert.equal(pathsOn('win32', 'http://node', 'ccache'), '/local/ccache/ccache.conf')
  assert.equal(pathsOn('win32', 'https://node', 'turbo'), '/home/ann/AppData/Roaming/cairn/variables.ps1')
  assert.throws(() => pathsOn('linux', 'https://node', 'ccache'), /no https/)
})
