/** A search with the index must answer exactly as one that reads every line. CAIRN_SEED tries other registries and searches. */
import assert from 'node:assert/strict'
import { describe, it, mock } from 'node:test'
import { type Random, seeded } from '../../../bench/simulation/random.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { IndexedLines } from '../../../protocol/registry/catalogue/indexed-lines.js'
import { fold, likelyPlaces, mostSlips, plainName, rankMistyped } from '../../../protocol/registry/catalogue/match.js'
import { parseQuery } from '../../../protocol/registry/catalogue/query.js'
import { SearchedMemo } from '../../../protocol/registry/catalogue/searched.js'
import { MemoryCatalogueStore } from '../../../protocol/stores/catalogue-store.js'
import { publish } from '../../contracts/metadata.js'
import { grant, MemoryFleet } from '../../support/memory-fleet.js'
import { apisOver } from '../../support/memory-rest.js'
import { bodyOf, requestOf } from '../../support/request.js'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const WORDS = 'left pad date picker billing client server parser react dom util json x 42 v2'.split(' ')
const TEXTS = [...WORDS, 'Größe', 'ÉCOLE', 'İstanbul', 'ΟΔΟΣ', 'ΟΔΟΣΑ', '日本語の', '😀smile', 'snake_case', 'a.b/c']

interface SearchReply {
  items?: { package: string; repository: string }[]
  next?: string | null
}

function choices(random: Random) {
  const below = (limit: number) => Math.floor(random() * limit)
  const oneOf = <T>(all: readonly T[]) => all[below(all.length)] as T
  const some = (all: readonly string[], most: number) => Array.from({ length: 1 + below(most) }, () => oneOf(all))
  const slip = (text: string) => {
    const at = below(text.length)
    return text.slice(0, at) + oneOf(['', 'q', 'e', `z${text[at]}`]) + text.slice(at + 1)
  }
  const name = () => oneOf(['', '', '@acme/']) + some(WORDS, 3).join(oneOf(['-', '_', '.', '']))
  return { below, oneOf, some, slip, name }
}

function npmVersion(name: string, version: string, about: object = {}): Step {
  const step = publish(name, version, [`${name}/-/${version}.tgz`], ['latest'])
  assert.equal(step.kind, 'publish')
  return { ...step, manifest: { ...step.manifest, meta: JSON.stringify({ name, version, ...about }) } }
}

function searcher(fleet: MemoryFleet) {
  const { api, gate } = apisOver(fleet).primary
  return async (token: string | undefined, query: Record<string, string>): Promise<SearchReply> => {
    const principal = token === undefined ? gate.anonymous : await gate.authenticate(`Bearer ${token}`)
    const reply = await api(requestOf('GET', `/api/v1/search/packages?${new URLSearchParams(query)}`), principal)
    assert.ok(reply)
    return JSON.parse(String(await bodyOf(reply))) as SearchReply
  }
}

