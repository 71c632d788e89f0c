/** How an outdated node finds out whether it may send a file from its own cache. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { isSameFile } from '../../node/outdated/same-file.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'
import { requestOf } from '../support/request.js'

it('an outdated node does not wait for the record of a file that only the primary knows', async () => {
  const clock: TimerClock = {
    now: () => 0,
    after: (_, call) => {
      const timer = setImmediate(call)
      return () => clearImmediate(timer)
    },
  }
  const request = requestOf('GET', '/repository/far/file')
  const found = async (): Promise<Reply> => ({ status: 200, headers: { 'x-checksum-sha256': 'a'.repeat(64) } })
  assert.equal(await isSameFile(request, found, found, clock), true)
  assert.equal(await isSameFile(request, found, () => new Promise<Reply>(() => undefined), clock), false)
})
