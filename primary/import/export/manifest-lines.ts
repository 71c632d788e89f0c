/**
 * Writes the manifest of an export (protocol/stores/export/manifest.ts) as a stream. It shows the repositories as they were at one place in the
 * log, and has only versions that the principal may download.
 */

import { createHash } from 'node:crypto'
import type pg from 'pg'
import { verifierKey } from '../../../protocol/contract/log/checkpoint.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import { isIndexSet, type Package, type VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { readProperties } from '../../../protocol/contract/records/properties.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { signed } from '../../../protocol/contract/trust/signed.js'
import { type Format, formatMissingError } from '../../../protocol/format/format.js'
import type { RepositoryMember } from '../../../protocol/format/repository.js'
import { deniedCopyOf } from '../../../protocol/registry/access/denied-copies.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { judgeOf } from '../../../protocol/registry/catalogue/refused.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'
import {
  type ExportedFile,
  type ExportedVersion,
  type ExportHead,
  type ExportLine,
  SIGNATURE_CONTEXT,
} from '../../../protocol/stores/export/manifest.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { SigningKeys } from '../../database/log/signing.js'
import { laterFileDates } from '../../packages/repositories/version-files.js'
import { ImportedRecords } from '../imported-records.js'
import { changedPackages, changesIn } from './changes.js'
import type { ExportBases } from './export-bases.js'

export interface ExportParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Metadata
  gate: Gate
  formats: readonly Format[]
  members: (record: RepositoryRecord) => RepositoryMember[]
  signing: Pick<SigningKeys, 'newest' | 'publicKeys'>
}

export interface ExportOrder {
  head: ExportHead
  /** The log number after which changes count; 0: all do. */
  since: number
  repositories: readonly RepositoryRecord[]
  principal: Principal
  /** Leaves out the versions whose files were all written by imports. */
  withoutImported: boolean
  signal: AbortSignal
}

export async function* manifestBytes(parts: ExportParts, order: ExportOrder): AsyncGenerator<Buffer, void, undefined> {
  const hash = createHash('sha256')
  const encode = (line: ExportLine) => {
    const bytes = Buffer.from(`${JSON.stringify(line)}\n`)
    hash.update(bytes)
    return bytes
  }
  yield encode(order.head)
  let withheld = 0
  const crossed = order.head.deltas && new Set(order.head.deltas.crossed)
  for (const record of order.repositories) {
    if (record.type !== 'local') continue
    const exported = new RepositoryExport(parts, order, record)
    if (crossed) await exported.useBases(crossed)
    for await (const line of exported.lines()) yield encode(line)
    withheld += exported.withheld
  }
  const { newest, publicKeys } = parts.signing
  yield encode({
    kind: 'signature',
    withheld,
    key: verifierKey(publicKeys.fleet, publicKeys.newest),
    successions: publicKeys.successions.map(({ note }) => note),
    ...signed(SIGNATURE_CONTEXT, { sha256: hash.copy().digest('hex'), withheld }, newest),
  })
}

class RepositoryExport {
  /** Number of versions that rules or reviews keep out. */
  withheld = 0
  readonly #parts: ExportParts
  readonly #order: ExportOrder
  readonly #record: RepositoryRecord
  readonly #format: Format
  readonly #repository: RepositoryMember['repository']
  /** The places of the exported documents, if the layout has a root that names them. */
  readonly #places: string[] = []
  #bases: ExportBases | undefined

  constructor(parts: ExportParts, order: ExportOrder, record: RepositoryRecord) {
    const format = parts.formats.find(({ name }) => name === record.format)
    const [member] = parts.members(record)
    if (!format || !member) throw formatMissingError(record)
    this.#parts = parts
    this.#order = order
    this.#record = record
    this.#format = format
    this.#repository = member.repository
  }

