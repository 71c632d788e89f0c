/**
 * Chooses the address for a machine's clients among those that the fleet vouches for. All are measured without credentials, and only the
 * best ones are then tried with the token, until one serves.
 */
import { type FleetMachine, isDowngrade, isForeignLoopback, sharedUrls } from '../../protocol/rest/shapes/addresses.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { table } from '../terminal.js'
import { PROBE_MS, type ProbedHealth, type ProbeResult } from './probe.js'

export interface NodeSearch {
  /** The address that the user has named, and the id of its fleet. */
  registry: string
  fleet: string
  machines: readonly FleetMachine[]
  repositories: readonly string[]
  /** The address that the clients use now. */
  current?: string | undefined
  /** The name of the only node to consider. */
  node?: string | undefined
  allowHttp?: boolean | undefined
  /** `registry` does not answer here, so the clients need not keep it even if it is a shared name. */
  isAway?: boolean
  /** Default: every address that is not refused for another reason. */
  mayMoveTo?(url: string): boolean
  probe(url: string, timeoutMs: number): Promise<ProbeResult>
  /** Tries the repositories with the token, and returns the problem, if any. */
  tryOut(url: string): Promise<string | undefined>
}

export interface MeasuredAddress {
  url: string
  machine: FleetMachine
  health?: ProbedHealth | undefined
  ms?: number | undefined
  problem: string | undefined
  /** Something other than this machine of the fleet has answered. */
  isStranger?: boolean | undefined
}

export interface NodeChoice {
  chosen: MeasuredAddress
  isShared: boolean
  /** The best come first. */
  measured: MeasuredAddress[]
}

const AT_ONCE = 32
const SHORTEST_TIMEOUT_MS = 250
/** Round trips that differ by less are equal: the clients then stay where they are, and prefer a node to the primary. */
const NOISE_MS = 3
const CUT_OFF_MS = 2 * PROBE_MS
const MOST_SHOWN = 10

/** Throws `unavailable` with the problem of each address, or `missing` for an unknown node. */
export async function nearest(search: NodeSearch): Promise<NodeChoice> {
  const { machines, registry, node } = search
  if (node !== undefined && !machines.some(({ name }) => name === node))
    throw new RegistryError('missing', `The fleet has no node ${node}`)
  const shared = sharedUrls(machines)
  const measured = (await measure(search)).sort((a, b) => costOf(a, search) - costOf(b, search))
  const isEverywhere = (url: string): boolean =>
    machines.every(({ urls, is_primary }) => is_primary || urls.includes(url))
  const keepsName = node === undefined && shared.includes(registry) && !search.isAway
  const eligible = measured.filter(({ url, machine }) => {
    if (node !== undefined) return machine.name === node && !shared.includes(url)
    return !keepsName || url === registry
  })
  for (const own of eligible) {
    if (own.problem !== undefined) continue
    // Lock files travel if they have the name that the node shares with others. The name that was given or is in use comes next,
    // since it may be the company's name for a fleet that has just one node at present.
    const names = shared.filter((url) => own.machine.urls.includes(url) || isEverywhere(url))
    for (const name of [registry, search.current]) names.push(...own.machine.urls.filter((url) => url === name))
    names.push(...own.machine.urls)
    for (const one of names.flatMap((name) => eligible.filter(({ url }) => url === name))) {
      one.problem ??= await search.tryOut(one.url)
      if (one.problem === undefined) return { chosen: one, isShared: shared.includes(one.url), measured }
    }
  }
  const sentence = keepsName
    ? `The shared name ${registry} leads to no usable node; --node NAME takes a node's own address instead`
    : `${node === undefined ? 'No node can' : `No address of ${node} alone can`} be used`
  throw new RegistryError('unavailable', `${sentence}\n${addressTable([...new Set([...eligible, ...measured])])}`)
}

