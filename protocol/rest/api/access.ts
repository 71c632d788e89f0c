/**
 * Explains who may do something, and what a user may do, with all sources for and against it. It uses the same sources and rules as every
 * decision, so the explanation is always consistent with them.
 */

import { z } from 'zod'
import type { Action } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { repositoriesAndCaches } from '../../registry/access/cache-rights.js'
import type { Gate } from '../../registry/access/gate.js'
import { ACTIONS } from '../../registry/access/roles.js'
import {
  type AccessRule,
  applyRule,
  coversAction,
  isAllowedOnSome,
  isEverybody,
  type RuleSource,
  ruleFor,
  sentenceOf,
  sourcesOf,
} from '../../registry/access/rule.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { type sourceShape, whatList, type whatShape, whoList, type whoShape } from '../shapes/access.js'
import { describedPage, pageQuery } from '../shapes/page.js'
import { actions } from '../shapes/records.js'
import { endpoint } from './endpoint.js'

const path = z.string().max(4096).optional().meta({ description: 'Left out: the repository as a whole' })

export function accessEndpoints(metadata: Metadata, gate: Gate) {
  return [
    endpoint({
      name: 'access.who',
      method: 'GET',
      path: '/api/v1/repositories/{key}/access',
      summary: 'Lists who may do something in a repository, and why. The user anonymous stands for everybody',
      access: { repository: 'audit', mayBeCache: true },
      query: pageQuery.extend({ action: actions.default('read'), path }),
      reply: whoList,
      handle: async ({ repository, query }) =>
        describedPage(
          everybody(metadata, gate),
          ({ name }) => name,
          query,
          (principal) => whoMay(gate, principal, repository, query.action, query.path),
        ),
    }),
    endpoint({
      name: 'access.what',
      method: 'GET',
      path: '/api/v1/users/{username}/access',
      summary: 'What a user may do, and why: in each repository where something is said about it',
      access: 'authenticated',
      query: pageQuery.extend({ repository: z.string().max(64).optional(), path }),
      reply: whatList,
      handle: async ({ params, principal, query }) => {
        const asked = asking(metadata, gate, principal, params.username)
        const all = repositoriesAndCaches(metadata).filter(({ key }) => (query.repository ?? key) === key)
        const { items, next } = describedPage(
          asked.user?.disabled ? [] : all,
          ({ key }) => key,
          query,
          (record) =>
            saidOf(gate, asked, record).length > 0 && gate.sees(principal, record)
              ? whatIn(gate, asked, record, query.path)
              : undefined,
        )
        return { items, next, is_admin: asked.user?.admin ?? false, is_disabled: asked.user?.disabled ?? false }
      },
    }),
  ]
}

/** All users who can log in, and anonymous, by name. */
function everybody(metadata: Metadata, gate: Gate): Principal[] {
  const users = metadata.accessAll('user').filter(({ disabled }) => !disabled)
  const principals = [gate.anonymous, ...users.map((user) => ({ name: user.name, user, token: undefined }))]
  return principals.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** undefined: the principal is not allowed on any path. */
function whoMay(
  gate: Gate,
  principal: Principal,
  repository: RepositoryRecord,
  action: Action,
  asked: string | undefined,
): z.input<typeof whoShape> | undefined {
  const rule = ruleFor(principal, action, repository, gate.context)
  const allowed = isAllowed(rule, asked)
  if (allowed === false) return undefined
  const reason = allowed ? applyRule(rule, asked).reason : 'Allowed on some paths only.'
  const sources = saidOf(gate, principal, repository).filter((source) => coversAction(source, action))
  return { username: principal.name, partly: !allowed, reason, sources: sources.map(sourceJson) }
}

function whatIn(
  gate: Gate,
  principal: Principal,
  record: RepositoryRecord,
  asked: string | undefined,
): z.input<typeof whatShape> {
  const rules = ACTIONS.map((action) => ({ action, rule: ruleFor(principal, action, record, gate.context) }))
  const allowed = rules.filter(({ rule }) => isAllowed(rule, asked)).map(({ action }) => action)
  const elsewhere = rules.filter(({ action, rule }) => !allowed.includes(action) && isAllowed(rule) !== false)
  return {
    repository: record.key,
    ...(gate.context.metadata.access('buildCache', record.key) && { is_cache: true }),
    actions: allowed,
    partly: elsewhere.map(({ action }) => action),
    sources: saidOf(gate, principal, record).map(sourceJson),
  }
}

/** undefined: on some paths of the repository, or of the folder that was asked about. */
function isAllowed(rule: AccessRule, asked = ''): boolean | undefined {
  const isFolder = asked === '' || asked.endsWith('/')
  return isFolder ? isAllowedOnSome(rule, asked.replace(/^\//, '')) : applyRule(rule, asked).allowed
}

/**
 * The principal that a question is about. For the current user, this is the principal itself, so that a token with narrow scopes sees its
 * own rights.
 */
function asking(metadata: Metadata, gate: Gate, principal: Principal, username: string): Principal {
  if (principal.user?.name === username) return principal
  const audits = gate.mayAudit(principal)
  if (audits && username === gate.anonymous.name) return gate.anonymous
  const user = audits ? metadata.access('user', username) : undefined
  if (!user) throw new RegistryError('missing', `There is no user ${username} that you may see`)
  return { name: user.name, user, token: undefined }
}

function saidOf(gate: Gate, principal: Principal, repository: RepositoryRecord): RuleSource[] {
  const sources = sourcesOf(principal, repository, gate.context)
  const { user } = principal
  return user?.admin
    ? [
        {
          by: 'administrator',
          effect: 'allow',
          actions: ACTIONS,
          path: '',
          subject: { kind: 'user', name: user.name },
        },
        ...sources,
      ]
    : sources
}

function sourceJson(source: RuleSource): z.input<typeof sourceShape> {
  const { effect, actions: named, path: below, subject } = source
  return {
    effect,
    actions: [...named],
    path: below,
    is_exact: source.exact ?? false,
    except: [...(source.except ?? [])],
    holder: source.by === 'administrator' ? 'administrator' : isEverybody(subject) ? 'everybody' : subject.kind,
    grant: (source.by === 'grant' && source.id) || null,
    project: (source.by === 'project' && source.id) || null,
    role: source.role ?? null,
    group: subject.kind === 'group' ? subject.name : null,
    reason: sentenceOf(source),
  }
}
