/** Grants: who may do what in which repositories. Only system administrators can change them. */

import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { Action, GrantRecord } from '../../../protocol/contract/records/people.js'
import { repositoriesAndCaches } from '../../../protocol/registry/access/cache-rights.js'
import {
  coverageOf,
  faultOfException,
  type GrantCoverage,
  overlaps,
  storedPaths,
} from '../../../protocol/registry/access/grant-paths.js'
import { namesOne, writtenPath } from '../../../protocol/registry/access/path.js'
import { BUILT_IN_ROLES } from '../../../protocol/registry/access/roles.js'
import { grantSource, isEverybody, isForEverybody } from '../../../protocol/registry/access/rule.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { effect, grantList, grantShape } from '../../../protocol/rest/shapes/grants.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import { actions } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matches } from '../../../protocol/runtime/glob.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { groupNames } from './groups.js'

/** Rights may be prepared for a group that a directory will bring, so programs decide whether an unknown name is a mistake. */
export const unknownNames = z.strictObject({
  unknown: z
    .enum(['accept', 'refuse'])
    .default('accept')
    .meta({ description: 'What to do if a group or repository does not exist' }),
})

const pattern = z
  .string()
  .regex(/^[a-z0-9._*-]{1,63}$/, 'must be a repository key, or a pattern of such with "*"')
  .meta({ description: 'A repository key, or a pattern with "*"' })
const path = z
  .string()
  .max(1024)
  .regex(/^[^\p{Cc}\\]*$/u, 'must not hold control characters or backslashes')
  .meta({
    description:
      'Prefix of the paths that the grant covers; "*" matches any characters. End it with a slash for a folder. Empty: all paths',
  })
const isExact = z.boolean().meta({
  description:
    'The path names one file, folder or package: "docs" covers docs/a, but not docs-old/a. Without effect on a path that ends with one of /*-._. Default: true for a grant that allows, so that nobody gets more than was meant, and false for a deny',
})
const except = z
  .array(path.min(1).meta({ description: 'A file, folder or package; with "*" at its end, all that begin like this' }))
  .max(200)
  .meta({
    description:
      'Paths that this grant leaves out, written from the root of the repository. Other grants decide about them. Older nodes ignore an allow that has exceptions, and apply a deny without them',
  })
const actionList = z.array(actions).min(1).max(5)
const role = z.string().min(1).max(63).meta({ description: 'Used instead of actions' })
const subjectName = z.string().min(1).max(128)

const draft = z.strictObject({
  user: subjectName.optional(),
  group: subjectName.optional(),
  token: subjectName
    .optional()
    .meta({ description: "A token's id, for deny grants only: a token never has more rights than its user" }),
  repository: pattern.optional(),
  pattern: pattern.optional().meta({ description: 'Another name for `repository`' }),
  path: path.optional(),
  is_exact: isExact.optional(),
  except: except.optional(),
  effect: effect.default('allow'),
  role: role.optional(),
  actions: actionList.optional(),
})