export function addressTable(measured: readonly MeasuredAddress[]): string {
  const rows = measured
    .slice(0, MOST_SHOWN)
    .map(({ machine, url, ms, health, problem }) => [
      machine.name,
      url,
      ms === undefined ? undefined : `${ms.toFixed(1)} ms`,
      problem ?? (isCutOff(health) ? 'ready, but cut off from the primary' : 'ready'),
    ])
  const more = measured.length > MOST_SHOWN ? `\nand ${measured.length - MOST_SHOWN} more` : ''
  return table(['NODE', 'ADDRESS', 'ROUND TRIP', 'STATE'], rows) + more
}

async function measure(search: NodeSearch): Promise<MeasuredAddress[]> {
  const owners = new Map<string, [FleetMachine, ...FleetMachine[]]>()
  const priority = ({ name, is_near }: FleetMachine): number => (name === search.node ? 2 : Number(is_near))
  for (const machine of search.machines.toSorted((a, b) => priority(b) - priority(a)))
    for (const url of machine.urls) owners.set(url, [machine, ...(owners.get(url) ?? [])])
  const queue = new ParallelQueue(AT_ONCE)
  let timeoutMs = PROBE_MS
  const measured = await Promise.all(
    [...owners].map(([url, machines]) =>
      queue.run(async () => {
        const one = await examine(url, machines, search, machines.length > 1 ? PROBE_MS : timeoutMs)
        // In a large fleet, later probes do not wait for nodes that are much slower than a good one.
        if (one.problem === undefined) timeoutMs = Math.min(timeoutMs, SHORTEST_TIMEOUT_MS + 5 * costOf(one, search))
        return one
      }),
    ),
  )
  const newest = Math.max(
    ...measured.map(({ health, problem }) => (health && problem === undefined ? health.number : 0)),
  )
  for (const one of measured)
    if (one.health && isCutOff(one.health) && one.health.number < newest)
      one.problem ??= 'It is cut off, and has missed changes'
  return measured
}

async function examine(
  url: string,
  owners: readonly [FleetMachine, ...FleetMachine[]],
  search: NodeSearch,
  timeoutMs: number,
): Promise<MeasuredAddress> {
  const refused = (problem: string): MeasuredAddress => ({ url, machine: owners[0], problem })
  if (isDowngrade(search.registry, url) && !search.allowHttp)
    return refused('It has no https; --allow-http accepts that')
  if (isForeignLoopback(search.registry, url)) return refused('This address works only on its own machine')
  if (search.mayMoveTo?.(url) === false) return refused('It has no https, so only you can choose it, with --url')
  const probed = await search.probe(url, timeoutMs)
  if (!probed.health) return { ...refused(probed.problem), isStranger: probed.isStranger }
  const { health, ms, problem } = probed
  const machine = owners.find((one) => isAnswerOf(one, health))
  if (!machine || health.fleet !== search.fleet)
    return { ...refused('Another machine answers at this address'), isStranger: health.fleet !== search.fleet }
  const lacks = [...machine.lacks, ...health.stopped.filter((key) => search.repositories.includes(key))]
  return {
    url,
    machine,
    health,
    ms,
    problem: problem ?? (lacks.length > 0 ? `It does not hold ${lacks.join(', ')}` : undefined),
  }
}

/** A renamed node still reports its first name, so only nodes that are too old to report an id are known by name. */
export function isAnswerOf({ id, name, is_primary }: FleetMachine, { node, node_id }: ProbedHealth): boolean {
  if (node === undefined) return is_primary
  return node_id === undefined ? node === name : node_id === id
}

/** A node that is cut off cannot fetch new files, so every connected one comes before it. */
function costOf({ url, machine, health, ms }: MeasuredAddress, { current }: NodeSearch): number {
  if (ms === undefined) return Number.MAX_SAFE_INTEGER
  return ms + (isCutOff(health) ? CUT_OFF_MS : 0) + (machine.is_primary ? 3 * NOISE_MS : url === current ? 0 : NOISE_MS)
}

function isCutOff(health: ProbedHealth | undefined): boolean {
  return health?.primary === 'unreachable'
}
