/**
 * The packages that indexes of upstreams list, such as those of a Debian suite. Searches find them before anybody has requested them. Only
 * lists that are on this machine are read, and again when the upstream has replaced one. Then only what changed is written.
 */

import type { RecordedFile } from '../../contract/records/files.js'
import type { OfferedVersion } from '../../contract/records/listing.js'
import { isIndexSet, type VersionRecord } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import type { OfferSupport } from '../../format/index-set.js'
import type { Bytes } from '../../runtime/bytes.js'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'
import type { CatalogueStore } from '../../stores/catalogue-store.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { entriesOfList } from '../kinds/list-entries.js'
import { easiestForm } from '../kinds/unpack-list.js'
import { describePackage } from './entry.js'
import { SortedLines } from './lines.js'
import { type ReadPackage, shownVersion } from './reader.js'

/** Packages that are written at once. */
const PAGE = 500

/** Versions by package, as JSON: objects would take several times the memory. */
type FoundVersions = Map<string, string>

type VersionInIndex = Omit<VersionRecord, 'package' | 'first'>

export interface OfferedPackagesParts {
  metadata: Pick<Metadata, 'allVersions'>
  store: CatalogueStore
  open: (record: RepositoryRecord, file: RecordedFile) => Promise<Bytes>
}

export class OfferedPackages {
  /** Like those of packages that are here. */
  readonly texts: SortedLines
  /** The versions of each package. */
  readonly #versions: SortedLines
  readonly #parts: OfferedPackagesParts

  constructor(parts: OfferedPackagesParts) {
    this.#parts = parts
    this.texts = new SortedLines(parts.store, 'offer')
    this.#versions = new SortedLines(parts.store, 'offered')
  }

  async versions(scope: string, name: string): Promise<OfferedVersion[]> {
    const line = await this.#versions.find(scope, name)
    return line === undefined ? [] : versionsIn(line.slice(line.indexOf('\t') + 1))
  }

  /** Returns false if the lists are not on this machine. Then what is known of older ones stays. */
  async update(record: RepositoryRecord, format: Format, signal: AbortSignal): Promise<boolean> {
    const support = format.upstream?.indexSets?.offers
    if (!support || record.type !== 'remote') return true
    const { store } = this.#parts
    const lists = await recordedLists(this.#parts.metadata, record, support)
    const key = `lists\0${record.scope}`
    const digests = lists.map(({ digest }) => digest).join()
    if (((await store.get(key)) ?? '') === digests) return true
    const found: FoundVersions = new Map()
    try {
      for (const list of lists) await this.#read(record, list, support, found, signal)
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'unavailable') return false
      throw error
    }
    await this.#write(record.scope, format, found, signal)
    await store.write(new Map([[key, digests]]))
    return true
  }

  async clear(scope: string): Promise<void> {
    await this.#parts.store.write(new Map([[`lists\0${scope}`, undefined]]))
    await this.texts.clear(scope)
    await this.#versions.clear(scope)
  }

  async #read(
    record: RepositoryRecord,
    list: RecordedFile,
    support: OfferSupport,
    found: FoundVersions,
    signal: AbortSignal,
  ): Promise<void> {
    for await (const entries of entriesOfList(list.path, await this.#parts.open(record, list), support.entries)) {
      for (const entry of entries) {
        if (pace.isDue) await pace.rest()
        const { name, ...version } = support.read(entry, list.path) ?? { name: '' }
        if (name === '' || !('version' in version)) continue
        const known = found.get(name)
        // A copy of the name, since a part of a text would keep the whole text in memory.
        const key = known === undefined ? Buffer.from(name).toString() : name
        found.set(key, JSON.stringify(withVersion(known === undefined ? [] : versionsIn(known), version)))
      }
      signal.throwIfAborted()
    }
  }

  async #write(scope: string, format: Format, found: ReadonlyMap<string, string>, signal: AbortSignal): Promise<void> {
    const gone: string[] = []
    for await (const block of this.texts.blocks(scope))
      for (const line of block.split('\n')) {
        const name = line.slice(0, line.indexOf('\t'))
        if (name !== '' && !found.has(name)) gone.push(name)
      }
    const names = [...found.keys(), ...gone].sort()
    for (let at = 0; at < names.length; at += PAGE) {
      const [texts, versions] = [new Map<string, string | undefined>(), new Map<string, string | undefined>()]
      for (const name of names.slice(at, at + PAGE)) {
        const text = found.get(name)
        versions.set(name, text && `${name}\t${text}`)
        texts.set(name, text && describePackage(packageOf(format, name, versionsIn(text)), format)?.texts)
      }
      await this.#versions.replace(scope, versions)
      await this.texts.replace(scope, texts)
      signal.throwIfAborted()
    }
  }
}

/** The newest generation of each list, in the form that is unpacked with the least effort. */
export async function recordedLists(
  metadata: Pick<Metadata, 'allVersions'>,
  { scope }: RepositoryRecord,
  { isList }: OfferSupport,
): Promise<RecordedFile[]> {
  const forms = new Map<string, RecordedFile[]>()
  for await (const set of metadata.allVersions(scope)) {
    if (!isIndexSet(set.package)) continue
    for (const file of set.files) {
      if (!('digest' in file) || !isList(file.path)) continue
      const name = file.path.replace(/\.\w+$/, '')
      forms.set(name, [...(forms.get(name) ?? []), file])
    }
  }
  return [...forms.values()].flatMap((files) => easiestForm(files) ?? [])
}

/** The package as far as the upstream's indexes tell. */
function packageOf(format: Format | undefined, name: string, offered: readonly VersionInIndex[]): ReadPackage {
  const versions = offered.map((one, i) => {
    const record: VersionRecord = { ...one, package: name, first: i }
    return shownVersion(format, record, [])
  })
  const entry = { name, last: 0, versions: versions.length, created: '', modified: '', meta: '' }
  return { entry, versions, unknownTags: [] }
}

/** Adds what indexes say to what is recorded. Records of cached files say nothing about their package. */
export function withOffers(
  format: Format | undefined,
  name: string,
  read: ReadPackage | undefined,
  offered: readonly VersionInIndex[],
): ReadPackage | undefined {
  if (offered.length === 0) return read
  const listed = packageOf(format, name, offered)
  if (!read) return listed
  const known = new Map(read.versions.map((one) => [one.record.version, one]))
  const versions = listed.versions.map((one) => {
    const cached = known.get(one.record.version)?.record
    known.delete(one.record.version)
    const held = new Set(cached?.files.map(({ path }) => path))
    const files = [...(cached?.files ?? []), ...one.record.files.filter(({ path }) => !held.has(path))]
    return cached ? { ...one, record: { ...cached, files, meta: one.record.meta } } : one
  })
  return { ...read, versions: [...known.values(), ...versions] }
}

/** A version may have files for several architectures, and be in several suites. */
function withVersion(known: readonly OfferedVersion[], version: OfferedVersion): readonly OfferedVersion[] {
  const same = known.find((one) => one.version === version.version)
  if (!same) return [...known, version]
  for (const file of version.files) if (!same.files.some(({ path }) => path === file.path)) same.files.push(file)
  return known
}

function versionsIn(text: string): OfferedVersion[] {
  return JSON.parse(text) as OfferedVersion[]
}
