/** Single requests at a node for a list or a file of under 10 kB that the primary has stored. */
import { createHash, randomBytes } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type { Measured, Row } from '../bench.js'
import { tgz } from '../load/tar.js'
import type { Office, OfficeProcess } from '../rig/office.js'
import { get } from '../rig/rest.js'
import { median } from '../statistics.js'
import { recordingOf } from './replay/recording.js'
import type { ReplayedUpstream } from './replay/replay.js'
import type { OfficeSetup } from './setup.js'

type MissKind = 'list' | 'file'

const KEY = 'misses'
const KINDS = ['list', 'file'] as const
const IN_A_ROW = 5
const ALLOWANCE_MS = 50

export async function missRows(setup: OfficeSetup, fleet: Office): Promise<Row[]> {
  const upstream = await setup.replay.upstream('npm')
  // The primary's lists must outlast the quiet time, or the upstream's round trip would be measured too.
  const remote = { repo_type: 'remote', upstream_url: `${upstream.url}/`, metadata_ttl_seconds: 3600 }
  await fleet.rest.createRepository(KEY, 'npm', true, remote)
  const unused = Array.from({ length: KINDS.length * (IN_A_ROW + 1) }, (_, at) => smallPackage(upstream, `small-${at}`))
  // Each package is fetched by a client of its own, or the primary would learn a build, and the nodes would guess the misses.
  for (const paths of unused)
    for (const kind of KINDS)
      await get(`${fleet.primary.url}/repository/${KEY}/${paths[kind]}`, { 'user-agent': paths.list })
  await fleet.settled()
  const miss = async (node: OfficeProcess | undefined, kind: MissKind): Promise<number> =>
    (await get(`${node?.url}/repository/${KEY}/${unused.pop()?.[kind]}`)).ms
  const rows: Row[] = []
  for (const kind of KINDS) {
    const times: number[] = []
    while (times.length < IN_A_ROW) times.push(await miss(fleet.nodes[0], kind))
    rows.push(rowOf(setup, `a ${kind}`, times))
  }
  const quietSeconds = setup.full ? 600 : 30
  setup.say(`${quietSeconds} quiet seconds`)
  await setTimeout(quietSeconds * 1000, undefined, { signal: setup.signal })
  // Each kind has a node of its own, since the first request ends the quiet.
  for (const [at, kind] of KINDS.entries())
    rows.push(rowOf(setup, `a ${kind} after ${quietSeconds} quiet seconds`, [await miss(fleet.nodes[at], kind)]))
  return rows
}

function rowOf({ roundTripMs }: OfficeSetup, what: string, ms: number[]): Measured {
  return {
    what: `round trips for a single miss of 10 kB, ${what}`,
    value: median(ms) / roundTripMs,
    unit: 'x',
    must: { be: 'at most', value: 1 + ALLOWANCE_MS / roundTripMs },
    raw: { ms },
    notes: [],
  }
}

/** Puts a package at the upstream, and returns its paths within a repository. */
function smallPackage({ url, made }: ReplayedUpstream, name: string): Record<MissKind, string> {
  const paths = { list: name, file: `${name}/-/${name}-1.0.0.tgz` }
  const manifest = { name, version: '1.0.0' }
  const tarball = tgz([
    { path: 'package/package.json', content: Buffer.from(JSON.stringify(manifest)) },
    { path: 'package/data', content: randomBytes(9400) },
  ])
  const dist = {
    tarball: `${url}/${paths.file}`,
    integrity: `sha512-${createHash('sha512').update(tarball).digest('base64')}`,
  }
  const versions = { '1.0.0': { ...manifest, description: randomBytes(4600).toString('hex'), dist } }
  const time = { '1.0.0': '2020-01-01T00:00:00.000Z' }
  const list = Buffer.from(JSON.stringify({ name, 'dist-tags': { latest: '1.0.0' }, versions, time }))
  made.set(new URL(`${url}/${paths.list}`).pathname, recordingOf(list, { 'content-type': 'application/json' }, true))
  made.set(new URL(dist.tarball).pathname, recordingOf(tarball, { 'content-type': 'application/octet-stream' }))
  return paths
}
