/** A real Verdaccio and the grants that are made from its rules are asked who may read, publish and remove each of many names. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, realpath, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { SourceFolder } from '../../primary/import/source.js'
import { verdaccioFolder } from '../../primary/import/sources/verdaccio/folder.js'
import type { Action } from '../../protocol/contract/records/people.js'
import { freePort } from '../support/ports.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { basic, peopleWorld } from './people-world.js'
import { skip, startVerdaccio } from './products/verdaccio.js'

const USERS = ['ann', 'bob', 'carl']
const PASSWORD = 'a password of the tests'
const NAMES = ['@acme/ui', '@acme/core', '@acme-labs/ui', '@payroll/pay', '@open/kit']
NAMES.push('tool', 'tools', 'lib-a', 'lib-secret', 'lib_', 'lib_a', 'Zed', '0day')
const REQUESTS: [Action, method: string, suffix: string][] = [
  ['read', 'GET', ''],
  ['write', 'PUT', ''],
  ['delete', 'DELETE', '/-rev/1'],
]

const CASES = [
  {
    title: 'the default rules',
    grants: 2,
    rules: `
  '@*/*': { access: $all, publish: $authenticated, unpublish: $authenticated }
  '**': { access: $all, publish: $authenticated, unpublish: $authenticated }`,
  },
  {
    title: 'four rules with two closed scopes',
    grants: 4,
    rules: `
  '@payroll/*': { access: ann, publish: ann }
  '@acme/*': { access: $authenticated, publish: $authenticated }
  '@*/*': { access: $all, publish: $authenticated }
  '**': { access: $all, publish: $authenticated }`,
  },
  {
    title: 'rules that lie within each other',
    grants: 8,
    rules: `
  '@acme/ui': { access: $all, publish: bob, unpublish: ann }
  '@acme/*': { access: ann carl, publish: ann }
  'lib-secret': { access: bob }
  'lib_': { publish: carl }
  '**': { access: $authenticated }`,
  },
  {
    title: 'rules for names without a scope',
    grants: 5,
    rules: `
  'tool': { access: ann, publish: ann }
  '*': { access: $all, publish: bob }
  '**': { access: $authenticated, publish: carl }`,
  },
  {
    title: 'rules whose capitals differ from those of the packages',
    grants: 6,
    rules: `
  '@Payroll/*': { access: ann, publish: ann }
  'zed': { access: bob, publish: bob }
  '**': { access: $all, publish: $authenticated }`,
  },
]

describe("the grants that are made from Verdaccio's rules", { skip }, () => {
  let database: TestDatabase
  before(async () => {
    database = await testDatabase()
  })
  after(() => database.close())

  for (const { title, grants, rules } of CASES)
    it(`${title} become ${grants} grants that allow exactly what Verdaccio allows`, async (t) => {
      const path = await realpath(await mkdtemp(join(tmpdir(), 'cairn-verdaccio-')))
      const old = await startVerdaccio(path, `http://127.0.0.1:${await freePort()}/`, rules)
      t.after(() => old.stop().finally(() => rm(path, { recursive: true })))
      const send = (user: string | undefined, method: string, address: string, body = {}) =>
        fetch(old.url + address, {
          method,
          headers: { 'content-type': 'application/json', ...(user && { authorization: basic(user, PASSWORD) }) },
          body: method === 'PUT' ? JSON.stringify(body) : null,
        }).then(async (reply) => (await reply.arrayBuffer()) && reply.status)
      for (const name of USERS)
        assert.equal(await send(undefined, 'PUT', `-/user/org.couchdb.user:${name}`, { name, password: PASSWORD }), 201)

      await mkdir(join(path, 'storage', 'data', 'Zed'), { recursive: true })
      const world = await peopleWorld(database.pool)
      const source = await verdaccioFolder({ path, signal: t.signal } as SourceFolder)
      const summary = await world.apply((await source?.people?.()) ?? assert.fail())
      const differences: string[] = []
      for (const user of [undefined, ...USERS])
        for (const name of NAMES)
          for (const [action, method, suffix] of REQUESTS) {
            const status = await send(user, method, name.replace('/', '%2f') + suffix)
            if ([401, 403].includes(status) === world.may(user, action, 'verdaccio', `${name}/`))
              differences.push(`${user} ${action} ${name}: ${status} at Verdaccio`)
          }
      assert.deepEqual([differences, summary.losses, summary.grants], [[], [], grants])
    })
})
