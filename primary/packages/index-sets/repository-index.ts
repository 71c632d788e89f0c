/**
 * Builds the index sets of one repository. It keeps the lists in memory and reads only the packages that have changed. After a start, or
 * when the lists had to make room for others, it reads all packages once.
 */
import { createHash } from 'node:crypto'
import type { HashName, RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import { isIndexSet, type VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type {
  DerivedFile,
  IndexFile,
  IndexSetParts,
  IndexSetSupport,
  StoredList,
  UpstreamSet,
} from '../../../protocol/format/index-set.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger, Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Keyring } from '../openpgp/keyring.js'
import { listsFormerMember, removeSets } from './former-members.js'
import { BY, type GenerationNotes, isMadeFrom, newestFiles, nextGeneration, notesOf } from './generation.js'
import { compressedText, enclosedList, entryBytes, ListText, PlainText } from './list-text.js'
import { IndexMerging, type IndexMergingParts } from './merging.js'
import type { PackageSource } from './packages.js'

export interface RepositoryIndexParts {
  record: RepositoryRecord
  support: IndexSetSupport
  /** Hashes of the files, in addition to SHA-256. */
  hashes?: readonly HashName[] | undefined
  packages: PackageSource
  /** The packages as they are in other records. Default: as in `packages`. */
  packagesIn?: (proposed: Metadata) => Pick<PackageSource, 'versions'>
  /** For a virtual repository whose indexes list packages of upstreams, too. */
  merging?: IndexMergingParts | undefined
  /** The scopes of a virtual repository's members. */
  members?: readonly string[] | undefined
  metadata: Pick<Metadata, 'version' | 'allVersions'>
  blobs: Pick<Blobs, 'write' | 'has' | 'open'>
  ledger: Pick<Ledger, 'commit'>
  keys: () => Promise<Pick<Keyring, 'fingerprints' | 'signer'>>
  onFault?: IndexSetParts['onFault']
  /** ISO 8601. */
  now: () => string
}

/** Generations in quick succession date each other ahead. A date that is further ahead comes from a wrong clock. */
const AHEAD_MS = 1_800_000
const LIMIT = 8 * 1024 ** 3

/** The lists of a set, before they are stored. */
interface SetContents {
  notes: GenerationNotes
  upstreams: readonly UpstreamSet[]
  store(): Promise<StoredList[]>
}

export class RepositoryIndex {
  readonly #parts: RepositoryIndexParts
  /** `sets`: the list's own set, and those of the lists that repeat it. */
  readonly #lists = new Map<string, { text: ListText; stored: StoredList | undefined; sets: Set<string> }>()
  /** Merges the indexes of upstreams. Such sets are built when somebody reads them for the first time. */
  #merging: IndexMerging | undefined
  /** Names of the sets that are recorded. */
  readonly #recorded = new Set<string>()
  /** Names of the sets that the newest change may concern. */
  readonly #due = new Set<string>()
  readonly #derived = new Map<string, DerivedFile & { inputs: string }>()
  readonly #turn = new SerialQueue()
  #isComplete = false
  /** A change of members makes a new index, so only its first build can meet sets that list former members. */
  #hasBuilt = false

  constructor(parts: RepositoryIndexParts) {
    this.#parts = parts
    this.#forget()
  }

  /** Approximate memory use. */
  get bytes(): number {
    let bytes = this.#merging?.bytes ?? 0
    for (const { text } of this.#lists.values()) bytes += text.bytes
    return bytes
  }

  /** `changed`: names of the packages, and of upstreams' index sets, that have changed since the last call. */
  build(changed: Iterable<string>): Promise<void> {
    return this.#turn.run(async () => {
      await this.#read(changed)
      const { members = [] } = this.#parts
      // An upstream can delay the next generation for any length of time.
      if (this.#merging && !this.#hasBuilt) await removeSets(this.#parts, (meta) => listsFormerMember(meta, members))
      if (this.#merging) for (const set of this.#due) await this.#removeIfSourceLost(set)
      let failure: unknown
      // A set that cannot be built at the moment does not hold up the others.
      for (const set of this.#due)
        await this.#publish(set).catch((error: unknown) => {
          failure ??= error
        })
      if (failure !== undefined) throw failure
      this.#hasBuilt = true
    })
  }

  /** Builds a set that is not recorded yet, is due, or leaves out members. False: neither an upstream nor a local member has it. */
  include(set: string): Promise<boolean> {
    return this.#turn.run(async () => {
      await this.#read([])
      const { record, metadata } = this.#parts
      const recorded = await metadata.version(record.scope, set, '')
      if (recorded && !notesOf(recorded.meta).leftOut && !this.#due.has(set)) return true
      this.#recorded.add(set)
      try {
        await this.#publish(set)
      } finally {
        if (!(await metadata.version(record.scope, set, ''))) this.#recorded.delete(set)
      }
      return this.#recorded.has(set)
    })
  }

  /**
   * Builds the sets as they will be after a change that is not committed yet, and passes them to `commit`, which records them together with
   * that change. Nothing else is built meanwhile. `proposed`: the records after the change.
   */
  propose<T>(changed: Iterable<string>, proposed: Metadata, commit: (sets: Proposal[]) => Promise<T>): Promise<T> {
    return this.#turn.run(async () => {
      try {
        await this.#read([])
        await this.#read(changed, this.#parts.packagesIn?.(proposed))
        const sets: Proposal[] = []
        for (const set of this.#due) {
          // An upstream that cannot be asked delays only the set that lists its packages, which is built after the commit.
          const next = await this.#next(set).catch((error: unknown) => {
            if (!this.#merging) throw error
          })
          if (next) sets.push(next)
        }
        return await commit(sets)
      } catch (error) {
        this.#forget()
        throw error
      }
    })
  }

  /** An upstream's set that is no longer trusted must not stay in service under this repository's signature. */
  async #removeIfSourceLost(set: string): Promise<void> {
    const { record, metadata, ledger } = this.#parts
    const recorded = await metadata.version(record.scope, set, '')
    if (recorded && (await this.#merging?.hasLostSource(set, notesOf(recorded.meta))))
      await ledger.commit({ scope: record.scope, by: BY, steps: [{ kind: 'remove', package: set, version: '' }] })
  }

  /** The next build reads all packages again. */
  #forget(): void {
    const { merging } = this.#parts
    this.#merging = merging && new IndexMerging(merging, (body) => this.#write(body))
    this.#lists.clear()
    this.#due.clear()
    this.#isComplete = false
  }

  async #read(
    changed: Iterable<string>,
    packages: Pick<PackageSource, 'versions'> = this.#parts.packages,
  ): Promise<void> {
    if (this.#isComplete) await this.#readChanged(changed, packages)
    else await this.#readAll()
    this.#isComplete = true
    const paths = [...this.#lists.keys()]
    for (const path of this.#parts.support.alongside?.(paths, paths) ?? []) this.#list(path)
  }

  async #readChanged(changed: Iterable<string>, packages: Pick<PackageSource, 'versions'>): Promise<void> {
    for (const name of changed) {
      if (isIndexSet(name))
        for (const set of [name, ...(this.#merging?.noteSet(name, this.#recorded) ?? [])]) this.#due.add(set)
      else await this.#set(name, await packages.versions(name))
      if (!isIndexSet(name) && (await this.#merging?.note(name))) for (const set of this.#recorded) this.#due.add(set)
    }
  }

  async #readAll(): Promise<void> {
    const { packages, record, support } = this.#parts
    await this.#merging?.start()
    for (const path of support.lists(record)) this.#list(path)
    for await (const { package: set, meta } of packages.sets()) {
      this.#recorded.add(set)
      this.#due.add(set)
      // A list that has lost its last entry stays, since clients are configured for it.
      if (!this.#merging) for (const path of Object.keys(notesOf(meta).lists)) this.#list(path)
    }
    for await (const { name, versions } of packages.all()) await this.#set(name, versions)
  }

  async #set(name: string, versions: VersionRecord[]): Promise<void> {
    if (pace.isDue) await pace.rest()
    const { support, record } = this.#parts
    const contents = new Map<string, Uint8Array[]>()
    if (versions.length > 0)
      for await (const { list, content } of support.entries(versions, record)) {
        const bytes = await entryBytes(content)
        const known = contents.get(list)
        if (known) known.push(bytes)
        else contents.set(list, [bytes])
        if (pace.isDue) await pace.rest()
      }
    for (const path of contents.keys()) this.#list(path)
    for (const [path, { text, sets }] of this.#lists)
      if (text.set(name, contents.get(path) ?? [])) for (const set of sets) this.#due.add(set)
  }

  #list(path: string): ListText {
    const known = this.#lists.get(path)
    if (known) return known.text
    const { support } = this.#parts
    const { separator = '' } = support.frame?.(path, 0) ?? {}
    const source = support.repeats?.(path)
    const repeated = source === undefined ? undefined : this.#list(source)
    const text = new ListText({ separator, isCompressed: path.endsWith('.gz'), repeated })
    const set = support.setOf(path)
    this.#lists.set(path, { text, stored: undefined, sets: new Set([set]) })
    if (source !== undefined) this.#lists.get(source)?.sets.add(set)
    this.#due.add(set)
    return text
  }

  async #publish(set: string): Promise<void> {
    const next = await this.#next(set)
    if (next) await this.#parts.ledger.commit(next)
    this.#due.delete(set)
  }

  /** Stores the files of the set's next generation, and returns the proposal that records it. undefined: the recorded one is current. */
  async #next(set: string): Promise<Proposal | undefined> {
    const { record, metadata, support, members, now, onFault = () => {} } = this.#parts
    // Sets with packages of upstreams are built only if somebody reads them.
    const recorded = await metadata.version(record.scope, set, '')
    const contents =
      this.#merging && !this.#recorded.has(set)
        ? undefined
        : await this.#contentsOf(set, recorded && notesOf(recorded.meta))
    const keys = await this.#parts.keys()
    const notes = contents && { ...contents.notes, signedBy: keys.fingerprints, ...(members && { members }) }
    const hasFormer = recorded && members ? listsFormerMember(recorded.meta, members) : false
    const isCurrent = notes && recorded && !hasFormer && isMadeFrom(recorded, notes) && (await this.#isHeld(recorded))
    // Clients refuse an index that is dated in the future.
    const isMisdated = recorded !== undefined && Date.parse(recorded.publishedAt) > Date.parse(now()) + AHEAD_MS
    if (!notes || (isCurrent && !isMisdated)) return undefined
    const lists = await contents.store()
    const at = laterSecond(now(), isMisdated ? '' : recorded?.publishedAt)
    const { upstreams } = contents
    const enclose: IndexSetParts['enclose'] = async (head, { blob }, tail) =>
      enclosedList(head, await this.#parts.blobs.open(blob, record.scope), tail)
    const open: IndexSetParts['open'] = (blob) => this.#parts.blobs.open(blob, record.scope)
    const derive: IndexSetParts['derive'] = (name, inputs, make) => this.#derive(name, inputs, make)
    const signer = keys.signer(at)
    const files = await support.files(lists, { record, set, at, signer, upstreams, enclose, open, derive, onFault })
    const held: RecordedFile[] = []
    for (const file of files) held.push(await this.#hold(file))
    const named = files.flatMap(({ path, isNamedByDigest }) => (isNamedByDigest ? [path] : []))
    const keepsEarlier = hasFormer === undefined ? this.#hasBuilt : !hasFormer
    const manifest = nextGeneration({
      set,
      recorded: keepsEarlier ? recorded : undefined,
      files: held,
      named,
      notes,
      at,
    })
    return { scope: record.scope, by: BY, redeploy: true, steps: [{ kind: 'publish', manifest }] }
  }

  /** undefined: there is nothing to list. */
  async #contentsOf(set: string, before: GenerationNotes | undefined): Promise<SetContents | undefined> {
    const paths = [...this.#lists.keys()].filter((path) => this.#parts.support.setOf(path) === set).sort()
    if (this.#merging) {
      const own = new Map([...this.#lists].flatMap(([path, { text }]) => (paths.includes(path) ? [[path, text]] : [])))
      const plan = await this.#merging.plan(set, own, before)
      if (!plan) {
        // The set has lost its last package. Its lists stay, since clients are configured for them, and become empty.
        const lost = Object.keys(before?.lists ?? {}).filter((path) => !this.#lists.has(path))
        for (const path of lost) this.#list(path)
        return lost.length > 0 ? this.#contentsOf(set, before) : undefined
      }
      const { inputs, upstreams, members, store } = plan
      // Settings may tell what the documents take from those of upstreams.
      const sources = [...upstreams.map(digestOfDocuments), ...Object.entries(this.#parts.record.settings ?? {})]
      return {
        notes: { lists: inputs, upstreams: sources.join(), ...members },
        upstreams,
        store,
      }
    }
    const lists: StoredList[] = []
    for (const path of paths) lists.push(await this.#store(path))
    const digests = Object.fromEntries(lists.map(({ path, plain }) => [path, plain.digest]))
    return { notes: { lists: digests }, upstreams: [], store: async () => lists }
  }

  /** Indexes are not brought back after a loss of the content store, but built again. */
  async #isHeld(recorded: VersionRecord): Promise<boolean> {
    for (const file of newestFiles(recorded))
      if ('digest' in file && !(await this.#parts.blobs.has(file.digest))) return false
    return true
  }

  async #store(path: string): Promise<StoredList> {
    const list = this.#lists.get(path)
    if (!list) throw new Error(`there is no list ${path}`)
    const { text, stored } = list
    if (stored && !text.isChanged) return stored
    const source = text.ownEntries === 0 ? this.#parts.support.repeats?.(path) : undefined
    if (source !== undefined) return { ...(await this.#store(source)), path }
    const plain = new PlainText()
    const frame = this.#parts.support.frame?.(path, text.entries) ?? {}
    const blob = await this.#write(text.read(frame, plain))
    list.stored = { path, entries: text.entries, plain: plain.end(), text: plain.text, blob }
    return list.stored
  }

  async #derive(name: string, inputs: string, make: () => AsyncIterable<Uint8Array>): Promise<DerivedFile> {
    const known = this.#derived.get(name)
    if (known?.inputs === inputs && (await this.#parts.blobs.has(known.blob.digest))) return known
    const plain = new PlainText()
    const blob = await this.#write(compressedText(make(), plain))
    const derived = { inputs, blob, plain: plain.end() }
    this.#derived.set(name, derived)
    return derived
  }

  async #hold({ path, content }: IndexFile): Promise<RecordedFile> {
    const isStored = typeof content !== 'string' && 'digest' in content
    const blob = isStored ? content : await this.#write(once(Buffer.from(content as string)))
    return { path, ...blob }
  }

  #write(body: AsyncIterable<Uint8Array>): Promise<StoredBlob> {
    const { blobs, hashes = [] } = this.#parts
    return blobs.write(body, { limit: LIMIT, hashes })
  }
}

/** Clients ask whether a file has changed since a second, so two generations never have the same one. ISO 8601. */
function laterSecond(now: string, before = ''): string {
  const nextMs = before === '' ? 0 : (Math.floor(Date.parse(before) / 1000) + 1) * 1000
  return Date.parse(now) < nextMs ? new Date(nextMs).toISOString() : now
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  yield bytes
}

function digestOfDocuments({ documents }: UpstreamSet): string {
  const sha256 = createHash('sha256')
  for (const [path, text] of documents) sha256.update(`${path} ${text.length}\n`).update(text)
  return sha256.digest('hex')
}
