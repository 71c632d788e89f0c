/** What all parts of the bench `office` share: the network, the replayed upstreams, and the program that is measured. */
import { join, resolve } from 'node:path'
import type { Context } from '../bench.js'
import { commit } from '../machine.js'
import { PROGRAM, programOf } from '../rig/cairn.js'
import { inputsFolder } from '../rig/inputs.js'
import { type Office, office } from '../rig/office.js'
import { Rig } from '../rig/rig.js'
import { startBalancer } from './balancer.js'
import { type OfficeNetwork, officeNetwork } from './network.js'
import { Replay } from './replay/replay.js'

export interface OfficeSetup extends Context {
  network: OfficeNetwork
  replay: Replay
  inputs: string
  program: string
  roundTripMs: number
  /** Nodes reach the primary only in tunnels, through nginx. */
  isTunnelled: boolean
  /** Names the line, and the program if it is another checkout's. */
  conditions: string
  /** An interruption of the bench aborts this signal. */
  signal: AbortSignal
}

const { OFFICE_ROUND_TRIP_MS, OFFICE_LOSS_PERCENT, OFFICE_CHECKOUT, OFFICE_TUNNEL } = process.env

export async function officeSetup(context: Context): Promise<OfficeSetup | { missing: string }> {
  const roundTripMs = Number(OFFICE_ROUND_TRIP_MS || 200)
  const lossPercent = Number(OFFICE_LOSS_PERCENT || 0)
  if (!(roundTripMs > 0 && lossPercent >= 0))
    throw new Error('OFFICE_ROUND_TRIP_MS and OFFICE_LOSS_PERCENT take numbers, such as 200 and 0.1')
  const program = OFFICE_CHECKOUT ? await programOf(resolve(OFFICE_CHECKOUT)) : PROGRAM
  const network = await officeNetwork(context.rig, { roundTripMs, loss: lossPercent / 100 })
  if ('missing' in network) return network
  const inputs = join(await inputsFolder(context.rig), 'office')
  const replay = await Replay.open(context.rig, network, inputs)
  const isTunnelled = OFFICE_TUNNEL === 'yes'
  const conditions = [
    `${roundTripMs} ms`,
    ...(isTunnelled ? ['in a tunnel'] : []),
    ...(lossPercent > 0 ? [`${lossPercent} % lost`] : []),
    ...(OFFICE_CHECKOUT ? [`the program of ${commit(OFFICE_CHECKOUT)}`] : []),
  ].join(', ')
  const closed = new AbortController()
  context.rig.onClose(async () => closed.abort())
  return { ...context, network, replay, inputs, program, roundTripMs, isTunnelled, conditions, signal: closed.signal }
}

/** Gives `work` a new primary, with a new node in each of the first `nodes` offices, and ends them afterwards. */
export function withFleet<T>(
  setup: OfficeSetup,
  { nodes, env = {} }: { nodes: number; env?: NodeJS.ProcessEnv },
  work: (fleet: Office, rig: Rig) => Promise<T>,
): Promise<T> {
  const { network, replay, program } = setup
  return withRig(setup, async (rig) => {
    const tunnel = setup.isTunnelled ? await startBalancer(rig, network.primary) : {}
    const fleet = await office(rig, {
      nodes,
      program,
      hosts: [network.primary, ...network.offices.map(({ host }) => host)],
      locations: [{ site: 'first' }, { site: 'second' }],
      env: { CAIRN_UPSTREAM_ALLOW: network.upstreams.address, CAIRN_UPSTREAM_CA: replay.authority, ...tunnel, ...env },
    })
    return work(fleet, rig)
  })
}

/** Gives `work` a rig that is closed afterwards, or when the bench is interrupted. */
export async function withRig<T>(setup: OfficeSetup, work: (rig: Rig) => Promise<T>): Promise<T> {
  setup.signal.throwIfAborted()
  const rig = new Rig()
  setup.rig.onClose(() => rig.close())
  try {
    return await work(rig)
  } finally {
    await rig.close()
  }
}
