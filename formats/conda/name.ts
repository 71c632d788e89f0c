/** Names of files and platforms. Clients ask for `SUBDIR/FILE`, which is recorded as `NAME/SUBDIR/FILE`, so that rights can name a package. */
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'

const ARCHITECTURES = {
  linux: '32 64 aarch64 armv6l armv7l loongarch64 ppc ppc64 ppc64le riscv32 riscv64 s390x',
  osx: '64 arm64',
  win: '32 64 arm64',
  freebsd: '32 64 arm64',
  emscripten: 'wasm32 wasm64',
  wasi: 'wasm32',
  zos: 'z',
  android: '32 64 aarch64 armv7a',
  ios: 'arm64',
  iossimulator: '64 arm64',
}

/** The list is closed, because each subdir that a client asks for costs an index, and requests to upstreams. */
export const SUBDIRS: readonly string[] = [
  'noarch',
  ...Object.entries(ARCHITECTURES).flatMap(([system, all]) => all.split(' ').map((one) => `${system}-${one}`)),
]
export const SUBDIR = new RegExp(SUBDIRS.join('|'))

const FILE = /^(\w[\w.-]{0,127})-([\w.+!]{1,64})-([\w.+]{1,128})\.(?:conda|tar\.bz2)$/

export interface CondaFileName {
  /** In lowercase. */
  name: string
  version: string
  build: string
  file: string
}

export interface CondaPath extends CondaFileName {
  subdir: string
  /** The path under which the file is recorded. */
  path: string
}

export function parseFileName(file: string): CondaFileName | undefined {
  const [, name, version = '', build = ''] = FILE.exec(file) ?? []
  return name === undefined ? undefined : { name: name.toLowerCase(), version, build, file }
}

/** Reads any path that ends with `SUBDIR/FILE`. */
export function parseEnding(path: string): CondaPath | undefined {
  const [subdir = '', file = ''] = path.split('/').slice(-2)
  const named = SUBDIRS.includes(subdir) ? parseFileName(file) : undefined
  return named && { ...named, subdir, path: recordedPath(named, subdir) }
}

/** Reads a path as it is recorded. */
export function parsePath(path: string): CondaPath | undefined {
  const parsed = parseEnding(path)
  return parsed?.path === path ? parsed : undefined
}

/** The `.conda` and the `.tar.bz2` with one name are the same build. */
export function buildOf(path: string): string | undefined {
  return parsePath(path) && path.replace(/\.(?:conda|tar\.bz2)$/, '')
}

export function recordedPath({ name, file }: CondaFileName, subdir: string): string {
  return `${name}/${subdir}/${file}`
}

/** The place of a recorded file in a channel. */
export function channelPath(path: string): string {
  return path.slice(path.indexOf('/') + 1)
}

/** Other registries have several channels in the folders of one repository. A local repository here answers for all of them. */
export function ownPath(path: string, { type }: RepositoryRecord): string {
  const segments = path.split('/')
  const last = segments.at(-1) ?? ''
  const packaged = parseEnding(path)
  if (type !== 'local') return packaged && segments.length === 3 ? `/${packaged.path}` : path
  if (parseFileName(last)) return `/${packaged?.path ?? last}`
  const index = segments.slice(segments.at(-2) === 'shards' ? -3 : -2)
  return SUBDIRS.includes(index[0] ?? '') && /\.(?:json|zst)$/.test(last) ? `/${index.join('/')}` : path
}
