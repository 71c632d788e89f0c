/**
 * Projects. A project's administrators manage its members and service accounts; only system administrators change its quota.
 */
import { z } from 'zod'
import type { ProjectMember, ProjectRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import { projectList, projectShape } from '../../../protocol/rest/shapes/projects.js'
import { userJson, userList, userShape } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { unknownNames } from './grants.endpoints.js'
import { groupNames } from './groups.js'
import type { Projects } from './projects.js'

const name = z.string().min(1).max(200)
const description = z.string().max(4000)
const quota = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER).nullable()
const role = z.string().min(1).max(63)

export interface ProjectsOptions {
  projects: Projects
  metadata: Metadata
  gate: Gate
  usage: (...scopes: string[]) => Promise<number>
}

export function projectEndpoints(options: ProjectsOptions) {
  return [...baseEndpoints(options), ...memberEndpoints(options), ...serviceAccountEndpoints(options)]
}

function baseEndpoints({ projects, metadata, gate, usage }: ProjectsOptions) {
  // A deny, or the scopes of a token, can hide some of a project's repositories from a member.
  const repositories = ({ key }: ProjectRecord, principal: Principal) =>
    metadata.repositories().filter((record) => record.project === key && gate.sees(principal, record))
  const json = (project: ProjectRecord, principal: Principal, used: number | null) =>
    projectJson(project, repositories(project, principal), used)
  const whole = async (project: ProjectRecord, principal: Principal) => {
    const counted = repositories(project, principal).filter((record) => gate.maySeeMetadata(principal, record))
    return json(project, principal, await usage(...counted.map(({ scope }) => scope)))
  }
  return [
    endpoint({
      name: 'projects.list',
      method: 'GET',
      path: `${API}/projects`,
      summary: 'Lists the projects that you are a member of; administrators and auditors see all',
      access: 'authenticated',
      query: pageQuery,
      reply: projectList,
      handle: async ({ principal, query }) => {
        const seen = metadata.accessAll('project').filter((project) => gate.seesProject(principal, project))
        const sorted = seen.sort((a, b) => (a.key < b.key ? -1 : 1))
        const { items, next } = pageFrom(sorted, (project) => project.key, query)
        return { items: items.map((project) => json(project, principal, null)), next }
      },
    }),
    endpoint({
      name: 'projects.create',
      method: 'POST',
      path: `${API}/projects`,
      summary: 'Creates a project',
      access: 'administrator',
      body: z.strictObject({
        key: z.string().min(1).max(200),
        name: name.optional(),
        description: description.optional(),
        quota_bytes: quota.optional(),
      }),
      reply: projectShape,
      status: 201,
      handle: async ({ body, principal, response, note }) => {
        note.created = body.key
        const { quota_bytes, ...draft } = body
        const project = await projects.create({ ...draft, quota: quota_bytes }, principal.name)
        response.headers.location = `${API}/projects/${project.key}`
        return json(project, principal, 0)
      },
    }),
    endpoint({
      name: 'projects.get',
      method: 'GET',
      path: `${API}/projects/{key}`,
      summary: 'Returns one project',
      access: { project: 'see' },
      reply: projectShape,
      handle: async ({ project, principal }) => whole(project, principal),
    }),
    endpoint({
      name: 'projects.update',
      method: 'PATCH',
      path: `${API}/projects/{key}`,
      summary: 'Changes a project. Only system administrators can change its quota',
      access: { project: 'manage' },
      body: z.strictObject({
        name: name.optional(),
        description: description.optional(),
        quota_bytes: quota.optional(),
      }),
      reply: projectShape,
      handle: async ({ project, body, principal }) => {
        if (body.quota_bytes !== undefined && !gate.mayAdminister(principal))
          throw new RegistryError('forbidden', 'Only a system administrator changes quotas')
        const { quota_bytes, ...changes } = body
        return whole(await projects.update(project.key, { ...changes, quota: quota_bytes }, principal.name), principal)
      },
    }),
    endpoint({
      name: 'projects.delete',
      method: 'DELETE',
      path: `${API}/projects/{key}`,
      summary: 'Removes a project without repositories, including its service accounts',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => projects.remove(params.key, principal.name),
    }),
  ]
}

