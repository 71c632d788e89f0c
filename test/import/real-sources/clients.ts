/** How the real client of each format builds, publishes and installs the package `moss`. It is configured alike for Cairn and for others. */
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, type Client, ofPython, program } from '../../clients/client.js'
import { type ClientMachine, GPG, SIGNER, type Workshop } from './workshop.js'

export interface RegistryLogin {
  /** Without a slash at the end. */
  url: string
  user: string
  token: string
}

export interface PackageClient {
  needs: Client[]
  /** Returns the paths of the files that it has built, or of Conan's cache. */
  publish(shop: Workshop, to: RegistryLogin, version: string): Promise<string[]>
  /** Installs the newest version on a new machine, checks its signature if it has one, and returns the version. */
  install(shop: Workshop, from: RegistryLogin): Promise<string | undefined>
}

export const [HELM, GEM, NUGET] = [built('helm'), program('gem'), built('nuget-5')]
export const CONAN = ofPython('conan')
const [CARGO, CURL, BUNDLE] = [program('cargo'), program('curl'), program('bundle')]
const [DNF, RPMBUILD, RPMSIGN] = [program('dnf'), program('rpmbuild'), program('rpmsign')]

const cargo: PackageClient = {
  needs: [CARGO],
  async publish(shop, to, version) {
    const { home, run } = await cargoProject(shop, to, `name = "moss"\nversion = "${version}"\n[features]\ngreen = []`)
    for (const verb of ['package', 'publish']) await run(CARGO, `${verb} --no-verify --registry old`)
    return [join(home, `target/package/moss-${version}.crate`)]
  },
  async install(shop, from) {
    const needs = 'moss = { version = "*", registry = "old", features = ["green"] }'
    const { home, run } = await cargoProject(shop, from, `name = "app"\n[dependencies]\n${needs}`)
    await run(CARGO, 'fetch')
    return /"moss"\nversion = "(.+)"/.exec(await readFile(join(home, 'Cargo.lock'), 'utf8'))?.[1]
  },
}

function cargoProject(shop: Workshop, { url, token }: RegistryLogin, manifest: string): Promise<ClientMachine> {
  return shop.machine({
    '.cargo/config.toml': `[registry]\ndefault = "old"\n[registries.old]\nindex = "sparse+${url}/"\ncredential-provider = "cargo:token"`,
    '.cargo/credentials.toml': `[registries.old]\ntoken = "Bearer ${token}"`,
    'Cargo.toml': `[package]\nedition = "2021"\ninclude = ["/src"]\n${manifest}`,
    'src/lib.rs': '',
  })
}

const conan: PackageClient = {
  needs: [CONAN],
  async publish(shop, to, version) {
    const { home, run } = await conanProject(shop, to)
    await run(CONAN, `create . --no-remote --version ${version}`)
    await run(CONAN, 'upload moss/* -r old -c')
    return [join(home, '.conan2')]
  },
  async install(shop, from) {
    const { run } = await conanProject(shop, from)
    return /"moss\/([\d.]+)#/.exec(await run(CONAN, 'install --requires moss/[*] -r old -f json'))?.[1]
  },
}

function conanProject(shop: Workshop, { url, user, token }: RegistryLogin): Promise<ClientMachine> {
  const files = {
    '.conan2/profiles/default': '[settings]\nos=Linux\n',
    '.conan2/remotes.json': JSON.stringify({ remotes: [{ name: 'old', url, verify_ssl: true }] }),
    'conanfile.py':
      'from conan import ConanFile\nclass Moss(ConanFile):\n  name, settings, exports_sources = "moss", "os", "moss.h"\n',
    'moss.h': '#pragma once\n',
  }
  return shop.machine(files, { CONAN_LOGIN_USERNAME: user, CONAN_PASSWORD: token })
}

const helm: PackageClient = {
  needs: [HELM, CURL],
  async publish(shop, { url, user, token }, version) {
    const { home, run } = await shop.machine({ 'moss/Chart.yaml': `apiVersion: v2\nname: moss\nversion: ${version}\n` })
    const file = join(home, `moss-${version}.tgz`)
    await run(HELM, `package moss --sign --key ${SIGNER} --keyring ${shop.keys}/secret.gpg`)
    await run(CURL, `-sS --fail-with-body -u ${user}:${token} -X POST -T ${file} ${url}/api/charts`)
    return [file, `${file}.prov`]
  },
  async install(shop, { url, user, token }) {
    const { run } = await shop.machine()
    return /^version: (.+)/m.exec(
      await run(HELM, `show chart moss --repo ${url} --username ${user} --password ${token}`),
    )?.[1]
  },
}

