/** Rules about Debian packages, in local repositories and for those of an upstream, and both kinds in a virtual repository. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import type { RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { type Listening, serve } from '../../../protocol/http/engine/server.js'
import { debOf } from '../../support/debian-package.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { ORIGIN } from '../../support/request.js'

const rules: RepositoryRules = {
  cooldownDays: 7,
  cooldownExceptions: ['moss'],
  blocked: [{ name: 'moss', versions: '<1:1.0-2', reason: 'it is broken' }],
  reservedNames: [],
  mergedNames: [],
}

describe('Debian repositories with rules and upstreams', () => {
  let fleet: MemoryFleet
  let upstream: Listening
  let send: Send
  const get = (path: string) => send(`${ORIGIN}/repository/${path}`)

  before(async () => {
    fleet = await MemoryFleet.open()
    send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const settings = { host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }
    upstream = await serve(
      settings,
      async (request) => (await fleet.primary.handle(request)) ?? { status: 404, headers: {} },
    )
    await fleet.repository('free', 'debian')
    await fleet.repository('ruled', 'debian', { rules })
    await fleet.repository('far', 'debian', { type: 'remote', upstream: `${upstream.url}/repository/free`, rules })
    const packages = ['1:1.0-1', '1:1.0-2'].map((version) => debOf({ package: 'moss', version }))
    for (const key of ['free', 'ruled'])
      for (const body of [...packages, debOf({ package: 'leaf' })])
        assert.equal(
          (await send(`${ORIGIN}/repository/${key}/pool/stable/main/upload`, { method: 'PUT', body })).status,
          201,
        )
    await fleet.repository('own', 'debian')
    const members = ['own', 'far']
    await fleet.repository('mixed', 'debian', { type: 'virtual', members })
    const own = `${ORIGIN}/repository/own/pool/own/main/upload`
    assert.equal((await send(own, { method: 'PUT', body: debOf({ package: 'fern' }) })).status, 201)
    await fleet.indexer.settled()
  })
  after(async () => {
    await upstream.close({ graceMs: 0 })
    await fleet.close()
  })

  it('indexes leave out versions that are blocked, and their files are refused with the reason', async () => {
    const list = await get('ruled/dists/stable/main/binary-amd64/Packages.gz')
    const versions = gunzipSync(Buffer.from(await list.arrayBuffer()))
      .toString()
      .match(/^Version: .*$/gm)
    assert.deepEqual(versions, ['Version: 1.0', 'Version: 1:1.0-2'])
    const refused = await get('ruled/pool/moss/1:1.0-1/moss_1.0-1_amd64.deb')
    assert.equal(refused.status, 403)
    assert.match(await refused.text(), /it is broken/)
  })

  it('suites that an earlier version published get packages for every architecture into all lists at the next start', async () => {
    const { scope } = await fleet.repository('old', 'debian')
    const body = debOf({ package: 'fern', architecture: 'all' })
    await send(`${ORIGIN}/repository/old/pool/stable/main/upload`, { method: 'PUT', body })
    await fleet.indexer.settled()
    const made = await fleet.ledger.state.version(scope, 'dists/stable/', '')
    assert.ok(made)
    const files = made.files.filter(({ path }) => !/binary-(?!all)/.test(path))
    const { lists } = JSON.parse(made.meta) as { lists: Record<string, string> }
    const path = 'dists/stable/main/binary-all/Packages.gz'
    const manifest = { ...made, files, meta: JSON.stringify({ lists: { [path]: lists[path] }, lasting: [] }) }
    await fleet.ledger.commit({ scope, by: 'test', redeploy: true, steps: [{ kind: 'publish', manifest }] })
    const listed = () => get(`old/${path.replace('all', 'amd64')}`)
    assert.equal((await listed()).status, 404)
    fleet.indexer.start()
    await fleet.indexer.settled()
    assert.match(gunzipSync(Buffer.from(await (await listed()).arrayBuffer())).toString(), /^Package: fern$/m)
  })

  it('a virtual repository signs all suites with its own key, also those that only an upstream has', async () => {
    for (const suite of ['own', 'stable']) {
      const release = await (await get(`mixed/dists/${suite}/InRelease`)).text()
      assert.match(release, /^Label: mixed$/m)
    }
    // The key contains the name of the repository that signs with it.
    const key = Buffer.from(await (await get('mixed/key.gpg')).arrayBuffer())
    assert.ok(key.includes('mixed'), key.toString('latin1'))
    assert.equal((await get('mixed/pool/fern/1.0/fern_1.0_amd64.deb')).status, 200)
  })

  it("a cooldown applies to an upstream's packages, and not to its indexes and keys", async () => {
    for (const path of ['dists/stable/InRelease', 'dists/stable/main/binary-amd64/Packages.gz', 'key.asc'])
      assert.equal((await get(`far/${path}`)).status, 200, path)
    const refused = await get('far/pool/leaf/1.0/leaf_1.0_amd64.deb')
    assert.equal(refused.status, 403)
    assert.match(await refused.text(), /minimum age of 7 days/)
  })
})
