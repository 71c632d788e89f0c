import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type {
  EntryShape,
  IndexSetSupport,
  ListFrame,
  MergeSupport,
  StoredList,
  UpstreamSet,
} from '../../../protocol/format/index-set.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { entriesOfList } from '../../../protocol/registry/kinds/list-entries.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { compressPiece, GZIP_HEADER, ListText, PlainText } from './list-text.js'
import { RivalLists, type RivalNames } from './rival-lists.js'
import { detached, isShort, isUsed, listsIn, readableForm, type UpstreamList } from './upstream-lists.js'
import type { RecordedSet } from './upstream-sets.js'
import { whyTooYoung, type YoungPackages, youngPackagesOf } from './young-packages.js'

export interface MergedListsParts {
  scope: string
  merging: MergeSupport
  /** Remote members, in order of priority. */
  members: readonly SingleRepository[]
  /** Whether a package of this name was published here for the clients of the set. */
  isOwn: (name: string, set: string) => boolean
  /** Whether a package that was published here hides this version of an upstream's package. */
  hides: (name: string, set: string, version: () => string) => boolean | Promise<boolean>
  /** Whether packages of several members are shown for the name. */
  merges: (name: string) => boolean
  /** Whether later upstreams add their versions to the packages of earlier ones. */
  mergesUpstreams: boolean
  blobs: Pick<Blobs, 'open'>
  write: (body: AsyncIterable<Uint8Array>) => Promise<StoredBlob>
  frame: (list: string, entries: number) => ListFrame
  support: Pick<IndexSetSupport, 'alongside' | 'repeats' | 'setOf'>
  metadata: Pick<Metadata, 'files'>
  /** Called with the time at which a package that is left out reaches the minimum age. */
  onYoung: (untilMs: number) => void
  /** Called with the reason when a list is left out. */
  onFault: (error: RegistryError) => void
}

/** What a set consists of, before anything is written. */
export interface MergePlan {
  /** Identifies the contents of the lists that are made here, by path. */
  inputs: Record<string, string>
  /** The upstreams' lists, which are added unchanged. */
  upstreams: UpstreamSet[]
  store(): Promise<StoredList[]>
}

interface Source {
  set: RecordedSet
  path: string
}

/** The entries of upstreams in a list. */
interface Beginning {
  /** The set that the list belongs to. */
  within: string
  sources: Source[]
  /** The names that earlier upstreams have in other lists. */
  rivals: RivalNames[]
  /** Identifies the lists of the upstreams. */
  from: string
  /** Names that packages in these lists have or claim, except for those that are hidden for good. */
  names: Set<string>
  /** The packages and claims that are left out. */
  hidden: Set<string>
  entries: number
  /** Where the compressed beginning can be copied from, and what it says about the text. */
  stored: { blob: StoredBlob; bytes: number; plain: PlainText } | undefined
}

/** Text that is compressed at once. */
const PIECE = 1024 * 1024
/** Approximate memory for a name, in bytes. */
const NAME_BYTES = 80

export class MergedLists {
  readonly #parts: MergedListsParts
  readonly #rivals: RivalLists
  /** The lists, by their paths. */
  readonly #beginnings = new Map<string, Beginning>()
  /** They are read once, because a young package that arrives leads to new lists (open.ts). */
  readonly #young = new Map<SingleRepository, YoungPackages | undefined>()

  constructor(parts: MergedListsParts) {
    this.#parts = parts
    this.#rivals = new RivalLists(parts)
  }

