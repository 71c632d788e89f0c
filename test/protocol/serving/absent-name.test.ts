/** The name in the trials of `cairn connect --check`. test/clients/connect-mirrors.test.ts has the real clients. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it } from 'node:test'
import { ABSENT } from '../../../protocol/format/absent-name.js'
import { basicAuthorization } from '../../../protocol/format/client-setup.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../../support/fleet.js'

describe("the name for a client's trial", () => {
  const upstream = createServer((_, reply) => reply.end('anything'))
  let fleet: TestFleet
  before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening')
    const upstream_url = `http://127.0.0.1:${(upstream.address() as AddressInfo).port}/`
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    for (const fields of [{ key: 'own' }, { key: 'mirror', repo_type: 'remote', upstream_url }])
      await fleet.api('POST', '/api/v1/repositories', { format: 'generic', is_public: false, ...fields })
    await fleet.api('POST', '/api/v1/users', { username: 'guest', password: ADMIN_PASSWORD })
    await fleet.api('POST', '/api/v1/grants', { user: 'guest', repository: 'own', actions: ['read'], path: 'docs/' })
  })
  after(async () => {
    upstream.close().closeAllConnections()
    await fleet.close()
  })

  async function status(path: string, authorization: string | undefined, init: RequestInit = {}): Promise<number> {
    const headers = authorization === undefined ? {} : { authorization }
    const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, { ...init, headers })
    await reply.arrayBuffer()
    return reply.status
  }

  it('a mirror does not fetch cairn-connect-check from its upstream, but fetches longer names', async () => {
    const paths = [ABSENT, `a/${ABSENT}/b`, `${ABSENT}.log`, `my-${ABSENT}/b`]
    const statuses = await Promise.all(paths.map((path) => status(`mirror/${path}`, fleet.admin)))
    assert.deepEqual(statuses, [404, 404, 200, 200])
  })

  it('a local cairn-connect-check is served to its readers, and is "not found" for readers of other paths', async () => {
    const [path, upload] = [`own/${ABSENT}/a.txt`, { method: 'PUT', body: 'text' }]
    const guest = basicAuthorization('guest', ADMIN_PASSWORD)
    assert.equal(await status(path, fleet.admin, upload), 201)
    const statuses = await Promise.all([fleet.admin, guest, undefined].map((who) => status(path, who)))
    assert.deepEqual(statuses, [200, 404, 401])
    assert.deepEqual([await status(path, guest, upload), await status('own/other/a.txt', guest)], [403, 403])
  })
})
