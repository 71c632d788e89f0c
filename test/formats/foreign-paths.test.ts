/**
 * Packages of upstreams that lie under paths of their own, as those of Docker (below dists/) and Elastic (with other file names) do. What a
 * package says about itself decides which rules are about it.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { RepositoryRules } from '../../protocol/contract/records/repositories.js'
import { debOf } from '../support/debian-package.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { ORIGIN } from '../support/request.js'
import { rpmPackage } from '../support/rpm-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

const NONE: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}
const PATHS: Readonly<Record<'debian' | 'rpm', readonly string[]>> = {
  debian: [
    'dists/stable/pool/stable/amd64/lichen_1.0_amd64.deb',
    'dists/stable/main/binary-amd64/lichen_1.0_amd64.deb',
    'pool/lichen-1.0-amd64.deb',
    'pool/moss_1.0_amd64.deb',
    'download/42',
  ],
  rpm: ['lichen-1.0-x86_64.rpm', 'Packages/l/lichen.rpm', 'Packages/moss-1.0-1.noarch.rpm'],
}
const PACKAGE = {
  debian: debOf({ package: 'lichen', version: '5:1.0', content: 'x'.repeat(200_000) }),
  rpm: rpmPackage({ name: 'lichen', epoch: 5, payload: 'x'.repeat(200_000) }),
}

describe('rules hold for packages of an upstream, whatever their path', () => {
  let fleet: MemoryFleet
  let upstream: ScriptedUpstream
  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open()
    for (const format of ['debian', 'rpm'] as const)
      for (const path of PATHS[format]) upstream.answer(`/${format}/${path}`, bytes(PACKAGE[format]))
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  async function statuses(format: 'debian' | 'rpm', rules: Partial<RepositoryRules>, above: Partial<RepositoryRules>) {
    const [far, all] = [`far-${format}`, `all-${format}`]
    await fleet.repository(far, format, {
      type: 'remote',
      upstream: `${upstream.url}${format}/`,
      rules: { ...NONE, ...rules },
    })
    await fleet.repository(all, format, { type: 'virtual', members: [far], rules: { ...NONE, ...above } })
    const found = new Set<number>()
    for (const side of ['node', 'primary'] as const)
      for (const path of PATHS[format])
        for (const more of [{}, { method: 'HEAD' }, { headers: { range: 'bytes=0-9' } }]) {
          const reply = await fleet.client(side)(`${ORIGIN}/repository/${all}/${path}`, more)
          await reply.arrayBuffer()
          found.add(reply.status)
        }
    return [...found]
  }

  for (const format of ['debian', 'rpm'] as const) {
    const blocked = (versions?: string) => ({
      blocked: [{ name: 'lichen', reason: 'no', ...(versions === undefined ? {} : { versions }) }],
    })
    it(`a blocked package, in its repository and in a virtual one: ${format}`, async () => {
      assert.deepEqual(await statuses(format, blocked(), {}), [403])
      assert.deepEqual(await statuses(format, {}, blocked()), [403])
    })
    it(`a blocked version, with and without its epoch: ${format}`, async () => {
      for (const range of ['<=5:1.0', '5:1.0', '<1.1', '1.*'])
        assert.deepEqual(await statuses(format, blocked(range), {}), [403], range)
      for (const range of ['>5:1.0', '1:1.0', '>=5'])
        assert.deepEqual(await statuses(format, blocked(range), {}), [200, 206], range)
    })
    it(`a reserved name: ${format}`, async () => {
      assert.deepEqual(await statuses(format, { reservedNames: ['lichen'] }, {}), [404])
    })
    it(`the exception from a cooldown: ${format}`, async () => {
      assert.deepEqual(await statuses(format, { cooldownDays: 7 }, {}), [403])
      assert.deepEqual(await statuses(format, { cooldownDays: 7, cooldownExceptions: ['lichen'] }, {}), [200, 206])
      assert.deepEqual(await statuses(format, { cooldownDays: 7, cooldownExceptions: ['moss'] }, {}), [403])
    })
    it(`a node that is cut off: ${format}`, async () => {
      assert.deepEqual(await statuses(format, {}, {}), [200, 206])
      fleet.cutOff = true
      assert.deepEqual(await statuses(format, blocked(), {}), [403])
      fleet.cutOff = false
    })
  }

  it('a name that was published here hides the package of the upstream', async () => {
    await fleet.repository('own', 'debian')
    await fleet.repository('both', 'debian', { type: 'virtual', members: ['far-debian', 'own'] })
    await fleet.repository('far-debian', 'debian', { type: 'remote', upstream: `${upstream.url}debian/` })
    const get = (path: string) => fleet.client('primary')(`${ORIGIN}/repository/both/${path}`)
    for (const path of PATHS.debian) assert.equal((await get(path)).status, 200, path)
    const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const body = debOf({ package: 'lichen' })
    await ann(`${ORIGIN}/repository/own/pool/stable/main/upload`, { method: 'PUT', body })
    for (const path of PATHS.debian) assert.equal((await get(path)).status, 404, path)
  })
})
