/** Virtual repositories with several remote members: while one of them is down, when they are merged, and links between mirrors. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { Absences } from '../../../../protocol/registry/kinds/remote/absences.js'
import { MemoryCatalogueStore } from '../../../../protocol/stores/catalogue-store.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { packed } from '../../../support/npm-package.js'
import { ORIGIN } from '../../../support/request.js'
import { type Answer, bytes, hang, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const SIDES = ['primary', 'node'] as const

let fleet: MemoryFleet
let vendor: ScriptedUpstream
let open: ScriptedUpstream
let vendorAnswer: Answer

beforeEach(async () => {
  vendorAnswer = status(404)
  vendor = await scriptedUpstream((...given) => vendorAnswer(...given))
  open = await scriptedUpstream()
})
afterEach(() => Promise.all([fleet?.close(), vendor.close(), open.close()]))

async function members(format: string, more: { mergesUpstreams?: true } = {}, patienceMs = 60_000): Promise<void> {
  fleet = await MemoryFleet.open({ budget: { backoffMs: 0, patienceMs: 0 } }, { patienceMs })
  await fleet.repository('own', format)
  await fleet.repository('vendor', format, { type: 'remote', upstream: vendor.url })
  await fleet.repository('open', format, { type: 'remote', upstream: open.url })
  await fleet.repository('all', format, { type: 'virtual', members: ['own', 'vendor', 'open'], ...more })
}

async function get(side: 'primary' | 'node', path: string, authorization?: string) {
  const reply = await fleet.client(side, authorization)(`${ORIGIN}/repository/${path}`)
  return { status: reply.status, text: await reply.text() }
}

const offer = (at: ScriptedUpstream, path: string, content: string | Uint8Array) =>
  at.answer(`/${path}`, bytes(Buffer.from(content)))

/** Each publishes a version at an upstream, and returns the paths that a client asks for, the file last. */
const PUBLISHERS: Record<string, (at: ScriptedUpstream, name: string, version: string) => string[]> = {
  generic: (at, name, version) => {
    offer(at, `${name}-${version}.txt`, name)
    return [`${name}-${version}.txt`]
  },
  maven: (at, name, version) => {
    const [list, file] = [`org/${name}/maven-metadata.xml`, `org/${name}/${version}/${name}-${version}.pom`]
    offer(at, list, `<metadata><versioning><versions><version>${version}</version></versions></versioning></metadata>`)
    offer(at, file, '<project/>')
    return [list, file]
  },
  npm: (at, name, version) => {
    const file = `${name}/-/${name}-${version}.tgz`
    offer(
      at,
      name,
      JSON.stringify({ name, versions: { [version]: { name, version, dist: { tarball: at.url + file } } } }),
    )
    offer(at, file, packed({ name, version }))
    return [name, file]
  },
}