  async useBases(crossed: ReadonlySet<string>): Promise<void> {
    const { ExportBases } = await import('./export-bases.js')
    this.#bases = new ExportBases({
      pool: this.#parts.pool,
      metadata: this.#parts.metadata,
      key: this.#record.key,
      scope: this.#record.scope,
      format: this.#format,
      repository: this.#repository,
      crossed,
      since: this.#order.since,
      mayDownload: (file) => this.#isUsable(file.package, file.version),
    })
  }

  /** Parts, such as layers, come first, so that an import never shows a version without them. */
  async *lines(): AsyncGenerator<ExportLine, void, undefined> {
    const { head, since, signal } = this.#order
    const { parts, grammar } = this.#format
    const globs = head.packages.map((glob) => grammar?.name?.(glob) ?? glob)
    for (const wantsParts of parts || grammar?.release ? [true, false] : [false])
      for await (const one of changedPackages(this.#parts.pool, this.#record.scope, since)) {
        signal.throwIfAborted()
        const owner = parts?.packageOf(one.name) ?? one.name
        const name = grammar?.release?.(owner)?.package ?? owner
        if (isIndexSet(one.name) || (name !== one.name) !== wantsParts) continue
        if (globs.length === 0 || matchesAny(globs, name)) yield* this.#linesOf(one, wantsParts ? name : undefined)
      }
    const root = this.#places.length > 0 && this.#format.layout?.root?.(this.#places)
    if (root) yield { kind: 'document', repository: this.#record.key, ...root }
  }

  async *#linesOf(known: Package, whole: string | undefined): AsyncGenerator<ExportLine, void, undefined> {
    const { head, since } = this.#order
    const { name } = known
    const { key, scope } = this.#record
    const of = { repository: key, package: name, part_of: whole }
    const changes = await changesIn(this.#parts.pool, { scope, name }, { since, until: head.number })
    const versions: VersionRecord[] = []
    const judge = await judgeOf(this.#repository, name)
    const imported = this.#order.withoutImported ? new ImportedRecords(this.#parts.pool, scope) : undefined
    for (const version of changes.versions) {
      if (!this.#mayRead(version) || this.#isBackdated(version) || (await this.#hasDeniedCopy(version))) continue
      if (await imported?.hasFiles(version.files.map(({ path }) => path))) continue
      if (version.removedAt !== undefined) {
        const sha256 = recordedFiles(version)[0]?.digest
        if (since > 0) yield { kind: 'removed', ...of, version: version.version, sha256 }
      } else if (judge(version)) this.withheld++
      else {
        versions.push(version)
        yield { kind: 'version', ...of, ...(await this.#describe(version, known)) }
      }
    }
    if (versions.length === 0 && (since === 0 || !this.#mayRead({ package: name, files: [] }))) return
    if (versions.length === 0 && (await imported?.hasPackage(name))) return
    const tags = await this.#usableTags(name, changes.tags, new Set(versions.map(({ version }) => version)))
    if (known.meta !== '' || Object.keys(tags).length > 0) yield { kind: 'package', ...of, tags, notes: known.meta }
    if (versions.length === 0) return
    const named = Object.fromEntries(Object.entries(tags).flatMap(([tag, one]) => (one === null ? [] : [[tag, one]])))
    const documents = this.#format.layout?.documents?.({ repository: this.#repository, name, versions, tags: named })
    for await (const document of documents ?? []) {
      if (!this.#mayReadPath(document.place)) continue
      if (this.#format.layout?.root) this.#places.push(document.place)
      yield { kind: 'document', repository: key, ...document }
    }
  }

  async #describe(
    version: VersionRecord,
    known: Package,
  ): Promise<Omit<ExportedVersion, 'kind' | 'repository' | 'package'>> {
    const { deprecated, withdrawn } = this.#format.facts?.(version, known) ?? {}
    const properties = readProperties(version.meta)
    const files: ExportedFile[] = []
    // The dates cost a query, so they are looked up only in formats whose versions grow.
    const later = this.#format.merging?.entry && (await laterFileDates(this.#parts, this.#record.scope, version))
    for (const file of recordedFiles(version)) {
      const { path, size, digest, hashes } = file
      const place = this.#format.layout?.place?.(path)
      const base = await this.#bases?.next({ ...version, ...file })
      files.push({
        path,
        place: place === path ? undefined : place,
        size,
        sha256: digest,
        hashes,
        added_at: later?.get(path),
        base,
      })
    }
    return {
      version: version.version,
      published_at: version.publishedAt,
      files,
      deprecated,
      withdrawn,
      properties: Object.keys(properties).length === 0 ? undefined : properties,
      entry: version.meta,
    }
  }

  /**
   * Leaves out tags of versions that are removed or withheld, or that the principal may not read. A tag for which clients get its last
   * allowed version names that one.
   */
  async #usableTags(
    name: string,
    tags: Record<string, string | null>,
    exported: ReadonlySet<string>,
  ): Promise<Record<string, string | null>> {
    const usable: [string, string | null][] = []
    for (const [tag, recorded] of Object.entries(tags)) {
      const withheld = await this.#repository.screen?.withheldTag(name, tag)
      // The tag may have moved since the export began.
      const version = withheld?.version === recorded ? (withheld.staysWith ?? recorded) : recorded
      if (version === null || exported.has(version) || (await this.#isUsable(name, version)))
        usable.push([tag, version])
    }
    return Object.fromEntries(usable)
  }

  async #isUsable(name: string, version: string): Promise<boolean> {
    const found = await this.#repository.recorded(name, version)
    return found !== undefined && this.#mayRead(found) && !(await judgeOf(this.#repository, name))(found)
  }

  /** An imported version arrives late with its original date, and that date counts when a moment is asked for. */
  #isBackdated({ first, publishedAt }: VersionRecord): boolean {
    const { since, head } = this.#order
    if (!head.since || head.since.number !== undefined) return false
    return first > since && Date.parse(publishedAt) <= Date.parse(head.since.at)
  }

  #mayRead({ package: name, files }: Pick<VersionRecord, 'package' | 'files'>): boolean {
    if (files.length > 0) return files.every(({ path }) => this.#mayReadPath(path))
    const pathOf = this.#format.grammar?.path
    return this.#mayReadPath((pathOf ? pathOf(name) : name) ?? '')
  }

  async #hasDeniedCopy(version: VersionRecord): Promise<boolean> {
    const holder = { record: this.#record, virtual: undefined }
    for (const file of recordedFiles(version)) {
      const named = { ...file, package: version.package }
      if (await deniedCopyOf(this.#parts, this.#format, this.#order.principal, holder, named)) return true
    }
    return false
  }

  #mayReadPath(path: string): boolean {
    return this.#parts.gate.decide(this.#order.principal, 'read', this.#record, path).allowed
  }
}

function recordedFiles({ files }: VersionRecord): RecordedFile[] {
  return files.filter((file): file is RecordedFile => 'digest' in file)
}
