/**
 * Steps that remove the rights of removed users, groups and tokens, so that a later holder of the same name does not inherit
 * them.
 */
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { Subject } from '../../../protocol/contract/records/people.js'
import { type Directory, dropToken } from './directory.js'

/** Steps that remove users with their tokens, and all rights of both. */
export function dropUsers(directory: Directory, names: readonly string[]): Step[] {
  const tokens = names.flatMap((name) => directory.tokensOf(name))
  const subjects = [
    ...names.map((name): Subject => ({ kind: 'user', name })),
    ...tokens.map(({ id }): Subject => ({ kind: 'token', name: id })),
  ]
  return [
    ...names.map((name): Step => ({ kind: 'access', subject: 'user', id: name, record: null })),
    ...tokens.map(({ id }) => dropToken(id)),
    ...dropRights(directory, subjects),
    ...dropCacheAccounts(directory, names),
  ]
}

function dropCacheAccounts(directory: Directory, names: readonly string[]): Step[] {
  return directory.all('buildCache').flatMap((cache): Step[] => {
    const accounts = cache.accounts.filter(({ name }) => !names.includes(name))
    if (accounts.length === cache.accounts.length) return []
    return [{ kind: 'access', subject: 'buildCache', id: cache.key, record: { ...cache, accounts } }]
  })
}

/** Steps that remove all grants to the subjects, and their memberships in projects. */
export function dropRights(directory: Pick<Directory, 'all'>, subjects: readonly Subject[]): Step[] {
  const gone = new Set(subjects.map(keyOf))
  const grants = directory
    .all('grant')
    .filter(({ subject }) => gone.has(keyOf(subject)))
    .map(({ id }): Step => ({ kind: 'access', subject: 'grant', id, record: null }))
  const projects = directory
    .all('project')
    .filter(({ members }) => members.some((member) => gone.has(keyOf(member))))
    .map((project): Step => {
      const record = { ...project, members: project.members.filter((member) => !gone.has(keyOf(member))) }
      return { kind: 'access', subject: 'project', id: project.key, record }
    })
  return [...grants, ...projects]
}

function keyOf({ kind, name }: { kind: string; name: string }): string {
  return `${kind}\0${name}`
}
