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
  /** Set if clients would clone. */
  forge?: ForgeProject
}

export interface ForgeProject {
  /** The address for Git, without a slash at its end. */
  project: string
  /** The address of the folder that has the single files of the reference. */
  rawFiles: string
}

const SHORT = /^(?:github\.com|bitbucket\.org)\//
/** The names of hashes, by the number of their digits. */
const HASHES: Record<number, string> = { 32: 'md5', 40: 'sha1', 64: 'sha256', 128: 'sha512' }

function isGitSource(address: string): boolean {
  return SHORT.test(address) || address.startsWith('git::')
}

/** `base`: the URL of the document with the address. Throws `upstream` and `invalid`, without the address, which may contain a secret. */
export function archiveSource(address: string, base: string): ModuleArchiveSource {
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
  const type = url.searchParams.get('archive') ?? /\.(zip|tgz|tar\.gz)$/.exec(path)?.[1]
  if (type !== 'zip' && type !== 'tgz' && type !== 'tar.gz') throw unmirrorable()
  // The other parameters may be signed, so they keep their spelling.
  url.search = url.search
    .slice(1)
    .split('&')
    .filter((one) => !/^(?:archive|checksum)=/.test(one))
    .join('&')
  const promised = checksum ? { promised: promisedBy(checksum) } : {}
  return { url: url.href, ending: type === 'zip' ? 'zip' : 'tar.gz', folder: below, ...promised }
}

/** Clients read TYPE:DIGITS, and take the type from the length if it is left out. */
function promisedBy(checksum: string): PromisedHashes {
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
  const ref = encodePath(searchParams.get('ref') ?? 'HEAD')
  if (ref.includes('..')) throw unmirrorable()
  const isGitLab = hostname.startsWith('gitlab.')
  const url = isGitLab
    ? `${project}/-/archive/${ref}/${lastSegment(project)}.tar.gz`
    : `${project}/${hostname === 'bitbucket.org' ? 'get' : 'archive'}/${ref}.tar.gz`
  const forge = {
    project: origin + pathname.replace(/\/$/, ''),
    rawFiles: `${project}${isGitLab ? '/-' : ''}/raw/${ref}/`,
  }
  return { url, forge }
}

function unmirrorable(): RegistryError {
  const sentence =
    'The upstream names a source for this module that Cairn cannot fetch: only .zip, .tar.gz and Git over HTTP are mirrored'
  return new RegistryError('upstream', sentence)
}
