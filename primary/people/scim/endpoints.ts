/**
 * The endpoints below `/scim/v2` (RFC 7644). They translate requests into calls to the user and group stores, and results into
 * replies.
 */
import { z } from 'zod'
import { readJson, validate } from '../../../protocol/http/body.js'
import { empty, type Reply } from '../../../protocol/http/reply.js'
import { type HttpRequest, siteUrl } from '../../../protocol/http/request.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { type ApiEndpoint, type EndpointCall, endpoint } from '../../../protocol/rest/api/endpoint.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { IdentityProviders } from '../identity/providers.js'
import { resourceTypeList, schemaList, serviceProviderConfig, wholeList } from './discovery.js'
import { errorReply, SCIM_JSON } from './error.js'
import type { ScimValues } from './evaluate.js'
import type { ScimGroups } from './groups.js'
import { listJson, listQuery, listRequest, searchBody, selectionOf, selectionQuery } from './list.js'
import { SCIM } from './provider.js'
import { group, user } from './schema.js'
import { type ScimCall, tagOf, type VersionedResource } from './table.js'
import type { ScimUsers } from './users.js'

export interface ScimParts {
  users: ScimUsers
  groups: ScimGroups
  providers: Pick<IdentityProviders, 'list'>
  gate: Gate
}

const ROOT = '/scim/v2'
/** Large enough for a group with all its members, the largest body that clients send. */
const MAX_BODY_BYTES = 8 * 1024 * 1024
const body = z.record(z.string(), z.unknown())

type ScimRequest = Pick<
  EndpointCall<unknown, z.output<typeof selectionQuery>, unknown>,
  'principal' | 'request' | 'query' | 'note'
>

export function scimEndpoints(parts: ScimParts): ApiEndpoint[] {
  return [
    ...resources(parts, user, parts.users),
    ...resources(parts, group, parts.groups),
    ...patches(parts),
    ...discovery(),
    ...unsupported(),
  ]
}

/** The operations that users and groups have in common. */
type Store = Pick<ScimUsers, 'list' | 'get' | 'create' | 'replace' | 'remove'>

function resources(parts: ScimParts, resource: typeof user, store: Store): ApiEndpoint[] {
  const path = `${ROOT}${resource.endpoint}` as const
  const name = `scim_${resource.name.toLowerCase()}s`
  return [
    endpoint({
      name: `${name}.list`,
      method: 'GET',
      path,
      summary: `Lists ${resource.name}s that match a filter, in pages`,
      access: 'provisioner',
      query: listQuery,
      reply: 'raw',
      handle: async (ask) => {
        const request = listRequest(ask.query, resource)
        return scimReply(listJson(await store.list(callOf(ask, parts), request), request))
      },
    }),
    endpoint({
      name: `${name}.search`,
      method: 'POST',
      path: `${path}/.search`,
      summary: `Lists ${resource.name}s, with the filter in the body for cases where it is too long for a query`,
      access: 'provisioner',
      asks: true,
      query: selectionQuery,
      body: 'stream',
      reply: 'raw',
      handle: async (ask) => {
        const sent = validate(await bodyOf(ask.request), searchBody, 'body')
        const request = listRequest(sent, resource)
        const call = { ...callOf(ask, parts), selection: selectionOf(sent) }
        return scimReply(listJson(await store.list(call, request), request))
      },
    }),
    endpoint({
      name: `${name}.get`,
      method: 'GET',
      path: `${path}/{id}`,
      summary: `Returns one ${resource.name}`,
      access: 'provisioner',
      query: selectionQuery,
      reply: 'raw',
      handle: async (ask) => resourceReply(await store.get(callOf(ask, parts), ask.params.id)),
    }),
    endpoint({
      name: `${name}.create`,
      method: 'POST',
      path,
      summary: `Creates a ${resource.name}`,
      access: 'provisioner',
      query: selectionQuery,
      body: 'stream',
      reply: 'raw',
      handle: async (ask) => {
        const made = await store.create(callOf(ask, parts), await bodyOf(ask.request))
        ask.note.created = String(made.json.id)
        return resourceReply(made, 201, { location: `${baseOf(ask)}${resource.endpoint}/${made.json.id}` })
      },
    }),
    endpoint({
      name: `${name}.replace`,
      method: 'PUT',
      path: `${path}/{id}`,
      summary: `Replaces a ${resource.name}`,
      access: 'provisioner',
      query: selectionQuery,
      body: 'stream',
      reply: 'raw',
      handle: async (ask) =>
        resourceReply(await store.replace(callOf(ask, parts), ask.params.id, await bodyOf(ask.request))),
    }),
    endpoint({
      name: `${name}.delete`,
      method: 'DELETE',
      path: `${path}/{id}`,
      summary:
        resource.name === 'User'
          ? 'Removes a User from SCIM and ends their sessions and tokens. The account stays, but is disabled'
          : 'Removes a Group. Its members keep their accounts',
      access: 'provisioner',
      query: selectionQuery,
      reply: 'raw',
      handle: async (ask) => {
        await store.remove(callOf(ask, parts), ask.params.id)
        return empty()
      },
    }),
  ]
}

