import assert from 'node:assert/strict'
import { it } from 'node:test'
import { withTemporaryFolder } from '../../deploy/ephemeral.js'
import { KeptAddresses } from '../../node/serving/kept-addresses.js'

it("a node renews the fleet's addresses less and less often until the members change, and keeps them when the primary fails", () =>
  withTemporaryFolder(async (dir) => {
    const book = { primary: ['https://primary.test'], nodes: [] }
    const askedAt: number[] = []
    let seconds = 0
    const json = async (): Promise<unknown> => {
      askedAt.push(seconds)
      return book
    }
    const kept = new KeptAddresses(dir, { reachable: true, json })
    for (; seconds <= 1400; seconds += 5) {
      if (seconds === 1400) kept.membersChanged()
      await kept.renewIfDue(seconds * 1000)
    }
    assert.deepEqual(askedAt, [0, 20, 100, 420, 1320, 1400])
    const restarted = new KeptAddresses(dir, { reachable: true, json: () => Promise.reject(new Error('gone')) })
    await restarted.load()
    assert.deepEqual(await restarted.current(), book)
  }))
