/** The entrance of tunnels at a real primary: that it can be switched off, and that nodes do not lead to it. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { TUNNEL_HEADER, TUNNEL_PATH } from '../../../protocol/http/tunnel/wire.js'
import { parseJoinToken } from '../../../protocol/registry/access/join-token.js'
import { testFleet } from '../../support/fleet.js'

it('tunnels begin only at the primary, and not at all with CAIRN_TUNNELS=no', async (t) => {
  const fleet = await testFleet({ nodes: 1 })
  t.after(() => fleet.close())
  const statusAt = async (url: string | undefined) => {
    const headers = { [TUNNEL_HEADER]: `receive ${'a'.repeat(22)} 0` }
    return (await fetch(url + TUNNEL_PATH, { method: 'POST', headers })).status
  }
  assert.deepEqual([await statusAt(fleet.primaryUrl), await statusAt(fleet.nodeUrls[0])], [410, 404])
  await fleet.stopNode(0)
  await fleet.stopPrimary()
  await fleet.startPrimary({ tunnels: false, publicUrls: ['https://127.0.0.1:1'] })
  assert.equal(await statusAt(fleet.primaryUrl), 403)
  const made = (await fleet.api('POST', '/api/v1/edge-nodes', { name: 'office' })) as { join_token: string }
  assert.equal(parseJoinToken(made.join_token).tunnels, undefined)
})
