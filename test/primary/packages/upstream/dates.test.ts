/** The date that a minimum age counts from, in every format: that of the upstream's server, for each file, and the same on every machine. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { RepositoryRecord } from '../../../../protocol/contract/records/repositories.js'
import type { SafeguardsRecord } from '../../../../protocol/contract/records/safeguards.js'
import { DAY_MS } from '../../../../protocol/registry/rules/minimum-age.js'
import { NO_SAFEGUARDS } from '../../../../protocol/registry/rules/safeguards.js'
import { condaOf, repodataOf } from '../../../support/conda-package.js'
import { debOf } from '../../../support/debian-package.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { rpmPackage } from '../../../support/rpm-package.js'
import { bytes, gated, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

/** The fleet's clock begins on 1 January 2026. */
const OLD = '2024-01-10T00:00:00.000Z'
const YOUNG = '2025-12-31T00:00:00.000Z'
const SIDES = ['node', 'primary'] as const
const FIRST_SEEN =
  /has no date from its upstream, was first seen here at 2026-01-01T00:00Z and may be used from 2026-01-08/

let upstream: ScriptedUpstream
let fleet: MemoryFleet

beforeEach(async () => {
  upstream = await scriptedUpstream()
  fleet = await MemoryFleet.open()
})
afterEach(async () => {
  await fleet.close()
  await upstream.close()
  assert.deepEqual(fleet.failures, [])
})

const httpDate = (iso: string) => new Date(iso).toUTCString()
const heads = () => upstream.asked.filter(({ method }) => method === 'HEAD').length

function serve(path: string, body: string | Buffer | object, modified?: string): void {
  const content = Buffer.isBuffer(body) ? body : Buffer.from(typeof body === 'string' ? body : JSON.stringify(body))
  upstream.answer(`/${path}`, bytes(content, modified === undefined ? {} : { 'last-modified': httpDate(modified) }))
}

async function guard(more: Partial<SafeguardsRecord> = {}): Promise<void> {
  const record = { ...NO_SAFEGUARDS, minimumAgeDays: 7, ...more }
  await fleet.configure([{ kind: 'access', subject: 'safeguards', id: 'registry', record }])
}

function remote(format: string): Promise<RepositoryRecord> {
  return fleet.repository('remote', format, { type: 'remote', upstream: upstream.url })
}

/** The node and the primary must agree. */
async function get(path: string, headers: Record<string, string> = {}, key = 'remote') {
  const answers = []
  for (const side of SIDES) {
    const reply = await fleet.client(side)(`${ORIGIN}/repository/${key}/${path}`, { headers })
    const text = (await reply.text()).replace(/"request_id":"[^"]*"/, '')
    answers.push({ status: reply.status, text, modified: reply.headers.get('last-modified') })
  }
  const [first, second] = answers
  assert.ok(first)
  assert.deepEqual(second, first)
  return first
}

async function assertServed(path: string, date?: string): Promise<void> {
  const { status, text, modified } = await get(path)
  assert.equal(status, 200, text)
  if (date !== undefined) assert.equal(modified, httpDate(date))
}

async function assertRefused(path: string, reason = /was published at 2025-12-31T00:00Z/): Promise<void> {
  const { status, text } = await get(path)
  assert.equal(status, 403, path)
  assert.match(text, reason)
}

function mavenList(versions: string[], modified?: string): void {
  const list = versions.map((version) => `<version>${version}</version>`).join('')
  serve(
    'org/rope/maven-metadata.xml',
    `<metadata><versioning><versions>${list}</versions></versioning></metadata>`,
    modified,
  )
}

async function mavenVersions(): Promise<string[]> {
  const { text } = await get('org/rope/maven-metadata.xml')
  return [...text.matchAll(/<version>([^<]*)</g)].map(([, version]) => version ?? '')
}

const pomOf = (version: string) => `org/rope/${version}/rope-${version}.pom`

