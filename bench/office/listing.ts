/** The bytes that cross the line when a large, real npm document, which the node holds, gains its newest version. */
import type { Row } from '../bench.js'
import type { Office } from '../rig/office.js'
import { get } from '../rig/rest.js'
import { pause, until } from '../rig/until.js'
import { plainBody, recordingOf } from './replay/recording.js'
import type { OfficeSetup } from './setup.js'
import { bytesOnceQuiet } from './traffic.js'

interface ListedVersions {
  'dist-tags': Record<string, string>
  versions: Record<string, unknown>
  time?: Record<string, string>
}

const KEY = 'listing'
const NAME = 'webpack'
/** Cairn grants a demand for revalidation every five seconds. */
const REVALIDATION_MS = 6000

export async function listingRows({ replay, network }: OfficeSetup, fleet: Office): Promise<Row[]> {
  const upstream = await replay.upstream('npm')
  const path = new URL(`${upstream.url}/${NAME}`).pathname
  const earlier = JSON.parse(String(plainBody(await upstream.recording(path)))) as ListedVersions
  const { latest = '' } = earlier['dist-tags']
  delete earlier.versions[latest]
  delete earlier.time?.[latest]
  earlier['dist-tags'] = { latest: Object.keys(earlier.versions).at(-1) ?? '' }
  upstream.made.set(
    path,
    recordingOf(Buffer.from(JSON.stringify(earlier)), { 'content-type': 'application/json' }, true),
  )
  await fleet.rest.createRepository(KEY, 'npm', true, { repo_type: 'remote', upstream_url: `${upstream.url}/` })
  await fleet.settled()
  const url = `${fleet.nodes[0]?.url}/repository/${KEY}/${NAME}`
  const [{ line }] = network.offices
  const atStart = await bytesOnceQuiet(line)
  await get(url)
  await pause(REVALIDATION_MS)
  const before = await bytesOnceQuiet(line)
  upstream.made.delete(path)
  const startedAt = performance.now()
  let size = 0
  // Cairn serves the stored listing while a slow upstream or line has not delivered the new one.
  const isListed = async (): Promise<boolean> => {
    const { body } = await get(url, { 'cache-control': 'no-cache' })
    size = body.length
    return latest in (JSON.parse(String(body)) as ListedVersions).versions
  }
  await until(isListed, { what: `the node listing ${NAME} ${latest}`, deadlineMs: 120_000, everyMs: 2000 })
  const ms = performance.now() - startedAt
  const bytes = (await bytesOnceQuiet(line)) - before
  return [
    {
      what: `a listing of ${(size / 1e6).toFixed(1)} MB has gained a version: bytes over the line ÷ its uncompressed size`,
      value: bytes / size,
      unit: 'x',
      must: { be: 'at most', value: 0.02 },
      raw: { 'line kB': [bytes / 1000], 'line kB for the first request': [(before - atStart) / 1000], ms: [ms] },
      notes: [],
    },
  ]
}
