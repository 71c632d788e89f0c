/**
 * The real nuget.exe under Mono, each time with a new home: packs, pushes to the primary and through a node, installs with dependencies,
 * restores, searches, lists, unlists, and uses a private repository. With the primary stopped and empty caches, it installs from another
 * node.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { configuration } from '../../formats/nuget/configuration.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { packageOf } from '../support/nuget-package.js'
import { built, fails, missing, newHome, type RunOptions, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

const NUGET = built('nuget-5')
const only = missing(NUGET)
const PROJECT =
  '<Project xmlns="http://schemas.microsoft.com/developer/msbuild/2003"><ItemGroup><None Include="packages.config"/></ItemGroup></Project>'
const REPOSITORIES = { packages: true, closed: false }
type Key = keyof typeof REPOSITORIES | 'all'

describe('nuget', () => {
  let fleet: TestFleet
  const url = (at: 'primary' | number, key: Key) =>
    `${at === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[at]}/repository/${key}`

  before(async () => {
    fleet = await testFleet({ nodes: 2 })
    const common = { format: 'nuget', repo_type: 'local' }
    for (const [key, is_public] of Object.entries(REPOSITORIES))
      await fleet.api('POST', '/api/v1/repositories', { ...common, key, name: key, is_public })
    const all = { key: 'all', name: 'all', repo_type: 'virtual', is_public: true, members: ['packages'] }
    await fleet.api('POST', '/api/v1/repositories', { ...common, ...all })
    for (const node of [0, 1])
      await until(async () => (await fetch(`${url(node, 'all')}/v3/index.json`)).status === 200)
  })
  after(() => fleet.close())

  it('packs a package, and pushes it with its symbols', only, async () => {
    const at = await project('primary', 'packages', true)
    await pack(at, 'Moss.Leaf', '1.0')
    assert.match(await push(at, 'Moss.Leaf.1.0.0.nupkg'), /Your package was pushed\.(?:.|\s)*Your package was pushed\./)
    const symbols = `${url('primary', 'packages')}/v3/package/moss.leaf/1.0.0/moss.leaf.1.0.0.snupkg`
    assert.equal((await fetch(symbols)).status, 200)
  })

  it('pushes through a node, and shows that a version is there already', only, async () => {
    const at = await project(0, 'packages', true)
    const stem = { id: 'Moss.Stem', version: '0.1.0-beta.1', dependencies: { 'Moss.Leaf': '1.0' } }
    await writeFile(join(at.cwd, 'stem.nupkg'), packageOf(stem))
    await push(at, 'stem.nupkg')
    await writeFile(join(at.cwd, 'leaf.nupkg'), packageOf({ id: 'moss.leaf', version: '1.0.0.0' }))
    assert.match(await fails(NUGET, ['push', ...pushing('leaf.nupkg')], at), /409 .*is here already/)
  })

  it('installs a package with its dependencies from a node', only, async () => {
    await fleet.settled()
    const at = await project(1, 'all')
    assert.deepEqual(await install(at, 'Moss.Stem', '-PreRelease'), ['Moss.Leaf.1.0.0', 'Moss.Stem.0.1.0-beta.1'])
  })

  it('searches and lists packages', only, async () => {
    const at = await project(1, 'all')
    assert.match(await succeeds(NUGET, ['search', 'moss'], at), /> Moss\.Leaf \| 1\.0\.0/)
    const all = await succeeds(NUGET, ['list', 'moss', '-PreRelease'], at)
    assert.match(all, /^Moss\.Leaf 1\.0\.0\r?\nMoss\.Stem 0\.1\.0-beta\.1\r?$/m)
  })

  it('unlists a version, which is then not found but can be restored', only, async () => {
    const at = await project(0, 'packages', true)
    await succeeds(NUGET, ['delete', 'Moss.Leaf', '1.0', '-Source', 'cairn', '-ApiKey', token(), '-NonInteractive'], at)
    assert.match(await succeeds(NUGET, ['search', 'leaf'], at), /No results found/)
    await writeFile(join(at.cwd, 'packages.config'), '<packages><package id="Moss.Leaf" version="1.0.0"/></packages>')
    await writeFile(join(at.cwd, 'moss.csproj'), PROJECT)
    await succeeds(NUGET, ['restore', 'moss.csproj', '-PackagesDirectory', 'restored', '-UseLockFile'], at)
    assert.deepEqual(await readdir(join(at.cwd, 'restored')), ['Moss.Leaf.1.0.0'])
    await checkLockFile(at.cwd, 'packages.lock.json', fleet.nodeUrls[0] ?? '', 'all')
  })

  it('installs from a private repository with the credentials in its configuration', only, async () => {
    const at = await project(0, 'closed', true)
    await writeFile(join(at.cwd, 'secret.nupkg'), packageOf({ id: 'Secret.Leaf', version: '1.0.0' }))
    await push(at, 'secret.nupkg')
    await until(async () => (await fetch(`${url(1, 'closed')}/v3/package/secret.leaf/index.json`, authorized())).ok)
    assert.deepEqual(await install(await project(1, 'closed', true), 'Secret.Leaf'), ['Secret.Leaf.1.0.0'])
  })

  it('installs from a node that never had the packages, without the primary', only, async () => {
    await cutOff(fleet)
    const at = await project(0, 'all')
    assert.deepEqual(await install(at, 'Moss.Stem', '-PreRelease'), ['Moss.Leaf.1.0.0', 'Moss.Stem.0.1.0-beta.1'])
  })

  /** A new folder and home, with a nuget.config that names one source. */
  async function project(at: 'primary' | number, key: Key, hasToken = false): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    const cwd = await mkdtemp(join(home, 'project-'))
    const source = { base: url(at, key), key: 'cairn', token: hasToken ? token() : undefined, isOnly: true }
    await writeFile(join(cwd, 'nuget.config'), configuration(source).join('\n'))
    return { home, cwd }
  }

  function push(at: RunOptions, file: string, ...more: string[]): Promise<string> {
    return succeeds(NUGET, ['push', ...pushing(file), ...more], at)
  }

  function pushing(file: string): string[] {
    return [file, '-Source', 'cairn', '-ApiKey', token(), '-NonInteractive']
  }

  function token(): string {
    return fleet.admin.replace('Bearer ', '')
  }

  function authorized(): RequestInit {
    return { headers: { authorization: fleet.admin } }
  }
})

/** With a file that the client takes for debugging symbols. */
async function pack(at: RunOptions, id: string, version: string): Promise<void> {
  await mkdir(join(at.cwd, 'files'))
  for (const file of ['leaf.dll', 'leaf.pdb']) await writeFile(join(at.cwd, 'files', file), file)
  await writeFile(
    join(at.cwd, `${id}.nuspec`),
    `<?xml version="1.0"?><package><metadata><id>${id}</id><version>${version}</version><authors>Ann</authors><description>All about ${id}</description></metadata><files><file src="files/*" target="lib/net45"/></files></package>`,
  )
  await succeeds(NUGET, ['pack', `${id}.nuspec`, '-Symbols', '-SymbolPackageFormat', 'snupkg'], at)
}

/** The names of the folders that the client created. */
async function install(at: RunOptions, id: string, ...more: string[]): Promise<string[]> {
  await succeeds(NUGET, ['install', id, '-OutputDirectory', 'out', '-NonInteractive', ...more], at)
  return (await readdir(join(at.cwd, 'out'))).sort()
}
