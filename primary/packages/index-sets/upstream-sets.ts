/** Reads the index sets that remote members of a virtual repository have recorded. Only whole generations are recorded. */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import {
  isListOfFiles,
  isNamedList,
  type MergeSupport,
  type UpstreamIndexSupport,
  type UpstreamSet,
} from '../../../protocol/format/index-set.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { ignoreMissing } from '../../../protocol/registry/kinds/checks.js'
import { loneListsOf } from '../../../protocol/registry/kinds/lone-lists.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { OtherListError } from '../upstream/other-list.js'
import { WebPageError } from '../upstream/web-page.js'

export interface RecordedSet extends UpstreamSet {
  member: SingleRepository
  /** Whether a client has used the list. */
  isUsed(path: string): boolean
  /** Whether the upstream has delivered one of its lists of packages. */
  hasDelivered: boolean
}

export interface UpstreamSetsParts {
  metadata: Pick<Metadata, 'version'>
  support: UpstreamIndexSupport
  merging: MergeSupport
  /** A damaged list of packages is an outage, because later upstreams would get its names otherwise. Default: it is missing. */
  isStrict?: boolean
}

/** undefined: the upstream has no such set. Throws if nothing is recorded and the upstream cannot be asked. */
export async function readUpstreamSet(
  member: SingleRepository,
  set: string,
  { metadata, support, merging, isStrict = false }: UpstreamSetsParts,
): Promise<RecordedSet | undefined> {
  const { scope } = member.record
  const paths = support.documents(set)
  if (paths.length === 0) return undefined
  const read = () => metadata.version(scope, set, '')
  let recorded = await read()
  if (!recorded) {
    // Reading one document records the whole set.
    await member.file(paths[0] ?? set).catch(ignoreMissing)
    recorded = await read()
  }
  if (!recorded) return readLoneLists(member, set, support)
  const held = new Map(
    recorded.files.flatMap((file): [string, RecordedFile][] => ('digest' in file ? [[file.path, file]] : [])),
  )
  const documents = new Map<string, Uint8Array>()
  for (const path of paths) {
    const file = held.get(path)
    if (file) documents.set(path, await collect((await member.open(file)).read(), file.size))
  }
  const [lists = new Map<string, never>()] = [...documents].flatMap(([path, text]) => merging.lists(path, text) ?? [])
  const isCurrent = (path: string, file: RecordedFile | undefined): file is RecordedFile => {
    const list = lists.get(path)
    return file !== undefined && list !== undefined && isNamedList(list, file)
  }
  const isUsed = (path: string) => isCurrent(path, held.get(path))
  const unavailable = (reason: string) =>
    new RegistryError('unavailable', `The upstream of ${member.key} ${reason}`, { retryAfter: 2 })
  const fetchForm = async (path: string) => {
    const known = held.get(path)
    const file = isCurrent(path, known) ? known : await member.file(path)
    if (!isCurrent(path, file)) throw unavailable(`is replacing its indexes ${set}`)
    return file
  }
  // Some servers send a web page for every file that they lack. It is an outage only if they have the list in no other form either.
  const fetchList = (path: string) =>
    fetchForm(path).catch(async (error: unknown) => {
      const isDamaged = isStrict && error instanceof OtherListError && isListOfFiles(support.offers, path)
      for (const other of isDamaged || error instanceof WebPageError ? otherForms(path, lists, merging) : [])
        if (await fetchForm(other).catch(() => undefined))
          throw new RegistryError('missing', `The upstream of ${member.key} does not have ${path}`)
      throw isDamaged ? unavailable(`does not have ${path} as its indexes say`) : error
    })
  const packageLists = shortestFirst(lists).filter((path) => isListOfFiles(support.offers, path))
  const hasDelivered = packageLists.some(isUsed)
  // A partial mirror lacks some lists that its documents name. A mirror that has none of them is broken, or is being updated.
  const requireAnyList = async () => {
    if (hasDelivered || packageLists.length === 0) return
    for (const path of packageLists) if (await fetchList(path).catch(ignoreMissing)) return
    throw unavailable(`delivers none of the lists of packages that its indexes ${set} name`)
  }
  let anyList: Promise<void> | undefined
  const open = async (path: string) => {
    const file = await fetchList(path).catch(async (error: unknown) => {
      ignoreMissing(error)
      anyList ??= requireAnyList()
      await anyList
      throw error
    })
    return member.open(file)
  }
  return { member, documents, lists, isUsed, hasDelivered, open }
}

async function readLoneLists(
  member: SingleRepository,
  set: string,
  support: UpstreamIndexSupport,
): Promise<RecordedSet | undefined> {
  const files = await loneListsOf(member.record, support, set, (path) => member.file(path))
  if (files.length === 0) return undefined
  const lists = new Map(files.map((file) => [file.path, file]))
  const open = async (path: string) => {
    const file = lists.get(path)
    if (!file) throw new RegistryError('missing', `The upstream of ${member.key} does not have ${path}`)
    return member.open(file)
  }
  return { member, documents: new Map(), lists, isUsed: (path) => lists.has(path), hasDelivered: true, open }
}

function otherForms(path: string, lists: UpstreamSet['lists'], merging: MergeSupport): string[] {
  const { list } = merging.partOf(path) ?? {}
  return shortestFirst(lists).filter((other) => {
    const part = merging.partOf(other)
    return other !== path && part?.isText === true && part.list === list
  })
}

function shortestFirst(lists: UpstreamSet['lists']): string[] {
  return [...lists].sort(([, a], [, b]) => (a.size ?? 0) - (b.size ?? 0)).map(([path]) => path)
}
