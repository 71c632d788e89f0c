/** With real clients, `cairn connect` and its check work for a user who has rights on some paths only. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { basicAuthorization } from '../../protocol/format/client-setup.js'
import type { TestFleet } from '../support/fleet.js'
import { missing, succeeds } from './client.js'
import { CLIENTS, FORMATS, fleetWithPackages, laptop } from './connect-clients.js'

describe('cairn connect for a user who may read only one package', () => {
  let fleet: TestFleet
  let token: string

  before(async () => {
    fleet = await fleetWithPackages()
    const [username, password] = ['guest', 'the password of a guest, 2027']
    await fleet.api('POST', '/api/v1/users', { username, password, email: 'guest@example.test' })
    for (const format of FORMATS) {
      const path = { go: 'hello.test/m', maven: 'test/hello' }[format] ?? 'hello'
      await fleet.api('POST', '/api/v1/grants', {
        user: username,
        repository: `${format}-*`,
        actions: ['read'],
        path,
      })
    }
    const made = await fetch(`${fleet.primaryUrl}/api/v1/auth/tokens`, {
      method: 'POST',
      body: JSON.stringify({ name: 'laptop', scopes: ['read'] }),
      headers: { authorization: basicAuthorization(username, password), 'content-type': 'application/json' },
    })
    token = ((await made.json()) as { value: string }).value
    await fleet.settled()
  })
  after(() => fleet.close())

  for (const one of CLIENTS)
    it(`${one.client.name} installs that package, and passes the check`, missing(one.client), async () => {
      const { cairn, ...options } = await laptop(fleet, one, token)
      const connected = await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', one.name])
      assert.equal(connected.code, 0, connected.output)
      if (one.install) await succeeds(one.client, one.install.split(' '), options)
      const checked = await cairn(['--check'])
      assert.equal(checked.code, 0, checked.output)
    })
})
