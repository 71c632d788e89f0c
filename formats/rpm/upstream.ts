/**
 * Reads other RPM repositories as upstreams, and passes everything on unchanged, because their indexes are signed. A package has no list of
 * its own versions there, and may have any path, so its name and version are read from the package itself.
 */

import { posix } from 'node:path'
import type { Digest, HashName } from '../../protocol/contract/records/files.js'
import type {
  FileInList,
  MergedPart,
  NamedList,
  UpstreamIndexSupport,
  UpstreamSet,
} from '../../protocol/format/index-set.js'
import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readBeginning } from '../archive/beginning.js'
import { child, childText, parseXml, type XmlNode } from '../text/xml.js'
import { withoutClaims } from './claims.js'
import { isMutable, parseFileName } from './name.js'
import { fileInEntry, readOffer } from './offer.js'
import { RpmReader } from './reader.js'
import type { RepomdFile } from './repomd.js'
import { versionOf } from './version.js'

const LIMITS = { elements: 10_000, depth: 10 }
const INDEX = /^((?:.*\/)?repodata\/)[^/]+$/
const MERGED = /^(.*repodata\/)(?:[0-9a-f]{32,128}-)?(primary|filelists|other)\.(xml|sqlite)(?:\.\w+)?$/
/** The name and version of a package stand at the beginning of its entry. */
const HEAD_BYTES = 4096
const WITH_DIGEST = /^((?:.*\/)?repodata\/)([0-9a-f]{32,128})-([^/]+)$/
/** Checksums by their names in repomd.xml. */
const HASHES: ReadonlyMap<string, { hash?: HashName; digits: number }> = new Map([
  ['sha256', { digits: 64 }],
  ['sha512', { hash: 'sha512', digits: 128 }],
  ['sha', { hash: 'sha1', digits: 40 }],
  ['sha1', { hash: 'sha1', digits: 40 }],
  ['md5', { hash: 'md5', digits: 32 }],
])

const indexSets: UpstreamIndexSupport = {
  setOf: (path) => INDEX.exec(path)?.[1],
  documents: (set) => ['repomd.xml', 'repomd.xml.asc', 'repomd.xml.key'].map((name) => set + name),
  lists: (path, document) => (path.endsWith('/repomd.xml') ? parseRepomd(path, document) : undefined),
  signed: (documents) => {
    const [[path = '', content] = []] = documents
    const signatures = documents.get(`${path}.asc`)
    return content && signatures
      ? { path, content, signatures: Buffer.from(signatures).toString('latin1'), type: 'binary' }
      : undefined
  },
  // Most repositories name their lists like this; others are found under the path without the digest.
  lastingPath: (path, digest) => path.replace(/(?<![^/])[^/]+$/, (name) => `${digest}-${name}`),
  digestIn: (path) => /\/([0-9a-f]{64})-[^/]+$/.exec(path)?.[1] as Digest | undefined,
  offers: {
    isList: (path) => /(?:^|\/)repodata\/primary\.xml(?:\.\w+)?$/.test(path),
    entries: { begin: '<package ', end: '</package>' },
    read: readOffer,
    filesIn: (list, entry) =>
      fileInEntry(entry).map((file) => ({
        ...file,
        ...otherSumIn(entry),
        path: posix.join(list.slice(0, list.lastIndexOf('repodata/')), file.path),
      })),
  },
  merging: {
    setOf: () => undefined,
    lists: (path, document) => (path.endsWith('/repomd.xml') ? listsToMerge(path, document) : undefined),
    partOf,
    entries: {
      begin: '<package ',
      end: '</package>',
      after: '\n',
      nameOf,
      versionOf: versionIn,
      dateOf,
      withoutClaims,
    },
  },
}

export const upstream: UpstreamProtocol = {
  whereToFind: '“dnf repolist -v” prints it as Repo-baseurl',
  probe: { entry: { paths: ['repodata/repomd.xml'], pattern: /<repomd/ } },
  listing: {
    ask: () => undefined,
    parse: () => {
      throw new RegistryError('upstream', 'RPM repositories have no list of the versions of one package')
    },
    packageOf: (path) => parseFileName(path)?.name ?? path,
    unlisted: (path) => parseFileName(path)?.version ?? '',
  },
  identify: async (body) => {
    const about = await readBeginning(new RpmReader(body))
    return (
      about && {
        package: about.name,
        version: versionOf(about),
        meta: JSON.stringify({ licence: about.licence, sourceRpm: about.sourceRpm }),
      }
    )
  },
  indexSets,
  mutable: isMutable,
  replacesFiles: true,
}

/** The lists that a repomd.xml names, by their paths without digests. */
export function parseRepomd(path: string, document: Uint8Array): Map<string, NamedList> {
  const above = path.slice(0, -'repodata/repomd.xml'.length)
  return new Map(namedFiles(document).map(({ file, packed }) => [above + file, packed]))
}

