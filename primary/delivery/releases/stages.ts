/** Creates, changes and removes stages. A repository belongs to one stage at most, and stages follow each other without cycles. */
import { randomUUID } from 'node:crypto'
import { FLEET, type Step } from '../../../protocol/contract/records/changes.js'
import type { StageRecord } from '../../../protocol/contract/records/releases.js'
import { NO_RULES, type RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import type { ChangesOf } from '../../../protocol/rest/resources/field.js'
import { NO_CONDITIONS, type stageResource } from '../../../protocol/rest/resources/stage.js'
import { storedChanges } from '../../../protocol/rest/resources/stored.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matches } from '../../../protocol/runtime/glob.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { hasHadScope } from '../../../protocol/stores/metadata/restored-repository.js'
import type { Repositories } from '../../packages/repositories/repositories.js'

export interface StagesParts {
  metadata: Pick<Metadata, 'access' | 'accessAll' | 'repository'>
  ledger: Pick<Ledger, 'commit'>
  repositories: Pick<Repositories, 'create' | 'update'>
  formats: readonly Format[]
  now: () => string
}

export type StageChanges = Omit<ChangesOf<typeof stageResource.fields>, 'name'>

export class Stages {
  readonly #parts: StagesParts
  readonly #turn = new SerialQueue()

  constructor(parts: StagesParts) {
    this.#parts = parts
  }

  /** Each stage comes after the one that it follows. */
  all(): StageRecord[] {
    const below = (after: string | undefined): StageRecord[] =>
      this.following(after).flatMap((stage) => [stage, ...below(stage.id)])
    return below(undefined)
  }

  following(name: string | undefined): StageRecord[] {
    const stages = this.#parts.metadata.accessAll('stage')
    return stages.filter(({ after }) => after === name).sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  /** Throws `missing`. */
  get(name: string): StageRecord {
    const stage = this.#parts.metadata.access('stage', name)
    if (!stage) throw noStage(name)
    return stage
  }

  /** The stage that a repository belongs to. */
  of(key: string): StageRecord | undefined {
    return this.#parts.metadata
      .accessAll('stage')
      .find((stage) => this.repositoriesOf(stage).some((one) => one.key === key))
  }

  /**
   * Leaves out repositories that were deleted and not restored. A new repository with the same key joins the stage only when it is named
   * again.
   */
  repositoriesOf({ repositories, scopes }: StageRecord): RepositoryRecord[] {
    const records = repositories.flatMap((key) => this.#parts.metadata.repository(key) ?? [])
    const local = records.filter((one) => one.type === 'local' && hasHadScope(one, scopes?.[one.key] ?? one.scope))
    return local.filter((record) => local.find(({ format }) => format === record.format) === record)
  }

  create(name: string, changes: StageChanges, by: string): Promise<StageRecord> {
    return this.#turn.run(() => {
      if (this.#parts.metadata.access('stage', name))
        throw new RegistryError('conflict', `The stage ${name} exists already`)
      const empty = { id: name, repositories: [], conditions: NO_CONDITIONS, createdAt: this.#parts.now() }
      return this.#save(empty, changes, by)
    })
  }

  update(name: string, changes: StageChanges, by: string): Promise<StageRecord> {
    return this.#turn.run(() => this.#save(this.get(name), changes, by))
  }

  /** Removes the stage, but not its repositories. */
  remove(name: string, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const [next] = this.following(this.get(name).id)
      if (next) throw new RegistryError('conflict', `The stage ${next.id} follows ${name}; change or remove it first`)
      await this.#commit([{ kind: 'access', subject: 'stage', id: name, record: null }], by)
    })
  }

  async #save(before: StageRecord, changes: StageChanges, by: string): Promise<StageRecord> {
    const { id, createdAt } = before
    const { after: place, repositories: keys, sealed = before.sealed, ...changedConditions } = changes
    const after = place === undefined ? before.after : (place ?? undefined)
    const previous = after === undefined ? undefined : this.#previous(id, after)
    if (sealed && !previous)
      throw new RegistryError(
        'invalid',
        `${id} is a first stage, so it cannot be sealed: nothing is promoted to it, and its versions are published there`,
      )
    const conditions = { ...before.conditions, ...storedChanges(changedConditions) }
    conditions.validators = [...new Set(conditions.validators)]
    if (conditions.advisoriesFrom === undefined && changes.refuse_unrated)
      throw new RegistryError(
        'invalid',
        'Refusing unrated advisories needs a severity that stops a release, such as --advisories-from critical',
      )
    const own = keys?.map((key) => this.#free(key, id)) ?? this.repositoriesOf(before)
    refuseSameFormat(own)
    const isRearranged = place !== undefined || keys !== undefined
    if (previous && isRearranged)
      for (const model of this.repositoriesOf(previous))
        if (!own.some(({ format }) => format === model.format))
          own.push(await this.#repositoryLike(model, keyIn(id, model.key, previous.id), id, by))
    if (own.length === 0)
      throw new RegistryError('invalid', 'Name the repositories of the stage, or a stage that it follows')
    if (sealed) for (const record of own) this.#refuseLeased(record)
    // When only the conditions change, a deleted repository stays in the list, so that it rejoins the stage if it is restored.
    const repositories = isRearranged ? own.map(({ key }) => key) : before.repositories
    const scopes = {
      ...(!isRearranged && before.scopes),
      ...Object.fromEntries(own.map(({ key, scope }) => [key, scope])),
    }
    const record: StageRecord = {
      id,
      ...(after === undefined ? {} : { after }),
      repositories,
      scopes,
      conditions,
      ...(sealed && { sealed }),
      createdAt,
    }
    await this.#commit([{ kind: 'access', subject: 'stage', id, record }], by)
    return record
  }

  #previous(name: string, after: string): StageRecord {
    for (let earlier: string | undefined = after; earlier !== undefined; earlier = this.get(earlier).after)
      if (earlier === name) throw new RegistryError('invalid', `${name} would follow itself`)
    return this.get(after)
  }

  /** A node with a lease publishes without asking the primary, and its clients get those versions at once. */
  #refuseLeased({ key, scope }: RepositoryRecord): void {
    const lease = this.#parts.metadata.accessAll('lease').find((one) => one.scope === scope && !one.closed)
    if (lease)
      throw new RegistryError(
        'conflict',
        `A node publishes names of ${key}; end lease ${lease.id} before you seal the stage`,
        { code: 'repository_leased' },
      )
  }

  /** Throws unless the repository can belong to the stage. */
  #free(key: string, stage: string): RepositoryRecord {
    const record = this.#parts.metadata.repository(key)
    if (!record) throw noRepository(key)
    if (record.type !== 'local')
      throw new RegistryError('invalid', `${key} is a ${record.type} repository; stages consist of local ones`)
    if (record.snapshot) throw new RegistryError('invalid', `${key} is a snapshot, which never changes`)
    if (this.#parts.formats.some(({ name, isPermanent }) => isPermanent && name === record.format))
      throw new RegistryError(
        'invalid',
        `${key} cannot belong to a stage: a rollback would remove files that its clients still need`,
      )
    const other = this.of(key)
    if (other && other.id !== stage) throw new RegistryError('conflict', `${key} belongs to the stage ${other.id}`)
    return record
  }

  /** Uses the repository with this key if there is one. A new one inherits the denies of the repository that it is modelled on. */
  async #repositoryLike(model: RepositoryRecord, key: string, stage: string, by: string): Promise<RepositoryRecord> {
    const { metadata, repositories } = this.#parts
    const { format, project, redeploy, immutableTags, quota, maxStalenessSeconds, settings } = model
    if (metadata.repository(key)?.format === format) return this.#free(key, stage)
    if (metadata.repository(key))
      throw new RegistryError('conflict', `${key} has another format; name the ${format} repository of ${stage}`)
    const denies = metadata
      .accessAll('grant')
      .filter(
        ({ effect, repository }) => effect === 'deny' && matches(repository, model.key) && !matches(repository, key),
      )
      .map((grant) => ({ ...grant, id: randomUUID(), repository: key }))
    await this.#commit(
      denies.map((record) => ({ kind: 'access', subject: 'grant', id: record.id, record })),
      by,
    )
    // A release cannot enter a repository that quarantines every new version.
    const { holdsNew: _, ...rules } = model.rules ?? NO_RULES
    const same = { format, project, redeploy, immutableTags, quota, maxStalenessSeconds, settings }
    const made = await repositories.create(
      { ...same, key, type: 'local', public: model.public, rules: model.rules && rules },
      by,
    )
    return model.signatures ? repositories.update(key, { signatures: model.signatures }, by) : made
  }

  async #commit(steps: Step[], by: string): Promise<void> {
    if (steps.length > 0) await this.#parts.ledger.commit({ scope: FLEET, steps, by })
  }
}

export function noStage(name: string): RegistryError {
  return new RegistryError('missing', `There is no stage ${name} that you may see`, { code: 'stage_missing' })
}

/** npm-dev becomes npm-staging, and npm becomes npm-staging, too. */
function keyIn(stage: string, modelKey: string, previous: string): string {
  const padded = `-${modelKey}-`
  const at = padded.lastIndexOf(`-${previous}-`)
  if (at < 0) return `${modelKey}-${stage}`
  return `${padded.slice(0, at + 1)}${stage}${padded.slice(at + 1 + previous.length)}`.slice(1, -1)
}

function refuseSameFormat(records: readonly RepositoryRecord[]): void {
  for (const [i, { key, format }] of records.entries()) {
    const other = records.slice(0, i).find((one) => one.format === format)
    if (other)
      throw new RegistryError(
        'invalid',
        `A stage has one repository for each format, and ${other.key} and ${key} are both ${format}`,
      )
  }
}
