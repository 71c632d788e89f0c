/** People's machines: what a machine's login does for itself, and the lists from which machines are revoked. */
import { z } from 'zod'
import type { TokenRecord } from '../../../protocol/contract/records/people.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { refuseRestricted } from '../../../protocol/registry/access/ownership.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import {
  loginTermShape,
  machineLoginShape,
  type PersonalMachine,
  personalMachineList,
  publishableList,
} from '../../../protocol/rest/shapes/machines.js'
import { tokenJson } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { PrimaryAccounts } from '../accounts/accounts.js'
import { MAX_TOKEN_DAYS } from '../accounts/tokens.js'
import { MAX_NAME_CHARACTERS, type MachineDraft, type Machines } from './machines.js'
import type { PublishRights } from './publishing.js'

interface MachineEndpointParts {
  accounts: Pick<PrimaryAccounts, 'directory' | 'lastUses'>
  gate: Gate
  machines: Machines
  publishing: PublishRights
}

/** People decide by these words whom they let in, so invisible and direction-changing characters are refused. */
const words = z
  .string()
  .max(MAX_NAME_CHARACTERS)
  .regex(/^\P{C}*$/u, 'must be printable')

export const machineDraft = z.strictObject({
  name: words.min(1),
  system: words.default(''),
  id: z.uuid().optional().meta({ description: 'The id from an earlier log-in of this machine, which is replaced' }),
  expires_in_days: z
    .number()
    .int()
    .min(1)
    .max(MAX_TOKEN_DAYS)
    .optional()
    .meta({ description: 'A fixed lifetime. Default: 90 days, which renewals extend' }),
})

export const repositoryKeys = z.array(z.string().max(63)).max(1000).default([])

export function machineEndpoints(parts: MachineEndpointParts) {
  return [...loginEndpoints(parts), ...listEndpoints(parts)]
}

function loginEndpoints({ accounts, gate, machines, publishing }: MachineEndpointParts) {
  return [
    endpoint({
      name: 'machines.create',
      method: 'POST',
      path: `${API}/auth/machines`,
      summary: 'Creates the log-in of a machine. If it is called with an API token, that token becomes the log-in',
      access: 'authenticated',
      body: machineDraft,
      reply: machineLoginShape,
      status: 201,
      handle: async ({ body, principal, note }) => {
        note.machine = body.name
        const made =
          principal.token && principal.token.use !== 'session'
            ? { token: await machines.adopt(principal, draftOf(body)) }
            : await machines.logIn(principal, draftOf(body), { scopes: ['*'], role: 'login', overlaps: true })
        note.token = made.token.id
        return loginJson({ ...made, publishes: [] }, machines)
      },
    }),
    endpoint({
      name: 'machines.set_tokens',
      method: 'PUT',
      path: `${API}/auth/machine/tokens`,
      summary:
        "Sets the tokens of a machine's package clients, and revokes their others. Only its log-in may call this",
      access: 'authenticated',
      body: z.strictObject({
        items: z
          .array(
            z.strictObject({
              id: z.string().max(64).optional().meta({ description: 'A token that stays if it has these rights' }),
              publishes: repositoryKeys.meta({ description: 'Without any, the token can only read' }),
            }),
          )
          .max(64),
      }),
      reply: z.object({
        items: z.array(
          z.object({ id: z.string(), value: z.string().optional().meta({ description: 'Only a new token has one' }) }),
        ),
      }),
      handle: async ({ body, principal, note }) => {
        note.machine = principal.token?.machine?.name ?? null
        note.publishes = body.items
          .flatMap(({ publishes }) => publishes)
          .join(', ')
          .slice(0, 500)
        const given = await machines.setTokens(principal, body.items)
        return { items: given.map(({ token, value }) => ({ id: token.id, value })) }
      },
    }),
    endpoint({
      name: 'machines.renew',
      method: 'POST',
      path: `${API}/auth/machine/renew`,
      summary: "Extends the life of a machine's tokens, whose values stay. Only its log-in may call this",
      access: 'authenticated',
      reply: loginTermShape,
      handle: async ({ principal, note }) => {
        note.machine = principal.token?.machine?.name ?? null
        const { expiresAt = null } = await machines.renew(principal)
        return { expires_at: expiresAt, renew_after: machines.renewAfter() }
      },
    }),
    endpoint({
      name: 'machines.publishable',
      method: 'GET',
      path: `${API}/auth/publishing`,
      summary: 'Lists the repositories to which you may publish with this token',
      access: 'authenticated',
      query: z.strictObject({
        token: z
          .string()
          .max(64)
          .optional()
          .meta({ description: 'The id of another token of yours, even an expired one' }),
      }),
      reply: publishableList,
      handle: async ({ principal, query }) => {
        const token = query.token === undefined ? principal.token : accounts.directory.token(query.token)
        if (query.token !== undefined && token?.user !== principal.name)
          throw new RegistryError('missing', 'You have no such token')
        const repositories = publishing.repositories({ ...principal, token })
        const visible = repositories.filter(({ record }) => gate.sees(principal, record))
        return { items: visible.map(({ record: { key, format }, storedIn }) => ({ key, format, stored_in: storedIn })) }
      },
    }),
  ]
}

