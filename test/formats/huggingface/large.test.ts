/** Data sets whose list of files is packed. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { CommitFiles } from '../../../formats/huggingface/commit-files.js'
import { decodeEntry, emptyEntry, encodeEntry } from '../../../formats/huggingface/entry.js'
import { huggingface } from '../../../formats/huggingface.js'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import { CatalogueView, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { filesOf } from '../../../protocol/rest/api/version-files.js'
import { commitBody, hashOf } from '../../support/hub.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { bytes } from '../../support/upstream.js'
import { HubServer } from './hub-server.js'

const COUNT = 21_000
const pathOf = (n: number) => `data/${n % 70}/${n}.txt`
const filesWith = (content: (n: number) => string | Buffer) =>
  Object.fromEntries(Array.from({ length: COUNT }, (_, n) => [pathOf(n), content(n)]))

describe('a data set with more than 20,000 files', () => {
  let fleet: MemoryFleet
  let hub: HubServer
  let send: Send
  const text = async (path: string) => (await send(`/repository/${path}`)).text()
  const listed = async (path: string) => {
    const items: { type: string; path: string; oid: string }[] = []
    for (let next: string | undefined = path; next;) {
      const reply: Response = await (next.startsWith(hub.url) ? fetch(next) : send(next))
      items.push(...((await reply.json()) as typeof items))
      next = /<(.+)>/.exec(reply.headers.get('link') ?? '')?.[1]
    }
    return items.map((item) => (item.type === 'file' ? JSON.stringify(item) : item.path)).sort()
  }
  const commit = async (files: Parameters<typeof commitBody>[0]) =>
    send('/repository/own/api/datasets/we/many/commit/main', { method: 'POST', body: commitBody(files) })

  before(async () => {
    ;[fleet, hub] = await Promise.all([MemoryFleet.open(), HubServer.start()])
    send = fleet.client('node', `Bearer ${await fleet.token('ann')}`)
    await fleet.repository('hub', 'huggingface', { type: 'remote', upstream: hub.url })
    await fleet.repository('own', 'huggingface')
    hub.push('datasets/far/many', {
      ...filesWith((n) => (n % 2 ? `${n}` : Buffer.from(`${n}`))),
      'run.py': 'a',
      data0: 'b',
    })
  })
  after(() => Promise.all([fleet.close(), hub.close()]))

  it('a mirror lists it as the hub does, and serves single files, also at a node that is cut off', async (t) => {
    for (const folder of ['?recursive=true', '', '/data', '/data/7', '/data/69?recursive=true']) {
      const path = `api/datasets/far/many/tree/main${folder}`
      assert.deepEqual(await listed(`/repository/hub/${path}`), await listed(hub.url + path), folder)
    }
    const { siblings } = (await (await fetch(`${hub.url}api/datasets/far/many`)).json()) as { siblings: unknown }
    assert.deepEqual(JSON.parse(await text('hub/api/datasets/far/many')).siblings, siblings)
    t.after(() => Object.assign(fleet, { cutOff: false }))
    for (const isCutOff of [false, true]) {
      fleet.cutOff = isCutOff
      for (const n of [0, 1, COUNT - 1])
        assert.equal(await text(`hub/datasets/far/many/resolve/main/${pathOf(n)}`), `${n}`)
    }
  })

  it('its page warns about code, and a block reaches its files by their hashes', async () => {
    const record = fleet.ledger.state.repository('hub') ?? assert.fail()
    for await (const version of fleet.primary.recorded(record).versions('datasets/far/many'))
      assert.match(huggingface.facts?.(version, undefined).warning ?? '', /run\.py/)
    const versions = JSON.parse(await text('hub/api/datasets/far/many')).sha
    await fleet.repository('hub', 'huggingface', {
      ...record,
      rules: { ...NO_RULES, blocked: [{ name: '*', versions, reason: 'no' }] },
    })
    assert.equal((await send(`/repository/hub/datasets/far/many/-/blobs/${hashOf('20998')}`)).status, 403)
    await fleet.repository('hub', 'huggingface', record)
  })

  it('a page of its files looks up few of those that the mirror lacks', async (t) => {
    const record = fleet.ledger.state.repository('hub') ?? assert.fail()
    const parts: ViewParts = {
      gate: fleet.gate,
      formats: [huggingface],
      open: (...asked) => fleet.primary.repository(...asked),
    }
    const view = CatalogueView.of(parts, record, fleet.gate.anonymous)
    const version = (await view.version('datasets/far/many', 'main')) ?? assert.fail()
    const lookups = t.mock.method(fleet.ledger.state, 'file')
    assert.equal((await filesOf(view, version, { after: undefined, most: 100 })).length, 1 + 3)
    assert.ok(lookups.mock.callCount() < COUNT / 4, `${lookups.mock.callCount()} lookups`)
  })

  it('uploads of equal files at the same time all succeed, and a rule does not make them read the other blobs', async (t) => {
    await fleet.repository('ruled', 'huggingface', {
      rules: { ...NO_RULES, blocked: [{ licence: 'GPL*', reason: 'no' }] },
    })
    const reads = t.mock.method(fleet.ledger.state, 'versions')
    const put = async (body: string) =>
      (await send(`/repository/ruled/we/many/-/blobs/${hashOf(body)}`, { method: 'PUT', body })).status
    assert.deepEqual(await Promise.all([...'aaaabb'].map(put)), Array(6).fill(200))
    assert.ok(!reads.mock.calls.some(({ arguments: [, name] }) => name.endsWith('/blobs')))
  })

  it('one that is too large is refused before its pages are read', async () => {
    const info = { sha: 'a'.repeat(40), siblings: Array(200_001).fill({ rfilename: 'a' }) }
    hub.site.answer('/api/datasets/far/huge/revision/main', bytes(Buffer.from(JSON.stringify(info))))
    assert.match(await text('hub/api/datasets/far/huge'), /more than 200,000 files/)
    assert.ok(!hub.site.asked.some(({ path }) => path.includes('huge/tree')))
  })

  it('the pages of one that is too large are read once, also if its document names only some files', async () => {
    const sha = 'b'.repeat(40)
    const tree = `/api/datasets/far/vast/tree/${sha}?recursive=true&expand=false`
    const items = Array.from({ length: 200_001 }, (_, n) => ({ type: 'file', path: `${1e6 + n}` }))
    hub.site.answer('/api/datasets/far/vast/revision/main', bytes(Buffer.from(JSON.stringify({ sha, siblings: [] }))))
    hub.site.answer(tree, bytes(Buffer.from(JSON.stringify(items))))
    for (const path of ['api/datasets/far/vast', 'datasets/far/vast/resolve/main/1000000'])
      assert.match(await text(`hub/${path}`), /more than 200,000 files/)
    assert.equal(hub.site.asked.filter(({ path }) => path === tree).length, 1)
  })

  it('commits grow it, change it and shrink it, and only their new files are checked', async (t) => {
    assert.ok((await commit(filesWith((n) => `${n % 5}`))).ok)
    const proposals = t.mock.method(fleet.ledger, 'commit')
    assert.ok((await commit({ [pathOf(7)]: 'new', [pathOf(8)]: null })).ok)
    assert.equal(proposals.mock.calls.at(-1)?.arguments[0].present?.length, 1)
    assert.equal(await text(`own/datasets/we/many/resolve/main/${pathOf(7)}`), 'new')
    assert.equal((await send(`/repository/own/datasets/we/many/resolve/main/${pathOf(8)}`)).status, 404)
    for (const path of ['data/69', `${pathOf(9)}/a`])
      assert.match(await (await commit({ [path]: 'a' })).text(), /both a file and a folder/)
    const count = async () => (await listed('/repository/own/api/datasets/we/many/tree/main?recursive=1')).length
    assert.equal(await count(), COUNT - 1 + 71)
    assert.ok((await commit(Object.fromEntries([1, 2, 3, 4].map((n) => [`data/${n}/`, null])))).ok)
    assert.equal(await count(), COUNT - 1 - 1200 + 67)
    assert.equal(await text(`own/datasets/we/many/resolve/main/${pathOf(10)}`), '0')
  })

  it('a list keeps its order and its files through packing, and a node of an earlier version cannot mistake it for an empty one', async () => {
    const [files, expected] = [new CommitFiles(), new Map<string, string>()]
    for (let n = 0; n < 30_000; n++) {
      const [path, sha256] = [hashOf(`${n % 26_000}`).slice(0, 12), hashOf(`${n}`)]
      if (n % 9 === 0) assert.equal(files.delete(path), expected.delete(path))
      else {
        files.set({ path, size: n, sha256 })
        expected.set(path, sha256)
      }
    }
    const meta = await encodeEntry({ ...emptyEntry('datasets/a/b', ''), files })
    const entry = decodeEntry(meta)
    assert.deepEqual([entry.name, entry.files.size], ['datasets/a/b', expected.size])
    assert.deepEqual(
      Array.from(entry.files, ({ path, sha256 }) => [path, sha256]),
      [...expected].sort(),
    )
    assert.deepEqual(await entry.files.differencesFrom(files), [])
    assert.ok(meta.length < 90 * expected.size)
    // Version 0.2.0 reads only these two fields, and commits nothing to a tree in which a file is also a folder.
    const older: { name: string; files: { path: string }[] } = JSON.parse(meta)
    assert.match(older.name, /needs a newer Cairn/)
    assert.ok(older.files.some((file) => older.files.some(({ path }) => path.startsWith(`${file.path}/`))))
  })
})