describe('files that no index dates', () => {
  const FILES: Record<string, (version: string) => [path: string, body: string | Buffer]> = {
    maven: (version) => [`org/rope/${version}/rope-${version}.jar`, version],
    go: (version) => [`example.com/rope/@v/v${version}.zip`, `PK${version}`],
    generic: (version) => [`rope-${version}.tgz`, version],
    debian: (version) => [`pool/r/rope_${version}_amd64.deb`, debOf({ package: 'rope', version })],
    rpm: (version) => [`rope-${version}-1.noarch.rpm`, rpmPackage({ name: 'rope', version })],
    rubygems: (version) => [`rope/rope-${version}.gem`, version],
  }
  for (const [format, fileOf] of Object.entries(FILES)) {
    const offer = (version: string, modified?: string): string => {
      const [path, body] = fileOf(version)
      serve(format === 'rubygems' ? path.replace('rope/', 'gems/') : path, body, modified)
      return path
    }

    it(`${format}: Last-Modified decides on a cold cache, and is passed on`, async () => {
      await remote(format)
      await guard()
      const [old, young] = [offer('1.0.0', OLD), offer('1.1.0', YOUNG)]
      await assertServed(old, OLD)
      await assertRefused(young)
      fleet.nowMs += 7 * DAY_MS
      await assertServed(young, YOUNG)
      await guard({ minimumAgeDays: 0, frozenAt: '2025-01-01T00:00:00.000Z' })
      await assertRefused(young)
      await assertServed(old)
      assert.equal(heads(), 0)
    })

    it(`${format}: a file without a date waits from its first sighting unless that is allowed, and a freeze still applies`, async () => {
      await remote(format)
      await guard()
      const path = offer('1.0.0')
      await assertRefused(path, FIRST_SEEN)
      await guard({ undated: 'allow' })
      await assertServed(path)
      await guard({ undated: 'allow', frozenAt: OLD })
      await assertRefused(path, /first seen here .* accepts nothing newer/)
    })
  }

  it('the beginning of 1970 is no date, and one in the future counts as now', async () => {
    await remote('generic')
    await guard()
    serve('zero', 'a', '1970-01-01T00:00:01Z')
    serve('future', 'b', '2040-01-01T00:00:00Z')
    await assertRefused('zero', FIRST_SEEN)
    await assertRefused('future', /was published at 2026-01-01T00:00Z/)
  })

  it('a large file is sent with its date while it is still arriving', async () => {
    await remote('generic')
    await guard()
    const body = Buffer.alloc(300_000)
    const { answer, open } = gated(body, 200_000)
    upstream.answer('/large', (request, response, nth) =>
      answer(request, response.setHeader('last-modified', httpDate(OLD)), nth),
    )
    const found = await fleet.node
      .repository(fleet.ledger.state.repository('remote') ?? assert.fail(), fleet.gate.anonymous)
      .fileOrArrival('large')
    open()
    assert.ok(found && 'done' in found)
    assert.equal(found.upstreamAt, OLD)
    await found.done
  })

  it('a file that an earlier version recorded without a date gets it when a rule depends on it', async () => {
    const { scope } = await remote('maven')
    serve(pomOf('1'), 'pom', OLD)
    await assertServed(pomOf('1'))
    const { path, digest, size, root, hashes } = (await fleet.ledger.state.file(scope, pomOf('1'))) ?? assert.fail()
    const file = { path, digest, size, root, hashes }
    await fleet.ledger.commit({ scope, by: 'test', steps: [{ kind: 'hold', package: 'org:rope', version: '1', file }] })
    await guard()
    await assertServed(pomOf('1'), OLD)
    assert.equal(heads(), 1)
  })

  it('the files of an undated version wait together, not one after the other', async () => {
    await remote('go')
    await guard()
    for (const kind of ['info', 'mod', 'zip'])
      serve(`example.com/rope/@v/v1.0.0.${kind}`, kind === 'zip' ? 'PK' : '{"Version":"v1.0.0"}')
    await assertRefused('example.com/rope/@v/v1.0.0.info', FIRST_SEEN)
    const info = await fleet.ledger.state.file('scope-of-remote', 'example.com/rope/@v/v1.0.0.info')
    fleet.nowMs = Date.parse(info?.publishedAt ?? '') + 7 * DAY_MS
    for (const kind of ['mod', 'zip']) await assertServed(`example.com/rope/@v/v1.0.0.${kind}`)
  })
})

