/** The doctor's checks of the nodes, from their heartbeats, and of the address at which they reach the primary. */

import { Client } from 'undici'
import { pinned } from '../../protocol/contract/trust/pinned.js'
import { CAPABILITY, capabilityOf } from '../../protocol/contract/wire/capability.js'
import {
  FAILURES_REMEDY,
  failuresSentence,
  INCOMPLETE_REMEDY,
  incompleteSentence,
  SHORTAGE_REMEDY,
  shortageSentence,
} from '../../protocol/contract/wire/sync-policy.js'
import { hubProblem, neighbourProblem } from '../../protocol/process/doctor/connections.js'
import {
  advice,
  type Diagnosis,
  failure,
  ok,
  orOk,
  reasonOf,
  timeSpan,
  warning,
} from '../../protocol/process/doctor/examine.js'
import { addressFinding } from '../../protocol/process/doctor/moved-primary.js'
import { CONTRADICTION } from '../../protocol/process/doctor/node-health.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { fleetAddress } from './address.js'
import type { NodeView } from './node-views.js'
import type { Nodes } from './nodes.js'

export interface MemberParts {
  nodes: Pick<Nodes, 'list'>
  version: string
}

/** A node that lacks more changes is not ready. */
const MAX_LAG = 1000
const ANSWER_MS = 5_000
const HOUR_MS = 3_600_000
/** Docker and Podman use the beginning of a container's id as its host name. */
const CONTAINER_ID = /^[0-9a-f]{12}:/
const LOOPBACK = /^(localhost|127\.[\d.]+|\[?::1\]?):/
const NAME_THE_MACHINE = 'Set CAIRN_FLEET_URL to the name under which nodes reach this machine'

export async function checkNodes({ nodes: members, version }: MemberParts): Promise<Diagnosis[]> {
  const nodes = await members.list()
  const online = nodes.filter(({ state }) => state === 'online')
  const problems = nodes.flatMap((node) =>
    [
      problemOf(node, online) ?? [],
      addressProblemOf(node) ?? [],
      syncProblemsOf(node),
      upgradeOf(node, version) ?? [],
    ].flat(),
  )
  return orOk(
    problems,
    online.length === 0 ? 'No node has joined to stay' : `Nodes online and up to date: ${online.length}`,
  )
}

/** The primary may be unable to reach an address that works for nodes, so a failure here is a warning. */
export async function checkFleetAddress(settings: PrimarySettings, pin: string): Promise<Diagnosis[]> {
  const address = fleetAddress(settings, settings.fleetUrl)
  if (CONTAINER_ID.test(address))
    return [
      warning(
        `Nodes are sent to ${address}, the id of a container, which other machines cannot resolve`,
        NAME_THE_MACHINE,
      ),
    ]
  const client = new Client(`https://${address}`, { connect: pinned(pin) })
  try {
    await client.request({ method: 'HEAD', path: '/health', signal: deadline(ANSWER_MS) })
    if (LOOPBACK.test(address) && !LOOPBACK.test(`${settings.fleetHost}:`))
      return [advice(`Nodes are sent to ${address}, so none can join from another machine`, NAME_THE_MACHINE)]
    return [ok(`Nodes are sent to ${address}, where this primary answers`)]
  } catch (error) {
    const text = `Nodes are sent to ${address}, where this primary does not find itself (${reasonOf(error)})`
    return [warning(text, 'Set CAIRN_FLEET_URL, open the port, and let no proxy end TLS before it')]
  } finally {
    await client.destroy()
  }
}

