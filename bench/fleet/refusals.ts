/** The time from an administrator's request until the last node refuses a download that it served just before. */
import { randomBytes } from 'node:crypto'
import { digestOf } from '../../test/support/oci-registry.js'
import type { Context, Row } from '../bench.js'
import { until } from '../rig/until.js'
import { pullEverywhere, pushImage } from './images.js'
import { IMAGES, type WideFleet } from './wide-fleet.js'

const TOKENS = '/api/v1/auth/tokens'

export async function refusalRows(fleet: WideFleet, { quick, say }: Context): Promise<Row[]> {
  const { rest } = fleet
  const revocations: number[] = []
  const blocks: number[] = []
  say('revocations and blocks')
  for (let at = 0; at < (quick ? 3 : 10); at++) {
    const name = `refused-${at}`
    const token = (await rest.post(TOKENS, { name, scopes: ['*'] })) as { id: string; value: string }
    const image = await pushImage(fleet, name, [1024])
    await pullEverywhere(fleet, image)
    const { path } = image.manifest
    const revoke = () => rest.send('DELETE', `${TOKENS}/${token.id}`, Buffer.of())
    revocations.push(await secondsUntilRefused(fleet, { path, authorization: `Bearer ${token.value}` }, revoke, 401))
    const block = () => rest.post('/api/v1/rules/blocks', { repository: IMAGES, name, reason: 'A bench' })
    blocks.push(await secondsUntilRefused(fleet, { path, authorization: rest.authorization }, block, 403))
  }
  return Object.entries({ "a token's revocation": revocations, 'a block': blocks }).map(([what, seconds]) => ({
    what: `${what} is in force at all ${fleet.nodes.length} nodes, the slowest of ${seconds.length}`,
    value: Math.max(...seconds),
    unit: 's',
    must: { be: 'at most', value: 2 },
    raw: { seconds },
    notes: [],
  }))
}

async function secondsUntilRefused(
  { nodes, rest }: WideFleet,
  { path, authorization }: { path: string; authorization: string },
  change: () => Promise<unknown>,
  refusal: number,
): Promise<number> {
  const untilStatus = (url: string, status: number) =>
    until(async () => (await fetch(url + path, { method: 'HEAD', headers: { authorization } })).status === status, {
      what: `${url}${path} answering ${status}`,
      deadlineMs: 60_000,
      everyMs: 100,
    })
  await Promise.all(nodes.map(({ url }) => untilStatus(url, 200)))
  // In a busy registry, nodes are still fetching one change when the next arrives.
  const other = randomBytes(16)
  await rest.send('POST', `/v2/${IMAGES}/other/blobs/uploads/?digest=${digestOf(other)}`, other)
  const startedAt = performance.now()
  await change()
  await Promise.all(nodes.map(({ url }) => untilStatus(url, refusal)))
  return (performance.now() - startedAt) / 1000
}
