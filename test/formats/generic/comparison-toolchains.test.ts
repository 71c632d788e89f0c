/** The installers of Node, Rust, Python and Go, straight at a stand-in of their site and through its mirror, before and after a release. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type Client, program } from '../../clients/client.js'
import { tgz } from '../../support/tar-writer.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine } from '../comparing/comparison.js'
import { folders, releaseNode, releasePython, releaseRust, script } from './sites/releases.js'
import { type SiteStandIn, siteStandIn } from './sites/stand-in.js'
import { MISE, NODE_GYP, NVM, RUSTUP, rustupServer, setUp, UV, uvServer } from './sites/tools.js'

/** uv writes the place of the installation into this file. */
const SYSCONFIG = [
  {
    name: 'python/lib/python3.13/_sysconfigdata__linux.py',
    content:
      "# system configuration generated and used by the sysconfig module\nbuild_time_vars = {'prefix': '/install'}\n",
  },
]

async function nodeSite(): Promise<SiteStandIn> {
  const site = await siteStandIn()
  releaseNode(site, '24.1.0', 60)
  return site
}

function installsNode(title: string, client: Client, args: string[], files: string[]): void {
  const step = (version: string) => ({
    isOnNewMachine: true as const,
    files,
    unsteady: /\/(?:\.cache|\.mise[\w.-]*)(?:\/|$)/,
    run: async (machine: ComparedMachine, site: SiteStandIn) => {
      const variables = { ...(await setUp(machine, 'node', site)), NVM_DIR: join(machine.home, 'nvm') }
      const { stdout } = await machine.run(client, args, { variables })
      assert.equal(stdout.trim().split('\n').at(-1), `v${version}`)
    },
  })
  compare({
    format: 'generic',
    title,
    clients: [client],
    upstream: nodeSite,
    remote: () => ({ settings: { preset: 'node' } }),
    steps: [
      { title: 'the newest version of a line', ...step('24.1.0') },
      { title: 'the next release', change: (site) => releaseNode(site, '24.2.0', 5), ...step('24.2.0') },
    ],
  })
}

installsNode('mise installs Node', MISE, ['exec', 'node@24', '--', 'node'], ['../home/.local/share/mise/installs'])
installsNode(
  'nvm installs Node',
  NVM,
  ['-c', 'mkdir -p "$NVM_DIR"; . nvm.sh && nvm install --no-progress 24 && node'],
  ['../home/nvm/versions'],
)

compare({
  format: 'generic',
  title: 'node-gyp fetches the headers of Node',
  clients: [NODE_GYP],
  upstream: nodeSite,
  remote: () => ({ settings: { preset: 'node' } }),
  steps: [
    {
      title: 'the headers and their checksum',
      run: async (machine, site) =>
        void (await machine.run(NODE_GYP, ['install', '24.1.0'], { variables: await setUp(machine, 'node', site) })),
      files: ['../home/.cache/node-gyp/24.1.0/include/node/node.h'],
    },
  ],
})

const rustup = (version: string, ...args: string[]) => ({
  files: ['../home/rustup/toolchains', '../home/rustup/update-hashes'],
  // These list the components in the order in which their downloads have ended.
  unsteady: /rustlib\/(?:components|multirust-config\.toml)$/,
  run: async (machine: ComparedMachine, site: SiteStandIn) => {
    const variables = { ...(await setUp(machine, 'rustup', site)), RUSTUP_HOME: join(machine.home, 'rustup') }
    await machine.run(RUSTUP, [...args, 'stable', '--no-self-update'], { variables, isListing: true })
    const { stdout } = await machine.run(RUSTUP, ['run', 'stable', 'rustc'], { variables })
    assert.equal(stdout, `rustc ${version}\n`)
  },
})

compare({
  format: 'generic',
  title: 'rustup installs and updates Rust',
  clients: [RUSTUP],
  upstream: async () => {
    const site = await siteStandIn()
    releaseRust(site, '1.90.0', 60, { server: rustupServer() })
    return site
  },
  remote: () => ({ settings: { preset: 'rustup' } }),
  steps: [
    { title: 'the stable channel, with a component', ...rustup('1.90.0', 'toolchain', 'install', '-c', 'rustfmt') },
    { title: 'an update that finds nothing reads only the checksum', ...rustup('1.90.0', 'update') },
    {
      title: 'an update after a release',
      change: (site) => releaseRust(site, '1.91.0', 10, { server: rustupServer() }),
      ...rustup('1.91.0', 'update'),
    },
    { title: 'a new machine after that release', isOnNewMachine: true, ...rustup('1.91.0', 'toolchain', 'install') },
  ],
})

compare({
  format: 'generic',
  title: 'uv installs Python',
  clients: [UV],
  upstream: siteStandIn,
  remote: () => ({ settings: { preset: 'uv-python' } }),
  steps: [
    {
      title: 'a build with a plus in its name',
      run: async (machine, site) => {
        const variables = await setUp(machine, 'uv-python', site)
        const python = tgz([
          ...folders('python', 'python/bin'),
          script('python/bin/python3.13', 'Python 3.13.1'),
          ...SYSCONFIG,
        ])
        const list = releasePython(site, '3.13.1', python, uvServer())
        await machine.write({ 'pythons.json': list })
        await machine.run(UV, ['python', 'install', '3.13.1', '--python-downloads-json-url', 'pythons.json'], {
          variables,
        })
      },
      files: ['../home/.local/share/uv/python'],
    },
  ],
})

const go = (version: string) => ({
  files: ['../home/.local/share/mise/installs/go'],
  unsteady: /\/\.mise[\w.-]*$/,
  run: async (machine: ComparedMachine, site: SiteStandIn) => {
    const { stdout } = await machine.run(MISE, ['exec', `go@${version}`, '--', 'go'], {
      variables: await setUp(machine, 'go', site),
    })
    assert.match(stdout, new RegExp(`go${version}\n$`))
    await machine.run(program('curl'), ['-fsS', `${machine.url}?mode=json`], { isListing: true })
  },
})

function releaseGo(site: SiteStandIn, version: string): void {
  const path = `go${version}.linux-${process.arch === 'x64' ? 'amd64' : 'arm64'}.tar.gz`
  site.put(`${path}.sha256`, site.put(path, tgz([...folders('go', 'go/bin'), script('go/bin/go', `go${version}`)])))
  site.put('?mode=json', JSON.stringify([{ version: `go${version}` }]), {
    headers: { 'content-type': 'application/json' },
  })
}

compare({
  format: 'generic',
  title: 'mise installs Go, and a script reads the list of releases',
  clients: [MISE],
  upstream: siteStandIn,
  remote: () => ({ settings: { preset: 'go' } }),
  steps: [
    { title: 'a release', change: (site) => releaseGo(site, '1.26.1'), ...go('1.26.1') },
    { title: 'the next one', change: (site) => releaseGo(site, '1.26.2'), ...go('1.26.2') },
  ],
})
