/** People and rights as a step of a plan and of a round. Rights reach only repositories that hold nothing but what this import brings. */

import type { GrantRecord } from '../../../protocol/contract/records/people.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { urlOf } from '../connect.js'
import { Journal } from '../journal.js'
import type { ImportParts } from '../parts.js'
import { type ImportPlan, wantedIn } from '../plan.js'
import type { Source } from '../source.js'
import { readApplied } from './applied.js'
import { applyPeople, lacksEarlierPeople, type PeopleImport, type PeopleSummary, planPeople } from './apply.js'
import { applySecrets, type SecretsRequest, type SecretsSummary } from './secrets.js'

/** Computes the plan's section about people. `canCome` is false if the source refuses to list them. */
export async function surveyPeople(
  parts: ImportParts,
  source: Source,
  plan: ImportPlan,
): Promise<{ canCome: boolean; notes: string[] }> {
  if (!source.people) return { canCome: plan.people, notes: [] }
  if (!plan.people)
    return { canCome: false, notes: ['People and rights stay behind, unless the plan says people: true.'] }
  try {
    const { target, shared } = await targetOf(parts, plan)
    const summary = await planPeople(await source.people(), target)
    return { canCome: true, notes: [counted(summary), ...shared.map(withoutRights), ...summary.notes] }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return { canCome: false, notes: [`People and rights cannot come: ${error.message}.`] }
  }
}

/** Whether an earlier round has brought people or rights, which the source may have withdrawn since. */
export async function hasImportedPeople({ pool }: ImportParts, plan: ImportPlan): Promise<boolean> {
  const { user, grant } = await readApplied(pool, sourceOf(plan))
  return user.size + grant.size > 0
}

export interface FollowedPeople {
  /** Lines for the job's log. */
  log: string[]
  /** Sentences about the rights that were removed. */
  withdrawn: string[]
  /** The same as in `PeopleSummary`. */
  losses: string[]
  /** The source could not read what earlier rounds brought, so nothing was changed. */
  isOutdated?: true
}

export async function importPeople(
  parts: ImportParts,
  source: Source,
  plan: ImportPlan,
  by: string,
  when: 'before copying' | 'after copying',
): Promise<FollowedPeople> {
  if (!source.people || !plan.people) return { log: [], withdrawn: [], losses: [] }
  if (!parts.metadata.access('user', by)?.admin)
    throw new RegistryError('forbidden', `${by} may no longer import people; start a round yourself`)
  try {
    const [people, { target, shared }] = [await source.people(), await targetOf(parts, plan)]
    if (await lacksEarlierPeople(people, target))
      return { log: people.losses, withdrawn: [], losses: people.losses, isOutdated: true }
    const before = parts.metadata.accessAll('grant')
    const summary = await applyPeople(people, target, by)
    const left = new Set(parts.metadata.accessAll('grant').map(({ id }) => id))
    return {
      log: [counted(summary), ...tokenReminder(parts, plan), ...summary.notes],
      withdrawn: withdrawals(before.filter(({ id }) => !left.has(id))),
      losses: [...shared.map(withoutRights), ...summary.losses],
    }
  } catch (cause) {
    if (!(cause instanceof RegistryError)) throw cause
    const outcome =
      when === 'before copying'
        ? 'No files were copied, since the rights to them could not be brought up to date'
        : 'The files were copied, but people and rights were not'
    throw new RegistryError(cause.kind, `${outcome}: ${cause.message}. The plan can say people: false`, { cause })
  }
}

/** Cairn has only hashes of the imported tokens, and so cannot ask the source whether they are still valid. */
function tokenReminder({ metadata }: ImportParts, plan: ImportPlan): string[] {
  const source = sourceOf(plan)
  const { length } = metadata
    .accessAll('token')
    .filter(({ imported, user }) => imported && metadata.access('user', user)?.imported?.source === source)
  return length === 0
    ? []
    : [
        `Imported tokens: ${length}. To end those that the source has revoked since: cairn import secrets ${plan.name} FILE --prune`,
      ]
}

function withdrawals(removed: readonly GrantRecord[]): string[] {
  const rights = removed.filter(({ effect }) => effect !== 'deny')
  const anonymous = rights.filter(({ subject }) => subject.kind === 'user' && subject.name === 'anonymous')
  const closed = [...new Set(anonymous.map(({ repository }) => repository))].sort()
  return [
    rights.length > 0 &&
      `Grants that the source has withdrawn or changed, and that were removed or replaced here: ${rights.length}`,
    closed.length > 0 && `Anonymous clients have lost rights in ${closed.join(', ')}`,
  ].filter((note) => typeof note === 'string')
}

export function importSecrets(
  { access, pool, settings }: ImportParts,
  plan: ImportPlan,
  { file, prune }: SecretsRequest,
  by: string,
): Promise<SecretsSummary> {
  return applySecrets(
    file,
    { pool, accounts: access.accounts, source: sourceOf(plan), tokenMostDays: settings.tokens.mostDays, prune },
    by,
  )
}

/** `shared`: the keys of repositories that were here before, or that several of the source become. */
async function targetOf(parts: ImportParts, plan: ImportPlan): Promise<{ target: PeopleImport; shared: string[] }> {
  const created = await Journal.createdBy(parts, plan.name)
  const [seen, shared] = [new Set<string>(), new Set<string>()]
  for (const { key } of wantedIn(plan)) {
    const present = parts.metadata.repository(key)
    if (seen.has(key) || (present && !created.has(present.scope))) shared.add(key)
    seen.add(key)
  }
  const keys = new Map(wantedIn(plan).flatMap(({ from, key }) => (shared.has(key) ? [] : [[from, key]])))
  const { pool, access } = parts
  return {
    target: { pool, accounts: access.accounts, source: sourceOf(plan), options: plan.source.options ?? {}, keys },
    shared: [...shared],
  }
}

function withoutRights(key: string): string {
  return `No rights come for ${key}, where they would reach other packages, too.`
}

function sourceOf({ source: { address } }: ImportPlan): string {
  return urlOf(address)?.href ?? address
}

function counted({ users, groups, grants }: PeopleSummary): string {
  return `Users: ${users}, groups: ${groups}, grants: ${grants}.`
}
