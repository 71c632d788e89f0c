/**
 * Computes what a change does to the rows. No other code knows this. The primary applies rules, which may refuse a change. A replica
 * applies accepted changes without rules and gets the same rows. Stores only read, scan and write rows, so Postgres and LevelDB cannot differ.
 *
 * Removing a version keeps its paths reserved for the same bytes: a path that a lock file names never means others.
 */

import { type Change, FLEET } from '../../contract/records/changes.js'
import type { PackageFile, RecordedFile } from '../../contract/records/files.js'
import { isIndexSet, type Manifest, type Package } from '../../contract/records/packages.js'
import { type RowKey, type RowWrite, rowKey, type Table, type Tables } from '../../contract/records/rows.js'
import { RegistryError } from '../../runtime/errors.js'
import { matchesWithExceptions } from '../../runtime/glob.js'
import { isDigestVersion, withFormerTag } from './former-tags.js'

/** Reads rows in their state before the change, including writes of earlier changes in the same batch. */
export type ReadRow = <T extends Table>(key: RowKey<T>) => Promise<Tables[T] | undefined> | Tables[T] | undefined

export interface OverwriteRules {
  /** Whether paths may be overwritten with other bytes, and existing versions published again. */
  redeploy: boolean
  /** Globs for tags that can be set only once. */
  immutableTags: readonly string[]
}

/** With rules, throws `conflict` or `missing`; without them, never throws. Has no side effects apart from calling `read`. */
export async function reduce(
  change: Change,
  number: number,
  read: ReadRow,
  rules?: OverwriteRules,
): Promise<RowWrite[]> {
  const work = new Reduction(change, number, read, rules)
  await work.run()
  return [...work.writes.values()]
}

/** The keys that applying a change will certainly read, so that a store can fetch them together. */
export function requiredRows(change: Change): RowKey[] {
  const { scope, lease } = change
  const own = ownNeeds(change)
  return lease ? [...own, rowKey('returned', scope, lease.id)] : own
}

function ownNeeds(change: Change): RowKey[] {
  const { scope } = change
  switch (change.kind) {
    case 'publish': {
      const { manifest } = change
      return [
        rowKey('package', scope, manifest.package),
        rowKey('version', scope, manifest.package, manifest.version),
        ...manifest.files.map((file) => rowKey('file', scope, file.path)),
      ]
    }
    case 'repository':
      return []
    case 'access':
      return []
    case 'hold':
      return [rowKey('file', scope, change.file.path)]
    case 'tag':
    case 'listing':
      return [rowKey('package', scope, change.package)]
    default: {
      const version = change.version === null ? [] : [rowKey('version', scope, change.package, change.version)]
      return [rowKey('package', scope, change.package), ...version]
    }
  }
}

const KINDS: Record<Change['kind'], true> = {
  publish: true,
  add: true,
  hold: true,
  amend: true,
  remove: true,
  withdraw: true,
  restore: true,
  tag: true,
  listing: true,
  repository: true,
  access: true,
}

/** Whether this version of Cairn knows the kind of change. Later versions may add kinds. */
export function isKnownChange({ kind }: { kind: string }): boolean {
  return Object.hasOwn(KINDS, kind)
}

/** The package that a change affects, if any. */
export function changedPackage(change: Change): string | undefined {
  if (change.kind === 'publish') return change.manifest.package
  if (change.kind === 'repository' || change.kind === 'access') return undefined
  // The upstream's listing does not change when one of its files is stored here, unless that file is a list of packages itself.
  if (change.kind === 'hold' && !isIndexSet(change.package)) return undefined
  return change.package
}

class Reduction {
  readonly writes = new Map<string, RowWrite>()
  readonly #change: Change
  readonly #number: number
  readonly #read: ReadRow
  readonly #rules: OverwriteRules | undefined

  constructor(change: Change, number: number, read: ReadRow, rules: OverwriteRules | undefined) {
    this.#change = change
    this.#number = number
    this.#read = read
    this.#rules = rules
  }

  async run(): Promise<void> {
    const { scope, lease } = this.#change
    await this.#step()
    if (lease) this.#put(rowKey('returned', scope, lease.id), { number: lease.number })
  }

