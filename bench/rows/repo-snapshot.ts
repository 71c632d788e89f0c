/** What the snapshot of a large repository costs: the time to take it, and the disk of the primary with its database and its catalogue. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Bench, Context, Row } from '../bench.js'
import { startCairn } from '../rig/cairn.js'
import { load } from '../rig/load.js'
import { get } from '../rig/rest.js'
import { pause, until } from '../rig/until.js'
import { median } from '../statistics.js'

export const repoSnapshot: Bench = { name: 'repo-snapshot', title: 'taking a snapshot of a repository', run }

const SNAPSHOTS = 3
const [QUIET_MS, MOST_ROUNDS] = [10_000, 3]
const PUBLISHING_MS = 600_000
const MIB = 1024 ** 2

async function run({ rig, quick, say }: Context): Promise<Row[]> {
  const count = quick ? 2000 : 20_000
  const { primary: url, rest, dir } = await startCairn(rig, { nodes: 0 })
  const { authorization } = rest
  say(`publishing ${count} packages`)
  const publishing = {
    url,
    authorization,
    registry: '/repository/npm-local',
    tarballBytes: 1000,
    versionsPerPackage: 1,
  }
  await load('publish', { ...publishing, count, clients: 32, prefix: 'kept' }, PUBLISHING_MS)
  // The catalogue is made in the order of names.
  const last = Array.from({ length: count }, (_, i) => `kept-${i}`).sort()[count - 1]
  const searchable = (key: string) => {
    const search = () => get(`${url}/api/v1/search/packages?repository=${key}&q=${last}`, { authorization })
    const isFound = async () => (await search()).body.includes(`"${last}"`)
    return until(isFound, { what: `the catalogue of ${key}`, deadlineMs: 300_000 })
  }
  await searchable('npm-local')

  const before = await whenQuiet(join(dir, 'primary'))
  const seconds: number[] = []
  for (let i = 0; i < SNAPSHOTS; i++) {
    // Snapshots with equal contents would share their bytes.
    await load('publish', { ...publishing, count: 1, clients: 1, prefix: `between-${i}` })
    const body = Buffer.from(JSON.stringify({ name: `then-${i}` }))
    const startMs = performance.now()
    await rest.send('POST', '/api/v1/repositories/npm-local/snapshots', body, 'application/json')
    seconds.push((performance.now() - startMs) / 1000)
    await searchable(`then-${i}`)
  }
  await get(`${url}/repository/then-0/${last}/-/${last}-1.0.0.tgz`, { authorization })
  const after = await whenQuiet(join(dir, 'primary'))
  const grown = [...after].map(([folder, bytes]) => ({
    folder,
    mib: (bytes - (before.get(folder) ?? 0)) / MIB / SNAPSHOTS,
  }))
  return [
    {
      what: `taking a snapshot of ${count} npm packages`,
      value: median(seconds),
      unit: 's',
      must: { be: 'at most', value: 5 },
      raw: { seconds },
      notes: ['Clients can use it at once. Searches find its packages a few seconds later.'],
    },
    {
      what: `disk for a snapshot of ${count} npm packages`,
      value: grown.reduce((sum, { mib }) => sum + mib, 0),
      unit: 'MiB',
      must: { be: 'at most', value: 19 },
      raw: Object.fromEntries(
        grown.filter(({ mib }) => Math.abs(mib) > 0.01).map(({ folder, mib }) => [folder, [mib]]),
      ),
      notes: [`The growth of the primary's whole folder, as the mean of ${SNAPSHOTS} snapshots. 19 MiB are 20 MB.`],
    },
  ]
}

/** The sizes once the primary has stopped writing: its background work follows publishes with a delay. */
async function whenQuiet(folder: string): Promise<Map<string, number>> {
  let sizes = await bytesIn(folder)
  for (let round = 0; round < MOST_ROUNDS; round++) {
    const before = sizes
    await pause(QUIET_MS)
    sizes = await bytesIn(folder)
    if ([...sizes].every(([name, bytes]) => bytes - (before.get(name) ?? 0) < MIB / 10)) break
  }
  return sizes
}

/** The size of each entry of a folder, with all that is in it. */
async function bytesIn(folder: string): Promise<Map<string, number>> {
  const sizes = new Map<string, number>()
  for (const path of await readdir(folder, { recursive: true })) {
    const [top = ''] = path.split('/')
    // Files come and go while the primary runs.
    const { size = 0 } = (await stat(join(folder, path)).catch(() => undefined)) ?? {}
    sizes.set(top, (sizes.get(top) ?? 0) + size)
  }
  return sizes
}
