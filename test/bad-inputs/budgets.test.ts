/** Inputs that are costly to read get an answer that names the limit, and honest ones of ten times the usual size are accepted. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { COSTLY_REQUESTS, prepareCostlyRequests, sendCostly } from '../support/costly-requests.js'
import { type TestFleet, testFleet } from '../support/fleet.js'

describe('budgets of the primary', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet()
    await prepareCostlyRequests(fleet.api)
  })
  after(() => fleet.close())

  for (const request of COSTLY_REQUESTS)
    it(`${request.what} is answered with ${request.status}`, async () => {
      const sender = { url: fleet.primaryUrl, authorization: fleet.admin, copy: 0 }
      const { status, said } = await sendCostly(request, request.body(), sender)
      assert.match(said, request.says)
      assert.equal(status, request.status)
    })
})
