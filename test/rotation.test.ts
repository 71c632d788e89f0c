/** `cairn log rotate-key` on a real primary with real nodes, of which one is away. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { identity as joined } from '../node/membership/identity.js'
import { parseVerifierKey } from '../protocol/contract/log/checkpoint.js'
import { verifyCertificate } from '../protocol/contract/trust/certificate.js'
import { publicKeyObject } from '../protocol/contract/trust/raw-key.js'
import { cairn } from './deploy/scripted.js'
import { type TestFleet, testFleet, until, untilDespiteErrors } from './support/fleet.js'

interface Told {
  fleet: string
  key: string
  checkpoint: string
  older: { key: string; until: string }[]
}

describe('rotation of the key that signs the log', () => {
  let fleet: TestFleet
  let first: string
  let joinToken: string
  const told = async (url = fleet.primaryUrl) => (await (await fetch(`${url}/api/v1/log`)).json()) as Told
  const run = (...args: string[]) =>
    cairn(args, {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
    })
  const put = async (name: string) => {
    const headers = { authorization: fleet.admin }
    const reply = await fetch(`${fleet.primaryUrl}/repository/files/${name}`, { method: 'PUT', headers, body: name })
    assert.equal(reply.status, 201)
  }
  const has = (node: number, name: string) =>
    until(async () => (await fetch(`${fleet.nodeUrls[node]}/repository/files/${name}`)).status === 200)
  const identity = async (node: number) =>
    JSON.parse(await readFile(join(fleet.dir, `node-${node + 1}`, 'identity.json'), 'utf8')) as {
      certificate: string
      logKey: string
    }

  before(async () => {
    fleet = await testFleet({ nodes: 2 })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
    await put('before')
    await has(1, 'before')
    first = (await told()).key
    const token = (await fleet.api('POST', '/api/v1/edge-nodes', { name: 'late' })) as { join_token: string }
    joinToken = token.join_token
    await writeFile(join(fleet.dir, 'before'), 'before')
    assert.equal(
      (await run('verify', `${fleet.primaryUrl}/repository/files/before`, '--save-proof', 'old.proof')).code,
      0,
    )
    assert.equal((await run('verify', '--log', 'log.note')).code, 0)
  })
  after(() => fleet.close())

  it('both keys sign for a time: who pinned the old one notices nothing, and a node that was away goes on', async () => {
    await fleet.stopNode(1)
    const { code, out, err } = await run('log', 'rotate-key')
    assert.equal(code, 0, err)
    const now = await told()
    assert.notEqual(now.key, first)
    assert.match(out, new RegExp(now.key.replace(/[+]/g, '\\+')))
    assert.deepEqual(
      now.older.map(({ key }) => key),
      [first],
    )
    await put('between')
    await has(0, 'between')
    assert.equal((await told(fleet.nodeUrls[0])).key, now.key)
    for (const key of [first, now.key])
      assert.equal((await run('verify', `${fleet.primaryUrl}/repository/files/between`, '--log-key', key)).code, 0)
    await fleet.startNode(1)
    await has(1, 'between')
    assert.equal((await told(fleet.nodeUrls[1])).key, now.key)
  })

  it('without an overlap the old keys prove nothing new at once, and a node that slept through it catches up', async () => {
    await fleet.stopNode(1)
    const before = (await told()).key
    assert.equal((await run('log', 'rotate-key', '--overlap', '0')).code, 0)
    const now = await told()
    await put('after')
    await has(0, 'after')
    for (const key of [first, before]) {
      const { code, err } = await run('verify', `${fleet.primaryUrl}/repository/files/after`, '--log-key', key)
      assert.deepEqual([code, /was replaced/.test(err)], [7, true], err)
    }
    await fleet.startNode(1)
    await has(1, 'after')
    assert.equal((await told(fleet.nodeUrls[1])).key, now.key)
    // They renew their certificates by themselves, since nobody believes the old ones.
    const { fleet: name, publicKey } = parseVerifierKey(now.key)
    const keyring = { fleet: name, keys: [publicKeyObject(publicKey)] }
    for (const node of [0, 1])
      await untilDespiteErrors(
        async () => (await verifyCertificate((await identity(node)).certificate, keyring, new Date())).fleet === name,
      )
    const peers = async (node: number) =>
      ((await (await fetch(`${fleet.nodeUrls[node]}/health`)).json()) as { peers: number }).peers
    await until(async () => (await peers(0)) === 1 && (await peers(1)) === 1)
  })

  it('what was proved before is proved by the key of its time, and the log is followed over all of it', async () => {
    assert.equal((await run('verify', 'before', '--proof', 'old.proof', '--log-key', first)).code, 0)
    const { code, out, err } = await run('verify', '--log', 'log.note')
    assert.deepEqual([code, /goes on from/.test(out)], [0, true], err)
  })

  it('the primary goes on with the newest key after a restart, and a join token of before still joins', async () => {
    const { key } = await told()
    await fleet.stopPrimary()
    await fleet.startPrimary()
    assert.equal((await told()).key, key)
    await put('restarted')
    for (const node of [0, 1]) await has(node, 'restarted')
    const logKey = Buffer.from(parseVerifierKey(key).publicKey).toString('base64url')
    await untilDespiteErrors(async () => (await identity(1)).logKey === logKey)
    assert.equal((await joined(join(fleet.dir, 'late'), joinToken, undefined)).logKey, logKey)
  })

  it('only an administrator may', async () => {
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/log/rotate-key`, { method: 'POST', body: '{}' })
    assert.equal(reply.status, 401)
  })
})
