/** Grants in configuration files. A grant is named by its effect, its subject, its repository and its path. Denies for single tokens are left out. */
import { grantSource } from '../../../protocol/registry/access/rule.js'
import type { ConfigurationSection } from '../../../protocol/rest/resources/section.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export function grantSection(metadata: Metadata): ConfigurationSection {
  return {
    name: 'grants',
    noun: 'grant',
    key: ['repository'],
    describe: ({ effect, user, group, repository, path }) => {
      const subject = user === undefined ? `group ${group ?? ''}` : `user ${user}`
      return `${effect === 'deny' ? 'that denies' : 'to'} ${subject} on ${repository}${path ? `/${path}` : ''}`
    },
    read: () =>
      metadata
        .accessAll('grant')
        .filter(({ subject }) => subject.kind !== 'token')
        .map((grant) => {
          const { id, subject, repository, role, effect = 'allow' } = grant
          const { path, exact = false, except = [], actions } = grantSource(grant, metadata)
          const rights = role === undefined ? { actions: actions.toSorted() } : { role }
          return {
            id,
            [subject.kind]: subject.name,
            repository,
            effect,
            ...(path && { path, is_exact: exact }),
            except,
            ...rights,
          }
        }),
    create: 'grants.create',
    update: 'grants.update',
    remove: 'grants.delete',
    omitted: ['token', 'pattern'],
    // An entry without `except` leaves the exceptions of an allow alone, and removes those of a deny. Neither gives anybody more rights.
    normalize: (grant) => ({
      ...grant,
      ...(Array.isArray(grant.actions) && { actions: grant.actions.toSorted() }),
      ...(grant.effect === 'deny' && { except: grant.except ?? [] }),
    }),
    exported: ({ except, ...grant }) => (Array.isArray(except) && except.length > 0 ? { ...grant, except } : grant),
    defaults: ({ effect }) => ({ is_exact: effect !== 'deny' }),
    mentions: ({ group, repository }) => [
      ['groups', group],
      ['repositories', repository],
    ],
    givesAccess: ({ effect }) => effect !== 'deny',
    restricts: ({ effect, user, group, repository }) =>
      effect === 'deny' ? Object.entries({ repositories: repository, groups: group, users: user }) : undefined,
    // A deny for all repositories concerns its user or group, and no repository in particular.
    protects: ({ effect, repository }) =>
      effect === 'deny' && repository !== '*' ? [['repositories', repository]] : undefined,
    page: '/admin/grants',
  }
}
