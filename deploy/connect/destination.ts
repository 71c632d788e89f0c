/** Chooses the address for the clients, and the other addresses of the fleet to which they may send their token. */
import { isDowngrade, isForeignLoopback } from '../../protocol/rest/shapes/addresses.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'
import { isVerifiable } from './fallback.js'
import type { ConnectFlags } from './flags.js'
import type { LastConnection } from './journal.js'
import { type NodeChoice, nearest } from './nearest.js'
import { fastestOf, probe } from './probe.js'
import { type OfferedRepository, tryRepositories } from './repositories.js'
import { type FleetSession, machinesOf } from './session.js'

export interface ChosenDestination extends NodeChoice {
  otherSites: string[]
  remembered: Pick<NonNullable<LastConnection>, 'addresses' | 'primaries' | 'node'>
  notes: string[]
}

/** `used`: the repositories that the clients name. `needed`: those with their members. */
export type NeededRepositories = Record<'used' | 'needed', readonly OfferedRepository[]>

/** `tryMore` throws if an address lacks something else that is needed. */
export async function chooseDestination(
  session: FleetSession,
  { used, needed }: NeededRepositories,
  flags: ConnectFlags,
  tryMore?: (url: string) => Promise<void>,
): Promise<ChosenDestination> {
  const { token, named, last, client } = session
  const { machines, note } = await machinesOf(session, keysOf(used))
  if (note && flags.node !== undefined && flags.node !== machines[0]?.name)
    throw new RegistryError('missing', `${note} Put the address of ${flags.node} into --url`)
  const isAway = client.url !== named
  const isElsewhere = isAway && client.url !== last?.url
  const among = (node: string | undefined) =>
    nearest({
      ...{ registry: named, fleet: session.health.fleet, machines, node, isAway },
      probe: (url, timeoutMs) => probe(url, timeoutMs, fastestOf),
      repositories: keysOf(needed),
      current: last?.url,
      allowHttp: flags.allowHttp,
      // Nobody has said that the machine is still in the network where plain http was acceptable.
      mayMoveTo: (url) => !(isElsewhere || flags.refresh) || [named, last?.url].includes(url) || isVerifiable(url),
      tryOut: (url) => tryRepositories(new Client({ url, token }), keysOf(needed), undefined, () => tryMore?.(url)),
    })
  const node = flags.refresh ? last?.node : flags.node
  const choice = await among(node).catch((error: unknown) => {
    if (flags.refresh && node !== undefined) return among(undefined)
    throw error
  })
  const { url } = choice.chosen
  const addresses = choice.measured.filter(({ isStranger }) => !isStranger).map((one) => one.url)
  const primaries = machines.find(({ is_primary }) => is_primary)?.urls ?? []
  const vouched = session.isTrusted && !note
  const isSafe = (one: string) => !isForeignLoopback(named, one) && (flags.allowHttp || !isDowngrade(named, one))
  // In the order of their round trips, they would change the clients' files each time.
  const others = (await onlyReads(session)) ? addresses.filter(isSafe).sort() : []
  return {
    ...choice,
    otherSites: [...new Set([session.registry, primaries[0] ?? session.registry, ...others])].filter(
      (one) => one !== url,
    ),
    remembered: {
      // A machine that cannot name the others, or is not trusted to, takes none of them away.
      addresses: vouched ? addresses : [...new Set([...addresses, ...(last?.addresses ?? [])])],
      primaries: vouched ? primaries : (last?.primaries ?? []),
      node,
    },
    notes: [
      ...(note ? [note] : []),
      ...(isAway ? [`${named} cannot be used from here, so the command has asked ${client.url}.`] : []),
      ...(choice.isShared
        ? [`Several nodes share the name ${url}. The clients get that name, so that lock files travel.`]
        : []),
    ],
  }
}

/** A token that can do more than read goes to as few addresses as possible. */
async function onlyReads({ source, token, client }: FleetSession): Promise<boolean> {
  if (source === 'machine' || token === undefined) return true
  const scopes = (await client.call('GET /auth/me')).token?.scopes
  return scopes?.every((scope) => /^read\b/.test(scope)) === true
}

function keysOf(repositories: readonly OfferedRepository[]): string[] {
  return repositories.map(({ key }) => key)
}
