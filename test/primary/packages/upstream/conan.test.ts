/** Recipes from another Conan registry: rules for their versions and revisions, and names that are published here. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { RepositoryRecord, RepositoryRules } from '../../../../protocol/contract/records/repositories.js'
import { conanBinary, conanRecipe } from '../../../support/conan-package.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { type Answer, bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const OLD = '2025-06-01T10:00:00.123456+0000'
const NEW = '2025-12-31T10:00:00.000000+0000'
const NO_RULES: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}
const SIDES = ['primary', 'node'] as const

describe('recipes from an upstream', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  let ann: string

  beforeEach(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open()
    ann = `Bearer ${await fleet.token('ann')}`
    offer({ '1.2': { older: OLD }, '1.3': { stable: OLD, fresh: NEW }, '1.4': { newest: NEW } })
  })
  afterEach(async () => {
    assert.deepEqual(fleet.failures, [])
    await fleet.close()
    await upstream.close()
  })

  /** Revisions with their times, oldest first, by version. */
  function offer(versions: Record<string, Record<string, string>>): void {
    const answer = (path: string, value: object) =>
      upstream.answer(`/v2/conans/${path}`, bytes(Buffer.from(JSON.stringify(value))))
    answer('search?q=zlib%2F*', { results: Object.keys(versions).map((version) => `zlib/${version}`) })
    answer('search?q=z*', { results: ['zlib/1.2', 'zstd/1.5'] })
    for (const [version, times] of Object.entries(versions)) {
      const revisions = Object.entries(times).map(([revision, time]) => ({ revision, time }))
      answer(`zlib/${version}/_/_/revisions`, { revisions: revisions.reverse() })
      for (const revision of Object.keys(times)) {
        upstream.answer(
          `/v2/conans/zlib/${version}/_/_/revisions/${revision}/files/conanfile.py`,
          bytes(Buffer.from('#')),
        )
        answer(`zlib/${version}/_/_/revisions/${revision}/search`, { theirs: { settings: { os: 'Linux' } } })
      }
    }
  }

  const remote = (rules: Partial<RepositoryRules> = {}, more: Partial<RepositoryRecord> = {}) =>
    fleet.repository('remote', 'conan', {
      type: 'remote',
      upstream: upstream.url,
      rules: { ...NO_RULES, ...rules },
      ...more,
    })
  const get = async (path: string, side: 'primary' | 'node' = 'primary', key = 'remote') => {
    const reply = await fleet.client(side, ann)(`${ORIGIN}/repository/${key}${path}`)
    return { status: reply.status, text: await reply.text() }
  }
  const found = async (side: 'primary' | 'node' = 'primary', key = 'remote') =>
    (JSON.parse((await get('/v2/conans/search?q=zlib/*', side, key)).text) as { results: string[] }).results
  const latest = async (version: string, side: 'primary' | 'node' = 'primary', key = 'remote') =>
    JSON.parse((await get(`/v2/conans/zlib/${version}/_/_/latest`, side, key)).text) as Record<string, string>

  it('logs in where the password is not enough, and again when the token has expired', async () => {
    const [login, path] = ['/v2/users/authenticate', '/v2/conans/zlib/1.2/_/_/revisions']
    let [password, token] = ['Basic YTpi', 'first']
    const demanding =
      (wanted: () => string, body: () => string): Answer =>
      (request, response) =>
        request.headers.authorization === wanted() ? response.end(body()) : response.writeHead(401).end()
    upstream.answer(
      login,
      demanding(
        () => password,
        () => token,
      ),
    )
    upstream.answer(
      path,
      demanding(
        () => `Bearer ${token}`,
        () => JSON.stringify({ revisions: [{ revision: token, time: OLD }] }),
      ),
    )
    fleet.credentials.set((await remote({}, { metadataTtlSeconds: 0 })).scope, password)
    const later = async () => {
      fleet.nowMs += 60_000
      return [(await latest('1.2')).revision, upstream.count(login)]
    }
    assert.deepEqual(
      [await later(), await later()],
      [
        ['first', 1],
        ['first', 1],
      ],
    )
    token = 'second'
    assert.deepEqual(await later(), ['second', 2])
    password = 'Basic YTpj'
    upstream.answer('/v2/conans/zlib/1.4/_/_/revisions', status(401))
    assert.match((await get('/v2/conans/zlib/1.4/_/_/latest')).text, /refuses the credentials/)
    assert.equal(fleet.failures.splice(0).length, 1)
  })

  it('passes on the times of the upstream, to the last digit', async () => {
    await remote()
    for (const side of SIDES) {
      assert.deepEqual(await latest('1.2', side), { revision: 'older', time: OLD })
      assert.deepEqual(await found(side), ['zlib/1.2', 'zlib/1.3', 'zlib/1.4'])
    }
    assert.equal(upstream.count('/v2/conans/zlib/1.2/_/_/revisions'), 2)
  })

  it('a search across names is widened for the upstream, and its answer filtered', async () => {
    await remote()
    const results = ['fern/1.2', 'fern/1.10', 'moss/1.0@corp', 'moss/2.0']
    upstream.answer('/v2/conans/search?q=*%2F1.*', bytes(Buffer.from(JSON.stringify({ results }))))
    for (const side of SIDES) {
      const { text } = await get('/v2/conans/search?q=*/1.%3F', side)
      assert.deepEqual(JSON.parse(text), { results: ['fern/1.2', 'moss/1.0@corp'] })
    }
  })

  it('during a cooldown, a range finds older versions, and a version its older revision', async () => {
    await remote({ cooldownDays: 7, cooldownExceptions: [] })
    for (const side of SIDES) {
      assert.deepEqual(await found(side), ['zlib/1.2', 'zlib/1.3'])
      assert.equal((await latest('1.3', side)).revision, 'stable')
      for (const path of [
        '/v2/conans/zlib/1.4/_/_/latest',
        '/v2/conans/zlib/1.3/_/_/revisions/fresh/files/conanfile.py',
      ]) {
        const { status, text } = await get(path, side)
        assert.equal(status, 403, text)
        assert.match(text, /^zlib@1\.[34] was published at 2025-12-31T10:00Z and may be used from 2026-01-07T10:00Z/)
      }
    }
  })

  it('a rule for a name and a range of versions holds for searches, revisions and files', async () => {
    await remote({ blocked: [{ name: 'zlib', versions: '<1.3', reason: 'CVE-2022-37434' }] })
    for (const side of SIDES) {
      assert.deepEqual(await found(side), ['zlib/1.3', 'zlib/1.4'])
      for (const path of [
        '/v2/conans/zlib/1.2/_/_/latest',
        '/v2/conans/zlib/1.2/_/_/revisions/older/search',
        '/v2/conans/zlib/1.2/_/_/revisions/older/files/conanfile.py',
        '/zlib/1.2/_/_/revisions/older/files/conanfile.py',
      ]) {
        const { status, text } = await get(path, side)
        assert.equal(status, 403, path)
        assert.match(
          text,
          /^zlib@1\.2 is blocked in remote: CVE-2022-37434\. See \S+\/why\/zlib\/1\.2(?:\?version=older)? and \S+\/docs\/protection\/rules$/,
          path,
        )
      }
    }
  })

  it('no version of a name that an earlier upstream has comes from a later one, unless upstreams are merged', async (t) => {
    const own = await scriptedUpstream()
    t.after(() => own.close())
    await fleet.repository('private', 'conan', { type: 'remote', upstream: own.url })
    await remote()
    const together = { type: 'virtual' as const, members: ['private', 'remote'] }
    await fleet.repository('all', 'conan', together)
    await fleet.repository('merged', 'conan', { ...together, mergesUpstreams: true })
    const paths = ['latest', 'revisions', 'revisions/older/search', 'revisions/older/files/conanfile.py']
    const statuses = (side: 'primary' | 'node', key: string) =>
      Promise.all(paths.map(async (path) => (await get(`/v2/conans/zlib/1.2/_/_/${path}`, side, key)).status))
    for (const side of SIDES) assert.deepEqual(await statuses(side, 'all'), [200, 200, 200, 200])

    own.answer('/v2/conans/search?q=zlib%2F*', bytes(Buffer.from('{"results":["zlib/9.0"]}')))
    fleet.nowMs += 61_000
    for (const side of SIDES) {
      assert.deepEqual(await found(side, 'all'), ['zlib/9.0'])
      assert.deepEqual(await statuses(side, 'all'), [404, 404, 404, 404])
      assert.deepEqual(await statuses(side, 'merged'), [200, 200, 200, 200])
    }
  })

  it("a block by licence refuses an upstream's recipe with its binaries, and no other revision", async () => {
    const file = (revision: string, path: string) => `/v2/conans/zlib/1.3/_/_/revisions/${revision}/${path}`
    const paths = ['packages/id/revisions/one/files/conan_package.tgz', 'files/conanfile.py']
    for (const [revision, licence] of Object.entries({ stable: 'Zlib', fresh: 'GPL-3.0-only' }))
      for (const path of paths)
        upstream.answer(file(revision, path), bytes(Buffer.from(`class Zlib:\n    license = "${licence}"\n`)))
    await remote({ blocked: [{ licence: 'GPL*', reason: 'not for us' }] })
    for (const side of SIDES)
      for (const path of paths) {
        assert.match((await get(file('fresh', path), side)).text, /^zlib@1\.3 is blocked in remote: not for us/)
        assert.equal((await get(file('stable', path), side)).status, 200)
      }
  })

  describe('beside a local repository', () => {
    const recipe = conanRecipe('zlib/1.3/_/_')
    const binary = conanBinary(recipe, { os: 'Macos' })
    const publish = async (...parts: { path: string; files: typeof recipe.files }[]) => {
      for (const { path, files } of parts)
        for (const { name, bytes: body } of files) {
          const url = `${ORIGIN}/repository/own${path}/files/${name}`
          const reply = await fleet.client('primary', ann)(url, { method: 'PUT', body })
          assert.equal(reply.status, 201, await reply.text())
        }
    }
    const together = (rules: Partial<RepositoryRules> = {}) =>
      fleet.repository('all', 'conan', {
        type: 'virtual',
        members: ['remote', 'own'],
        rules: { ...NO_RULES, ...rules },
      })
    beforeEach(async () => {
      await remote()
      await fleet.repository('own', 'conan')
    })

    it('no version of a name that is published here comes from the upstream, which is not asked', async () => {
      await together()
      await publish(recipe)
      for (const side of SIDES) {
        assert.deepEqual(await found(side, 'all'), ['zlib/1.3'])
        assert.equal((await latest('1.3', side, 'all')).revision, recipe.revision)
        for (const path of ['/v2/conans/zlib/1.4/_/_/latest', '/zlib/1.2/_/_/revisions/older/files/conanfile.py'])
          assert.equal((await get(path, side, 'all')).status, 404)
      }
      assert.deepEqual(upstream.asked, [])
    })

    it('a block by licence refuses the binaries of a published recipe', async () => {
      const copyleft = conanRecipe('moss/1.0/_/_', '    license = "GPL-3.0-only"\n')
      const built = conanBinary(copyleft, { os: 'Linux' })
      await publish(copyleft, built, recipe, binary)
      await together({ blocked: [{ licence: 'GPL*', reason: 'not for us' }] })
      for (const side of SIDES) {
        const replies = [built, binary].map(({ path }) => get(`${path}/files/conan_package.tgz`, side, 'all'))
        assert.deepEqual(
          (await Promise.all(replies)).map(({ status }) => status),
          [403, 200],
        )
      }
    })

    it('a reference with a user does not hide the upstream’s name', async () => {
      await together()
      await publish(conanRecipe('zlib/1.3/corp/stable'))
      assert.deepEqual(await found('node', 'all'), ['zlib/1.2', 'zlib/1.3', 'zlib/1.3@corp/stable', 'zlib/1.4'])
      assert.equal((await latest('1.4', 'node', 'all')).revision, 'newest')
    })

    it('the upstream is not told a name that is published here with a user only', async () => {
      await together()
      await publish(conanRecipe('zebra/1.0/corp/stable'))
      for (const side of SIDES)
        for (const pattern of ['zebra', 'zebra/*', 'zebra*', 'zebra/*@corp/stable']) {
          const { text } = await get(`/v2/conans/search?q=${pattern}`, side, 'all')
          assert.deepEqual(JSON.parse(text), { results: ['zebra/1.0@corp/stable'] }, pattern)
        }
      assert.deepEqual(
        upstream.asked.map(({ path }) => path),
        ['/v2/conans/search?q=z*'],
      )
    })

    it('the upstream is not told a private name in capitals or between wildcards', async () => {
      await together()
      await publish(conanRecipe('zebu/1.0/_/_'), conanRecipe('zebra/1.0/corp/stable'))
      for (const [name, reference] of Object.entries({ zebu: 'zebu/1.0', zebra: 'zebra/1.0@corp/stable' }))
        for (const pattern of [name.toUpperCase(), `*${name}*`, `*${name.toUpperCase()}/1.*`]) {
          const { text } = await get(`/v2/conans/search?q=${pattern}`, 'primary', 'all')
          assert.deepEqual(JSON.parse(text), { results: [reference] }, pattern)
        }
      assert.doesNotMatch(upstream.asked.map(({ path }) => path).join(), /zeb/i)
    })

    it('a merged name has the revisions and binaries of both', async () => {
      await together({ mergedNames: ['zlib'] })
      await publish(recipe, binary)
      for (const side of SIDES) {
        assert.deepEqual(await found(side, 'all'), ['zlib/1.2', 'zlib/1.3', 'zlib/1.4'])
        const { revisions } = JSON.parse((await get('/v2/conans/zlib/1.3/_/_/revisions', side, 'all')).text) as {
          revisions: { revision: string }[]
        }
        assert.deepEqual(
          revisions.map(({ revision }) => revision),
          [recipe.revision, 'fresh', 'stable'],
        )
        const search = async (revision: string) =>
          Object.keys(JSON.parse((await get(`/v2/conans/zlib/1.3/_/_/revisions/${revision}/search`, side, 'all')).text))
        assert.deepEqual([await search('fresh'), await search(recipe.revision)], [['theirs'], [binary.id]])
      }
    })
  })
})
