/** Reads other apk repositories as upstreams. Their indexes are passed on unchanged, so that stock images trust them. */

import type { EntryShape, OfferSupport, UpstreamIndexSupport } from '../../protocol/format/index-set.js'
import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { readBeginning } from '../archive/beginning.js'
import { isGzip } from '../archive/gzip-members.js'
import { withoutClaims } from './claims.js'
import { fieldOf, readStanza, writeEntry, writeStanza } from './entry.js'
import { indexText, signedIndex } from './index-archive.js'
import { listBeside } from './index-sets.js'
import { isKeyFile, KEY_SET } from './keys.js'
import {
  architectureOf,
  branchIn,
  directoryOf,
  fileName,
  forArchitecture,
  INDEX,
  NOARCH,
  parseFileName,
} from './name.js'
import { ApkReader, checkWhole } from './package.js'

const entries: EntryShape = {
  unpack: indexText,
  end: '\n\n',
  after: '',
  nameOf: (stanza) => fieldOf(stanza, 'P') ?? '',
  versionOf: (stanza) => fieldOf(stanza, 'V') ?? '',
  withoutClaims,
  // The time of the build only keeps young packages out of merged indexes. A download is judged by the date of its file.
  dateOf: (stanza) => {
    const seconds = Number(fieldOf(stanza, 't'))
    return seconds > 0 && seconds < 2 ** 33 ? new Date(seconds * 1000).toISOString() : undefined
  },
}

export const offers: OfferSupport = {
  isList: isIndex,
  entries,
  read(stanza, list) {
    const { P: name, V: version, T, U, L, o, m, D } = readStanza(stanza)
    if (!name || !version) return undefined
    const path = pathIn(list, stanza)
    const meta = writeEntry([[path, writeStanza({ T, U, L, o, m, D })]])
    return { name, version, publishedAt: '', files: [{ path, offered: true }], meta }
  },
  filesIn(list, stanza) {
    const [C, S] = [fieldOf(stanza, 'C'), fieldOf(stanza, 'S')]
    const otherSum = C?.startsWith('Q1') ? { kind: 'control', value: C } : undefined
    return [{ path: pathIn(list, stanza), otherSum, size: Number(S) || undefined }]
  },
  // The sum is that of the control stream, which has a checksum of the data.
  sumOf: async (file) => (await readBeginning(new ApkReader(file)))?.fields.C,
}

/** apk takes the directory from the stanza. */
function pathIn(list: string, stanza: Uint8Array): string {
  const file = fileName({ package: entries.nameOf(stanza), version: entries.versionOf(stanza) })
  return forArchitecture(directoryOf(list) + file, fieldOf(stanza, 'A') || architectureOf(list))
}

/** A set has a single document, which is its own list. */
const indexSets: UpstreamIndexSupport = {
  setOf: (path) => (isIndex(path) ? directoryOf(path) : undefined),
  documents: (set) => (set === KEY_SET ? [] : [set + INDEX]),
  lists: (path, document) => {
    if (!isGzip(document)) throw new RegistryError('invalid', `${path} is no index of apk`)
    return undefined
  },
  pemSigned: signedIndex,
  offers,
  merging: {
    setOf: (path) => (isKeyFile(path) ? KEY_SET : undefined),
    keySet: KEY_SET,
    lists: (path, document) => new Map([[path, { digest: sha256(document), size: document.length }]]),
    partOf: (path) => (isIndex(path) ? { list: listBeside(path), isText: true } : undefined),
    entries,
    // apk installs the highest version from all folders of a branch, such as main and community.
    audienceOf: () => ({ group: 'packages' }),
    areSiblings: (set, other) => branchIn(set) === branchIn(other),
    isForClientsOf(set, path) {
      const [branch, own] = [branchIn(set), branchIn(path)]
      // Clients of every branch may read a folder outside of the branches.
      const isInBranch = branch === undefined || own === undefined || branch === own
      return isInBranch && [NOARCH, architectureOf(set)].includes(architectureOf(path))
    },
  },
}

export const upstream: UpstreamProtocol = {
  whereToFind: 'A line of /etc/apk/repositories, without the branch and what follows it',
  probe: {
    entry: { paths: ['latest-stable/main/x86_64/APKINDEX.tar.gz', 'x86_64/APKINDEX.tar.gz'], pattern: /^.\x8b/s },
  },
  listing: {
    ask: () => undefined,
    parse: () => {
      throw new RegistryError('upstream', 'Alpine repositories have no list of the versions of one package')
    },
    // Rules for packages do not apply to the keys, without which nobody can read an index.
    packageOf: (path) => parseFileName(path)?.package ?? (isKeyFile(path) || path.endsWith('.pub') ? KEY_SET : path),
    unlisted: (path) => parseFileName(path)?.version ?? '',
  },
  identify: async (body, path = '') => {
    const info = await readBeginning(new ApkReader(body))
    if (!info) return undefined
    const { L, o } = info.fields
    return { package: info.package, version: info.version, meta: writeEntry([[path, writeStanza({ L, o })]]) }
  },
  checkFile: async (path, body) => (path.endsWith('.apk') ? checkWhole(body) : undefined),
  mutable: (path) => !path.endsWith('.apk'),
  replacesFiles: true,
  indexSets,
}

function isIndex(path: string): boolean {
  return path.endsWith(`/${INDEX}`)
}
