/** What a developer in a far office waits for, with a node and without. The README describes the method and the variables. */
import type { Bench, Context, Row } from '../bench.js'
import { builds } from '../office/builds.js'
import { CLIENTS, QUICK_CLIENTS } from '../office/clients/clients.js'
import { listingRows } from '../office/listing.js'
import { missRows } from '../office/misses.js'
import { revocationRows } from '../office/revocation.js'
import { officeSetup, withFleet } from '../office/setup.js'
import { reason } from '../projects/project.js'

export const farOffice: Bench = {
  name: 'office',
  title: 'real builds in an office far from the primary: through its node, and straight from the upstream',
  run,
}

/** These parts share a fleet. The last one leaves the line busy. */
const PROBES = { misses: missRows, listing: listingRows, revocation: revocationRows }

async function run(context: Context): Promise<Row[]> {
  const parts = process.env.CAIRN_BENCH_PARTS?.split(',')
  const clients = parts ? CLIENTS.filter(({ name }) => parts.includes(name)) : context.quick ? QUICK_CLIENTS : CLIENTS
  const probes = Object.entries(PROBES).filter(([name]) => parts?.includes(name) ?? true)
  if (clients.length + probes.length === 0) {
    const known = [...CLIENTS.map(({ name }) => name), ...Object.keys(PROBES)]
    return [{ what: 'office', skipped: `CAIRN_BENCH_PARTS names none of ${known.join(', ')}` }]
  }
  const setup = await officeSetup(context)
  if ('missing' in setup) return [{ what: 'office', skipped: setup.missing }]
  const rows = await builds(setup, clients)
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
