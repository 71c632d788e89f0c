/** Which queries are read, and what they may cost. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { formats } from '../../../formats/index.js'
import { parseAql } from '../../../protocol/foreign/artifactory/aql.js'
import { SEARCH_LIMITS, type SearchLimits } from '../../../protocol/foreign/budget.js'
import { foreignInterfaces } from '../../../protocol/foreign/interfaces.js'
import { matchesWildcards } from '../../../protocol/foreign/wildcards.js'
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
  for (const pattern of all(['a', 'b', '?', '*'], 4)) {
    const expression = new RegExp(`^${pattern.replaceAll('?', '.').replaceAll('*', '.*')}$`)
    for (const text of all(['a', 'b'], 5))
      assert.equal(matchesWildcards(pattern, text), expression.test(text), `${pattern} ${text}`)
  }
})

it('a search beyond a limit, or over stale records, is refused instead of cut', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  await fleet.repository('files', 'generic', { public: true })
  const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  for (const path of ['a/1', 'b/1', 'b/2', 'b/3'])
    await send(`/repository/files/${path}`, { method: 'PUT', body: path })
  const status = async (body: string, limits: Partial<SearchLimits>) => {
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
    return (await answer(requestOf('POST', '/artifactory/api/search/aql', { body })))?.status
  }
  for (const limits of [{ files: 3 }, { results: 3 }, { replyBytes: 600 }]) {
    assert.equal(await status('items.find()', limits), 413)
    assert.equal(await status('items.find({"path":"a"})', limits), 200)
  }
  assert.equal(await status('items.find().sort({"$desc":["name"]}).limit(1)', { results: 3 }), 200)
  assert.equal(await status('items.find()', { ms: -1 }), 413)
  fleet.stale.add('files')
  assert.equal(await status('items.find()', {}), 503)
})
