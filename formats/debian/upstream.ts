/**
 * Reads other APT repositories as upstreams. Everything is passed on unchanged, because their indexes are signed. A package has no list of
 * its own versions there, and may have any path, so its name and version are read from the package itself.
 */

import { posix } from 'node:path'
import type { Digest, HashName } from '../../protocol/contract/records/files.js'
import type {
  ListAudience,
  MergedPart,
  NamedList,
  SignedDocument,
  UpstreamIndexSupport,
} from '../../protocol/format/index-set.js'
import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { readBeginning } from '../archive/beginning.js'
import { filesBeside } from '../text/beside.js'
import { signedText } from '../text/clear-signed.js'
import { sourceEntry } from './advisories.js'
import { withoutClaims } from './claims.js'
import { DebReader } from './deb.js'
import { filesInStanza } from './listed-files.js'
import { FLAT_SET, lastingPath } from './lists.js'
import { canonicalName } from './name.js'
import { readOffer } from './offer.js'
import { REPEATS_ALL } from './release.js'

/** {package}_{version}_{architecture}.deb, {package}_{version}.dsc, {package}_{version}.orig.tar.xz … */
const PACKAGE =
  /(?:^|\/)([A-Za-z0-9][A-Za-z0-9.+-]*)_(\d[A-Za-z0-9.+~:-]*?)(?:_[A-Za-z0-9-]+\.[ud]?deb|(?:\.[a-z-]+)?\.(?:dsc|diff\.gz|tar\.[a-z0-9]+)(?:\.asc)?)$/
const BINARY = /\.[ud]?deb$/
/** A suite may have a slash in its name, as in dists/buster/updates/main/binary-amd64/Packages.xz. */
const IN_SUITE =
  /^(dists\/.+?\/)(?:(?:In)?Release$|Release\.gpg$|Contents-|by-hash\/|[^/]+\/(?:by-hash\/|Contents-|(?:binary|installer)-|(?:cnf|debian-installer|dep11|i18n|source)\/))/
const FLAT = /^(.*\/)?(?:(?:In)?Release|Release\.gpg|(?:Packages|Sources|Contents)[^/]*|by-hash\/[^/]+\/[^/]+)$/
const KEY = /\.(?:asc|gpg|key)$/
/** A Release file is read in place. Those of large distributions have some hundred kilobytes. */
const RELEASE_BYTES = 4 * 1024 * 1024
const BY_HASH = /(?:^|\/)by-hash\//
const SHA256_PATH = /(?:^|\/)by-hash\/SHA256\/([0-9a-f]{64})$/
const LIST = /^(.*\/)?(Packages|Sources)(\.(?:gz|xz|zst|bz2|lzma|diff\/Index))?$/
/** The fields with sums. The first one that a Release file has is read. */
const SUMS: readonly { field: string; hash?: HashName }[] = [
  { field: 'SHA256' },
  { field: 'SHA512', hash: 'sha512' },
  { field: 'SHA1', hash: 'sha1' },
  { field: 'MD5Sum', hash: 'md5' },
]

const indexSets: UpstreamIndexSupport = {
  setOf,
  documents: (set) => ['InRelease', 'Release', 'Release.gpg'].map((name) => pathIn(set, name)),
  // dpkg-scanpackages writes a flat repository without a Release file.
  loneLists: (set) =>
    set.startsWith('dists/')
      ? []
      : ['Packages', 'Sources'].map((name) => ['.gz', '.xz', '.bz2', ''].map((ending) => pathIn(set, name + ending))),
  lists: (path, document) => (path.endsWith('.gpg') ? undefined : parseRelease(path, document)),
  signed: signedRelease,
  lastingPath,
  digestIn: (path) => SHA256_PATH.exec(path)?.[1] as Digest | undefined,
  offers: {
    isList: (path) => /(?:^|\/)Packages(?:\.(?:gz|xz|zst|bz2))?$/.test(path) && !path.includes('/debian-installer/'),
    entries: { end: '\n\n' },
    read: readOffer,
    namesFiles: (path) => /(?:^|\/)(?:Packages|Sources)(?:\.(?:gz|xz|zst|bz2))?$/.test(path),
    filesIn: (list, stanza) => {
      // Clients of a flat repository may have its folder in their address, and then the list names files without it.
      const folder = list.startsWith('dists/') ? '' : list.slice(0, list.lastIndexOf('/') + 1)
      return filesInStanza(Buffer.from(stanza)).map(({ path, size, digests: { sha256, ...others } = {} }) => {
        const [[kind, value] = []] = Object.entries(others)
        return {
          path: path.startsWith(folder) ? path : posix.join(folder, path),
          promised: sha256 ? { sha256 } : {},
          ...(kind && value && { otherSum: { kind, value: value.toLowerCase() }, size }),
        }
      })
    },
  },
  merging: {
    // The public key is needed before anything else.
    setOf: (path) => (/^key\.(?:asc|gpg)$/.test(path) ? FLAT_SET : undefined),
    keySet: FLAT_SET,
    lists: (path, document) =>
      path.endsWith('.gpg') ? undefined : withoutRepetition(parseRelease(path, document), document),
    partOf,
    audienceOf,
    entries: {
      end: '\n\n',
      after: '',
      nameOf: (stanza) => canonicalName(fieldOf(stanza, /^Package:[ \t]*(\S+)/im)),
      versionOf: (stanza) => fieldOf(stanza, /^Version:[ \t]*(\S+)/im),
      withoutClaims,
    },
  },
}

