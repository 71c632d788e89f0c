/**
 * Makes the repositories of a plan. Applying it again changes only what differs, and only in repositories that the import has created. It
 * never widens what an administrator has narrowed here.
 */
import { isDeepStrictEqual } from 'node:util'
import type { RepositoryRecord, RepositoryRules } from '../../protocol/contract/records/repositories.js'
import type { ImportStatus } from '../../protocol/rest/shapes/imports.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { withoutInherited } from '../../protocol/stores/metadata/inherited-rules.js'
import { checkDraft, checkUpstream, type RepositoryDraft } from '../packages/repositories/draft.js'
import { checkPublishMember } from '../packages/repositories/members.js'
import { withOtherNames } from '../packages/repositories/other-names.js'
import { changedSettings } from '../packages/repositories/setting-changes.js'
import type { UpstreamCredential } from '../packages/upstream/credentials.js'
import { Journal, VANISHED } from './journal.js'
import type { ImportParts } from './parts.js'
import { type ImportPlan, invalidPlan, type PlannedRepository, wantedIn } from './plan.js'
import { ImportVisibility } from './visibility.js'

/** Passwords and tokens of upstreams, by the key of the remote repository. */
export type UpstreamSecrets = Readonly<Record<string, string>>

const NO_RULES: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}

/** Throws `invalid` before anything is written. */
export function checkApplicable(parts: ImportParts, plan: ImportPlan, secrets: UpstreamSecrets): void {
  const wanted = wantedIn(plan)
  const kindOf = (key: string) => parts.metadata.repository(key) ?? wanted.find((one) => one.key === key)
  const asPlanned = (key: string) => {
    const planned = wanted.find((one) => one.key === key)
    if (!planned) return parts.metadata.repository(key)
    return { key, type: planned.type, members: planned.members ?? [], publishTo: planned.publish_to }
  }
  for (const planned of wanted) {
    const { from, key, type, format, members = [] } = planned
    try {
      const kind = kindOf(key)
      if (kind?.type !== type || kind.format !== format)
        throw new RegistryError('conflict', `${key} is a ${kind?.type} ${kind?.format} repository; choose another key`)
      // Other registries may hide the members. An export has them all.
      if (
        type === 'virtual' &&
        members.length === 0 &&
        plan.source.kind !== 'export' &&
        !parts.metadata.repository(key)
      )
        throw new RegistryError(
          'invalid',
          'It has no members, so it would serve nothing; fill in members, or set skip: true',
        )
      const stranger = members.find((member) => member === key || kindOf(member)?.format !== format)
      if (stranger !== undefined)
        throw new RegistryError('invalid', `Its member ${stranger} is no other ${format} repository`)
      const onlyCaches = { repository: () => undefined, access: parts.metadata.access.bind(parts.metadata) }
      checkDraft({ ...draftOf(planned), members }, { ...offeredBy(parts), metadata: onlyCaches })
      checkPublishMember({ key, type, members, publishTo: planned.publish_to }, asPlanned)
      checkNames(parts, draftOf(planned))
      changedSettings(parts.formats.find(({ name }) => name === format)?.settings ?? {}, {}, planned.settings ?? {})
    } catch (error) {
      throw error instanceof RegistryError ? invalidPlan(`is wrong at ${from}: ${error.message}`) : error
    }
  }
  const stray = Object.keys(secrets).find((key) => !wanted.some((one) => one.key === key && one.upstream_auth))
  if (stray !== undefined) throw invalidPlan(`has no remote repository ${stray} that needs a secret`)
}

