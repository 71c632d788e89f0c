/** Which queries are read, and what they may cost. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { formats } from '../../../formats/index.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { parseAql } from '../../../protocol/rest/foreign/artifactory/aql.js'
import { SEARCH_LIMITS, type SearchLimits } from '../../../protocol/rest/foreign/budget.js'
import { matchesWildcards } from '../../../protocol/rest/foreign/wildcards.js'
import { foreignInterfaces } from '../../../protocol/rest/foreign-interfaces.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { requestOf } from '../../support/request.js'

for (const [query, sentence] of [
  ['builds.find()', /general AQL.*"builds"/],
  ['items.find({"created":{"$before":"3d"}})', /criterion "created"/],
  ['items.find({"name":{"$gt":"a"}})', /operator "\$gt"/],
  ['items.find({"name":{"$ne":{"$ne":"a"}}})', /operator "\$ne"/],
  ['items.find().include("stat")', /field "stat"/],
  ['items.find().delete()', /\.delete\(\)/],
  ['items.find().limit(-1)', /whole number/],
  ['items.find({"name":"\\u0000"})', /valid text/],
  ['items.find({"name":"a"', /expected at character 23/],
  [`items.find(${'{"$or":['.repeat(10_000)}`, /16 levels/],
] as const)
  it(`the query ${query.slice(0, 50)} is refused`, () => assert.throws(() => parseAql(query), sentence))

it('wildcards match what the same regular expression matches', () => {
  const all = (letters: string[], length: number): string[] =>
    length === 0 ? [''] : ['', ...all(letters, length - 1).flatMap((rest) => letters.map((first) => first + rest))]
  for (const pattern of all(['a', '😀', '?', '*'], 4)) {
    const expression = new RegExp(`^${pattern.replaceAll('?', '.').replaceAll('*', '.*')}$`, 'u')
    for (const text of all(['a', '😀'], 5))
      assert.equal(matchesWildcards(pattern, text), expression.test(text), `${pattern} ${text}`)
  }
})

it('a search beyond a limit, or over stale records, is refused instead of cut', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  await fleet.repository('files', 'generic', { public: true })
  const authorization = `Bearer ${await fleet.token('ann')}`
  const send = fleet.client('primary', authorization)
  for (const path of ['a/1', 'b/1', 'b/2', 'b/3'])
    await send(`/repository/files/${path}`, { method: 'PUT', body: path })
  const statusOf = async (request: HttpRequest, limits: Partial<SearchLimits>) => {
    const answer = foreignInterfaces({
      metadata: fleet.ledger.state,
      gate: fleet.nodeGate,
      formats,
      blobs: fleet.blobs,
      open: (record, principal) => fleet.node.repository(record, principal),
      members: (record) => fleet.node.members(record),
      api: () => undefined,
      limits: { ...SEARCH_LIMITS, ...limits },
    })
    return (await answer(request))?.status
  }
  const status = (body: string, limits: Partial<SearchLimits>, headers: Record<string, string> = {}) =>
    statusOf(requestOf('POST', '/artifactory/api/search/aql', { body, headers }), limits)
  for (const limits of [{ files: 3 }, { results: 3 }, { replyBytes: 600 }]) {
    assert.equal(await status('items.find()', limits), 413)
    assert.equal(await status('items.find({"path":"a"})', limits), 200)
  }
  assert.equal(await status('items.find().sort({"$desc":["name"]}).limit(1)', { results: 3 }), 200)
  assert.equal(await status('items.find()', { ms: -1 }), 413)

  await send(`/repository/files/c/${'a'.repeat(200)}`, { method: 'PUT', body: 'long' })
  const costly = `*${'?'.repeat(100)}b`
  const few = { steps: 20_000 }
  const patterns = (count: number) => `items.find({"$or":[${Array(count).fill(`{"name":{"$match":"${costly}"}}`)}]})`
  assert.deepEqual([await status(patterns(1), few), await status(patterns(3), few)], [200, 413])
  const words = (count: number) => Array.from({ length: count }, (_, i) => `${'a'.repeat(i)}?`)
  const nexus = (q: string[]) =>
    statusOf(requestOf('GET', `/service/rest/v1/search?q=${encodeURIComponent(q.join(' '))}`), { steps: 1000 })
  assert.deepEqual([await nexus(words(1)), await nexus(words(30))], [200, 413])
  // Each folder is read by itself, and its files bring new steps.
  const folders = `items.find({"$or":[${['a', 'b', 'c'].map((path) => `{"path":"${path}"}`)}]})`
  const perFile = { steps: 170, anonymousStepsPerFile: 0 }
  assert.deepEqual([await status(folders, perFile), await status(folders, perFile, { authorization })], [413, 200])

  fleet.stale.add('files')
  assert.equal(await status('items.find()', {}), 503)
})