function listEndpoints(parts: MachineEndpointParts) {
  const { accounts, gate, machines } = parts
  return [
    endpoint({
      name: 'machines.list',
      method: 'GET',
      path: `${API}/auth/machines`,
      summary: 'Lists your machines with their tokens, newest first',
      access: 'authenticated',
      reply: personalMachineList,
      handle: async ({ principal }) => {
        refuseRestricted(principal, 'see machines')
        return listed(principal.name, parts)
      },
    }),
    endpoint({
      name: 'user_machines.list',
      method: 'GET',
      path: `${API}/users/{username}/machines`,
      summary: 'Lists the machines of a user with their tokens, newest first',
      access: 'auditor',
      reply: personalMachineList,
      handle: async ({ params: { username } }) => {
        if (!accounts.directory.user(username)) throw new RegistryError('missing', `There is no user ${username}`)
        return listed(username, parts)
      },
    }),
    endpoint({
      name: 'machines.revoke',
      method: 'DELETE',
      path: `${API}/auth/machines/{id}`,
      summary:
        'Revokes one of your machines, with every token that it was given or has made; administrators can revoke any',
      access: 'authenticated',
      reply: 'empty',
      handle: async ({ params, principal, note }) => {
        refuseRestricted(principal, 'revoke machines')
        const owner = gate.mayAdminister(principal) ? undefined : principal.name
        const tokens = await machines.revoke(params.id, owner, principal.name)
        Object.assign(note, { machine: tokens[0]?.machine?.name, owner: tokens[0]?.user, tokens: tokens.length })
      },
    }),
  ]
}

export function draftOf({ name, system, id, expires_in_days }: z.output<typeof machineDraft>): MachineDraft {
  return { name, system, id, days: expires_in_days }
}

export function loginJson(
  { token, value, publishes }: { token: TokenRecord; value?: string; publishes: string[] },
  machines: Machines,
): z.input<typeof machineLoginShape> {
  const machine_id = token.machine?.id ?? ''
  return { machine_id, token: { ...tokenJson(token), value }, renew_after: machines.renewAfter(), publishes }
}

async function listed(
  username: string,
  { accounts, machines }: MachineEndpointParts,
): Promise<{ items: PersonalMachine[] }> {
  const all = machines.of(username)
  const uses = await accounts.lastUses.of(all.flat().map(({ id }) => id))
  const items = all.flatMap((records) => {
    const [newest, oldest] = [records[0], records.at(-1)]
    if (!newest || !oldest) return []
    const tokens = records.map((token) => tokenJson(token, uses.get(token.id)))
    const [used] = tokens.toSorted((a, b) => (b.last_used_at ?? '').localeCompare(a.last_used_at ?? ''))
    const ends = tokens.map(({ expires_at }) => expires_at)
    const { id, name, system } = newest.machine
    return {
      ...{ id, name, system, username, tokens },
      created_at: oldest.createdAt,
      expires_at: ends.includes(null) ? null : (ends.sort().at(-1) ?? null),
      last_used_at: used?.last_used_at,
      last_used_from: used?.last_used_from,
    }
  })
  return { items }
}
