/**
 * One fleet, and for each format one real client that fetches from the node what was published at the primary. `test/clients` tries each
 * client in everything that it can do.
 */
import assert from 'node:assert/strict'
import { cp, mkdir, readdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { packageRoot } from '../deploy/root.js'
import { formats } from '../formats/index.js'
import { plant } from './access/flowers.js'
import { APK } from './clients/apk.js'
import { built, type Client, missing, newHome, ofPython, program, succeeds } from './clients/client.js'
import { aptRoot } from './support/apt-root.js'
import { type TestFleet, testFleet, until, untilDespiteErrors } from './support/fleet.js'
import { pointerOf } from './support/lfs-object.js'
import type { SendOptions } from './support/memory-fleet.js'

interface Visit {
  client: Client
  /** Command lines, one after the other. */
  runs: string[][]
  variables?: Record<string, string>
  /** Contents by path in the folder of the client, which is its home as well. */
  files?: Record<string, string>
  /** The file that the client leaves there. */
  leaves: string
  /** An index over the whole repository, which follows a publish a little later. */
  index?: () => Promise<string>
}

const MAVEN_PLUGINS = join(packageRoot(), '.build', 'clients', 'maven-plugins')

/** `url`: of a repository at the node that has the package moss. `folder`: of the client. */
const VISITS: Record<string, (url: string, folder: string) => Visit | Promise<Visit>> = {
  generic: (url) => ({ client: program('curl'), runs: [['-fsSO', `${url}/moss/file.txt`]], leaves: 'file.txt' }),
  alpine: async (url, folder) => {
    await untilDespiteErrors(async () => (await textOf(`${url}/keys.txt`)).startsWith('cairn-'))
    const key = (await textOf(`${url}/keys.txt`)).trim()
    const source = ['--root', folder, '--arch', 'x86_64', '--no-cache', '-X', `${url}/edge/main`]
    return {
      client: APK,
      runs: [['fetch', ...source, 'moss']],
      files: { [`etc/apk/keys/${key}`]: await textOf(`${url}/key`) },
      leaves: 'moss-1.0.0.apk',
      index: () => textOf(`${url}/edge/main/x86_64/APKINDEX.tar.gz`),
    }
  },
  cargo: (url) => ({
    client: program('cargo'),
    runs: [['fetch']],
    files: {
      '.cargo/config.toml': `[registries.cairn]\nindex = "sparse+${url}/"\n`,
      'Cargo.toml': `[package]\nname = "meadow"\nversion = "1.0.0"\nedition = "2021"\n
[dependencies]\nmoss = { version = "1", registry = "cairn" }\n`,
      'src/lib.rs': '',
    },
    leaves: 'moss-1.0.0.crate',
  }),
  composer: (url) => ({
    client: program('composer'),
    runs: [['require', 'acme/moss', '--no-interaction']],
    files: {
      'composer.json': JSON.stringify({
        repositories: { cairn: { type: 'composer', url }, packagist: false },
        config: { 'secure-http': false },
      }),
    },
    leaves: 'vendor/acme/moss/code.txt',
  }),
  conan: (url) => ({
    client: ofPython('conan'),
    runs: [['download', 'moss/1.0.0', '-r', 'cairn']],
    files: { '.conan2/remotes.json': JSON.stringify({ remotes: [{ name: 'cairn', url, verify_ssl: true }] }) },
    leaves: 'conan_package.tgz',
  }),
  conda: (url, folder) => ({
    client: built('micromamba'),
    runs: [
      ['create', '--yes', '--no-rc', '--prefix', `${folder}/out`, '--override-channels', '--channel', url, 'moss'],
    ],
    variables: { MAMBA_ROOT_PREFIX: `${folder}/mamba` },
    leaves: 'out/share/moss.txt',
  }),
  debian: async (url, folder) => ({
    client: program('apt-get'),
    runs: [['update'], ['download', 'moss']],
    variables: await aptRoot(folder, { 'etc/apt/sources.list': `deb [trusted=yes] ${url} stable main\n` }),
    leaves: 'moss_1.0_amd64.deb',
    index: () => textOf(`${url}/dists/stable/main/binary-amd64/Packages.gz`),
  }),
  gitlfs: (url) => {
    const { oid, size } = pointerOf('a moss')
    const { name, command } = built('git-lfs')
    return {
      client: { name, command: command && ['sh', '-c', 'git init -q && "$0" "$@" < pointer', ...command] },
      runs: [['smudge']],
      files: {
        '.lfsconfig': `[lfs]\nurl = ${url}/moss\n`,
        pointer: `version https://git-lfs.github.com/spec/v1\noid sha256:${oid}\nsize ${size}\n`,
      },
      leaves: oid,
    }
  },
  go: (url) => ({
    client: program('go'),
    runs: [['mod', 'download', 'example.com/moss@v1.0.0']],
    variables: { GOPROXY: url, GONOSUMDB: 'example.com', GOFLAGS: '-modcacherw', GOTOOLCHAIN: 'local' },
    leaves: 'v1.0.0.zip',
  }),
  helm: (url) => ({
    client: built('helm'),
    runs: [['pull', 'moss', '--repo', url]],
    leaves: 'moss-1.0.0.tgz',
    index: () => textOf(`${url}/index.yaml`),
  }),
  huggingface: (url) => ({
    client: built('hf'),
    runs: [['download', 'acme/moss']],
    variables: { HF_ENDPOINT: url, HF_HUB_DISABLE_TELEMETRY: '1', HF_HUB_DISABLE_UPDATE_CHECK: '1' },
    leaves: 'file.txt',
  }),
  maven: async (url, folder) => {
    const client = program('mvn')
    const copy = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy'
    const own = ['-B', '-q', '-s', 'settings.xml', `-Dmaven.repo.local=${folder}/repository`]
    await cp(MAVEN_PLUGINS, join(folder, 'repository'), { recursive: true }).catch(() => {
      client.command = undefined
    })
    return {
      client,
      runs: [[...own, copy, '-Dartifact=com.example:moss:1.0.0', '-DoutputDirectory=out']],
      files: {
        'settings.xml': `<settings><mirrors><mirror><id>cairn</id><mirrorOf>*</mirrorOf><url>${url}</url></mirror></mirrors></settings>`,
      },
      leaves: 'out/moss-1.0.0.jar',
    }
  },
  npm: (url) => ({
    client: program('npm'),
    runs: [['pack', 'moss', '--registry', `${url}/`]],
    leaves: 'moss-1.0.0.tgz',
  }),
  nuget: (url) => ({
    client: built('nuget-5'),
    runs: [['install', 'moss', '-Source', `${url}/v3/index.json`, '-OutputDirectory', 'out', '-NonInteractive']],
    leaves: 'out/moss.1.0.0/moss.1.0.0.nupkg',
  }),
  oci: (url) => {
    const { host, pathname } = new URL(url)
    const image = `docker://${host}/${pathname.split('/').at(-1)}/moss:latest`
    return {
      client: program('skopeo'),
      runs: [['copy', '--src-tls-verify=false', image, 'dir:out']],
      leaves: 'out/manifest.json',
    }
  },
  pypi: (url) => ({
    client: program('pip3'),
    runs: [['download', 'moss', '--no-deps', '--index-url', `${url}/simple/`]],
    leaves: 'moss-1.0.0-py3-none-any.whl',
  }),
  rpm: (url, folder) => ({
    client: program('dnf'),
    runs: [['-c', 'dnf.conf', `--installroot=${folder}/root`, '--releasever=9', '-y', 'makecache']],
    files: {
      'dnf.conf': `[main]\ncachedir=${folder}/cache\npersistdir=${folder}/state\nlogdir=${folder}/log\nreposdir=none\nvarsdir=none
pluginconfpath=/none\n[cairn]\nname=cairn\nbaseurl=${url}\nrepo_gpgcheck=1\ngpgkey=${url}/repodata/repomd.xml.key\n`,
    },
    leaves: 'primary.xml.gz',
    index: async () => {
      const [, list] = /href="([^"]*primary\.xml\.gz)"/.exec(await textOf(`${url}/repodata/repomd.xml`)) ?? []
      return list === undefined ? '' : textOf(`${url}/${list}`)
    },
  }),
  rubygems: (url) => ({
    client: program('gem'),
    runs: [['fetch', 'moss', '--clear-sources', '--source', `${url}/`]],
    leaves: 'moss-1.0.0.gem',
    index: () => textOf(`${url}/versions`),
  }),
  terraform: (url) => {
    const { host } = new URL(url)
    return {
      client: built('tofu'),
      runs: [['init']],
      variables: { CHECKPOINT_DISABLE: '1' },
      files: {
        '.terraformrc': `host "${host}" {\n  services = { "providers.v1" = "${url}/v1/providers/" }\n}\n`,
        'main.tf': `terraform {\n  required_providers {\n    moss = { source = "${host}/acme/moss" }\n  }\n}\n`,
      },
      leaves: 'terraform-provider-moss',
    }
  },
}

