/**
 * Projects: their members, and the service accounts that they own. A service account is a user without a password, who logs in
 * only with tokens and is removed together with the project.
 */

import type { ProjectMember, ProjectRecord, UserRecord } from '../../../protocol/contract/records/people.js'
import type { RetentionPolicy } from '../../../protocol/contract/records/repositories.js'
import { BUILT_IN_ROLES } from '../../../protocol/registry/access/roles.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Directory } from './directory.js'
import type { Users } from './users.js'

export interface ProjectChanges {
  name?: string | undefined
  description?: string | undefined
  /** null removes the limit. */
  quota?: number | null | undefined
  /** null removes all rules. */
  retention?: RetentionPolicy | null | undefined
}

const KEY = /^[a-z0-9][a-z0-9._-]{0,62}$/
const MAX_MEMBERS = 1000

export class Projects {
  readonly #directory: Directory
  readonly #users: Pick<Users, 'create' | 'drop'>
  readonly #nowMs: () => number

  constructor(directory: Directory, users: Pick<Users, 'create' | 'drop'>, nowMs: () => number) {
    this.#directory = directory
    this.#users = users
    this.#nowMs = nowMs
  }

  create({ key, ...changes }: ProjectChanges & { key: string }, by: string): Promise<ProjectRecord> {
    return this.#directory.turn.run(async () => {
      if (!KEY.test(key))
        throw new RegistryError(
          'invalid',
          'A key is 1 to 63 of a-z, 0-9, ".", "_" and "-", and begins with a letter or digit',
        )
      if (this.#directory.project(key)) throw new RegistryError('conflict', `There is a project ${key} already`)
      const createdAt = new Date(this.#nowMs()).toISOString()
      const blank: ProjectRecord = { key, name: key, description: '', members: [], createdAt }
      return this.#write(changed(blank, changes), by)
    })
  }

  update(key: string, changes: ProjectChanges, by: string): Promise<ProjectRecord> {
    return this.#directory.turn.run(async () => this.#write(changed(this.#existing(key), changes), by))
  }

  /** Also removes its service accounts and its rules. Throws `conflict` while the project has repositories or build caches. */
  remove(key: string, by: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      this.#existing(key)
      const owned = [...this.#directory.repositories(), ...this.#directory.all('buildCache')].find(
        ({ project }) => project === key,
      )
      if (owned)
        throw new RegistryError('conflict', `${owned.key} belongs to ${key}; remove it from the project first`, {
          code: 'project_in_use',
        })
      const accounts = this.serviceAccounts(key).map(({ name }) => name)
      const rules = this.#directory.all('rule').filter(({ project }) => project === key)
      // The project's own record is removed last, because earlier steps may write it again.
      await this.#users.drop(accounts, by, [
        ...rules.map(({ id }) => ({ kind: 'access', subject: 'rule', id, record: null }) as const),
        { kind: 'access', subject: 'project', id: key, record: null },
      ])
    })
  }

  /** `role: undefined` removes the member. Throws `missing` for unknown users and groups. */
  setMember(
    key: string,
    { kind, name }: Omit<ProjectMember, 'role'>,
    role: string | undefined,
    by: string,
  ): Promise<ProjectRecord> {
    return this.#directory.turn.run(async () => {
      const project = this.#existing(key)
      const others = project.members.filter((member) => !(member.kind === kind && member.name === name))
      if (role === undefined) {
        if (others.length === project.members.length)
          throw new RegistryError('missing', `${kind} ${name} is not a member of ${key}`)
        return this.#write({ ...project, members: others }, by)
      }
      // A role for an unknown user would go to whoever takes that name later.
      if (kind === 'user' && !this.#directory.user(name)) throw new RegistryError('missing', `There is no user ${name}`)
      this.#checkRole(role)
      if (others.length >= MAX_MEMBERS)
        throw new RegistryError('invalid', `A project has at most ${MAX_MEMBERS} members; use groups`)
      return this.#write({ ...project, members: [...others, { kind, name, role }] }, by)
    })
  }

  /** Sorted by name. */
  serviceAccounts(key: string): UserRecord[] {
    return this.#directory
      .all('user')
      .filter(({ project }) => project === key)
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** `role`: undefined creates an account that is no member of the project. */
  async createServiceAccount(
    { key }: ProjectRecord,
    name: string,
    role: string | undefined,
    by: string,
  ): Promise<UserRecord> {
    if (role !== undefined) this.#checkRole(role)
    const user = await this.#users.create({ name, project: key }, by)
    if (role !== undefined) await this.setMember(key, { kind: 'user', name }, role, by)
    return user
  }

  /** Throws `missing` if the project has no such service account. */
  serviceAccount({ key }: ProjectRecord, name: string): UserRecord {
    const user = this.#directory.user(name)
    if (user?.project !== key) throw new RegistryError('missing', `${key} has no service account ${name}`)
    return user
  }

  removeServiceAccount(project: ProjectRecord, name: string, by: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      this.serviceAccount(project, name)
      await this.#users.drop([name], by)
    })
  }

  async #write(record: ProjectRecord, by: string): Promise<ProjectRecord> {
    await this.#directory.commit([{ kind: 'access', subject: 'project', id: record.key, record }], by)
    return record
  }

  #checkRole(role: string): void {
    if (!BUILT_IN_ROLES.has(role) && !this.#directory.role(role))
      throw new RegistryError('invalid', `There is no role ${role}`, { code: 'role_missing' })
  }

  #existing(key: string): ProjectRecord {
    const project = this.#directory.project(key)
    if (!project) throw new RegistryError('missing', `There is no project ${key}`)
    return project
  }
}

function changed({ quota: before, retention: kept, ...rest }: ProjectRecord, changes: ProjectChanges): ProjectRecord {
  const { name = rest.name, description = rest.description } = changes
  const quota = changes.quota === undefined ? before : (changes.quota ?? undefined)
  const retention = changes.retention === undefined ? kept : (changes.retention ?? undefined)
  return { ...rest, name, description, ...(quota === undefined ? {} : { quota }), ...(retention ? { retention } : {}) }
}
