/** How soon "who uses this?" is answered: for a version that every package needs and every image contains, and for one that few do. */
import { join } from 'node:path'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { digestOf, IMAGE } from '../../test/support/oci-registry.js'
import { type Entry, tgz } from '../../test/support/tar-writer.js'
import type { Bench, Context, Row } from '../bench.js'
import { type Cairn, startCairn, up } from '../rig/cairn.js'
import { fill } from '../rig/fill.js'
import { get } from '../rig/rest.js'
import { until } from '../rig/until.js'
import { median } from '../statistics.js'

export const whoUses: Bench = { name: 'who-uses', title: 'finding the users of a version', run }

/** Packages in the layer that all images share. */
const IN_BASE = 400
const ASKED = 9

async function run({ rig, quick, say }: Context): Promise<Row[]> {
  const [versions, images] = quick ? [5000, 50] : [100_000, 1000]
  const cairn = await startCairn(rig, { nodes: 1 })
  await cairn.process.stop()
  await fill(join(cairn.dir, 'primary'), 'npm-local', 0, versions)
  await up(rig, cairn)
  say(`pushing ${images} images`)
  const base = layerOf([
    installed('semver', '7.6.0'),
    ...Array.from({ length: IN_BASE }, (_, i) => installed(`base-${i}`)),
  ])
  for (let i = 0; i < images; i++) await push(cairn, `v${i}`, [base, layerOf([installed(`filled-${i % 50}`)])], i === 0)
  const ask = async (q: string) => {
    const startMs = performance.now()
    const { body } = await get(`${cairn.primary}/api/v1/who-uses?q=${q}`, { authorization: cairn.rest.authorization })
    return { ms: performance.now() - startMs, uses: whoUsesShape.parse(JSON.parse(String(body))) }
  }
  const isRead = async () => ask('nothing').then(({ uses }) => uses.is_complete && uses.unread_images === 0)
  await until(isRead, { what: 'the reading of versions and images', deadlineMs: 900_000 })
  await cairn.settled(600_000)
  const rows: Row[] = []
  for (const [q, what] of [
    ['semver@7.6.0', 'that all of them use'],
    ['filled-7', 'with 100 versions, in one image of 50'],
  ] as const) {
    const answers = []
    for (let i = 0; i < ASKED; i++) answers.push(await ask(q))
    const { held = [], images: found = [], dependents = [] } = answers[0]?.uses ?? {}
    if (found.length === 0) throw new Error(`no image was found for ${q}`)
    rows.push({
      what: `who uses a package ${what}, among ${versions} versions and ${images} images`,
      value: median(answers.map(({ ms }) => ms)),
      unit: 'ms',
      must: { be: 'at most', value: 300 },
      raw: {
        ms: answers.map(({ ms }) => ms),
        'held, images, dependents': [held.length, found.length, dependents.length],
      },
      notes: ['Each list has at most 200 entries.'],
    })
  }
  return rows
}

function installed(name: string, version = '1.0.0'): Entry {
  return { name: `app/node_modules/${name}/package.json`, content: JSON.stringify({ name, version }) }
}

function layerOf(entries: Entry[]): { bytes: Buffer; mediaType: string } {
  return { bytes: tgz(entries), mediaType: 'application/vnd.oci.image.layer.v1.tar+gzip' }
}

/** `isFirst`: the lowest layer is sent, too. */
async function push({ rest }: Cairn, tag: string, layers: ReturnType<typeof layerOf>[], isFirst: boolean) {
  const send = (method: string, path: string, body: Buffer, type: string) =>
    rest.send(method, `/v2/oci-local/app/${path}`, body, type)
  const config = {
    bytes: Buffer.from(JSON.stringify({ author: tag })),
    mediaType: 'application/vnd.oci.image.config.v1+json',
  }
  for (const { bytes } of [config, ...layers.slice(isFirst ? 0 : 1)])
    await send('POST', `blobs/uploads/?digest=${digestOf(bytes)}`, bytes, 'application/octet-stream')
  const described = ({ bytes, mediaType }: ReturnType<typeof layerOf>) => ({
    mediaType,
    digest: digestOf(bytes),
    size: bytes.length,
  })
  const manifest = { schemaVersion: 2, mediaType: IMAGE, config: described(config), layers: layers.map(described) }
  await send('PUT', `manifests/${tag}`, Buffer.from(JSON.stringify(manifest)), IMAGE)
}