describe('a virtual repository whose first remote member is down', () => {
  for (const [format, publish] of Object.entries(PUBLISHERS))
    it(`serves the ${format} packages of the second that the first said it lacks, and no others`, async () => {
      await members(format)
      const [known, unasked] = [publish(open, 'rope', '1.0.0'), publish(open, 'anchor', '1.0.0')]
      for (const path of known) assert.equal((await get('node', `all/${path}`)).status, 200, path)
      vendorAnswer = status(503)
      for (const [side, cutOff] of [
        ['primary', false],
        ['node', false],
        ['node', true],
      ] as const) {
        fleet.nowMs += 3_600_000
        fleet.cutOff = cutOff
        for (const path of known) assert.equal((await get(side, `all/${path}`)).status, 200, `${side} ${path}`)
        for (const path of unasked) assert.equal((await get(side, `all/${path}`)).status, 503, `${side} ${path}`)
      }
      assert.deepEqual(
        open.asked.filter(({ path }) => path.includes('anchor')),
        [],
      )
    })

  for (const refusal of [401, 403])
    it(`passes over a member that answers ${refusal} for one name, but not over one that refuses everything`, async () => {
      await members('npm')
      for (const name of ['public', 'secret']) PUBLISHERS.npm?.(open, name, '99.0.0')
      PUBLISHERS.npm?.(vendor, 'paid', '1.0.0')
      vendorAnswer = status(refusal)
      for (const name of ['paid', 'public']) assert.equal((await get('primary', `all/${name}`)).status, 200)
      vendor.answer('/paid', status(refusal))
      fleet.now = () => '2027-01-01T00:00:00.000Z'
      assert.equal((await get('node', 'all/secret')).status, 502)
      assert.equal(open.count('/secret'), 0)
    })

  it('keeps the names of a private member from a later one, also for a reader who may not read it', async () => {
    fleet = await MemoryFleet.open({ budget: { backoffMs: 0, patienceMs: 0 } })
    await fleet.repository('vendor', 'npm', { type: 'remote', upstream: vendor.url, public: false })
    await fleet.repository('open', 'npm', { type: 'remote', upstream: open.url })
    await fleet.repository('all', 'npm', { type: 'virtual', members: ['vendor', 'open'] })
    const publish = PUBLISHERS.npm ?? assert.fail()
    const secret = [...publish(vendor, 'secret', '1.0.0'), ...publish(open, 'secret', '99.0.0')]
    for (const side of SIDES) {
      for (const path of secret) assert.equal((await get(side, `all/${path}`)).status, 404, path)
      for (const path of publish(open, 'free', '1.0.0')) assert.equal((await get(side, `all/${path}`)).status, 200)
    }
    vendorAnswer = status(500)
    const failed = await get('primary', 'all/other')
    assert.deepEqual([failed.status, failed.text.includes(String(vendor.port))], [503, false])
  })

  it('does not wait for a member that hangs', async () => {
    await members('generic', {}, 1)
    offer(open, 'rope', 'rope')
    assert.equal((await get('primary', 'all/rope')).text, 'rope')
    vendorAnswer = hang
    fleet.nowMs += 3_600_000
    assert.equal((await get('primary', 'all/rope')).text, 'rope')
  })

  it('does not pass over a member that has published the name since it lacked it', async () => {
    await members('npm')
    const [, theirs] = PUBLISHERS.npm?.(open, 'rope', '1.0.0') ?? []
    assert.equal((await get('node', `all/${theirs}`)).status, 200)
    const [list, file] = PUBLISHERS.npm?.(vendor, 'rope', '1.0.0') ?? []
    fleet.nowMs += 3_600_000
    await get('primary', `all/${list}`)
    for (const path of [list, file]) vendor.answer(`/${path}`, status(503))
    fleet.nowMs += 3_600_000
    for (const side of SIDES) assert.equal((await get(side, `all/${file}`)).status, 503, side)
  })
})

describe('two remote repositories on one host', () => {
  const statusOf = async (path: string) => (await get('primary', path)).status
  const stateOf = (key: string) => fleet.upstreams.status(new URL(key, vendor.url))
  beforeEach(async () => {
    fleet = await MemoryFleet.open({ nowMs: () => 0, budget: { failures: 1, patienceMs: 0 } })
    for (const key of ['a', 'b']) await fleet.repository(key, 'generic', { type: 'remote', upstream: vendor.url + key })
    offer(vendor, 'b/rope', 'rope')
  })

  it('a server error of one upstream pauses that one and not the other', async () => {
    vendorAnswer = status(503)
    assert.deepEqual([await statusOf('a/one'), await statusOf('b/rope'), await statusOf('a/two')], [503, 200, 503])
    assert.equal(vendor.count('/a/two'), 0)
    assert.deepEqual([stateOf('a')?.failed, stateOf('b')?.failed], [1, 0])
  })

  for (const [what, answer] of [
    ['asks for a pause', status(503, { 'retry-after': '60' })],
    ['drops connections', (request) => request.socket.destroy()],
  ] satisfies [string, Answer][])
    it(`a host that ${what} is spared by both repositories`, async () => {
      vendorAnswer = answer
      assert.deepEqual([await statusOf('a/one'), await statusOf('b/rope')], [503, 503])
      assert.equal(vendor.count('/b/rope'), 0)
    })
})

describe('the memory of what upstreams lack', () => {
  it('is read from its store again, forgets what has appeared, and keeps its size', async () => {
    const store = new MemoryCatalogueStore()
    const opened = () => new Absences({ open: async () => store, onFault: assert.ifError, buckets: 1 })
    const first = opened()
    for (let i = 0; i < 500; i++) {
      await first.note(`name ${i}`, true)
      await first.note('asked often', true)
    }
    await first.note('name 498', false)
    await first.close()
    const second = opened()
    const found = await Promise.all(['asked often', 'name 499', 'name 498', 'name 0'].map((name) => second.has(name)))
    assert.deepEqual(found, [true, true, false, false])
    assert.ok(`${await store.get('0')}`.length < 1400)
  })
})

