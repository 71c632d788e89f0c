/**
 * How long the promotion of a large release takes, and how many bytes the primary moves for it. The release has 100 images with a layer of
 * 500 MB each, 60 npm packages and 40 Debian packages. The images share one stored layer unless `--full` is given, which needs 50 GB of disk.
 */
import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { promotionShape } from '../../protocol/rest/resources/release.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { debOf } from '../../test/support/debian-package.js'
import { publishDocument } from '../../test/support/npm-package.js'
import { IMAGE } from '../../test/support/oci-registry.js'
import type { Bench, Context, Row } from '../bench.js'
import { type Cairn, startCairn } from '../rig/cairn.js'
import { median } from '../statistics.js'

export const promotion: Bench = {
  name: 'promotion',
  title: 'promoting a release of 200 versions, and taking it back',
  run,
}

const [IMAGES, NPM_PACKAGES, DEBIAN_PACKAGES] = [100, 60, 40]
const MIB = 1024 ** 2

async function run({ rig, quick, full, say }: Context): Promise<Row[]> {
  const [layerBytes, rounds] = quick ? [5e6, 2] : [500e6, 5]
  const cairn = await startCairn(rig, { nodes: 1, env: { CAIRN_READ_IMAGES: 'false' } })
  for (const format of ['oci', 'npm', 'debian']) await cairn.rest.createRepository(`${format}-s0`, format, true)
  await post(cairn, 'stages', { name: 's0', repositories: ['oci-s0', 'npm-s0', 'debian-s0'] })
  for (let i = 1; i <= rounds; i++) await post(cairn, 'stages', { name: `s${i}`, after: `s${i - 1}` })
  say('publishing the versions')
  const versions = [...(await pushImages(cairn, layerBytes, full)), ...(await publishPackages(cairn))]
  await post(cairn, 'releases', { name: 'large', versions })
  await cairn.settled()

  const pid = await cairn.primaryPid()
  const [promoted, atNode, moved, rolledBack] = [[], [], [], []] as [number[], number[], number[], number[]]
  for (let i = 1; i <= rounds; i++) {
    const [before, startMs] = [await bytesMovedBy(pid), performance.now()]
    const { changes } = promotionShape.parse(await post(cairn, 'promotions', { release: 'large', to: `s${i}` }))
    promoted.push(performance.now() - startMs)
    await cairn.settled()
    atNode.push(performance.now() - startMs)
    moved.push(((await bytesMovedBy(pid)) - before) / MIB)
    const added = changes.reduce((sum, change) => sum + change.added, 0)
    if (added !== versions.length) throw new Error(`${added} of ${versions.length} versions were promoted`)
  }
  for (let i = rounds; i >= 1; i--) {
    const startMs = performance.now()
    await post(cairn, `stages/s${i}/rollback`, {})
    rolledBack.push(performance.now() - startMs)
  }
  const release = `a release of ${versions.length} versions with ${(IMAGES * layerBytes) / 1e9} GB`
  return [
    {
      what: `promoting ${release}`,
      value: median(promoted),
      unit: 'ms',
      must: { be: 'at most', value: 2000 },
      raw: { ms: promoted, 'ms until a node has it': atNode },
      notes: full ? [] : ['The images share one stored layer.'],
    },
    {
      what: 'everything that the primary reads and writes for that promotion',
      value: median(moved),
      unit: 'MiB',
      must: { be: 'below', value: Math.round(500e6 / MIB) },
      raw: { MiB: moved },
      notes: ['Files and sockets together, by /proc: records and indexes. The aim is the size of one layer.'],
    },
    { what: `rolling back ${release}`, value: median(rolledBack), unit: 'ms', raw: { ms: rolledBack }, notes: [] },
  ]
}

async function pushImages({ rest }: Cairn, layerBytes: number, areDistinct: boolean): Promise<string[]> {
  const layer = randomBytes(layerBytes)
  const described = (bytes: Buffer, type: string) => ({
    mediaType: `application/vnd.oci.image.${type}`,
    digest: `sha256:${sha256(bytes)}`,
    size: bytes.length,
  })
  let large = described(layer, 'layer.v1.tar')
  for (let i = 0; i < IMAGES; i++) {
    const base = `/v2/oci-s0/image-${i}`
    if (areDistinct) {
      layer.writeUInt32BE(i)
      large = described(layer, 'layer.v1.tar')
    }
    if (areDistinct || i === 0) await rest.send('POST', `${base}/blobs/uploads/?digest=${large.digest}`, layer)
    else await rest.send('POST', `${base}/blobs/uploads/?mount=${large.digest}&from=oci-s0/image-0`, Buffer.of())
    const settings = Buffer.from(JSON.stringify({ author: `builder ${i}` }))
    const config = described(settings, 'config.v1+json')
    await rest.send('POST', `${base}/blobs/uploads/?digest=${config.digest}`, settings)
    const manifest = { schemaVersion: 2, mediaType: IMAGE, config, layers: [large] }
    await rest.send('PUT', `${base}/manifests/1.0`, Buffer.from(JSON.stringify(manifest)), IMAGE)
  }
  return Array.from({ length: IMAGES }, (_, i) => `oci-s0/image-${i}:1.0`)
}

async function publishPackages({ rest }: Cairn): Promise<string[]> {
  const versions: string[] = []
  for (let i = 0; i < NPM_PACKAGES; i++) {
    const document = publishDocument({ name: `web-${i}`, version: '1.0.0' })
    await rest.send('PUT', `/repository/npm-s0/web-${i}`, Buffer.from(JSON.stringify(document)), 'application/json')
    versions.push(`npm-s0/web-${i}@1.0.0`)
  }
  for (let i = 0; i < DEBIAN_PACKAGES; i++) {
    await rest.put('/repository/debian-s0/pool/stable/main/upload', debOf({ package: `agent-${i}` }))
    versions.push(`debian-s0/agent-${i}@1.0`)
  }
  return versions
}

async function post({ primary, rest: { authorization } }: Cairn, path: string, body: object): Promise<unknown> {
  const headers = { authorization, 'content-type': 'application/json' }
  const reply = await fetch(`${primary}/api/v1/${path}`, { method: 'POST', headers, body: JSON.stringify(body) })
  if (!reply.ok) throw new Error(`${path} answered ${reply.status}: ${await reply.text()}`)
  return reply.json()
}

async function bytesMovedBy(pid: number): Promise<number> {
  const counts = (await readFile(`/proc/${pid}/io`, 'utf8')).matchAll(/^[rw]char: (\d+)$/gm)
  return [...counts].reduce((sum, [, bytes]) => sum + Number(bytes), 0)
}