/** Patching a group returns no body, as Entra ID recommends, because a group may have thousands of members. */
function patches(parts: ScimParts): ApiEndpoint[] {
  return [
    endpoint({
      name: 'scim_users.patch',
      method: 'PATCH',
      path: `${ROOT}/Users/{id}`,
      summary: 'Changes parts of a User',
      access: 'provisioner',
      query: selectionQuery,
      body: 'stream',
      reply: 'raw',
      handle: async (ask) =>
        resourceReply(await parts.users.patch(callOf(ask, parts), ask.params.id, await bodyOf(ask.request))),
    }),
    endpoint({
      name: 'scim_groups.patch',
      method: 'PATCH',
      path: `${ROOT}/Groups/{id}`,
      summary: 'Changes parts of a Group, including its members',
      access: 'provisioner',
      query: selectionQuery,
      body: 'stream',
      reply: 'raw',
      handle: async (ask) => {
        const version = await parts.groups.patch(callOf(ask, parts), ask.params.id, await bodyOf(ask.request))
        return empty(204, { etag: tagOf(version) })
      },
    }),
  ]
}

function discovery(): ApiEndpoint[] {
  const listed = (name: string, items: (base: string) => ScimValues[]) => [
    endpoint({
      name: `scim.${name}`,
      method: 'GET',
      path: `${ROOT}/${name}`,
      summary: `Lists all ${name}`,
      access: 'provisioner',
      reply: 'raw',
      handle: async (ask) => scimReply(wholeList(items(baseOf(ask)))),
    }),
    endpoint({
      name: `scim.${name}.one`,
      method: 'GET',
      path: `${ROOT}/${name}/{id}`,
      summary: `Returns one of the ${name}`,
      access: 'provisioner',
      reply: 'raw',
      handle: async (ask) => {
        const found = items(baseOf(ask)).find(({ id }) => id === ask.params.id)
        if (!found) throw new RegistryError('missing', `There is no ${ask.params.id.slice(0, 100)} among ${name}`)
        return scimReply(found)
      },
    }),
  ]
  return [
    endpoint({
      name: 'scim.ServiceProviderConfig',
      method: 'GET',
      path: `${ROOT}/ServiceProviderConfig`,
      summary: 'Describes the supported features of SCIM',
      access: 'provisioner',
      reply: 'raw',
      handle: async (ask) => scimReply(serviceProviderConfig(baseOf(ask))),
    }),
    ...listed('ResourceTypes', resourceTypeList),
    ...listed('Schemas', schemaList),
  ]
}

/**
 * Unsupported features are answered with 501 (RFC 7644, sections 3.7 and 3.11), as is a search over users and groups together.
 */
function unsupported(): ApiEndpoint[] {
  const not = (name: string, method: 'GET' | 'POST') =>
    endpoint({
      name: `scim.${name}`,
      method,
      path: `${ROOT}/${name}`,
      summary: 'Not supported',
      access: 'provisioner',
      body: 'stream',
      reply: 'raw',
      handle: async () => errorReply(501, `${name} is not offered here`),
    })
  return [not('Bulk', 'POST'), not('Me', 'GET'), not('.search', 'POST')]
}

function callOf(ask: ScimRequest, parts: ScimParts): ScimCall {
  const ifMatch = ask.request.headers.get('if-match')
  return { provider: providerOf(ask, parts), base: baseOf(ask), selection: selectionOf(ask.query), ifMatch }
}

/** Administrators belong to no provider. If there are several SCIM providers, they name one in the query. */
function providerOf({ principal, query, note }: ScimRequest, { gate, providers }: ScimParts): string {
  const own = gate.provisionsFor(principal)
  const configured = providers.list().filter(({ kind, enabled }) => kind === SCIM && enabled)
  const wanted = own ?? query.provider
  const chosen = configured.filter(({ key }) => wanted === undefined || key === wanted)
  const [provider] = chosen
  if (!provider || chosen.length > 1)
    throw own === undefined
      ? new RegistryError('invalid', 'Choose one of the SCIM providers with provider=KEY', {
          code: 'invalidValue',
        })
      : new RegistryError('forbidden', `The identity provider ${own} is switched off`)
  note.provider = provider.key
  return provider.key
}

async function bodyOf(request: HttpRequest): Promise<ScimValues> {
  return readJson(request, body, MAX_BODY_BYTES)
}

function baseOf({ request }: Pick<ScimRequest, 'request'>): string {
  return siteUrl(request) + ROOT
}

function resourceReply(
  { json, version }: VersionedResource,
  status = 200,
  headers: Record<string, string> = {},
): Reply {
  return scimReply(json, status, { etag: tagOf(version), ...headers })
}

function scimReply(value: ScimValues, status = 200, headers: Record<string, string> = {}): Reply {
  return {
    status,
    headers: { 'content-type': SCIM_JSON, 'cache-control': 'no-store', ...headers },
    body: JSON.stringify(value),
  }
}
