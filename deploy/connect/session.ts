/** Finds a machine of the fleet that answers, and asks it for the others. Nothing is changed here, and nobody is asked. */
import { clientUrl, type FleetMachine, isDowngrade, machineList } from '../../protocol/rest/shapes/addresses.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, PRIMARY_TOO_OLD } from '../client.js'
import { type Credential, credentialFor, loginToken } from '../credentials.js'
import { usageError } from '../exit-code.js'
import type { LoginFlags } from '../login/log-in.js'
import { readToken } from '../login/machine.js'
import { registryUrl, settingsFor, type Terminal } from '../terminal.js'
import { firstAnswering } from './fallback.js'
import type { LastConnection } from './journal.js'
import { isAnswerOf } from './nearest.js'
import type { ProbedHealth } from './probe.js'

export interface SessionFlags extends LoginFlags {
  anonymous?: boolean
  allowHttp?: boolean
}

export interface FleetSession {
  /** The address that the user has named, now or the last time. */
  named: string
  /** The address under which the login is stored. */
  registry: string
  /** The token that the package clients get. */
  token: string | undefined
  /** `machine`: it only reads, and the login renews it. The others are passed on as they are. */
  source: 'machine' | 'login' | 'variable' | 'last time' | 'none'
  /** The stored login, if the token comes from it. */
  login?: Credential | undefined
  /** The machine that answered. */
  client: Client
  health: ProbedHealth
  /** That is the primary, or the machine that the user has named. Only such a one gets the login, and may name new addresses. */
  isTrusted: boolean
  /** The last connection, if it was to this fleet. */
  last: LastConnection
}

export async function openSession(
  flags: SessionFlags,
  before: LastConnection,
  terminal: Terminal,
): Promise<FleetSession> {
  const { values, origins } = await settingsFor('client', { url: flags.url }, terminal)
  const named = origins.url.source === 'default' && before ? before.registry : await registryUrl(flags, terminal)
  if (!clientUrl.safeParse(named).success)
    throw usageError('The URL has characters that cannot be written into settings files')
  const last = before && [before.registry, ...before.addresses].includes(named) ? before : undefined
  const isSafe = (from: string, to: string): boolean => flags.allowHttp === true || !isDowngrade(from, to)
  const { url, health } = await firstAnswering(named, last, isSafe)
  const session: FleetSession = {
    ...{ named, registry: named, health, last, token: undefined, source: 'none' },
    client: new Client({ url, token: undefined }),
    isTrusted: url === named || url === last?.registry || last?.primaries.includes(url) === true,
  }
  if (flags.anonymous) return session
  if (values.token !== undefined) return withToken(session, values.token, 'variable')
  const former = last && isSafe(last.registry, url) ? last : undefined
  for (const registry of [named, ...(former ? [former.registry] : [])]) {
    const login = await credentialFor(registry, terminal)
    if (login) return withLogin({ ...session, registry }, login, terminal)
  }
  return former?.token === undefined ? session : withToken(session, former.token, 'last time')
}

export async function withLogin(session: FleetSession, login: Credential, terminal: Terminal): Promise<FleetSession> {
  const own = readToken(login)
  if (own !== undefined) return { ...withToken(session, own, 'machine'), login }
  // Only the clients of an earlier release have given the login to their node already.
  const mayGetLogin = session.isTrusted || (session.client.url === session.last?.url && !login.machine)
  if (!mayGetLogin)
    throw new RegistryError('unavailable', `There is no reply from ${session.named}, which your log-in is for`)
  return { ...withToken(session, await loginToken(login, terminal), 'login'), login }
}

function withToken(session: FleetSession, token: string, source: FleetSession['source']): FleetSession {
  if (!/^[\w.-]+$/.test(token)) throw usageError('The token has characters that no token of Cairn has')
  return { ...session, token, source, client: new Client({ url: session.client.url, token }) }
}

/** The machines of the fleet. `note` says why only the one that answered is known. */
export async function machinesOf(
  { client, token, health, isTrusted, last }: FleetSession,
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
  const machines = machineList
    .decode(reply)
    .items.map((one) => ({ ...one, urls: one.urls.filter((url) => isTrusted || last?.addresses.includes(url)) }))
    .filter(({ urls }) => urls.length > 0)
  if (machines.length === 0) return { machines: [own], note: `${client.url} cannot name the other nodes.` }
  // The user vouches for the address that they have named.
  const answering = machines.find((one) => isAnswerOf(one, health))
  if (answering && !answering.urls.includes(client.url)) answering.urls.push(client.url)
  return { machines }
}
