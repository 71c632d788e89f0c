/**
 * Compares an upstream's new index with the files that are stored, and notes those that it describes with other sums
 * (protocol/registry/kinds/remote/replaced.ts). The note is committed before the index, so no client gets the new index and then the old file.
 */

import { createHash } from 'node:crypto'
import type { PromisedHashes, RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { ReadableListing } from '../../../protocol/contract/records/listing.js'
import { type FileRecord, isIndexSet } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { FileInList, OfferSupport, UpstreamIndexSupport } from '../../../protocol/format/index-set.js'
import type { ListingCache } from '../../../protocol/registry/kinds/remote/listings.js'
import {
  encodeReplaced,
  REPLACED_FILES,
  type ReplacedFile,
  readReplaced,
} from '../../../protocol/registry/kinds/remote/replaced.js'
import { filesInList, listsOfFiles } from '../../../protocol/registry/kinds/virtual/listed-files.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface ReplacedFilesParts {
  metadata: Pick<Metadata, 'file' | 'files' | 'package'>
  ledger: Pick<Ledger, 'commit'>
  blobs: Pick<Blobs, 'open' | 'has'>
  listings: Pick<ListingCache, 'read'>
  /** Author of the changes in the log. */
  by: string
}

/** The keys are paths. undefined: the index does not contradict the file. */
type ComparedFiles = Map<string, ReplacedFile | undefined>

const SUM = /^[0-9a-f]{32,128}$/i
const PAGE = 1000
const LISTS_REMEMBERED = 10_000
const SUMS_REMEMBERED = 50_000
/** The notes of a repository are one step of the log. Further files are noted when their index changes again. */
const MOST_NOTED = 1000

export class ReplacedFiles {
  readonly #parts: ReplacedFilesParts
  /** The digests of the lists that this process has compared last, by scope and path. */
  readonly #compared = lru<string>(LISTS_REMEMBERED)
  /** Other sums of held files, by digest and kind; '': the file has none. */
  readonly #sums = lru<string>(SUMS_REMEMBERED)
  readonly #turn = new SerialQueue()

  constructor(parts: ReplacedFilesParts) {
    this.#parts = parts
  }

  /** `blob`: the new listing of the package. */
  async compareListing(repository: RepositoryRecord, name: string, blob: StoredBlob): Promise<void> {
    const { listings, blobs } = this.#parts
    await this.compareOffers(
      repository,
      name,
      await listings.read(name, blob, () => blobs.open(blob, repository.scope)),
    )
  }

  async compareOffers({ scope }: RepositoryRecord, name: string, listing: ReadableListing): Promise<void> {
    let prefix: string | undefined
    for await (const { files } of listing.all())
      for (const { path } of files) prefix = commonStart(prefix ?? path, path)
    if (prefix === undefined) return
    const compared: ComparedFiles = new Map()
    for await (const file of this.#held(scope, prefix)) {
      if (file.package !== name) continue
      const listed = listing.owner(file.path)
      // A file that no listing names, such as a chart's signature, follows the file that it is named after.
      const follows = !listed && compared.get(file.path.replace(/\.\w+$/, '')) !== undefined
      compared.set(
        file.path,
        follows ? { digest: file.digest, promised: {} } : contradiction(file, listed?.file.promised),
      )
    }
    await this.#note(scope, compared)
  }

