/** kill -9 at every step of a rotation of the log's key: one key signs afterwards, which the log names, and the node knows it. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import type { Failpoint } from '../../protocol/runtime/failpoint.js'
import { until } from '../support/fleet.js'
import type { Part, ProcessFleet } from '../support/processes.js'
import { mixedFleet } from './mixed-fleet.js'

const AT_PRIMARY: Failpoint[] = ['before-commit', 'committed', 'before-sign', 'before-feed']

describe('a process killed while the key of the log is replaced', () => {
  let fleet: ProcessFleet
  const node = (): Part => fleet.nodes[0] ?? assert.fail()
  const told = async ({ url }: Part) => (await (await fetch(`${url}/api/v1/log`)).json()) as { key: string }
  const rotate = () => fleet.api('POST', '/api/v1/log/rotate-key', { overlap_days: 0 })
  /** Something new is published, and reaches the node, which believes whom the primary says. */
  const goesOn = async () => {
    const path = `repository/files/${randomBytes(6).toString('hex')}`
    const headers = { authorization: fleet.admin }
    const reply = await fetch(`${fleet.primary.url}/${path}`, { method: 'PUT', headers, body: 'x' })
    assert.equal(reply.status, 201)
    await until(async () => (await fetch(`${node().url}/${path}`)).status === 200)
    assert.equal((await told(node())).key, (await told(fleet.primary)).key)
  }

  before(async () => {
    fleet = await mixedFleet({ nodes: 1 })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
    await goesOn()
  })
  after(() => fleet.close())

  for (const step of AT_PRIMARY)
    it(`at the primary: ${step}`, async () => {
      const before = (await told(fleet.primary)).key
      await fleet.primary.kill()
      await fleet.primary.start(step)
      // Whether it was answered depends on the step.
      await rotate().catch(() => undefined)
      await fleet.primary.ended()
      assert.equal(fleet.primary.exit, 'SIGKILL')
      await fleet.primary.start()
      assert.equal((await told(fleet.primary)).key === before, step === 'before-commit')
      await goesOn()
      await rotate()
      await goesOn()
    })

  it('at a node that hears of it', async () => {
    await node().kill()
    await node().start('before-apply')
    await rotate()
    await node().ended()
    assert.equal(node().exit, 'SIGKILL')
    await node().start()
    await goesOn()
  })
})
