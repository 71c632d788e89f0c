/** The REST client of the command line. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Client } from '../../deploy/client.js'
import { scriptedUpstream } from '../support/upstream.js'

it('a command whose request times out says that there is no reply', async (t) => {
  const silent = await scriptedUpstream(() => undefined)
  t.after(() => silent.close())
  const client = new Client({ url: silent.url.replace(/\/$/, ''), token: undefined })
  await assert.rejects(client.call('GET /repositories', { deadlineMs: 1 }), {
    kind: 'unavailable',
    message: /^There is no reply from .*Not done after 1 ms/,
  })
})
