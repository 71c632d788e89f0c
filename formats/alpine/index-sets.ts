import type { IndexFile, IndexSetParts, IndexSetSupport, StoredList } from '../../protocol/format/index-set.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { aroundLastFile, packedFile, packTgz, tarEntries } from '../archive/pack-tgz.js'
import { readEntry } from './entry.js'
import { STANZAS, signedIndex, withSignatures } from './index-archive.js'
import { KEY_NAMES, KEY_SET, keyFiles } from './keys.js'
import { ARCHITECTURES, architectureOf, directoryOf, EMPTY_INDEX, forArchitecture, INDEX, NOARCH } from './name.js'

export const indexSets: IndexSetSupport = {
  keyType: 'rsa',
  hasRelativePaths: true,
  // This list has no entries. It makes the set of the keys exist before the first package.
  lists: () => [KEY_NAMES],
  // A set is built again only if its lists differ, and earlier releases built this one without the empty index.
  frame: (list) => (list === KEY_NAMES ? { head: EMPTY_INDEX } : {}),
  setOf: (list) => directoryOf(list) || KEY_SET,
  *entries(versions) {
    for (const { files, meta } of versions) {
      const stanzas = readEntry(meta)
      for (const { path } of files)
        if (stanzas.has(path)) yield { list: listBeside(path), content: `${stanzas.get(path)}\n` }
    }
  },
  // apk fails for a repository that has no index for its machine.
  alongside: (lists) =>
    lists
      .filter((list) => architectureOf(list) === NOARCH)
      .flatMap((list) => ARCHITECTURES.map((one) => forArchitecture(list, one))),
  repeats: (list) =>
    list === KEY_NAMES || architectureOf(list) === NOARCH ? undefined : forArchitecture(list, NOARCH),
  files: ([list], parts) => {
    if (parts.set === KEY_SET) return keysAndEmptyIndex(parts)
    return list ? signList(list, parts) : signUpstream(parts)
  },
}

/** The path of the bare stanzas from which the index beside a file is made. */
export function listBeside(path: string): string {
  return `${directoryOf(path)}${STANZAS}.gz`
}

async function keysAndEmptyIndex({ record, signer }: IndexSetParts): Promise<IndexFile[]> {
  const keys = signer.pemKeys()
  const index = packTgz([packedFile('DESCRIPTION', Buffer.from(record.key)), packedFile(STANZAS, Buffer.alloc(0))])
  return [...(await keyFiles(keys)), { path: EMPTY_INDEX, content: await withSignatures(await collect(index), keys) }]
}

async function signList(list: StoredList, { set, record, signer, enclose }: IndexSetParts): Promise<IndexFile[]> {
  const description = await collect(tarEntries([packedFile('DESCRIPTION', Buffer.from(record.key))]))
  const [head, tail] = aroundLastFile(STANZAS, list.plain.size)
  const archive = await withSignatures(await enclose(Buffer.concat([description, head]), list, tail), signer.pemKeys())
  return [
    { path: set + INDEX, content: archive },
    { path: list.path, content: list.blob },
  ]
}

/** A virtual repository also signs an index that it leaves as it is, so that clients need no other key when a rule or a package changes it. */
async function signUpstream({ set, signer, upstreams = [] }: IndexSetParts): Promise<IndexFile[]> {
  const path = set + INDEX
  const archive = upstreams[0]?.documents.get(path)
  return archive
    ? [{ path, content: await withSignatures((await signedIndex(archive)).content, signer.pemKeys()) }]
    : []
}
