/**
 * Whether the author of a publish that a node accepted under a lease may still make it. The primary asks this before it takes the publish
 * in, and nodes ask it about the publishes that they serve meanwhile.
 */

import type { Step } from '../../contract/records/changes.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type Rows, rowKey } from '../../contract/records/rows.js'
import type { LeaseEntry } from '../../contract/wire/lease.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { changedPackage } from '../../stores/metadata/reduce.js'
import type { Gate } from './gate.js'

export const AUTHOR_REFUSED = 'author_refused'

export type AuthoredEntry = Pick<LeaseEntry, 'lease' | 'by' | 'token' | 'steps'>

export interface AuthorParts {
  metadata: Pick<Metadata, 'access'>
  rows: Pick<Rows, 'get'>
  gate: Pick<Gate, 'anonymous' | 'decide'>
}

/** A token that has expired still counts, and its record may be gone for that reason. */
export function lacksToken({ token }: AuthoredEntry, metadata: AuthorParts['metadata'], nowMs: number): boolean {
  if (!token || metadata.access('token', token.id)) return false
  return token.expiresAt === undefined || Date.parse(token.expiresAt) > nowMs
}

/** Why the entry is refused and what an operator can do, as a sentence. undefined: the author may publish it. */
export async function authorRefusal(
  entry: AuthoredEntry,
  repository: RepositoryRecord,
  { isTokenRevoked, ...parts }: AuthorParts & { isTokenRevoked: boolean },
): Promise<string | undefined> {
  const { lease, by, token, steps } = entry
  const { metadata, gate } = parts
  const refusal = (step: Step | undefined, advice: string) => {
    const name = nameIn(step)
    return `${by} may not publish ${name} in ${repository.key} any more: ${advice}, or void it (cairn lease void ${lease} '${name}*' --reason TEXT)`
  }
  const user = metadata.access('user', by)
  const isAnonymous = by === gate.anonymous.name
  if (!user && !isAnonymous) return refusal(steps[0], `the account was removed. ${PUBLISH_AGAIN}`)
  if (user?.disabled) return refusal(steps[0], 'the account is disabled. Enable it')
  if (isTokenRevoked) return refusal(steps[0], `the token that was used has been revoked. ${PUBLISH_AGAIN}`)
  const principal = isAnonymous
    ? gate.anonymous
    : { name: by, user, token: token && metadata.access('token', token.id) }
  const decided = await Promise.all(steps.map((step) => mayTake(principal, step, repository, parts)))
  // With rights by path, a step that names no path is allowed together with one that does.
  const refused = steps.find((step, i) => !decided[i] && !(isNote(step) && decided.includes(true)))
  return refused && refusal(refused, 'give the right back')
}

const PUBLISH_AGAIN = 'If the publish is genuine, repeat it with valid credentials'

/** The package that a step changes. */
export function nameIn(step: Step | undefined): string {
  return (step && changedPackage({ ...step, scope: '', at: '', by: '' })) ?? ''
}

async function mayTake(
  principal: Principal,
  step: Step,
  repository: RepositoryRecord,
  { gate, rows }: AuthorParts,
): Promise<boolean> {
  const action = step.kind === 'remove' || step.kind === 'withdraw' ? 'delete' : 'write'
  const allows = (path: string) => gate.decide(principal, action, repository, path).allowed
  const paths = await pathsOf(step, repository, rows)
  return allows(nameIn(step)) || (paths.length > 0 && paths.every(allows))
}

async function pathsOf(step: Step, { scope }: RepositoryRecord, rows: AuthorParts['rows']): Promise<string[]> {
  if (step.kind === 'withdraw') return [step.path]
  if (step.kind === 'publish') return step.manifest.files.map(({ path }) => path)
  if (step.kind === 'add') return step.files.map(({ path }) => path)
  if (step.kind !== 'remove' && step.kind !== 'restore') return []
  const row = await rows.get(rowKey('version', scope, step.package, step.version))
  return (row?.files ?? []).map(({ path }) => path)
}

function isNote({ kind }: Step): boolean {
  return kind === 'amend' || kind === 'tag'
}
