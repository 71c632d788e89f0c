/** Replies of a virtual repository are repeated without waiting, and are always those that the full way through its members would give. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { RepositoryRecord, RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { packed, publishDocument } from '../../support/npm-package.js'
import { Random } from '../../support/random.js'
import { bodyOf, requestOf } from '../../support/request.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

const SIDES = ['primary', 'node'] as const
type Side = (typeof SIDES)[number]
type Headers = Record<string, string>

const NAMES = ['left', 'right', 'middle']
const LOCAL = ['secret', 'open']
const REMOTE = ['near', 'far'] as const
const NO_RULES: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}
const TTL_MS = 60_000
const tarballOf = (name: string, version = '1.0.0') => `${name}/-/${name}-${version}.tgz`

describe('a virtual repository with hosted and remote members', () => {
  let fleet: MemoryFleet
  let upstreams: Record<(typeof REMOTE)[number], ScriptedUpstream>
  let ann: Headers
  let queries = 0

  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    upstreams = { near: await scriptedUpstream(), far: await scriptedUpstream() }
    ann = { authorization: `Bearer ${await fleet.token('ann')}` }
    for (const key of LOCAL) await fleet.repository(key, 'npm', { public: key === 'open' })
    for (const key of REMOTE) await fleet.repository(key, 'npm', { type: 'remote', upstream: upstreams[key].url })
    await fleet.repository('all', 'npm', { type: 'virtual', members: [...LOCAL, ...REMOTE] })
    offer('near', 'left', ['1.0.0'])
  })
  afterEach(async () => {
    assert.deepEqual(fleet.failures, [])
    await fleet.close()
    for (const key of REMOTE) await upstreams[key].close()
  })

  function offer(key: (typeof REMOTE)[number], name: string, numbers: readonly string[]): void {
    const upstream = upstreams[key]
    const versions = numbers.map((version) => {
      upstream.answer(`/${tarballOf(name, version)}`, bytes(packed({ name, version, description: key })))
      return [version, { name, version, dist: { tarball: upstream.url + tarballOf(name, version) } }]
    })
    upstream.answer(`/${name}`, bytes(Buffer.from(JSON.stringify({ name, versions: Object.fromEntries(versions) }))))
  }

  const publish = (key: string, name: string, version: string) =>
    fleet.client('primary', ann.authorization)(`/repository/${key}/${name}`, {
      method: 'PUT',
      body: JSON.stringify(publishDocument({ name, version, description: key })),
    })

  const change = (key: string, more: Partial<RepositoryRecord>) =>
    fleet.repository(key, 'npm', { ...fleet.ledger.state.repository(key), ...more })

  async function ask(side: Side, path: string, headers: Headers = {}) {
    const answer = fleet[side].handle(requestOf('GET', `/repository/all/${path}`, { headers }))
    const reply = (await answer) ?? assert.fail(path)
    const body = reply.status === 200 ? (await bodyOf(reply)).toString('latin1') : ''
    return { status: reply.status, body, isRepeated: !(answer instanceof Promise) }
  }

  async function warm(side: Side, path: string, headers: Headers = {}): Promise<string> {
    for (let i = 0; i < 3; i++) await ask(side, path, headers)
    const { status, body, isRepeated } = await ask(side, path, headers)
    assert.deepEqual({ status, isRepeated }, { status: 200, isRepeated: true }, path)
    return body
  }

  for (const side of SIDES) {
    it(`the ${side} repeats documents and files of hosted and remote members, also under rules`, async () => {
      await publish('open', 'right', '1.0.0')
      const blocked = NAMES.map((name) => ({ name, versions: '0.9.0', reason: 'It is old' }))
      await change('all', { rules: { ...NO_RULES, blocked } })
      for (const name of ['left', 'right']) for (const path of [name, tarballOf(name)]) await warm(side, path)
    })

    it(`the ${side} stops repeating a public package once a private member has its name`, async () => {
      const paths = ['left', tarballOf('left')]
      for (const path of paths) await warm(side, path)
      await publish('secret', 'left', '2.0.0')
      for (const path of paths) assert.equal((await ask(side, path)).status, 404, path)
    })

    it(`the ${side} repeats to each principal what the members give that it may read`, async () => {
      await publish('secret', 'right', '1.0.0')
      await publish('open', 'right', '1.0.0')
      const path = tarballOf('right')
      const [anns, others] = [await warm(side, path, ann), await warm(side, path)]
      assert.notEqual(anns, others)
      assert.deepEqual(await ask(side, path, ann), { status: 200, body: anns, isRepeated: true })
      assert.deepEqual(await ask(side, path), { status: 200, body: others, isRepeated: true })
    })

    it(`after a restore, the ${side} still shows the new versions of an upstream through it`, async () => {
      const { state, rows } = fleet.ledger
      await state.replace(rows, { ...state.head, epoch: 2 })
      await warm(side, 'left')
      offer('near', 'left', ['1.0.0', '1.1.0'])
      fleet.nowMs += TTL_MS
      assert.match((await ask(side, 'left')).body, /1\.1\.0/)
    })
  }

  for (const seed of [1, 2, 3])
    it(`a repeated reply equals a new one after any changes of members, rights and upstreams (seed ${seed})`, async () => {
      const random = new Random(seed)
      const version = () => random.pick(['1.0.0', '1.1.0'])
      const anyMember = () => random.pick([...LOCAL, ...REMOTE])
      const blockIn = (key: string) =>
        change(key, {
          rules: { ...NO_RULES, blocked: [{ name: random.pick(NAMES), versions: version(), reason: 'No' }] },
        })
      const changes = [
        () => publish(random.pick(LOCAL), random.pick(NAMES.slice(1)), version()),
        () => offer(random.pick(REMOTE), random.pick(NAMES), ['1.0.0', version()]),
        () => blockIn(random.pick(['all', anyMember()])),
        () => change(anyMember(), { public: random.below(3) > 0 }),
        () => (random.below(2) === 0 ? fleet.stale.add(anyMember()) : fleet.stale.clear()),
        () => (fleet.nowMs += TTL_MS),
      ]
      let repeated = 0
      for (let round = 0; round < 15; round++) {
        await random.pick(changes)()
        for (const side of SIDES)
          for (const headers of [{}, ann])
            for (const path of NAMES.flatMap((name) => [name, tarballOf(name)])) {
              const { isRepeated, ...first } = await ask(side, path, headers)
              // Replies are remembered with their query, so this one is made in full.
              const { isRepeated: _, ...full } = await ask(side, `${path}?${queries++}`, headers)
              assert.deepEqual(first, full, `${path} at the ${side} in round ${round}`)
              await ask(side, path, headers)
              if (isRepeated) repeated++
            }
      }
      assert.ok(repeated > 20, `${repeated} replies were repeated`)
    })
})
