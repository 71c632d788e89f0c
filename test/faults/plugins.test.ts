/** Plugins when the primary is killed, and when it is restored from a backup. */
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { cairn } from '../deploy/scripted.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import { installing, openPluginServer, type PluginServer, pluginSource } from '../support/plugin.js'
import { type ProcessFleet, processFleet } from '../support/processes.js'

/** 10,000 take about two minutes of processor time. */
const CHANGES = Number(process.env.CAIRN_PLUGIN_CHANGES ?? 120)
const KILLS = 4
const CLIENTS = 8
const HANG_MS = 1_800_000

describe('plugins of a primary that fails', () => {
  let fleet: ProcessFleet
  let server: PluginServer
  before(async () => {
    server = await openPluginServer()
    fleet = await processFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'files',
      name: 'files',
      format: 'generic',
      repo_type: 'local',
    })
  })
  after(async () => {
    await fleet?.close()
    await server.close()
  })
  const put = async (path: string) => {
    const request = { method: 'PUT', headers: { authorization: fleet.admin }, body: 'bytes' }
    const reply = await fetch(`${fleet.primary.url}/repository/files/${path}`, request)
    return { status: reply.status, text: await reply.text() }
  }

  it('a restored primary has its validator with the secret and the store', async (context) => {
    context.after(() => fleet.api('DELETE', '/api/v1/plugins/gate'))
    const code = `export async function validate({ package: path }, host) {
      const last = await host.store.get('last')
      await host.store.set('last', path)
      if (last) return { refuse: 'after ' + last + ' with ' + host.secret('token').length }
    }`
    const source = pluginSource({ name: 'gate', may: ['store'], settings: { token: { type: 'secret' } } }, code)
    await fleet.api('POST', '/api/v1/plugins', installing(source, { settings: { token: 'twelve chars' } }))
    assert.equal((await put('first')).status, 201)
    const environment = {
      CAIRN_URL: fleet.primary.url,
      CAIRN_TOKEN: fleet.admin.replace('Bearer ', ''),
      CAIRN_DATA: fleet.primary.settings.data,
      CAIRN_BACKUP: join(fleet.dir, 'place'),
    }
    const run = async (...args: string[]) => {
      const { code, err } = await cairn(args, { folder: fleet.dir, environment })
      assert.equal(code, 0, err)
    }
    // The program marks the folders that it makes; this one was made by the test.
    await writeFile(join(environment.CAIRN_DATA, 'version'), 'cairn primary 1\n')
    await run('recovery', 'create', '--out', 'key')
    await run('backup', 'create')
    await run('plugin', 'remove', 'gate')
    await fleet.primary.kill('SIGTERM')
    await run('backup', 'restore', '--recovery-key-file', 'key', '--in-place')
    await fleet.primary.start()
    assert.match((await put('second')).text, /after first with 12/)
  })

  it(`an integration misses none of ${CHANGES} changes, whenever the primary is killed`, async (context) => {
    const code = `export const onEvent = ({ id, data }, host) => host.fetch('${server.url}/' + data.package + '/' + id)`
    const source = pluginSource({ name: 'mirror', events: ['version.published'], hosts: [server.host] }, code)
    await fleet.api('POST', '/api/v1/plugins', installing(source))
    // Half of the kills come while a publish is acknowledged, and the others while the plugin waits for a reply that it never gets.
    const atPublish = new Set(Array.from({ length: KILLS >> 1 }, () => randomInt(CHANGES)))
    const atEvent = new Set(Array.from({ length: KILLS - (KILLS >> 1) }, () => randomInt(CHANGES)))
    context.diagnostic(`killed at the publishes ${[...atPublish]} and at the events ${[...atEvent]}`)
    let restarted = Promise.resolve()
    const kill = () => {
      restarted = restarted.then(() => fleet.primary.kill()).then(() => fleet.primary.start())
    }
    const handled = new Set<string>()
    const order: number[] = []
    server.answer = (response, { path }) => {
      if (atEvent.delete(handled.size)) return kill()
      const [, name = '', id = ''] = path.split('/')
      if (!handled.has(name)) order.push(Number(id.split('.')[1]))
      handled.add(name)
      response.end()
    }
    let next = 0
    const client = async () => {
      for (let i = next++; i < CHANGES; i = next++) {
        // 409: the publish was committed, and the kill took its acknowledgement.
        await untilDespiteErrors(async () => [200, 201, 409].includes((await put(`file-${i}`)).status), HANG_MS)
        if (atPublish.has(i)) kill()
      }
    }
    await Promise.all(Array.from({ length: CLIENTS }, client))
    await untilDespiteErrors(async () => [201, 409].includes((await put('last')).status), HANG_MS)
    await until(async () => handled.has('last'), HANG_MS)
    await restarted
    assert.deepEqual(
      Array.from({ length: CHANGES }, (_, i) => `file-${i}`).filter((name) => !handled.has(name)),
      [],
    )
    assert.deepEqual(
      order,
      order.toSorted((a, b) => a - b),
    )
  })
})
