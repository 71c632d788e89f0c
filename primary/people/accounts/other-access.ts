/** Finds what gives access to repositories with complete grants although it is no grant, and the files do not describe it. */
import type { CompletionView, FieldValues } from '../../../protocol/rest/resources/section.js'

export function otherAccess({ completed, covering, resources, by }: CompletionView): string[] {
  const isOpen = (entry: FieldValues | undefined, field: string) => entry?.[field] === undefined
  const projects = resources('projects').filter(({ stored }) => completed.some(({ project }) => project === stored.key))
  const allowed = covering.filter(({ effect }) => effect !== 'deny')
  const holders = [...allowed, ...projects.flatMap(({ stored }) => listOf(stored.members))]
  const named = (field: string) => new Set(holders.map((holder) => Object(holder)[field]))
  const [groups, roles, accountsWithAccess] = [named('group'), named('role'), named('user')]
  const found: string[] = []

  for (const { stored, entry } of [...resources('users'), ...resources('service_accounts')]) {
    const { username, is_admin: isAdmin, is_disabled: isDisabled, role } = stored
    if (isDisabled) continue
    const joined = listOf(stored.groups).filter((group) => groups.has(group))
    const isMember = Boolean(role) && projects.some((project) => project.stored.key === stored.project)
    if (isAdmin && username !== by && isOpen(entry, 'is_admin')) found.push(`${username} as an administrator`)
    if (isOpen(entry, 'groups')) for (const group of joined) found.push(`${username} in the group ${group}`)
    if (isMember && isOpen(entry, 'role')) found.push(`${username} in the project ${stored.project}`)
    if (isAdmin || isMember || joined.length > 0) accountsWithAccess.add(username)
  }
  for (const { stored, entry } of projects)
    if (isOpen(entry, 'members') && listOf(stored.members).length > 0)
      found.push(`the members of the project ${stored.key}`)
  for (const { stored, entry } of resources('roles'))
    if (!stored.is_built_in && roles.has(stored.name) && isOpen(entry, 'actions'))
      found.push(`the actions of the role ${stored.name}`)
  for (const { stored, entry } of resources('trust_rules'))
    if (!entry && stored.account && accountsWithAccess.has(stored.account))
      found.push(`the trust rule ${stored.key} as ${stored.account}`)
  return found
}

function listOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : []
}
