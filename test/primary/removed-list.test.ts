import assert from 'node:assert/strict'
import { it } from 'node:test'
import { formats } from '../../formats/index.js'
import { removedEndpoint } from '../../primary/packages/repositories/removed.endpoints.js'
import { serveApi } from '../../protocol/rest/api/serve.js'
import { grant, MemoryFleet } from '../support/memory-fleet.js'
import { bodyOf, requestOf } from '../support/request.js'

it('the pages of removed versions are full, and their cursors name nothing that the reader may not see', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  await fleet.repository('files', 'generic', { public: false })
  await fleet.configure([grant('bob', 'files', { path: 'open/' })])
  // The removals 500, 499 … 1; every 200th is of a file that the reader may see.
  const removals = Array.from({ length: 500 }, (_, i) => {
    const path = `${i % 200 === 199 ? 'open' : 'hush'}/${i}`
    return {
      since: 500 - i,
      value: JSON.stringify({ package: path, version: '', files: [{ path }], removedAt: fleet.now() }),
    }
  })
  const query = async ({ values: [, before, limit] }: { values: [string, number, number] }) => ({
    rows: removals.filter(({ since }) => since < before).slice(0, limit),
  })
  const pool = { query } as never
  const parts = { pool, gate: fleet.gate, formats, restoreDays: 1, nowMs: () => Date.parse(fleet.now()) }
  const api = serveApi([removedEndpoint(parts)], { metadata: fleet.ledger.state, gate: fleet.gate })
  const bob = await fleet.gate.authenticate(`Bearer ${await fleet.token('bob')}`)
  const page = async (more: string) => {
    const reply = await api(requestOf('GET', `/api/v1/repositories/files/removed?limit=1${more}`), bob)
    assert.ok(reply)
    const { items, next } = JSON.parse(String(await bodyOf(reply)))
    return [...items.map(({ path }: { path: string }) => path), next]
  }
  assert.deepEqual(await page(''), ['open/199', '301'])
  assert.deepEqual(await page('&after=301'), ['open/399', null])
})
