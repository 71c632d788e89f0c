/** The doctor's checks of a node that does not run: it needs an identity or a way to join, and for the latter its primary. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Diagnosis,
  type DoctorChecks,
  failedWith,
  failure,
  warning,
} from '../../protocol/process/doctor/examine.js'
import { checkClock } from '../../protocol/process/doctor/machine.js'
import { IDENTITY_FILE, type NodeSettings } from '../../protocol/process/settings.js'
import { parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { checkWays } from '../link/check-ways.js'
import { readKnownWays } from '../link/known-ways.js'
import { PrimaryLink, TIME_PATH } from '../link/link.js'
import { PrimaryAddresses } from '../link/primary-addresses.js'
import { type KnownWays, WayFinder } from '../link/way-finder.js'
import { NoWayError } from '../link/ways.js'
import { addressesToJoin, givenAddresses } from './given-addresses.js'
import { identitySchema } from './identity.js'

interface PrimaryAddress {
  url: string
  pin: string
  hasJoined: boolean
  known: KnownWays
  ofSettings?: Diagnosis[]
}

const ANSWER_MS = 10_000
const JOIN = 'Make a join token with `cairn node create`, and start the node with --join and an empty data folder'
const SHARED_JOIN =
  'Start the node with the CAIRN_FLEET_URL and CAIRN_JOIN_SECRET of a running primary, and an empty data folder'
/** A node that starts waits for its primary, but the doctor would run out of time. */
const PATIENCE_MS = 1

export function stoppedNodeChecks(settings: NodeSettings): DoctorChecks {
  const remedy = settings.sharedJoin && settings.join === undefined ? SHARED_JOIN : JOIN
  return {
    primary: () =>
      primaryOf(settings).then(
        async (address) => [...(await checkPrimary(address, settings)), ...(address.ofSettings ?? [])],
        unknownAddress(remedy),
      ),
  }
}

/** The error of a network names its own remedy. */
function unknownAddress(remedy: string): (error: unknown) => Diagnosis[] {
  return (error) => {
    const cause = error instanceof Error && error.cause
    return cause instanceof NoWayError ? [failure(cause.message, cause.remedy)] : failedWith(remedy)(error)
  }
}

async function primaryOf(settings: NodeSettings): Promise<PrimaryAddress> {
  const { data, join: token, sharedJoin, connection } = settings
  const path = join(data, IDENTITY_FILE)
  const text = await readFile(path, 'utf8').catch(() => undefined)
  if (text !== undefined) {
    const known = identitySchema.safeParse(jsonIn(text)).data
    if (!known) throw new RegistryError('corrupt', `${path} is damaged`)
    const addresses = await PrimaryAddresses.open(data, givenAddresses(settings, known))
    return {
      url: known.url,
      pin: known.pin,
      hasJoined: true,
      known: await readKnownWays(data, addresses),
      ofSettings: addresses.diagnoses,
    }
  }
  if (token !== undefined) {
    const parsed = parseJoinToken(token)
    return { url: parsed.url, pin: parsed.tlsPin, hasJoined: false, known: addressesToJoin(parsed, settings.fleetUrl) }
  }
  if (!sharedJoin) throw new RegistryError('invalid', 'This node has not joined a fleet')
  const { primaryKeys } = await import('./primary-keys.js')
  const { tlsPin } = await primaryKeys(sharedJoin, PATIENCE_MS, connection)
  return { url: sharedJoin.url, pin: tlsPin, hasJoined: false, known: { tunnels: [] } }
}

/** A node that has joined starts without its primary. */
async function checkPrimary(
  { url, pin, hasJoined, known }: PrimaryAddress,
  { connection }: NodeSettings,
): Promise<Diagnosis[]> {
  const ways = new WayFinder({ settings: connection, known })
  const link = new PrimaryLink({ url, pin, identity: undefined, now: Date.now, ways })
  const problem = hasJoined ? warning : failure
  try {
    const found = await checkWays(ways, url, pin, problem)
    if (ways.failure) return found
    await link.request('GET', TIME_PATH, { signal: deadline(ANSWER_MS) })
    return [...found, ...checkClock(link.skewMs, 'this machine and the primary')]
  } catch {
    return [
      problem(`The primary at ${url} has shown its key, but does not answer`, 'Run `cairn doctor` at the primary'),
    ]
  } finally {
    await link.close()
  }
}
