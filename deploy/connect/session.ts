/** Finds a machine of the fleet that answers, logs in there, and asks it for the others. */
import { clientUrl, type FleetMachine, isDowngrade, machineList } from '../../protocol/rest/shapes/addresses.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, PRIMARY_TOO_OLD } from '../client.js'
import { type LoginFlags, logIn } from '../commands/account.js'
import { credentialFor } from '../credentials.js'
import { usageError } from '../exit-code.js'
import { registryFor, settingsFor, type Terminal } from '../terminal.js'
import type { LastConnection } from './journal.js'
import { isAnswerOf } from './nearest.js'
import { type ProbedHealth, probe } from './probe.js'

export interface SessionFlags extends LoginFlags {
  anonymous?: boolean
  allowHttp?: boolean
}

export interface FleetSession {
  /** The address that the user has named, now or the last time. */
  named: string
  /** The address under which the token is stored. */
  registry: string
  token: string | undefined
  /** The machine that answered. */
  client: Client
  health: ProbedHealth
  /** The last connection, if it was to this fleet. */
  last: LastConnection
}

export async function openSession(
  flags: SessionFlags,
  before: LastConnection,
  terminal: Terminal,
): Promise<FleetSession> {
  const { values, origins } = await settingsFor('client', { url: flags.url }, terminal)
  const named = origins.url.source === 'default' && before ? before.registry : (await registryFor(flags, terminal)).url
  if (!clientUrl.safeParse(named).success)
    throw usageError('The URL has characters that cannot be written into settings files')
  const last = before && [before.registry, ...before.addresses].includes(named) ? before : undefined
  const isSafe = (from: string, to: string): boolean => flags.allowHttp === true || !isDowngrade(from, to)
  // The node in use has the token already. Any other one may have been removed since the fleet vouched for it.
  const { url, health } = await firstAnswering(named, last && isSafe(named, last.url) ? last : undefined)
  const session = (registry: string, token: string | undefined): FleetSession => {
    if (token !== undefined && !/^[\w.-]+$/.test(token))
      throw usageError('The token has characters that no token of Cairn has')
    return { named, registry, token, client: new Client({ url, token }), health, last }
  }
  if (flags.anonymous) return session(named, undefined)
  if (flags.username === undefined && flags.oidcTokenFile === undefined && !flags.passwordStdin) {
    if (values.token !== undefined) return session(named, values.token)
    const stored = await storedLogin([named, ...(last && isSafe(last.registry, url) ? [last.registry] : [])], terminal)
    const known = session(stored?.registry ?? named, stored?.token)
    if (!terminal.interactive || (stored && (await isAccepted(known.client)))) return known
  }
  if (health.primary === 'unreachable')
    throw new RegistryError(
      'unavailable',
      `${url} is cut off from the primary, which alone can log you in; put a token into CAIRN_TOKEN, or use --anonymous`,
    )
  await logIn(url, { ...flags, json: false }, { ...terminal, out: terminal.err })
  return session(url, (await credentialFor(url, terminal))?.token)
}

/** The machines of the fleet. `note` says why only the one that answered is known. */
export async function machinesOf(
  { client, token, health }: FleetSession,
  repositories: readonly string[],
): Promise<{ machines: FleetMachine[]; note?: string }> {
  const { node, node_id: id = null } = health
  const own = {
    id,
    name: node ?? 'primary',
    is_primary: !node,
    site: null,
    urls: [client.url],
    lacks: [],
    is_near: true,
  }
  if (token === undefined)
    return { machines: [own], note: 'You are not logged in, so the registry does not name its other nodes.' }
  const reply = await client
    .call('GET /addresses', { query: { repositories: repositories.join(',') } })
    .catch((error: unknown) => {
      // An older node passes this request on to the primary.
      if (error instanceof RegistryError && (error.code === PRIMARY_TOO_OLD || health.primary === 'unreachable'))
        return { items: [] }
      throw error
    })
  const machines = machineList.decode(reply).items.filter(({ urls }) => urls.length > 0)
  if (machines.length === 0) return { machines: [own], note: `${client.url} cannot name the other nodes.` }
  // The user vouches for the address that they have named.
  const answering = machines.find((one) => isAnswerOf(one, health))
  if (answering && !answering.urls.includes(client.url)) answering.urls.push(client.url)
  return { machines }
}

/** A machine that is not ready may still name the others, so it is the last resort. */
async function firstAnswering(named: string, last: LastConnection): Promise<{ url: string; health: ProbedHealth }> {
  const first = await probe(named)
  if (first.problem !== undefined && last && last.url !== named) {
    const { health, problem } = await probe(last.url)
    if (health?.fleet === last.fleet && problem === undefined) return { url: last.url, health }
  }
  if (first.health) return { url: named, health: first.health }
  throw new RegistryError('unavailable', `${first.problem}. --url may name the primary or any node`)
}

async function storedLogin(
  registries: readonly string[],
  terminal: Terminal,
): Promise<{ registry: string; token: string } | undefined> {
  for (const registry of registries) {
    const credential = await credentialFor(registry, terminal)
    if (credential) return { registry, token: credential.token }
  }
  return undefined
}

async function isAccepted(client: Client): Promise<boolean> {
  try {
    await client.call('GET /auth/me')
    return true
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'unauthenticated') return false
    throw error
  }
}