  /** `files`: files of an index set that the upstream has just confirmed. Lists that were compared before are passed over. */
  async compareLists(
    { scope }: RepositoryRecord,
    support: UpstreamIndexSupport,
    files: readonly RecordedFile[],
  ): Promise<void> {
    const keyOf = ({ path }: RecordedFile) => `${scope}\0${path}`
    const all = support.offers ? listsOfFiles(support.offers, files) : []
    const lists = all.filter((file) => this.#compared.get(keyOf(file)) !== file.digest)
    if (lists.length === 0) return
    const names = new Set<string>()
    const digests = new Map<string, Pick<RecordedFile, 'digest' | 'size'>>()
    for await (const { package: name, path, digest, size } of this.#held(scope, '')) {
      names.add(name)
      digests.set(path, { digest, size })
    }
    const compared: ComparedFiles = new Map()
    for (const list of digests.size > 0 ? lists : [])
      for await (const listed of this.#offered(scope, support, list, names)) {
        const held = digests.get(listed.path)
        if (!held) continue
        const isOther = await this.#hasOtherSum(scope, support.offers, held, listed)
        compared.set(
          listed.path,
          isOther ? { digest: held.digest, promised: {} } : contradiction(held, listed.promised),
        )
      }
    await this.#note(scope, compared)
    for (const list of lists) this.#compared.set(keyOf(list), list.digest)
  }

  /** Whether a list without SHA-256 describes another file than the held one. An evicted file is not fetched for this. */
  async #hasOtherSum(
    scope: string,
    { sumOf }: Pick<OfferSupport, 'sumOf'> = {},
    { digest, size }: Pick<RecordedFile, 'digest' | 'size'>,
    { path, otherSum, size: listedSize = size }: FileInList,
  ): Promise<boolean> {
    const { metadata, blobs } = this.#parts
    if (!otherSum) return false
    const key = `${digest} ${otherSum.kind}`
    const file = !this.#sums.has(key) && (await blobs.has(digest)) ? await metadata.file(scope, path) : undefined
    if (file?.digest === digest) {
      const bytes = (await blobs.open(file, scope)).read()
      this.#sums.set(key, (await (sumOf ? sumOf(bytes) : hashOf(bytes, otherSum.kind))) ?? '')
    }
    const sum = this.#sums.get(key)
    return sum ? sum !== otherSum.value : listedSize !== size
  }

  /** The files of the named packages. A list that cannot be read is passed on as it is, and clients report what is wrong with it. */
  async *#offered(
    scope: string,
    { offers, merging }: UpstreamIndexSupport,
    list: RecordedFile,
    names: ReadonlySet<string>,
  ): AsyncGenerator<FileInList, void, undefined> {
    if (!offers) return
    try {
      const bytes = await this.#parts.blobs.open(list, scope)
      // Reading a name costs a fraction of reading the entry.
      const isHeld = (entry: Uint8Array) => !merging || names.has(merging.entries.nameOf(entry))
      yield* filesInList(offers, list.path, bytes, isHeld)
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'unavailable') throw error
    }
  }

  async *#held(scope: string, prefix: string): AsyncGenerator<FileRecord, void, undefined> {
    for (let after: string | undefined; ;) {
      const files = await this.#parts.metadata.files(scope, {
        prefix,
        limit: PAGE,
        ...(after !== undefined && { after }),
      })
      yield* files.filter((file) => !isIndexSet(file.package))
      if (files.length < PAGE) return
      after = files.at(-1)?.path
    }
  }

  async #note(scope: string, compared: ComparedFiles): Promise<void> {
    const { metadata, ledger, by } = this.#parts
    if (compared.size === 0) return
    await this.#turn.run(async () => {
      const noted = await readReplaced(metadata, scope)
      const changes = [...compared].filter(([path, file]) => JSON.stringify(file) !== JSON.stringify(noted.get(path)))
      if (changes.length === 0) return
      for (const [path, { digest }] of noted)
        if (compared.has(path) || (await metadata.file(scope, path))?.digest !== digest) noted.delete(path)
      for (const [path, file] of compared) if (file && noted.size < MOST_NOTED) noted.set(path, file)
      const step = { kind: 'amend', package: REPLACED_FILES, version: null, meta: encodeReplaced(noted) } as const
      await ledger.commit({ scope, steps: [step], by })
    })
  }
}

/** Malformed sums say nothing, nor do those of a kind that was not computed for the file. */
function contradiction(
  { digest, hashes }: Pick<RecordedFile, 'digest'> & Partial<Pick<RecordedFile, 'hashes'>>,
  promised: PromisedHashes = {},
): ReplacedFile | undefined {
  const actual: Record<string, string | undefined> = { ...hashes, sha256: digest }
  const sums = Object.entries(promised).flatMap(([name, sum]) =>
    SUM.test(sum) ? [[name, sum.toLowerCase()] as const] : [],
  )
  const differs = sums.some(([name, sum]) => actual[name] !== undefined && actual[name] !== sum)
  return differs ? { digest, promised: Object.fromEntries(sums) } : undefined
}

async function hashOf(bytes: AsyncIterable<Uint8Array>, name: string): Promise<string> {
  const hash = createHash(name)
  for await (const chunk of bytes) hash.update(chunk)
  return hash.digest('hex')
}

function commonStart(one: string, other: string): string {
  let length = 0
  while (length < one.length && one[length] === other[length]) length++
  return one.slice(0, length)
}
