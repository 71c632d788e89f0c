/** The area Protection does not promise that nobody gets a blocked version while a node has not received the block. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { doctorShape } from '../protocol/rest/shapes/doctor.js'
import { guardList } from '../protocol/rest/shapes/protection.js'
import { affected, imported, osv } from './advisories/osv.js'
import { StagedFleet } from './releases/staged-fleet.js'
import { until } from './support/fleet.js'
import { testDatabase } from './support/postgres.js'

it('the overview names a node that lacks a new block, rejects the log or is too old for a rule, until the node is back', async (t) => {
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

  // The heartbeat of a node of 0.1.0 has no capability.
  await database.pool.query(
    `update node_status set status = status::jsonb - '{capability,contradiction,traffic}'::text[] || '{"version":"0.1.0"}'`,
  )
  const unenforced = async (): Promise<string> => (await admin.json('node list'))[0].cannot_enforce.join()
  assert.doesNotMatch(await unenforced(), /licences/)
  await fleet.api('POST', '/api/v1/rules/blocks', {
    format: 'npm',
    licence: 'AGPL*',
    reason: 'It is not ours to share',
  })
  assert.match(await unenforced(), /blocks of licences/)
  const outdated = 'Nodes that are not upgraded cannot enforce blocks of licences'
  assert.equal(await guardsWithGap('', outdated), 'blocks')
  assert.equal(await guardsWithGap(' --repository other', outdated), '')
  const { findings } = doctorShape.parse(await fleet.api('GET', '/api/v1/doctor'))
  const upgrade = findings.find(({ remedy }) => remedy === 'Finish the upgrade')
  assert.match(
    `${upgrade?.state} ${upgrade?.text}`,
    /^warning Node node-1 runs 0\.1\.0.* cannot enforce blocks of licences/,
  )

  // A single notice covers no repository, and blocks in all of them.
  await imported(fleet, 'files', osv('MAL-0000-1', affected('npm', 'worm', '', { versions: ['1.0.0'] })))
  assert.equal(await guardsWithGap('', 'Nodes that are not upgraded'), 'malware,blocks')

  await database.pool.query("update node_status set at = now() + interval '1 year'")
  assert.equal((await admin.json('node list'))[0].status, 'offline')

  await fleet.startNode(0)
  await until(async () => (await guardsWithGap('', '')) === '')
})
