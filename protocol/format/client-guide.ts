/**
 * The lines with which a client uses a repository, step by step. They are derived from the client's description (package-client.ts). All
 * texts that tell users about a client are made from them: snippets, the tab Connect, the install commands of a version, and the manual.
 */

/** Commands for a POSIX shell, or the lines of a file. */
export interface ClientLines {
  code: string
  file?: string
  /** Default: the title that all clients have for this step. */
  title?: string
}

export interface ClientGuide {
  client: string
  /** Points the client at the repository for good. */
  configure?: ClientLines
  /** For publishing, and for reading a private repository. */
  logIn?: ClientLines
  install?: ClientLines
  publish?: ClientLines
  /** Default: the settings that are `inCi`, or else the first step that contains the token, with the variable CAIRN_TOKEN instead. */
  ci?: ClientLines
  /** How the client's files name the variable CAIRN_TOKEN. Default: as shells do. */
  ciToken?: string
  /** Installs a version on a machine without settings. Default: `configure` and `install`. */
  installOnce?: ClientLines
}

/** A repository, as the reader of the guide reaches it. */
export interface GuideTarget {
  /** Without a trailing slash. */
  base: string
  key: string
  /** The reader's user name. */
  user: string
  /** Anybody can read it, so that only publishing needs a token. */
  isPublic: boolean
  /** It is a remote repository, or a snapshot of one. */
  isRemote?: boolean
  isVirtual?: boolean
  mirroredSite?: MirroredSite | undefined
  /** What to install. Default: an example. */
  package?: InstalledPackage
  /** The reader's system, as Node names it. Default: Linux, whose lines also work on macOS. */
  platform?: string
}

/** The download site that a repository mirrors, if it has a preset (download-site.ts). */
export interface MirroredSite {
  preset: string
  /** The folders at upstreams that the repository has below their hosts, with a slash at the end. There are none if its paths name no host. */
  addresses: string[]
}

export interface InstalledPackage {
  name: string
  /** The version as people write it; '' for any, and in ecosystems without versions. */
  version: string
  /** Paths of the version's files, the artifact first. */
  files?: readonly string[]
}

/** Placeholder for the reader's token in all lines. Tokens have no characters that need escaping. */
export const TOKEN = 'YOUR-TOKEN'
/** The token in the lines for CI, as a shell names it. */
export const SHELL_TOKEN = '$CAIRN_TOKEN'
export const ANY_PACKAGE: InstalledPackage = { name: 'your-package', version: '' }

export function shell(...lines: string[]): ClientLines {
  return { code: lines.join('\n') }
}

export function linesOf(file: string, ...lines: string[]): ClientLines {
  return { code: lines.join('\n'), file }
}

/** The URL with credentials, for clients that know no other place for them. */
export function withCredentials(url: string, user: string): string {
  return url.replace('://', `://${encodeURIComponent(user)}:${TOKEN}@`)
}

/** The name with the version, if there is one. */
export function exactly({ name, version }: InstalledPackage, separator: string): string {
  return version === '' ? name : `${name}${separator}${version}`
}

/** The URL of the version's first file. */
export function fileAddress(base: string, { files = [] }: InstalledPackage): string {
  return `${base}/${(files[0] ?? '').split('/').map(encodeURIComponent).join('/')}`
}
