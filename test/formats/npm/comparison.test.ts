/** npm, pnpm and Yarn install from a real Verdaccio that changes, and from a stand-in with the oddities of other registries. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { skip, startVerdaccio } from '../../import/products/verdaccio.js'
import { type Manifest, packed, publishDocument } from '../../support/npm-package.js'
import { bytes, scriptedUpstream, status, tagged } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import { CLIENTS, installer, STATE_FILES, writeProject } from './installer-commands.js'

const NPM_FILES = ['package-lock.json', 'node_modules']
const LISTING = { isListing: true } as const

async function verdaccio(folder: string) {
  // No rule names the uplink, so it is never asked.
  const { url, stop } = await startVerdaccio(
    folder,
    'http://127.0.0.1/',
    "\n  '**': { access: $all, publish: $all, unpublish: $all }",
  )
  const put = async (path: string, document: unknown) => {
    const reply = await fetch(url + path, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(document),
    })
    assert.ok(reply.ok, await reply.text())
  }
  return {
    url,
    close: stop,
    put,
    publish: (manifest: Manifest, tag = 'latest') =>
      put(encodeURIComponent(manifest.name), publishDocument(manifest, { tag })),
  }
}

compare({
  format: 'npm',
  title: 'npm and pnpm at Verdaccio',
  clients: [CLIENTS.npm, CLIENTS.pnpm],
  skip,
  upstream: async (folder) => {
    const registry = await verdaccio(folder)
    const manifests = [
      { name: 'OldName', version: '1.0.0', scripts: { postinstall: 'exit 1' }, bin: { old: 'README.md' } },
      { name: 'leaf.js', version: '1.0.0', license: 'MIT', funding: 'https://example.test/', engines: { node: '<1' } },
      { name: '@moss/other-os', version: '1.0.0', os: ['aix'], cpu: ['ppc64'] },
      {
        name: '@moss/stem',
        version: '1.0.0',
        dependencies: { leaf: 'npm:leaf.js@^1', OldName: '*' },
        optionalDependencies: { '@moss/other-os': '1' },
        peerDependencies: { absent: '*' },
        peerDependenciesMeta: { absent: { optional: true } },
      },
    ]
    for (const manifest of manifests) await registry.publish(manifest)
    return registry
  },
  steps: [
    {
      title: 'npm installs scopes, capitals, an alias, a script and a package for another platform',
      run: async (machine) => {
        await writeProject(machine, { '@moss/stem': '^1' })
        await installer(machine, 'npm install')
      },
      files: NPM_FILES,
    },
    {
      title: 'a release, a deprecation and a new tag',
      change: async ({ url, put, publish }) => {
        await publish({ name: 'leaf.js', version: '1.1.0' })
        await publish({ name: 'leaf.js', version: '2.0.0-rc.1' }, 'next')
        const packument = (await (await fetch(`${url}leaf.js?write=true`)).json()) as {
          versions: Record<string, object>
        }
        packument.versions['1.1.0'] = { ...packument.versions['1.1.0'], deprecated: 'It wilts' }
        await put('leaf.js', packument)
      },
      run: async (machine) => {
        assert.match(
          await installer(machine, 'npm install --prefer-online leaf.js@1.1.0 rc@npm:leaf.js@next'),
          /It wilts/,
        )
        await installer(machine, 'npm view leaf.js versions dist-tags time[1.1.0]', LISTING)
      },
      files: NPM_FILES,
    },
    {
      title: 'pnpm installs the same tree',
      isOnNewMachine: true,
      run: async (machine) => {
        await writeProject(machine, { '@moss/stem': '^1', 'leaf.js': '1.1.0' })
        await installer(machine, 'pnpm install')
      },
      files: ['pnpm-lock.yaml', 'node_modules'],
      unsteady: STATE_FILES,
    },
  ],
})

interface OddPackage {
  version?: string
  /** The path of the tarball. */
  at?: string
  dist?: object
  headers?: Record<string, string>
  packument?: object
}

