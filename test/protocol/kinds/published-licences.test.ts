/** Blocks by licence for published versions whose entries lack the licence that their files name. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import { crateOf, manifestOf, publishBody } from '../../support/crate.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'

const rules = { ...NO_RULES, blocked: [{ licence: 'GPL*', reason: 'not for us' }] }

describe('a block by licence in a local repository', () => {
  let fleet: MemoryFleet
  let send: Send
  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  afterEach(() => fleet.close())

  const put = async (path: string, body: string | Buffer) => {
    const reply = await send(`/repository/own/${path}`, { method: 'PUT', body })
    assert.ok(reply.ok, await reply.text())
  }
  const statuses = (path: string) =>
    Promise.all(
      (['primary', 'node'] as const).map(async (side) => (await fleet.client(side)(`/repository/own/${path}`)).status),
    )

  it('refuses a crate that an earlier release recorded without its licence', async () => {
    const { scope } = await fleet.repository('own', 'cargo')
    for (const [name, licence] of Object.entries({ copyleft: 'GPL-3.0', free: 'MIT' })) {
      const draft = { name, vers: '1.0.0' }
      const crate = crateOf(draft, [], manifestOf(name, draft.vers, `license = "${licence}"`))
      await put('api/v1/crates/new', publishBody(draft, crate))
      const { meta = '' } = (await fleet.ledger.state.version(scope, name, draft.vers)) ?? {}
      const earlier = JSON.stringify({ ...JSON.parse(meta), license: undefined })
      assert.notEqual(earlier, meta)
      const steps = [{ kind: 'amend' as const, package: name, version: draft.vers, meta: earlier }]
      await fleet.ledger.commit({ scope, steps, by: 'ann' })
    }
    await fleet.repository('own', 'cargo', { rules })
    assert.deepEqual(await statuses('api/v1/crates/copyleft/1.0.0/download'), [403, 403])
    assert.deepEqual(await statuses('api/v1/crates/free/1.0.0/download'), [200, 200])
  })

  it('refuses a Maven module whose parent, of another group and version, was deployed after it was downloaded', async () => {
    await fleet.repository('own', 'maven', { rules })
    const named = (group: string, id: string, version: string) =>
      `<groupId>${group}</groupId><artifactId>${id}</artifactId><version>${version}</version>`
    const parent = named('org.base', 'base', '7')
    const jar = 'org/acme/app/1/app-1.jar'
    await put(jar, 'classes')
    await put(
      'org/acme/app/1/app-1.pom',
      `<project>${named('org.acme', 'app', '1')}<parent>${parent}</parent></project>`,
    )
    // The second download of each machine is a repeated reply.
    for (let i = 0; i < 2; i++) assert.deepEqual(await statuses(jar), [200, 200])
    const licences = '<licenses><license><name>GPL-3.0</name></license></licenses>'
    await put('org/base/base/7/base-7.pom', `<project>${parent}<packaging>pom</packaging>${licences}</project>`)
    assert.deepEqual(await statuses(jar), [403, 403])
  })
})
