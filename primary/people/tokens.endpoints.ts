/** API tokens: the user's own, those of service accounts (for project administrators), and those of identity providers. */
import { z } from 'zod'
import type { ProjectRecord, TokenRecord } from '../../protocol/contract/records/people.js'
import { PROVISIONING } from '../../protocol/registry/access/scope.js'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { API } from '../../protocol/rest/api/reads.js'
import { newTokenShape } from '../../protocol/rest/shapes/new-token.js'
import { pageFrom, pageQuery } from '../../protocol/rest/shapes/page.js'
import { tokenJson, tokenList } from '../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PrimaryAccounts, ServiceAccountTokens } from './accounts/accounts.js'
import { MAX_OVERLAP_MINUTES, MAX_TOKEN_DAYS, type Rotation, type TokenDraft } from './accounts/tokens.js'
import type { Federation } from './identity/federation.js'
import type { IdentityProviders } from './identity/providers.js'
import { SCIM } from './scim/provider.js'

const expiresInDays = z
  .number()
  .int()
  .min(1)
  .max(MAX_TOKEN_DAYS)
  .nullable()
  .optional()
  .meta({ description: 'Default: the system setting (90 days). null: does not expire, if the system allows that' })

const draft = z.strictObject({
  name: z.string().min(1).max(100),
  scopes: z.array(z.string().max(300)).min(1).max(50).default(['*']).meta({
    description:
      '"*", or read, write, delete, admin or audit, each optionally with ":pattern" for repository keys and "/path" for a path prefix, in which "*" matches any characters',
  }),
  expires_in_days: expiresInDays,
})

const rotation = z.strictObject({
  overlap_minutes: z
    .number()
    .int()
    .min(0)
    .max(MAX_OVERLAP_MINUTES)
    .default(1440)
    .meta({ description: 'How long the old value remains valid' }),
  expires_in_days: expiresInDays.meta({ description: 'Default: the lifetime of the old token' }),
})
const OF_PROVIDER = `${API}/identity-providers/{key}/tokens` as const
const OF_SERVICE_ACCOUNT = `${API}/projects/{key}/service-accounts/{name}/tokens` as const

export function tokenEndpoints(parts: {
  accounts: PrimaryAccounts
  federation: Pick<Federation, 'providerAccount'>
  providers: Pick<IdentityProviders, 'get'>
}) {
  const { accounts, federation, providers } = parts
  return [
    ...ownTokens(accounts),
    ...tokensOfUsers(accounts),
    ...serviceTokens(accounts),
    ...providerTokens(accounts, federation, providers),
  ]
}

function ownTokens(accounts: PrimaryAccounts) {
  return [
    endpoint({
      name: 'tokens.create',
      method: 'POST',
      path: `${API}/auth/tokens`,
      summary: 'Creates an API token. Its value is shown only once',
      access: 'authenticated',
      body: draft,
      reply: newTokenShape,
      status: 201,
      handle: async ({ body, principal, note }) =>
        newTokenJson(await accounts.createToken(principal, draftOf(body)), note),
    }),
    endpoint({
      name: 'tokens.list',
      method: 'GET',
      path: `${API}/auth/tokens`,
      summary: 'Lists your API tokens, without their values',
      access: 'authenticated',
      query: pageQuery,
      reply: tokenList,
      handle: async ({ principal, query }) => listed(accounts, accounts.tokens(principal), query),
    }),
    endpoint({
      name: 'tokens.rotate',
      method: 'POST',
      path: `${API}/auth/tokens/{id}/rotate`,
      summary: 'Replaces one of your tokens. The old one stays valid for a while; the new value is shown only once',
      access: 'authenticated',
      body: rotation,
      reply: newTokenShape,
      status: 201,
      handle: async ({ params, body, principal, note }) =>
        rotatedJson(accounts, params.id, await accounts.rotateToken(principal, params.id, rotationOf(body)), note),
    }),
    endpoint({
      name: 'tokens.revoke',
      method: 'DELETE',
      path: `${API}/auth/tokens/{id}`,
      summary: 'Revokes one of your tokens; administrators can revoke any',
      access: 'authenticated',
      reply: 'empty',
      handle: async ({ principal, params }) => requireToken(await accounts.revokeToken(principal, params.id)),
    }),
  ]
}

/** Lets auditors list the tokens of any user, so that administrators can revoke them. */
function tokensOfUsers(accounts: PrimaryAccounts) {
  return [
    endpoint({
      name: 'user_tokens.list',
      method: 'GET',
      path: `${API}/users/{username}/tokens`,
      summary: 'Lists the API tokens of a user, without their values',
      access: 'auditor',
      query: pageQuery,
      reply: tokenList,
      handle: async ({ params, query }) => {
        const owner = accounts.directory.user(params.username)
        if (!owner) throw new RegistryError('missing', `There is no user ${params.username}`)
        return listed(accounts, accounts.tokensFor(owner).list(), query)
      },
    }),
  ]
}

