/** A virtual Maven repository with two upstreams, made through REST, while the first upstream and then the primary are gone. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { cairn } from '../deploy/scripted.js'
import { type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../support/upstream.js'

describe('a virtual Maven repository with two upstreams', () => {
  let [fleet, vendor, open] = [] as unknown as [TestFleet, ScriptedUpstream, ScriptedUpstream]
  let vendorStatus = 404
  const pom = (name: string, version: string) => `/org/${name}/${version}/${name}-${version}.pom`
  const statusOf = async (at: string | undefined, path: string) => {
    const reply = await fetch(`${at}/repository/all${path}`)
    await reply.arrayBuffer()
    return reply.status
  }
  const create = (key: string, fields: object) =>
    fleet.api('POST', '/api/v1/repositories', { key, format: 'maven', is_public: true, ...fields }) as Promise<
      Record<string, unknown>
    >

  before(async () => {
    vendor = await scriptedUpstream((...given) => status(vendorStatus)(...given))
    open = await scriptedUpstream()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    const list = '<metadata><versioning><versions><version>7</version></versions></versioning></metadata>'
    vendor.answer('/org/both/maven-metadata.xml', bytes(Buffer.from(list)))
    for (const path of [pom('both', '3'), pom('both', '4'), pom('rope', '1'), pom('unasked', '1')])
      open.answer(path, bytes(Buffer.from('<project/>')))
    await create('vendor', { repo_type: 'remote', upstream_url: vendor.url })
    await create('open', { repo_type: 'remote', upstream_url: open.url })
  })
  after(() => Promise.all([fleet?.close(), vendor?.close(), open?.close()]))

  it('merges its remote members when it is new, unlike one of another format, until that is switched off', async () => {
    const all = await create('all', { repo_type: 'virtual', members: ['vendor', 'open'] })
    const other = await create('other', { repo_type: 'virtual', format: 'npm' })
    assert.deepEqual([all.merge_remote_members, other.merge_remote_members], [true, false])
    await assert.rejects(create('local', { merge_remote_members: true }), /Only a virtual repository/)
    await until(async () => (await statusOf(fleet.nodeUrls[0], pom('both', '3'))) === 200)
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
    await cairn(['repo', 'update', 'all', '--no-merge-remote-members'], { folder: fleet.dir, environment })
    assert.equal(await statusOf(fleet.primaryUrl, pom('both', '4')), 404)
  })

  it('serves what the failing upstream had lacked after a restart, also at a node without the primary', async () => {
    const [node] = fleet.nodeUrls
    await until(async () => (await statusOf(node, pom('both', '4'))) === 404)
    assert.equal(await statusOf(node, pom('rope', '1')), 200)
    vendorStatus = 503
    await fleet.stopNode(0)
    await fleet.stopPrimary()
    await fleet.startNode(0)
    assert.deepEqual([await statusOf(node, pom('rope', '1')), await statusOf(node, pom('unasked', '1'))], [200, 503])
    await fleet.startPrimary()
    const atPrimary = (name: string) => statusOf(fleet.primaryUrl, pom(name, '1'))
    assert.deepEqual([await atPrimary('rope'), await atPrimary('unasked')], [200, 503])
  })

  it('a node without the primary serves a snapshot’s cached file of the second upstream', async () => {
    const [first, second] = [await scriptedUpstream(status(404)), open]
    second.answer('/tool.bin', bytes(Buffer.from('tool')))
    for (const [key, { url }] of Object.entries({ first, second }))
      await create(key, { format: 'generic', repo_type: 'remote', upstream_url: url })
    await create('files', { format: 'generic', repo_type: 'virtual', members: ['first', 'second'] })
    const read = async (at: string | undefined, key: string) => (await fetch(`${at}/repository/${key}/tool.bin`)).text()
    try {
      assert.equal(await read(fleet.primaryUrl, 'files'), 'tool')
      await fleet.api('POST', '/api/v1/repositories/files/snapshots', { name: 'frozen' })
      await untilDespiteErrors(async () => (await read(fleet.nodeUrls[0], 'frozen')) === 'tool')
    } finally {
      await first.close()
    }
    await fleet.stopNode(0)
    await fleet.stopPrimary()
    await fleet.startNode(0)
    assert.equal(await read(fleet.nodeUrls[0], 'frozen'), 'tool')
  })
})
