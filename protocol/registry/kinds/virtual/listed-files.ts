/**
 * Tells whether the lists that a remote repository holds of its upstream name a file. A list is read when it is first needed, and its paths
 * are kept as hashes of four bytes, so about one answer in 100,000 is a wrong "yes" for a large list. A "no" is always right.
 */
import { LRUCache } from 'lru-cache'
import type { RecordedFile } from '../../../contract/records/files.js'
import { type FileInList, isListOfFiles, type OfferSupport } from '../../../format/index-set.js'
import type { Repository } from '../../../format/repository.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { hash32 } from '../../../runtime/hash32.js'
import { pace } from '../../../runtime/reading/pace.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'
import { entriesOfList } from '../list-entries.js'
import { easiestForm } from '../unpack-list.js'

const REMEMBERED_BYTES = 16 * 1024 * 1024
/** Approximate memory for a list besides its paths. */
const LIST_BYTES = 1024

/** The lists among the files of an index set that name files, each in the form that is unpacked with the least effort. */
export function listsOfFiles(offers: OfferSupport, files: readonly RecordedFile[]): RecordedFile[] {
  const forms = new Map<string, RecordedFile[]>()
  for (const file of files) {
    if (!isListOfFiles(offers, file.path)) continue
    const name = file.path.replace(/\.(?:gz|xz|zst|bz2)$/, '')
    forms.set(name, [...(forms.get(name) ?? []), file])
  }
  return [...forms.values()].flatMap((same) => easiestForm(same) ?? [])
}

/** The files that a list names. `isWanted` saves reading the other entries. */
export async function* filesInList(
  offers: OfferSupport,
  list: string,
  bytes: Bytes,
  isWanted: (entry: Uint8Array) => boolean = () => true,
): AsyncGenerator<FileInList, void, undefined> {
  for await (const entries of entriesOfList(list, bytes, offers.entries))
    for (const entry of entries) {
      if (pace.isDue) await pace.rest()
      if (isWanted(entry)) yield* offers.filesIn?.(list, entry) ?? offers.read(entry, list)?.files ?? []
    }
}

export class ListedFiles {
  readonly #metadata: Pick<Metadata, 'version'>
  /** Hashes of paths, by path and digest of the list. Readers of one list share the work. */
  readonly #paths = new LRUCache<string, Uint32Array, () => Promise<Uint32Array>>({
    maxSize: REMEMBERED_BYTES,
    sizeCalculation: (hashes) => LIST_BYTES + hashes.byteLength,
    fetchMethod: (_key, _old, { context }) => context(),
    ignoreFetchAbort: true,
  })

  constructor(metadata: Pick<Metadata, 'version'>) {
    this.#metadata = metadata
  }

  /** undefined: the repository holds no list of this index set. Does not ask the upstream. */
  async has(member: Repository, offers: OfferSupport, set: string, path: string): Promise<boolean | undefined> {
    const { files = [] } = (await this.#metadata.version(member.record.scope, set, '')) ?? {}
    const held = files.filter((file): file is RecordedFile => 'digest' in file)
    const lists = listsOfFiles(offers, held)
    for (const list of lists) {
      const read = async () => {
        const hashes: number[] = []
        for await (const file of filesInList(offers, list.path, await member.open(list))) hashes.push(hash32(file.path))
        return Uint32Array.from(hashes)
      }
      const hashes = await this.#paths.forceFetch(`${list.digest} ${list.path}`, { context: read })
      if (hashes.includes(hash32(path))) return true
    }
    return lists.length === 0 ? undefined : false
  }
}