async function oddRegistry() {
  const registry = await scriptedUpstream((_, response) => response.writeHead(404).end('{"error":"Not found"}'))
  const store = await scriptedUpstream()
  const release = (
    name: string,
    { version = '1.0.0', at = `${name}/-/${name}-${version}.tgz`, ...odd }: OddPackage = {},
  ) => {
    const tarball = packed({ name, version }, [{ name: 'package/at', content: JSON.stringify(odd) }])
    const integrity = `sha512-${createHash('sha512').update(tarball).digest('base64')}`
    const entry = {
      name,
      version,
      unknown: { deep: [1] },
      dist: { tarball: registry.url + at, integrity, ...odd.dist },
    }
    const key = version.replace(/^v|(?<=\d)(?=beta)/, (found) => (found ? '' : '-'))
    const packument = {
      name,
      'dist-tags': { latest: key },
      // The other entry has no tarball.
      versions: { '0.0.1': { name, version: '0.0.1' }, [key]: entry },
      time: { [key]: '2020-01-02T03:04:05.000Z' },
      ...odd.packument,
    }
    registry.answer(`/${name}`, tagged(Buffer.from(JSON.stringify(packument)), { 'content-type': 'application/json' }))
    registry.answer(`/${encodeURI(at)}`, status(302, { location: `${store.url}${name}?signature=a%2Bb` }))
    store.answer(`/${name}?signature=a%2Bb`, bytes(tarball, odd.headers))
  }
  const close = async () => void (await Promise.all([registry.close(), store.close()]))
  return { url: registry.url, release, close, answer: registry.answer, lockFile: '' }
}

const ODD: Record<string, OddPackage> = {
  ancient: { version: '1.0.5beta' },
  prefixed: { version: 'v1.0.0', at: 'prefixed/-/prefixed-1.0.0.tgz' },
  built: { version: '1.0.0+build.5' },
  'stale-shasum': { dist: { shasum: 'a'.repeat(40) } },
  nameless: { packument: { name: undefined, vendor: { support: 'until 2030' } } },
  undated: { packument: { time: undefined } },
}
const ALL_ODD = Object.fromEntries(Object.keys(ODD).map((name) => [name, 'latest']))

compare({
  format: 'npm',
  title: 'npm, pnpm and Yarn at a registry with odd documents',
  clients: Object.values(CLIENTS),
  upstream: async () => {
    const registry = await oddRegistry()
    for (const [name, odd] of Object.entries(ODD)) registry.release(name, odd)
    registry.release('elsewhere', { at: 'Our Feed/download/elsewhere/1.0.0/b4c2ae5c' })
    return registry
  },
  steps: [
    {
      title: 'npm installs old spellings, an outdated shasum and documents that lack fields, as of a past day',
      run: async (machine, registry) => {
        await writeProject(machine, ALL_ODD)
        await installer(machine, 'npm install --before 2021-01-01')
        await installer(machine, 'npm view nameless vendor unknown --json', LISTING)
        if (machine.isDirect) registry.lockFile = await readFile(join(machine.project, 'package-lock.json'), 'utf8')
      },
      files: NPM_FILES,
    },
    {
      title: 'a lock file that was made at the upstream installs after its address is replaced',
      isOnNewMachine: true,
      run: async (machine, { url, lockFile }) => {
        await writeProject(machine, ALL_ODD)
        await machine.write({ 'package-lock.json': lockFile.replaceAll(url, machine.url) })
        await installer(machine, 'npm ci')
      },
      files: NPM_FILES,
    },
    ...(['pnpm', 'yarn'] as const).map((client) => ({
      title: `${client} installs them`,
      isOnNewMachine: true as const,
      run: async (machine: Parameters<typeof installer>[0]) => {
        await writeProject(machine, ALL_ODD)
        await installer(machine, `${client} install`)
      },
      files: [client === 'pnpm' ? 'pnpm-lock.yaml' : 'yarn.lock', 'node_modules'],
      unsteady: STATE_FILES,
    })),
    {
      title: 'a tarball at an address of another form, with a space in it',
      isOnNewMachine: true,
      run: async (machine) => {
        await writeProject(machine, { elsewhere: '1' })
        await installer(machine, 'npm install')
      },
      files: ['package-lock.json', 'node_modules/elsewhere'],
    },
    {
      title: 'a package that is gone, and one that was published again with other bytes',
      isOnNewMachine: true,
      change: ({ answer, release }) => {
        answer('/built', status(404))
        release('undated')
      },
      run: async (machine) => {
        await installer(machine, 'npm view built version', { fails: true })
        await installer(machine, 'npm cache add undated')
      },
      files: [],
    },
  ],
  differences: [
    {
      matches: /^file package-lock.json: . "resolved": .*\/elsewhere\//,
      page: 'npm.md',
      says: 'has its tarball at the usual address',
    },
    { matches: /^(?:exit code|output) of `npm view built/, page: 'npm.md', says: 'stays available' },
    { matches: /^(?:exit code|output) of `npm cache add undated/, page: 'npm.md', says: 'is refused with 409' },
  ],
})
