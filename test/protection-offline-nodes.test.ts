/** The area Protection does not promise that nobody gets a blocked version while a node has not received the block. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { guardList } from '../protocol/api/shapes/protection.js'
import { StagedFleet } from './releases/staged-fleet.js'
import { until } from './support/fleet.js'
import { testDatabase } from './support/postgres.js'

it('the overview names a node that lacks a new block or rejects the log, until the node is back', async (t) => {
  const database = await testDatabase()
  const { fleet, admin } = await StagedFleet.open({ nodes: 1, primary: { databaseUrl: database.url } })
  t.after(async () => {
    await fleet.close()
    await database.close()
  })
  const guardsWithGap = async (options = '', who = 'Offline nodes'): Promise<string> => {
    const { items } = guardList.parse({ items: await admin.json(`protection${options}`) })
    const named = items.filter(({ gaps }) =>
      gaps.some(({ reason }) => reason.startsWith(who) && reason.endsWith(': node-1.')),
    )
    return named.map(({ guard }) => guard).join()
  }
  for (const key of ['held', 'other']) await admin.run(`repo create ${key} --format npm`)
  const [{ id }] = await admin.json('node list')
  await admin.run(`node update ${id} --repository held`)
  await until(async () => (await admin.json('node list'))[0].status === 'online')
  await fleet.stopNode(0)
  await fleet.api('POST', '/api/v1/rules/blocks', { format: 'npm', name: 'worm', reason: 'It spreads' })
  await until(async () => {
    await database.pool.query("update node_status set at = now() - interval '10 minutes'")
    return (await guardsWithGap()) === 'blocks'
  })
  assert.equal(await guardsWithGap(' --repository held'), 'blocks')
  assert.equal(await guardsWithGap(' --repository other'), '')

  const contradiction = { sentence: 'The log was forked', notes: ['', ''], at: new Date().toISOString() }
  await database.pool.query('update node_status set at = now(), status = status::jsonb || $1::jsonb', [
    { contradiction },
  ])
  assert.equal(await guardsWithGap('', 'Nodes that reject'), 'blocks')

  await fleet.startNode(0)
  await until(async () => (await guardsWithGap('', '')) === '')
})
