/**
 * The signed indexes of a repository: one set for each suite, and one for the flat index. `Architecture: all` packages are in the list of
 * every architecture, as in Debian, and in one of their own.
 */
import type {
  IndexFile,
  IndexSetParts,
  IndexSetSupport,
  StoredList,
  UpstreamSet,
} from '../../protocol/format/index-set.js'
import { entriesOf, FLAT_SET, firstLists, lastingPath, listsAlongside, repeatedList, setOf } from './lists.js'
import { REPEATS_ALL, releaseText } from './release.js'

const LIST_OF_ALL = /\/binary-all\/Packages/
const LIST_OF_ONE = /\/binary-(?!all\/)[^/]+\/Packages/

export const indexSets: IndexSetSupport = {
  keyType: 'ed25519',
  hasRelativePaths: true,
  lists: firstLists,
  entries: entriesOf,
  alongside: listsAlongside,
  repeats: repeatedList,
  setOf,
  followsDocument: (path) => path.endsWith('Release.gpg') || path.includes('by-hash/'),
  files: filesOf,
}

function filesOf(lists: readonly StoredList[], parts: IndexSetParts): IndexFile[] {
  const { set, signer, upstreams = [] } = parts
  const folder = set === FLAT_SET ? '' : set
  // The first upstream that has a list provides it.
  const unchanged = new Map(upstreams.toReversed().flatMap((upstream) => [...upstream.lists]))
  const named = [
    ...lists.flatMap(({ path, plain, blob }) => [
      { path: path.replace(/\.gz$/, ''), ...plain },
      { path, digest: blob.digest, size: blob.size },
    ]),
    ...[...unchanged].map(([path, list]) => ({ ...list, path })),
  ]
  const isPartly = lists.some(({ path, entries }) => LIST_OF_ALL.test(path) && entries > 0)
  const isRepeated =
    upstreams.every(repeatsAll) && !(isPartly && [...unchanged.keys()].some((path) => LIST_OF_ONE.test(path)))
  const text = releaseText(
    named.map((file) => ({ ...file, path: file.path.slice(folder.length) })),
    parts,
    isRepeated,
  )
  return [
    ...lists.flatMap(({ path, blob }) => [
      { path, content: blob },
      { path: lastingPath(path, blob.digest), content: blob, isNamedByDigest: true },
    ]),
    { path: `${folder}Release`, content: text },
    { path: `${folder}Release.gpg`, content: signer.sign(text) },
    { path: `${folder}InRelease`, content: signer.clearSign(text) },
    // Every set has the key, since a repository may lack any of them.
    { path: 'key.asc', content: signer.publicKey },
    { path: 'key.gpg', content: signer.publicKeyBytes },
  ]
}

/** Whether packages for every architecture are in all lists of an upstream. */
function repeatsAll({ documents }: UpstreamSet): boolean {
  const [release = new Uint8Array()] = documents.values()
  const text = Buffer.from(release).toString('latin1')
  return REPEATS_ALL.test(text) || !LIST_OF_ALL.test(text)
}
