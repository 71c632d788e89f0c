// What `helm test` runs. Its arguments are the URLs of the primaries and, if there are any, of the nodes.
import { setTimeout as delay } from 'node:timers/promises'

const [primaryUrl, nodeUrl] = process.argv.slice(1)
const end = Date.now() + 120_000

async function get(url) {
  const reply = await fetch(url, { signal: AbortSignal.timeout(40_000) })
  if (!reply.ok) throw new Error(`${url} answers ${reply.status}: ${await reply.text()}`)
  return reply.json()
}

async function check() {
  await get(`${primaryUrl}/ready`)
  // Only the active primary answers this, so a standby has to pass it on.
  await get(`${primaryUrl}/api/v1/openapi.json`)
  if (nodeUrl === undefined) return
  await get(`${nodeUrl}/ready`)
  const [primary, node] = [await get(`${primaryUrl}/health`), await get(`${nodeUrl}/health`)]
  if (node.fleet !== primary.fleet) throw new Error(`${node.node} belongs to another registry: delete its volume`)
  if (node.primary !== 'reachable') throw new Error(`${node.node} cannot reach the primaries`)
  if (node.alarm) throw new Error(`${node.node}: ${node.alarm}`)
}

for (;;) {
  try {
    await check()
    break
  } catch (error) {
    if (Date.now() > end) throw error
    await delay(1000)
  }
}
console.log('The registry works.')
