/** Mirrors of conda channels with rules and outages, virtual channels, and the parts that have an outside reference. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { describe, it } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { lock } from '../../../formats/conda/lock.js'
import { compareVersions } from '../../../formats/conda/version.js'
import { rowsOf } from '../../../formats/text/json-tables.js'
import { type LockContent, readersFor } from '../../../protocol/format/lock-file.js'
import { RecordedOutline } from '../../../protocol/registry/kinds/recorded-outline.js'
import { shelfName, shelfOf } from '../../../protocol/registry/kinds/remote/stored-section.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { missing, program } from '../../clients/client.js'
import { condaOf, filesOf, listedIn, repodataOf, shardPaths, unpackedBody } from '../../support/conda-package.js'
import { grant } from '../../support/memory-fleet.js'
import { restOver } from '../../support/memory-rest.js'
import { bytes, scriptedUpstream, status, tagged } from '../../support/upstream.js'
import { openChannels } from './channels.js'

const [moss, fern] = [condaOf({ name: 'moss' }), condaOf({ name: 'fern' })]
const SHARDS = '/noarch/repodata_shards.msgpack.zst'

describe('a mirror of a conda channel', () => {
  it('lists and serves a conda build only once it has the minimum age, also if its version is older', async (t) => {
    const { fleet, offer, setRules, files, at } = await openChannels(t)
    const aged = (build: string, days: number, subdir: string) =>
      condaOf({ name: 'moss', build, subdir, index: { timestamp: fleet.nowMs - days * DAY_MS } })
    const [old, young, other] = [aged('0', 30, 'noarch'), aged('1', 1, 'noarch'), aged('2', 1, 'linux-64')]
    offer([old, young, other])
    await setRules('all', { cooldownDays: 3 })
    const statuses = () =>
      Promise.all([old, young, other].map(async ({ path }) => (await at('all')(`/${path}`)).status))
    assert.deepEqual(
      [await files('all'), await files('all', 'linux-64'), await statuses()],
      [[old.file], [], [200, 403, 403]],
    )
    assert.deepEqual(await files('far'), [old.file, young.file])
    fleet.nowMs += 2 * DAY_MS
    assert.deepEqual(
      [await files('all'), await statuses()],
      [
        [old.file, young.file],
        [200, 200, 200],
      ],
    )
  })

  it('leaves blocked versions, licences and reserved names out of every conda index, and out of former shards', async (t) => {
    const { offer, setRules, files, at } = await openChannels(t)
    const [newer, copyleft] = [
      condaOf({ name: 'moss', version: '1.10' }),
      condaOf({ name: 'reed', index: { license: 'AGPL-3.0-only' } }),
    ]
    const disguised = condaOf({ name: 'harmless', index: { name: 'fern' } })
    offer([moss, newer, copyleft, fern, disguised])
    const before = await shardPaths(at('far'), 'noarch')
    const blocked = [
      { name: 'moss', versions: '>1.9', reason: 'Broken' },
      { licence: 'AGPL*', reason: 'Licence' },
    ]
    await setRules('far', { blocked, reservedNames: ['fern'] })
    assert.deepEqual(await files('far'), [moss.file])
    for (const { path } of [newer, copyleft]) assert.equal((await at('far')(`/${path}`)).status, 403)
    const former = await at('far')(before.moss ?? '')
    assert.equal(former.headers.get('cache-control'), 'no-store')
    assert.deepEqual(String(await unpackedBody(former)).match(/moss-[\d.]+-0\.conda/g), [moss.file])
  })

  it('blocks a conda build by its licence after the upstream has stopped listing it, whether or not it is cached', async (t) => {
    const { offer, setRules, files, at } = await openChannels(t)
    const copyleft = (name: string) => condaOf({ name, index: { license: 'GPL-3.0' } })
    const [cached, uncached] = [copyleft('reed'), copyleft('rush')]
    offer([cached, uncached, moss, fern])
    await (await at('far')(`/${cached.path}`)).arrayBuffer()
    await setRules('far', { blocked: [{ licence: 'GPL*', reason: 'Licence' }] })
    offer([fern])
    assert.deepEqual(await files('far'), [fern.file])
    const statuses = [cached, uncached, moss].map(async ({ path }) => (await at('far')(`/${path}`)).status)
    assert.deepEqual(await Promise.all(statuses), [403, 403, 200])
  })

  it('does not age an unlisted conda build by its version, and keeps the listed date of a stored one', async (t) => {
    const { fleet, upstream, offer, setRules, files, at } = await openChannels(t)
    const longAgo = fleet.nowMs - 30 * DAY_MS
    const built = (build: string, timestamp = fleet.nowMs) => condaOf({ name: 'moss', build, index: { timestamp } })
    const [listed, backdated, uncached] = [built('0', longAgo), built('1'), built('2')]
    const stored = [built('3', longAgo), built('4'), backdated]
    offer([listed, uncached, ...stored])
    upstream.answer(`/${backdated.path}`, bytes(backdated.bytes, { 'last-modified': new Date(longAgo).toUTCString() }))
    for (const { path } of stored) await (await at('far')(`/${path}`)).arrayBuffer()
    await setRules('far', { cooldownDays: 7 })
    offer([listed])
    await files('far')
    const statuses = () =>
      Promise.all([...stored, uncached].map(async ({ path }) => (await at('far')(`/${path}`)).status))
    for (const _ of [1, 2]) assert.deepEqual(await statuses(), [200, 403, 403, 403])
    fleet.nowMs += 8 * DAY_MS
    assert.deepEqual(await statuses(), [200, 200, 200, 200])
  })

  it('blocks an unlisted conda build by its own licence, although a listed build of its version has another', async (t) => {
    const { offer, setRules, at } = await openChannels(t)
    const built = (license: string) => condaOf({ name: 'moss', build: license, index: { license } })
    const [listed, copyleft, free] = [built('MIT'), built('GPL'), built('ISC')]
    offer([copyleft, free])
    offer([listed])
    await setRules('far', { blocked: [{ licence: 'GPL*', reason: 'Licence' }] })
    for (const one of [copyleft, copyleft, free, listed])
      assert.equal((await at('far')(`/${one.path}`)).status, one === copyleft ? 403 : 200, one.file)
  })

  it('judges a stored conda build again when the upstream drops its whole package', async (t) => {
    const { offer, setRules, files, at } = await openChannels(t)
    const reed = condaOf({ name: 'reed', index: { license: 'GPL-3.0' } })
    offer([{ ...reed, record: { ...reed.record, license: 'MIT' } }])
    await setRules('far', { blocked: [{ licence: 'GPL*', reason: 'Licence' }] })
    for (const _ of [1, 2, 3])
      assert.deepEqual(Buffer.from(await (await at('far')(`/${reed.path}`)).arrayBuffer()), reed.bytes)
    offer([fern])
    await files('far')
    assert.equal((await at('far')(`/${reed.path}`)).status, 403)
  })

  it('leaves out conda builds and fields that clients could not read, and keeps the rest of their package', async (t) => {
    const { offer, tables } = await openChannels(t)
    const changed = (fields: object, version: string | number) => {
      const built = condaOf({ name: 'moss', version: String(version) })
      return { ...built, record: { ...built.record, ...fields } }
    }
    const broken = [{ depends: 'fern' }, { constrains: [1] }, { build_number: -1 }, { sha256: 'abc' }, { noarch: 'x' }]
    const odd = changed({ license: '\ud800 \u{1f33f} \\ud800', timestamp: 1e30, arch: 64, build: undefined }, '1.0.0')
    offer([odd, ...broken.map(changed), ...['9'.repeat(20), '1..2', '1!2!3'].map((one) => changed({}, one))])
    assert.deepEqual((await tables('far'))['packages.conda'], {
      [moss.file]: { ...moss.record, license: '\ufffd \u{1f33f} \\ud800' },
    })
  })

  it('shows and explains stored conda builds that the upstream does not list, and keeps them out of the indexes', async (t) => {
    const { fleet, offer, files, setRules, at } = await openChannels(t)
    const [reed, rebuilt] = [
      condaOf({ name: 'reed', index: { license: 'GPL-3.0' } }),
      condaOf({ name: 'moss', build: '1' }),
    ]
    const download = async (path: string) => (await at('far')(`/${path}`)).arrayBuffer()
    const get = restOver(fleet)
    const builds = async (name: string) =>
      (await get(`/repositories/far/version?package=${name}&version=1.0.0`)).files.length
    const explained = () => get('/repositories/far/explain?package=reed&version=1.0.0')
    offer([reed, moss, rebuilt])
    for (const { path } of [reed, moss]) await download(path)
    offer([moss])
    assert.deepEqual([await files('far'), await builds('reed'), await builds('moss')], [[moss.file], 1, 1])
    await download(rebuilt.path)
    assert.deepEqual([await files('far'), await builds('moss'), (await explained()).allowed], [[moss.file], 2, true])
    await setRules('far', { blocked: [{ licence: 'GPL*', reason: 'Licence' }] })
    assert.equal((await explained()).rule, 'blocked')
  })

  it('records nothing for an unchanged conda index, and one shelf for a patched record', async (t) => {
    const { fleet, upstream, offer, tables } = await openChannels(t)
    const changed: string[] = []
    offer([moss, fern])
    await tables('far')
    fleet.ledger.state.onChange((change) => void (change.kind === 'listing' && changed.push(change.package)))
    offer([moss, fern])
    await tables('far')
    assert.deepEqual([changed.length, upstream.count('/noarch/repodata.json')], [0, 2])
    const record = { ...moss.record, depends: ['fern <2'] }
    upstream.answer(
      '/noarch/repodata.json',
      tagged(gzipSync(repodataOf([{ ...moss, record }, fern])), { 'content-encoding': 'gzip' }),
    )
    for (const _ of [1, 2]) {
      fleet.nowMs += 61_000
      assert.deepEqual((await tables('far'))['packages.conda'][moss.file], record)
    }
    assert.match(changed.join(), /^noarch\/\d+\/,noarch\/$/)
    assert.ok(upstream.asked.at(-1)?.headers['if-none-match'])
  })

  it('records each shelf of a conda index as a listing, which backups and collections know, and makes a lost one again', async (t) => {
    const { fleet, upstream, files, at } = await openChannels(t)
    upstream.answer('/noarch/repodata.json', tagged(repodataOf([moss])))
    await at('far')(SHARDS)
    const { state } = fleet.ledger
    const shelf = await state.listing(state.repository('far')?.scope ?? '', shelfName('noarch/', shelfOf('moss')))
    await fleet.blobs.delete(shelf?.blob.digest ?? assert.fail())
    fleet.nowMs += 61_000
    assert.deepEqual(await files('far'), [moss.file])
  })

  for (const [what, answer] of Object.entries({
    'a refusal': status(401),
    'a web page': bytes(Buffer.from('<html>Maintenance</html>')),
    'an error in JSON': bytes(Buffer.from('{"error":"busy"}')),
    'half an index': bytes(repodataOf([fern]).subarray(0, 200)),
  }))
    it(`takes ${what} neither for an empty channel nor for one without shards`, async (t) => {
      const { fleet, upstream, offer, files, at } = await openChannels(t)
      const fail = () => upstream.answer('/noarch/repodata.json', answer)
      fail()
      for (const key of ['far', 'all']) assert.equal((await at(key)(SHARDS)).status, 502)
      offer([moss])
      await files('far')
      fail()
      fleet.nowMs += 61_000
      assert.deepEqual(await files('all'), [moss.file])
      assert.match((await at('all')(SHARDS)).headers.get('warning') ?? '', /Stale/)
    })

  it('does not take an address without any index for an empty channel, but does without noarch', async (t) => {
    const { fleet, upstream, files, at } = await openChannels(t)
    for (const key of ['far', 'all']) assert.match(await (await at(key)(SHARDS)).text(), /no index at all/)
    upstream.answer('/osx-64/repodata.json', bytes(repodataOf([])))
    fleet.nowMs += 61_000
    assert.deepEqual(await files('far'), [])
  })

  it('reads a conda channel whose server sends a web page for every file that it lacks', async (t) => {
    const { fleet, files, at } = await openChannels(t)
    const upstream = await scriptedUpstream(bytes(gzipSync('<!DOCTYPE html><p>Hello'), { 'content-encoding': 'gzip' }))
    t.after(() => upstream.close())
    await fleet.repository('paged', 'conda', { type: 'remote', upstream: upstream.url })
    assert.match(await (await at('paged')('/osx-64/repodata.json')).text(), /sent a page/)
    upstream.answer('/noarch/repodata.json', bytes(repodataOf([moss])))
    fleet.nowMs += 61_000
    assert.deepEqual(await files('paged'), [moss.file])
    assert.deepEqual(await files('paged', 'osx-64'), [])
  })

  it('refuses a conda package that differs from the index, or that the upstream has replaced', async (t) => {
    const { upstream, offer, files, at } = await openChannels(t)
    offer([moss, fern])
    upstream.answer(`/${fern.path}`, bytes(moss.bytes))
    assert.deepEqual([(await at('far')(`/${moss.path}`)).status, (await at('far')(`/${fern.path}`)).status], [200, 502])
    offer([condaOf({ name: 'moss', about: { summary: 'Other bytes' } })])
    await files('far')
    assert.equal((await at('far')(`/${moss.path}`)).status, 409)
  })

  it('shows a fetched conda package in lists, with the builds of all platforms', async (t) => {
    const { fleet, offer, files, at } = await openChannels(t)
    offer([moss, fern, condaOf({ name: 'moss', subdir: 'linux-64', index: { license: 'MIT' } })])
    await files('far', 'linux-64')
    await at('far')(`/${moss.path}`)
    await fleet.catalogue.settled()
    const get = restOver(fleet)
    assert.equal((await get('/repositories/far/packages')).items.length, 1)
    const { facts, files: builds } = await get('/repositories/far/version?package=moss&version=1.0.0')
    assert.deepEqual([facts.licence, facts.platforms, builds.length], ['MIT', ['linux-64'], 2])
  })

  it('streams a long conda index as one frame that the program zstd reads', missing(program('zstd')), async (t) => {
    const { upstream, at } = await openChannels(t)
    const many = Array.from({ length: 3000 }, (_, i) => {
      const [name, version] = [`p${i % 2 && i % 40}`, `1.${i}`]
      return { file: `${name}-${version}-0.conda`, record: { ...moss.record, name, version, sha256: sha256(version) } }
    })
    upstream.answer('/noarch/repodata.json.zst', bytes(execFileSync('zstd', { input: repodataOf(many) })))
    const body = async (path: string) =>
      Buffer.from(await (await at('far')(path, { headers: { 'accept-encoding': 'gzip' } })).arrayBuffer())
    const input = await body('/noarch/repodata.json.zst')
    assert.equal(input.lastIndexOf(input.subarray(0, 4)), 0)
    for (const text of [execFileSync('zstd', ['-d'], { input }), gunzipSync(await body('/noarch/repodata.json'))])
      assert.deepEqual(
        JSON.parse(String(text))['packages.conda'],
        Object.fromEntries(many.map(({ file, record }) => [file, record])),
      )
  })

  it('a HEAD request for a conda index of many packages has the validator of that index', async (t) => {
    const { upstream, at } = await openChannels(t)
    const many = Array.from({ length: 3000 }, (_, i) => ({
      file: `p${i}-1-0.conda`,
      record: { ...moss.record, name: `p${i}`, version: '1' },
    }))
    upstream.answer('/noarch/repodata.json', bytes(repodataOf(many)))
    const head = await at('far')('/noarch/repodata.json', { method: 'HEAD' })
    const whole = await at('far')('/noarch/repodata.json')
    assert.deepEqual([head.status, head.headers.get('etag')], [200, whole.headers.get('etag')])
    assert.equal(Object.keys(JSON.parse(await whole.text())['packages.conda']).length, many.length)
  })
})

describe('a virtual conda channel', () => {
  it("an own conda package hides the upstream's on all platforms, even from those who may not read it, unless the name is merged", async (t) => {
    const { offer, publish, files, setRules, at } = await openChannels(t)
    const lure = condaOf({ name: 'moss', version: '99', subdir: 'linux-64' })
    offer([lure, fern])
    assert.deepEqual(await files('all', 'linux-64'), [lure.file])
    await publish(moss)
    assert.deepEqual([await files('all'), await files('all', 'linux-64')], [[fern.file, moss.file], []])
    await setRules('all', { mergedNames: ['moss'] })
    assert.deepEqual(await files('all', 'linux-64'), [lure.file])
    assert.deepEqual(filesOf(await listedIn(at('all', ''), 'noarch')), [fern.file])
    assert.deepEqual(filesOf(await listedIn(at('all', ''), 'linux-64')), [])
  })

  it('the first upstream with a conda package provides it on all platforms', async (t) => {
    const { fleet, offer, files } = await openChannels(t)
    const second = await scriptedUpstream()
    t.after(() => second.close())
    second.answer('/noarch/repodata.json', bytes(repodataOf([moss, fern])))
    offer([condaOf({ name: 'moss', subdir: 'linux-64' })])
    await fleet.repository('second', 'conda', { type: 'remote', upstream: second.url })
    for (const mergesUpstreams of [false, true]) {
      await fleet.repository('all', 'conda', {
        type: 'virtual',
        members: ['far', 'second'],
        ...(mergesUpstreams && { mergesUpstreams }),
      })
      await files('all', 'linux-64')
      assert.deepEqual(await files('all'), mergesUpstreams ? [fern.file, moss.file] : [fern.file])
    }
  })

  it('the conda indexes list exactly the builds that can be downloaded, however the members are merged', async (t) => {
    const { fleet, offer, publish, files, setRules, at } = await openChannels(t)
    const second = await scriptedUpstream()
    t.after(() => second.close())
    const builds = (version: string, ...names: string[]) => names.map((name) => condaOf({ name, version }))
    const [early, late] = [builds('2', 'moss', 'fern'), builds('3', 'moss', 'fern', 'reed', 'rush')]
    second.answer('/noarch/repodata.json', bytes(repodataOf(late)))
    for (const one of late) second.answer(`/${one.path}`, bytes(one.bytes))
    await fleet.repository('second', 'conda', { type: 'remote', upstream: second.url })
    await publish(moss)
    const dropped = condaOf({ name: 'rush' })
    offer([dropped])
    await (await at('far')(`/${dropped.path}`)).arrayBuffer()
    offer(early)
    for (const [merging, mergedNames, count] of [
      [{}, [], 3],
      [{}, ['moss'], 5],
      [{ mergesUpstreams: true }, [], 5],
    ] as const) {
      await fleet.repository('all', 'conda', { type: 'virtual', members: ['far', 'own', 'second'], ...merging })
      await setRules('all', { mergedNames: [...mergedNames] })
      const listed = await files('all')
      assert.equal(listed.length, count)
      for (const { file, path } of [moss, ...early, ...late])
        assert.equal((await at('all')(`/${path}`)).status, listed.includes(file) ? 200 : 404, file)
    }
  })

  it('a reader of one conda package gets indexes with only that, and no other shard by its digest', async (t) => {
    const { fleet, offer, publish, at } = await openChannels(t)
    offer([])
    await publish(moss, fern)
    await fleet.configure([grant('bob', 'own', { path: 'moss/' })])
    const bob = `Bearer ${await fleet.token('bob')}`
    for (const key of ['own', 'all']) {
      const shards = await shardPaths(at(key), 'noarch')
      assert.deepEqual(filesOf(await listedIn(at(key, bob), 'noarch')), [moss.file])
      assert.equal((await at(key, bob)(shards.fern ?? '')).status, 404)
      assert.match((await at(key, bob)(SHARDS)).headers.get('cache-control') ?? '', /^private/)
    }
  })
})

it('an outline does not show later publishes, which would be cached under its stamps for other readers', async (t) => {
  const { fleet, publish } = await openChannels(t)
  const { state } = fleet.ledger
  const outlines = new RecordedOutline(state, state.repository('own')?.scope ?? '')
  await publish(fern)
  const earlier = await outlines.current()
  await publish(moss)
  assert.deepEqual([(await outlines.current()).claims('moss'), earlier.claims('moss')], [true, false])
})

it('a conda version has the date that the index gives its first build', async (t) => {
  const { fleet, publish, tables } = await openChannels(t)
  await publish(moss)
  const { state } = fleet.ledger
  const version = await state.version(state.repository('own')?.scope ?? '', 'moss', String(moss.record.version))
  const listed = (await tables('own'))['packages.conda'][moss.file]
  assert.equal(listed?.indexed_timestamp, Date.parse(version?.publishedAt ?? ''))
})

it('a conda package is refused if clients could not read its record', async (t) => {
  const { publish } = await openChannels(t)
  await assert.rejects(publish(condaOf({ name: 'moss', index: { license: '\ud800' } })), /not valid Unicode/)
  await assert.rejects(publish(condaOf({ name: 'moss', version: '9'.repeat(20) })), /more than 19 digits/)
  await publish(condaOf({ name: 'moss', version: '9'.repeat(19), index: { license: '\u{1f33f}' } }))
})

it("conda's versions are ordered as the documentation of VersionOrder lists them", () => {
  const ordered = `0.4=0.4.0 0.4.1.rc=0.4.1.RC 0.4.1 0.5a1 0.5b3 0.5C1 0.5 0.9.6 0.960923 1.0 1.1dev1 1.1_ 1.1a1 1.1.0dev1=1.1.dev1 1.1.a1
    1.1.0rc1 1.1.0=1.1 1.1.0post1=1.1.post1 1.1post1 1996.07.12 1!0.4.1 1!3.1.1.6 2!0.4.1`
  const ranked = ordered.split(/\s+/).flatMap((equal, rank) => equal.split('=').map((version) => ({ version, rank })))
  for (const a of ranked)
    for (const b of ranked)
      assert.equal(compareVersions(a.version, b.version), Math.sign(a.rank - b.rank), `${a.version} ${b.version}`)
})

it('the rows of JSON tables are the same wherever the chunks end', async () => {
  const tables = {
    a: { 'x"}': { y: ['\\', '],'] }, z: 1 },
    word: 'a',
    list: [{ a: { no: 1 } }],
    other: { no: 2 },
    b: { é: 'text' },
  }
  const document = Buffer.from(JSON.stringify(tables, undefined, 1))
  for (const size of [1, 2, 3, 7, 1000]) {
    const chunks = async function* () {
      for (let at = 0; at < document.length; at += size) yield document.subarray(at, at + size)
    }
    const found: Record<string, object> = {}
    for await (const rows of rowsOf(chunks(), ['a', 'b'], 100))
      for (const { table, text } of rows) found[table] = { ...found[table], ...JSON.parse(`{${text}}`) }
    assert.deepEqual(found, { a: tables.a, b: tables.b })
  }
})

describe("conda's lock files", () => {
  const [sum, channel] = ['ab'.repeat(32), 'https://ann:secret@channel.test/t/secret/main']
  const [arm, other, wheel] = [
    `${channel}/linux-aarch64/moss-1%212.0-h1_0.conda`,
    `${channel}/osx-64/moss-3-0.tar.bz2`,
    `${channel}/reed-1-py3-none-any.whl`,
  ]
  const read = (name: string, text: string): LockContent | undefined =>
    readersFor(lock, name)[0]?.read(text, { os: 'linux', architecture: 'arm64' })
  for (const [name, text] of Object.entries({
    'conda-linux-aarch64.lock': `# platform: linux-aarch64\r\n@EXPLICIT\r\n${arm}#sha256:${sum}\r\n${other}\r\n# pip reed @ ${wheel}#sha256=${sum}\r\n`,
    'conda-lock.yml': `version: 1\npackage:\n- name: moss\n  manager: conda\n  dependencies:\n    url: '>=1'\n  url:\n    ${arm}\n  hash:\n    md5: ${sum.slice(32)}\n    sha256: ${sum}\n- name: moss\n  url: ${other}\n- name: reed\n  manager: pip\n  url: ${wheel}\n`,
    'pixi.lock': `version: 6\nenvironments:\n  default:\n    packages:\n      osx-64:\n      - conda: ${other}\npackages:\n- conda: ${arm}\n  sha256: ${sum}\n  depends:\n  - fern\n- conda: ${other}\n- pypi: ${wheel}\n`,
  }))
    it(`${name} gives the builds of a platform, names what is not checked, and is refused in another layout`, () => {
      assert.deepEqual(read(name, text), {
        locked: [
          {
            package: 'moss',
            version: '1!2.0',
            files: [{ name: 'linux-aarch64/moss-1!2.0-h1_0.conda', sums: [`sha256:${sum}`] }],
          },
        ],
        elsewhere: [],
        unchecked: [
          {
            package: 'reed-1-py3-none-any.whl',
            version: '',
            reason: 'It comes from a Python index, not from a channel',
          },
        ],
      })
      for (const odd of ['', `package:\n- {url: ${arm}}\npackages:\n  [{conda: ${arm}}]`])
        assert.throws(() => read(name, odd), { kind: 'invalid' })
    })
})