describe('a real client fetches from a node', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    const send = (path: string, { method, headers, body }: SendOptions = {}) =>
      fetch(fleet.primaryUrl + path, {
        method,
        headers: { ...headers, authorization: fleet.admin },
        body,
      } as RequestInit)
    for (const { name } of formats) {
      await fleet.api('POST', '/api/v1/repositories', { key: `${name}-own`, format: name, is_public: true })
      await plant(send, `/repository/${name}-own`, name, 'moss')
    }
    const number = async (url: string | undefined) =>
      ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
    await until(async () => (await number(fleet.nodeUrls[0])) >= (await number(fleet.primaryUrl)))
  })
  after(() => fleet.close())

  for (const { name } of formats)
    it(`a package of the format ${name}`, async (t) => {
      const home = await newHome(fleet.dir)
      const visit = await VISITS[name]?.(`${fleet.nodeUrls[0]}/repository/${name}-own`, home)
      assert.ok(visit, 'no client is known')
      const { client, runs, variables = {}, files = {}, leaves, index } = visit
      const { skip } = missing(client)
      if (skip) return t.skip(skip)
      for (const [path, content] of Object.entries(files)) {
        await mkdir(dirname(join(home, path)), { recursive: true })
        await writeFile(join(home, path), content)
      }
      if (index) await untilDespiteErrors(async () => (await index()).includes('moss'))
      for (const args of runs) await succeeds(client, args, { cwd: home, home, variables })
      const left = await readdir(home, { recursive: true })
      assert.ok(
        left.some((path) => path.endsWith(leaves)),
        left.join('\n'),
      )
    })
})

async function textOf(url: string): Promise<string> {
  const bytes = Buffer.from(await (await fetch(url)).arrayBuffer())
  return (bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).toString()
}