function memberEndpoints({ projects, metadata }: ProjectsOptions) {
  const set = async (
    project: ProjectRecord,
    member: Omit<ProjectMember, 'role'>,
    as: string | undefined,
    by: string,
  ): Promise<void> => {
    await projects.setMember(project.key, member, as, by)
  }
  const body = z.strictObject({ role })
  const access = { project: 'manage' } as const
  const added = 'Sets the role of a member in all repositories of the project'
  return [
    endpoint({
      name: 'project_members.set_user',
      method: 'PUT',
      path: `${API}/projects/{key}/users/{username}`,
      summary: added,
      access,
      body,
      reply: 'empty',
      handle: async ({ project, params, body: { role: as }, principal, note }) => {
        note.role = as
        await set(project, { kind: 'user', name: params.username }, as, principal.name)
      },
    }),
    endpoint({
      name: 'project_members.set_group',
      method: 'PUT',
      path: `${API}/projects/{key}/groups/{name}`,
      summary: added,
      access,
      query: unknownNames,
      body,
      reply: 'empty',
      handle: async ({ project, params, query, body: { role: as }, principal, note }) => {
        if (query.unknown === 'refuse' && !groupNames(metadata).has(params.name))
          throw new RegistryError('missing', `There is no group ${params.name}`, { code: 'group_missing' })
        note.role = as
        await set(project, { kind: 'group', name: params.name }, as, principal.name)
      },
    }),
    endpoint({
      name: 'project_members.remove_user',
      method: 'DELETE',
      path: `${API}/projects/{key}/users/{username}`,
      summary: 'Removes a user from the project',
      access,
      reply: 'empty',
      handle: async ({ project, params, principal }) =>
        set(project, { kind: 'user', name: params.username }, undefined, principal.name),
    }),
    endpoint({
      name: 'project_members.remove_group',
      method: 'DELETE',
      path: `${API}/projects/{key}/groups/{name}`,
      summary: 'Removes a group from the project',
      access,
      reply: 'empty',
      handle: async ({ project, params, principal }) =>
        set(project, { kind: 'group', name: params.name }, undefined, principal.name),
    }),
  ]
}

function serviceAccountEndpoints({ projects }: ProjectsOptions) {
  return [
    endpoint({
      name: 'service_accounts.list',
      method: 'GET',
      path: `${API}/projects/{key}/service-accounts`,
      summary: "Lists the project's service accounts, which log in with tokens only",
      access: { project: 'see' },
      query: pageQuery,
      reply: userList,
      handle: async ({ project, query }) => {
        const { items, next } = pageFrom(projects.serviceAccounts(project.key), (user) => user.name, query)
        return { items: items.map(userJson), next }
      },
    }),
    endpoint({
      name: 'service_accounts.create',
      method: 'POST',
      path: `${API}/projects/{key}/service-accounts`,
      summary: 'Creates a service account. With a role, it also becomes a member of the project',
      access: { project: 'manage' },
      body: z.strictObject({ username: z.string().min(1).max(63), role: role.optional() }),
      reply: userShape,
      status: 201,
      handle: async ({ project, body, principal, note }) => {
        note.created = body.username
        return userJson(await projects.createServiceAccount(project, body.username, body.role, principal.name))
      },
    }),
    endpoint({
      name: 'service_accounts.delete',
      method: 'DELETE',
      path: `${API}/projects/{key}/service-accounts/{name}`,
      summary: 'Removes a service account and its tokens and grants',
      access: { project: 'manage' },
      reply: 'empty',
      handle: async ({ project, params, principal }) =>
        projects.removeServiceAccount(project, params.name, principal.name),
    }),
  ]
}

function projectJson(
  project: ProjectRecord,
  repositories: readonly { key: string }[],
  used: number | null,
): z.input<typeof projectShape> {
  const { key, name: called, description: text, members, quota: limit, createdAt } = project
  return {
    key,
    name: called,
    description: text,
    members: members.map(({ kind, name: who, role: as }) => ({
      user: kind === 'user' ? who : null,
      group: kind === 'group' ? who : null,
      role: as,
    })),
    quota_bytes: limit ?? null,
    used_bytes: used,
    repositories: repositories.map((repository) => repository.key),
    created_at: createdAt,
  }
}
