/** The disk under everything that a node writes is full: by its own cache, or by others. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it, type TestContext } from 'node:test'
import type { Database } from '../../node/disk/disk.js'
import { machineDisk } from '../../node/disk/machine-disk.js'
import { startNode } from '../../node/main.js'
import { nodeAt, type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { mountable, smallDisk } from '../support/small-disk.js'

const MIB = 1024 * 1024
const DISK = 24 * MIB
const FILE = 3 * MIB

const skip = mountable() ? false : 'only root can make a small file system'

async function fillUp(disk: string): Promise<void> {
  while (
    await appendFile(join(disk, 'filler'), randomBytes(64 * 1024)).then(
      () => true,
      () => false,
    )
  );
}

describe('a node whose whole disk is small', { skip }, () => {
  let dir: string
  let disk: string
  let fleet: TestFleet
  const files = new Map<string, Buffer>()

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-small-'))
    disk = await smallDisk(join(dir, 'node'), DISK)
    fleet = await testFleet({ nodes: 1, node: { data: disk } })
    for (const key of ['files', 'pinned'])
      await fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format: 'generic',
        repo_type: 'local',
        is_public: true,
      })
  })
  after(async () => {
    await fleet.close()
    execFileSync('umount', [disk])
    await rm(dir, { recursive: true, force: true })
  })

  const put = async (path: string, bytes: Buffer) => {
    const url = `${fleet.primaryUrl}/repository/${path}`
    const headers = { authorization: fleet.admin }
    assert.equal((await fetch(url, { method: 'PUT', body: new Uint8Array(bytes), headers })).status, 201)
    files.set(path, bytes)
  }
  const read = (path: string) => fetch(`${fleet.nodeUrls[0]}/repository/${path}`)
  const isServed = async (path: string): Promise<boolean> => {
    const reply = await read(path)
    return reply.ok && Buffer.from(await reply.arrayBuffer()).equals(files.get(path) ?? Buffer.of())
  }
  const about = async (path: string) =>
    (await (await fetch(`${fleet.nodeUrls[0]}${path}`)).json()) as Record<string, string | null>
  const metric = async () =>
    (await (await fetch(`${fleet.nodeUrls[0]}/metrics`)).text()).match(/^cairn_disk_refuses.*$/m)
  const fill = async () => {
    await untilDespiteErrors(async () => {
      // The cache gives way to whatever else is written, so one filling is not enough.
      await fillUp(disk)
      await put(`files/small-${files.size}`, randomBytes(10))
      return typeof (await about('/health')).disk === 'string'
    })
  }

  it('keeps as many blobs as leave room for its records', async () => {
    for (let at = 0; at < 12; at++) {
      await put(`files/large-${at}`, randomBytes(FILE))
      await untilDespiteErrors(() => isServed(`files/large-${at}`))
    }
    for (let at = 0; at < 60; at++) await put(`files/many-${at}`, randomBytes(10))
    await untilDespiteErrors(() => isServed('files/many-59'))
    assert.deepEqual(await about('/ready'), { status: 'ready' })
  })

  it('serves what it holds while the disk is full, and says so', async () => {
    const list = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    const policy = { repository: 'pinned', mode: 'eager', include: [], exclude: [], pin: true }
    await fleet.api('PATCH', `/api/v1/edge-nodes/${list.items[0]?.id}`, { sync_policies: [policy] })
    await put('pinned/one', randomBytes(MIB))
    await untilDespiteErrors(
      async () =>
        (await isServed('pinned/one')) && (await read('pinned/one')).headers.get('x-cairn-source') === 'cache',
    )
    await fill()
    const ready = await fetch(`${fleet.nodeUrls[0]}/ready`)
    assert.equal(ready.status, 200)
    assert.match(((await ready.json()) as { detail: string }).detail, /^The disk of this node is full/)
    assert.match(String(await metric()), / 1$/)
    assert.equal(await isServed('pinned/one'), true)
    assert.equal(await isServed('files/large-11'), true)
  })

  it('a full node serves what it holds when the primary is gone', async () => {
    await fleet.stopPrimary()
    await untilDespiteErrors(() => isServed('pinned/one'))
    await fleet.startPrimary()
  })

  it('the doctor of the primary names a full node', async () => {
    await untilDespiteErrors(async () => {
      await fill()
      return /cannot write to its disk/.test(JSON.stringify(await fleet.api('GET', '/api/v1/doctor')))
    })
  })

  it('a full node lets the primary answer, so that new files and withdrawn rights count', async () => {
    await fill()
    await put('files/unknown-to-the-node', randomBytes(10))
    await untilDespiteErrors(() => isServed('files/unknown-to-the-node'))
    await fleet.api('PATCH', '/api/v1/repositories/pinned', { is_public: false })
    await until(async () => (await read('pinned/one')).status === 401)
    await until(async () => (await fetch(`${fleet.nodeUrls[0]}/api/v1/repositories/pinned`)).status === 404)
    await fleet.api('PATCH', '/api/v1/repositories/pinned', { is_public: true })
  })

  it('catches up by itself once there is room', async () => {
    await rm(join(disk, 'filler'))
    await put('files/later', randomBytes(10))
    await untilDespiteErrors(async () => (await about('/health')).disk === null && isServed('files/later'))
    for (const path of files.keys()) assert.equal(await isServed(path), true, path)
    assert.deepEqual(await about('/ready'), { status: 'ready' })
    assert.match(String(await metric()), / 0$/)
  })

  /** Starts another node, and returns its URL once it has failed to store a change. */
  async function fullNode(t: TestContext, name: string, limits: { repositories?: string[]; anonymous?: boolean }) {
    const { repositories, anonymous = true } = limits
    const created = (await fleet.api('POST', '/api/v1/edge-nodes', { name, repositories })) as { join_token: string }
    const data = await smallDisk(join(dir, name), DISK)
    const node = await startNode(
      { ...(await nodeAt(dir, 1, created.join_token)), data, anonymous },
      { version: 'test' },
    )
    t.after(async () => {
      await node.close()
      execFileSync('umount', [data])
    })
    const health = async () => (await (await fetch(`${node.url}/health`)).json()) as Record<string, unknown>
    await untilDespiteErrors(
      async () => (await fetch(`${node.url}/ready`)).ok && (await health()).records === 'complete',
    )
    await untilDespiteErrors(async () => {
      await fillUp(data)
      await put(`files/small-${files.size}`, randomBytes(10))
      const { disk: refusal, number, log_number } = await health()
      return refusal !== null && number !== log_number
    })
    return node.url
  }

  it('a full node keeps to the repositories that it is limited to', async (t) => {
    const url = await fullNode(t, 'limited', { repositories: ['files'] })
    assert.equal((await fetch(`${url}/repository/pinned/one`, { headers: { authorization: fleet.admin } })).status, 404)
  })

  it('a full node without anonymous access passes no anonymous request on', async (t) => {
    const url = await fullNode(t, 'closed', { anonymous: false })
    for (const headers of [{}, { authorization: 'Bearer anonymous' }]) {
      assert.equal((await fetch(`${url}/repository/pinned/one`, { headers })).status, 401)
      assert.equal((await fetch(`${url}/api/v1/repositories/pinned`, { headers })).status, 404)
    }
  })

  it('keeps its join token for later when there is no room to join', async () => {
    const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', { name: 'late' })) as { join_token: string }
    const other = await smallDisk(join(dir, 'late'), DISK)
    try {
      await assert.rejects(writeFile(join(other, 'filler'), randomBytes(DISK + 1)), { code: 'ENOSPC' })
      const settings = { ...(await nodeAt(dir, 1, join_token)), data: other }
      await assert.rejects(startNode(settings, { version: 'test' }), {
        kind: 'unavailable',
        message: /no room on the disk/,
      })
      await rm(join(other, 'filler'))
      const node = await startNode(settings, { version: 'test' })
      assert.equal((await fetch(`${node.url}/health`)).status, 200)
      await node.close()
    } finally {
      execFileSync('umount', [other])
    }
  })
})

describe('LevelDB on a small disk', { skip }, () => {
  let disk: string

  before(async () => {
    disk = await smallDisk(await mkdtemp(join(tmpdir(), 'cairn-level-')), 8 * MIB)
  })
  after(async () => {
    execFileSync('umount', [disk])
    await rm(disk, { recursive: true })
  })

  const path = () => join(disk, 'records')
  const fill = async (db: Database) => {
    for (let at = 0; ; at++) await db.batch([{ type: 'put', key: `key-${at}`, value: randomBytes(MIB / 4) }])
  }

  it('refuses writes in words and is read on, is not opened without room, and has everything once there is some', async () => {
    const filler = join(disk, 'filler')
    await writeFile(filler, randomBytes(4 * MIB))
    const db = await machineDisk.database(path())
    await db.batch([{ type: 'put', key: 'first', value: 'kept' }])
    await assert.rejects(fill(db), { code: 'disk_full', message: 'The disk of this node is full' })
    assert.equal(await db.get('first'), 'kept')
    await db.close()
    await assert.rejects(machineDisk.database(path()), { code: 'disk_full' })
    await rm(filler)
    const again = await machineDisk.database(path())
    assert.equal(await again.get('first'), 'kept')
    await again.close()
  })
})
