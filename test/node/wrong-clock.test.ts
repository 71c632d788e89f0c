/** A node measures a minimum age by the primary's time, whatever its own clock says. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { DAY_MS } from '../../protocol/registry/rules/minimum-age.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

describe('a minimum age at a node that is cut off', () => {
  const moved = { wallMs: 0, steadyMs: 0 }
  let upstream: ScriptedUpstream
  let fleet: TestFleet
  const statuses = () =>
    Promise.all(
      ['old', 'young'].map(async (name) => {
        const reply = await fetch(`${fleet.nodeUrls[0]}/repository/files/${name}`)
        await reply.arrayBuffer()
        return reply.status
      }),
    )

  before(async () => {
    upstream = await scriptedUpstream()
    for (const [name, days] of Object.entries({ old: 30, young: 1 })) {
      const modified = new Date(Date.now() - days * DAY_MS).toUTCString()
      upstream.answer(`/${name}`, bytes(Buffer.from(name), { 'last-modified': modified }))
    }
    const clock = { wallMs: () => Date.now() + moved.wallMs, steadyMs: () => performance.now() + moved.steadyMs }
    fleet = await testFleet({ nodes: 1, clocks: [clock], primary: { upstreamAllow: ['127.0.0.1'] } })
    const remote = { format: 'generic', repo_type: 'remote', is_public: true, upstream_url: upstream.url }
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', ...remote })
    await fleet.settled()
    assert.deepEqual(await statuses(), [200, 200])
    await fleet.api('PATCH', '/api/v1/repositories/files', { minimum_age_days: 3 })
    await fleet.settled()
    await fleet.stopPrimary()
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  for (const days of [365, -365])
    it(`stays as it is when the node's clock leaps by ${days} days`, async () => {
      moved.wallMs = days * DAY_MS
      assert.deepEqual(await statuses(), [200, 403])
    })

  it('ends when the time has really passed', async () => {
    moved.wallMs = moved.steadyMs = 3 * DAY_MS
    assert.deepEqual(await statuses(), [200, 200])
  })
})