/** Throws `upstream` if the packages of the upstream cannot be listed together with others. */
function listsToMerge(path: string, document: Uint8Array): Map<string, NamedList> {
  const lists = parseRepomd(path, document)
  if ([...lists.keys()].some((one) => partOf(one))) return lists
  throw new RegistryError('upstream', "The upstream's lists have no checksum that is known here")
}

/** What an upstream adds to a repomd.xml as it is. Clients do without the lists in other forms, such as databases. */
export function unchangedFiles({ documents, lists }: UpstreamSet): RepomdFile[] {
  const [[path = '', repomd] = []] = documents
  if (!repomd) return []
  const above = path.slice(0, -'repodata/repomd.xml'.length)
  return namedFiles(repomd).flatMap(({ type, file, href, packed, plain }) =>
    lists.has(above + file) && !/_(?:db|zck)$/.test(type)
      ? [{ type, path: above + href, blob: packed, ...(plain ? { plain } : {}) }]
      : [],
  )
}

function partOf(path: string): MergedPart | undefined {
  const [, folder = '', list, form] = MERGED.exec(path) ?? []
  return list === undefined ? undefined : { list: `${folder}${list}.xml.gz`, isText: form === 'xml' }
}

export interface NamedFile {
  /** What clients know the file as, such as `primary`. */
  type: string
  /** The path without a digest. */
  file: string
  href: string
  packed: NamedList
  /** Before compression. */
  plain: NamedList | undefined
}

/** Files without a known checksum are left out; clients get them like any other file. */
export function namedFiles(document: Uint8Array): NamedFile[] {
  const repomd = parseXml(document, LIMITS, "The upstream's repomd.xml")
  if (repomd.name !== 'repomd') throw new RegistryError('upstream', "The upstream's answer is no repomd.xml")
  return repomd.children.flatMap((data) => (data.name === 'data' ? namedFile(data) : []))
}

function namedFile(data: XmlNode): NamedFile[] {
  const location = child(data, 'location')
  const href = location?.attributes.get('href') ?? ''
  const packed = describedBy(data, 'checksum', 'size')
  if (!packed || !INDEX.test(href) || location?.attributes.has('xml:base')) return []
  const [, folder = '', named, name = ''] = WITH_DIGEST.exec(href) ?? []
  const file = named === packed.digest ? folder + name : href
  const plain = describedBy(data, 'open-checksum', 'open-size')
  return [{ type: data.attributes.get('type') ?? '', file, href, packed, plain }]
}

function describedBy(data: XmlNode, checksum: string, bytes: string): NamedList | undefined {
  const sum = child(data, checksum)
  const digest = sum?.text.trim().toLowerCase() ?? ''
  const size = Number(childText(data, bytes))
  const { hash, digits } = HASHES.get(sum?.attributes.get('type') ?? '') ?? {}
  if (digest.length !== digits || !/^[0-9a-f]+$/.test(digest)) return undefined
  return { digest, ...(hash ? { hash } : {}), size: Number.isSafeInteger(size) && size > 0 ? size : undefined }
}

/** Primary lists have elements for this, the others have attributes. */
function nameOf(entry: Uint8Array): string {
  const text = headOf(entry)
  return /^<package[^>]*\sname="([^"]*)"/.exec(text)?.[1] ?? /<name>([^<]*)</.exec(text)?.[1] ?? ''
}

function versionIn(entry: Uint8Array): string {
  const text = headOf(entry)
  const arch = /^<package[^>]*\sarch="([^"]*)"/.exec(text)?.[1] ?? /<arch>([^<]*)</.exec(text)?.[1] ?? ''
  const [, about = ''] = /<version\s([^<>]*)>/.exec(text) ?? []
  const attribute = (name: string) => new RegExp(`\\b${name}="([^"]*)"`).exec(about)?.[1] ?? ''
  return versionOf({ epoch: Number(attribute('epoch')), version: attribute('ver'), release: attribute('rel'), arch })
}

/** The checksum of a package, unless that is a SHA-256. It follows the name and the version. */
function otherSumIn(entry: Uint8Array): Pick<FileInList, 'otherSum'> {
  const [, attributes = '', value = ''] = /<checksum ([^<>]{1,100})>([0-9a-fA-F]{32,128})</.exec(headOf(entry)) ?? []
  const { hash: kind } = HASHES.get(/type="(\w{1,10})"/.exec(attributes)?.[1] ?? '') ?? {}
  return { otherSum: kind && { kind, value: value.toLowerCase() } }
}

/** Only the primary list has the time of the file. Clients ignore entries of the other lists that it lacks. */
function dateOf(entry: Uint8Array): string | undefined {
  const bytes = Buffer.from(entry.buffer, entry.byteOffset, entry.byteLength)
  const at = bytes.indexOf('<time ')
  const seconds = at < 0 ? undefined : /\bfile="(\d{1,11})"/.exec(bytes.toString('latin1', at, at + 100))?.[1]
  return seconds === undefined ? undefined : new Date(Number(seconds) * 1000).toISOString()
}

function headOf(entry: Uint8Array): string {
  return Buffer.from(entry.buffer, entry.byteOffset, Math.min(entry.byteLength, HEAD_BYTES)).toString('latin1')
}