/** `applied`: the plan that was in force so far. */
export async function applyRepositories(
  parts: ImportParts,
  plan: ImportPlan,
  applied: ImportPlan | undefined,
  secrets: UpstreamSecrets,
  by: string,
): Promise<void> {
  const { metadata } = parts
  const { repositories } = parts
  const created = await Journal.createdBy(parts, plan.name)
  const visibility = await ImportVisibility.of(parts, plan.name)
  if (applied) await visibility.noteApplied(applied)
  const earlier = new Map((applied ? wantedIn(applied) : []).toReversed().map((one) => [one.key, one]))
  await followRenames(parts, plan)
  const owned = new Map<string, PlannedRepository>()
  for (const planned of wantedIn(plan)) {
    const { from: source, key } = planned
    const draft = draftOf(planned)
    const present = metadata.repository(key)
    const record = present ?? (await repositories.create(draft, by))
    if (!present) {
      created.add(record.scope)
      earlier.delete(key)
    }
    const isCreated = created.has(record.scope)
    await Journal.ensure(parts, { name: plan.name, source, scope: record.scope, isCreated })
    // The first of several entries with one key has the settings.
    if (isCreated && !owned.has(key)) {
      owned.set(key, planned)
      const changes = withoutRepeatedLimits(draft, earlier.get(key))
      if (visibility.wasClosed(record)) changes.public = undefined
      if (differs(record, changes)) await repositories.update(key, changes, by)
    }
    if (isCreated) await addNameRules(parts, planned, earlier.get(key), by)
    const credential = credentialOf(planned, secrets)
    if (credential && metadata.repository(key)?.upstream === draft.upstream)
      await repositories.update(key, { credential }, by)
  }
  await visibility.noteApplied(plan)
  for (const { key, members: planned = [] } of owned.values()) {
    const present = metadata.repository(key)?.members ?? []
    // A member that was taken out here stays out.
    const members = planned.filter((member) => present.includes(member) || !earlier.get(key)?.members?.includes(member))
    if (isDeepStrictEqual(present, members)) continue
    for (const [i, member] of members.entries()) await repositories.addMember(key, member, i + 1, by)
    for (const member of present.filter((one) => !members.includes(one))) {
      if (metadata.repository(key)?.publishTo === member) await repositories.update(key, { publishTo: null }, by)
      await repositories.removeMember(key, member, by)
    }
  }
  const directPublishes = async (key: string): Promise<void> => {
    const publishTo = owned.get(key)?.publish_to
    const record = metadata.repository(key)
    // A choice that was made here holds until the plan changes.
    if (!owned.has(key) || publishTo === earlier.get(key)?.publish_to || publishTo === record?.publishTo) return
    if (publishTo && !record?.members.includes(publishTo)) return
    // A virtual member must take publishes before it can be named.
    if (publishTo) await directPublishes(publishTo)
    await repositories.update(key, { publishTo: publishTo ?? null }, by)
  }
  for (const key of owned.keys()) await directPublishes(key)
}

/** An entry whose `from` was changed after the old name had vanished keeps its journal, so that nothing is fetched again or left over. */
async function followRenames(parts: ImportParts, plan: ImportPlan): Promise<void> {
  for (const journal of await Journal.of(parts, plan.name)) {
    const { source, scope, problem } = journal.head
    if (!problem?.startsWith(VANISHED) || plan.repositories.some(({ from }) => from === source)) continue
    const [renamed, ...others] = wantedIn(plan).filter(({ key }) => key === parts.metadata.scope(scope)?.key)
    if (renamed && others.length === 0) await journal.rename(renamed.from)
  }
}

/** Adds to the rules that the repository has. */
async function addNameRules(
  { metadata, repositories }: ImportParts,
  planned: PlannedRepository,
  earlier: PlannedRepository | undefined,
  by: string,
): Promise<void> {
  const { key, reserved_names: names = [], merged_names: merged = [] } = planned
  // A name that only the registry reserves becomes the repository's own, so that it outlasts that rule.
  const rules = withoutInherited(metadata.repository(key)?.rules ?? NO_RULES)
  const reservedNames = [...new Set([...rules.reservedNames, ...names])]
  // Merging opens a name to upstreams, so a name that was taken out, here or in the plan, stays out.
  const before = earlier?.merged_names ?? []
  const kept = rules.mergedNames.filter((name) => merged.includes(name) || !before.includes(name))
  const mergedNames = [...new Set([...kept, ...merged.filter((name) => !before.includes(name))])]
  if (reservedNames.length > rules.reservedNames.length || !isDeepStrictEqual(mergedNames, rules.mergedNames))
    await repositories.update(key, { rules: { ...rules, reservedNames, mergedNames } }, by)
}

