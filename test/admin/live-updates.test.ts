/** The event stream that keeps parts of open pages up to date. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Visitor } from '../../admin/console-accounts.js'
import { LiveUpdates, type LiveUpdatesParts, type LiveView } from '../../admin/live-updates.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { requestOf } from '../support/request.js'

const EVENTS = `/admin/events?${new URLSearchParams({ page: '/admin/jobs?state=running' })}`
const visitor = (name: string): Visitor => ({
  principal: { name, user: undefined, token: undefined },
  session: { id: name, csrf: '' },
})

/** Opens the stream of a visitor, and returns a function that reads its next event. */
async function reader(updates: LiveUpdates, name: string): Promise<() => Promise<string | undefined>> {
  const { body } = await updates.open(requestOf('GET', EVENTS), visitor(name))
  assert.ok(body && typeof body === 'object' && Symbol.asyncIterator in body)
  const events = body[Symbol.asyncIterator]()
  return async () => {
    const { done, value } = await events.next()
    return done ? undefined : Buffer.from(value as Uint8Array).toString()
  }
}

function updatesOf(view: LiveView, parts: Partial<LiveUpdatesParts> = {}): LiveUpdates {
  return new LiveUpdates({
    find: () => view,
    revisit: async () => undefined,
    ending: new AbortController().signal,
    ...parts,
  })
}

it('renders a live part once for all readers with the same rights', async () => {
  let rendered = 0
  const render = async () => ({ content: `run ${++rendered}`, isChanging: false })
  const updates = updatesOf({ rights: 'administrator', render })
  const readers = await Promise.all(['ann', 'bob', 'eve'].map((name) => reader(updates, name)))
  assert.deepEqual(await Promise.all(readers.map((next) => next())), Array(3).fill('data: run 1\n\n'))
  assert.equal(rendered, 1)
  assert.match((await readers[0]?.()) ?? '', /^event: end/, 'nothing changes any more')
})

it('sends a comment instead of a part that the reader already has', async () => {
  const render = async () => ({ content: 'the same', isChanging: true, everySeconds: 0.01 })
  const updates = updatesOf({ rights: '', render }, { revisit: async () => visitor('ann') })
  const next = await reader(updates, 'ann')
  assert.deepEqual([await next(), await next()], ['data: the same\n\n', ':\n\n'])
})

it('a part that cannot be rendered at the moment does not end the stream', async () => {
  const failing = (kind: 'unavailable' | 'forbidden') => ({
    rights: '',
    render: () => Promise.reject(new RegistryError(kind, 'not today')),
  })
  const next = await reader(updatesOf(failing('unavailable')), 'ann')
  assert.equal(await next(), ':\n\n')
  const refused = await reader(updatesOf(failing('forbidden'), { revisit: async () => visitor('ann') }), 'ann')
  assert.match((await refused()) ?? '', /^event: end/)
})

it('ends the stream of a session that has ended', async () => {
  const next = await reader(
    updatesOf({ rights: '', render: async () => ({ content: 'secret', isChanging: true, everySeconds: 0.01 }) }),
    'ann',
  )
  await next()
  assert.match((await next()) ?? '', /Your session has ended.*next=%2Fadmin%2Fjobs%3Fstate%3Drunning.*event: end/s)
  assert.equal(await next(), undefined)
})