export const upstream: UpstreamProtocol = {
  whereToFind: 'The URIs in /etc/apt/sources.list.d',
  probe: {
    entry: {
      paths: ['dists/stable/InRelease', 'dists/stable/Release', 'InRelease', 'Release', 'Packages.gz', 'Packages'],
      pattern: /^(?:(?:Suite|Codename|Date|SHA256|MD5Sum|Filename):|.\x8b)/m,
    },
  },
  listing: {
    ask: () => undefined,
    parse: () => {
      throw new RegistryError('upstream', 'APT repositories have no list of the versions of one package')
    },
    packageOf: (path) => packageAt(path).package,
    unlisted: (path) => packageAt(path).version,
  },
  identify: async (body) => {
    const control = await readBeginning(new DebReader(body))
    return (
      control && { package: canonicalName(control.package), version: control.version, meta: sourceEntry(control.text) }
    )
  },
  mutable: isChanging,
  replacesFiles: true,
  indexSets,
}

/** Whether the bytes under a path may change: those of indexes and keys do, unless the path contains their digest. */
export function isChanging(path: string): boolean {
  const isIndex = path.startsWith('dists/') || setOf(path) !== undefined || packageAt(path).package === FLAT_SET
  return isIndex && !isPackage(path) && !BY_HASH.test(path)
}

function pathIn(set: string, name: string): string {
  return set === FLAT_SET ? name : set + name
}

/** Some upstreams keep packages beside their lists. */
function isPackage(path: string): boolean {
  return BINARY.test(path) || PACKAGE.test(path)
}

function setOf(path: string): string | undefined {
  if (isPackage(path)) return undefined
  if (path.startsWith('dists/')) return IN_SUITE.exec(path)?.[1]
  const flat = FLAT.exec(path)
  return flat ? (flat[1] ?? FLAT_SET) : undefined
}

/** The package whose checksum or signature has this path. */
export function packageBeside(path: string): string[] {
  return filesBeside(path).flatMap((file) => {
    const [, name] = PACKAGE.exec(file) ?? []
    return (name && canonicalName(name)) || []
  })
}

function packageAt(path: string): { package: string; version: string } {
  const [, name, version] = PACKAGE.exec(path) ?? []
  if (name !== undefined && version !== undefined) return { package: canonicalName(name), version }
  // Rules for packages do not apply to indexes, nor to the keys without which nobody can read them.
  return { package: KEY.test(path) ? FLAT_SET : path, version: '' }
}

function signedRelease(documents: ReadonlyMap<string, Uint8Array>): SignedDocument | undefined {
  const named = (name: string) => [...documents].find(([path]) => path.replace(/^.*\//, '') === name) ?? []
  const [path, inRelease] = named('InRelease')
  const clear = inRelease && signedText(inRelease)
  if (path !== undefined && clear) return { path, ...clear, type: 'text' }
  const [release, content] = named('Release')
  const [, signature] = named('Release.gpg')
  if (release === undefined || !content || !signature) return undefined
  return { path: release, content, signatures: Buffer.from(signature).toString('latin1'), type: 'binary' }
}

/** The other forms of a list are compressed differently, or are changes since earlier generations. */
function partOf(path: string): MergedPart | undefined {
  const [, folder = '', name, suffix = ''] = LIST.exec(path) ?? []
  return name === undefined ? undefined : { list: `${folder}${name}.gz`, isText: !suffix.startsWith('.diff') }
}

/** apt installs the highest version from all components of a suite. Sources and the installer's packages have names of their own. */
function audienceOf(list: string): ListAudience {
  const [, architecture] = /(?:^|\/)binary-(?!all\/)([^/]+)\/[^/]+$/.exec(list) ?? []
  const group = list.endsWith('Sources.gz') ? 'sources' : list.includes('/debian-installer/') ? 'installer' : 'packages'
  return { group, architecture }
}

/** Many upstreams list packages for every architecture with those of each one. Their separate list is of no use then. */
function withoutRepetition(lists: ReadonlyMap<string, NamedList>, release: Uint8Array): ReadonlyMap<string, NamedList> {
  if (!REPEATS_ALL.test(Buffer.from(release).toString('latin1'))) return lists
  return new Map([...lists].filter(([path]) => !/(?:^|\/)binary-all\/Packages/.test(path)))
}

function fieldOf(stanza: Uint8Array, field: RegExp): string {
  return field.exec(Buffer.from(stanza.buffer, stanza.byteOffset, stanza.byteLength).toString('latin1'))?.[1] ?? ''
}

/** Reads the lists that a Release file names, signed or not. Throws `invalid`. */
export function parseRelease(path: string, document: Uint8Array): ReadonlyMap<string, NamedList> {
  if (document.length > RELEASE_BYTES) throw pastLimit(path, RELEASE_BYTES, 'bytes')
  // The signed part of a document lacks the last line break.
  const text = `${Buffer.from(document).toString('latin1')}\n`
  const sumsIn = (field: string) => new RegExp(`(?:^|\\n)${field}:[^\\n]*\\n((?: [^\\n]*\\n)*)`, 'i').exec(text)?.[1]
  const found = SUMS.find(({ field }) => sumsIn(field) !== undefined)
  if (!found) throw new RegistryError('invalid', `${path} is no Release file`)
  const { field, hash } = found
  const folder = path.slice(0, path.lastIndexOf('/') + 1)
  return new Map(
    [...(sumsIn(field) ?? '').matchAll(/^ +([0-9a-f]{32,128}) +(\d{1,15}) +(\S+)\r?$/gm)].map(
      ([, digest = '', size, name = '']) => [
        folder + name.replace(/^\.\//, ''),
        { digest, ...(hash ? { hash } : {}), size: Number(size) },
      ],
    ),
  )
}