describe('the versions of a Maven artifact', () => {
  beforeEach(async () => {
    await remote('maven')
    serve(pomOf('1'), 'one', OLD)
    serve(pomOf('2'), 'two', YOUNG)
    mavenList(['1', '2'], YOUNG)
  })

  for (const isListFirst of [true, false])
    it(`a new release does not date its siblings, with the list read ${isListFirst ? 'first' : 'last'}`, async () => {
      await guard()
      if (isListFirst) assert.deepEqual(await mavenVersions(), ['1'])
      await assertServed(pomOf('1'), OLD)
      await assertServed(`${pomOf('1')}.sha1`, OLD)
      await assertRefused(pomOf('2'))
      assert.deepEqual(await mavenVersions(), ['1'])
      fleet.nowMs += 7 * DAY_MS
      assert.deepEqual(await mavenVersions(), ['1', '2'])
      assert.equal(heads(), 2)
    })

  it('the dates of Maven versions are looked up once, and only if a rule depends on them', async () => {
    assert.deepEqual(await mavenVersions(), ['1', '2'])
    assert.equal(heads(), 0)
    await guard()
    assert.deepEqual(await mavenVersions(), ['1'])
    serve(pomOf('3'), 'three', OLD)
    mavenList(['1', '2', '3'], YOUNG)
    fleet.nowMs += 120_000
    assert.deepEqual(await mavenVersions(), ['1', '3'])
    assert.equal(heads(), 3)
  })

  it('no dates are looked up for a Maven version list that has not changed for long', async () => {
    mavenList(['1'], OLD)
    await guard()
    assert.deepEqual(await mavenVersions(), ['1'])
    assert.equal(heads(), 0)
  })

  it('only the newest versions of a long list are looked up, and the others are judged when they are requested', async () => {
    const all = Array.from({ length: 300 }, (_, at) => String(at + 1))
    for (const version of all) serve(pomOf(version), version, ['5', '300'].includes(version) ? YOUNG : OLD)
    mavenList(all, YOUNG)
    await guard()
    assert.deepEqual(await mavenVersions(), all.slice(0, -1))
    assert.equal(heads(), 32)
    await assertServed(pomOf('4'))
    await assertRefused(pomOf('5'))
  })

  it('a failed lookup of dates leaves the versions withheld, and is tried again', async () => {
    upstream.answer(`/${pomOf('1')}`, status(500))
    await guard()
    assert.equal((await get('org/rope/maven-metadata.xml')).status, 403)
    serve(pomOf('1'), 'one', OLD)
    fleet.nowMs += 120_000
    assert.deepEqual(await mavenVersions(), ['1'])
  })

  it('a classifier that joins an old version waits by itself', async () => {
    serve('org/rope/1/rope-1-linux.jar', 'late', YOUNG)
    await guard()
    await mavenVersions()
    await assertRefused('org/rope/1/rope-1-linux.jar', /rope-1-linux\.jar of org:rope@1 was published at 2025-12-31/)
    await assertServed(pomOf('1'))
  })

  it('a node that is cut off judges by the recorded dates', async () => {
    await guard()
    await mavenVersions()
    await assertServed(pomOf('1'))
    fleet.cutOff = true
    assert.deepEqual(await mavenVersions(), ['1'])
    await assertServed(pomOf('1'), OLD)
  })
})

