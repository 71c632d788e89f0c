/** Files outside of Maven's own layout: the layouts of Ivy, the two names of an sbt plugin, and whatever else an upstream has. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { ivyDescriptor, type MavenSite, mavenSite } from '../../support/maven-site.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { restOver } from '../../support/memory-rest.js'
import { bytes } from '../../support/upstream.js'
import { pom } from './jar.js'

const LIB = 'com.acme/lib'
const NO_RULES = { cooldownDays: 0, cooldownExceptions: [], blocked: [], reservedNames: [], mergedNames: [] }

describe("files outside of Maven's own layout", () => {
  let fleet: MemoryFleet
  let site: MavenSite
  let ann: Send
  let nowMs = Date.now()
  beforeEach(async () => {
    site = await mavenSite()
    fleet = await MemoryFleet.open()
    fleet.now = () => new Date(nowMs++).toISOString()
    await fleet.repository('own', 'maven')
    await mirrorWith({})
    await fleet.repository('all', 'maven', { type: 'virtual', members: ['own', 'mirror'], mergesUpstreams: true })
    ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  afterEach(async () => {
    await fleet.close()
    await site.close()
  })

  const mirrorWith = (rules: Partial<RepositoryRules>) =>
    fleet.repository('mirror', 'maven', {
      type: 'remote',
      upstream: site.url,
      metadataTtlSeconds: 0,
      rules: { ...NO_RULES, ...rules },
    })
  const put = async (path: string, body: string) =>
    (await ann(`/repository/own/${path}`, { method: 'PUT', body })).status
  const get = (path: string, key = 'all') => fleet.client('node')(`/repository/${key}/${path}`)
  const text = async (path: string, key?: string) => (await get(path, key)).text()
  const revisions = async (folder: string, key?: string) =>
    [...(await text(folder, key)).matchAll(/href="([^."][^"]*)\/"/g)].map(([, name]) => name)
  const offer = (revision: string, { licence = 'MIT', modified = undefined as Date | undefined } = {}) => {
    site.put(`${LIB}/${revision}/ivys/ivy.xml`, ivyDescriptor(`com.acme:lib:${revision}`, { licence }), modified)
    site.put(`${LIB}/${revision}/jars/lib.jar`, `jar ${revision}`, modified)
  }

  it("a release in Ivy's layout is a version with its descriptor's facts, which Maven's metadata leaves out", async () => {
    assert.equal(await put(`${LIB}/3.0/jars/lib.jar`, 'jar'), 201)
    assert.equal(await put(`${LIB}/3.0/ivys/ivy.xml`, ivyDescriptor('com.acme:lib:3.0', { licence: 'MIT' })), 201)
    assert.equal(await put(`${LIB}/3.0/jars/lib.jar`, 'other'), 409)
    assert.match((await fleet.ledger.state.version('scope-of-own', 'com.acme:lib', '3.0'))?.meta ?? '', /"MIT"/)
    assert.equal((await get('com/acme/lib/maven-metadata.xml')).status, 404)
    await put('com/acme/lib/4.0/lib-4.0.pom', pom('com.acme', 'lib', '4.0'))
    assert.doesNotMatch(await text('com/acme/lib/maven-metadata.xml'), /3\.0/)
    assert.deepEqual(await revisions(`${LIB}/`), ['3.0'])
    assert.equal((await ann(`/repository/own/${LIB}/3.0/`, { method: 'DELETE' })).status, 204)
    assert.equal((await get(`${LIB}/3.0/jars/lib.jar`)).status, 404)
  })

  const PLUGIN = 'com/acme/sbt-tide_2.12_1.0/1-SNAPSHOT/sbt-tide'
  const snapshots = {
    "Ivy's layout": ['jars/lib.jar', 'srcs/lib-sources.jar', 'ivys/ivy.xml'].map((file) => `${LIB}/1-SNAPSHOT/${file}`),
    "Gradle's layout for Ivy": ['lib-1-SNAPSHOT.jar', 'ivy-1-SNAPSHOT.xml'].map((file) => `${LIB}/1-SNAPSHOT/${file}`),
    "Maven's layout with Ivy's descriptor": ['lib-1-SNAPSHOT.jar', 'ivy-1-SNAPSHOT.xml'].map(
      (file) => `com/acme/lib/1-SNAPSHOT/${file}`,
    ),
    'both names of an sbt plugin': ['.jar', '.pom', '-sources.jar'].flatMap((rest) =>
      ['', '_2.12_1.0'].map((suffix) => `${PLUGIN}${suffix}-1-SNAPSHOT${rest}`),
    ),
  }
  for (const [what, paths] of Object.entries(snapshots))
    it(`readers of a snapshot in ${what} get what was published last`, async () => {
      const contentOf = (path: string, nth: number) => {
        if (path.endsWith('.xml')) return ivyDescriptor('com.acme:lib:1-SNAPSHOT')
        return path.endsWith('.pom')
          ? pom('com.acme', /([^/]+)-1-SNAPSHOT.pom/.exec(path)?.[1] ?? '', '1-SNAPSHOT')
          : `${nth}`
      }
      for (const nth of paths.keys()) {
        nowMs += 60_000
        for (const path of [...paths.slice(nth), ...paths.slice(0, nth)]) {
          nowMs += 300
          assert.ok((await put(path, contentOf(path, nth))) < 300, path)
        }
        const [, build] = /<value>(.*)</.exec(await text(paths[0]?.replace(/[^/]+$/, 'maven-metadata.xml') ?? '')) ?? []
        for (const path of paths) {
          assert.equal(await text(path), contentOf(path, nth), path)
          if (build) assert.equal(await text(path.replace(/1-SNAPSHOT(?=[^/]+$)/, build)), contentOf(path, nth), path)
        }
      }
    })

  it("the folder of a module lists the upstream's revisions, and follows it", async () => {
    for (const revision of ['1.0', '1.1+2']) offer(revision)
    assert.deepEqual(await revisions(`${LIB}/`), ['1.0', '1.1+2'])
    offer('2.0')
    assert.deepEqual(await revisions(`${LIB}/`), ['1.0', '1.1+2', '2.0'])
    const links = '<a href=":1.0/">1.0/</a><a href="/com.acme/b/2.0">2.0</a><a href="1.zip">1</a><a href="/3.0/">3</a>'
    site.answer('/com.acme/b/', bytes(Buffer.from(links), { 'content-type': 'text/html' }))
    assert.deepEqual(await revisions('com.acme/b/'), ['1.0', '2.0'])
    fleet.cutOff = true
    assert.deepEqual(await revisions(`${LIB}/`), ['1.0', '1.1+2', '2.0'])
  })

  it("blocks, licences and the minimum age hold for the files and the folder of Ivy's layout", async () => {
    for (const revision of ['1.0', '1.1']) offer(revision)
    offer('1.2', { modified: new Date() })
    offer('0.9', { licence: 'GPL-3.0-only' })
    site.put('com/acme/lib/1.1/odd name.zip', 'odd')
    site.put(`${LIB}/lib-1.1-sources.jar`, 'flat')
    const blocked = [
      { name: 'com.acme:lib', versions: '1.1', reason: 'broken' },
      { licence: 'GPL-3.0-only', reason: 'copyleft' },
    ]
    await mirrorWith({ blocked, cooldownDays: 3 })
    assert.deepEqual(await revisions(`${LIB}/`), ['0.9', '1.0'])
    assert.equal(await text(`${LIB}/1.0/jars/lib.jar`), 'jar 1.0')
    const jars = ['0.9', '1.1', '1.2'].map((revision) => `${LIB}/${revision}/jars/lib.jar`)
    for (const path of [...jars, 'com/acme/lib/1.1/odd%20name.zip', `${LIB}/lib-1.1-sources.jar`])
      assert.equal((await get(path)).status, 403, path)
  })

  for (const versions of ['2.0-SNAPSHOT', '*-SNAPSHOT', '>1.0 <2.0'])
    it(`a block of ${versions} holds for the builds of 2.0-SNAPSHOT in both layouts, also in a mirror`, async () => {
      const inMaven = 'com/acme/lib/2.0-SNAPSHOT/lib-2.0-20260101.120000-1.jar'
      const [inIvy, release] = [`${LIB}/2.0-SNAPSHOT/jars/lib.jar`, `${LIB}/2.0/jars/lib.jar`]
      for (const path of [inMaven, inIvy, release]) {
        site.put(path, 'jar')
        await put(path, 'jar')
      }
      const statuses = (key: string) =>
        Promise.all([inMaven, inIvy, release].map(async (path) => (await get(path, key)).status))
      const explained = () => restOver(fleet)('/repositories/own/explain?package=com.acme:lib&version=2.0-SNAPSHOT')
      assert.deepEqual(await statuses('own'), [200, 200, 200])
      assert.equal((await explained()).allowed, true)
      const blocked = [{ name: 'com.acme:lib', versions, reason: 'broken' }]
      const own = fleet.ledger.state.repository('own') ?? assert.fail()
      await fleet.repository('own', 'maven', { ...own, rules: { ...NO_RULES, blocked } })
      await mirrorWith({ blocked })
      assert.deepEqual(await statuses('own'), [403, 403, 200])
      assert.match(await text('com/acme/lib/2.0-SNAPSHOT/lib-2.0-SNAPSHOT.jar', 'own'), /is blocked in own: broken/)
      assert.deepEqual(await statuses('mirror'), [403, 403, 200])
      assert.equal((await explained()).rule, 'blocked')
    })

  it('the reason for the block of a SNAPSHOT is told only to the readers of its folder', async () => {
    const blocked = [{ name: 'com.acme:lib', versions: '2.0-SNAPSHOT', reason: 'broken' }]
    await fleet.repository('secret', 'maven', { public: false, rules: { ...NO_RULES, blocked } })
    await fleet.repository('front', 'maven', { type: 'virtual', members: ['secret'] })
    for (const [path, expected] of [
      ['com/acme/other/', 404],
      ['com/acme/lib/', 403],
    ] as const) {
      await fleet.configure([grant('bob', 'secret', { path })])
      const send = fleet.client('primary', `Bearer ${await fleet.token('bob')}`)
      for (const file of ['lib-2.0-SNAPSHOT.jar', 'lib-2.0-SNAPSHOT.jar.sha1'])
        assert.equal((await send(`/repository/front/com/acme/lib/2.0-SNAPSHOT/${file}`)).status, expected, path)
    }
  })

  for (const how of ['published here', 'reserved'])
    it(`no path and no folder tells an upstream a name that is ${how}`, async () => {
      if (how === 'reserved') await mirrorWith({ reservedNames: ['com.acme:lib'] })
      else await put('com/acme/lib/1/lib-1.jar', 'ours')
      const below = ['', '/', '/9/', '/9/jars/', '/9/jars/lib.jar', '/9/x', '/x/y/z.jar', '/lib-9.jar', '/a/9/x']
      for (const folder of [LIB, 'com/acme/lib']) for (const path of below) await get(folder + path)
      assert.deepEqual(
        site.asked.map(({ path }) => path),
        [],
      )
    })

  it("a deny on a folder of Maven's layout holds in Ivy's", async () => {
    const paths = [`${LIB}/1/jars/lib.jar`, 'com.acme/sbt-a/scala_2.12/sbt_1.0/1/jars/a.jar', 'org.x.y/z/1/z-1.jar']
    for (const path of [...paths, 'com.acme/other/1/jars/other.jar']) await put(path, 'jar')
    const denies = ['com/acme/lib', 'com/acme/sbt-a_2.12_1.0/', 'org/x'].map((path, id) => ({
      ...grant('bob', 'own', {
        id: `${id}`,
        path,
        ...(!path.endsWith('/') && { exact: true }),
        effect: 'deny',
        actions: [],
        denied: ['read'],
      }),
      id: `${id}`,
    }))
    await fleet.configure(denies)
    const bob = fleet.client('node', `Bearer ${await fleet.token('bob')}`)
    for (const key of ['own', 'all']) {
      for (const path of paths) assert.ok(!(await bob(`/repository/${key}/${path}`)).ok, path)
      assert.ok((await bob(`/repository/${key}/com.acme/other/1/jars/other.jar`)).ok)
    }
  })

  it('any safe path of an upstream is fetched, and only a file of a release keeps its first bytes', async () => {
    const fixed = [
      'org/gnu/libstdc++/1.0/libstdc++-1.0.jar',
      'g/a/1.0/LICENSE',
      'g/a/a-1.0.jar',
      `${LIB}/1/jars/lib.jar`,
    ]
    const moving = ['index.json', 'g/a/main-SNAPSHOT/a-main-7d2306cde8-1.jar', `${LIB}/1-SNAPSHOT/jars/lib.jar`]
    for (const content of ['old', 'new']) {
      for (const path of [...fixed, ...moving]) site.put(path, content)
      for (const path of fixed) assert.equal(await text(path), 'old', path)
      for (const path of moving) assert.equal(await text(path), content, path)
    }
  })

  it('a licence block reads a POM that names other coordinates than its path', async () => {
    const licensed = (name: string) =>
      pom('other', 'thing', '0', `<licenses><license><name>${name}</name></license></licenses>`)
    const stems = { 'g/a/1/a-1': 'MIT', 'g/a/2/a-2': 'GPL-3.0-only', 'g/p_2.12_1.0/1/p-1': 'GPL-3.0-only' }
    await mirrorWith({ blocked: [{ licence: 'GPL-3.0-only', reason: 'copyleft' }] })
    for (const [stem, licence] of Object.entries(stems)) {
      site.put(`${stem}.pom`, licensed(licence))
      site.put(`${stem}.jar`, 'jar')
      assert.equal((await get(`${stem}.jar`)).status, licence === 'MIT' ? 200 : 403, stem)
    }
  })
})
