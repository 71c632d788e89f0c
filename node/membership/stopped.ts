/** The doctor's checks of a node that does not run: it needs an identity or a way to join, and for the latter its primary. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Diagnosis,
  type DoctorChecks,
  failedWith,
  failure,
  ok,
  warning,
} from '../../protocol/process/doctor/examine.js'
import { checkClock } from '../../protocol/process/doctor/machine.js'
import { IDENTITY_FILE, type NodeSettings } from '../../protocol/process/settings.js'
import { parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { PrimaryLink, TIME_PATH } from '../link/link.js'
import { identitySchema } from './identity.js'

interface PrimaryAddress {
  url: string
  pin: string
  hasJoined: boolean
}

const ANSWER_MS = 10_000
const JOIN = 'Make a join token with `cairn node create`, and start the node with --join and an empty data folder'
const SHARED_JOIN =
  'Start the node with the CAIRN_FLEET_URL and CAIRN_JOIN_SECRET of a running primary, and an empty data folder'
/** A node that starts waits for its primary, but the doctor would run out of time. */
const PATIENCE_MS = 1

export function stoppedNodeChecks(settings: NodeSettings): DoctorChecks {
  const remedy = settings.sharedJoin && settings.join === undefined ? SHARED_JOIN : JOIN
  return { primary: () => primaryOf(settings).then(checkPrimary, failedWith(remedy)) }
}

async function primaryOf({ data, join: token, sharedJoin }: NodeSettings): Promise<PrimaryAddress> {
  const path = join(data, IDENTITY_FILE)
  const text = await readFile(path, 'utf8').catch(() => undefined)
  if (text !== undefined) {
    const known = identitySchema.safeParse(jsonIn(text)).data
    if (!known) throw new RegistryError('corrupt', `${path} is damaged`)
    return { url: known.url, pin: known.pin, hasJoined: true }
  }
  if (token !== undefined) {
    const { url, tlsPin } = parseJoinToken(token)
    return { url, pin: tlsPin, hasJoined: false }
  }
  if (!sharedJoin) throw new RegistryError('invalid', 'This node has not joined a fleet')
  const { primaryKeys } = await import('./primary-keys.js')
  return { url: sharedJoin.url, pin: (await primaryKeys(sharedJoin, PATIENCE_MS)).tlsPin, hasJoined: false }
}

/** A node that has joined starts without its primary. */
async function checkPrimary({ url, pin, hasJoined }: PrimaryAddress): Promise<Diagnosis[]> {
  const link = new PrimaryLink({ url, pin, identity: undefined, now: Date.now })
  try {
    await link.request('GET', TIME_PATH, { signal: deadline(ANSWER_MS) })
    return [ok(`The primary answers at ${url}`), ...checkClock(link.skewMs, 'this machine and the primary')]
  } catch {
    const remedy = 'Check that the primary runs, that the port is open, and that no proxy ends TLS before it'
    return [(hasJoined ? warning : failure)(`The primary does not answer with its key at ${url}`, remedy)]
  } finally {
    await link.close()
  }
}
