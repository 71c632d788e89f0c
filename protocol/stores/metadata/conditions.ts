/**
 * The steps that a ledger adds to a proposal before applying it, and the reasons for refusal that are not in the rows: a lost optimistic
 * lock, another node's lease, and the repository's quota.
 */

import type { Change, Step } from '../../contract/records/changes.js'
import type { RecordedFile } from '../../contract/records/files.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type RowKey, type Rows, rowKey } from '../../contract/records/rows.js'
import { amount } from '../../runtime/amount.js'
import { RegistryError } from '../../runtime/errors.js'
import type { ChangeBatch } from './batch.js'
import { isVoided, leaseOn, overlapping, refuseLeased } from './lease.js'
import type { Proposal } from './ledger.js'
import type { Metadata } from './metadata.js'
import { changedPackage, type OverwriteRules } from './reduce.js'

/** An import moves only tags that it has set itself, and those follow its source even if clients may not move them. */
export function overwriteRulesOf(
  { redeploy, imported }: Proposal,
  repository: RepositoryRecord | undefined,
): OverwriteRules {
  return {
    redeploy: redeploy ?? repository?.redeploy ?? true,
    immutableTags: imported ? [] : (repository?.immutableTags ?? []),
  }
}

/**
 * The steps of a proposal as they are written to the log. A removed version that is published again is treated as new: tags that still
 * name the removed version are cleared first, and so are notes on a package that had lost all its versions. A `restore`, by contrast,
 * brings tags and notes back.
 */
export async function stepsToLog(
  { scope, steps, returned }: Proposal,
  batch: Pick<ChangeBatch, 'before'>,
  rows: Pick<Rows, 'scan'>,
): Promise<Step[]> {
  // The node that accepted these steps under its lease has already done this.
  if (returned) return steps
  const cleared: Step[] = []
  for (const step of steps) {
    if (step.kind !== 'publish') continue
    const { package: name, version } = step.manifest
    const entry = await batch.before(rowKey('package', scope, name))
    const isNoted = steps.some((one) => one.kind === 'amend' && one.package === name && one.version === null)
    if (entry?.versions === 0 && entry.meta !== '' && !isNoted)
      cleared.push({ kind: 'amend', package: name, version: null, meta: '' })
    if ((await batch.before(rowKey('version', scope, name, version)))?.removedAt === undefined) continue
    for await (const { key } of rows.scan('tag', scope, { name }))
      if ((await batch.before(key))?.version === version)
        cleared.push({ kind: 'tag', package: name, tag: key.sub, version: null })
  }
  return cleared.length === 0 ? steps : [...cleared, ...steps]
}

/** The rows that a proposal's own conditions refer to. */
export function conditionKeys({ scope, unchanged, present = [] }: Proposal): RowKey[] {
  const versions = present.map(({ package: name, version }) => rowKey('version', scope, name, version))
  return unchanged ? [...versions, rowKey('package', scope, unchanged.package)] : versions
}

/** Throws `missing` unless all versions that a proposal relies on exist. */
export async function refuseIfAbsent({ scope, present = [] }: Proposal, batch: ChangeBatch): Promise<void> {
  for (const { package: name, version } of present) {
    const row = await batch.before(rowKey('version', scope, name, version))
    if (!row || row.removedAt) throw new RegistryError('missing', `${name}@${version} was removed meanwhile`)
  }
}

/** Throws `conflict` if a package has changed since the writer read it. */
export function refuseIfChanged(unchanged: { package: string; last: number }, last: number): void {
  if (last !== unchanged.last)
    throw new RegistryError(
      'conflict',
      `${unchanged.package} was changed by somebody else meanwhile; read it again and retry`,
    )
}

/**
 * Throws `conflict` for names that a node has leased, unless that node returns what it accepted, and for a lease that overlaps another
 * one. This check runs where the log is written, so a lease and a publish always have a definite order.
 */
export async function refuseIfLeased(
  { scope, returned }: Proposal,
  group: { change: Change }[],
  metadata: Pick<Metadata, 'access' | 'accessAll'>,
  batch: ChangeBatch,
): Promise<void> {
  for (const { change } of group) {
    if (change.kind === 'access' && change.subject === 'succession' && metadata.access('succession', change.id))
      throw new RegistryError('conflict', 'The key of the log was replaced by somebody else meanwhile')
    if (change.kind === 'access' && change.subject === 'lease' && change.record) {
      const other = change.record.closed ? undefined : overlapping(change.record, metadata)
      if (other) refuseLeased(other, metadata, `${change.record.prefixes.map((prefix) => `${prefix}*`).join(', ')}`)
    }
    const name = changedPackage(change)
    const lease = name === undefined ? undefined : leaseOn(scope, name, metadata)
    if (lease && returned && isVoided(lease, name ?? '', change.at))
      throw new RegistryError('conflict', `${name} was given up by an operator`, { code: 'voided' })
    if (lease?.id === returned?.id) continue
    if (lease) refuseLeased(lease, metadata, name ?? '')
    throw new RegistryError('conflict', `${name} is not on lease any more`, { code: 'lease_closed' })
  }
  if (!returned) return
  const newest = (await batch.before(rowKey('returned', scope, returned.id)))?.number ?? 0
  if (returned.number === newest) throw new RegistryError('conflict', 'This is here already', { code: 'returned' })
  if (returned.number < newest)
    throw new RegistryError('conflict', 'What was taken later is here already', { code: 'out_of_order' })
}

/** The blobs that must be stored before the steps can be committed: those of new files, and those of restored versions. */
export async function requiredFiles(
  scope: string,
  steps: readonly Step[],
  before: Pick<ChangeBatch, 'before'>,
): Promise<RecordedFile[]> {
  const files = await Promise.all(
    steps.map(async (step) => {
      if (step.kind === 'publish') return step.manifest.files
      if (step.kind === 'add') return step.files
      if (step.kind !== 'restore') return []
      return (await before.before(rowKey('version', scope, step.package, step.version)))?.files ?? []
    }),
  )
  return files.flat().filter((file): file is RecordedFile => !('offered' in file))
}

/** Quotas that apply to writes to a repository: its own and its project's, each with the scopes that count towards it. */
export function quotasOf(
  repository: RepositoryRecord | undefined,
  metadata: Pick<Metadata, 'access' | 'repositories'>,
): { quota: number; scopes: string[]; whose: string }[] {
  if (!repository) return []
  const { quota, scope, project: key } = repository
  const own = quota === undefined ? [] : [{ quota, scopes: [scope], whose: 'repository' }]
  const project = key === undefined ? undefined : metadata.access('project', key)
  if (project?.quota === undefined) return own
  const scopes = metadata.repositories().flatMap((one) => (one.project === key ? [one.scope] : []))
  return [...own, { quota: project.quota, scopes, whose: 'project' }]
}

/** Throws `over_quota` if a repository or project would exceed its quota. Shrinking is always allowed. */
export function checkQuota(quota: number, used: number, grows: number, whose: string): void {
  if (grows > 0 && used > quota)
    throw new RegistryError(
      'over_quota',
      `The ${whose} would grow to ${amount(used) === amount(quota) ? `${used} bytes` : amount(used)}, which exceeds its quota of ${amount(quota)}`,
      {
        code: 'quota_exceeded',
      },
    )
}
