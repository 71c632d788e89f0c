/** Conditional requests to a server without ETags that answers 304 for every file that is not newer, as Apache and Go's file server do. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { guard } from '../../../../primary/network/guard.js'
import { UpstreamClient } from '../../../../primary/packages/upstream/client.js'
import { scriptedUpstream } from '../../../support/upstream.js'

const day = (number: number) => new Date(Date.UTC(2026, 0, number)).toUTCString()

for (const [title, headers, status, requests] of [
  ['an unchanged file costs one request', { date: day(11), 'last-modified': day(10) }, 304, 1],
  ['a file is fetched again after the clock of its upstream was set back', { date: day(9) }, 200, 2],
  ['a file is fetched again after an older one has replaced it', { date: day(11), 'last-modified': day(9) }, 200, 2],
] as const)
  it(title, async (t) => {
    const upstream = await scriptedUpstream((request, response) =>
      response.writeHead(request.headers['if-modified-since'] ? 304 : 200, headers).end(),
    )
    const client = new UpstreamClient({ guard: guard(['127.0.0.1']) })
    t.after(async () => {
      await client.close()
      await upstream.close()
    })
    const reply = await client.get(new URL(upstream.url), { headers: { 'if-modified-since': day(10) } })
    reply.cancel()
    assert.deepEqual([reply.status, upstream.asked.length], [status, requests])
  })
