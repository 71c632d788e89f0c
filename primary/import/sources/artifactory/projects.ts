/**
 * The rights that roles in Artifactory's projects give. A role applies to the project's own repositories in the role's environments. Projects
 * belong to JFrog Access, which takes an access token but no password.
 */
import { z } from 'zod'
import type { Action } from '../../../../protocol/contract/records/people.js'
import type { SourceRight } from '../../people/people.js'
import type { SourceHttp } from '../../source-http.js'
import { askIfOffered, listOf, texts } from '../product/api.js'
import type { ArtifactoryRepository } from './repositories.js'

const projectList = listOf(z.object({ project_key: z.string() }))
const roleList = listOf(z.object({ name: z.string(), actions: texts, environments: texts }))
const memberList = z.object({ members: listOf(z.object({ name: z.string(), roles: texts })) })

const ACTIONS = new Map<string, Action>([
  ['READ_REPOSITORY', 'read'],
  ['DEPLOY_CACHE_REPOSITORY', 'write'],
  ['DELETE_OVERWRITE_REPOSITORY', 'delete'],
])

export async function projectRights(
  http: SourceHttp,
  root: string,
  repositories: readonly ArtifactoryRepository[],
  losses: Set<string>,
): Promise<SourceRight[]> {
  const api = `${root}../access/api/v1/projects`
  const listed = (await askIfOffered(http, api, projectList))?.map(({ project_key }) => project_key) ?? []
  const rights: SourceRight[] = []
  for (const key of new Set([...listed, ...repositories.flatMap(({ project }) => project?.key ?? [])])) {
    const own = repositories.filter(({ project, type }) => project?.key === key && type !== 'virtual')
    const found = await rightsIn(http, api, key, own)
    for (const right of found ?? []) rights.push(right)
    losses.add(
      found
        ? `The roles of the project ${key} come for its own repositories in their environments, and not for repositories that are shared with it.`
        : `The roles of the project ${key} stay behind. Artifactory shows them only to an administrator's access token (--token).`,
    )
  }
  return rights
}

/** undefined: the account may not read the project. */
async function rightsIn(
  http: SourceHttp,
  api: string,
  key: string,
  repositories: readonly ArtifactoryRepository[],
): Promise<SourceRight[] | undefined> {
  const read = <T>(list: string, shape: z.ZodType<T>) =>
    askIfOffered(http, `${api}/${encodeURIComponent(key)}/${list}`, shape)
  const [roles, users, groups] = await Promise.all([
    read('roles', roleList),
    read('users', memberList),
    read('groups', memberList),
  ])
  if (!roles || !users || !groups) return undefined
  const members = [
    ...users.members.map((member) => ({ ...member, kind: 'user' as const })),
    ...groups.members.map((member) => ({ ...member, kind: 'group' as const })),
  ]
  return roles.flatMap((role) => {
    const origin = `the role ${role.name} in the project ${key}`
    const actions = role.actions.flatMap((action) => ACTIONS.get(action) ?? [])
    const covered = repositories.filter(({ project }) =>
      project?.environments.some((one) => role.environments.includes(one)),
    )
    return members
      .filter((member) => member.roles.includes(role.name))
      .flatMap(({ kind, name }) =>
        covered.map((one) => ({ holder: { kind, name }, repository: one.name, actions, origin })),
      )
  })
}