describe('a search with the index', () => {
  it(`has the results, order, counts and cursors of a plain scan, while packages and rights change (seed ${SEED})`, async (t) => {
    const { below, oneOf, some, slip, name } = choices(seeded(SEED))
    const fleet = await MemoryFleet.open()
    t.after(() => fleet.close())
    const { texts, searched } = fleet.catalogue
    const search = searcher(fleet)
    const records: RepositoryRecord[] = []
    const published: { record: RepositoryRecord; name: string; version: string }[] = []
    const tokens = [undefined, await fleet.token('ann'), await fleet.token('bob')]

    const change = async () => {
      for (let i = 0; i < 4; i++)
        records.push(await fleet.repository(`team-${records.length}`, 'npm', { public: below(2) === 0 }))
      for (let i = 0; i < 80; i++) {
        const [record, version] = [oneOf([...records, ...records.slice(0, 2)]), `1.0.${i}-${records.length}`]
        const one = below(4) === 0 && published.length > 0 ? { ...oneOf(published), version } : undefined
        const next = one ?? { record, name: name(), version }
        const description = some(TEXTS, 4).join(' ') + ' filler'.repeat(below(60))
        const about = { description, keywords: some(TEXTS, 2), license: oneOf(['MIT', 'ISC']) }
        const steps = [npmVersion(next.name, version, { ...about, dependencies: { [oneOf(WORDS)]: '1' } })]
        await fleet.ledger.commit({ scope: next.record.scope, steps, by: 'test' })
        published.push(next)
      }
      for (const { record, name, version } of published.splice(below(published.length), 10))
        await fleet.ledger.commit({ scope: record.scope, steps: [{ kind: 'remove', package: name, version }], by: 't' })
      // A user who is denied the newest version of a package searches the texts of an older one.
      const [denied, allowed] = [oneOf(published.slice(-20)), oneOf(published)]
      await fleet.configure([
        grant('bob', oneOf(records).key),
        grant('bob', allowed.record.key, { path: `${allowed.name}/` }),
        grant('bob', denied.record.key, {
          path: `${denied.name}/-/${denied.version}`,
          effect: 'deny',
          actions: [],
          denied: ['read'],
        }),
      ])
      await fleet.catalogue.settled()
    }

    const words = () => {
      const whole = oneOf(published).name
      return oneOf([
        whole,
        whole.slice(below(whole.length)).slice(0, 1 + below(8)),
        plainName(whole),
        slip(whole),
        slip(slip(whole)),
        some(TEXTS, 2).join(' '),
        `keyword:${oneOf(TEXTS)}`,
        `${oneOf(WORDS)} depends:${oneOf(WORDS)}`,
        `${oneOf(WORDS)} licence:MIT`,
        `${whole}@${oneOf(published).version}`,
      ])
    }
    const pagesOf = async (token: string | undefined, query: Record<string, string>) => {
      const pages = [await search(token, { ...query, counts: 'true' })]
      for (let after = pages[0]?.next; after && pages.length < 3; after = pages.at(-1)?.next)
        pages.push(await search(token, { ...query, after }))
      return pages
    }

    let withResults = 0
    for (let round = 0; round < 4; round++) {
      await change()
      await texts.indexed()
      for (let i = 0; i < 100; i++) {
        const place = oneOf<Record<string, string>>([{}, {}, { format: 'npm' }, { repository: oneOf(records).key }])
        const query = { q: words(), sort: oneOf(['best', 'newest']), limit: oneOf(['2', '20']), ...place }
        const token = oneOf(tokens)
        const indexed = await pagesOf(token, query)
        // The scan has neither the index nor what was remembered about rights.
        const fresh = new SearchedMemo()
        const mocks = [
          mock.method(texts, 'pick', async () => undefined),
          mock.method(searched, 'get', fresh.get.bind(fresh)),
        ]
        const scanned = await pagesOf(token, query).finally(() => mocks.map((one) => one.mock.restore()))
        assert.deepEqual(indexed, scanned, `${JSON.stringify(query)} by caller ${tokens.indexOf(token)}`)
        if (indexed[0]?.items?.length) withResults++
      }
    }
    assert.ok(withResults > 150, `only ${withResults} searches found anything`)
  })

  it('neither reads nor asks the gate about the repositories that have nothing like the name', async (t) => {
    const fleet = await MemoryFleet.open()
    t.after(() => fleet.close())
    for (let i = 0; i < 50; i++) {
      const { scope } = await fleet.repository(`team-${i}`, 'npm')
      await fleet.ledger.commit({ scope, steps: [npmVersion(i === 7 ? 'date-picker' : `tool-${i}`, '1.0.0')], by: 't' })
    }
    await fleet.catalogue.settled()
    const search = searcher(fleet)
    await search(undefined, { q: 'anything' })
    await fleet.catalogue.texts.indexed()
    const [reads, asked] = [t.mock.method(fleet.catalogue.texts, 'blocks'), t.mock.method(fleet.gate, 'sees')]
    for (const q of ['date-picker', 'datepicker', 'date-pikker'])
      assert.deepEqual((await search(undefined, { q })).items?.[0]?.repository, 'team-7')
    assert.deepEqual([reads.mock.callCount(), asked.mock.callCount()], [0, 0])
  })

  it('finds what a user sees of a package from the moment at which its newest version is denied', async (t) => {
    const fleet = await MemoryFleet.open()
    t.after(() => fleet.close())
    const { scope } = await fleet.repository('team', 'npm')
    for (const [version, description] of Object.entries({ '1.0.0': 'harmless', '2.0.0': 'secret' }))
      await fleet.ledger.commit({ scope, steps: [npmVersion('tool', version, { description })], by: 'test' })
    await fleet.catalogue.settled()
    await fleet.catalogue.texts.indexed()
    const [search, token] = [searcher(fleet), await fleet.token('bob')]
    const found = () => Promise.all(['harmless', 'secret'].map(async (q) => (await search(token, { q })).items?.length))
    assert.deepEqual(await found(), [0, 1])
    await fleet.configure([grant('bob', 'team', { path: 'tool/-/2.', effect: 'deny', actions: [], denied: ['read'] })])
    assert.deepEqual(await found(), [1, 0])
  })

  it('finds an accented letter whether the text or the query has it as one character or as two', async (t) => {
    const fleet = await MemoryFleet.open()
    t.after(() => fleet.close())
    const { scope } = await fleet.repository('team', 'npm')
    const spellings = { one: 'caf\u00e9', two: 'cafe\u0301' }
    for (const [name, description] of Object.entries(spellings))
      await fleet.ledger.commit({ scope, steps: [npmVersion(name, '1.0.0', { description })], by: 'test' })
    await fleet.catalogue.settled()
    for (const q of Object.values(spellings)) assert.equal((await searcher(fleet)(undefined, { q })).items?.length, 2)
  })
})

