/**
 * A removed version can be published again with the same bytes, is listed once, and rejects other bytes: in every format, at the primary
 * and through a node, removed by the format's own client request and by REST.
 */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../formats/index.js'
import type { Returning } from './formats/kit-parts/publishing.js'
import type { KitRequest } from './formats/kit-parts/request.js'
import { kitOf } from './formats/kits.js'
import { type TestFleet, testFleet } from './support/fleet.js'

describe('a removed version', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    for (const { name: format } of formats)
      for (const side of ['primary', 'node'])
        await fleet.api('POST', '/api/v1/repositories', { key: `${format}-${side}`, format, repo_type: 'local' })
  })
  after(() => fleet.close())

  for (const { name: format } of formats)
    for (const side of ['primary', 'node'] as const)
      it(`a removed version returns only with the same bytes: ${format}, ${side}`, () =>
        returns(kitOf(format).publishing.returning(), `${format}-${side}`, side))

  async function returns(version: Returning, key: string, side: 'primary' | 'node'): Promise<void> {
    const url = `${side === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[0]}/repository/${key}`
    const send = ({ method, path, body, headers = {} }: KitRequest) =>
      fetch(url + path, {
        method,
        headers: { authorization: fleet.admin, ...headers },
        ...(body === undefined ? {} : { body: new Uint8Array(Buffer.from(body)) }),
      })
    const ask = async (request: KitRequest) => {
      const reply = await send(request)
      const text = await reply.text()
      assert.ok(reply.ok, `${request.method} ${request.path}: ${reply.status} ${text}`)
      return text
    }
    const isThere = async () => {
      const file = await send({ method: 'GET', path: version.file })
      assert.ok(version.own.equals(Buffer.from(await file.arrayBuffer())), `${version.file}: ${file.status}`)
      assert.equal((await ask({ method: 'GET', path: version.list })).match(version.listed)?.length, 1)
    }
    const refusesOthers = async () => {
      const [first] = version.other ? version.publish(version.other) : []
      if (!first) return
      const reply = await send(first)
      assert.equal(reply.status, 409, await reply.text())
    }
    const byRest = async () => {
      const path = (await version.artifact?.(ask)) ?? version.file
      await fleet.api('DELETE', `/api/v1/repositories/${key}/artifacts${path}`)
    }
    const byClient = async () => {
      const request = await version.remove?.(ask)
      if (!request) return byRest()
      await ask(request)
      assert.equal((await send(request)).status, 404, 'it is removed once')
    }

    for (const request of version.publish(version.own)) await ask(request)
    for (const remove of [byClient, byRest]) {
      await isThere()
      await remove()
      await refusesOthers()
      for (const request of version.publish(version.own)) await ask(request)
    }
    await isThere()
    await refusesOthers()
  }
})
