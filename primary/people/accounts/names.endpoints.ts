/** Names that exist, for forms and shells that complete them. */

import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { repositoriesAndCaches } from '../../../protocol/registry/access/cache-rights.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { accessRefused } from '../../../protocol/registry/access/refusal.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { nameKinds, nameList } from '../../../protocol/rest/shapes/names.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Groups } from './groups.js'
import type { Roles } from './roles.js'

export interface NameParts {
  metadata: Metadata
  gate: Gate
  accounts: { groups: Pick<Groups, 'list'>; roles: Pick<Roles, 'list'> }
}

type Kind = z.output<typeof nameKinds>
interface Name {
  name: string
  title: string
}

const SHOWN = 20

export function nameEndpoint({ metadata, gate, accounts }: NameParts) {
  const named: Record<Kind, (reader: Principal) => Name[]> = {
    user: () => metadata.accessAll('user').map(({ name, email }) => ({ name, title: email ?? '' })),
    group: () => accounts.groups.list().map(({ name, description }) => ({ name, title: description })),
    role: () => accounts.roles.list().map(({ name, description }) => ({ name, title: description })),
    repository: (reader) =>
      repositoriesAndCaches(metadata)
        .filter((record) => gate.sees(reader, record))
        .map(({ key, description }) => ({ name: key, title: metadata.repository(key) ? description : 'build cache' })),
    project: (reader) =>
      metadata
        .accessAll('project')
        .filter((project) => gate.seesProject(reader, project))
        .map(({ key, name }) => ({ name: key, title: name === key ? '' : name })),
  }
  /** People are known to those who give rights: auditors, and administrators of a project or repository. */
  const knowsPeople = (reader: Principal) =>
    gate.mayAudit(reader) ||
    metadata.accessAll('project').some((project) => gate.manages(reader, project)) ||
    repositoriesAndCaches(metadata).some((record) => gate.decide(reader, 'admin', record).allowed)
  return endpoint({
    name: 'names.list',
    method: 'GET',
    path: `${API}/names`,
    summary: 'Finds names that exist by a part of them. Users and groups are shown to those who can give rights',
    access: 'authenticated',
    query: z.strictObject({ kind: nameKinds, part: z.string().max(200).default('') }),
    reply: nameList,
    handle: async ({ query: { kind, part }, principal }) => {
      if ((kind === 'user' || kind === 'group') && !knowsPeople(principal))
        throw accessRefused(gate, principal, 'Names of people are shown to those who can give rights')
      const typed = part.toLowerCase()
      const rank = ({ name }: Name) => (name === part ? 0 : name.toLowerCase().startsWith(typed) ? 1 : 2)
      const found = named[kind](principal).filter(({ name, title }) => `${name} ${title}`.toLowerCase().includes(typed))
      return { items: found.toSorted((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1)).slice(0, SHOWN) }
    },
  })
}
