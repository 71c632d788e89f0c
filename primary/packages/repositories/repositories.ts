/**
 * Creates, changes and removes repositories, each with one commit, after checking keys and combinations of settings. A repository that is
 * removed and created again gets a new scope, so nothing of the old one reappears.
 */

import { randomUUID } from 'node:crypto'
import { FLEET, type Step } from '../../../protocol/contract/records/changes.js'
import type { FormatSettings, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type Format, formatMissingError } from '../../../protocol/format/format.js'
import type { Grammar } from '../../../protocol/format/grammar.js'
import { hasReviews, withReviews } from '../../../protocol/registry/rules/review.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { withOwnRules } from '../../../protocol/stores/metadata/inheritance.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { hasHadScope } from '../../../protocol/stores/metadata/restored-repository.js'
import { refuseSnapshot, type SnapshotRecord, sourceScope } from '../../../protocol/stores/snapshots/snapshot.js'
import { checkSnapshotChange, following, withFollowers } from '../snapshots/followers.js'
import type { UpstreamCredential, UpstreamCredentials } from '../upstream/credentials.js'
import {
  checkDraft,
  checkFields,
  checkKey,
  checkRetention,
  checkRules,
  checkUpstream,
  type OfferedRepositories,
  type RepositoryChanges,
  type RepositoryDraft,
  refuseCacheKey,
} from './draft.js'
import { deniesFor, type FormerRepository, lineageOf, type RestorableRepository } from './former.js'
import { checkMember, checkPublishMember, MAX_MEMBERS, membersOf, withMembers } from './members.js'
import { type FormatOf, type NameChanges, withFreeNames, withOtherNames } from './other-names.js'
import { fewCopies, firstCommitOf, withCopies } from './rule-copies.js'
import { changedSettings, type SettingChanges } from './setting-changes.js'

export interface RepositoriesOptions extends OfferedRepositories {
  metadata: Metadata
  ledger: Ledger
  /** Settings that a format offers for its repositories. Default: none. */
  settings?: (format: string) => Format['settings']
  /** How names and versions of a format are read, for checking rules. */
  grammar?: (format: string) => Grammar | undefined
  /** How a format's clients address repositories and upstreams, for checking hosts and mirrors and for defaults. */
  addressing?: FormatOf
  now?: () => Date
  /** Where credentials for upstreams are kept. */
  credentials?: Pick<UpstreamCredentials, 'set' | 'setOthers'>
  /** Deletes the rows that features keep for a repository only while it exists. */
  forget?: (scope: string) => Promise<void>
  /** Removes the stored indexes of an upstream that the repository's keys refuse. */
  applyKeys?: (record: RepositoryRecord) => Promise<void>
  /** Serializes changes. Shared with the code that changes projects. */
  turn?: SerialQueue
}

export class Repositories {
  readonly #options: RepositoriesOptions
  readonly #turn: SerialQueue
  /** Events and histories name this account as the author of the copies that are written later. */
  #rulesChangedBy = 'cairn'

  constructor(options: RepositoriesOptions) {
    this.#options = options
    this.#turn = options.turn ?? new SerialQueue()
  }

  /** The repositories of a rehearsal. */
  over(copy: Required<Pick<RepositoriesOptions, 'metadata' | 'ledger' | 'credentials'>>): Repositories {
    const { forget: _, turn: __, applyKeys: ___, ...offered } = this.#options
    return new Repositories({ ...offered, ...copy })
  }

