/** A build that nobody has made is guessed from what its packages declare: what such a guess does, and what it never does. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { condaOf, repodataOf, shardPaths } from './support/conda-package.js'
import { type TestFleet, testFleet, until } from './support/fleet.js'
import { publishDocument } from './support/npm-package.js'
import { wheel } from './support/python-package.js'
import {
  type Answer,
  bytes,
  type ScriptedUpstream,
  scriptedUpstream,
  sequence,
  status,
  tagged,
} from './support/upstream.js'

const DATE = '2020-01-01T00:00:00.000Z'
const PIP = `pip/24.0 ${JSON.stringify({ python: '3.11.2', cpu: 'x86_64', system: { name: 'Linux' }, distro: { libc: { lib: 'glibc' } } })}`

describe('guesses from declared dependencies', () => {
  let upstream: ScriptedUpstream
  let fleet: TestFleet
  let libraryShard = ''
  const node = () => fleet.nodeUrls[0] ?? ''

  async function get(key: string, path: string, headers: Record<string, string> = {}, base = node()) {
    const reply = await fetch(`${base}/repository/${key}/${path}`, { headers })
    return { status: reply.status, text: await reply.text() }
  }

  /** Sends a request, waits for the guesses, and returns all that the upstream was ever asked below the folder. */
  async function begin(key: string, path: string, { headers = {}, base = node(), folder = key } = {}) {
    await fleet.settled()
    assert.equal((await get(key, path, headers, base)).status, 200)
    await fleet.settled()
    const paths = upstream.asked.map((one) => one.path).filter((one) => one.startsWith(`/${folder}/`))
    return paths.map((one) => one.slice(folder.length + 2)).sort()
  }

  async function mirror(key: string, format: string, more: object = {}): Promise<void> {
    const remote = { format, repo_type: 'remote', upstream_url: `${upstream.url}${key}/`, is_public: true }
    await fleet.api('POST', '/api/v1/repositories', { key, ...remote, ...more })
  }

  const logLength = async () =>
    ((await (await fetch(`${fleet.primaryUrl}/health`)).json()) as { number: number }).number
  const metric = async (name: string) =>
    Number(new RegExp(`^${name}.* (\\d+)$`, 'm').exec(await (await fetch(`${node()}/metrics`)).text())?.[1] ?? -1)

  function offer(key: string, name: string, versions: Record<string, object>): void {
    const entry = (version: string) => ({
      ...{ name, version, ...versions[version] },
      dist: { tarball: `${upstream.url}${key}/${name}/-/${name}-${version}.tgz` },
    })
    const document = {
      name,
      'dist-tags': { latest: Object.keys(versions).at(-1) },
      versions: Object.fromEntries(Object.keys(versions).map((version) => [version, entry(version)])),
      time: Object.fromEntries(Object.keys(versions).map((version) => [version, DATE])),
    }
    upstream.answer(`/${key}/${name}`, tagged(Buffer.from(JSON.stringify(document))))
  }

  /** app needs left and right, and the first version of left needs leaf. */
  async function npmMirror(key: string, more: object = {}): Promise<void> {
    const dependencies = { left: '^1.0.0', right: '*', elsewhere: `${upstream.url}${key}/elsewhere.tgz` }
    offer(key, 'app', { '1.0.0': { dependencies, devDependencies: { linter: '*' } } })
    offer(key, 'left', { '1.0.0': { dependencies: { leaf: '1' } }, '2.0.0': { dependencies: { other: '1' } } })
    for (const name of ['right', 'leaf', 'other']) offer(key, name, { '1.0.0': {} })
    await mirror(key, 'npm', more)
  }

  const pomPath = (name: string) => `org/example/${name}/1/${name}-1.pom`
  const named = (name: string) => `<groupId>org.example</groupId><artifactId>${name}</artifactId>`

  /** The POM of app needs library without unwanted. Library has a parent. Returns the POM of library. */
  async function mavenMirror(key: string, more: object = {}): Promise<string> {
    const needs = (name: string, rest = '') => `<dependency>${named(name)}<version>1</version>${rest}</dependency>`
    const excluded = `<exclusions><exclusion>${named('unwanted')}</exclusion></exclusions>`
    const bodies = {
      app: `<packaging>war</packaging><dependencies>${needs('library', excluded)}${needs('tests', '<scope>test</scope>')}</dependencies>`,
      library: `<parent>${named('parent')}<version>1</version></parent><dependencies>${needs('unwanted')}</dependencies>`,
      parent: '<packaging>pom</packaging>',
    }
    const poms = Object.entries(bodies).map(([name, body]) => {
      const pom = `<project><name>${key}</name>${named(name)}<version>1</version>${body}</project>`
      upstream.answer(
        `/${key}/${pomPath(name)}`,
        bytes(Buffer.from(pom), { 'last-modified': new Date(DATE).toUTCString() }),
      )
      upstream.answer(`/${key}/${pomPath(name)}.sha1`, bytes(Buffer.from(createHash('sha1').update(pom).digest('hex'))))
      return pom
    })
    await mirror(key, 'maven', more)
    return poms[1] ?? ''
  }

  before(async () => {
    upstream = await scriptedUpstream()
    const primary = { upstreamAllow: ['127.0.0.1'], lookAhead: true }
    fleet = await testFleet({ nodes: 1, primary, node: { lookAhead: true } })
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('the lists of the dependencies that npm installs are guessed, by their ranges and never by an address', async () => {
    await npmMirror('walked')
    assert.deepEqual(await begin('walked', 'app'), ['app', 'leaf', 'left', 'right'])
  })

  it('the primary follows dependencies for its own clients, who then need the upstream no more', async () => {
    await npmMirror('direct')
    const base = fleet.primaryUrl
    assert.deepEqual(await begin('direct', 'app', { base }), ['app', 'leaf', 'left', 'right'])
    assert.match((await get('direct', 'leaf', {}, base)).text, /leaf-1\.0\.0\.tgz/)
    assert.equal(upstream.count('/direct/leaf'), 1)
  })

  it('a guessed list is recorded only when a client asks for it', async () => {
    await npmMirror('lists')
    const length = await logLength()
    await begin('lists', 'app')
    assert.equal(await logLength(), length + 1)
    assert.match((await get('lists', 'leaf')).text, /leaf-1\.0\.0\.tgz/)
    await fleet.settled()
    assert.equal(await logLength(), length + 2)
    assert.equal(upstream.count('/lists/leaf'), 1)
  })

  it('a guess that finds nothing records no absence, and one that fails no trouble', async () => {
    await npmMirror('absent')
    offer('absent', 'app', { '1.0.0': { dependencies: { missing: '*', failing: '*' } } })
    upstream.answer('/absent/failing', status(500))
    assert.deepEqual(await begin('absent', 'app'), ['app', 'failing', 'missing'])
    assert.doesNotMatch(await (await fetch(`${fleet.primaryUrl}/metrics`)).text(), /draft.*"5\d\d"/)
    assert.doesNotMatch(JSON.stringify(await fleet.api('GET', '/api/v1/upstreams')), /answered 500/)
    for (const name of ['missing', 'failing']) {
      offer('absent', name, { '1.0.0': {} })
      assert.equal((await get('absent', name)).status, 200)
    }
  })

  it('a declared name that is reserved, or published in a local member, never reaches the upstream', async () => {
    await npmMirror('member', { reserved_names: ['right'] })
    await fleet.api('POST', '/api/v1/repositories', { key: 'ours', format: 'npm', is_public: true })
    const virtual = { format: 'npm', repo_type: 'virtual', is_public: true, members: ['ours', 'member'] }
    await fleet.api('POST', '/api/v1/repositories', { key: 'all', ...virtual })
    const published = await fetch(`${fleet.primaryUrl}/repository/ours/left`, {
      method: 'PUT',
      headers: { authorization: fleet.admin, 'content-type': 'application/json' },
      body: JSON.stringify(publishDocument({ name: 'left', version: '1.0.0', dependencies: { other: '1' } })),
    })
    assert.ok(published.ok)
    assert.deepEqual(await begin('all', 'app', { folder: 'member' }), ['app', 'other'])
  })

  it('a remote member that a guess has passed is not asked again when the client comes', async () => {
    await mirror('vendor', 'npm')
    await npmMirror('public')
    const virtual = { format: 'npm', repo_type: 'virtual', is_public: true, members: ['vendor', 'public'] }
    await fleet.api('POST', '/api/v1/repositories', { key: 'both', ...virtual })
    const asked = await begin('both', 'app', { folder: 'vendor' })
    assert.ok(asked.includes('leaf'))
    assert.deepEqual(await begin('both', 'leaf', { folder: 'vendor' }), asked)
  })

  it('only declared names that the caller may read are guessed', async () => {
    await npmMirror('private', { is_public: false })
    const password = 'a password of a reader, 2026'
    await fleet.api('POST', '/api/v1/users', { username: 'reader', password })
    for (const path of ['app/', 'right/'])
      await fleet.api('POST', '/api/v1/grants', { user: 'reader', repository: 'private', path, role: 'reader' })
    const headers = { authorization: `Basic ${Buffer.from(`reader:${password}`).toString('base64')}` }
    assert.deepEqual(await begin('private', 'app', { headers }), ['app', 'right'])
  })

  it('a guessed POM enters neither the log nor the cache until a client asks for it', async () => {
    const pom = await mavenMirror('files')
    const length = await logLength()
    const withSums = ['app', 'library', 'parent'].flatMap((name) => [pomPath(name), `${pomPath(name)}.sha1`])
    assert.deepEqual(await begin('files', pomPath('app')), withSums)
    assert.equal(await logLength(), length + 1)
    const used = await metric('cairn_cache_used_bytes')
    assert.deepEqual(await get('files', pomPath('library')), { status: 200, text: pom })
    await fleet.settled()
    assert.equal(await logLength(), length + 2)
    assert.ok((await metric('cairn_cache_used_bytes')) > used)
    assert.deepEqual(
      [pomPath('library'), `${pomPath('library')}.sha1`].map((path) => upstream.count(`/files/${path}`)),
      [1, 1],
    )
    const recorded = await fetch(`${fleet.primaryUrl}/repository/files/${pomPath('library')}`)
    assert.deepEqual(
      [await recorded.text(), recorded.headers.get('last-modified')],
      [pom, new Date(DATE).toUTCString()],
    )
  })

  it('a guessed file that contradicts its checksum is not served', async () => {
    await mavenMirror('wrong')
    upstream.answer(`/wrong/${pomPath('library')}.sha1`, bytes(Buffer.from('0'.repeat(40))))
    assert.ok((await begin('wrong', pomPath('app'))).includes(pomPath('library')))
    assert.equal((await get('wrong', pomPath('library'))).status, 502)
  })

  for (const [guard, key, settings] of [
    ['block', 'blocked', { blocked: [{ name: 'org.example:library', reason: 'malware' }] }],
    ['quarantine', 'reviewed', { quarantine_new_versions: true }],
  ] as const)
    it(`a ${guard} that comes after the guess of a file meets the client's request`, async () => {
      await mavenMirror(key)
      assert.ok((await begin(key, pomPath('app'))).includes(pomPath('library')))
      await fleet.api('PATCH', `/api/v1/repositories/${key}`, settings)
      await fleet.settled()
      assert.equal((await get(key, pomPath('library'))).status, 403)
    })

  it('a repository with a quota refuses a declared file as it refuses any other', async () => {
    await mavenMirror('quota', { quota_bytes: 700 })
    assert.ok(!(await begin('quota', pomPath('app'))).includes(pomPath('library')))
    assert.equal((await get('quota', pomPath('library'))).status, 507)
  })

  it('a client does not wait for a guess that the upstream never answers', { timeout: 15_000 }, async () => {
    await npmMirror('hanging')
    const document = {
      name: 'right',
      versions: { '1.0.0': { name: 'right', version: '1.0.0', dist: { tarball: 'a' } } },
    }
    let release = () => {}
    const hold: Answer = (_, response) => {
      release = () => response.destroy()
    }
    upstream.answer('/hanging/right', sequence(hold, tagged(Buffer.from(JSON.stringify(document)))))
    await fleet.settled()
    await get('hanging', 'app')
    await until(async () => upstream.count('/hanging/right') === 1)
    assert.equal((await get('hanging', 'right')).status, 200)
    release()
  })

  it('a guess that is throttled stops further guesses, but no request of a client', async () => {
    const limited = await scriptedUpstream()
    try {
      const list = (name: string, dependencies = {}) => {
        const versions = { '1.0.0': { name, version: '1.0.0', dependencies, dist: { tarball: `${limited.url}a.tgz` } } }
        limited.answer(`/${name}`, tagged(Buffer.from(JSON.stringify({ name, versions }))))
      }
      list('app', { left: '*' })
      list('second', { right: '*' })
      limited.answer('/left', status(429, { 'retry-after': '60' }))
      await mirror('limited', 'npm', { upstream_url: limited.url })
      for (const name of ['app', 'second']) await begin('limited', name)
      assert.deepEqual(
        limited.asked.map(({ path }) => path).filter((path) => path !== '/'),
        ['/app', '/left', '/second'],
      )
    } finally {
      await limited.close()
    }
  })

  it('a client that is throttled because of running guesses ends them, and gets its answer', async (t) => {
    const limited = await scriptedUpstream()
    t.after(() => limited.close())
    const list = (name: string, dependencies = {}) => {
      const versions = { '1.0.0': { name, version: '1.0.0', dependencies, dist: { tarball: `${limited.url}a.tgz` } } }
      return tagged(Buffer.from(JSON.stringify({ name, versions })))
    }
    const guessEnded = Promise.withResolvers<void>()
    limited.answer('/app', list('app', { left: '*' }))
    limited.answer('/left', (_, response) => response.on('close', guessEnded.resolve))
    limited.answer('/other', sequence(status(429, { 'retry-after': '60' }), list('other')))
    await mirror('crowded', 'npm', { upstream_url: limited.url })
    await fleet.settled()
    await get('crowded', 'app')
    await limited.askedFor('/left', 1)
    assert.equal((await get('crowded', 'other')).status, 200)
    await guessEnded.promise
  })

  it("the wheel for pip's platform is guessed, and the requirements whose markers hold there", async () => {
    const requires = [
      'library<2',
      'windows; sys_platform == "win32"',
      'old; python_version < "3.9"',
      'x; (os_name == "posix" or os_name == "nt") and extra == "x"',
    ]
    const projects = {
      app: [wheel({ name: 'app', version: '1.0', requires })],
      library: [
        ...['py3-none-any', 'cp311-cp311-manylinux_2_17_x86_64', 'cp312-cp312-manylinux_2_17_x86_64'].map((tags) =>
          wheel({ name: 'library', version: '1.0' }, { file: `library-1.0-${tags}.whl` }),
        ),
        wheel({ name: 'library', version: '2.0' }),
      ],
    }
    for (const [name, wheels] of Object.entries(projects)) {
      const links = wheels.map(({ file }) => `<a href="../${file}">${file}</a>`)
      upstream.answer(`/python/${name}/`, tagged(Buffer.from(links.join('')), { 'content-type': 'text/html' }))
      for (const { file, bytes: content } of wheels) upstream.answer(`/python/${file}`, bytes(content))
    }
    await mirror('python', 'pypi', { blocked: [{ licence: 'AGPL*', reason: 'not allowed here' }] })
    const headers = { 'user-agent': PIP, 'cache-control': 'max-age=0' }
    assert.deepEqual(await begin('python', 'simple/app/', { headers }), ['app/'])
    assert.deepEqual(await begin('python', 'app/1.0/app-1.0-py3-none-any.whl', { headers }), [
      'app-1.0-py3-none-any.whl',
      'app/',
      'library-1.0-cp311-cp311-manylinux_2_17_x86_64.whl',
      'library/',
    ])
  })

  it("the shard of a conda package's dependency needs the line no more when the client comes", async () => {
    const builds = [condaOf({ name: 'app', index: { depends: ['library >=1'] } }), condaOf({ name: 'library' })]
    upstream.answer('/channel/noarch/repodata.json', tagged(repodataOf(builds)))
    await mirror('channel', 'conda')
    await fleet.settled()
    const shards = await shardPaths((path) => fetch(`${node()}/repository/channel${path}`), 'noarch')
    libraryShard = shards.library?.slice(1) ?? ''
    await begin('channel', shards.app?.slice(1) ?? '')
    const received = await metric('cairn_primary_received_bytes_total')
    await begin('channel', libraryShard)
    assert.equal(await metric('cairn_primary_received_bytes_total'), received)
  })

  it('a restarted node without its primary serves the guessed lists and files that clients asked for, and no others', async () => {
    await fleet.stopPrimary()
    await fleet.stopNode(0)
    await fleet.startNode(0)
    assert.match((await get('lists', 'leaf')).text, /leaf-1\.0\.0\.tgz/)
    assert.equal((await get('files', pomPath('library'))).status, 200)
    assert.equal((await get('files', pomPath('parent'))).status, 503)
    assert.equal((await get('channel', libraryShard)).status, 200)
  })
})
