/** Releases of Node, Python and Rust at a stand-in, in the layouts that their installers read. Their programs are small scripts. */
import { execFileSync } from 'node:child_process'
import { type Entry, tar, tgz } from '../../../support/tar-writer.js'
import { daysAgo, type SiteStandIn } from './stand-in.js'

export const NODE_PLATFORM = `linux-${process.arch}`
export const RUST_HOST = `${process.arch === 'x64' ? 'x86_64' : 'aarch64'}-unknown-linux-gnu`
export const PLATFORM = `linux/${process.arch === 'x64' ? 'amd64' : 'arm64'}`

export function script(name: string, says: string): Entry {
  return { name, content: `#!/bin/sh\necho "${says}"\n`, patch: (header) => void header.write('0000755\0', 100) }
}

export function folders(...names: string[]): Entry[] {
  return names.map((name) => ({ name: `${name}/`, type: '5', patch: (header) => void header.write('0000755\0', 100) }))
}

function dayOf(days: number): string {
  return daysAgo(days).toISOString().slice(0, 10)
}

/** Releases must be added in order. `archive`: the build for this machine. */
export function releaseNode(site: SiteStandIn, version: string, days: number, archive?: Buffer): void {
  const top = `node-v${version}-${NODE_PLATFORM}`
  const programs = [script(`${top}/bin/node`, `v${version}`), script(`${top}/bin/npm`, '11.0.0')]
  const headers = `node-v${version}/include/node`
  const build = [...folders(top, `${top}/bin`), ...programs]
  const files = {
    [`${top}.tar.gz`]: archive ?? tgz(build),
    ...(!archive && { [`${top}.tar.xz`]: execFileSync('xz', { input: tar(build) }) }),
    [`node-v${version}-darwin-arm64.tar.gz`]: tgz([script('bin/node', `v${version} for macOS`)]),
    [`node-v${version}-headers.tar.gz`]: tgz([{ name: `${headers}/node.h`, content: `// ${version}\n` }]),
  }
  for (const folder of [`v${version}`, 'latest']) {
    const sums = Object.entries(files).map(
      ([name, content]) => `${site.put(`${folder}/${name}`, content, { daysAgo: days })}  ${name}\n`,
    )
    site.put(`${folder}/SHASUMS256.txt`, sums.join(''), { daysAgo: days })
  }
  const row = {
    version: `v${version}`,
    date: dayOf(days),
    files: [NODE_PLATFORM, 'headers'],
    npm: '11.0.0',
    lts: 'Krypton',
  }
  const rows: (typeof row)[] = [row, ...JSON.parse(site.text('index.json') ?? '[]')]
  const table = rows.map(
    ({ version, date, files, npm, lts }) => `${version}\t${date}\t${files}\t${npm}\t-\t-\t-\t-\t-\t${lts}\t-\n`,
  )
  site.put('index.json', `[\n${rows.map((one) => JSON.stringify(one)).join(',\n')}\n]\n`, { daysAgo: days })
  site.put('index.tab', `version\tdate\tfiles\tnpm\tv8\tuv\tzlib\topenssl\tmodules\tlts\tsecurity\n${table.join('')}`, {
    daysAgo: days,
  })
}

/** Returns a list of Pythons for uv, whose own has the checksums of the real builds. `server`: the folder that uv replaces with a mirror. */
export function releasePython(site: SiteStandIn, version: string, archive: Buffer, server: string): string {
  const [major, minor, patch] = version.split('.').map(Number)
  const [family] = RUST_HOST.split('-')
  const name = `cpython-${version}+20260101-${RUST_HOST}-install_only_stripped.tar.gz`
  const sha256 = site.put(`20260101/${name}`, archive)
  site.put('20260101/SHA256SUMS', `${sha256}  ${name}\n`)
  const url = `${server}/20260101/${encodeURIComponent(name)}`
  const build = {
    name: 'cpython',
    arch: { family, variant: null },
    os: 'linux',
    libc: 'gnu',
    major,
    minor,
    patch,
    prerelease: '',
    url,
    sha256,
    variant: null,
  }
  return JSON.stringify({ [`cpython-${version}-linux-${family}-gnu`]: build })
}

export interface RustRelease {
  /** The server that the channel names for its files. rustup replaces only its own default one with a mirror. */
  server: string
  /** The archives of components. Default: rustc and rustfmt as scripts. */
  archives?: Record<string, Buffer>
}

export function releaseRust(site: SiteStandIn, version: string, days: number, { server, archives }: RustRelease): void {
  const day = dayOf(days)
  const packed =
    archives ?? Object.fromEntries(['rustc', 'rustfmt-preview'].map((pkg) => [pkg, rustComponent(pkg, version)]))
  const builds = Object.entries(packed).map(([pkg, content]) => {
    const path = `dist/${day}/${pkg}-${version}-${RUST_HOST}.tar.gz`
    const hash = site.putWithSum(path, content, { daysAgo: days })
    return { pkg, file: `available = true\nurl = "${server}/${path}"\nhash = "${hash}"\n` }
  })
  const head = (pkg: string) => `[pkg.${pkg}]\nversion = "${version}"\n[pkg.${pkg}.target.${RUST_HOST}]\n`
  const isOptional = (pkg: string) => pkg.endsWith('-preview')
  const minimal = JSON.stringify(Object.keys(packed).filter((pkg) => !isOptional(pkg)))
  const manifest = [
    `manifest-version = "2"\ndate = "${day}"\n`,
    ...builds.map(({ pkg, file }) => head(pkg) + file),
    head('rust') + builds[0]?.file,
    ...builds.map(
      ({ pkg }) =>
        `[[pkg.rust.target.${RUST_HOST}.${isOptional(pkg) ? 'extensions' : 'components'}]]\npkg = "${pkg}"\ntarget = "${RUST_HOST}"\n`,
    ),
    archives ? '' : '[renames.rustfmt]\nto = "rustfmt-preview"\n',
    `[profiles]\nminimal = ${minimal}\ndefault = ${minimal}\n`,
  ].join('')
  for (const channel of ['stable', version])
    site.putWithSum(`dist/channel-rust-${channel}.toml`, manifest, { daysAgo: days })
}

function rustComponent(pkg: string, version: string): Buffer {
  const [top, program] = [`${pkg}-${version}-${RUST_HOST}`, pkg.replace('-preview', '')]
  return tgz([
    ...folders(top, `${top}/${pkg}`, `${top}/${pkg}/bin`),
    { name: `${top}/components`, content: `${pkg}\n` },
    { name: `${top}/rust-installer-version`, content: '3\n' },
    { name: `${top}/${pkg}/manifest.in`, content: `file:bin/${program}\n` },
    script(`${top}/${pkg}/bin/${program}`, `${program} ${version}`),
  ])
}