  create(draft: RepositoryDraft, by: string): Promise<RepositoryRecord> {
    return this.#turn.run(async () => {
      checkDraft(draft, this.#options)
      const { key, format, type } = draft
      const members = draft.members ?? []
      const isMerging = draft.mergesUpstreams ?? this.#options.addressing?.(format)?.upstream?.isSpread
      const described: RepositoryRecord = {
        scope: randomUUID(),
        key,
        name: draft.name ?? key,
        format,
        type,
        public: draft.public ?? false,
        ...(draft.project === undefined ? {} : { project: this.#project(draft.project) }),
        redeploy: draft.redeploy ?? false,
        ...(draft.immutableTags === undefined ? {} : { immutableTags: draft.immutableTags }),
        ...(draft.quota === undefined ? {} : { quota: draft.quota }),
        ...(draft.upstream === undefined ? {} : { upstream: checkUpstream(draft.upstream) }),
        ...(draft.mirrors === undefined ? {} : { mirrors: draft.mirrors.map(checkUpstream) }),
        ...(draft.upstreamKeys ? { upstreamKeys: draft.upstreamKeys } : {}),
        ...(draft.metadataTtlSeconds === undefined ? {} : { metadataTtlSeconds: draft.metadataTtlSeconds }),
        ...(draft.maxStalenessSeconds === undefined ? {} : { maxStalenessSeconds: draft.maxStalenessSeconds }),
        ...this.#settings(draft, draft.settings),
        description: draft.description ?? '',
        members: [],
        ...(type === 'virtual' && isMerging ? { mergesUpstreams: true } : {}),
        ...(draft.publishTo ? { publishTo: draft.publishTo } : {}),
        ...(draft.rules === undefined ? {} : { rules: draft.rules.holdsNew ? withReviews(draft.rules) : draft.rules }),
        createdAt: (this.#options.now?.() ?? new Date()).toISOString(),
      }
      const record = this.#named(described, draft)
      checkRules(record, this.#options.grammar)
      for (const member of members) checkMember(this.#options.metadata, record, member)
      // Stored before the repository exists, so that no request goes to the upstream without the credential.
      if (draft.credential) await this.#keep(record, draft.credential)
      if (draft.otherCredentials) await this.#options.credentials?.setOthers(record.scope, draft.otherCredentials)
      const whole = withMembers(
        record,
        members.map((member, i) => ({ member, priority: i + 1 })),
      )
      checkPublishMember(whole, (member) => this.#options.metadata.repository(member))
      await this.#commit([{ kind: 'repository', key, record: whole }], by)
      return whole
    })
  }

  /** Throws unless a new repository can have the key. */
  checkKey(key: string): void {
    checkKey(key, this.#options)
  }

  /** Adds snapshots in one commit. `source`: the record that the snapshot was made from; it may have changed since. */
  addSnapshots(taken: readonly { record: SnapshotRecord; source: RepositoryRecord }[], by: string): Promise<void> {
    return this.#turn.run(async () => {
      const { metadata } = this.#options
      const keys = new Set(taken.map(({ record }) => record.key))
      const steps = taken.map(({ record, source }): Step => {
        this.checkKey(record.key)
        const current = metadata.scope(source.scope)
        if (!current || record.members.some((member) => !keys.has(member) && !metadata.repository(member)?.snapshot))
          throw new RegistryError('conflict', `${source.key} or one of its members was deleted meanwhile`)
        return { kind: 'repository', key: record.key, record: following(record, source, current) }
      })
      await this.#commit(steps, by)
    })
  }

  /**
   * Creates an empty repository with the settings that another one had. Only those who could read the other one can read it. Projects and
   * members that do not exist are left out, and so are retention rules, which would soon remove old versions that are being restored.
   */
  recreate(former: FormerRepository, key: string, by: string): Promise<RepositoryRecord> {
    return this.#turn.run(async () => {
      const { metadata, now } = this.#options
      const { project, retention: _, publishTo, formerScopes = [], ...before } = former.record
      const { name, format, type, upstream } = before
      if (before.snapshot)
        throw new RegistryError(
          'invalid',
          `${before.key} was a snapshot, which only a restore of everything brings back`,
        )
      checkDraft({ key, format, type, ...(upstream === undefined ? {} : { upstream }) }, this.#options)
      const isCopy = key !== before.key
      // Its snapshots take its rights again, so one that was made private meanwhile must not become public.
      const hasPrivateSnapshot = metadata
        .repositories()
        .some(
          ({ snapshot, public: isPublic }) =>
            snapshot && !isPublic && hasHadScope(former.record, snapshot.source.scope),
        )
      const record: RestorableRepository = {
        ...before,
        scope: randomUUID(),
        restoredFrom: lineageOf(before),
        ...(isCopy ? {} : { formerScopes: [...formerScopes, before.scope] }),
        key,
        name: name === before.key ? key : name,
        public: before.public && !isCopy && !hasPrivateSnapshot,
        ...(project !== undefined && metadata.access('project', project) ? { project } : {}),
        createdAt: (now?.() ?? new Date()).toISOString(),
      }
      const members = membersOf(record).filter(({ member }) => metadata.repository(member)?.format === format)
      if (publishTo && members.some(({ member }) => member === publishTo)) record.publishTo = publishTo
      if (record.formerNames)
        record.formerNames = record.formerNames.filter((one) => !metadata.access('buildCache', one))
      const whole = withFreeNames(withMembers(record, members), metadata.repositories(), this.#options.addressing)
      const denies = deniesFor(former, key, metadata.accessAll('grant'))
      const steps = denies.map((grant): Step => ({ kind: 'access', subject: 'grant', id: grant.id, record: grant }))
      await this.#commit([...steps, { kind: 'repository', key, record: whole }], by)
      return whole
    })
  }

  /** `given`: the changes, or a function that makes them from the repository as it is when no other change is under way. */
  async update(
    key: string,
    given: RepositoryChanges | ((before: RepositoryRecord) => RepositoryChanges | Promise<RepositoryChanges>),
    by: string,
  ): Promise<RepositoryRecord> {
    const keys = this.#options.metadata.repository(key)?.upstreamKeys
    const record = await this.#update(key, given, by)
    // This may wait for a download from the upstream, which must not delay other changes.
    if (record.upstreamKeys && record.upstreamKeys !== keys) await this.#options.applyKeys?.(record)
    return record
  }

  #update(
    key: string,
    given: RepositoryChanges | ((before: RepositoryRecord) => RepositoryChanges | Promise<RepositoryChanges>),
    by: string,
  ): Promise<RepositoryRecord> {
    return this.#turn.run(async () => {
      const changes = typeof given === 'function' ? await given(this.#existing(key)) : given
      const {
        quota: before,
        maxStalenessSeconds: bound,
        rules: ruled,
        retention: retained,
        signatures: signed,
        settings,
        project: owner,
        mergesUpstreams,
        publishTo: receiver,
        ...rest
      } = this.#existing(key)
      const chosen = changes.rules === undefined ? ruled : (changes.rules ?? undefined)
      const signatures = changes.signatures === undefined ? signed : (changes.signatures ?? undefined)
      if (signatures?.mode === 'enforce' && signed?.mode !== 'enforce') this.#refuseLeased(rest)
      const rules = chosen?.holdsNew || signatures || hasReviews(this.#existing(key)) ? withReviews(chosen) : chosen
      if (rules?.holdsNew && !ruled?.holdsNew) this.#refuseLeased(rest)
      const retention = changes.retention === undefined ? retained : (changes.retention ?? undefined)
      const upstream = changes.upstream === undefined ? undefined : checkUpstream(changes.upstream)
      checkFields(rest.type, changes)
      const staleness = changes.maxStalenessSeconds === undefined ? bound : (changes.maxStalenessSeconds ?? undefined)
      const quota = changes.quota === undefined ? before : (changes.quota ?? undefined)
      const publishTo = changes.publishTo === undefined ? receiver : changes.publishTo
      const project = changes.project === undefined ? owner : (changes.project ?? undefined)
      const described: RepositoryRecord = {
        ...rest,
        ...(project === undefined ? {} : { project: this.#project(project) }),
        name: changes.name ?? rest.name,
        description: changes.description ?? rest.description,
        public: changes.public ?? rest.public,
        redeploy: changes.redeploy ?? rest.redeploy,
        ...(changes.immutableTags === undefined ? {} : { immutableTags: changes.immutableTags }),
        ...(quota === undefined ? {} : { quota }),
        ...(upstream === undefined ? {} : { upstream }),
        ...(changes.mirrors === undefined ? {} : { mirrors: changes.mirrors.map(checkUpstream) }),
        ...(changes.upstreamKeys === undefined ? {} : { upstreamKeys: changes.upstreamKeys }),
        ...(changes.metadataTtlSeconds === undefined ? {} : { metadataTtlSeconds: changes.metadataTtlSeconds }),
        ...(staleness === undefined ? {} : { maxStalenessSeconds: staleness }),
        ...this.#settings(rest, changes.settings, settings),
        ...((changes.mergesUpstreams ?? mergesUpstreams) ? { mergesUpstreams: true } : {}),
        ...(publishTo ? { publishTo } : {}),
        ...(rules === undefined ? {} : { rules }),
        ...(retention === undefined ? {} : { retention }),
        ...(signatures === undefined ? {} : { signatures }),
      }
      const record = this.#named(described, changes)
      checkSnapshotChange(this.#existing(key), record)
      if (changes.publishTo) checkPublishMember(record, (member) => this.#options.metadata.repository(member))
      if (this.#options.formats.includes(record.format)) {
        checkRules(record, this.#options.grammar)
        checkRetention(record, this.#options.grammar)
      } else if (changes.rules || changes.retention) throw formatMissingError(record)
      // A credential belongs to one host. With a new host it is removed, unless a new one is given.
      const moved = originOf(record.upstream) !== originOf(rest.upstream)
      if (changes.credential !== undefined || moved) await this.#keep(record, changes.credential)
      if (changes.otherCredentials) await this.#options.credentials?.setOthers(record.scope, changes.otherCredentials)
      await this.#commit([{ kind: 'repository', key, record }], by)
      return record
    })
  }

  /** Commits changes of rules that have records of their own, and their copies if those are few (rule-copies.ts). */
  commitRules(makeSteps: () => Step[], by: string): Promise<void> {
    return this.#turn.run(async () => {
      const { ledger, metadata } = this.#options
      const steps = makeSteps()
      if (steps.length === 0) return
      await ledger.commit({ scope: FLEET, steps: [...steps, ...fewCopies(steps, metadata)], by })
      this.#rulesChangedBy = by
    })
  }

  /** Writes the first of these repositories to the log with the rules that they inherit now, and returns the keys of the others. */
  writeCopies(keys: readonly string[]): Promise<string[]> {
    return this.#turn.run(async () => {
      const { ledger, metadata } = this.#options
      const records = keys.flatMap((key) => metadata.repository(key) ?? [])
      const steps = firstCommitOf(records)
      if (steps.length > 0) await ledger.commit({ scope: FLEET, steps, by: this.#rulesChangedBy })
      return records.slice(steps.length).map(({ key }) => key)
    })
  }

  /**
   * Refused while the repository is a member of a virtual one, or a node has a lease on names in it. Grants that name exactly this
   * repository are removed with it, and so are the snapshots that were taken as its members.
   */
  remove(key: string, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const { metadata, credentials, forget } = this.#options
      const gone = [this.#existing(key), ...metadata.repositories().filter(({ snapshot }) => snapshot?.partOf === key)]
      const staying = metadata.repositories().filter((record) => !gone.some((one) => one.key === record.key))
      for (const record of gone) {
        const user = staying.find(({ members }) => members.includes(record.key))
        const hint = user?.snapshot ? 'it is deleted with that snapshot' : 'remove it there first'
        if (user)
          throw new RegistryError('conflict', `${record.key} is a member of ${user.key}; ${hint}`, {
            code: 'repository_in_use',
          })
        this.#refuseLeased(record)
      }
      const grants = metadata.accessAll('grant').filter((grant) => gone.some((one) => one.key === grant.repository))
      const drops = grants.map((grant): Step => ({ kind: 'access', subject: 'grant', id: grant.id, record: null }))
      for (const { id, scope } of metadata.accessAll('rule'))
        if (gone.some((one) => one.scope === scope)) drops.push({ kind: 'access', subject: 'rule', id, record: null })
      await this.#commit(
        [...gone.map((one): Step => ({ kind: 'repository', key: one.key, record: null })), ...drops],
        by,
      )
      // Snapshots go on using what is known about the upstream of their source.
      for (const scope of new Set(gone.flatMap((record) => [record.scope, sourceScope(record)]))) {
        if (staying.some((record) => sourceScope(record) === scope)) continue
        await forget?.(scope)
        // The credential is also cached in memory.
        await credentials?.set(scope, undefined)
        await credentials?.setOthers(scope, undefined)
      }
    })
  }

  /** Adds a member, or changes its priority. Lower priorities come first; members of the same priority stay in the order of addition. */
  addMember(key: string, member: string, priority: number | undefined, by: string): Promise<RepositoryRecord> {
    return this.#turn.run(async () => {
      const record = this.#existing(key)
      refuseSnapshot(record)
      checkMember(this.#options.metadata, record, member)
      const others = membersOf(record).filter((one) => one.member !== member)
      if (others.length >= MAX_MEMBERS)
        throw new RegistryError('invalid', `A virtual repository has at most ${MAX_MEMBERS} members`)
      const last = Math.max(0, ...others.map((one) => one.priority))
      const changed = withMembers(record, [...others, { member, priority: priority ?? last + 1 }])
      await this.#commit([{ kind: 'repository', key, record: changed }], by)
      return changed
    })
  }

  removeMember(key: string, member: string, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const record = this.#existing(key)
      refuseSnapshot(record)
      if (!record.members.includes(member)) throw new RegistryError('missing', `${member} is no member of ${key}`)
      if (record.publishTo === member)
        throw new RegistryError(
          'conflict',
          `${member} takes the publishes of ${key}; choose another member for them first, or none`,
          { code: 'member_takes_publishes' },
        )
      const changed = withMembers(
        record,
        membersOf(record).filter((one) => one.member !== member),
      )
      await this.#commit([{ kind: 'repository', key, record: changed }], by)
    })
  }

  #named(record: RepositoryRecord, changes: NameChanges): RepositoryRecord {
    for (const name of changes.formerNames ?? []) refuseCacheKey(name, this.#options.metadata)
    return withOtherNames(record, changes, this.#options.metadata.repositories(), this.#options.addressing)
  }

  #settings(
    { format, type }: Pick<RepositoryRecord, 'format' | 'type'>,
    changes: SettingChanges = {},
    before: FormatSettings = {},
  ): Pick<RepositoryRecord, 'settings'> {
    const offered = this.#options.settings?.(format) ?? {}
    for (const name of Object.keys(changes)) {
      const owner = offered[name]?.isForRemote ? 'remote' : 'local'
      if (type !== owner && Object.hasOwn(offered, name) && !offered[name]?.isForAllTypes)
        throw new RegistryError('invalid', `Only a ${owner} repository has settings of that name`)
    }
    const settings = changedSettings(offered, before, changes)
    return Object.keys(settings).length === 0 ? {} : { settings }
  }

  #refuseLeased({ key, scope }: Pick<RepositoryRecord, 'key' | 'scope'>): void {
    const lease = this.#options.metadata.accessAll('lease').find((one) => one.scope === scope && !one.closed)
    if (lease)
      throw new RegistryError('conflict', `A node publishes names of ${key}; end lease ${lease.id} first`, {
        code: 'repository_leased',
      })
  }

  #project(key: string): string {
    if (this.#options.metadata.access('project', key)) return key
    throw new RegistryError('invalid', `There is no project ${key}`, { code: 'project_missing' })
  }

  #existing(key: string): RepositoryRecord {
    const record = this.#options.metadata.repository(key)
    if (!record) throw new RegistryError('missing', `There is no repository ${key}`)
    return withOwnRules(record)
  }

  async #keep({ scope, upstream }: RepositoryRecord, credential: UpstreamCredential | null | undefined): Promise<void> {
    const origin = originOf(upstream)
    await this.#options.credentials?.set(scope, credential && origin !== undefined ? { origin, credential } : undefined)
  }

  async #commit(steps: Step[], by: string): Promise<void> {
    const { ledger, metadata } = this.#options
    await ledger.commit({ scope: FLEET, steps: withCopies(withFollowers(steps, metadata), metadata), by })
  }
}

function originOf(upstream: string | undefined): string | undefined {
  return upstream !== undefined && URL.canParse(upstream) ? new URL(upstream).origin : undefined
}