const nuget: PackageClient = {
  needs: [NUGET],
  async publish(shop, to, version) {
    const { home, run } = await nugetProject(shop, to)
    await run(NUGET, `pack Moss.nuspec -Version ${version}`)
    await run(NUGET, `push Moss.${version}.nupkg -Source old -ApiKey ${to.token} -NonInteractive`)
    return [join(home, `Moss.${version}.nupkg`)]
  },
  install: async (shop, from) => nugetInstall(await nugetProject(shop, from)),
}

export function nugetProject(shop: Workshop, { url, user, token }: RegistryLogin): Promise<ClientMachine> {
  return shop.machine({
    'nuget.config': `<configuration><packageSources><clear/><add key="old" value="${url}/index.json"/></packageSources>
      <packageSourceCredentials><old><add key="Username" value="${user}"/><add key="ClearTextPassword" value="${token}"/></old>
      </packageSourceCredentials></configuration>`,
    'Moss.nuspec': `<package><metadata><id>Moss</id><version>0.0.0</version><authors>Acme</authors><description>Moss</description>
      </metadata><files><file src="moss.dll" target="lib/net45"/></files></package>`,
    'moss.dll': 'moss',
  })
}

export async function nugetInstall({ home, run }: ClientMachine): Promise<string | undefined> {
  await run(NUGET, 'install Moss -Source old -OutputDirectory out -NonInteractive')
  return (await readdir(join(home, 'out')))[0]?.replace('Moss.', '')
}

const rpm: PackageClient = {
  needs: [DNF, RPMBUILD, RPMSIGN, CURL],
  async publish(shop, { url, user, token }, version) {
    const spec = `Name: moss\nVersion: ${version}\nRelease: 1\nSummary: Moss\nLicense: MIT\nBuildArch: noarch\n%description\nMoss\n%files\n`
    const { home, run } = await shop.machine({
      'moss.spec': spec,
      '.rpmmacros': `%_gpg_name ${SIGNER}\n%__gpg ${GPG.command?.[0]}\n`,
    })
    const file = join(home, `rpmbuild/RPMS/noarch/moss-${version}-1.noarch.rpm`)
    await run(RPMBUILD, '-bb moss.spec')
    await run(RPMSIGN, `--addsign ${file}`)
    await run(CURL, `-sS --fail-with-body -u ${user}:${token} -T ${file} ${url}/upload`)
    return [file]
  },
  async install(shop, from) {
    const output = await (await dnfMachine(shop, from))('install moss')
    assert.match(output, /Key imported successfully/)
    return /Installed:\s+moss-([\d.]+)/.exec(output)?.[1]
  },
}

/** Returns a function that runs dnf in a root folder of its own. */
export async function dnfMachine(
  shop: Workshop,
  { url, user, token }: RegistryLogin,
): Promise<(line: string) => Promise<string>> {
  const repository = `baseurl=${url}\nusername=${user}\npassword=${token}\ngpgcheck=1\ngpgkey=file://${shop.keys}/public.asc`
  const { home, run } = await shop.machine({
    'dnf.conf': `[main]\nreposdir=/none\nplugins=0\n[old]\nname=old\n${repository}\n`,
  })
  return (line) => run(DNF, `-c ${home}/dnf.conf --installroot=${home}/root --releasever=9 -y ${line}`)
}

const rubygems: PackageClient = {
  needs: [GEM, BUNDLE],
  async publish(shop, { url, token }, version) {
    const spec = `Gem::Specification.new("moss", "${version}") { |s| s.summary = "Moss"; s.authors = ["Acme"]; s.files = ["lib/moss.rb"] }`
    const files = { 'moss.gemspec': spec, 'lib/moss.rb': '', '.gemrc': `:sources: ["${url}/"]` }
    const { home, run } = await shop.machine(files, { GEM_HOST_API_KEY: `Bearer ${token}` })
    await run(GEM, 'build moss.gemspec')
    await run(GEM, `push moss-${version}.gem --host ${url}`)
    return [join(home, `moss-${version}.gem`)]
  },
  async install(shop, { url, user, token }) {
    const Gemfile = `source "${url.replace('//', `//${user}:${token}@`)}"\ngem "moss"\n`
    const { run } = await shop.machine({ Gemfile }, { BUNDLE_PATH: 'gems', BUNDLE_DISABLE_VERSION_CHECK: 'true' })
    return /Installing moss (\S+)/.exec(await run(BUNDLE, 'install'))?.[1]
  },
}

export const CLIENTS = { cargo, conan, helm, nuget, rpm, rubygems }
