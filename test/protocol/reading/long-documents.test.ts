/** Long documents of upstreams are read and passed on with pauses. JSON.parse and JSON.stringify are the references. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { it } from 'node:test'
import { readListedVersion } from '../../../formats/helm/chart.reader.js'
import { chartsIn, versionsIn } from '../../../formats/helm/index-parts.js'
import { indexSets } from '../../../formats/helm/index-set.js'
import { fieldsOf } from '../../../formats/text/inventory.js'
import { parseLongJson } from '../../../formats/text/json.js'
import { longJson } from '../../../formats/text/long-json.js'
import { parseAnswer } from '../../../formats/text/upstream-answer.js'
import { entryBytes } from '../../../primary/packages/index-sets/list-text.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { pausesOf } from '../../support/pauses.js'
import { Random } from '../../support/random.js'

const LONG = JSON.stringify('x'.repeat(140_000))
const parse = (text: string, mostValues?: number) => parseLongJson(Buffer.from(text), 'The document', mostValues)

function randomValue(random: Random, levels: number): unknown {
  if (levels === 0 || random.below(5) === 0)
    return random.pick([1.5, null, 'é"],{\\', 'x'.repeat(random.below(60_000))])
  const members = Array.from({ length: random.below(7) }, () => randomValue(random, levels - 1))
  const keyOf = () => random.pick(['a', '7', '"[', `key ${random.below(100)}`])
  return random.below(2) === 0 ? members : Object.fromEntries(members.map((member) => [keyOf(), member]))
}

it('a long JSON document has the same value as if it were parsed at once, and the same text when it is passed on', async () => {
  const random = new Random(5)
  for (let round = 0; round < 20; round++) {
    const document = { first: randomValue(random, 4), second: randomValue(random, 4) }
    assert.deepEqual(await parse(JSON.stringify(document, null, round % 2)), document)
    assert.ok(String((await longJson(document, {})).body) === JSON.stringify(document))
  }
  for (const text of [LONG, `[${' '.repeat(140_000)}]`, `{"a":[${LONG}],"a":1}`, `{"a":1,"b":${LONG},"a":[[${LONG}]]}`])
    assert.deepEqual(await parse(text), JSON.parse(text))
})

it('a long document that is not JSON is refused wherever it breaks', async () => {
  const texts = [
    '[L,]',
    '[L,,1]',
    '[L}',
    '[L',
    '[L]]',
    '[L] 1',
    '[L],1',
    '[[L][L]]',
    '{[L]:1}',
    '{"a":L,}',
    '{"a":L,1}',
  ]
  for (const text of texts) await assert.rejects(parse(text.replaceAll('L', LONG)), { code: 'invalid_json' }, text)
})

it('the limits of values and levels hold for a long JSON document as a whole', async () => {
  await assert.rejects(parse(`[${Array(20).fill(LONG)}]`, 10), /more than 10 values/)
  await assert.rejects(parse(`${'['.repeat(1001)}${LONG}${']'.repeat(1001)}`), /more than 1,000 levels/)
})

it('the keys __proto__ and toString do no harm in a long JSON document', async () => {
  const document = await parse(`{"a":${LONG},"__proto__":[${LONG}],"toString":1}`)
  assert.equal(Object.getPrototypeOf(document), Object.prototype)
  assert.deepEqual(Object.keys(document as object), ['a', 'toString'])
  assert.equal(String(document), '[object Object]')
})

it("an upstream's answer, the reply with it and a document of an import's source leave time for other requests", async () => {
  const document = { list: Array(20).fill(JSON.parse(LONG)) }
  const [body, headers] = [Buffer.from(JSON.stringify(document)), new Map()]
  assert.ok((await pausesOf(() => parseAnswer({ status: 200, headers, body }))) >= 20)
  assert.ok((await pausesOf(() => longJson(document, {}))) >= 20)
  assert.ok((await pausesOf(() => fieldsOf({ url: new URL('http://source.test/'), headers, body }))) >= 20)
})

it('a body of several megabytes is collected in the order of its chunks', async () => {
  const chunks = [700_000, 700_000, 1, 2_000_000, 0, 5].map((size, i) => Buffer.alloc(size, i))
  assert.ok((await collect(Readable.from(chunks))).equals(Buffer.concat(chunks)))
})

it('large answers of upstreams are parsed one after another, and small ones do not wait for them', async () => {
  const parsed: number[] = []
  const answer = async (members: number) => {
    await parseAnswer({ status: 200, headers: new Map(), body: Buffer.from(`[${Array(members).fill(LONG)}]`) })
    parsed.push(members)
  }
  await pausesOf(() => Promise.all([40, 20, 2].map(answer)))
  assert.deepEqual(parsed, [2, 40, 20])
})

it("a chart's entry in index.yaml is read and written with a pause for each version", async () => {
  const files = [{ path: 'a.tgz' } as RecordedFile]
  const versions = Array.from({ length: 10 }, (_, first) => {
    const chart = { name: 'a', version: `1.0.${first}` }
    const meta = JSON.stringify({ chart, url: 'oci://charts.test/a' })
    return { package: 'a', version: chart.version, first, meta, files, publishedAt: '' }
  })
  let text = ''
  const pauses = await pausesOf(async () => {
    for await (const { content } of indexSets.entries(versions, {} as RepositoryRecord))
      text += Buffer.from(await entryBytes(content))
  })
  assert.ok(pauses >= 20)
  assert.equal(JSON.parse(`{${text}}`).a.length, 10)
})

it("an upstream's index of charts is cut with a pause for each chart, and a large version is read in a lane", async (t) => {
  const description = 'é'.repeat(20_000)
  const index = `entries:\n  à:\n  - name: à\n  - "\n  "b":\n  - description: ${description}\nother:\n  c:\n  - name: c\n`
  const parts: (readonly [string, Uint8Array])[] = []
  const cut = async () => {
    for await (const part of chartsIn(Buffer.from(index))) parts.push(part)
  }
  assert.equal(await pausesOf(cut), 2)
  const inPlace = t.mock.method(readListedVersion.definition, 'read')
  const versions: unknown[] = []
  for (const [name, part] of parts) for await (const version of versionsIn(part)) versions.push([name, version])
  assert.deepEqual(versions, [
    ['à', { name: 'à' }],
    ['à', null],
    ['b', { description }],
  ])
  assert.equal(inPlace.mock.callCount(), 2)
})
