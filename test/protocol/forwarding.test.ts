/** Questions for upstreams at a node that has not noticed yet that the primary is gone. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import { Forwarding } from '../../protocol/registry/serving/forwarding.js'
import type { RequestTarget } from '../../protocol/registry/serving/resolver.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** The primary takes `taken` chunks of the body before it fails. Returns what the node answers itself. */
async function ask(chunks: readonly string[], taken: number): Promise<unknown> {
  const forward = async ({ body }: HttpRequest) => {
    let left = taken
    for await (const _ of body) if (--left <= 0) break
    throw new RegistryError('unavailable', 'The request broke off on its way to the primary')
  }
  async function* body() {
    for (const chunk of chunks) yield Buffer.from(chunk)
  }
  const request = { method: 'POST', headers: new Map(), body: body() } as unknown as HttpRequest
  const target = { route: { asksUpstreams: true, action: 'read' }, format: {}, path: '/audit' } as RequestTarget
  const forwarding = new Forwarding({ reachable: true, forward }, {} as Gate, () => true)
  const here = async (asked: HttpRequest) => ({
    status: 200,
    headers: {},
    body: String(await collect(asked.body, 100)),
  })
  return (await forwarding.answer(request, target, { name: 'anonymous', user: undefined, token: undefined }, here)).body
}

it('a node answers the question itself that finds the primary gone, with its whole body', async () => {
  for (const taken of [1, 2, 10]) assert.equal(await ask(['a', 'b', 'c'], taken), 'abc')
})

it('a question that was too long to remember fails with the primary', async () => {
  await assert.rejects(ask(['a'.repeat(5 * 1024 * 1024), 'b'], 1), /broke off/)
})
