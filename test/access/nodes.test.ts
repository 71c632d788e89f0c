/** What a real node serves when its limits exclude a repository, and after it was removed from the fleet. */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import type { RunningPart } from '../../protocol/process/settings.js'
import { StagedFleet } from '../releases/staged-fleet.js'
import { nodeAt, until } from '../support/fleet.js'
import { startNode } from '../support/parts.js'
import { newDatabase } from '../support/shared-postgres.js'

describe('what a node serves', () => {
  let staged: StagedFleet
  let databaseUrl: string
  let node: RunningPart | undefined
  let member: { id: string; join_token: string }

  const api = (method: string, path: string, body?: object) => staged.fleet.api(method, `/api/v1/${path}`, body)
  const status = async (path: string) => {
    const reply = await fetch(node?.url + path, { headers: { authorization: staged.fleet.admin } })
    await reply.arrayBuffer()
    return reply.status
  }
  const file = (key: string, name = 'offer.txt') => status(`/repository/${key}/${name}`)
  /** It returns after the first heartbeat. */
  const restart = async () => {
    await node?.close()
    const settings = await nodeAt(staged.fleet.dir, 0, member.join_token)
    node = await startNode({ ...settings, logLevel: 'silent' }, { version: '0.0.0-test' })
  }
  const join = async () => {
    await node?.close()
    node = undefined
    await rm((await nodeAt(staged.fleet.dir, 0, '')).data, { recursive: true, force: true })
    member = (await api('POST', 'edge-nodes', { name: 'office', repositories: ['pub-*'] })) as typeof member
    await restart()
    const head = await staged.head()
    await until(async () => (await status('/ready')) === 200 && (await staged.head(node?.url)) >= head)
  }
  /** Changes the node's record behind the log's back, as a restore of another moment would. */
  const restoreRecord = async (assignment: string) => {
    await staged.fleet.stopPrimary()
    const pool = new pg.Pool({ connectionString: databaseUrl })
    await pool.query(`update record set ${assignment} where kind = 'access' and sub like $1 and until is null`, [
      `${member.id}%`,
    ])
    await pool.end()
    await staged.fleet.startPrimary()
  }

  before(async () => {
    databaseUrl = (await newDatabase()) ?? assert.fail('There is no database')
    staged = await StagedFleet.open({ primary: { databaseUrl } })
    for (const key of ['pub-files', 'secret']) await api('POST', 'repositories', { key, format: 'generic' })
    await api('POST', 'repositories', {
      key: 'pub-all',
      format: 'generic',
      repo_type: 'virtual',
      members: ['pub-files', 'secret'],
    })
    await staged.send('PUT', 'pub-files/offer.txt', 'for the office')
    await staged.send('PUT', 'secret/merger.txt', 'not for the office')
    for (const names of ['secret pub-was-secret', 'pub-all pub-frozen'])
      await staged.admin.run(`repo snapshot ${names}`)
    await join()
  })
  after(async () => {
    await node?.close()
    await staged?.fleet.close()
  })

  it('a node holds a snapshot, or a member of one, only if its limits include the source', async () => {
    for (const key of ['secret', 'pub-all', 'pub-was-secret', 'pub-frozen', 'pub-frozen.secret'])
      assert.equal(await file(key, 'merger.txt'), 404, key)
    for (const key of ['pub-files', 'pub-all', 'pub-frozen']) assert.equal(await file(key), 200, key)
  })

  it('a removed node is not ready and serves nothing, also after a restart without its primary', async () => {
    const answers = () =>
      Promise.all([status('/ready'), file('pub-files'), status('/api/v1/repositories'), status('/health')])
    await api('DELETE', `edge-nodes/${member.id}`)
    await until(async () => (await status('/ready')) === 503)
    assert.deepEqual(await answers(), [503, 503, 503, 200])
    await restart()
    await staged.fleet.stopPrimary()
    await restart()
    assert.deepEqual(await answers(), [503, 503, 503, 200])
    await staged.fleet.startPrimary()
  })

  it('the machine of a removed node joins again with a new token', async () => {
    await join()
    assert.equal(await file('pub-files'), 200)
  })

  it('a node goes on serving when a restored primary does not know it', async () => {
    await restoreRecord(`sub = sub || '-lost', value = replace(value, sub, sub || '-lost')`)
    await restart()
    assert.deepEqual([await status('/ready'), await file('pub-files')], [200, 200])
  })

  it('a node that was removed while it was stopped learns that at its start, and serves again once a primary takes it back', async () => {
    await node?.close()
    node = undefined
    await restoreRecord(
      `sub = replace(sub, '-lost', ''), value = replace(replace(value, '-lost', ''), '"revoked":false', '"revoked":true')`,
    )
    await restart()
    assert.equal(await file('pub-files'), 503)
    await restoreRecord(`value = replace(value, '"revoked":true', '"revoked":false')`)
    await restart()
    assert.equal(await file('pub-files'), 200)
  })
})
