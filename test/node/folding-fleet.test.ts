/** A real node that may hold one repository, in a fleet whose log is long enough to be folded. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { RunningPart } from '../../protocol/process/settings.js'
import { nodeAt, type TestFleet, testFleet, until } from '../support/fleet.js'
import { startNode } from '../support/parts.js'

const [WRITERS, FILES_EACH] = [20, 55]
/** A length of the log between two entries that the node may not see. */
const FOLDED = '/api/v1/log/consistency?from=601&to=1100'

describe('a limited node in a fleet with a long log', () => {
  let fleet: TestFleet
  let node: RunningPart
  let id: string
  const put = async (path: string) => {
    const request = { method: 'PUT', body: 'contents', headers: { authorization: fleet.admin } }
    assert.equal((await fetch(`${fleet.primaryUrl}/repository/${path}`, request)).status, 201)
  }
  const status = async (path: string) => (await fetch(node.url + path)).status
  const proofAt = async (url: string) => ((await (await fetch(url + FOLDED)).json()) as { proof?: string }).proof

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    for (const key of ['own', 'other'])
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'generic', is_public: true })
    await put('own/old')
    await Promise.all(
      Array.from({ length: WRITERS }, async (_, writer) => {
        for (let i = 0; i < FILES_EACH; i++) await put(`other/${writer}-${i}`)
      }),
    )
    const draft = { name: 'limited', repositories: ['own'] }
    const joined = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as { id: string; join_token: string }
    id = joined.id
    node = await startNode(await nodeAt(fleet.dir, 7, joined.join_token), { version: '0.0.0-test', far: 5 })
    await until(async () => /"records":"complete"/.test(await (await fetch(`${node.url}/health`)).text()))
    assert.equal(await status('/repository/own/old'), 200)
  })
  after(async () => {
    await node.close()
    await fleet.close()
  })

  it('serves and proves its old files without the primary, which it needs only for an old checkpoint', async () => {
    await fleet.stopPrimary()
    await until(async () => (await status(FOLDED)) === 503)
    assert.equal(await status('/repository/own/old'), 200)
    assert.equal(await status('/api/v1/repositories/own/proof/old'), 200)
    await fleet.startPrimary()
    const proof = (await proofAt(fleet.primaryUrl)) ?? assert.fail()
    await until(async () => (await proofAt(node.url)) === proof)
  })

  it('serves the old files of a repository that it is given later', async () => {
    await fleet.api('PATCH', `/api/v1/edge-nodes/${id}`, { repositories: ['own', 'other'] })
    await until(async () => (await status('/repository/other/0-20')) === 200)
    assert.equal(await status('/api/v1/repositories/other/proof/0-20'), 200)
  })
})
