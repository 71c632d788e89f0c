/** A node's build cache gives right bytes or a miss, and acknowledges every write, through kills and on a full disk. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { basic, cacheClient } from '../support/build-cache.js'
import { eventually, until } from '../support/fleet.js'
import type { Part, ProcessFleet } from '../support/processes.js'
import { mountable, smallDisk } from '../support/small-disk.js'
import { mixedFleet } from './mixed-fleet.js'

const keyOf = (number: number) => number.toString(16).padStart(32, '0')
const bodyOf = (number: number) =>
  createHash('shake128', { outputLength: number % 4 ? 5_000 : 700_000 })
    .update(String(number))
    .digest()

describe('a build cache at a node', () => {
  let fleet: ProcessFleet
  let node: Part
  let client: ReturnType<typeof cacheClient>
  let [written, mounted] = [0, '']
  before(async () => {
    fleet = await mixedFleet({ nodes: 1, spawned: ['node-1'], node: { buildCacheBytes: 64 * 1024 * 1024 } })
    node = fleet.nodes[0] ?? assert.fail()
    const password = 'a long password of a robot, 2027'
    await fleet.api('POST', '/api/v1/users', { username: 'ci', password })
    await fleet.api('POST', '/api/v1/caches', { key: 'app', accounts: ['ci'] })
    await fleet.api('POST', '/api/v1/grants', { user: 'ci', repository: 'app', role: 'developer' })
    const made = await fetch(`${fleet.primary.url}/api/v1/auth/tokens`, {
      method: 'POST',
      headers: { ...basic('ci', password), 'content-type': 'application/json' },
      body: JSON.stringify({ name: 'builds' }),
    })
    client = cacheClient(node.url, ((await made.json()) as { value: string }).value)
    await stores()
  })
  after(async () => {
    await node.kill()
    if (mounted) execFileSync('umount', [mounted])
    await fleet.close()
  })

  const write = (number = written++) => client.put(keyOf(number), bodyOf(number))
  const isHit = async (number: number) => {
    const read = await client.get(keyOf(number))
    assert.ok(read === 404 || read === bodyOf(number).toString('latin1'), `entry ${number}`)
    return read !== 404
  }
  const stores = () =>
    eventually(async () => {
      const number = written++
      await write(number)
      assert.ok(await isHit(number))
    })

  it('keeps what it has acknowledged, and nothing wrong, when it is killed among 24 writers', async () => {
    for (let round = 0; round < 4; round++) {
      const [first, acknowledged] = [written, new Set<number>()]
      const writer = async () => {
        for (;;) {
          const number = written++
          if ((await write(number).catch(() => 0)) !== 200) return
          if (acknowledged.add(number).size === 60 + 20 * round) void node.kill()
        }
      }
      await Promise.all(Array.from({ length: 24 }, writer))
      await node.ended()
      await node.start()
      await stores()
      for (let number = first; number < written; number++)
        assert.ok((await isHit(number)) || !acknowledged.has(number), `entry ${number} is lost`)
    }
  })

  it('acknowledges writes on a full disk, gives its room to others, and stores again afterwards', {
    skip: !mountable(),
  }, async () => {
    await node.kill()
    const folder = join(node.settings.data, 'build-caches')
    await rm(folder, { recursive: true })
    mounted = await smallDisk(folder, 24 * 1024 * 1024)
    await node.start()
    await stores()
    const first = written
    for (let count = 0; count < 200; count++) assert.equal(await write(), 200)
    assert.ok(await isHit(written - 1))
    const other = join(folder, 'something else')
    const fill = () => writeFile(other, Buffer.alloc(24 * 1024 * 1024)).catch(() => undefined)
    await until(async () => {
      await fill()
      assert.deepEqual(await Promise.all([write(), write(), write(), write()]), [200, 200, 200, 200])
      const doctor = await fetch(`${node.url}/api/v1/doctor`, { headers: { authorization: fleet.admin } })
      return /stores no entries of build caches: The disk is nearly full/.test(await doctor.text())
    })
    for (let number = first; number < written; number++) await isHit(number)
    await rm(other)
    await stores()
  })
})
