/**
 * A machine with nothing but `cairn`, curl, tar and a shell, and with no route except to a node, follows the manual to install Node, Python
 * and Rust, and builds a project in each. Stand-ins of the download sites hold real toolchains, which are packed from those of this machine.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFile, mkdir, readFile, realpath, symlink, writeFile } from 'node:fs/promises'
import { connect, createServer, type Server } from 'node:net'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { plant } from '../access/flowers.js'
import { NODE_PLATFORM, RUST_HOST, releaseNode, releasePython, releaseRust } from '../formats/generic/sites/releases.js'
import { type SiteStandIn, siteStandIn } from '../formats/generic/sites/stand-in.js'
import { RUSTUP, rustupServer, UV, uvServer } from '../formats/generic/sites/tools.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { manualBlock } from '../support/manual-blocks.js'
import { missing, newHome, program, succeeds } from './client.js'
import { machinesMissing, NamespaceMachine } from './machine.js'
import { cutOff } from './nodes.js'

const BASIC = 'sh bash curl tar gzip sed cut mkdir chmod cat env uname dirname'.split(' ')
const PYTHON = join(packageRoot(), '.build', 'clients', 'site-python')
const RELAY = `const net = require('net'), [socket, port] = process.argv.slice(1)
  net.createServer((one) => one.on('error', () => {}).pipe(net.connect(socket).on('error', () => one.destroy())).pipe(one)).listen(port, '127.0.0.1')`
const PROJECTS = `
  export PATH=~/.local/bin:~/.cargo/bin:$PATH
  . ~/.profile
  cairn connect --yes --repository npm-local --repository pypi-local >&2
  mkdir web && cd web && npm init -y >&2 && npm install --no-audit moss >&2
  node -p "process.version + ' ' + require('moss/package.json').name"
  cd && uv venv -q --managed-python && uv pip install -q moss
  .venv/bin/python -c "import importlib.metadata as m, sys; print(sys.version[:4], m.distribution('moss').name)"
  cargo new -q --lib --vcs none tool && cd tool && cargo add -q moss --registry cargo-local && cargo build -q
  cargo tree --prefix none | cut -d ' ' -f 1`

const skip = machinesMissing() || missing(RUSTUP).skip || missing(UV).skip

describe('a machine that reaches only a node', { skip }, () => {
  let fleet: TestFleet
  let relay: Server
  let pythons = ''
  const sites: Record<string, SiteStandIn> = {}
  const machines: NamespaceMachine[] = []
  const at = (name: string) => join(fleet.dir, name)

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    const create = (fields: object) => fleet.api('POST', '/api/v1/repositories', { is_public: true, ...fields })
    for (const preset of ['node', 'rustup', 'uv-python', 'forge']) {
      sites[preset] = await siteStandIn()
      await create({
        key: preset,
        format: 'generic',
        repo_type: 'remote',
        upstream_url: sites[preset].url,
        settings: { preset },
      })
    }
    for (const format of ['npm', 'pypi', 'cargo']) {
      await create({ key: `${format}-local`, format })
      const send = (path: string, { headers = {}, ...request } = {}) =>
        fetch(fleet.primaryUrl + path, { ...request, headers: { ...headers, authorization: fleet.admin } })
      await plant(send, `/repository/${format}-local`, format, 'moss')
    }
    await releaseToolchains()
    await fleet.settled()
    const port = Number(new URL(fleet.nodeUrls[0] ?? '').port)
    relay = createServer((one) =>
      one
        .on('error', () => {})
        .pipe(connect(port, '127.0.0.1').on('error', () => one.destroy()))
        .pipe(one),
    )
    await once(relay.listen(at('node.socket')), 'listening')
    await mkdir(at('bin'))
    for (const name of BASIC) await symlink(program(name).command?.[0] ?? name, at(`bin/${name}`))
    await copyFile(process.execPath, at('runtime'))
    await writeFile(
      at('bin/cairn'),
      `#!/bin/sh\nexec '${at('runtime')}' '${packageRoot()}/dist/deploy/cairn.js' "$@"\n`,
      { mode: 0o755 },
    )
  })
  after(async () => {
    for (const machine of machines) await machine.close()
    relay?.close()
    await fleet?.close()
    for (const site of Object.values(sites)) await site.close()
  })

  it('installs Node, Python and Rust, and builds a project in each', () => installAndBuild())

  it('a second one does the same while the node is cut off', async () => {
    await cutOff(fleet)
    for (const site of Object.values(sites)) await site.close()
    await installAndBuild()
  })

  async function installAndBuild(): Promise<void> {
    const machine = await NamespaceMachine.boot(fleet.dir)
    machines.push(machine)
    const url = fleet.nodeUrls[0] ?? ''
    await machine.paste(`'${at('runtime')}' -e "${RELAY}" '${at('node.socket')}' ${new URL(url).port} >/dev/null 2>&1 </dev/null &
      curl -fsS --retry 30 --retry-connrefused --retry-delay 1 ${url}/ready`)
    const lines = manualBlock('generic-new-machine: Toolchains for a new machine 1')
      .replaceAll('https://cairn.example', url)
      .replace('--yes', '--yes --anonymous')
      .replace('forge.example', new URL(sites.forge?.url ?? '').host)
      .replaceAll('linux-x64', NODE_PLATFORM)
      .replaceAll('x86_64-unknown-linux-gnu', RUST_HOST)
    // uv's own list has the checksums of the real builds.
    await writeFile(join(machine.home, 'pythons.json'), pythons)
    const bare = `export PATH='${at('bin')}' UV_PYTHON_DOWNLOADS_JSON_URL=~/pythons.json; unset RUSTUP_HOME\n`
    await machine.paste(`${bare}if command -v node python3 cargo rustup uv; then exit 1; fi\n${lines}`)
    const built = await machine.paste(bare + PROJECTS.replace('--yes', '--yes --anonymous'))
    assert.deepEqual(built.split('\n'), [`${process.version} moss`, '3.13 moss', 'tool', 'moss'])
  }

  async function releaseToolchains(): Promise<void> {
    const { node, rustup, forge, 'uv-python': python } = sites
    assert.ok(node && rustup && forge && python)
    const options = { cwd: fleet.dir, home: await newHome(fleet.dir) }
    const shell = (lines: string) => succeeds(program('bash'), ['-ec', lines], options)
    /** Packs paths of a folder below `top`, with the files that `more` writes into the working directory. */
    const pack = async (folder: string, paths: string, top: string, more = '') => {
      await shell(
        `${more}\ntar -I 'gzip -1' -cf packed ${more && 'top'} -C '${folder}' --transform 's,^\\(bin\\|lib\\|uv\\),${top}/&,S' ${paths}; rm -rf top`,
      )
      return readFile(at('packed'))
    }
    const prefix = dirname(dirname(await realpath(process.execPath)))
    releaseNode(node, process.versions.node, 60, await pack(prefix, 'bin/node bin/npm lib/node_modules/npm', 'node'))
    const uv = await pack(dirname(UV.command?.[0] ?? ''), 'uv', 'uv')
    forge.put(`astral-sh/uv/releases/latest/download/uv-${RUST_HOST}.tar.gz`, uv)
    const packedPython = await pack(
      PYTHON,
      '--exclude site-packages --exclude __pycache__ --exclude "libicu*" bin lib',
      'python',
    )
    pythons = releasePython(python, '3.13.1', packedPython, uvServer())
    const sysroot = (await shell('rustc --print sysroot')).trim()
    const archives: Record<string, Buffer> = {}
    const parts = { rustc: 'bin/rustc lib/*.so*', cargo: 'bin/cargo', 'rust-std': `lib/rustlib/${RUST_HOST}/lib/*` }
    for (const [name, globs] of Object.entries(parts)) {
      const files = (await shell(`cd '${sysroot}'; ls -d ${globs}`)).trim().split('\n')
      const manifest = `mkdir -p top/${name}; echo ${name} >top/components; echo 3 >top/rust-installer-version; printf 'file:%s\\n' ${files.join(' ')} >top/${name}/manifest.in`
      archives[name] = await pack(sysroot, files.join(' '), `top/${name}`, manifest)
    }
    releaseRust(rustup, '1.95.0', 60, { server: rustupServer(), archives })
    rustup.putWithSum(`rustup/dist/${RUST_HOST}/rustup-init`, await readFile(RUSTUP.command?.[0] ?? ''))
  }
})
