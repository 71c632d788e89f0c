/** What a developer in a far office waits for, with a node and without. The README describes the method and the variables. */
import type { Bench, Context, Row } from '../bench.js'
import { builds, type MeasureRound } from '../office/builds.js'
import type { BuildClient } from '../office/clients/client.js'
import { MAIN_CLIENTS, MORE_CLIENTS } from '../office/clients/clients.js'
import { listingRows } from '../office/listing.js'
import { missRows } from '../office/misses.js'
import { revocationRows } from '../office/revocation.js'
import { officeSetup, withFleet } from '../office/setup.js'
import { tunnelRows } from '../office/tunnel.js'
import { reason } from '../projects/project.js'

export const farOffice: Bench = {
  name: 'office',
  title: 'real builds in an office far from the primary: through its node, and straight from the upstream',
  run: (context) => {
    // A client that is named builds here, even if it belongs to office-more.
    const clients = process.env.CAIRN_BENCH_PARTS ? [...MAIN_CLIENTS, ...MORE_CLIENTS] : MAIN_CLIENTS
    return run(context, clients, PROBES)
  },
}

export const moreOfficeClients: Bench = {
  name: 'office-more',
  title: 'the builds of a far office with eight more clients',
  run: (context) => run(context, MORE_CLIENTS, {}),
}

export const officeTunnel: Bench = {
  name: 'office-tunnel',
  title: 'the builds of a far office whose node has only a tunnel through nginx, and with a direct connection',
  run: (context) => run(context, MAIN_CLIENTS, {}, tunnelRows),
}

/** These parts share a fleet. The last one leaves the line busy. */
const PROBES = { misses: missRows, listing: listingRows, revocation: revocationRows }

async function run(
  context: Context,
  allClients: readonly BuildClient[],
  allProbes: Partial<typeof PROBES>,
  measureRound?: MeasureRound,
): Promise<Row[]> {
  const parts = process.env.CAIRN_BENCH_PARTS?.split(',')
  const clients = allClients.filter(({ name }) => parts?.includes(name) ?? true)
  const probes = Object.entries(allProbes).filter(([name]) => parts?.includes(name) ?? true)
  if (clients.length + probes.length === 0) {
    const known = [...allClients.map(({ name }) => name), ...Object.keys(allProbes)]
    return [{ what: 'office', skipped: `CAIRN_BENCH_PARTS names none of ${known.join(', ')}` }]
  }
  const setup = await officeSetup(context)
  if ('missing' in setup) return [{ what: 'office', skipped: setup.missing }]
  const rows = await builds(setup, clients, measureRound)
  if (probes.length > 0)
    await withFleet(setup, { nodes: 2 }, async (fleet) => {
      for (const [name, measure] of probes) {
        setup.signal.throwIfAborted()
        context.say(name)
        const found = await measure(setup, fleet).catch((error): Row[] => [
          { what: name, skipped: reason(error).missing },
        ])
        rows.push(...found.map((row) => ({ ...row, section: `${name}, ${setup.conditions}` })))
      }
    })
  return rows
}
