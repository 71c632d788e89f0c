/** Remote repositories over classic chart repositories: an index as `helm repo index` writes it, archives on other hosts, rules. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, beforeEach, describe, it } from 'node:test'
import { chart } from '../../support/chart.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { restOver } from '../../support/memory-rest.js'
import { digestOf } from '../../support/oci-registry.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status, tagged } from '../../support/upstream.js'

const moss = { name: 'moss', version: '1.10.0' }
const archive = chart(moss)
const sha256 = createHash('sha256').update(archive).digest('hex')

/** The indentation, folded texts and unquoted numbers are those of Helm and of other tools. */
function indexOf(elsewhere: string): Buffer {
  return Buffer.from(`apiVersion: v1
entries:
  fern:
  - apiVersion: v2
    created: "2025-03-01T00:00:00.123456789+01:00"
    name: fern
    type: application
    urls:
    - oci://registry.example.test/charts/fern:2.0.0
    version: 2.0.0
  "moss":
    # newest first
    - annotations:
        changes: |
          - name: not a version
          - kind: added
      apiVersion: v2
      appVersion: 1.10
      created: "2025-02-01T00:00:00Z"
      description: A chart whose description is so long that it goes on
        in the next line
      digest: ${sha256}
      name: moss
      urls: [${elsewhere}files/moss.tgz]
      version: 1.10.0
    - apiVersion: v2
      created: "2025-01-01T00:00:00Z"
      name: moss
      urls:
      - charts/moss-1.9.0.tgz
      version: 1.9.0
    - name: moss
      version: not one
      urls: []
generated: "2025-03-01T00:00:00Z"
serverInfo: {}
`)
}

type Index = { entries: Record<string, { version: string; urls: string[]; created: string; appVersion?: string }[]> }