function serviceTokens(accounts: PrimaryAccounts) {
  const of = (project: ProjectRecord, name: string): ServiceAccountTokens =>
    accounts.tokensFor(accounts.projects.serviceAccount(project, name))
  return [
    endpoint({
      name: 'service_tokens.create',
      method: 'POST',
      path: OF_SERVICE_ACCOUNT,
      summary: 'Creates an API token for a service account. Its value is shown only once',
      access: { project: 'manage' },
      body: draft,
      reply: newTokenShape,
      status: 201,
      handle: async ({ project, params, body, principal, note }) =>
        newTokenJson(await of(project, params.name).create(principal, draftOf(body)), note),
    }),
    endpoint({
      name: 'service_tokens.list',
      method: 'GET',
      path: OF_SERVICE_ACCOUNT,
      summary: 'Lists the API tokens of a service account, without their values',
      access: { project: 'manage' },
      query: pageQuery,
      reply: tokenList,
      handle: async ({ project, params, query }) => listed(accounts, of(project, params.name).list(), query),
    }),
    endpoint({
      name: 'service_tokens.rotate',
      method: 'POST',
      path: `${OF_SERVICE_ACCOUNT}/{id}/rotate`,
      summary: 'Replaces a token of a service account. The old one stays valid for a while',
      access: { project: 'manage' },
      body: rotation,
      reply: newTokenShape,
      status: 201,
      handle: async ({ project, params, body, principal, note }) => {
        const made = await of(project, params.name).rotate(principal, params.id, rotationOf(body))
        return rotatedJson(accounts, params.id, made, note)
      },
    }),
    endpoint({
      name: 'service_tokens.revoke',
      method: 'DELETE',
      path: `${OF_SERVICE_ACCOUNT}/{id}`,
      summary: 'Revokes a token of a service account',
      access: { project: 'manage' },
      reply: 'empty',
      handle: async ({ project, params, principal }) =>
        requireToken(await of(project, params.name).revoke(principal, params.id)),
    }),
  ]
}

function providerTokens(
  accounts: PrimaryAccounts,
  federation: Pick<Federation, 'providerAccount'>,
  providers: Pick<IdentityProviders, 'get'>,
) {
  const of = async (key: string, by: string): Promise<ServiceAccountTokens> => {
    if (providers.get(key).kind !== SCIM)
      throw new RegistryError('invalid', `${key} is not a SCIM provider; only SCIM providers have tokens`)
    return accounts.tokensFor(await federation.providerAccount(key, by))
  }
  return [
    endpoint({
      name: 'provider_tokens.create',
      method: 'POST',
      path: OF_PROVIDER,
      summary:
        'Creates a token that lets a SCIM provider provision users, and nothing else. Its value is shown only once',
      access: 'administrator',
      body: draft.omit({ scopes: true }),
      reply: newTokenShape,
      status: 201,
      handle: async ({ params, body, principal, note }) => {
        const keeping = await of(params.key, principal.name)
        return newTokenJson(await keeping.create(principal, draftOf({ ...body, scopes: [PROVISIONING] })), note)
      },
    }),
    endpoint({
      name: 'provider_tokens.list',
      method: 'GET',
      path: OF_PROVIDER,
      summary: 'Lists the tokens of a SCIM provider, without their values',
      access: 'administrator',
      query: pageQuery,
      reply: tokenList,
      handle: async ({ params, principal, query }) =>
        listed(accounts, (await of(params.key, principal.name)).list(), query),
    }),
    endpoint({
      name: 'provider_tokens.rotate',
      method: 'POST',
      path: `${OF_PROVIDER}/{id}/rotate`,
      summary: 'Replaces a token of a SCIM provider. The old one stays valid for a while',
      access: 'administrator',
      body: rotation,
      reply: newTokenShape,
      status: 201,
      handle: async ({ params, body, principal, note }) => {
        const keeping = await of(params.key, principal.name)
        return rotatedJson(accounts, params.id, await keeping.rotate(principal, params.id, rotationOf(body)), note)
      },
    }),
    endpoint({
      name: 'provider_tokens.revoke',
      method: 'DELETE',
      path: `${OF_PROVIDER}/{id}`,
      summary: 'Revokes a token of a SCIM provider',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) =>
        requireToken(await (await of(params.key, principal.name)).revoke(principal, params.id)),
    }),
  ]
}

function draftOf({ name, scopes, expires_in_days }: z.output<typeof draft>): TokenDraft {
  return { name, scopes, expiresInDays: expires_in_days }
}

function rotationOf({ overlap_minutes, expires_in_days }: z.output<typeof rotation>): Rotation {
  return { overlapMinutes: overlap_minutes, expiresInDays: expires_in_days }
}

type NewToken = { value: string; token: TokenRecord }
type Note = Record<string, string | number | boolean | null>

function newTokenJson({ value, token }: NewToken, note: Note): z.input<typeof newTokenShape> {
  note.token = token.id
  return { ...tokenJson(token), value }
}

function rotatedJson({ directory }: PrimaryAccounts, id: string, made: NewToken, note: Note) {
  return { ...newTokenJson(made, note), old_value_valid_until: directory.token(id)?.expiresAt ?? null }
}

async function listed(
  accounts: PrimaryAccounts,
  tokens: TokenRecord[],
  query: { limit: number; after?: string | undefined },
) {
  const sorted = tokens.sort((a, b) => (a.id < b.id ? -1 : 1))
  const { items, next } = pageFrom(sorted, (token) => token.id, query)
  const uses = await accounts.lastUses.of(items.map(({ id }) => id))
  return { items: items.map((token) => tokenJson(token, uses.get(token.id))), next }
}

function requireToken(found: boolean): void {
  if (!found) throw new RegistryError('missing', 'You have no such token')
}
