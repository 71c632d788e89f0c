/**
 * The indexes of a repository: three lists of its packages, what somebody uploaded beside them (extras.ts), and a signed repomd.xml that
 * names all of them with their digests.
 */
import type { IndexFile, IndexSetSupport, ListFrame, UpstreamSet } from '../../protocol/format/index-set.js'
import { readExtras, writeExtra } from './extras.js'
import { joinedExtras, kindOf, type MemberExtra } from './joined-extras.js'
import { LISTS, type ListName, listedPackage, writeEntry } from './lists.js'
import { INDEXES, isMutable } from './name.js'
import { repomd } from './repomd.js'
import { unchangedFiles } from './upstream.js'

/** The list of extras, which only repomd.xml is made from. */
const EXTRAS = `${INDEXES}/extras`
const NAMESPACE = 'http://linux.duke.edu/metadata'

export const indexSets: IndexSetSupport = {
  keyType: 'rsa',
  lists: () => LISTS.map(pathOfList),
  setOf: () => `${INDEXES}/`,
  followsDocument: (path) => path.endsWith('repomd.xml.asc') || !isMutable(path),
  isOfEachMember: (name) => name.startsWith(`${INDEXES}/`),
  async *entries(versions) {
    for (const version of versions) {
      const extra = writeExtra(version)
      if (extra !== undefined) yield { list: EXTRAS, content: extra }
      const listed = await listedPackage(version)
      if (listed) for (const list of LISTS) yield { list: pathOfList(list), content: writeEntry[list](listed) }
    }
  },
  frame: (path, entries) => {
    const list = LISTS.find((one) => isList(path, one))
    return list ? frameOf(list, entries) : {}
  },
  async files(lists, parts) {
    const { set, at, signer, open, upstreams = [] } = parts
    const own = readExtras(lists.find(({ path }) => path === EXTRAS)?.text ?? '')
    const named = LISTS.flatMap((type) => {
      const list = lists.find(({ path }) => isList(path, type))
      if (!list) return []
      const path = `${set}${list.blob.digest}-${type}.xml.gz`
      return [{ type, path, blob: list.blob, plain: list.plain }]
    })
    const ofMembers = [...own.map((one) => ({ ...one, open: () => open(one.blob) })), ...upstreams.flatMap(extrasOf)]
    const joined = await joinedExtras(ofMembers, parts)
    const extras = [...joined, ...ofMembers]
    // The first file of each kind counts.
    const types = [...named, ...extras].map(({ type }) => kindOf(type))
    const all = [...named, ...extras].filter((_, i) => types.indexOf(types[i] ?? '') === i)
    const text = repomd(all, at, set.slice(0, -`${INDEXES}/`.length))
    return [
      ...[...named, ...own, ...joined].map(
        ({ path, blob }): IndexFile => ({ path, content: blob, isNamedByDigest: true }),
      ),
      { path: `${set}repomd.xml`, content: text },
      { path: `${set}repomd.xml.asc`, content: signer.sign(text) },
      // rpm imports one key from each block.
      { path: `${set}repomd.xml.key`, content: signer.publicKeys.join('') },
    ]
  },
}

function extrasOf(upstream: UpstreamSet): MemberExtra[] {
  const files = unchangedFiles(upstream)
  const firsts = files.filter((file) => file === files.find(({ type }) => kindOf(type) === kindOf(file.type)))
  return firsts.map((file) => {
    const [path = ''] = [...upstream.lists].find(([, { digest }]) => digest === file.blob.digest) ?? []
    return { ...file, open: () => upstream.open(path) }
  })
}

function pathOfList(list: ListName): string {
  return `${INDEXES}/${list}.xml.gz`
}

/** Upstreams may have repositories in folders. */
function isList(path: string, list: ListName): boolean {
  return path.endsWith(pathOfList(list))
}

function frameOf(list: ListName, entries: number): ListFrame {
  const [name, namespaces] = {
    primary: ['metadata', `xmlns="${NAMESPACE}/common" xmlns:rpm="${NAMESPACE}/rpm"`],
    filelists: ['filelists', `xmlns="${NAMESPACE}/filelists"`],
    other: ['otherdata', `xmlns="${NAMESPACE}/other"`],
  }[list]
  return {
    head: `<?xml version="1.0" encoding="UTF-8"?>\n<${name} ${namespaces} packages="${entries}">\n`,
    tail: `</${name}>\n`,
  }
}
