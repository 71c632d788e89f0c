/**
 * The repository that an import writes to. It publishes with the same requests as clients, on behalf of an administrator, through an
 * `ImportLedger`.
 */
import { setMaxListeners } from 'node:events'
import type { Step } from '../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { asRequest, type ClientRequest } from '../../protocol/format/bare-file.js'
import { type Format, formatMissingError } from '../../protocol/format/format.js'
import type { ImportSupport } from '../../protocol/format/imported-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { HostedRepository } from '../../protocol/registry/kinds/hosted.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { holdersIn } from '../database/postgres/holders.js'
import { refuseFailure } from '../packages/repositories/bare-files.js'
import { restorableMs } from '../packages/repositories/store-maintenance.js'
import { ImportLedger, type ImportLedgerParts, type MarkedFile } from './import-ledger.js'
import { ImportedRecords } from './imported-records.js'
import type { ImportParts } from './parts.js'
import type { ImportPlan } from './plan.js'

export interface ImportWriter {
  plan: ImportPlan
  principal: Principal
  signal: AbortSignal
}

/** The changes for one file. */
export interface ImportSession {
  ledger: ImportLedger
  send(request: ClientRequest): Promise<void>
  commit(steps: Step[], unchanged?: { package: string; last: number }): Promise<void>
}

export class Destination {
  readonly record: RepositoryRecord
  readonly format: Format
  readonly support: ImportSupport
  /** Without the rules about what may be read. */
  readonly repository: Repository
  /** Stores bytes within the quota. */
  readonly target: PublishTarget
  /** The repository's URL. */
  readonly base: string
  readonly signal: AbortSignal
  /** What this import or any other has written here. */
  readonly anyImported: ImportedRecords
  readonly #parts: ImportParts
  readonly #principal: Principal
  readonly #ledger: ImportLedgerParts
  readonly #origin: string

  static async open(parts: ImportParts, record: RepositoryRecord, writer: ImportWriter): Promise<Destination> {
    const format = parts.formats.find(({ name }) => name === record.format)
    if (!format) throw formatMissingError(record)
    return new Destination(parts, record, writer, format, (await format.imports?.()) ?? {})
  }

  private constructor(
    parts: ImportParts,
    record: RepositoryRecord,
    { plan, principal, signal }: ImportWriter,
    format: Format,
    support: ImportSupport,
  ) {
    const { metadata, pool, registry, admission, settings } = parts
    this.record = record
    this.format = format
    this.support = support
    this.signal = signal
    // Every file in flight adds a listener to the signal.
    setMaxListeners(0, signal)
    this.repository = registry.recorded(record)
    this.anyImported = new ImportedRecords(pool, record.scope)
    this.#parts = parts
    this.#principal = principal
    this.#origin = settings.publicUrls[0]?.replace(/\/$/, '') ?? `http://localhost:${settings.port}`
    this.base = `${this.#origin}/repository/${record.key}`
    this.#ledger = {
      ledger: plan.validate ? admission : parts.ledger,
      metadata,
      scope: record.scope,
      records: new ImportedRecords(pool, record.scope, plan.name),
      imported: plan.announce ? { name: plan.name } : { name: plan.name, quiet: true },
    }
    this.target = this.#targetFor(new ImportLedger(this.#ledger))
  }

  /** `file`: what is published in the session. */
  session(
    file?: Omit<MarkedFile, 'digest'> & { stored: StoredBlob; publishedAt: string | undefined },
    publishedAt: string | undefined = file?.publishedAt,
  ): ImportSession {
    const ledger = new ImportLedger(this.#ledger, file && { ...file, digest: file.stored.digest })
    const target = this.#targetFor(ledger, publishedAt, file?.replaces)
    const imported = { target, waive: (reason: string) => void ledger.waived.add(reason) }
    const sender = { id: 'import', signal: this.signal, remote: '', origin: this.#origin, prefix: '' }
    return {
      ledger,
      send: async (sent) => {
        const request = asRequest(sender, `/repository/${this.record.key}`, sent, file?.stored)
        refuseFailure(await this.#parts.registry.handleFor(this.#principal, { ...request, imported }))
      },
      commit: async (steps, unchanged) => {
        await target.commit(steps, this.#principal, unchanged)
      },
    }
  }

  /** For increments, each of which is an import of its own and changes what earlier ones have written. Returns notes for the report. */
  async commitIncrement(steps: Step[]): Promise<string[]> {
    const ledger = new ImportLedger({ ...this.#ledger, records: this.anyImported })
    await this.#targetFor(ledger).commit(steps, this.#principal)
    return [...ledger.notes]
  }

  /** The files here that have these bytes. */
  async filesWith(digest: Digest): Promise<FileRecord[]> {
    const holders = await holdersIn(this.#parts.pool)(digest, this.record.scope)
    const files = await Promise.all(holders.slice(0, 100).map(({ path }) => this.repository.file(path)))
    return files.filter((file) => file !== undefined)
  }

  /** A date in the future would keep a version below every minimum age. */
  #targetFor(ledger: ImportLedger, publishedAt?: string, replaces = false): PublishTarget {
    const { metadata, blobs, settings, nowMs } = this.#parts
    const now = () => new Date(Math.min(nowMs(), publishedAt ? Date.parse(publishedAt) : Infinity)).toISOString()
    const { maxUploadBytes, restoreDays } = settings
    const hosted = { blobs, ledger, now, maxUploadBytes, restoreMs: restorableMs(restoreDays) }
    const record = replaces ? { ...this.record, redeploy: true } : this.record
    return new HostedRepository(record, metadata, hosted).target
  }
}