  async #step(): Promise<void> {
    const change = this.#change
    switch (change.kind) {
      case 'publish':
        return this.#publish(change.manifest, change.tags ?? [])
      case 'add':
        return this.#add(change.package, change.version, change.files)
      case 'hold':
        return this.#hold(change.package, change.version, change.file)
      case 'amend':
        return this.#amend(change.package, change.version, change.meta)
      case 'remove':
        return this.#remove(change.package, change.version)
      case 'withdraw':
        return this.#withdraw(change.package, change.version, change.path)
      case 'restore':
        return this.#restore(change.package, change.version)
      case 'tag':
        return this.#tag(change.package, change.tag, change.version)
      case 'listing':
        this.#put(rowKey('listing', change.scope, change.package), { blob: change.blob, at: change.at })
        return this.#touch(change.package)
      case 'repository':
        return this.#put(
          rowKey('repository', FLEET, change.key),
          change.record ? { ...change.record, number: this.#number } : undefined,
        )
      case 'access':
        return this.#put(rowKey('access', FLEET, change.subject, change.id), change.record ?? undefined)
      default:
        throw new RegistryError(
          'unavailable',
          `This replica does not know the change kind "${kindOf(change)}"; update it`,
          {
            code: 'unknown_change',
          },
        )
    }
  }

  async #publish(manifest: Manifest, tags: string[]): Promise<void> {
    const { scope } = this.#change
    const key = rowKey('version', scope, manifest.package, manifest.version)
    const before = await this.#read(key)
    if (before) {
      // A removed version may be published again; `#putFile` decides which bytes its paths may have.
      if (!before.removedAt)
        this.#refuseUnlessRedeploy(`${label(manifest.package, manifest.version)} is already published`)
      const kept = new Set(manifest.files.map((file) => file.path))
      for (const file of before.files) if (!kept.has(file.path)) await this.#removeFile(file.path)
    }
    await this.#putFiles(manifest.files, manifest)
    this.#put(key, { first: before && !before.removedAt ? before.first : this.#number, ...manifest })
    for (const tag of tags) await this.#putTag(manifest.package, tag, manifest.version)
    await this.#touch(manifest.package, ({ versions, created }) => ({
      versions: versions + (before && !before.removedAt ? 0 : 1),
      created: this.#change.imported && manifest.publishedAt < created ? manifest.publishedAt : created,
    }))
  }

  async #add(name: string, version: string, files: PackageFile[]): Promise<void> {
    const row = await this.#live(name, version)
    if (!row) return
    await this.#putFiles(files, row)
    const paths = new Set(files.map((file) => file.path))
    this.#put(rowKey('version', this.#change.scope, name, version), {
      ...row,
      files: [...row.files.filter((file) => !paths.has(file.path)), ...files],
    })
    await this.#touch(name)
  }

  /** The version is part of an upstream's listing, which has no row of its own. */
  async #hold(name: string, version: string, file: RecordedFile): Promise<void> {
    const { at } = this.#change
    await this.#putFiles([file], { package: name, version, files: [], meta: '', publishedAt: at })
  }

  async #amend(name: string, version: string | null, meta: string): Promise<void> {
    if (version === null) return this.#touch(name, () => ({ meta }))
    const row = await this.#live(name, version)
    if (!row) return
    this.#put(rowKey('version', this.#change.scope, name, version), { ...row, meta })
    await this.#touch(name)
  }

  async #remove(name: string, version: string): Promise<void> {
    const row = await this.#live(name, version)
    if (!row) return
    for (const file of row.files) await this.#removeFile(file.path)
    this.#put(rowKey('version', this.#change.scope, name, version), { ...row, removedAt: this.#change.at })
    await this.#touch(name, ({ versions }) => ({ versions: Math.max(0, versions - 1) }))
  }

  async #withdraw(name: string, version: string, path: string): Promise<void> {
    const row = await this.#live(name, version)
    if (!row) return
    if (this.#rules && !row.files.some((file) => file.path === path))
      throw new RegistryError('missing', `There is no ${path} in ${label(name, version)}`)
    await this.#removeFile(path)
    this.#put(rowKey('version', this.#change.scope, name, version), {
      ...row,
      files: row.files.filter((file) => file.path !== path),
    })
    await this.#touch(name)
  }

  async #restore(name: string, version: string): Promise<void> {
    const key = rowKey('version', this.#change.scope, name, version)
    const row = await this.#read(key)
    if (!row?.removedAt) {
      if (this.#rules)
        throw new RegistryError('missing', `${label(name, version)} was not removed, so it cannot be restored`)
      return
    }
    const { removedAt: _, ...live } = row
    this.#put(key, live)
    for (const file of live.files) if (isRecorded(file)) await this.#restoreFile(file, live)
    await this.#touch(name, ({ versions }) => ({ versions: versions + 1 }))
  }

  async #tag(name: string, tag: string, version: string | null): Promise<void> {
    if (version !== null && this.#rules && !(await this.#live(name, version))) return
    await this.#putTag(name, tag, version)
    await this.#touch(name)
  }

  async #putTag(name: string, tag: string, version: string | null): Promise<void> {
    const key = rowKey('tag', this.#change.scope, name, tag)
    if (this.#rules && matchesWithExceptions(this.#rules.immutableTags, tag)) {
      const before = await this.#read(key)
      // A tag whose version was removed may be set again.
      if (before && before.version !== version && (await this.#isLive(name, before.version)))
        throw immutableTag(name, tag)
    }
    const former = isDigestVersion(version) ? (await this.#read(key))?.version : undefined
    if (former !== undefined && former !== version) await this.#noteFormerTag(name, former, tag)
    this.#put(key, version === null ? undefined : { version })
  }

  async #noteFormerTag(name: string, version: string, tag: string): Promise<void> {
    const key = rowKey('version', this.#change.scope, name, version)
    // A change with several tags may have written the row already.
    const row = (this.writes.get(key.text)?.value as Tables['version'] | undefined) ?? (await this.#read(key))
    if (row && !row.removedAt) this.#put(key, withFormerTag(row, tag, this.#number))
  }

  async #putFiles(files: PackageFile[], owner: Manifest): Promise<void> {
    for (const [i, file] of files.entries()) if (isRecorded(file)) await this.#putFile(file, owner, i === 0)
  }

  /** Files that accompany an artifact, such as a signature, may come back with other bytes after they were removed. */
  async #putFile(file: RecordedFile, owner: Manifest, isArtifact: boolean): Promise<void> {
    const key = rowKey('file', this.#change.scope, file.path)
    const before = await this.#read(key)
    if (before && before.digest !== file.digest && (isArtifact || !before.removedAt)) {
      this.#refuseUnlessRedeploy(
        before.removedAt
          ? `${file.path} was removed, and only the same bytes may come back (sha256 ${before.digest})`
          : `${file.path} already exists with other bytes`,
        'path_taken',
      )
    }
    if (before && !before.removedAt && (before.package !== owner.package || before.version !== owner.version))
      this.#refuseUnlessRedeploy(`${file.path} already belongs to ${label(before.package, before.version)}`)
    this.#put(key, record(file, owner, this.#number))
  }

  async #restoreFile(file: RecordedFile, owner: Manifest): Promise<void> {
    const key = rowKey('file', this.#change.scope, file.path)
    const { number } = (await this.#read(key)) ?? {}
    this.#put(key, record(file, owner, number))
  }

  async #removeFile(path: string): Promise<void> {
    const key = rowKey('file', this.#change.scope, path)
    const before = await this.#read(key)
    if (before) this.#put(key, { ...before, removedAt: this.#change.at })
  }

  async #isLive(name: string, version: string): Promise<boolean> {
    const row = await this.#read(rowKey('version', this.#change.scope, name, version))
    return row !== undefined && !row.removedAt
  }

  async #live(name: string, version: string): Promise<Tables['version'] | undefined> {
    const row = await this.#read(rowKey('version', this.#change.scope, name, version))
    if (row && !row.removedAt) return row
    if (this.#rules) throw new RegistryError('missing', `There is no ${label(name, version)}`)
    return undefined
  }

  async #touch(name: string, edit: (row: Package) => Partial<Package> = () => ({})): Promise<void> {
    const { scope, at } = this.#change
    const key = rowKey('package', scope, name)
    const before = (await this.#read(key)) ?? {
      name,
      last: 0,
      versions: 0,
      created: at,
      modified: at,
      meta: '',
    }
    this.#put(key, { ...before, ...edit(before), last: this.#number, modified: at })
  }

  #refuseUnlessRedeploy(sentence: string, code = 'conflict'): void {
    if (this.#rules && !this.#rules.redeploy) throw new RegistryError('conflict', sentence, { code })
  }

  #put<T extends Table>(key: RowKey<T>, value: Tables[T] | undefined): void {
    this.writes.set(key.text, { key, number: this.#number, value })
  }
}

export function immutableTag(name: string, tag: string): RegistryError {
  return new RegistryError('conflict', `The tag ${tag} of ${name} is immutable here`, { code: 'tag_immutable' })
}

function isRecorded(file: PackageFile): file is RecordedFile {
  return !('offered' in file)
}

function record(
  file: RecordedFile,
  { package: name, version, publishedAt }: Manifest,
  number?: number,
): Tables['file'] {
  const row = { package: name, version, publishedAt, ...file }
  return number === undefined ? row : { number, ...row }
}

function label(name: string, version: string): string {
  return version === '' ? name : `${name}@${version}`
}

function kindOf(change: never): string {
  return String((change as { kind?: unknown }).kind)
}
