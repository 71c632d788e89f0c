/** A node as the mirror of container registries, set up with `cairn repo mirror`, for containerd and for the library that CRI-O uses. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { PROGRAM } from '../../bench/rig/cairn.js'
import { type Containerd, startContainerd } from '../../bench/rig/containerd.js'
import { type ImageRegistry, startImageRegistry } from '../../bench/rig/image-registry.js'
import { Rig } from '../../bench/rig/rig.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { type Client, missing, newHome, program, succeeds } from './client.js'
import { cutOff } from './nodes.js'

const cairn: Client = { name: 'cairn', command: [process.execPath, PROGRAM] }
const skopeo = program('skopeo')
const withContainerd = process.getuid?.() === 0 ? missing(program('containerd')) : { skip: 'only root may keep images' }

describe('a node as the mirror of container registries', () => {
  const rig = new Rig()
  let fleet: TestFleet
  let node: string
  let hub: ImageRegistry
  let quay: ImageRegistry
  let home: string
  let containerd: Containerd | undefined
  const mirror = (...registries: string[]) => {
    const variables = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    return succeeds(cairn, ['repo', 'mirror', ...registries], { cwd: home, home, variables })
  }
  const pull = (image: string, ...servers: string[]) => (containerd ?? assert.fail()).pull(image, servers)

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    rig.onClose(() => fleet.close())
    node = fleet.nodeUrls[0] ?? ''
    home = await newHome(fleet.dir)
    hub = await startImageRegistry(rig, [100_000])
    quay = await startImageRegistry(rig, [200_000])
    await fleet.api('POST', '/api/v1/repositories', { key: 'library', format: 'oci', is_public: true })
    await mirror(`hub.example=${quay.url}`)
    await mirror(`hub.example=${hub.url}`, `quay.example:5000=${quay.url}`)
    await until(async () => (await fetch(`${node}/api/v1/repositories/quay.example-5000`)).ok)
    containerd = await startContainerd(rig)
  })
  after(() => rig.close())

  it('containerd gets the same name from each registry', withContainerd, async () => {
    await pull('hub.example/library/base:latest', node)
    assert.deepEqual([hub.sent, quay.sent], [hub.size, 0])
    await pull('quay.example:5000/library/base:latest', node)
    assert.deepEqual([hub.sent, quay.sent], [hub.size, quay.size])
  })

  it('containerd falls back to a registry that no repository mirrors', withContainerd, async () => {
    const other = await startImageRegistry(rig, [1000])
    const asked = hub.asked.length + quay.asked.length
    await assert.rejects(pull('other.example/library/base:latest', node), /not found/)
    await pull('other.example/library/base:latest', node, other.url)
    assert.equal(other.sent, other.size)
    assert.equal(hub.asked.length + quay.asked.length, asked)
  })

  it("a registries.conf as for CRI-O leads to the registry's repository", missing(skopeo), async () => {
    const file = join(home, 'registries.conf')
    const location = `${new URL(node).host}/hub.example`
    await writeFile(file, `[[registry]]\nprefix = "hub.example"\nlocation = "${location}"\ninsecure = true\n`)
    const args = ['--registries-conf', file, 'copy', 'docker://hub.example/team/app', 'oci:app']
    await succeeds(skopeo, args, { cwd: home, home })
    assert.ok(hub.asked.includes('/v2/team/app/manifests/latest'))
  })

  it('containerd pulls a known image from a node that is cut off', withContainerd, async () => {
    await cutOff(fleet)
    await (await startContainerd(rig))?.pull('hub.example/library/base:latest', [node])
  })
})
