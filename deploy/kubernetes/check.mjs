// What `helm test` runs. Its arguments are the URLs of the primaries and, if there are any, of the nodes.
import { setTimeout as delay } from 'node:timers/promises'

const [primaryUrl, nodeUrl] = process.argv.slice(1)
// A certificate is made out to the public name, not to that of a Service. These requests carry no credentials.
if (process.argv.some((url) => url.startsWith('https:'))) process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
const end = Date.now() + 120_000

async function ask(url) {
  const reply = await fetch(url, { headers: { connection: 'close' }, signal: AbortSignal.timeout(40_000) })
  if (!reply.ok) throw new Error(`${url} answers ${reply.status}: ${await reply.text()}`)
  return reply
}

const get = async (url) => (await ask(url)).json()

/** A primary starts in spite of a faulty configuration. Only the active one has this metric, so each attempt makes a new connection. */
async function checkConfiguration() {
  const reply = await ask(`${primaryUrl}/metrics`)
  const [, problems] = /^cairn_configuration_problems\S* (\d+)/m.exec(await reply.text()) ?? []
  if (problems === undefined) throw new Error('No primary says whether the configuration is applied')
  if (problems === '0') return
  process.stderr.write('The configuration is not applied. The log of the primary and `cairn doctor` say why.\n')
  process.exit(1)
}

async function check() {
  await get(`${primaryUrl}/ready`)
  // Only the active primary answers this, so a standby has to pass it on.
  await get(`${primaryUrl}/api/v1/openapi.json`)
  if (process.env.HAS_CONFIGURATION) await checkConfiguration()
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
