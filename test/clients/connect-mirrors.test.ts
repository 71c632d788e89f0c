/** With real clients, `cairn connect --check` depends neither on an upstream nor on the primary. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it } from 'node:test'
import type { TestFleet } from '../support/fleet.js'
import { missing } from './client.js'
import { CLIENTS, type ConnectedClient, FORMATS, fleetWithPackages, laptop, newToken } from './connect-clients.js'

describe('cairn connect with mirrors whose upstream fails', () => {
  const asked: string[] = []
  const upstream = createServer(({ url = '' }, reply) => {
    asked.push(url)
    reply.writeHead(400).end()
  })
  let fleet: TestFleet
  let node: string

  before(async () => {
    fleet = await fleetWithPackages()
    await once(upstream.listen(0, '127.0.0.1'), 'listening')
    const upstream_url = `http://127.0.0.1:${(upstream.address() as AddressInfo).port}/`
    for (const format of FORMATS) {
      await fleet.api('DELETE', `/api/v1/repositories/${format}-all`)
      const mirror = { key: `${format}-up`, format, repo_type: 'remote', is_public: true, upstream_url }
      // A mirror for Docker has the root of the host, so it gets all names of images.
      await fleet.api('POST', '/api/v1/repositories', { ...mirror, ...(format === 'oci' && { hosts: ['*'] }) })
    }
    await fleet.settled()
    node = fleet.nodeUrls[0] ?? ''
  })
  after(async () => {
    upstream.close().closeAllConnections()
    await fleet.close()
  })

  async function passesCheck(one: ConnectedClient, token: string | undefined): Promise<void> {
    const { cairn } = await laptop(fleet, { ...one, project: {} }, token)
    const connected = await cairn([
      '--url',
      node,
      '--client',
      one.name,
      ...(token ? ['--node', 'node-1'] : ['--anonymous']),
    ])
    assert.equal(connected.code, 0, connected.output)
    asked.length = 0
    const { code, output } = await cairn(['--check'])
    assert.deepEqual({ code, asked }, { code: 0, asked: [] }, output)
  }

  for (const one of CLIENTS)
    it(`${one.client.name} passes the check, which asks no upstream`, missing(one.client), async () =>
      passesCheck(one, (await newToken(fleet)).value),
    )

  describe('at a node that is cut off', () => {
    before(() => fleet.stopPrimary())
    for (const one of CLIENTS)
      it(`${one.client.name} passes the check without a log-in`, missing(one.client), () => passesCheck(one, undefined))
  })
})