describe('the versions of a Go module', () => {
  const AT = 'example.com/rope/@v'
  function release(version: string, committed: string, modified?: string): void {
    const info = { Version: version, Time: committed }
    serve(`${AT}/${version}.info`, info, modified)
    serve('example.com/rope/@latest', info, modified)
    for (const kind of ['mod', 'zip']) serve(`${AT}/${version}.${kind}`, kind === 'zip' ? 'PK' : kind, modified)
  }
  beforeEach(async () => {
    await remote('go')
    serve(`${AT}/list`, `v1.0.0 ${OLD}\nv1.1.0 ${OLD}\n`)
  })

  it('a commit that was set back does not end the wait, and @latest falls back', async () => {
    release('v1.0.0', OLD, OLD)
    release('v1.1.0', OLD, YOUNG)
    await guard()
    assert.equal(JSON.parse((await get('example.com/rope/@latest')).text).Version, 'v1.0.0')
    assert.equal((await get(`${AT}/list`)).text, 'v1.0.0\n')
    for (const kind of ['info', 'mod', 'zip']) {
      await assertServed(`${AT}/v1.0.0.${kind}`, OLD)
      await assertRefused(`${AT}/v1.1.0.${kind}`)
    }
    const pseudo = 'v0.0.0-20200101000000-0123456789ab'
    release(pseudo, '2020-01-01T00:00:00Z')
    await assertRefused(`${AT}/${pseudo}.zip`, FIRST_SEEN)
  })

  it('where undated versions are allowed, a recent commit still waits', async () => {
    release('v1.0.0', OLD)
    release('v1.1.0', YOUNG)
    await guard({ undated: 'allow' })
    await assertRefused(`${AT}/v1.1.0.zip`)
    await assertServed(`${AT}/v1.0.0.zip`)
    assert.equal(JSON.parse((await get('example.com/rope/@latest')).text).Version, 'v1.0.0')
    await guard()
    await assertRefused(`${AT}/v1.0.0.zip`, FIRST_SEEN)
    await assertRefused(`${AT}/list`, FIRST_SEEN)
  })

  it('a Go module keeps its first sighting when the time of its commit is looked up later', async () => {
    release('v1.0.0', OLD)
    await assertServed(`${AT}/v1.0.0.zip`)
    fleet.nowMs += 6 * DAY_MS
    fleet.now = () => new Date(fleet.nowMs).toISOString()
    const { scope } = fleet.ledger.state.repository('remote') ?? assert.fail()
    await guard()
    await assertRefused(`${AT}/v1.0.0.zip`, FIRST_SEEN)
    const file = await fleet.ledger.state.file(scope, `${AT}/v1.0.0.zip`)
    assert.deepEqual([file?.declaredAt, file?.publishedAt.slice(0, 10)], [OLD, '2026-01-01'])
  })

  it('Go’s checksum database has no age', async () => {
    await guard({ frozenAt: OLD })
    for (const path of ['sumdb/sum.example/latest', 'sumdb/sum.example/tile/8/0/001']) {
      serve(path, 'tile')
      await assertServed(path)
    }
  })
})

describe('the files of a Python release', () => {
  const [FIRST, LATE] = ['rope-1.0-py3-none-any.whl', 'rope-1.0-1-py3-none-any.whl']
  const JSON_FORM = { accept: 'application/vnd.pypi.simple.v1+json' }
  async function listed(key = 'remote'): Promise<Record<string, string>> {
    const { files } = JSON.parse((await get('simple/rope/', JSON_FORM, key)).text)
    return Object.fromEntries(files.map((file: Record<string, string>) => [file.filename, file['upload-time']]))
  }
  const PAGES = {
    'upload-time': {
      name: 'rope',
      files: Object.entries({ [FIRST]: OLD, [LATE]: YOUNG }).map(([filename, time]) => ({
        filename,
        url: `/${filename}`,
        hashes: {},
        'upload-time': time,
      })),
    },
    'data-upload-time': `<a href="/${FIRST}" data-upload-time="${OLD}">a</a><a href="/${LATE}" data-upload-time="${YOUNG}">b</a>`,
    'Last-Modified': `<a href="/${FIRST}">${FIRST}</a><a href="/${LATE}">${LATE}</a>`,
  }
  for (const [source, page] of Object.entries(PAGES))
    it(`a wheel that joins an old release is withheld by its own ${source} until it comes of age`, async () => {
      await remote('pypi')
      await fleet.repository('all', 'pypi', { type: 'virtual', members: ['remote'] })
      serve('simple/rope/', page)
      // The date in an index wins over that of the file.
      serve(FIRST, 'first', source === 'Last-Modified' ? OLD : YOUNG)
      serve(LATE, 'late', source === 'Last-Modified' ? YOUNG : OLD)
      for (const rule of [{ minimumAgeDays: 0, frozenAt: '2025-01-01T00:00:00.000Z' }, {}]) {
        await guard(rule)
        for (const key of ['remote', 'all']) assert.deepEqual(await listed(key), { [FIRST]: OLD })
        assert.doesNotMatch((await get('pypi/rope/1.0/json')).text, /1\.0-1-py3/)
        await assertServed(`rope/1.0/${FIRST}`, OLD)
        await assertRefused(`rope/1.0/${LATE}`, /1-py3-none-any\.whl of rope@1\.0 was published at 2025-12-31/)
      }
      fleet.nowMs += 7 * DAY_MS
      for (const key of ['remote', 'all']) assert.deepEqual(await listed(key), { [FIRST]: OLD, [LATE]: YOUNG })
      await assertServed(`rope/1.0/${LATE}`, YOUNG)
    })
})

