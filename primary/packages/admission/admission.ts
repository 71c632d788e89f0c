/**
 * Checks new versions before they reach the ledger, whether they come from a publish, from a node that returns a proposal, or from an
 * upstream. If a repository has no validator and has never quarantined a version, a proposal goes straight through.
 */
import { archiveReader } from '../../../formats/contents.js'
import type { Position } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { hasReviews, withReviews } from '../../../protocol/registry/rules/review.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger, Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { MetadataState } from '../../../protocol/stores/metadata/state.js'
import type { Repositories } from '../repositories/repositories.js'
import { admitArrival } from './arrivals.js'
import type { CandidateParts } from './candidate.js'
import type { AdmissionContext } from './context.js'
import { withFollowers } from './followers.js'
import { ValidatorPanel } from './panel.js'
import { admitPublish } from './publishes.js'
import { storedCandidates } from './stored.js'
import type { AdmissionCandidate, JudgedRepository, Validator, ValidatorHost } from './validator.js'
import { VersionLocks } from './version-locks.js'
import { isAdmitted, storedFiles } from './versions.js'

export interface AdmissionParts extends Pick<AdmissionContext, 'rows' | 'blobs' | 'now'> {
  metadata: MetadataState
  ledger: Ledger
  formats: readonly Format[]
  /** Aborted when the primary ends. */
  ending: AbortSignal
  onError: (error: unknown) => void
}

/** These parts are supplied later, because the repositories need the admission in order to write. */
export interface AdmittingRepositories {
  repositories: Pick<Repositories, 'update'>
  /** Opens a local or remote repository without its rules. */
  recorded: (record: RepositoryRecord) => SingleRepository
  refusals?: AdmissionContext['refusals']
}

/** Author of the changes in the log. */
const BY = 'admission'

export class Admission implements Ledger, ValidatorHost {
  readonly #parts: AdmissionParts
  readonly #reading: CandidateParts
  readonly #locks = new VersionLocks()
  readonly #listeners: (() => Promise<void>)[] = []
  readonly #own: Validator[] = []
  #supplied: readonly Validator[] = []
  #panel: ValidatorPanel
  #opened: AdmittingRepositories | undefined

  constructor(parts: AdmissionParts & { blobs: Pick<Blobs, 'open'> }) {
    this.#parts = parts
    this.#reading = { blobs: parts.blobs, contents: archiveReader() }
    this.#panel = new ValidatorPanel([], this.#reading, parts.ending)
  }

