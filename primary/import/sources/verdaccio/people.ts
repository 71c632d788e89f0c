/** The users of Verdaccio, and the groups that its rules name. */
import type { RightHolder, SourcePeople, SourceUser } from '../../people/people.js'
import type { SourceRepository } from '../../source.js'
import { sentences } from '../product/api.js'
import type { VerdaccioConfiguration } from './configuration.js'
import { rightsOfRules, withOtherSpellings } from './rights.js'

const EVERYBODY = ['$all', '@all', '$anonymous', '@anonymous']
const LOGGED_IN = ['$authenticated', '@authenticated', 'all']

export function verdaccioPeople(
  { rules, plugins, missing }: VerdaccioConfiguration,
  repositories: readonly SourceRepository[],
  names: readonly string[],
  htpasswd: string,
): SourcePeople {
  const users = htpasswd.split(/\r?\n/).flatMap((line): SourceUser[] => {
    const [name = '', passwordHash] = line.split(':').map((part) => part.trim())
    return passwordHash === undefined || name.startsWith('#')
      ? []
      : [{ name, kind: 'person', groups: [], passwordHash }]
  })
  const named = new Set(rules.flatMap(({ access, publish, unpublish }) => [...access, ...publish, ...unpublish]))
  const holderOf = (word: string): RightHolder => {
    if (EVERYBODY.includes(word)) return { kind: 'everybody' }
    if (LOGGED_IN.includes(word)) return { kind: 'users' }
    return { kind: plugins.length === 0 || users.some(({ name }) => name === word) ? 'user' : 'group', name: word }
  }
  const notes = [
    'Verdaccio keeps no list of its tokens. They go on reading open packages. For more, clients log in again, unless "cairn import secrets" is given the values.',
  ]
  const losses = new Set(
    sentences(
      ...missing.map(
        (file) =>
          `The folder has no file ${file}, so the users or rights in that file are left out. Copy it into the folder.`,
      ),
      plugins.length > 0 &&
        `People who log in through ${plugins.join(', ')} need an identity provider here. Only rights of their groups are prepared.`,
    ),
  )
  const rights = rightsOfRules(withOtherSpellings(rules, names), repositories, holderOf, losses)
  const groups = [...named]
    .filter((word) => holderOf(word).kind === 'group')
    .map((name) => ({ name, isExternal: true }))
  return {
    users: [...new Map(users.map((user) => [user.name, user])).values()],
    groups,
    rights,
    losses: [...losses],
    notes,
    unread: { users: missing.includes('htpasswd'), rights: missing.includes('config.yaml') },
  }
}