  get bytes(): number {
    let names = this.#rivals.nameCount
    for (const beginning of this.#beginnings.values()) names += beginning.names.size
    return names * NAME_BYTES
  }

  /** To be called for each package that has changed here. Returns whether a list of upstreams has the name. */
  note(name: string): boolean {
    let isConcerned = false
    for (const [path, { names }] of this.#beginnings)
      if (names.has(name)) {
        this.#beginnings.delete(path)
        isConcerned = true
      }
    return isConcerned
  }

  /** `own`: the lists of local packages in the set. `siblings`: other sets of upstreams, which clients read together with this one. */
  async plan(
    own: ReadonlyMap<string, ListText>,
    sets: readonly RecordedSet[],
    siblings: readonly RecordedSet[],
  ): Promise<MergePlan> {
    const { merging, mergesUpstreams } = this.#parts
    const offered = sets.flatMap((set) => listsIn(set, merging))
    const hiding = mergesUpstreams ? [] : [...offered, ...siblings.flatMap((set) => listsIn(set, merging))]
    const found = new Map<string, UpstreamList[]>()
    for (const one of offered) found.set(one.list, [...(found.get(one.list) ?? []), one])
    const inputs: Record<string, string> = {}
    const made: { path: string; text: ListText; beginning: Beginning | undefined }[] = []
    const replaced = new Set<string>()
    const { alongside, repeats, setOf } = this.#parts.support
    const present = [...new Set([...own.keys(), ...found.keys()])]
    const ownSets = new Set([...own.keys()].map(setOf))
    const expected = alongside?.([...own.keys()], present).filter((path) => ownSets.has(setOf(path))) ?? []
    for (const path of [...new Set([...present, ...expected])].sort()) {
      const repeated = own.get(repeats?.(path) ?? '')
      const text = own.get(path) ?? new ListText({ separator: '', isCompressed: true, repeated })
      const providers = found.get(path) ?? []
      const isRead = providers.some(isUsed)
      // A long list is not made again for packages that all lists have, unless somebody wants it.
      const isWanted = isRead || providers.every(isShort)
      // A document cannot name a lone list as it is, because nothing tells the sum of its unpacked text.
      const isLone = providers.some(({ set }) => set.documents.size === 0)
      const isMade = providers.length !== 1 || isLone || text.ownEntries > 0 || (text.entries > 0 && isWanted)
      const last = providers.at(-1)
      const rivals = last ? this.#rivals.before(last, hiding) : []
      const isNeeded = isMade || isRead
      // A partial mirror lacks lists that nobody needs.
      if (!isNeeded && !(last && this.#rivals.isContested(last, rivals, own) && (await readableForm(last)))) continue
      const beginning = last && (await this.#beginning(path, providers, rivals))
      if (!isMade && beginning?.hidden.size === 0) continue
      made.push({ path, text, beginning })
      const hidden = [...(beginning?.hidden ?? [])].sort().join()
      inputs[path] = sha256(`${beginning?.from}\n${hidden}\n${await text.digest()}`)
      for (const { paths } of providers) for (const one of paths) replaced.add(one)
    }
    return {
      inputs,
      upstreams: sets.map(({ documents, lists, open }) => ({
        documents,
        open,
        lists: new Map([...lists].filter(([path]) => !replaced.has(path))),
      })),
      store: async () => {
        const lists: StoredList[] = []
        for (const { path, text, beginning } of made) lists.push(await this.#store(path, text, beginning))
        return lists
      },
    }
  }

  async #beginning(
    list: string,
    providers: readonly UpstreamList[],
    rivalLists: readonly UpstreamList[],
  ): Promise<Beginning> {
    const rivals: RivalNames[] = []
    for (const one of rivalLists) {
      const rival = await this.#rivals.namesIn(one)
      if (rival) rivals.push(rival)
    }
    const sources: Source[] = []
    for (const provider of providers) {
      const { set } = provider
      const path = await readableForm(provider)
      if (path !== undefined) sources.push({ set, path })
      else
        this.#parts.onFault(
          new RegistryError('upstream', `The upstream of ${set.member.key} has ${list} in no form that can be merged`),
        )
    }
    const from = sources.map(({ set, path }) => `${set.member.record.scope} ${set.lists.get(path)?.digest}`).join()
    const known = this.#beginnings.get(list)
    if (known?.from === from && known.rivals.map(sourceOf).join() === rivals.map(sourceOf).join()) return known
    const beginning = {
      within: this.#parts.support.setOf(list),
      sources,
      rivals,
      from,
      names: new Set<string>(),
      hidden: new Set<string>(),
      entries: 0,
      stored: undefined,
    }
    for await (const entries of this.#visible(beginning, true)) beginning.entries += entries.length
    this.#beginnings.set(list, beginning)
    return beginning
  }

  /** The entries of upstreams that nothing hides. `notes`: their names are remembered. */
  async *#visible(
    { within, sources, rivals, names, hidden }: Beginning,
    notes = false,
  ): AsyncGenerator<Buffer[], void, undefined> {
    const { merging, isOwn, hides, merges, mergesUpstreams } = this.#parts
    const { nameOf, versionOf }: EntryShape = merging.entries
    const mayReturn = merging.isForClientsOf !== undefined
    /** Names of upstreams that come first. */
    const earlier = new Set<string>()
    for (const { set, path } of sources) {
      const own = new Set<string>()
      const taken = [
        earlier,
        ...rivals.flatMap((one) => (this.#rivals.isBefore(one.member, set.member) ? one.names : [])),
      ]
      const isEarlier = (name: string): boolean => taken.some((some) => some.has(name))
      const isYoung = await this.#ageFilter(set.member)
      for await (const entries of entriesOfList(path, await set.open(path), merging.entries)) {
        const visible: Buffer[] = []
        for (const entry of entries) {
          if (pace.isDue) await pace.rest()
          const name = nameOf(entry)
          own.add(name)
          const isMerged = merges(name)
          const isTaken = (isEarlier(name) && !isMerged) || set.member.screen?.reserves(name) === true
          const isRefused = !isTaken && (isBlocked(set.member, name, versionOf(entry)) || isYoung(name, entry))
          const isHidden = isTaken || isRefused || (await hides(name, within, () => versionOf(entry)))
          const isClaimTaken = (claimed: string): boolean => {
            if (claimed === name) return false
            const isOfOthers = (isOwn(claimed, within) || isEarlier(claimed)) && !merges(claimed)
            const isRemoved = isOfOthers || set.member.screen?.reserves(claimed) === true
            if (notes && isRemoved) hidden.add(`${name} as ${claimed}`)
            if (notes && (!isRemoved || mayReturn)) names.add(detached(claimed))
            return isRemoved
          }
          if (!isHidden) visible.push(withoutTakenClaims(merging.entries, entry, isClaimTaken))
          if (!notes) continue
          if (isHidden) hidden.add(isMerged || isRefused ? `${name} ${versionOf(entry)}` : name)
          if (!isHidden || isMerged || mayReturn) names.add(name)
        }
        yield visible
      }
      if (!mergesUpstreams) for (const name of own) earlier.add(name)
    }
  }

  /** Returns a function that tells whether the package of an entry is known to be too young. */
  async #ageFilter(member: SingleRepository): Promise<(name: string, entry: Buffer) => boolean> {
    const { merging, metadata, onYoung } = this.#parts
    const { versionOf, dateOf }: EntryShape = merging.entries
    if (!this.#young.has(member)) this.#young.set(member, await youngPackagesOf(member, metadata))
    const fetched = this.#young.get(member)
    if (!fetched) return () => false
    return (name, entry) => {
      const [version, upstreamAt] = [versionOf(entry), dateOf?.(entry)]
      const refusal =
        fetched.get(`${name} ${version}`) ??
        (upstreamAt === undefined
          ? undefined
          : whyTooYoung(member, { package: name, version, publishedAt: '', upstreamAt }))
      if (refusal?.untilMs !== undefined) onYoung(refusal.untilMs)
      return refusal !== undefined
    }
  }

  async #store(path: string, text: ListText, beginning: Beginning | undefined): Promise<StoredList> {
    const { frame, write, blobs, scope } = this.#parts
    const entries = text.entries + (beginning?.entries ?? 0)
    const { head, tail = '' } = frame(path, entries)
    const before = beginning?.stored
    const plain = before?.plain.copy() ?? new PlainText()
    const measured: { bytes: number; plain: PlainText } = { bytes: 0, plain }
    const copied = async function* () {
      if (!before) return
      const range = { start: GZIP_HEADER.length, end: GZIP_HEADER.length + before.bytes }
      yield* (await blobs.open(before.blob, scope)).read(range)
    }
    const fresh = beginning && this.#fresh(beginning, Buffer.from(head ?? ''), measured)
    // The number of packages in the head of an XML list is that of the last time when the beginning was written. Clients use it to show progress.
    const body = beginning
      ? text.read({ tail }, plain, before ? copied() : fresh)
      : text.read(frame(path, entries), plain)
    const blob = await write(body)
    if (beginning) beginning.stored = before ? { ...before, blob } : { ...measured, blob }
    return { path, entries, plain: plain.end(), text: plain.text, blob }
  }

  async *#fresh(
    beginning: Beginning,
    head: Buffer,
    measured: { bytes: number; plain: PlainText },
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { plain } = measured
    const after = Buffer.from(this.#parts.merging.entries.after)
    const compressed = async (text: Buffer) => {
      plain.add(text)
      const piece = await compressPiece(text)
      measured.bytes += piece.length
      return piece
    }
    let texts: Buffer[] = [head]
    let size = head.length
    for await (const entries of this.#visible(beginning)) {
      for (const entry of entries) {
        texts.push(entry, after)
        size += entry.length + after.length
      }
      if (size < PIECE) continue
      yield await compressed(Buffer.concat(texts))
      texts = []
      size = 0
    }
    if (size > 0) yield await compressed(Buffer.concat(texts))
    measured.plain = plain.copy()
  }
}

function sourceOf({ from }: RivalNames): string {
  return from
}

/** The package stays installable by its own name, since distributions let many packages stand in for others. */
function withoutTakenClaims(shape: EntryShape, entry: Buffer, isTaken: (name: string) => boolean): Buffer {
  if (!shape.withoutClaims) return entry
  const text = entry.toString('latin1')
  const kept = shape.withoutClaims(text, isTaken)
  return kept === text ? entry : Buffer.from(kept, 'latin1')
}

/** Whether the package is refused whatever its age. */
function isBlocked(member: SingleRepository, name: string, version: string): boolean {
  return member.screen?.judge({ package: name, version, publishedAt: '', files: [], meta: '' }) !== undefined
}
