/** How many copies of an image a cluster takes from a registry outside, when all its machines pull it through their nodes at once. */
import type { Bench, Context, Row } from '../bench.js'
import { startCairn } from '../rig/cairn.js'
import { startContainerd } from '../rig/containerd.js'
import { startImageRegistry } from '../rig/image-registry.js'

export const mirror: Bench = {
  name: 'mirror',
  title: 'bytes that a registry outside sends when 8 containerds pull one image of 200 MB through their nodes',
  run,
}

const NODES = 8
const LAYER_MB = [100, 60, 30, 10]

async function run({ rig, quick, say }: Context): Promise<Row[]> {
  const layers = LAYER_MB.map((mb) => mb * (quick ? 100_000 : 1_000_000))
  const what = `${NODES} containerds pull one image of ${quick ? 20 : 200} MB through their nodes: bytes from the registry outside ÷ size`
  const started = await Promise.all(Array.from({ length: NODES }, () => startContainerd(rig)))
  const runtimes = started.filter((runtime) => runtime !== undefined)
  if (runtimes.length < NODES) return [{ what, skipped: 'needs containerd and root' }]
  const outside = await startImageRegistry(rig, layers)
  const cairn = await startCairn(rig, { nodes: NODES, env: { CAIRN_UPSTREAM_ALLOW: '127.0.0.1' } })
  const fields = { repo_type: 'remote', upstream_url: outside.url, mirror_of: ['images.example'] }
  await cairn.rest.createRepository('images.example', 'oci', true, fields)
  await cairn.settled()
  await cairn.meshed()
  say(`${NODES} pulls`)
  const begunMs = performance.now()
  await Promise.all(
    runtimes.map((runtime, i) => runtime.pull('images.example/team/app:latest', cairn.edges.slice(i, i + 1))),
  )
  return [
    {
      what,
      value: outside.sent / outside.size,
      unit: 'x',
      must: { be: 'at most', value: 1.1 },
      raw: {
        'seconds until all have unpacked it': [(performance.now() - begunMs) / 1000],
        'requests outside': [outside.asked.length],
      },
      notes: [
        'Counted by the registry outside. Each containerd has its own store, and the primary and all nodes start cold.',
      ],
    },
  ]
}