it('a Python or Helm version that is asked for by name gets its own reason', async () => {
  const blocked = [{ name: 'rope', versions: '1.0.0', reason: 'it frays' }]
  const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
  for (const format of ['pypi', 'helm'])
    await fleet.repository(format, format, { type: 'remote', upstream: upstream.url, rules: { ...rules } })
  const versions = ['1.0.0', '1.1.0']
  serve('simple/rope/', versions.map((version) => `<a href="/rope-${version}.tar.gz">a</a>`).join(''))
  const entries = versions.map((version) => `  - name: rope\n    version: ${version}\n    urls: [${version}.tgz]\n`)
  serve('index.yaml', `apiVersion: v1\nentries:\n  rope:\n${entries.join('')}`)
  assert.match((await get('pypi/rope/1.0.0/json', {}, 'pypi')).text, /it frays/)
  assert.match((await get('api/charts/rope/1.0.0', {}, 'helm')).text, /it frays/)
})

it('a Conan binary that joins an old revision is left out and refused', async () => {
  await remote('conan')
  const recipe = 'v2/conans/rope/1.0/_/_/revisions'
  const binary = `${recipe}/r1/packages/linux/revisions`
  serve(recipe, { revisions: [{ revision: 'r1', time: OLD }] })
  serve(binary, {
    revisions: [
      { revision: 'late', time: YOUNG },
      { revision: 'early', time: OLD },
    ],
  })
  for (const revision of ['early', 'late']) serve(`${binary}/${revision}/files/conan_package.tgz`, revision)
  await guard()
  await assertRefused(`${binary}/late/files/conan_package.tgz`)
  await assertServed(`${binary}/early/files/conan_package.tgz`, OLD)
  assert.equal(JSON.parse((await get(`${recipe}/r1/packages/linux/latest`)).text).revision, 'early')
})

it('a gem for another platform has its own date, which Bundler gets too', async () => {
  await remote('rubygems')
  const lines = [`1.0 |created_at:${OLD}`, `1.0-java |created_at:${YOUNG}`]
  serve('info/rope', `---\n${lines.join('\n')}\n`)
  for (const file of ['rope-1.0.gem', 'rope-1.0-java.gem']) serve(`gems/${file}`, file)
  await guard()
  assert.equal((await get('info/rope')).text, `---\n${lines[0]}\n`)
  await assertServed('gems/rope-1.0.gem', OLD)
  await assertRefused('gems/rope-1.0-java.gem')
})

it('the date that a Helm index declares does not end the wait of a chart that its server got later', async () => {
  await remote('helm')
  const entry = (version: string) =>
    `  - name: rope\n    version: ${version}\n    created: "${OLD}"\n    urls: [rope-${version}.tgz]\n`
  serve('index.yaml', `apiVersion: v1\nentries:\n  rope:\n${['1.0.0', '1.1.0', '1.2.0'].map(entry).join('')}`)
  serve('rope-1.0.0.tgz', 'old', OLD)
  serve('rope-1.1.0.tgz', 'set back', YOUNG)
  serve('rope-1.2.0.tgz', 'from a server that writes its index itself')
  await guard()
  await assertServed('rope/rope-1.0.0.tgz', OLD)
  await assertRefused('rope/rope-1.1.0.tgz')
  await assertServed('rope/rope-1.2.0.tgz')
})