function problemOf(node: NodeView, online: readonly NodeView[]): Diagnosis | undefined {
  const { id, state, alarm, heardAt, heartbeat, lag = 0 } = node
  const [name, page] = [`Node ${node.name || id}`, `/admin/nodes/${id}`]
  if (alarm !== undefined)
    return failure(
      `${name}: ${alarm}`,
      heartbeat?.contradiction ? CONTRADICTION : 'Follow the advice in the alarm',
      page,
    )
  if ((state === 'pending' || state === 'key') && Date.parse(node.createdAt) > Date.now() + HOUR_MS) {
    const text = `The join token of ${node.name || id} was made at a time that lies ahead: the clock is behind, or was ahead`
    const remedy = `Check the clock. If it is right, the token is valid for too long: replace it, and run \`cairn node remove ${id}\``
    return warning(text, remedy, page)
  }
  if (state === 'offline' && heardAt !== undefined) {
    const remedy = `Run \`cairn doctor\` on its machine, or remove it with \`cairn node remove ${id}\``
    const silentMs = Date.now() - Date.parse(heardAt)
    const since = silentMs < 0 ? 'since the clock was wrong' : `for ${timeSpan(silentMs)}`
    return warning(`${name} has been offline ${since}`, remedy, page)
  }
  if (state !== 'online' || !heartbeat) return undefined
  if (heartbeat.refusesWrites)
    return failure(
      `${name} cannot write to its disk, so it applies no changes`,
      'Run `cairn doctor` on its machine',
      page,
    )
  if (lag > MAX_LAG) return warning(`${name} is ${lag} changes behind`, 'Check its disk and its bandwidth', page)
  const { site, peers, neighbours } = heartbeat
  // An older node tells only how many peers it has anywhere.
  const others = () => online.filter((one) => site === undefined || one.heartbeat?.site === site).length - 1
  const counts = neighbours ?? { known: others(), connected: peers, relayed: 0 }
  const other = online.find((one) => one.id === neighbours?.undialled?.node)?.name
  return hubProblem(name, counts, page) ?? neighbourProblem(name, site, counts, page, other)
}

function addressProblemOf({ id, name, state, heartbeat }: NodeView): Diagnosis | undefined {
  const problem = state === 'online' ? heartbeat?.addressProblem : undefined
  return problem && addressFinding(`Node ${name || id}`, problem, `/admin/nodes/${id}`)
}

function syncProblemsOf({ id, name, state, heartbeat, unmatchedGlobs }: NodeView): Diagnosis[] {
  if (state !== 'online') return []
  const { syncShortage, syncFailures, syncIncomplete } = heartbeat ?? {}
  const warn = (sentence: string, remedy: string) =>
    warning(`Node ${name || id}: ${sentence}`, remedy, `/admin/nodes/${id}`)
  return [
    ...(syncShortage ? [warn(shortageSentence(syncShortage), SHORTAGE_REMEDY)] : []),
    ...(syncFailures ? [warn(failuresSentence(syncFailures), FAILURES_REMEDY)] : []),
    ...(syncIncomplete ? [warn(incompleteSentence(syncIncomplete), INCOMPLETE_REMEDY)] : []),
    ...unmatchedGlobs.map((glob) =>
      warn(
        `The sync policy for "${glob}" fetches nothing, since it matches no repository that the node may hold`,
        "Correct the policy's `repository`, or the node's list of repositories",
      ),
    ),
  ]
}

/** A node that is offline here may still serve its office, so the rules that it ignores are named for it too. */
function upgradeOf({ id, name, state, heartbeat, unenforced }: NodeView, version: string): Diagnosis | undefined {
  if (!heartbeat || (state !== 'online' && unenforced.length === 0)) return undefined
  if (heartbeat.version === version && capabilityOf(heartbeat) === CAPABILITY) return undefined
  const runs =
    heartbeat.version === version
      ? `another build of ${version} than the primary`
      : `${heartbeat.version}, and the primary ${version}`
  const [text, page] = [`Node ${name || id} runs ${runs}`, `/admin/nodes/${id}`]
  if (unenforced.length === 0) return advice(text, 'Finish the upgrade', page)
  return warning(
    `${text}. It cannot enforce ${unenforced.map(({ what }) => what).join('; ')}`,
    'Finish the upgrade',
    page,
  )
}