/** The remote repositories of the plan that have no credential yet. */
export async function wantedSecrets(parts: ImportParts, plan: ImportPlan): Promise<ImportStatus['secrets']> {
  const asking = wantedIn(plan).filter(({ upstream_auth }) => upstream_auth)
  const scopeOf = (key: string) => parts.metadata.repository(key)?.scope ?? ''
  const having = await parts.credentials.among(asking.map(({ key }) => scopeOf(key)))
  return asking
    .filter(({ key }) => !having.has(scopeOf(key)))
    .map(({ key, upstream_url = '', upstream_auth: auth }) => ({
      key,
      upstream_url,
      username: auth?.kind === 'basic' ? auth.username : null,
    }))
}

export function offeredBy({
  metadata,
  formats,
}: Pick<ImportParts, 'metadata' | 'formats'>): Parameters<typeof checkDraft>[1] {
  return {
    metadata,
    formats: formats.map(({ name }) => name),
    remoteFormats: formats.filter(({ upstream }) => upstream).map(({ name }) => name),
    types: ['local', 'remote', 'virtual'],
  }
}

/** Throws if a former name or a host is invalid, or leads to another repository here. */
export function checkNames(
  { metadata, formats }: Pick<ImportParts, 'metadata' | 'formats'>,
  draft: RepositoryDraft,
): void {
  const { key, format, type } = draft
  const blank = { scope: '', name: key, public: false, redeploy: false, description: '', members: [], createdAt: '' }
  const formatOf = (name: string) => formats.find((one) => one.name === name)
  withOtherNames({ ...blank, key, format, type }, draft, metadata.repositories(), formatOf)
}

/** The draft has no members, because they may not exist yet. */
function draftOf(planned: PlannedRepository): RepositoryDraft {
  const { key, type, format, description, redeploy, settings, upstream_url: upstream } = planned
  return {
    key,
    type,
    format,
    description,
    public: planned.public,
    redeploy,
    immutableTags: planned.immutable_tags,
    quota: planned.quota_bytes,
    settings,
    upstream: upstream === undefined ? undefined : checkUpstream(upstream),
    metadataTtlSeconds: planned.metadata_ttl_seconds,
    formerNames: planned.former_names,
    hosts: planned.hosts,
    mergesUpstreams: planned.merge_remote_members,
  }
}

/** Settings that control access and writes are applied only if the plan has changed them. */
function withoutRepeatedLimits(draft: RepositoryDraft, earlier: PlannedRepository | undefined): RepositoryDraft {
  const changes = { ...draft }
  const before = earlier && draftOf(earlier)
  for (const field of ['immutableTags', 'quota', 'formerNames', 'hosts', 'mergesUpstreams'] as const)
    if (before && isDeepStrictEqual(before[field], draft[field])) changes[field] = undefined
  if (before?.redeploy && draft.redeploy) changes.redeploy = undefined
  return changes
}

function differs(record: RepositoryRecord, draft: RepositoryDraft): boolean {
  const present = new Map<string, unknown>(
    Object.entries({ settings: {}, formerNames: [], hosts: [], mergesUpstreams: false, ...record }),
  )
  return Object.entries(draft).some(
    ([field, value]) => value !== undefined && !isDeepStrictEqual(present.get(field), value),
  )
}

function credentialOf(
  { key, upstream_auth: auth }: PlannedRepository,
  secrets: UpstreamSecrets,
): UpstreamCredential | undefined {
  const secret = Object.hasOwn(secrets, key) ? secrets[key] : undefined
  if (!auth || !secret) return undefined
  return auth.kind === 'basic' ? { ...auth, password: secret } : { kind: 'bearer', token: secret }
}
