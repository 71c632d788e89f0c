/** Nodes as witnesses of the log, and `cairn verify` that insists on them. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { cairn } from './deploy/scripted.js'
import { type TestFleet, testFleet, until } from './support/fleet.js'
import { untilSigned } from './support/signed-head.js'

interface Told {
  checkpoint: string
  witnessed: string | null
  witnesses: string[]
}

describe('witnesses of the log', () => {
  let fleet: TestFleet
  let url: string
  let keys: string[]
  const told = async () => (await (await fetch(`${fleet.primaryUrl}/api/v1/log`)).json()) as Told
  const run = (...args: string[]) =>
    cairn(args, {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
    })
  const covered = (number: number, lines: number) =>
    until(async () => {
      const note = (await told()).witnessed ?? ''
      return Number(note.split('\n')[1]) >= number && note.split('cairn-witness-').length === lines + 1
    })

  before(async () => {
    fleet = await testFleet({ nodes: 2 })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
    url = `${fleet.primaryUrl}/repository/files/a`
    const headers = { authorization: fleet.admin }
    assert.equal((await fetch(url, { method: 'PUT', headers, body: 'a' })).status, 201)
    await untilSigned(fleet)
    await writeFile(join(fleet.dir, 'a'), 'a')
  })
  after(() => fleet.close())

  it('there are none, and nothing is missing, until an administrator names them', async () => {
    const { witnessed, witnesses } = await told()
    assert.deepEqual([witnessed, witnesses], [null, []])
    assert.equal((await run('verify', url)).code, 0)
    const { items } = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    for (const { id } of items) assert.equal((await run('node', 'witness', id)).code, 0)
    keys = (await told()).witnesses
    assert.equal(keys.length, 2)
  })

  it('cosign what the primary signs, and the proofs that it gives lead there', async () => {
    const number = Number((await told()).checkpoint.split('\n')[1])
    await covered(number, 2)
    const named = keys.flatMap((key) => ['--witness', key])
    const { code, err } = await run('verify', url, ...named, '--save-proof', 'a.proof')
    assert.deepEqual([code, err], [0, ''])
    const log = await run('verify', '--log', 'log.note', ...named)
    assert.deepEqual([log.code, log.err], [0, ''])
    assert.equal((await run('verify', '--log', 'log.note', ...named)).code, 0)
  })

  it('are insisted on: fewer than were asked for are refused in one sentence, also of a proof that was kept', async () => {
    const [one = ''] = keys
    const stranger = 'w+0d7ee3f1+BAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'
    const { key } = (await (await fetch(`${fleet.primaryUrl}/api/v1/log`)).json()) as { key: string }
    const offline = ['verify', 'a', '--proof', 'a.proof', '--log-key', key]
    assert.equal((await run(...offline, '--witness', one)).code, 0)
    assert.equal((await run(...offline, '--witnesses', '1')).code, 2)
    const other = await run(...offline, '--witness', stranger)
    assert.equal(other.code, 2, 'a key whose id is wrong is none')
    const few = await run(...offline, '--witness', one, '--witness', one, '--witnesses', '2')
    assert.equal(few.code, 7)
    assert.match(few.err, /^cairn: Of the witnesses that were named 1 cosigned this checkpoint, and 2 must\n$/)
  })

  it('that are away are missed by nobody but those who insist', async () => {
    await fleet.stopNode(1)
    const headers = { authorization: fleet.admin }
    assert.equal((await fetch(`${url}/b`, { method: 'PUT', headers, body: 'b' })).status, 201)
    await untilSigned(fleet)
    assert.equal((await run('verify', `${url}/b`)).code, 0)
    const number = Number((await told()).checkpoint.split('\n')[1])
    await covered(number, 1)
    assert.equal(
      (await run('verify', `${url}/b`, ...keys.flatMap((key) => ['--witness', key]), '--witnesses', '1')).code,
      0,
    )
    assert.equal((await run('verify', `${url}/b`, ...keys.flatMap((key) => ['--witness', key]))).code, 7)
  })
})