  start(opened: AdmittingRepositories): void {
    this.#opened = opened
    this.#parts.metadata.onChange((change) => {
      if (change.kind === 'repository' && change.record) this.#prepare([change.record])
    })
  }

  setValidators(validators: readonly Validator[]): void {
    this.#supplied = validators
    this.#panel = new ValidatorPanel([...this.#own, ...validators], this.#reading, this.#parts.ending)
    this.#prepare(this.#parts.metadata.repositories())
  }

  /** Adds built-in validators, which `setValidators` does not replace. */
  addValidators(validators: readonly Validator[]): void {
    this.#own.push(...validators)
    this.setValidators(this.#supplied)
  }

  storedCandidates(repository: RepositoryRecord): AsyncIterable<AdmissionCandidate> {
    return storedCandidates(this.contextOf(repository))
  }

  /** The supplied validators that judge the new versions of a repository. */
  pluginsOf(repository: RepositoryRecord): Validator[] {
    return this.#panel.of(repository).filter((one) => this.#supplied.includes(one))
  }

  /** The validator with this name, whatever repositories it is meant for. */
  panelOf(name: string): ValidatorPanel | undefined {
    return this.#panel.only(name)
  }

  commit(proposal: Proposal): Promise<Position> {
    const record = this.#parts.metadata.scope(proposal.scope)
    return record && this.#isAdmitting(record) ? this.#admit(record, proposal) : this.#parts.ledger.commit(proposal)
  }

  /** Notifies the validators of the commit of a proposal that they had checked, but that reached the ledger by another path. */
  async committed(proposal: Proposal): Promise<void> {
    const { metadata, onError } = this.#parts
    const record = metadata.scope(proposal.scope)
    if (record) await withFollowers(this.contextOf(record), proposal, async () => metadata.head, onError)
  }

  usage(...scopes: string[]): Promise<number> {
    return this.#parts.ledger.usage(...scopes)
  }

  async recount(): Promise<void> {
    await this.#parts.ledger.recount?.()
  }

  /** Whether a file of an upstream may be refused once it is complete, so that clients must not get it while it arrives. */
  judges(repository: RepositoryRecord, name: string): boolean {
    return this.#isAdmitting(repository) && isAdmitted(this.#formatOf(repository), { package: name, version: '' })
  }

  /** Why nodes may not publish in the repository by themselves; undefined: they may. */
  forbidsLeases(repository: RepositoryRecord): string | undefined {
    if (repository.rules?.holdsNew) return `${repository.key} quarantines every new version`
    const validator = this.#panel.of(repository).find(({ mustAgree }) => mustAgree)
    return validator && `The validator ${validator.name} must agree to every version in ${repository.key}`
  }

  /** The names of the validators that a new version in the repository meets, and `quarantine` if every one waits for a review. */
  validatorsOf(repository: JudgedRepository & Pick<RepositoryRecord, 'rules'>): string[] {
    const names = [...this.#own, ...this.#supplied].filter((one) => one.appliesTo(repository)).map(({ name }) => name)
    return repository.rules?.holdsNew ? ['quarantine', ...names] : names
  }

  /** Calls the listener when `forbidsLeases` may have a new answer. */
  onStricter(listener: () => Promise<void>): void {
    this.#listeners.push(listener)
  }

  contextOf(repository: RepositoryRecord): AdmissionContext {
    const { metadata, rows, blobs, ledger, now } = this.#parts
    const [format, recorded] = [this.#formatOf(repository), this.#requireOpened().recorded(repository)]
    return {
      repository,
      format,
      recorded,
      metadata,
      rows,
      blobs,
      ledger,
      now,
      reading: this.#reading,
      panel: this.#panel,
      locks: this.#locks,
      refusals: this.#opened?.refusals,
    }
  }

  #isAdmitting(record: RepositoryRecord): boolean {
    return hasReviews(record) || this.#panel.of(record).length > 0
  }

  async #admit(record: RepositoryRecord, proposal: Proposal): Promise<Position> {
    const context = this.contextOf(await this.#withReviews(record))
    return withFollowers(context, proposal, (followed) => this.#route(context, followed), this.#parts.onError)
  }

  #route(context: AdmissionContext, proposal: Proposal): Promise<Position> {
    if (context.repository.type === 'local') return admitPublish(context, proposal)
    const { upstream } = context.format
    const [step] = proposal.steps
    if (step?.kind === 'hold') return admitArrival(context, proposal, step)
    if (step?.kind !== 'publish') return admitPublish(context, proposal)
    const { package: name, version, files } = step.manifest
    const [file] = storedFiles(files)
    if (file && !upstream?.listing) return admitArrival(context, proposal, { package: name, version, file })
    // A mutable document of the upstream only lists versions, so it needs no admission.
    return file && upstream?.mutable?.(file.path) ? context.ledger.commit(proposal) : admitPublish(context, proposal)
  }

  /** Announces reviews to the nodes well before the first version gets one. */
  #prepare(records: readonly RepositoryRecord[]): void {
    const judged = records.filter((record) => record.rules?.holdsNew || this.#panel.of(record).length > 0)
    if (judged.length === 0) return
    for (const record of judged) this.#withReviews(record).catch(this.#parts.onError)
    for (const listener of this.#listeners) listener().catch(this.#parts.onError)
  }

  async #withReviews(record: RepositoryRecord): Promise<RepositoryRecord> {
    if (hasReviews(record)) return record
    return this.#requireOpened().repositories.update(record.key, ({ rules }) => ({ rules: withReviews(rules) }), BY)
  }

  #formatOf({ format }: RepositoryRecord): Format {
    const found = this.#parts.formats.find(({ name }) => name === format)
    if (found) return found
    throw new RegistryError('missing', `There is no format ${format} here`)
  }

  #requireOpened(): AdmittingRepositories {
    if (this.#opened) return this.#opened
    throw new RegistryError('unavailable', 'The primary is starting', { retryAfter: 1 })
  }
}
