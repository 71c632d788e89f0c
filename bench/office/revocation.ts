/** The time from the revocation of a token until a node refuses it, while downloads through that node fill its line. */
import { randomBytes } from 'node:crypto'
import type { Row } from '../bench.js'
import type { Office } from '../rig/office.js'
import { get } from '../rig/rest.js'
import { pause, until } from '../rig/until.js'
import { OFFICE_MBIT } from './network.js'
import type { OfficeSetup } from './setup.js'

const TOKENS = '/api/v1/auth/tokens'
const PRIVATE_FILE = '/repository/private/file'
const REVOCATIONS = 3
const DOWNLOADS = 4
/** Together, the downloads need the line for more than half a minute. */
const DOWNLOAD_BYTES = 48 * 1024 * 1024
/** Lets TCP reach the line's rate. */
const RAMP_MS = 10_000

export async function revocationRows({ network }: OfficeSetup, fleet: Office): Promise<Row[]> {
  const { rest, base, nodes } = fleet
  const [{ line }] = network.offices
  const url = `${nodes[0]?.url}${PRIVATE_FILE}`
  await rest.createRepository('private', 'generic', false)
  await rest.put(PRIVATE_FILE, randomBytes(100))
  const tokens: { id: string; value: string }[] = []
  while (tokens.length < REVOCATIONS)
    tokens.push((await rest.post(TOKENS, { name: `revoked-${tokens.length}`, scopes: ['*'] })) as (typeof tokens)[0])
  const paths = Array.from({ length: DOWNLOADS }, (_, at) => `${base}/large-${at}`)
  for (const path of paths) await rest.put(path, randomBytes(DOWNLOAD_BYTES))
  await fleet.settled()
  for (const { value } of tokens) await get(url, { authorization: `Bearer ${value}` })
  const stop = new AbortController()
  const download = async (path: string): Promise<void> =>
    (await fetch(`${nodes[0]?.url}${path}`, { signal: stop.signal })).body?.pipeTo(new WritableStream())
  const downloads = Promise.allSettled(paths.map(download))
  await pause(RAMP_MS)
  const [seconds, mbit]: [number[], number[]] = [[], []]
  for (const { id, value } of tokens) {
    const [before, countedAt] = [await line.received(), performance.now()]
    await pause(1000)
    mbit.push((((await line.received()) - before) * 8) / 1000 / (performance.now() - countedAt))
    const startedAt = performance.now()
    await rest.send('DELETE', `${TOKENS}/${id}`, Buffer.of())
    const isRefused = async (): Promise<boolean> =>
      (await fetch(url, { method: 'HEAD', headers: { authorization: `Bearer ${value}` } })).status === 401
    await until(isRefused, { what: 'the node refusing the token', deadlineMs: 120_000 })
    seconds.push((performance.now() - startedAt) / 1000)
  }
  stop.abort()
  await downloads
  const use = `${Math.min(...mbit).toFixed(0)} to ${Math.max(...mbit).toFixed(0)} of ${OFFICE_MBIT} Mbit/s`
  return [
    {
      what: `a revocation arrives while downloads take ${use}, the slowest of ${REVOCATIONS}`,
      value: Math.max(...seconds),
      unit: 's',
      must: { be: 'at most', value: 2 },
      raw: { seconds, 'Mbit/s just before': mbit },
      notes: [],
    },
  ]
}
