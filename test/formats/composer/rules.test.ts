/** Blocks, the minimum age and quarantine, where tags and branches move. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { approve, reject } from '../../../primary/packages/admission/decisions.js'
import { withReviews } from '../../../protocol/registry/rules/review.js'
import { composerZip } from '../../support/composer-package.js'
import { bytes } from '../../support/upstream.js'

import {
  ann,
  archive,
  entry,
  fleet,
  get,
  listed,
  NAME,
  offer,
  remote,
  text,
  upstream,
  withRepositories,
} from './repositories.js'

describe('rules in a mirror for Composer', () => {
  withRepositories()

  it('a version keeps the fields that it inherits from a blocked one, and a blocked package is listed empty with the reason', async () => {
    offer('', entry('v2.0.0', '2', { require: { php: '^8' }, bin: ['x'] }), entry('v1.0.0', '1', { bin: '__unset' }))
    offer('~dev', entry('dev-main', '3'))
    await remote({ blocked: [{ name: NAME, versions: '2.* dev-main', reason: 'Broken' }] })
    const [only, other] = JSON.parse(await text('all/p2/far/lib.json')).packages[NAME]
    assert.deepEqual([only.version, only.require, only.bin, other], ['v1.0.0', { php: '^8' }, undefined, undefined])
    for (const path of [archive('2.0.0', '2'), archive('dev-main', '3')])
      assert.match(await text(`all/${path}`), /"warning":".*Broken/)
    await remote({ blocked: [{ name: NAME, reason: 'Unwanted' }] })
    assert.match(await text('all/p2/far/lib.json'), /"far\/lib":\[\]\},"warning":".*Unwanted/)
    assert.deepEqual(upstream.forge.asked, [])
  })

  it('an approval from quarantine does not cover the commit to which the upstream moves the tag', async () => {
    const context = fleet.admission.contextOf(await remote({ ...withReviews(undefined), holdsNew: true }))
    for (const digit of ['1', '2']) {
      offer('', entry('1.0.0', digit))
      assert.equal((await get(`far/${archive('1.0.0', digit)}`)).status, 403)
      await approve(context, { package: NAME, version: '1.0.0' }, { by: 'ann', reason: '' })
      assert.match(await text(`far/${archive('1.0.0', digit)}`), /^PK/)
    }
    offer('', { version: '1.0.0', dist: { type: 'zip', url: '/lib.zip' } })
    upstream.index.answer('/lib.zip', bytes(composerZip({ name: NAME })))
    assert.match(await text('far/far/lib/1.0.0/far-lib-1.0.0.zip'), /is quarantined/)
  })

  it('an approved commit stays usable while the commit of a moved tag is quarantined or rejected', async () => {
    const context = fleet.admission.contextOf(await remote({ ...withReviews(undefined), holdsNew: true }))
    const key = { package: NAME, version: '1.0.0' }
    const node = fleet.client('node', `Bearer ${await fleet.token('bob')}`)
    const download = async (digit: string, send = ann) =>
      (await send(`/repository/all/${archive('1.0.0', digit)}`)).text()
    offer('', entry('1.0.0', '1'))
    await download('1')
    await approve(context, key, { by: 'ann', reason: '' })
    await download('1')
    offer('', entry('1.0.0', '2'))
    assert.match(await download('2'), /is quarantined/)
    assert.match(await download('1'), /^PK/)
    await reject(context, key, { by: 'ann', reason: 'Moved' })
    for (const send of [ann, node]) {
      assert.match(await download('1', send), /^PK/)
      assert.match(await download('2', send), /was rejected/)
    }
    assert.deepEqual(await listed(NAME), [])
    offer('', entry('1.0.0', '1'))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    offer('', entry('1.0.0', '2'))
    assert.match(await download('2'), /was rejected/)
  })

  it("a minimum age counts from the upstream's own date, never from that of a commit or a forge", async () => {
    await remote({ cooldownDays: 7 })
    offer('', entry('2.0.0', '2'), entry('1.0.0', '1', { 'published-time': '2020-01-01T00:00:00+00:00' }))
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    assert.match(await text(`all/${archive('2.0.0', '2')}`), /first seen here/)
    fleet.nowMs += 8 * 86_400_000
    assert.equal((await listed(NAME)).length, 2)
  })

  it('the commit of a moved tag waits for the minimum age, also after the tag has moved on', async () => {
    const old = { 'published-time': '2020-01-01T00:00:00+00:00' }
    const statusOf = async (digit: string) => (await get(`far/${archive('1.0.0', digit)}`)).status
    for (const digit of ['1', '2']) {
      offer('', entry('1.0.0', digit, old))
      assert.match(await text(`far/${archive('1.0.0', digit)}`), /^PK/)
    }
    await remote({ cooldownDays: 7 })
    const moved = [entry('1.0.0', '3', old), entry('0.9.0', '4', { ...old, time: '2999-01-01T00:00:00+00:00' })]
    offer('', ...moved)
    assert.deepEqual(await listed(NAME), [])
    fleet.nowMs += 4 * 86_400_000
    offer('', ...moved, entry('0.8.0', '5', old))
    assert.deepEqual(await listed(NAME), [archive('0.8.0', '5')])
    assert.deepEqual([await statusOf('1'), await statusOf('2'), await statusOf('3')], [200, 403, 403])
    fleet.nowMs += 4 * 86_400_000
    assert.equal((await listed(NAME)).length, 3)
  })

  it('a tag that is deleted and comes back with a backdated commit waits for the minimum age', async () => {
    const old = { 'published-time': '2020-01-01T00:00:00+00:00' }
    await remote({ cooldownDays: 7 })
    offer('', entry('1.0.0', '1', old))
    assert.match(await text(`far/${archive('1.0.0', '1')}`), /^PK/)
    for (const back of [[], [entry('1.0.0', '2', old)]]) {
      offer('', ...back, entry('0.9.0', '3', old))
      assert.deepEqual(await listed(NAME), [archive('0.9.0', '3')])
    }
  })

  it('a stored commit keeps its own age when the tag moves back to it', async () => {
    const moveTo = (digit: string) =>
      offer('', entry('1.0.0', digit, { 'published-time': '2020-01-01T00:00:00+00:00' }))
    for (const digit of ['1', '2']) {
      moveTo(digit)
      assert.match(await text(`far/${archive('1.0.0', digit)}`), /^PK/)
    }
    await remote({ cooldownDays: 7 })
    moveTo('1')
    assert.deepEqual(await listed(NAME), [archive('1.0.0', '1')])
    moveTo('2')
    assert.deepEqual(await listed(NAME), [])
  })

  it('a release whose checksum changes waits for the minimum age again', async () => {
    await remote({ cooldownDays: 7 })
    for (const [digit, count] of Object.entries({ a: 1, b: 0 })) {
      const dist = { type: 'zip', url: '/lib.zip', shasum: digit.repeat(40) }
      offer('', { version: '1.0.0', dist, 'published-time': '2020-01-01T00:00:00+00:00' })
      assert.equal((await listed(NAME)).length, count)
    }
  })

  for (const [version, suffix] of Object.entries({ 'dev-main': '~dev', '1.0.0': '' }))
    it(`a block by licence holds for a stored commit that ${version} has moved away from`, async () => {
      for (const [digit, license] of Object.entries({ 1: 'GPL-3.0-only', 2: 'MIT', 3: 'MIT' })) {
        offer(suffix, entry(version, digit, { license }))
        upstream.forge.answer(`/far/lib/zipball/${digit}`, bytes(composerZip({ license }, digit, 'top/')))
        assert.match(await text(`all/${archive(version, digit)}`), /^PK/)
      }
      await remote({ blocked: [{ licence: 'GPL*', reason: 'Copyleft' }] })
      assert.match(await text(`all/${archive(version, '1')}`), /Copyleft/)
      assert.match(await text(`all/${archive(version, '2')}`), /^PK/)
    })

  it("an earlier commit of a branch is no way around a block, a minimum age or a release's own rules", async () => {
    const at = (version: string, digit: string) => {
      const reference = digit.repeat(40)
      upstream.forge.answer(`/${reference}`, bytes(composerZip({ name: NAME }, digit)))
      return entry(version, digit, { dist: { type: 'zip', url: upstream.forge.url + reference, reference } })
    }
    offer('', at('1.0.0', '1'))
    offer('~dev', at('dev-main', '5'))
    for (const digit of ['2', '3', '4']) at('dev-main', digit)
    const statusOf = async (digit: string) => (await get(`all/${archive('dev-main', digit)}`)).status
    assert.deepEqual([await statusOf('1'), await statusOf('2')], [404, 200])
    assert.equal((await get(`all/${NAME}/dev-main/5555555.zip`)).status, 302)
    await remote({ cooldownDays: 7 })
    assert.equal(await statusOf('3'), 403)
    await remote({ blocked: [{ name: NAME, versions: 'dev-main', reason: 'Broken' }] })
    assert.equal(await statusOf('4'), 403)
  })

  it('a block of one commit of a branch holds whether or not the upstream lists that commit', async () => {
    const at = (digit: string) => {
      const reference = digit.repeat(40)
      upstream.forge.answer(`/${reference}`, bytes(composerZip({ name: NAME }, digit)))
      return entry('dev-main', digit, { dist: { type: 'zip', url: upstream.forge.url + reference, reference } })
    }
    offer('~dev', ...['1', '2', '3'].map(at).slice(-1))
    const statuses = () =>
      Promise.all(['1', '2', '3'].map(async (one) => (await get(`all/${archive('dev-main', one)}`)).status))
    await remote({ blocked: [{ name: NAME, versions: `dev-main#${'1'.repeat(40)}`, reason: 'Broken' }] })
    assert.deepEqual(await statuses(), [403, 200, 200])
    await remote({ blocked: [{ name: NAME, versions: `dev-main#${'3'.repeat(7)}`, reason: 'Broken' }] })
    assert.deepEqual(await statuses(), [200, 200, 403])
  })
})
