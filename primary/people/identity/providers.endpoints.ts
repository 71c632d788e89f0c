/** Identity providers, for administrators. Secrets can be written but never read. */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  linkedIdentityList,
  providerList,
  providerShape,
  providerSyncShape,
  providerTestShape,
  settings,
} from '../../../protocol/rest/shapes/providers.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Federation } from './federation.js'
import type { IdentityProviders, ProviderRecord } from './providers.js'

const PATH = `${API}/identity-providers` as const
/** Method names of console sessions that no provider may use as its key. */
const RESERVED = new Set(['password', 'passkey'])
const key = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,31}$/, 'a key is 1 to 32 of a-z, 0-9 and "-"')
  .refine((text) => !RESERVED.has(text), 'this key is reserved')
const title = z.string().min(1).max(100)
const subject = z.string().min(1).max(512)

export function providerEndpoints(parts: { providers: IdentityProviders; federation: Federation }) {
  const { providers, federation } = parts
  return [...configuration(providers), ...syncing(providers), ...identities(providers, federation)]
}

function configuration(providers: IdentityProviders) {
  return [
    endpoint({
      name: 'providers.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists identity providers in the order in which passwords are checked with them',
      access: 'auditor',
      reply: providerList,
      handle: async () => ({ items: providers.list().map(shown) }),
    }),
    endpoint({
      name: 'providers.create',
      method: 'POST',
      path: PATH,
      summary: 'Adds an identity provider, after testing it',
      access: 'administrator',
      body: z.strictObject({
        key,
        kind: z.string().max(16),
        title: title.optional(),
        enabled: z.boolean().default(true),
        settings,
      }),
      reply: providerShape,
      status: 201,
      handle: async ({ body, response, note }) => {
        note.created = body.key
        response.headers.location = `${PATH}/${body.key}`
        return shown(await providers.create({ ...body, title: body.title ?? body.key }))
      },
    }),
    endpoint({
      name: 'providers.get',
      method: 'GET',
      path: `${PATH}/{key}`,
      summary: 'Returns one identity provider',
      access: 'auditor',
      reply: providerShape,
      handle: async ({ params }) => shown(providers.get(params.key)),
    }),
    endpoint({
      name: 'providers.update',
      method: 'PATCH',
      path: `${PATH}/{key}`,
      summary:
        'Changes an identity provider, after testing it. Settings are replaced as a whole, except omitted secrets',
      access: 'administrator',
      body: z.strictObject({
        title: title.optional(),
        enabled: z.boolean().optional(),
        settings: settings.optional(),
      }),
      reply: providerShape,
      handle: async ({ params, body }) => shown(await providers.update(params.key, body)),
    }),
    endpoint({
      name: 'providers.delete',
      method: 'DELETE',
      path: `${PATH}/{key}`,
      summary: 'Removes an identity provider. Its accounts stay, but lose the groups that it assigned',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => providers.remove(params.key, principal.name),
    }),
    endpoint({
      name: 'providers.test',
      method: 'POST',
      path: `${PATH}/{key}/test`,
      summary: 'Tests an identity provider. With a user name, looks the user up; with a password too, checks it',
      access: 'administrator',
      body: z.strictObject({
        username: z.string().min(1).max(256).optional(),
        password: z.string().min(1).max(1024).optional(),
      }),
      reply: providerTestShape,
      handle: async ({ params, body }) => {
        providers.get(params.key)
        try {
          const identity = await providers.test(params.key, body.username, body.password)
          if (!identity) return { works: true, reason: null, identity: null }
          const { subject: sub, name, email, groups = null } = identity
          return { works: true, reason: null, identity: { subject: sub, name, email, groups } }
        } catch (error) {
          if (!(error instanceof RegistryError)) throw error
          return { works: false, reason: error.message, identity: null }
        }
      },
    }),
  ]
}

function syncing(providers: IdentityProviders) {
  return [
    endpoint({
      name: 'providers.sync',
      method: 'POST',
      path: `${PATH}/{key}/sync`,
      summary: "Updates the provider's accounts: their groups, and accounts that no longer exist there",
      access: 'administrator',
      body: z.strictObject({
        force: z.boolean().default(false).meta({ description: 'Sync even if many accounts would be deactivated' }),
      }),
      reply: providerSyncShape,
      handle: async ({ params, body, note }) => {
        const synced = await providers.sync(params.key, body.force)
        note.deactivated = synced.deactivated.length
        return synced
      },
    }),
  ]
}

function identities(providers: IdentityProviders, federation: Federation) {
  return [
    endpoint({
      name: 'identities.list',
      method: 'GET',
      path: `${PATH}/{key}/identities`,
      summary: "Lists the provider's subjects with their accounts",
      access: 'auditor',
      reply: linkedIdentityList,
      handle: async ({ params }) => {
        providers.get(params.key)
        const linked = await federation.linked(params.key)
        return {
          items: linked.map(({ subject: sub, user, lastAt }) => ({ subject: sub, username: user, last_at: lastAt })),
        }
      },
    }),
    endpoint({
      name: 'identities.link',
      method: 'POST',
      path: `${PATH}/{key}/identities`,
      summary: 'Links a subject of the provider to an account',
      access: 'administrator',
      body: z.strictObject({ subject, username: z.string().min(1).max(63) }),
      reply: 'empty',
      handle: async ({ params, body, note }) => {
        providers.get(params.key)
        note.subject = body.subject
        note.linked = body.username
        await federation.link(params.key, body.subject, body.username)
      },
    }),
    endpoint({
      name: 'identities.unlink',
      method: 'DELETE',
      path: `${PATH}/{key}/identities/{subject*}`,
      summary: 'Unlinks a subject. The account stays, but loses the groups that the provider assigned',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => {
        if (!(await federation.unlink(params.key, params.subject, principal.name)))
          throw new RegistryError('missing', `${params.key} has no such subject here`)
      },
    }),
  ]
}

function shown({
  key: id,
  kind,
  title: name,
  enabled,
  settings: chosen,
}: ProviderRecord): z.input<typeof providerShape> {
  return { key: id, kind, title: name, enabled, settings: chosen }
}
