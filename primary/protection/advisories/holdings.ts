/**
 * Finds the versions that a repository stores: all that were published to a local one, and those of which a remote one has recorded a file.
 */

import type { Change } from '../../../protocol/contract/records/changes.js'
import {
  type FileRecord,
  isIndexSet,
  keyText,
  type Manifest,
  type VersionKey,
} from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { subjectOf } from '../../../protocol/registry/advisories/affects.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { LoggedChange } from '../../database/log/entries.js'
import type { ProjectionProgress } from '../../events/projection.js'
import type { StoredSubject, SubjectKey } from './subject-table.js'

export interface HoldingsParts {
  metadata: Pick<Metadata, 'allVersions' | 'version' | 'files' | 'file'>
  /** Opens a repository without its rules. */
  recorded: (record: RepositoryRecord) => SingleRepository
}

export interface HoldingsPage {
  held: StoredSubject[]
  gone: SubjectKey[]
}

const PAGE = 2000
const SAVE_NOTES_MS = 2000

export class Holdings {
  readonly #record: RepositoryRecord
  readonly #format: Format
  readonly #parts: HoldingsParts

  constructor(record: RepositoryRecord, format: Format, parts: HoldingsParts) {
    this.#record = record
    this.#format = format
    this.#parts = parts
  }

  /** A version with several files may be in several pages. */
  async *all(): AsyncIterable<StoredSubject[]> {
    const page = new Map<string, StoredSubject>()
    for await (const held of this.#record.type === 'local' ? this.#published() : this.#cached()) {
      if (held) page.set(keyText(held), held)
      if (page.size < PAGE) continue
      yield [...page.values()]
      page.clear()
    }
    yield [...page.values()]
  }

  /** The versions of this repository that these changes have touched, as they are now. */
  async changed(changes: readonly LoggedChange[]): Promise<HoldingsPage> {
    const { scope } = this.#record
    const touched = new Map<string, { key: VersionKey; change: Change }>()
    for (const { change } of changes) {
      const changed = change.scope === scope ? versionIn(change) : undefined
      const key = changed && this.#keyOf(changed)
      if (key) touched.set(keyText(key), { key, change })
    }
    const page: HoldingsPage = { held: [], gone: [] }
    const reading = [...touched.values()].map(async ({ key, change }) => {
      const held = await this.#now(key, change)
      if (held) page.held.push(held)
      else if (change.kind === 'remove') page.gone.push({ scope, package: key.package, version: key.version })
    })
    await Promise.all(reading)
    return page
  }

  /** These versions as they are now, as far as they are stored. */
  async of(versions: readonly VersionKey[]): Promise<StoredSubject[]> {
    const { metadata, recorded } = this.#parts
    const found: StoredSubject[] = []
    for (const { package: name, version } of versions) {
      const record = await (this.#record.type === 'local'
        ? metadata.version(this.#record.scope, name, version)
        : recorded(this.#record).held().recorded(name, version).catch(ignoreRefusal))
      const subject = record && (await this.#subject(record, this.#pathOf(record)))
      if (subject) found.push(subject)
    }
    return found
  }

  async #now({ package: name, version }: VersionKey, change: Change): Promise<StoredSubject | undefined> {
    const { metadata } = this.#parts
    const { scope } = this.#record
    if (change.kind === 'hold') return this.#ofFile(await metadata.file(scope, change.file.path))
    const { revisions, path } = this.#format.grammar ?? {}
    const revised = this.#record.type === 'remote' ? revisions?.({ package: name, version }) : undefined
    const prefix = revised === undefined ? undefined : path?.(revised)
    if (prefix !== undefined)
      return this.#ofFile((await metadata.files(scope, { prefix, limit: PAGE })).find((file) => file.version !== ''))
    const found = await metadata.version(scope, name, version)
    return found && this.#subject(found, this.#pathOf(found))
  }

  async *#published(): AsyncIterable<StoredSubject | undefined> {
    for await (const version of this.#parts.metadata.allVersions(this.#record.scope))
      yield await this.#subject(version, this.#pathOf(version))
  }

  /** The path by which access to a version is decided. */
  #pathOf(version: Manifest): string {
    return version.files[0]?.path ?? this.#format.versionFolder?.(version)?.prefix ?? ''
  }

  async *#cached(): AsyncIterable<StoredSubject | undefined> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const files: FileRecord[] = await this.#parts.metadata.files(this.#record.scope, { after, limit: PAGE })
      for (const file of files) yield await this.#ofFile(file)
      after = files[PAGE - 1]?.path
    }
  }

  /** The packages of distributions name their source packages themselves. */
  async #ofFile(file: FileRecord | undefined): Promise<StoredSubject | undefined> {
    const key = file && this.#keyOf(file)
    if (!file || !key || !this.#isVersion(key)) return undefined
    const repository = this.#format.advisories?.distribution && this.#parts.recorded(this.#record).held()
    const { meta = '' } = (await repository?.upstream?.identify?.(file, file.path).catch(ignoreRefusal)) ?? {}
    return this.#subject({ package: key.package, version: key.version, meta }, file.path)
  }

  /** Where versions have revisions, files belong to a revision, and a change of that is a change of the version. */
  #keyOf(key: VersionKey): VersionKey {
    return (key.version !== '' && this.#format.grammar?.release?.(key.package)) || key
  }

  async #subject(
    recorded: Pick<Manifest, 'package' | 'version' | 'meta'>,
    path: string,
  ): Promise<StoredSubject | undefined> {
    if (!this.#isVersion(recorded)) return undefined
    if (pace.isDue) await pace.rest()
    const { package: name, version, meta } = recorded
    const { grammar } = this.#format
    const shown = grammar?.release?.(name) ?? { package: name, version: grammar?.version?.(meta) ?? version }
    const subject = { ...subjectOf(this.#format, { ...shown, meta }), shown, path }
    return { scope: this.#record.scope, package: name, version, subject, findings: {} }
  }

  #isVersion(key: VersionKey): boolean {
    return (
      (key.version !== '' || this.#format.isPlain === true) &&
      !isIndexSet(key.package) &&
      this.#format.isVersion?.(key) !== false
    )
  }
}

/** Returns the repositories that these changes have touched. `byScope`: the repositories that the follower has already read. */
export function touchedBy<T>(changes: readonly LoggedChange[], byScope: ReadonlyMap<string, T>): T[] {
  return [...new Set(changes.map(({ change }) => change.scope))].flatMap((scope) => byScope.get(scope) ?? [])
}

/**
 * Lets a follower read whole repositories, and then stores the position `number`. `read` returns the follower's note for a repository, and
 * may be repeated after a crash. The notes name every repository, so they are stored after some work, not after each small repository.
 */
export async function readRepositories<Source extends { record: RepositoryRecord }>(
  progress: ProjectionProgress<Record<string, string>>,
  number: number,
  sources: readonly Source[],
  read: (source: Source) => Promise<string>,
): Promise<void> {
  const notes = { ...progress.notes }
  let savedAtMs = performance.now()
  for (const source of sources) {
    notes[source.record.scope] = await read(source)
    if (performance.now() - savedAtMs < SAVE_NOTES_MS) continue
    await progress.save(number, { notes: { ...notes } })
    savedAtMs = performance.now()
  }
  await progress.save(number, sources.length > 0 ? { notes } : {})
}

function versionIn(change: Change): VersionKey | undefined {
  if (change.kind === 'publish') return change.manifest
  if (change.kind === 'tag' || !('version' in change) || change.version === null) return undefined
  return { package: change.package, version: change.version }
}
