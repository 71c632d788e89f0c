import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { redirectIfLate } from '../../../formats/generic/waiting.js'
import { UNANSWERED } from '../../../protocol/registry/kinds/silence.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

it('a client that waits for a conda index is redirected to the same address within 30 seconds', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const reply = redirectIfLate({ query: 'a=b' }, () => new Promise<never>(() => undefined))
  t.mock.timers.tick(29_000)
  const { status, headers } = await reply
  assert.deepEqual([status, headers.location, headers['cache-control']], [307, '?a=b&waited=1', 'no-store'])
})

it('a node redirects a conda client nine times while the primary reads an index, and never in an outage', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const failing = (query: string, message: string) =>
    redirectIfLate({ query }, () => Promise.reject(new RegistryError('unavailable', message)))
  const [ninth, tenth] = [failing('waited=8', UNANSWERED), failing('waited=9', UNANSWERED)]
  t.mock.timers.tick(29_000)
  await assert.rejects(tenth, { kind: 'unavailable', message: /still being read/ })
  assert.equal((await ninth).headers.location, '?waited=9')
  await assert.rejects(failing('', 'The primary cannot be reached'), /cannot be reached/)
})

it('a node asks its primary again instead of spending a redirect before its time', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const answer = t.mock.fn(async () => 'the index')
  answer.mock.mockImplementationOnce(() => Promise.reject(new RegistryError('unavailable', UNANSWERED)))
  const reply = redirectIfLate({ query: '' }, answer)
  await setImmediate()
  t.mock.timers.tick(2000)
  assert.equal(await reply, 'the index')
})
