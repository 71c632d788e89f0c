/** Where log lines go, and what they say. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { open } from 'node:fs/promises'
import { it } from 'node:test'
import { logger, logRequest } from '../../protocol/process/observe/log.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

const LOG = new URL('../../protocol/process/observe/log.js', import.meta.url).href

it('a process goes on when the disk with its log is full', { skip: process.platform !== 'linux' }, async () => {
  const full = await open('/dev/full', 'w')
  const code = `const { logger } = await import('${LOG}')
    const log = logger('primary', 'info')
    for (let line = 0; line < 3; line++) log.error({ line }, 'a line')
    setImmediate(() => process.exit(7))`
  const child = spawn(process.execPath, ['--input-type=module', '--eval', code], {
    stdio: ['ignore', full.fd, 'inherit'],
  })
  assert.deepEqual(await once(child, 'exit'), [7, null])
  await full.close()
})

it('a download that the server broke off is a warning with the reason, unlike one that the client left', () => {
  const lines: string[] = []
  const log = logger('node', 'warn', { write: (line) => void lines.push(line) })
  const cut = { id: '1', traced: false, method: 'GET', path: '/file', status: 499, ms: 5, bytes: 10, remote: '::1' }
  logRequest(log, cut)
  logRequest(log, { ...cut, error: new RegistryError('unavailable', 'Nobody has the rest') })
  assert.deepEqual(
    lines.map((line) => JSON.parse(line).error),
    ['Nobody has the rest'],
  )
})
