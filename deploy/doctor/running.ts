/**
 * Examines a primary or node by REST, and adds what only a client can observe. Without credentials, it still checks the public endpoints.
 */

import {
  type DoctorChecks,
  type DoctorFinding,
  examine,
  failure,
  gravestFirst,
  ok,
  reasonOf,
  warning,
} from '../../protocol/process/doctor/examine.js'
import { checkClock } from '../../protocol/process/doctor/machine.js'
import { nodeHealthChecks } from '../../protocol/process/doctor/node-health.js'
import { doctorShape } from '../../protocol/rest/shapes/doctor.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client, HealthReport } from '../client.js'
import { notReady } from '../commands/status.js'
import { EXIT, exitCodeOf } from '../exit-code.js'

export interface Examination {
  findings: DoctorFinding[]
  /** The exit code, if the part could not be examined fully. */
  code?: number
  /** Set if the part answers. */
  client?: Client
}

export interface DoctorOutcome extends Omit<Examination, 'client'> {
  /** The support bundle, without secrets. */
  bundle?: unknown
}

/** `machine`: the checks that work without a reply, if the primary or node is on this machine. */
export async function examineRunning(client: Client, machine?: DoctorChecks): Promise<Examination> {
  let health: HealthReport
  try {
    health = await client.health()
    if (typeof health.fleet !== 'string') throw new RegistryError('upstream', `${client.url} is no Cairn registry`)
  } catch (error) {
    const remedy = machine
      ? 'Its process runs. Wait until it has started, or give `cairn doctor` the settings that it was started with'
      : 'Check the address. On the machine of the primary or node, run `cairn doctor`, with --data if it does not find the data folder'
    const findings = await examine({ process: () => [failure(reasonOf(error), remedy)], ...machine })
    return { findings, code: EXIT.unavailable }
  }
  const process = () => [ok(`The ${health.part} answers at ${client.url}, in version ${health.version}`)]
  try {
    const beforeMs = Date.now()
    const { findings, site, checked_at } = await report(client, health.part === 'primary')
    const skewMs = Math.max(0, beforeMs - Date.parse(checked_at), Date.parse(checked_at) - Date.now())
    const own = await examine({ process, ...(machine ? {} : fromOutside(client, site, skewMs)) })
    return { findings: gravestFirst([...own, ...findings]), client }
  } catch (error) {
    const isRefused = exitCodeOf(error) === EXIT.refused
    const logIn = 'Log in as an administrator or auditor with `cairn login`, or set CAIRN_TOKEN'
    const remedy = isRefused ? logIn : 'Check again when it is ready, and of the same version as this program'
    // The error suggests a log-in at the loopback address, for which the certificate is seldom valid.
    const needsName = isRefused && machine !== undefined && client.url.startsWith('https:')
    const access = () => [
      needsName
        ? warning(
            'Only some checks were made: the others need credentials',
            `${logIn}, and give --url a name from the certificate`,
          )
        : warning(`Only some checks were made: ${reasonOf(error)}`, remedy),
    ]
    const findings = await examine({ process, access, ...machine, ...(await publicChecks(client, health)) })
    // On its own machine, a node has been checked nearly in full.
    return machine && health.part === 'node' ? { findings, client } : { findings, client, code: exitCodeOf(error) }
  }
}

/** The thorough check is for administrators, and is written to the audit trail first, which needs the database. */
async function report(client: Client, isPrimary: boolean) {
  const thorough = isPrimary ? await client.call('POST /doctor').catch(() => undefined) : undefined
  const found = doctorShape.decode(thorough ?? (await client.call('GET /doctor')))
  // A node without a doctor forwards the request, and the primary answers about itself.
  if (isPrimary || found.findings.some(({ check }) => check === 'primary')) return found
  throw new RegistryError('unsupported', 'This node is older than the doctor')
}

function fromOutside({ url }: Client, site: string, skewMs: number): DoctorChecks {
  const remedy = `If clients use this address, add it to CAIRN_PUBLIC_URLS, or let the proxy send X-Forwarded-Host and -Proto`
  return {
    clock: () => checkClock(skewMs, 'this machine and the registry').filter(({ state }) => state !== 'ok'),
    proxies: () => (site === url ? [] : [warning(`Links in replies to ${url} lead to ${site}`, remedy)]),
  }
}

async function publicChecks(client: Client, health: HealthReport): Promise<DoctorChecks> {
  const unready = await notReady(client).catch(reasonOf)
  if (health.part === 'node') return nodeHealthChecks(health, unready)
  return { ready: () => [unready === undefined ? ok('It is ready') : failure(unready, 'Read the log of the primary')] }
}