describe('the versions of an npm package', () => {
  function offer(time: Record<string, string> | undefined): void {
    const entry = (version: string) => ({ name: 'rope', version, dist: { tarball: `${upstream.url}${version}.tgz` } })
    const versions = { '1.0.0': entry('1.0.0'), '1.1.0': entry('1.1.0') }
    serve('rope', { name: 'rope', 'dist-tags': { latest: '1.1.0' }, versions, time })
    serve('1.0.0.tgz', 'old', OLD)
    serve('1.1.0.tgz', 'young', YOUNG)
  }

  it('npm versions are dated by their tarballs if the registry has no times', async () => {
    await remote('npm')
    offer(undefined)
    await guard()
    const { versions, time } = JSON.parse((await get('rope')).text)
    assert.deepEqual([Object.keys(versions), time['1.0.0']], [['1.0.0'], OLD])
  })

  // The last version is young and tagged. A version that ends in `!` is deprecated.
  for (const [title, listed, expected] of [
    ['skips a deprecated version', '1.0.0 1.1.0 1.2.0! 1.3.0', '1.1.0'],
    ['takes a deprecated release if there is no other one', '1.0.0! 1.1.0! 1.2.0-rc.1 1.2.0', '1.1.0'],
    ['skips prereleases and higher versions', '1.0.0 1.1.0-rc.1 9.0.0 1.1.0', '1.0.0'],
    ['stays with the prereleases of its major version', '0.0.1 7.0.0-rc.1 7.0.0-rc.2', '7.0.0-rc.1'],
    ['skips the prereleases of another major version', '5.0.0 6.0.0-rc.1 7.0.0-rc.1', '5.0.0'],
  ] as const)
    it(`while the latest npm version is too young, the tag ${title}`, async () => {
      const entries = listed.split(' ').map((word) => {
        const version = word.replace('!', '')
        const dist = { tarball: `${upstream.url}${version}.tgz` }
        return { name: 'rope', version, dist, ...(word === version ? {} : { deprecated: 'It frays' }) }
      })
      const latest = entries.at(-1)?.version
      const versions = Object.fromEntries(entries.map((entry) => [entry.version, entry]))
      const time = Object.fromEntries(entries.map(({ version }) => [version, version === latest ? YOUNG : OLD]))
      serve('rope', { name: 'rope', 'dist-tags': { latest }, versions, time })
      await remote('npm')
      await guard()
      assert.deepEqual(JSON.parse((await get('rope')).text)['dist-tags'], { latest: expected })
      assert.equal(JSON.parse((await get('rope/latest')).text).version, expected)
    })

  it('when all npm versions are withheld, each rule is named, and a request for one version gets its own reason', async () => {
    const record = await remote('npm')
    offer({ '1.0.0': OLD, '1.1.0': YOUNG })
    const blocked = [{ name: 'rope', versions: '1.0.0', reason: 'it frays' }]
    const rules = { cooldownDays: 7, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
    await fleet.configure([{ kind: 'repository', key: 'remote', record: { ...record, rules } }])
    await assertRefused('rope', /rope@1\.1\.0 was published at .*\. rope@1\.0\.0 is blocked in remote: it frays/)
    await assertRefused('rope/1.0.0', /^(?!.*published).*it frays/)
    await assertRefused('rope/1.1.0', /^(?!.*frays).*published/)
  })
})

it('a placeholder for the date in an index does not make a version old', async () => {
  await remote('npm')
  await guard()
  const path = 'rope/-/rope-1.0.0.tgz'
  const versions = { '1.0.0': { name: 'rope', version: '1.0.0', dist: { tarball: upstream.url + path } } }
  serve('rope', { name: 'rope', versions, time: { '1.0.0': '0001-01-01T00:00:00Z' } })
  serve(path, 'rope')
  await assertRefused(path, FIRST_SEEN)
})

it('a Conan revision with a placeholder for its time waits, and does not become the latest', async () => {
  await remote('conan')
  const recipe = 'v2/conans/rope/1.0/_/_/revisions'
  const revisions = [
    { revision: 'r2', time: OLD },
    { revision: 'r1', time: '1970-01-01T00:00:00Z' },
  ]
  serve(recipe, { revisions })
  serve(`${recipe}/r1/files/conanfile.py`, 'recipe')
  assert.deepEqual(JSON.parse((await get(recipe)).text), { revisions })
  await guard()
  await assertRefused(`${recipe}/r1/files/conanfile.py`, FIRST_SEEN)
})

it('a conda build with a placeholder for its timestamp waits', async () => {
  await remote('conda')
  await guard()
  const build = condaOf({ name: 'rope', index: { timestamp: Date.UTC(1980, 0) } })
  serve('noarch/repodata.json', repodataOf([build]))
  serve('noarch/rope-1.0.0-0.conda', build.bytes)
  await assertRefused('noarch/rope-1.0.0-0.conda', FIRST_SEEN)
})
