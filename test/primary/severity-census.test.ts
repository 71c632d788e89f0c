/** When a request waits for the count of versions by severity. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type CensusParts, SeverityCensus } from '../../primary/protection/severities/census.js'

it('a request does not wait for a count of severities if the last one took longer than it can wait', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const query = async () => ({ rows: [] })
  const client = { query, release: () => undefined }
  const head = { epoch: 1, number: 1 }
  let [countMs, stored] = [0, Promise.resolve(new Map())]
  const repositories = () => {
    nowMs += countMs
    return []
  }
  const census = new SeverityCensus({
    pool: { connect: async () => client },
    metadata: { head, repositories },
    advisories: { known: { lists: { revision: 1, behind: 0 } }, catchUp: query },
    inventory: { onAdded: () => undefined, catchUp: query },
    storedVersions: () => stored,
    nowMs: () => 0,
    ending: new AbortController().signal,
    onFault: assert.ifError,
  } as unknown as CensusParts)
  assert.equal(await census.renewBriefly(), true)

  head.number++
  countMs = 10_000
  assert.equal(await census.renewBriefly(), true)

  head.number++
  nowMs += 3_600_000
  const reading = Promise.withResolvers<Map<string, never>>()
  stored = reading.promise
  assert.equal(await Promise.race([census.renewBriefly(), setImmediate('waited')]), false)
  reading.resolve(new Map<string, never>())
  await census.close()
  assert.equal(await census.renewBriefly(), true)
})
