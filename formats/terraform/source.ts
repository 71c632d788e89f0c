/**
 * Finds the archive behind the source address that an upstream gives for a module. Most public modules name a Git repository, which clients
 * would clone past Cairn, so the archive that the forge makes of that commit or tag takes its place.
 */

import type { PromisedHashes } from '../../protocol/contract/records/files.js'
import { encodePath } from '../../protocol/http/path.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkedFolder } from './archive.js'
import { type ArchiveEnding, lastSegment } from './name.js'

export interface ModuleArchiveSource {
  url: string
  ending: ArchiveEnding
  /** The folder of the module. A leading `*` stands for the only folder at the top of the archive. */
  folder: string
  /** The address's `?checksum=`. */
  promised?: PromisedHashes
  /** The address of a list of checksums, if `?checksum=` names one. */
  checksumFile?: string
  /** Set for a tar archive that comes with another compression than gzip. */
  compression?: TarCompression
  /** Set if clients would clone. */
  forge?: ForgeProject
}

export type TarCompression = 'xz' | 'bzip2'

/** An address without the ending of an archive. Its server tells the source when it is asked with `?terraform-get=1`. */
export interface ModuleReferral {
  referrer: string
  folder: string
}

export interface ForgeProject {
  /** The address for Git, without a slash at its end. */
  project: string
  /** A commit, a tag, a branch or HEAD. */
  reference: string
  /** The address of the folder that has the single files of the reference. */
  rawFiles: string
}

const SHORT = /^(?:github\.com|bitbucket\.org)\//
/** The types of archives that clients unpack into a folder. */
const ARCHIVES = new Map<string, Pick<ModuleArchiveSource, 'ending' | 'compression'>>([
  ['zip', { ending: 'zip' }],
  ['tar.gz', { ending: 'tar.gz' }],
  ['tgz', { ending: 'tar.gz' }],
  ['tar.xz', { ending: 'tar.gz', compression: 'xz' }],
  ['txz', { ending: 'tar.gz', compression: 'xz' }],
  ['tar.bz2', { ending: 'tar.gz', compression: 'bzip2' }],
  ['tar.tbz2', { ending: 'tar.gz', compression: 'bzip2' }],
  ['tbz2', { ending: 'tar.gz', compression: 'bzip2' }],
])
/** The names of hashes, by the number of their digits. */
const HASHES: Record<number, string> = { 32: 'md5', 40: 'sha1', 64: 'sha256', 128: 'sha512' }

function isGitSource(address: string): boolean {
  return SHORT.test(address) || address.startsWith('git::')
}

/** `base`: the URL of the document with the address. Throws `upstream` and `invalid`, without the address, which may contain a secret. */
export function archiveSource(address: string, base: string): ModuleArchiveSource | ModuleReferral {
  const written = SHORT.test(address) ? `https://${address}` : address.replace(/^(?:git|https?)::/, '')
  if (!/^(?:https?:\/|\.{0,2})\//.test(written) || !URL.canParse(written, base)) throw unmirrorable()
  const url = new URL(written, base)
  const [path = '', below = ''] = url.pathname.split('//', 2)
  checkedFolder(below.replace(/^\*(?:\/|$)/, ''))
  url.pathname = path
  const checksum = url.searchParams.get('checksum')
  if (isGitSource(address)) {
    if (checksum) throw uncheckable()
    return { ...atForge(url), ending: 'tar.gz', folder: below === '' ? '*' : `*/${below}` }
  }
  const type = url.searchParams.get('archive') ?? [...ARCHIVES.keys()].find((one) => path.endsWith(`.${one}`))
  const archive = ARCHIVES.get(type ?? '')
  if (type !== undefined && !archive) throw unmirrorable()
  // The other parameters may be signed, so they keep their spelling.
  url.search = url.search
    .slice(1)
    .split('&')
    .filter((one) => !/^(?:archive|checksum)=/.test(one))
    .join('&')
  if (!archive && checksum) throw uncheckable()
  if (!archive) return { referrer: `${url.href}${url.search ? '&' : '?'}terraform-get=1`, folder: below }
  const found = { url: url.href, ...archive, folder: below }
  if (checksum?.startsWith('file:')) return { ...found, checksumFile: checksum.slice('file:'.length) }
  return checksum ? { ...found, promised: promisedBy(checksum) } : found
}

/** Clients read TYPE:DIGITS, and take the type from the length if it is left out. */
export function promisedBy(checksum: string): PromisedHashes {
  const [, named, digits = ''] = /^(?:(\w{1,6}):)?([0-9a-f]+)$/.exec(checksum.toLowerCase()) ?? []
  const hash = HASHES[digits.length]
  if (hash === undefined || (named ?? hash) !== hash) throw uncheckable()
  return { [hash]: digits }
}

function uncheckable(): RegistryError {
  const sentence =
    'The upstream names a checksum for this module that Cairn cannot compare: only the MD5, SHA-1, SHA-256 or SHA-512 of an archive can be'
  return new RegistryError('upstream', sentence)
}

/** GitHub, Gitea and Forgejo share one form of address. */
function atForge({ origin, hostname, pathname, searchParams }: URL): { url: string; forge: ForgeProject } {
  const project = origin + pathname.replace(/(?:\.git)?\/?$/, '')
  const reference = searchParams.get('ref') ?? 'HEAD'
  const ref = encodePath(reference)
  if (ref.includes('..')) throw unmirrorable()
  const isGitLab = hostname.startsWith('gitlab.')
  const url = isGitLab
    ? `${project}/-/archive/${ref}/${lastSegment(project)}.tar.gz`
    : `${project}/${hostname === 'bitbucket.org' ? 'get' : 'archive'}/${ref}.tar.gz`
  const forge = {
    project: origin + pathname.replace(/\/$/, ''),
    reference,
    rawFiles: `${project}${isGitLab ? '/-' : ''}/raw/${ref}/`,
  }
  return { url, forge }
}

export function unmirrorable(): RegistryError {
  const sentence =
    'The upstream names a source for this module that Cairn cannot fetch: only archives and Git over HTTP are mirrored'
  return new RegistryError('upstream', sentence)
}