export function grantEndpoints({ metadata, ledger }: { metadata: Metadata; ledger: Ledger }) {
  const write = (id: string, record: GrantRecord | null, by: string) =>
    ledger.commit({ scope: FLEET, steps: [{ kind: 'access', subject: 'grant', id, record }], by })
  return [
    endpoint({
      name: 'grants.list',
      method: 'GET',
      path: `${API}/grants`,
      summary: 'Lists all grants',
      access: 'auditor',
      query: pageQuery.extend({
        user: subjectName.optional(),
        group: subjectName.optional(),
        token: subjectName.optional(),
        repository: pattern.optional(),
      }),
      reply: grantList,
      handle: async ({ query }) => {
        const all = metadata.accessAll('grant').filter((grant) => isWanted(grant, query))
        return grantPage(all, metadata, query)
      },
    }),
    endpoint({
      name: 'grants.of_repository',
      method: 'GET',
      path: `${API}/repositories/{key}/grants`,
      summary: 'Lists the grants that apply to a repository, by its key or by a pattern',
      access: { repository: 'audit', mayBeCache: true },
      query: pageQuery.extend({
        path: path.optional().meta({ description: 'Only grants that can cover this path, or something below it' }),
      }),
      reply: grantList,
      handle: async ({ repository, query }) => {
        const asked = { path: query.path ?? '', exact: namesOne(query.path ?? '') }
        const applies = (grant: GrantRecord) =>
          matches(grant.repository, repository.key) && overlaps(coverageOf(grant), asked)
        return grantPage(metadata.accessAll('grant').filter(applies), metadata, query)
      },
    }),
    endpoint({
      name: 'grants.create',
      method: 'POST',
      path: `${API}/grants`,
      summary:
        'Allows a user or group to act on repositories, or denies it to a user, group or token. The user "anonymous" stands for everyone, but in a deny only for requests without a log-in',
      access: 'administrator',
      query: unknownNames,
      body: draft,
      reply: grantShape,
      status: 201,
      handle: async ({ query, body, principal, note, response }) => {
        const subject = subjectOf(body, metadata)
        const record: GrantRecord = {
          id: randomUUID(),
          subject,
          repository: repositoryOf(body),
          ...pathsOf(
            { path: body.path ?? '', exact: body.is_exact ?? body.effect !== 'deny', except: body.except },
            body.effect,
          ),
          ...actionsOrRole(body, body.effect, metadata),
        }
        refusePointless(record, metadata)
        refuseOnSnapshot(record, metadata)
        if (query.unknown === 'refuse') refuseUnknown(record, metadata)
        Object.assign(note, auditNote(record, metadata))
        await write(record.id, record, principal.name)
        response.headers.location = `${API}/grants/${record.id}`
        return grantJson(record, metadata)
      },
    }),
    endpoint({
      name: 'grants.get',
      method: 'GET',
      path: `${API}/grants/{id}`,
      summary: 'Returns one grant',
      access: 'auditor',
      reply: grantShape,
      handle: async ({ params }) => grantJson(existing(metadata, params.id), metadata),
    }),
    endpoint({
      name: 'grants.update',
      method: 'PATCH',
      path: `${API}/grants/{id}`,
      summary: 'Changes what a grant allows or denies. Its subject cannot be changed',
      access: 'administrator',
      body: z.strictObject({
        repository: pattern.optional(),
        path: path.optional(),
        is_exact: isExact.optional(),
        except: except.optional(),
        role: role.optional(),
        actions: actionList.optional(),
      }),
      query: unknownNames,
      reply: grantShape,
      handle: async ({ params, query, body, principal, note }) => {
        const known = existing(metadata, params.id)
        const { exact, except: _, within: __, ...before } = known
        const covered = coverageOf(known)
        const isExact = body.is_exact ?? (body.path === undefined ? exact : before.effect !== 'deny')
        const wanted = { path: body.path ?? covered.path, exact: isExact, except: body.except ?? covered.except }
        const asBefore = body.role === undefined && body.actions === undefined
        const record: GrantRecord = {
          ...(asBefore
            ? before
            : { id: before.id, subject: before.subject, ...actionsOrRole(body, before.effect, metadata) }),
          repository: body.repository ?? before.repository,
          ...pathsOf(wanted, before.effect),
        }
        refusePointless(record, metadata)
        if (query.unknown === 'refuse') refuseUnknown(record, metadata)
        Object.assign(note, auditNote(record, metadata))
        await write(record.id, record, principal.name)
        return grantJson(record, metadata)
      },
    }),
    endpoint({
      name: 'grants.delete',
      method: 'DELETE',
      path: `${API}/grants/{id}`,
      summary: 'Removes a grant',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => {
        await write(existing(metadata, params.id).id, null, principal.name)
      },
    }),
  ]
}

function grantPage(
  grants: GrantRecord[],
  metadata: Metadata,
  query: z.output<typeof pageQuery>,
): z.input<typeof grantList> {
  const { items, next } = pageFrom(
    grants.sort((a, b) => (a.id < b.id ? -1 : 1)),
    (grant) => grant.id,
    query,
  )
  const groups = groupNames(metadata)
  return { items: items.map((grant) => grantJson(grant, metadata, groups)), next }
}

/** What the audit trail says about a grant that was created or changed. */
function auditNote(grant: GrantRecord, metadata: Metadata): Record<string, string> {
  const { subject, effect: how, role: named, actions: listed, ...covered } = grantSource(grant, metadata)
  return {
    subject: `${subject.kind} ${subject.name}`,
    repository: grant.repository,
    effect: how,
    actions: named ?? listed.join(' '),
    ...(covered.path && { path: writtenPath(covered.path, covered.exact ?? false) }),
    ...(covered.except && { except: covered.except.join(' ') }),
  }
}

function existing(metadata: Metadata, id: string): GrantRecord {
  const grant = metadata.access('grant', id)
  if (!grant) throw new RegistryError('missing', `There is no grant ${id}`)
  return grant
}

function subjectOf({ user, group, token }: z.output<typeof draft>, metadata: Metadata): GrantRecord['subject'] {
  if ([user, group, token].filter((name) => name !== undefined).length !== 1)
    throw new RegistryError('invalid', 'A grant needs exactly one of user, group and token')
  if (group !== undefined) return { kind: 'group', name: group }
  const kind = user === undefined ? 'token' : 'user'
  const name = user ?? token ?? ''
  // A grant to an unknown name would go to whoever takes that name later.
  if (!metadata.access(kind, name) && name !== 'anonymous')
    throw new RegistryError('invalid', `There is no ${kind} ${name}`, { code: `${kind}_missing` })
  return { kind, name }
}