describe('a virtual repository that merges its remote members', () => {
  for (const format of ['maven', 'npm'])
    it(`has the ${format} versions of all of them, also when it is cut off`, async () => {
      await members(format, { mergesUpstreams: true })
      const [list, first] = PUBLISHERS[format]?.(vendor, 'rope', '7.0.0') ?? []
      const [, second] = PUBLISHERS[format]?.(open, 'rope', '3.0.0') ?? []
      for (const [side, cutOff] of [
        ['primary', false],
        ['node', false],
        ['node', true],
      ] as const) {
        fleet.nowMs += 3_600_000
        fleet.cutOff = cutOff
        const { text } = await get(side, `all/${list}`)
        assert.ok(text.includes('3.0.0') && text.includes('7.0.0'), text)
        for (const path of [first, second])
          assert.equal((await get(side, `all/${path}`)).status, 200, `${side} ${path}`)
      }
    })

  it('lists the newest build of each file of a Maven snapshot that several of them have', async () => {
    await members('maven', { mergesUpstreams: true })
    const path = 'org/rope/1.2-SNAPSHOT/maven-metadata.xml'
    const deploy = (at: ScriptedUpstream, day: string, build: number, classifiers: string[]) => {
      const rows = classifiers.map(
        (classifier) =>
          `<snapshotVersion><classifier>${classifier}</classifier><extension>jar</extension><value>1.2-${day}.120000-${build}</value><updated>${day}120000</updated></snapshotVersion>`,
      )
      const newest = `<snapshot><timestamp>${day}.120000</timestamp><buildNumber>${build}</buildNumber></snapshot>`
      const versioning = `${newest}<snapshotVersions>${rows.join('')}</snapshotVersions>`
      offer(at, path, `<metadata><versioning>${versioning}</versioning></metadata>`)
    }
    deploy(vendor, '20250101', 7, ['', 'linux'])
    deploy(open, '20250202', 2, ['', 'win'])
    for (const side of SIDES) {
      const { text } = await get(side, `all/${path}`)
      const named = [...text.matchAll(/<(?:timestamp|buildNumber|classifier|value)>([^<]*)/g)].map(([, one]) => one)
      const [older, newer] = ['1.2-20250101.120000-7', '1.2-20250202.120000-2']
      assert.deepEqual(named, ['20250202.120000', '2', newer, 'win', newer, 'linux', older])
      assert.equal((await get(side, `all/${path}.sha1`)).text, createHash('sha1').update(text).digest('hex'))
    }
  })

  it('never asks them for a name that a local member has', async () => {
    await members('maven', { mergesUpstreams: true })
    const [list, theirs] = PUBLISHERS.maven?.(open, 'rope', '9') ?? []
    const body = '<project><groupId>org</groupId><artifactId>rope</artifactId><version>1</version></project>'
    const own = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    assert.equal((await own(`${ORIGIN}/repository/own/org/rope/1/rope-1.pom`, { method: 'PUT', body })).status, 201)
    assert.doesNotMatch((await get('node', `all/${list}`)).text, />9</)
    assert.equal((await get('node', `all/${theirs}`)).status, 404)
    assert.deepEqual([...vendor.asked, ...open.asked], [])
  })

  it('serves the versions of an earlier member while a later one is down', async () => {
    await members('maven', { mergesUpstreams: true })
    const [list] = PUBLISHERS.maven?.(vendor, 'rope', '7') ?? []
    open.answer(`/${list}`, status(503))
    assert.match((await get('node', `all/${list}`)).text, /<version>7</)
  })
})

describe('oci:// links in the index of a Helm upstream', () => {
  it('lead to a mirror of their registry if the client may read it, and otherwise stay', async () => {
    await members('helm')
    const links = {
      a: 'oci://far.example/charts/a:1.0.0',
      b: 'oci://near.example/team/b:1.0.0',
      c: 'oci://other.example/c:1.0.0',
    }
    const entries = Object.entries(links).map(([name, url]) => [name, [{ name, version: '1.0.0', urls: [url] }]])
    offer(open, 'index.yaml', JSON.stringify({ entries: Object.fromEntries(entries) }))
    await fleet.repository('far', 'oci', { type: 'remote', upstream: 'https://far.example/', public: false })
    await fleet.repository('near', 'oci', { type: 'remote', upstream: vendor.url, mirrorOf: ['near.example'] })
    const ann = `Bearer ${await fleet.token('ann')}`
    const linksAt = async (...asked: Parameters<typeof get>) => (await get(...asked)).text.match(/oci:[^"]+/g)
    const here = `oci://${new URL(ORIGIN).host}`
    for (const side of SIDES)
      for (const path of ['open/index.yaml', 'all/index.yaml', 'open/api/charts']) {
        assert.deepEqual(await linksAt(side, path), [links.a, `${here}/near/team/b:1.0.0`, links.c])
        assert.equal((await linksAt(side, path, ann))?.[0], `${here}/far/charts/a:1.0.0`)
      }
  })
})
