/** Assembles SCIM from its stores and endpoints, and returns all errors below `/scim/` in the SCIM format. */
import type pg from 'pg'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Reply } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { statusOf } from '../../../protocol/http/status.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { type AuditEntry, serveApi } from '../../../protocol/rest/api/serve.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Directory } from '../accounts/directory.js'
import { groupsOf } from '../identity/admission.js'
import type { Federation } from '../identity/federation.js'
import type { IdentityProviders } from '../identity/providers.js'
import { scimEndpoints } from './endpoints.js'
import { errorReply, errorReplyFor, taken } from './error.js'
import { ScimGroups } from './groups.js'
import { SCIM } from './provider.js'
import type { ProvisionedAccounts } from './provisioned-accounts.js'
import { ScimUsers } from './users.js'

export interface ScimOptions {
  pool: pg.Pool
  metadata: Metadata
  gate: Gate
  directory: Directory
  federation: Federation
  providers: IdentityProviders
  provisionedAccounts: ProvisionedAccounts
  audit: (entry: AuditEntry) => Promise<void>
  authenticate: (request: HttpRequest) => Principal | Promise<Principal>
  /** Called for errors that the request did not cause. */
  onError: (error: unknown, request: HttpRequest) => void
  nowMs: () => number
}

const PREFIX = '/scim/'

/** Returns undefined for paths outside `/scim/`. */
export type ScimHandler = (request: HttpRequest) => Promise<Reply> | undefined

export function openScim(options: ScimOptions): ScimHandler {
  const { pool, federation, nowMs, provisionedAccounts, authenticate, onError, directory } = options
  const parts = { pool, federation, nowMs, turn: directory.turn }
  const users = new ScimUsers(parts, provisionedAccounts)
  const groups = new ScimGroups({ ...parts, refuseForeignGroup: groupGuard(options) })
  const api = serveApi(scimEndpoints({ ...options, users, groups }), options)
  const answer = async (request: HttpRequest): Promise<Reply> => {
    try {
      const reply = await api(request, await authenticate(request))
      if (!reply) throw new RegistryError('missing', 'There is nothing at this address')
      // The general API replied without the SCIM format.
      return reply.status === 405 ? errorReply(405, `${request.method} is not offered here`, reply) : reply
    } catch (error) {
      if (statusOf(error) >= 500 && !request.signal.aborted) onError(error, request)
      return errorReplyFor(error, request.id)
    }
  }
  return (request) => (request.path.startsWith(PREFIX) ? answer(request) : undefined)
}

/**
 * A provider may fill a group unless an administrator created it here, or another provider has a group of the same name. With
 * a `group_map`, an administrator has chosen each group.
 */
function groupGuard({ directory, providers }: Pick<ScimOptions, 'directory' | 'providers'>) {
  return async (provider: string, displayName: string, client: pg.PoolClient): Promise<void> => {
    const own = providers.admission(provider)
    if (own.group_map) return
    const [name = displayName] = groupsOf({ groups: [displayName] }, own) ?? []
    if (directory.group(name))
      throw taken(`Administrators have created a group ${name} here; use group_prefix or group_map to separate them`)
    for (const { key, kind } of providers.list()) {
      const { group_map, group_prefix } = providers.admission(key)
      if (kind !== SCIM || key === provider || group_map || !name.startsWith(group_prefix)) continue
      const { rowCount } = await client.query('select from scim_group where provider = $1 and display_name = $2', [
        key,
        name.slice(group_prefix.length),
      ])
      if (rowCount !== 0)
        throw taken(`The identity provider ${key} has a group ${name}; use group_prefix to separate them`)
    }
  }
}