describe('a remote repository of charts', () => {
  let fleet: MemoryFleet
  let upstream: ScriptedUpstream
  let files: ScriptedUpstream
  let get: Send
  const index = async (key = 'far') => (await (await get(`/repository/${key}/index.yaml`)).json()) as Index
  const versions = async (key?: string) => (await index(key)).entries.moss?.map(({ version }) => version)

  before(async () => {
    files = await scriptedUpstream()
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open()
    get = fleet.client('node')
  })
  beforeEach(async () => {
    upstream.answer('/charts/index.yaml', tagged(indexOf(files.url)))
    files.answer('/files/moss.tgz', bytes(archive))
    await fleet.repository('far', 'helm', { type: 'remote', upstream: `${upstream.url}charts` })
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
    await files.close()
  })

  it('lists the charts of its upstream with its own URLs, and keeps those of OCI registries', async () => {
    const { entries } = await index()
    assert.deepEqual(Object.keys(entries), ['fern', 'moss'])
    assert.deepEqual(entries.fern?.[0]?.urls, ['oci://registry.example.test/charts/fern:2.0.0'])
    assert.equal(entries.fern?.[0]?.created, '2025-02-28T23:00:00.123Z')
    assert.deepEqual(await versions(), ['1.10.0', '1.9.0'])
    assert.deepEqual(entries.moss?.[0]?.urls, ['moss/moss-1.10.0.tgz'])
    assert.equal(entries.moss?.[0]?.appVersion, '1.10')
  })

  it('keeps versions with leading zeros, and charts that need another one twice', async () => {
    const dependencies = '[{name: base, version: 1.0.0}, {name: base, version: 2.0.0}]'
    const source = `apiVersion: v1\nentries:\n  moss:\n  - {name: moss, version: 25.08.0, urls: [x.tgz], dependencies: ${dependencies}}\n`
    upstream.answer('/other/index.yaml', tagged(Buffer.from(source)))
    upstream.answer('/other/x.tgz', bytes(archive))
    await fleet.repository('other', 'helm', { type: 'remote', upstream: `${upstream.url}other` })
    assert.deepEqual(await versions('other'), ['25.08.0'])
    assert.equal((await get('/repository/other/moss/moss-25.08.0.tgz')).status, 200)
  })

  it('fetches an archive from the host that the index names, and verifies it', async () => {
    const reply = await get('/repository/far/moss/moss-1.10.0.tgz')
    assert.ok(Buffer.from(await reply.arrayBuffer()).equals(archive))
    assert.equal((await get('/repository/far/moss/moss-1.10.0.tgz.prov')).status, 404)
    assert.equal(files.count('/files/moss.tgz.prov'), 1)
    assert.equal((await get('/repository/far/moss/moss-3.0.0.tgz')).status, 404)
  })

  it('reads the index once for all charts, and only again when it has changed', async () => {
    await index()
    const asked = upstream.count('/charts/index.yaml')
    fleet.nowMs += 120_000
    await index()
    await get('/repository/far/api/charts/moss')
    assert.equal(upstream.count('/charts/index.yaml'), asked + 1)
    const { number } = fleet.ledger.state.head
    fleet.nowMs += 120_000
    upstream.answer(
      '/charts/index.yaml',
      tagged(Buffer.from(String(indexOf(files.url)).replace('1.9.0\n    - name', '1.9.1\n    - name'))),
    )
    assert.deepEqual(await versions(), ['1.10.0', '1.9.1'])
    assert.equal(fleet.ledger.state.head.number, number + 1, 'only the chart that changed is recorded')
  })

  it('leaves out versions that rules forbid', async () => {
    const rules = { blocked: [], cooldownDays: 0, cooldownExceptions: [], reservedNames: [], mergedNames: [] }
    const remote = { type: 'remote', upstream: `${upstream.url}charts` } as const
    await fleet.repository('young', 'helm', { ...remote, rules: { ...rules, cooldownDays: 7 } })
    fleet.nowMs = Date.parse('2025-02-03T00:00:00Z')
    assert.deepEqual(await versions('young'), ['1.9.0'])
    assert.equal((await get('/repository/young/moss/moss-1.10.0.tgz')).status, 403)
    fleet.nowMs = Date.parse('2026-02-03T00:00:00Z')
    assert.deepEqual(await versions('young'), ['1.10.0', '1.9.0'])
    const blocked = [{ name: 'moss', versions: '<1.10', reason: 'a hole' }]
    await fleet.repository('safe', 'helm', { ...remote, rules: { ...rules, blocked } })
    assert.deepEqual(await versions('safe'), ['1.10.0'])
  })

  it('hides charts of the upstream behind those that are published here, in a virtual repository', async () => {
    const authorization = `Bearer ${await fleet.token('ann')}`
    await fleet.repository('own', 'helm')
    await fleet.repository('both', 'helm', { type: 'virtual', members: ['far', 'own'] })
    assert.deepEqual(await versions('both'), ['1.10.0', '1.9.0'])
    const own = chart({ name: 'moss', version: '0.1.0' })
    const reply = await get('/repository/own/api/charts', { method: 'POST', body: own, headers: { authorization } })
    assert.equal(reply.status, 201)
    assert.deepEqual(await versions('both'), ['0.1.0'])
    assert.deepEqual(Object.keys((await index('both')).entries), ['fern', 'moss'])
  })

  it('reads an index that is empty, begins with a byte order mark, or is indented JSON', async () => {
    const json = JSON.stringify({ apiVersion: 'v1', entries: { moss: [{ ...moss, urls: ['x.tgz'] }] } })
    const sources = [
      `\ufeff${json}`,
      `\n ${json}`,
      `"entries":\n  moss:\n  - {name: moss, version: 1.10.0, urls: [x.tgz]}`,
    ]
    for (const [at, source] of [...sources, 'apiVersion: v1\nentries: null\n'].entries()) {
      upstream.answer(`/odd-${at}/index.yaml`, tagged(Buffer.from(source)))
      await fleet.repository(`odd-${at}`, 'helm', { type: 'remote', upstream: `${upstream.url}odd-${at}` })
      assert.deepEqual(await versions(`odd-${at}`), at < sources.length ? ['1.10.0'] : undefined, source)
    }
  })

  it('finds a part of a chart’s OCI artifact before anybody has asked for the manifest, and applies rules to every part', async () => {
    const rules = { blocked: [], cooldownDays: 0, cooldownExceptions: [], reservedNames: [], mergedNames: [] }
    const record = await fleet.repository('pinned', 'helm', { type: 'remote', upstream: `${upstream.url}charts` })
    await fleet.repository('around', 'helm', { type: 'virtual', members: ['pinned'] })
    await (await get('/repository/pinned/moss/moss-1.10.0.tgz')).arrayBuffer()
    const {
      urls: _,
      created: _created,
      digest: _digest,
      ...listed
    } = { digest: '', ...(await index('pinned')).entries.moss?.[0] }
    const config = digestOf(Buffer.from(JSON.stringify(listed)))
    assert.deepEqual(await (await get(`/v2/around/moss/blobs/${config}`)).json(), listed)
    const manifest = Buffer.from(await (await get('/v2/around/moss/manifests/1.10.0')).arrayBuffer())
    const parts = ['manifests/1.10.0', `manifests/${digestOf(manifest)}`, `blobs/${config}`, `blobs/sha256:${sha256}`]
    const statuses = () =>
      Promise.all(
        ['pinned', 'around'].flatMap((key) => parts.map(async (part) => (await get(`/v2/${key}/moss/${part}`)).status)),
      )
    const tags = async () => ((await (await get('/v2/around/moss/tags/list')).json()) as { tags: string[] }).tags
    assert.deepEqual(new Set(await statuses()), new Set([200]))
    assert.deepEqual(await tags(), ['1.10.0', '1.9.0'])
    assert.equal((await get(`/v2/around/moss/blobs/${digestOf(manifest)}`)).status, 404)
    const blocked = [{ name: 'moss', versions: '1.10.0', reason: 'a hole' }]
    await fleet.repository('pinned', 'helm', { ...record, rules: { ...rules, blocked } })
    assert.deepEqual(new Set(await statuses()), new Set([403]))
    assert.deepEqual(await tags(), ['1.9.0'])
  })

  it('shows the date of the archive for a chart that the index does not date, once that has been fetched', async () => {
    upstream.answer(
      '/undated/index.yaml',
      bytes(Buffer.from('entries:\n  moss:\n  - {name: moss, version: 1.10.0, urls: [a.tgz]}\n')),
    )
    upstream.answer('/undated/a.tgz', bytes(archive, { 'last-modified': 'Fri, 03 Mar 2023 00:00:00 GMT' }))
    await fleet.repository('undated', 'helm', { type: 'remote', upstream: `${upstream.url}undated` })
    const shown = async () => (await restOver(fleet)('/repositories/undated/package/versions?package=moss')).items[0]
    await index('undated')
    assert.ok((await shown()).first_seen_at)
    assert.deepEqual(Buffer.from(await (await get('/repository/undated/moss/moss-1.10.0.tgz')).arrayBuffer()), archive)
    const { published_at, first_seen_at } = await shown()
    assert.deepEqual([published_at, first_seen_at], ['2023-03-03T00:00:00.000Z', undefined])
  })

  it('blames the upstream for a page that is no index', async () => {
    upstream.answer('/page/index.yaml', bytes(Buffer.from('<html>maintenance</html>')))
    await fleet.repository('page', 'helm', { type: 'remote', upstream: `${upstream.url}page` })
    assert.equal((await get('/repository/page/index.yaml')).status, 502)
  })

  // The last one, because requests to a host that has failed wait for a while.
  it('serves what it has while the upstream fails, and says so when it has nothing', async () => {
    await index()
    fleet.nowMs += 120_000
    upstream.answer('/charts/index.yaml', status(500))
    assert.deepEqual(await versions(), ['1.10.0', '1.9.0'])
    await fleet.repository('new', 'helm', { type: 'remote', upstream: `${upstream.url}charts` })
    assert.ok((await get('/repository/new/index.yaml')).status >= 500)
  })
})
