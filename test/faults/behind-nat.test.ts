/** Two offices that let no connection in, and a node that can be dialled: real processes, each on a network of its own. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHash, createPublicKey, randomBytes } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { type NetworkHost, network } from '../../bench/rig/network.js'
import { homes } from '../../node/mesh/fetching/homes.js'
import { privateKeyOf } from '../../node/mesh/key.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { peerIdOf } from '../../protocol/contract/trust/peer-id.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { nodeAt, until } from '../support/fleet.js'
import { Part, type ProcessFleet, processFleet } from '../support/processes.js'
import { newDatabase } from '../support/shared-postgres.js'

const run = promisify(execFile)
const skip = process.getuid?.() === 0 ? false : 'only root can make networks'
const SIZE = 3_000_000

describe('nodes that nobody can dial', { skip }, () => {
  const closers: (() => Promise<void>)[] = []
  let fleet: ProcessFleet
  let [open, one, other]: Part[] = []

  before(async () => {
    const hosts = await network({ onClose: (close) => void closers.push(close) }, { hosts: 3, mbit: 1000 })
    assert.ok(Array.isArray(hosts), 'missing' in hosts ? hosts.missing : '')
    const host = (hosts[0]?.side ?? '').replace(/\d+$/, '254')
    fleet = await processFleet({ primary: { host, fleetHost: host, databaseUrl: await newDatabase() } })
    for (const [key, is_public] of [
      ['open', true],
      ['offices', true],
    ])
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'generic', is_public })
    const [third, ...offices] = hosts
    assert.ok(third)
    open = await startAt(third, 0, ['open'])
    for (const [at, office] of offices.entries()) {
      // As a NAT or a firewall does: what is begun inside goes on, nothing comes in by itself.
      await run('ip', [...office.prefix.slice(1), ...'iptables -A INPUT -i shaped -p tcp --syn -j DROP'.split(' ')])
      const node = await startAt(office, at + 1, ['*'])
      if (at === 0) one = node
      else other = node
    }
  })
  after(async () => {
    await fleet?.close()
    for (const close of closers.reverse()) await close()
  })

  const startAt = async ({ side, address, prefix }: NetworkHost, at: number, repositories: string[]): Promise<Part> => {
    const draft = { name: `node ${at}`, repositories }
    const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as { join_token: string }
    const settings = { ...(await nodeAt(fleet.dir, at, join_token)), host: side, meshHost: address }
    await mkdir(settings.data, { recursive: true })
    const node = new Part('node', settings, prefix)
    fleet.nodes.push(node)
    await node.start()
    return node
  }

  /** `home`: who of these keeps it when one of them asks for it. */
  const publish = async (
    repository: string,
    [home, ...others]: (Part | undefined)[],
  ): Promise<{ path: string; body: Buffer }> => {
    const peers = await Promise.all([home, ...others].map(peerOf))
    const isHome = (bytes: Buffer): boolean => {
      const digest = createHash('sha256').update(bytes).digest('hex') as Digest
      return homes(digest, peers)[0] === peers[0]
    }
    let body = randomBytes(SIZE)
    while (!isHome(body)) body = randomBytes(SIZE)
    const path = `/repository/${repository}/${body.toString('hex', 0, 16)}`
    const headers = { authorization: fleet.admin }
    const reply = await fetch(fleet.primary.url + path, { method: 'PUT', headers, body })
    assert.equal(reply.status, 201)
    return { path, body }
  }

  const read = async (
    node: Part | undefined,
    { path, body }: { path: string; body: Buffer },
  ): Promise<string | null> => {
    const reply = await fetch(`${node?.url}${path}`)
    assert.equal(reply.status, 200)
    assert.ok(Buffer.from(await reply.arrayBuffer()).equals(body))
    return reply.headers.get('x-cairn-source')
  }

  it('are connected to everybody all the same, to each other through a third', () =>
    until(async () => {
      const counts = await Promise.all([open, one, other].map(async (node) => (await health(node)).peers))
      return counts.every((count) => count === 2)
    }))

  it('serve who cannot dial them, and each other what the third may not have, while the primary is gone', async () => {
    const [shared, own] = [await publish('open', [one, open]), await publish('offices', [one])]
    const { number } = await health(fleet.primary)
    await until(async () => (await Promise.all([open, one, other].map(health))).every((node) => node.number === number))
    for (const file of [shared, own]) await read(one, file)
    await fleet.primary.kill()
    assert.equal(await read(open, shared), 'peer')
    assert.equal(await read(other, own), 'peer')
  })
})

async function peerOf(node: Part | undefined): Promise<string> {
  const text = await readFile(join(node?.settings.data ?? '', 'identity.json'), 'utf8')
  const { seed } = JSON.parse(text) as { seed: string }
  return peerIdOf(rawPublicKey(createPublicKey(privateKeyOf(Buffer.from(seed, 'base64url')))))
}

async function health(node: Part | undefined): Promise<{ peers: number; number: number }> {
  return (await (await fetch(`${node?.url}/health`)).json()) as { peers: number; number: number }
}
