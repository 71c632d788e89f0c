/**
 * The company's users, groups, tokens, grants and repositories as records of the fleet. Each repository has one grant, which lets one group
 * read and publish. The text of a token follows from its number, so loads need no file of secrets.
 */
import { createHash } from 'node:crypto'
import { withMembers } from '../../primary/packages/repositories/members.js'
import type { Step } from '../../protocol/contract/records/changes.js'
import type { GrantRecord, TokenRecord } from '../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { newToken } from '../../protocol/registry/access/token.js'
import { type CompanyPlan, EVERYBODY, FOUNDED_AT, type PlannedRepository, teamOf, userName } from './plan.js'

/** The text of token `number`. It has all rights of user `number % sizes.users`, so user 7 has token 7. */
export function tokenText(number: number): string {
  return tokenOf(number).value
}

/** Whether user `number` may read the repository. */
export function mayRead({ sizes }: CompanyPlan, user: number, { isPublic, group }: PlannedRepository): boolean {
  return isPublic || group === EVERYBODY || group === teamOf(user, sizes)
}

export function* fleetSteps({ sizes, repositories, virtual }: CompanyPlan): Generator<Step> {
  const createdAt = FOUNDED_AT
  for (const name of [EVERYBODY, ...Array.from({ length: sizes.groups - 1 }, (_, i) => teamOf(i, sizes))])
    yield { kind: 'access', subject: 'group', id: name, record: { name, description: '', createdAt } }
  for (let number = 0; number < sizes.users; number++) {
    const name = userName(number)
    const groups = [EVERYBODY, teamOf(number, sizes)]
    const record = { id: name, name, email: emailOf(name), admin: false, disabled: false, groups, createdAt }
    yield { kind: 'access', subject: 'user', id: name, record }
  }
  for (let number = 0; number < sizes.tokens; number++) {
    const { id, hash } = tokenOf(number)
    const user = userName(number % sizes.users)
    const record: TokenRecord = { id, hash, name: `token-${number}`, user, scopes: ['*'], createdAt, use: 'api' }
    yield { kind: 'access', subject: 'token', id, record }
  }
  for (const repository of repositories) yield* repositorySteps(repository)
  const members = virtual.members.map(({ key }, i) => ({ member: key, priority: i + 1 }))
  const record = withMembers({ ...hostedRecord(virtual.key, 'npm', false), type: 'virtual' }, members)
  yield { kind: 'repository', key: virtual.key, record }
  yield grantStep(virtual.key, EVERYBODY, 'reader')
}

/** Creates a hosted repository, and the grant for its group. */
export function repositorySteps({ key, format, isPublic, group }: PlannedRepository): Step[] {
  return [{ kind: 'repository', key, record: hostedRecord(key, format, isPublic) }, grantStep(key, group, 'developer')]
}

export function scopeOf(repositoryKey: string): string {
  return uuidOf(`repository ${repositoryKey}`)
}

export function emailOf(user: string): string {
  return `${user}@example.com`
}

function hostedRecord(key: string, format: string, isPublic: boolean): RepositoryRecord {
  const named = { scope: scopeOf(key), key, name: key, format, type: 'local' } as const
  return { ...named, public: isPublic, redeploy: false, description: '', members: [], createdAt: FOUNDED_AT }
}

function grantStep(repository: string, group: string, role: string): Step {
  const id = uuidOf(`grant ${repository}`)
  const record: GrantRecord = { id, subject: { kind: 'group', name: group }, repository, path: '', actions: [], role }
  return { kind: 'access', subject: 'grant', id, record }
}

function tokenOf(number: number) {
  return newToken(() => createHash('sha256').update(`token ${number}`).digest())
}

function uuidOf(text: string): string {
  const hex = createHash('sha256').update(text).digest('hex')
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`
}
