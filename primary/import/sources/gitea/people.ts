/** The users and teams of Gitea. A team becomes the group `ORGANISATION-TEAM`. The right to publish there includes deleting. */
import { z } from 'zod'
import type { Action } from '../../../../protocol/contract/records/people.js'
import type { RightHolder, SourcePeople, SourceUser } from '../../people/people.js'
import type { SourceRepository } from '../../source.js'
import type { SourceHttp } from '../../source-http.js'
import { allOf, maybe, text } from '../product/api.js'
import { type GiteaOwner, giteaList, giteaUser } from './owners.js'

const team = z.object({
  id: z.number(),
  name: z.string(),
  description: text,
  permission: text,
  units_map: maybe(z.record(z.string(), z.string())),
})

const ALL: Action[] = ['read', 'write', 'delete']
const WRITING = ['write', 'admin', 'owner']
/** Restricted users see only what their teams allow. */
const UNRESTRICTED = { name: 'gitea-users', description: 'Everybody with an account at Gitea that is not restricted' }
const NOTES = [
  'Second factors stay behind.',
  'Gitea lets a deleted version be published again with other bytes; here that takes the setting redeploy.',
  'Gitea lets an owner begin a new format at any time; here an administrator creates the repository.',
]

export async function giteaPeople(
  http: SourceHttp,
  owned: readonly { owner: GiteaOwner; repositories: SourceRepository[] }[],
): Promise<SourcePeople> {
  const users = (await allOf(giteaList(http, 'admin/users', giteaUser))).map(userOf)
  const people: SourcePeople = { users, groups: [UNRESTRICTED], rights: [], losses: [], notes: NOTES }
  for (const { owner, repositories } of owned.filter((one) => one.repositories.length > 0)) {
    const allow = (holder: RightHolder, actions: Action[], to = repositories) =>
      people.rights.push(
        ...to.map(({ name }) => ({ holder, repository: name, actions, origin: `the owner ${owner.name}` })),
      )
    const closed = repositories.filter(({ settings }) => !settings?.public)
    if (owner.visibility === 'public' || owner.visibility === 'limited')
      allow({ kind: 'group', name: UNRESTRICTED.name }, ['read'], closed)
    if (!owner.isOrganisation) {
      allow({ kind: 'user', name: owner.name }, ALL)
      continue
    }
    for (const { id, name: own, description, permission, units_map } of await allOf(
      giteaList(http, `orgs/${encodeURIComponent(owner.name)}/teams`, team),
    )) {
      let name = `${owner.name}-${own}`
      if (people.groups.some((group) => group.name === name)) name += `-${id}`
      people.groups.push({ name, description })
      const members = new Set(
        (await allOf(giteaList(http, `teams/${id}/members`, giteaUser))).map(({ login }) => login),
      )
      for (const user of users) if (members.has(user.name)) user.groups.push(name)
      // Every member of an organisation reads its packages, even if the team has no right to packages.
      const writes = [permission, units_map?.['repo.packages']].some((level = '') => WRITING.includes(level))
      allow({ kind: 'group', name }, writes ? ALL : ['read'])
    }
  }
  return people
}

function userOf({
  id,
  login,
  email,
  source_id,
  is_admin,
  active,
  prohibit_login,
  restricted,
}: z.output<typeof giteaUser>): SourceUser {
  return {
    name: login,
    id,
    kind: source_id ? 'external' : 'person',
    email,
    admin: is_admin,
    disabled: active === false || prohibit_login,
    groups: restricted ? [] : [UNRESTRICTED.name],
  }
}
