/** `rust-toolchain.toml`, and the files that rustup downloads for it. Its profile, components and targets travel as the names of files. */
import type { LockContent, LockedVersion, NeededFile, Platform } from '../../../protocol/format/lock-file.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { parseToml, type TomlTable, tableAt, tablesAt, textAt as tomlText } from '../../text/toml.js'
import { platformsFor } from './platforms.js'
import { ifOffered, needed, textAt } from './site-files.js'

export const RUST = 'rust'

/** A package of the channel, and the platform that it is for. */
type RustComponent = { pkg: string | undefined; target: string | undefined }

const CHANNEL =
  /^(stable|beta|nightly|\d{1,3}\.\d{1,4}(?:\.\d{1,3})?(?:-beta(?:\.\d{1,3})?)?)(?:-(\d{4}-\d\d-\d\d))?(?:-([a-z][\w-]{5,60}))?$/

export function readRustToolchain(text: string): LockContent {
  // The older form is a line with the channel.
  const toolchain =
    text.includes('[') || text.includes('=')
      ? tableAt(parseToml(text, 'The file'), 'toolchain')
      : new Map([['channel', text.trim()]])
  const channel = tomlText(toolchain, 'channel')
  const path = tomlText(toolchain, 'path')
  if (path !== undefined) return { locked: [], elsewhere: [`${RUST} (${path})`] }
  if (!channel || /\s/.test(channel)) throw new RegistryError('invalid', 'The file names no channel of Rust')
  return rustToolchain(channel, toolchain)
}

/** `options` may have `profile`, `components` and `targets`. */
export function rustToolchain(channel: string, options: TomlTable): LockContent {
  if (!CHANNEL.test(channel)) {
    const reason = 'It is no channel that rustup downloads'
    return { locked: [], elsewhere: [], unchecked: [{ package: RUST, version: channel.slice(0, 100), reason }] }
  }
  const files = ['profile', 'components', 'targets'].flatMap((option) =>
    [options.get(option) ?? []].flat().flatMap((value) =>
      String(value)
        .split(',')
        .map((one) => ({ name: `${option}:${one.trim()}`, sums: [] })),
    ),
  )
  return { locked: [{ package: RUST, version: channel, files }], elsewhere: [] }
}

export async function findRust(
  repository: Repository,
  { version, files }: LockedVersion,
  platform: Platform | undefined,
): Promise<NeededFile[] | undefined> {
  const [, channel, date, ownHost] = CHANNEL.exec(version) ?? []
  const path = `dist/${date === undefined ? '' : `${date}/`}channel-rust-${channel}.toml`
  const text = channel === undefined ? undefined : await textAt(repository, path)
  if (text === undefined) return undefined
  const manifest = parseToml(text, path)
  const option = (name: string) =>
    files.flatMap((file) => (file.name?.startsWith(`${name}:`) ? file.name.slice(name.length + 1) : []))
  const hosts = (ownHost === undefined ? platformsFor(platform).map(({ rust }) => rust) : [ownHost]).filter(
    (host) => buildOf(manifest, { pkg: 'rust', target: host }).get('available') === true,
  )
  if (hosts.length === 0) return [{ name: `a build of Rust ${version} for this platform`, path: undefined, sums: [] }]
  const components = [
    ...hosts.flatMap((host) => componentsFor(manifest, host, option('profile')[0] ?? 'default', option('components'))),
    ...option('targets').map((target) => ({ pkg: 'rust-std', target })),
  ]
  const archives = new Map(components.map((one) => archiveOf(manifest, one)).map((file) => [file.name, file]))
  const installers = hosts.map((host) => `rustup/dist/${host}/rustup-init${host.includes('windows') ? '.exe' : ''}`)
  const beside = [...(date === undefined ? [] : [`${path}.sha256`]), 'rustup/release-stable.toml', ...installers]
  return [...archives.values(), needed(path), ...(await ifOffered(repository, beside))]
}

/** A profile names components that only some platforms have. A component that the project names must exist. */
function componentsFor(manifest: TomlTable, host: string, profile: string, named: readonly string[]): RustComponent[] {
  const rust = buildOf(manifest, { pkg: 'rust', target: host })
  const [required, optional] = ['components', 'extensions'].map((list) =>
    tablesAt(rust, list).map((one) => ({ pkg: tomlText(one, 'pkg'), target: tomlText(one, 'target') })),
  )
  const offered = [...(required ?? []), ...(optional ?? [])].filter(({ target }) => target === host || target === '*')
  const inProfile = tableAt(manifest, 'profiles').get(profile)
  const renamed = (name: string) => tomlText(tableAt(tableAt(manifest, 'renames'), name), 'to') ?? name
  return [
    ...(Array.isArray(inProfile) ? offered.filter(({ pkg = '' }) => inProfile.includes(pkg)) : (required ?? [])),
    ...named.map(renamed).map((pkg) => offered.find((one) => one.pkg === pkg) ?? { pkg, target: host }),
  ]
}

function buildOf(manifest: TomlTable, { pkg = '', target = '' }: RustComponent): TomlTable {
  return tableAt(tableAt(tableAt(tableAt(manifest, 'pkg'), pkg), 'target'), target)
}

/** rustup prefers the encodings in this order. */
function archiveOf(manifest: TomlTable, component: RustComponent): NeededFile {
  const build = buildOf(manifest, component)
  const encoding = ['zst_', 'xz_', ''].find((one) => tomlText(build, `${one}url`)) ?? ''
  const [, path] = /\/(dist\/[^/]+\/[^/]+)$/.exec(tomlText(build, `${encoding}url`) ?? '') ?? []
  const hash = tomlText(build, `${encoding}hash`)
  if (path === undefined) return { name: `${component.pkg} for ${component.target}`, path, sums: [] }
  return needed(path, ...(hash ? [`sha256:${hash}`] : []))
}