describe('indexed lines', () => {
  const lineOf = (name: string, text: string): [string, string] => [name, `${name}\t${text}\t${'x'.repeat(1500)}`]
  const namesWith = async (lines: IndexedLines, text: string) => {
    const picked = await lines.pick((index) => index.containing([text]))
    return picked && [...picked.byScope.values()].flatMap((block) => block.match(/^[^\t\n]+/gm) ?? [])
  }

  it('the first search starts the index, and lines that change while it is made are found as they are now', async () => {
    const lines = new IndexedLines(new MemoryCatalogueStore(), 'text')
    const names = Array.from({ length: 200 }, (_, i) => `name-${1000 + i}`)
    await lines.replace('scope', new Map(names.map((name) => lineOf(name, 'before'))))
    assert.equal(await namesWith(lines, 'before'), undefined)
    await lines.replace('scope', new Map([lineOf('name-1199', 'afterwards')]))
    await lines.indexed()
    assert.deepEqual(await namesWith(lines, 'afterwards'), ['name-1199'])
    assert.deepEqual(await namesWith(lines, 'before'), names.slice(0, -1))
  })

  it('a line is found although its block is divided between the look at the index and the read', async (t) => {
    const store = new MemoryCatalogueStore()
    const lines = new IndexedLines(store, 'text')
    await lines.replace('scope', new Map([lineOf('z', 'wanted')]))
    await lines.indexed()
    const getMany = store.getMany.bind(store)
    t.mock.method(store, 'getMany', async (keys: string[]) => {
      await lines.replace('scope', new Map(['a', 'b', 'c'].map((name) => lineOf(name, 'other'))))
      return getMany(keys)
    })
    assert.deepEqual(await namesWith(lines, 'wanted'), ['z'])
  })

  it('a scope that does not fit into the index is named, so that it is read whole', async () => {
    const lines = new IndexedLines(new MemoryCatalogueStore(), 'text', 3)
    await lines.indexed()
    await lines.replace('small', new Map([lineOf('a', 'wanted')]))
    await lines.replace('large', new Map(['b', 'c', 'd'].map((name) => lineOf(name, 'wanted'))))
    const picked = await lines.pick((index) => index.containing(['wanted']))
    assert.deepEqual([[...(picked?.byScope.keys() ?? [])], [...(picked?.unindexed ?? [])]], [['small'], ['large']])
  })
})

describe('comparing texts', () => {
  it('the slips in a name are the smallest edit distance between the text and any part of the name', () => {
    const distance = (a: string, b: string) => {
      let row = Array.from({ length: b.length + 1 }, (_, j) => j)
      for (const [i, letter] of [...a].entries()) {
        const next = [i + 1]
        for (const [j, other] of [...b].entries())
          next.push(Math.min((row[j] ?? 0) + Number(letter !== other), (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1))
        row = next
      }
      return row.at(-1) ?? 0
    }
    const { slip, name, below } = choices(seeded(SEED))
    for (let i = 0; i < 300; i++) {
      const letters = plainName(name())
      const text = Array.from({ length: below(4) }).reduce<string>(slip, letters.slice(below(3)) || 'x')
      const parts = [...letters].flatMap((_, from) => [...letters].map((_, to) => letters.slice(from, to + 1)))
      const least = Math.min(...parts.map((part) => distance(text, part)))
      const isForgiven = mostSlips(text) > 0 && least <= mostSlips(text)
      assert.equal(rankMistyped(letters, text), isForgiven ? least : undefined, `${text} in ${letters}`)
    }
  })

  it('the pattern for a text with an emoji does not match everywhere, which would keep a search from ending', () => {
    assert.deepEqual(
      ['', 'a-😀'].map((text) => likelyPlaces('a😀', false).test(text)),
      [false, true],
    )
  })

  it('a dotted capital I is folded alike in texts and in queries, and keeps the positions of other letters', () => {
    assert.equal(fold('İ ÉCOLE_X'), 'i école-x')
    assert.deepEqual(parseQuery('İstanbul').words, [fold('İstanbul')])
  })
})
