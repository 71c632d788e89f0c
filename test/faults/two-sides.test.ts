/**
 * An office and the primary that do not hear of each other, and both publish the same versions, with a lease and without: whoever
 * reads, wherever and whenever, gets one digest of each. The database is real, and a cable connects the sides.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { Cable } from '../support/cable.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import type { Part, ProcessFleet } from '../support/processes.js'
import { mixedFleet } from './mixed-fleet.js'

const PATHS = ['leased/before', 'leased/during', 'free/before', 'free/during']

describe('two sides that publish the same version', () => {
  let cable: Cable
  let fleet: ProcessFleet
  /** By path, the digests that anybody was ever given. */
  const seen = new Map<string, Set<string>>()
  const sides = () => [fleet.primary, ...fleet.nodes]
  const health = async ({ url }: Part) => (await (await fetch(`${url}/health`)).json()) as Record<string, unknown>
  const at = ({ url }: Part, path: string) => `${url}/repository/files/${path}`
  const put = async (part: Part, path: string) => {
    const init = { method: 'PUT', headers: { authorization: fleet.admin }, body: `${path} of ${part.url}` }
    return (await fetch(at(part, path), init)).status
  }
  /** All sides at once. */
  const race = async (path: string) => {
    const statuses = await Promise.all(sides().map((part) => put(part, path)))
    await look()
    return statuses
  }
  const look = async () => {
    for (const path of PATHS)
      for (const part of sides()) {
        const reply = await fetch(at(part, path))
        const body = Buffer.from(await reply.arrayBuffer())
        if (reply.status !== 200) continue
        const digest = createHash('sha256').update(body).digest('hex')
        seen.set(path, (seen.get(path) ?? new Set()).add(digest))
      }
  }

  before(async () => {
    const fleetPort = await freePort()
    cable = await Cable.to(fleetPort)
    const fleetUrl = `https://127.0.0.1:${cable.port}`
    // Without a name, the site follows from the round trip, which is long on a busy machine.
    fleet = await mixedFleet({ nodes: 2, node: { site: 'office' }, primary: { fleetPort, fleetUrl } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
    await fleet.api('POST', '/api/v1/leases', { repository: 'files', node: 'node-1', names: ['leased/*'], copies: 1 })
    const { number } = await health(fleet.primary)
    for (const node of fleet.nodes)
      await until(async () => (await health(node)).peers === 1 && Number((await health(node)).number) >= Number(number))
  })
  after(async () => {
    await fleet.close()
    await cable.close()
  })

  it('connected, one of all has it: who is first at the site of the lease, or anywhere', async () => {
    const [primary, ...site] = await race('leased/before')
    assert.deepEqual([primary, ...site.sort()], [409, 201, 409])
    assert.deepEqual((await race('free/before')).sort(), [201, 409, 409])
  })

  it('cut off from each other, the site of the lease has what is on lease, and the primary the rest', async () => {
    cable.cut()
    for (const node of fleet.nodes) await until(async () => (await health(node)).primary === 'unreachable')
    const [primary, ...site] = await race('leased/during')
    assert.deepEqual([primary, ...site.sort()], [409, 201, 409])
    assert.deepEqual(await race('free/during'), [201, 503, 503])
  })

  it('together again, all have the same, and nobody was ever given anything else', async () => {
    cable.mend()
    for (const path of PATHS)
      for (const part of sides())
        await untilDespiteErrors(async () => {
          await look()
          return (await fetch(at(part, path))).status === 200
        })
    assert.deepEqual(
      PATHS.map((path) => seen.get(path)?.size),
      [1, 1, 1, 1],
    )
  })
})