/** Throws `invalid` for an exception that leaves out everything or nothing. */
function pathsOf(wanted: GrantCoverage, how: 'allow' | 'deny' | undefined) {
  const covered = { ...wanted, exact: wanted.exact && namesOne(wanted.path), except: [...new Set(wanted.except)] }
  for (const written of covered.except) {
    const fault = faultOfException(covered, written)
    if (fault !== undefined) throw new RegistryError('invalid', fault)
  }
  return storedPaths(covered, how)
}

/** The group and the repository that a grant names, if they do not exist. */
function unknownIn(
  { subject, repository }: GrantRecord,
  metadata: Metadata,
  groups?: Set<string>,
): { code: string; sentence: string }[] {
  const isKnown =
    repository === '*' ||
    metadata.repository(repository) !== undefined ||
    repositoriesAndCaches(metadata).some(({ key }) => matches(repository, key))
  const some = repository.includes('*') ? 'repository that matches' : 'repository'
  return [
    ...(subject.kind !== 'group' ||
    metadata.access('group', subject.name) ||
    (groups ?? groupNames(metadata)).has(subject.name)
      ? []
      : [{ code: 'group_missing', sentence: `There is no group ${subject.name}` }]),
    ...(isKnown ? [] : [{ code: 'repository_missing', sentence: `There is no ${some} ${repository}` }]),
  ]
}

function refuseOnSnapshot({ repository, effect }: GrantRecord, metadata: Metadata): void {
  const source = metadata.repository(repository)?.snapshot?.source
  if (source && !source.isDeleted && effect !== 'deny')
    throw new RegistryError('invalid', `The snapshot ${repository} has the rights of ${source.key}; give access there`)
}

function refuseUnknown(grant: GrantRecord, metadata: Metadata): void {
  const [unknown] = unknownIn(grant, metadata)
  if (unknown) throw new RegistryError('invalid', unknown.sentence, { code: unknown.code })
}

/** Reads the actions or the role. Throws `invalid` if both or neither are given, and for an unknown role. */
function actionsOrRole(
  { role: named, actions: listed }: { role?: string | undefined; actions?: Action[] | undefined },
  how: 'allow' | 'deny' | undefined,
  metadata: Metadata,
): Pick<GrantRecord, 'actions' | 'role' | 'effect' | 'denied'> {
  const denies = how === 'deny' ? { effect: how } : {}
  if ((named === undefined) === (listed === undefined))
    throw new RegistryError('invalid', 'A grant needs either actions or a role')
  const once = [...new Set(listed)]
  if (named === undefined) return how === 'deny' ? { ...denies, actions: [], denied: once } : { actions: once }
  if (!BUILT_IN_ROLES.has(named) && !metadata.access('role', named))
    throw new RegistryError('invalid', `There is no role ${named}`, { code: 'role_missing' })
  return { ...denies, role: named, actions: [] }
}

/** Throws `invalid` for a grant that would have no effect, or that grants everyone too much. */
function refusePointless(grant: GrantRecord, metadata: Metadata): void {
  if (grant.effect === 'deny') return
  if (grant.subject.kind === 'token')
    throw new RegistryError(
      'invalid',
      'A token never has more rights than its user: create the grant for the user, and limit the token with its scopes',
    )
  if (isEverybody(grant.subject) && !isForEverybody(grantSource(grant, metadata).actions))
    throw new RegistryError('invalid', 'Everyone can be granted only read, write and delete')
}

function repositoryOf({ repository, pattern: other }: z.output<typeof draft>): string {
  if ((repository === undefined) === (other === undefined))
    throw new RegistryError('invalid', 'A grant needs either a repository or a pattern')
  return repository ?? other ?? ''
}

function isWanted(
  { subject, repository }: GrantRecord,
  query: {
    user?: string | undefined
    group?: string | undefined
    token?: string | undefined
    repository?: string | undefined
  },
): boolean {
  const { user, group, token } = query
  const asked: [GrantRecord['subject']['kind'], string | undefined][] = [
    ['user', user],
    ['group', group],
    ['token', token],
  ]
  return (
    asked.every(([kind, name]) => name === undefined || (subject.kind === kind && subject.name === name)) &&
    (query.repository === undefined || query.repository === repository)
  )
}

function grantJson(grant: GrantRecord, metadata: Metadata, groups?: Set<string>): z.input<typeof grantShape> {
  const { id, subject, repository, role: named, effect: how } = grant
  const { path: below, exact = false, except: left = [], actions: covered } = grantSource(grant, metadata)
  return {
    id,
    user: subject.kind === 'user' ? subject.name : null,
    group: subject.kind === 'group' ? subject.name : null,
    token: subject.kind === 'token' ? subject.name : null,
    repository,
    path: below,
    is_exact: exact,
    except: [...left],
    effect: how ?? 'allow',
    role: named ?? null,
    actions: [...covered],
    warnings: unknownIn(grant, metadata, groups).map(({ sentence }) => sentence),
  }
}
