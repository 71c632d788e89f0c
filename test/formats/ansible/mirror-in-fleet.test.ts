/** Descriptions that are fetched on demand, where the real database matters: in snapshots, and beside older nodes. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type GalaxyUpstream, galaxyUpstream } from '../../support/ansible-package.js'
import { type TestFleet, testFleet } from '../../support/fleet.js'
import { type TestDatabase, testDatabase } from '../../support/postgres.js'

describe('an Ansible mirror with a long list', () => {
  let database: TestDatabase
  let fleet: TestFleet
  let upstream: GalaxyUpstream
  const read = async (key: string, path: string) =>
    (await fetch(`${fleet.primaryUrl}/repository/${key}/api/v3/collections/far/${path}`)).text()

  before(async () => {
    upstream = await galaxyUpstream()
    const releases = Array.from({ length: 10 }, (_, i) => ({ version: `1.${9 - i}.0` }))
    for (const name of ['far.lib', 'far.base']) upstream.offer(name, releases)
    database = await testDatabase()
    fleet = await testFleet({ primary: { databaseUrl: database.url, upstreamAllow: ['127.0.0.1'] } })
    const fields = { format: 'ansible', repo_type: 'remote', upstream_url: upstream.url, is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { key: 'far', ...fields })
  })
  after(async () => {
    await fleet.close()
    await Promise.all([database.close(), upstream.close()])
  })

  it('a snapshot describes a version that nobody had asked for', async () => {
    await read('far', 'lib/versions/')
    await fleet.api('POST', '/api/v1/repositories/far/snapshots', { name: 'frozen' })
    assert.equal(upstream.count(upstream.documentPath('far.lib', '1.0.0')), 0)
    assert.match(await read('frozen', 'lib/versions/1.0.0/'), /download_url/)
  })

  it('all versions are described while a node is in use that cannot ask for them', async () => {
    await database.pool.query(`insert into node_status values ('old', now(), '127.0.0.1', '{"capability":5}')`)
    await read('far', 'base/versions/')
    assert.equal(upstream.count(upstream.documentPath('far.base', '1.0.0')), 1)
  })
})
