/** The last warnings of a process, and their way into the support bundle. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { keepingWarnings, keptWarnings } from '../../protocol/process/observe/kept-warnings.js'
import { logger } from '../../protocol/process/observe/log.js'
import { cairn } from '../deploy/scripted.js'
import { testFleet, until } from '../support/fleet.js'

it('only the newest warnings of a flood are kept, and a folder that is gone stops no log', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-warnings-'))
  let passed = 0
  const log = logger('node', 'info', keepingWarnings(dir, { write: () => void passed++ }))
  for (let index = 0; index < 1000; index++) log.warn({ index }, 'x'.repeat(1000))
  log.info('harmless')
  const kept = (await keptWarnings(dir)).map((line) => JSON.parse(line).index)
  await rm(dir, { recursive: true })
  log.error('late')
  assert.ok(kept.length > 100 && kept.length < 260)
  assert.deepEqual([kept[0], kept.at(-1), passed], [1000 - kept.length, 999, 1002])
})

it('the support bundle has the warnings of a primary at a URL, and of one that has stopped', async (test) => {
  const fleet = await testFleet({ primary: { logLevel: 'warn' } })
  test.after(fleet.close)
  const bundledLog = async (...args: string[]): Promise<string> => {
    const scene = { folder: fleet.dir, environment: { CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') } }
    return String(JSON.parse((await cairn(['doctor', '--bundle', '-', ...args], scene)).out).log)
  }
  await fleet.api('PUT', '/api/v1/backup-settings', { place: join(fleet.dir, 'empty') })
  await fleet.api('POST', '/api/v1/backups/verify', {})
  await until(async () => /a job failed/.test(await bundledLog('--url', fleet.primaryUrl)))
  await fleet.stopPrimary()
  assert.match(await bundledLog('--data', 'primary', '--port', '0'), /a job failed/)
})
