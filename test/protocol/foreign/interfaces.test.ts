/** The calls of Artifactory and Nexus beside rights, rules and every kind of repository. The real clients are in clients/pipelines.test.ts. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { chart } from '../../support/chart.js'
import { debOf } from '../../support/debian-package.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../../support/fleet.js'
import { packed, publishDocument } from '../../support/npm-package.js'
import { packageOf } from '../../support/nuget-package.js'
import { WRAPPED_FILES } from '../../support/package-files.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

interface NexusResult {
  id: string
  path: string
  name: string
  version: string
  downloadUrl: string
  assets: NexusResult[]
}

const NEXUS = '/service/rest/v1'
const STORAGE = '/artifactory/api/storage'
const AQL = '/artifactory/api/search/aql'
const NUMBERS = Array.from({ length: 105 }, (_, i) => String(i))
const sum = (name: string, text: string) => createHash(name).update(text).digest('hex')
const jar = (name: string, version: string, rest = '.jar') => `org/x/${name}/${version}/${name}-${version}${rest}`

describe('the interfaces of Artifactory and Nexus', () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let [url, snapshot] = ['', '']
  const tokens = { admin: '', ann: '', nobody: '' }
  type Caller = keyof typeof tokens
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1${path}`, body)
  const send = (path: string, as: Caller = 'admin', init: RequestInit & { headers?: Record<string, string> } = {}) =>
    fetch(url + path, { ...init, headers: { ...(tokens[as] && { authorization: tokens[as] }), ...init.headers } })
  const text = async (...asked: Parameters<typeof send>) => {
    const reply = await send(...asked)
    const body = await reply.text()
    assert.ok(reply.ok, `${asked[0]}: ${reply.status} ${body}`)
    return body
  }
  const get = async (...asked: Parameters<typeof send>) => JSON.parse(await text(...asked))
  const status = async (...asked: Parameters<typeof send>) => (await send(...asked)).status
  const put = (path: string, body: string | Buffer, headers = {}) =>
    text(path, 'admin', { method: 'PUT', body: new Uint8Array(Buffer.from(body)), headers })
  const names = async (criteria: object, as: Caller = 'admin'): Promise<string[]> =>
    (await get(AQL, as, { method: 'POST', body: `items.find(${JSON.stringify(criteria)})` })).results.map(
      ({ name }: NexusResult) => name,
    )
  const pages = async (path: string, as: Caller = 'admin', token = ''): Promise<NexusResult[]> => {
    const { items, continuationToken: next } = await get(`${NEXUS}/${path}&continuationToken=${token}`, as)
    return next === null ? items : [...items, ...(await pages(path, as, next))]
  }
  const versions = async (query: string) => (await pages(`search?${query}`)).map(({ version }) => version)

  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    url = fleet.primaryUrl
    const { items } = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    await fleet.api('PATCH', `/api/v1/edge-nodes/${items[0]?.id}`, { repositories: ['*'] })
    const create = (key: string, format: string, more = {}) =>
      api('POST', '/repositories', { key, format, is_public: false, ...more })
    for (const format of ['raw', 'maven2', 'docker', 'apt']) await create(format, format)
    await create('js', 'npm')
    await create('scratch', 'raw')
    await create('reviewed', 'raw', { quarantine_new_versions: true })
    await create('open', 'raw', { repo_type: 'virtual', members: ['raw'], is_public: true })
    await create('central', 'maven', { repo_type: 'remote', upstream_url: upstream.url })
    await create('java', 'maven', { repo_type: 'virtual', members: ['central', 'maven2'] })
    await api('POST', '/users', { username: 'ann', password: ADMIN_PASSWORD })
    await api('POST', '/grants', { user: 'ann', repository: 'raw', actions: ['read'], path: 'docs/' })
    await api('POST', '/grants', { user: 'ann', repository: 'scratch', actions: ['read', 'write', 'delete'] })
    await api('POST', '/grants', {
      user: 'ann',
      repository: 'scratch',
      actions: ['delete'],
      effect: 'deny',
      path: 'old/kept',
    })
    for (const name of ['admin', 'ann'] as const) {
      const headers = {
        authorization: `Basic ${btoa(`${name}:${ADMIN_PASSWORD}`)}`,
        'content-type': 'application/json',
      }
      const body = JSON.stringify({ name: 'ci', scopes: ['*'] })
      tokens[name] = `Bearer ${(await get('/api/v1/auth/tokens', 'nobody', { method: 'POST', headers, body })).value}`
    }
    await put('/artifactory/raw/docs/a.txt;os=linux', 'a')
    await put('/artifactory/raw/secret/s.txt', 's')
    await put('/artifactory/reviewed/q.txt;os=linux', 'q')
    for (const path of [
      jar('app', '1.9'),
      jar('app', '1.10'),
      jar('app', '1.10', '-sources.jar'),
      jar('app', '1.10-rc1'),
      jar('app', '3'),
    ])
      await put(`/artifactory/maven2/${path};qa=ok`, path)
    await put('/repository/maven2/org/x/app/2-SNAPSHOT/app-2-20260101.120000-1.jar', 'snapshot')
    for (const path of [jar('app', '99'), jar('lib', '1'), jar('lib', '1', '-sources.jar')]) {
      upstream.answer(`/${path}`, bytes(Buffer.from(path)))
      await text(`/repository/central/${path}`)
    }
    await api('POST', '/rules/blocks', { format: 'maven', name: 'org.x:app', versions: '3', reason: 'No' })
    snapshot = ((await api('POST', '/repositories/maven2/snapshots', { name: 'frozen' })) as { key: string }).key
    await fleet.api('PUT', '/repository/js/@corp%2ffern', publishDocument({ name: '@corp/fern', version: '1.0.0' }))
    const mediaType = 'application/vnd.oci.image.index.v1+json'
    for (const n of NUMBERS)
      await Promise.all([
        put(`/repository/maven2/${jar('many', n)}`, n),
        put(`/repository/maven2/${jar('many', n, '.zip')}`, n),
        put(`/v2/docker/team/app/manifests/${n}`, JSON.stringify({ schemaVersion: 2, mediaType, manifests: [] }), {
          'content-type': mediaType,
        }),
      ])
    url = fleet.nodeUrls[0] ?? ''
    await put('/repository/scratch/last', '')
    await until(async () => (await status(`${STORAGE}/scratch/last`)) === 200)
  })
  after(() => Promise.all([fleet.close(), upstream.close()]))

  it('a deploy by checksum copies only bytes that the caller could download', async () => {
    const deploy = (path: string, content: string, as: Caller) =>
      status(`/artifactory/${path}`, as, {
        method: 'PUT',
        headers: { 'x-checksum-deploy': 'true', 'x-checksum-sha256': sum('sha256', content) },
      })
    assert.equal(await deploy('scratch/s', 's', 'ann'), 404)
    assert.equal(await deploy('scratch/q', 'q', 'admin'), 404)
    assert.equal(await deploy('scratch/blocked', jar('app', '3'), 'admin'), 404)
    assert.equal(await deploy('raw/docs/b', 'a', 'ann'), 403)
    assert.equal(await deploy('scratch/a', 'a', 'ann'), 201)
    assert.equal(await text('/repository/scratch/a'), 'a')
    assert.equal(await deploy(`maven2/${jar('copy', '1')}`, 'a', 'admin'), 201)
    assert.deepEqual(await names({ repo: 'maven2', actual_sha1: sum('sha1', 'a') }), ['copy-1.jar'])
  })

  it('an upload stores its properties where the format puts the file, and stores nothing if they are invalid', async () => {
    const { uri } = JSON.parse(
      await put(
        '/artifactory/apt/pool/x.deb;deb.distribution=stable;deb.component=main;qa=ok',
        debOf({ package: 'fern' }),
      ),
    )
    assert.deepEqual((await get(`${new URL(uri).pathname}?properties`)).properties, { qa: ['ok'] })
    assert.equal(
      await status(`/artifactory/scratch/b;${NUMBERS.map((n) => `p${n}=1`).join(';')}`, 'admin', {
        method: 'PUT',
        body: 'b',
      }),
      400,
    )
    assert.equal(await status('/repository/scratch/b'), 404)
  })

  it('a reader cannot change properties', async () => {
    assert.equal(await status(`${STORAGE}/raw/docs/a.txt?properties=os=mac`, 'ann', { method: 'PUT' }), 403)
  })

  it('a folder is deleted as a whole or not at all', async () => {
    for (const path of ['old/gone', 'old/kept', 'older']) await put(`/repository/scratch/${path}`, path)
    const remove = (path: string, as: Caller) => status(`/artifactory/scratch/${path}`, as, { method: 'DELETE' })
    assert.deepEqual([await remove('old/', 'ann'), await remove('', 'admin')], [403, 400])
    assert.deepEqual(await names({ repo: 'scratch', path: 'old' }), ['gone', 'kept'])
    assert.equal(await remove('old/', 'admin'), 204)
    assert.deepEqual(await names({ repo: 'scratch', $or: [{ path: 'old' }, { name: 'older' }] }), ['older'])
  })

  it("a delete at a virtual repository keeps a file that another member's file hides from searches", async () => {
    await api('POST', '/repositories', {
      key: 'both',
      format: 'raw',
      repo_type: 'virtual',
      members: ['raw', 'scratch'],
      publish_to: 'scratch',
    })
    await until(async () => (await status(`${STORAGE}/both`)) === 200)
    for (const path of ['docs/a.txt', 'docs/own']) await put(`/artifactory/both/${path}`, 'new')
    const remove = (path: string) => status(`/artifactory/${path}`, 'admin', { method: 'DELETE' })
    assert.deepEqual([await remove('both/docs/a.txt'), await remove('both/docs/')], [409, 409])
    assert.deepEqual([await remove('both/docs/own'), await remove('scratch/docs/a.txt')], [204, 204])
  })

  it("a virtual repository's deny protects the properties of a plain file, also from a repeated upload", async () => {
    const rights = { user: 'ann', repository: 'both', actions: ['write'] }
    await api('POST', '/grants', { ...rights, effect: 'deny', path: 'fixed' })
    await api('POST', '/grants', { ...rights, actions: ['read'] })
    const upload = (name: string) => send(`/artifactory/both/${name};by=ann`, 'ann', { method: 'PUT', body: name })
    await until(async () => (await upload('loose')).ok)
    await put('/artifactory/scratch/fixed', 'fixed')
    assert.equal((await upload('fixed')).status, 403)
    const set = (name: string) => status(`${STORAGE}/both/${name}?properties=a=b`, 'ann', { method: 'PUT' })
    await until(async () => (await set('loose')) === 204)
    assert.equal(await set('fixed'), 403)
  })

  it('jf deletes a top-level folder, but never a file of that name in its place', async () => {
    for (const path of ['top', 'top/a', 'top2']) await put(`/artifactory/scratch/${path}`, path)
    const remove = (client: string) =>
      status('/artifactory/scratch/top', 'admin', { method: 'DELETE', headers: { 'user-agent': client } })
    assert.deepEqual([await remove('jfrog'), await remove('curl'), await remove('curl')], [409, 204, 404])
    assert.equal(await remove('jfrog'), 204)
    assert.deepEqual(await names({ repo: 'scratch', $or: [{ path: 'top' }, { name: 'top2' }] }), ['top2'])
  })

  it('deleting one Maven file leaves the other files of its version, with jf as with curl', async () => {
    const sources = jar('pair', '1', '-sources.jar')
    for (const path of [jar('pair', '1'), sources, jar('pair', '2')]) await put(`/artifactory/maven2/${path}`, path)
    const remove = (path: string, client: string) =>
      status(`/artifactory/maven2/${path}`, 'admin', { method: 'DELETE', headers: { 'user-agent': client } })
    assert.equal(await remove(sources, 'jfrog-cli-go/2.94.0'), 204)
    assert.equal(await remove(jar('pair', '2'), 'jfrog-cli-go/2.94.0'), 204)
    assert.equal(await remove(jar('pair', '1'), 'curl/8.0.0'), 204)
  })

  it('the upload of a package file needs the right to publish that package, and the checksum that it states', async () => {
    await api('POST', '/repositories', { key: 'tarballs', format: 'npm', is_public: true })
    await api('POST', '/grants', { user: 'ann', repository: 'tarballs', actions: ['read', 'write'], path: '@ann/' })
    const upload = (name: string, as: Caller, headers = {}) =>
      status('/artifactory/tarballs/@ann/a.tgz', as, {
        method: 'PUT',
        headers,
        body: new Uint8Array(packed({ name, version: '1.0.0' })),
      })
    await until(async () => (await upload('@ann/a', 'ann')) === 201)
    assert.deepEqual([await upload('@bob/a', 'ann'), await upload('@ann/b', 'nobody')], [403, 401])
    assert.equal(await upload('@ann/b', 'ann', { 'x-checksum-sha1': sum('sha1', 'other') }), 400)
    assert.deepEqual(await names({ repo: 'tarballs' }), ['a-1.0.0.tgz'])
    await api('DELETE', '/repositories/tarballs')
  })

  it("an upload at another package's path neither describes nor changes that package", async () => {
    for (const run of ['first', 'repeated']) {
      const tarball = packed({ name: 'moss', version: '1.0.0' })
      const { path } = JSON.parse(await put(`/artifactory/js/@corp/fern/-/fern-1.0.0.tgz;run=${run}`, tarball))
      assert.equal(path, '/moss/-/moss-1.0.0.tgz')
      assert.deepEqual(await names({ repo: 'js', '@run': run }), ['moss-1.0.0.tgz'])
    }
  })

  for (const { format, file, bytes: content } of WRAPPED_FILES)
    it(`a repeated upload of a ${format} package stores its properties, which --sync-deletes relies on`, async () => {
      const key = `again-${format}`
      await api('POST', '/repositories', { key, format })
      await api('POST', '/grants', { user: 'ann', repository: key, actions: ['read', 'write'], path: 'leaf' })
      const upload = (run: number) =>
        send(`/artifactory/${key}/${file};run=${run}`, 'ann', { method: 'PUT', body: new Uint8Array(content) })
      await until(async () => (await upload(1)).ok)
      await upload(2)
      assert.deepEqual(await names({ repo: key, name: file, '@run': '2' }), [file])
      await api('DELETE', `/repositories/${key}`)
    })

  it('an upload that states the checksum of a denied file does not describe that file', async () => {
    await api('POST', '/repositories', { key: 'jars', format: 'maven' })
    const rights = { user: 'ann', repository: 'jars', actions: ['read', 'write'] }
    await api('POST', '/grants', { ...rights, effect: 'deny', path: 'org/x/hidden/' })
    await api('POST', '/grants', rights)
    await until(
      async () => (await status(`/artifactory/jars/${jar('own', '1')}`, 'ann', { method: 'PUT', body: 'own' })) === 201,
    )
    await put(`/artifactory/jars/${jar('hidden', '1')}`, 'hidden')
    const checksum = { method: 'PUT', body: sum('sha1', 'own'), headers: { 'x-checksum': sum('sha256', 'hidden') } }
    assert.doesNotMatch(await text(`/artifactory/jars/${jar('own', '1', '.jar.sha1')}`, 'ann', checksum), /hidden/)
    await api('DELETE', '/repositories/jars')
  })

  it('a repeated upload of a Debian package with its checksum stores its properties', async () => {
    const deb = debOf({ package: 'moss' })
    const headers = { 'x-checksum': createHash('sha256').update(deb).digest('hex') }
    for (const run of [1, 2])
      await put(`/artifactory/apt/pool/x.deb;deb.distribution=stable;deb.component=main;run=${run}`, deb, headers)
    assert.equal((await names({ repo: 'apt', '@run': '2' })).length, 1)
  })

  it('the properties of an uploaded chart belong to its archive, and not to one of its parts', async () => {
    await api('POST', '/repositories', { key: 'charts', format: 'helm' })
    await until(async () => (await status(`${STORAGE}/charts`)) === 200)
    await put('/artifactory/charts/moss-1.0.0.tgz;qa=ok', chart({ name: 'moss', version: '1.0.0' }))
    assert.deepEqual(await names({ repo: 'charts', path: 'moss', '@qa': 'ok' }), ['moss-1.0.0.tgz'])
  })

  it('symbols are refused with advice before their package, and are described after it', async () => {
    await api('POST', '/repositories', { key: 'symbols', format: 'nuget' })
    await until(async () => (await status(`${STORAGE}/symbols`)) === 200)
    const draft = { id: 'moss', version: '1.0.0' }
    const symbols = packageOf({ ...draft, more: '<packageTypes><packageType name="SymbolsPackage"/></packageTypes>' })
    await assert.rejects(put('/artifactory/symbols/a.snupkg', symbols), /404 .*before its symbols/)
    await put('/artifactory/symbols/a.nupkg', packageOf(draft))
    assert.equal(JSON.parse(await put('/artifactory/symbols/a.snupkg', symbols)).path, '/moss/1.0.0/moss.1.0.0.snupkg')
  })

  it("an upload or delete that the format lacks is refused with Cairn's own command", async () => {
    const refusal = async (method: string) =>
      (await send('/artifactory/js/a/-/a-1.0.0.zip', 'admin', { method })).text()
    assert.match(await refusal('PUT'), /cairn upload/)
    assert.match(await refusal('DELETE'), /cairn remove/)
  })

  it('storage describes files and folders, and computes the checksums that were not recorded', async () => {
    const { size, checksums, downloadUri } = await get(`${STORAGE}/raw/docs/a.txt`)
    assert.deepEqual([size, downloadUri], ['1', `${url}/artifactory/raw/docs/a.txt`])
    assert.deepEqual(checksums, { sha1: sum('sha1', 'a'), md5: sum('md5', 'a'), sha256: sum('sha256', 'a') })
    const list = async (query: string) =>
      (await get(`${STORAGE}/raw/?list&${query}`)).files.map(({ uri }: { uri: string }) => uri)
    assert.deepEqual(await list('listFolders=1'), ['/docs', '/secret'])
    assert.deepEqual(await list('deep=1'), ['/docs/a.txt', '/secret/s.txt'])
    assert.match(await text(`${STORAGE}/raw?lastModified`), /^ {2}"uri" : ".*\/secret\/s.txt",$/m)
  })

  for (const [path, sentence] of [
    [`${NEXUS}/search?pypi.summary=x`, /"pypi.summary".*\/api\/v1\/search\/artifacts/],
    [`${NEXUS}/search?name=a&name=b`, /twice/],
    [`${NEXUS}/search?name=%00`, /NUL/],
    [`${NEXUS}/search?continuationToken=x`, /earlier page/],
    [`${NEXUS}/search/assets/download?name=app`, /multiple assets/],
    [`${NEXUS}/assets`, /Name the repository/],
    [`/nexus${NEXUS}/blobstores`, /openapi.json.*\/docs\/moving-in\/pipelines/],
    [`${STORAGE}/raw/docs/a.txt?stats`, /statistics/],
    ['/artifactory/api/search/checksum?sha1=abc', /40 hexadecimal/],
    ['/artifactory/api/repositories', /^\{"errors":\[\{"status":400,"message":.*cairn repo/],
  ] as const)
    it(`${path} is refused with a sentence`, async () => {
      const reply = await send(path)
      assert.match(await reply.text(), sentence)
      assert.equal(reply.status, 400)
    })

  for (const where of ['at the primary', 'at a node that is cut off'])
    describe(where, () => {
      before(async () => {
        url = where === 'at the primary' ? fleet.primaryUrl : (fleet.nodeUrls[0] ?? '')
        if (url !== fleet.primaryUrl) await fleet.stopPrimary()
      })

      it('a reader of one folder finds nothing outside of it', async () => {
        assert.deepEqual(await names({ repo: 'raw', type: 'any' }, 'ann'), ['docs', 'a.txt'])
        assert.deepEqual((await get(`${STORAGE}/raw`, 'ann')).children, [{ uri: '/docs', folder: true }])
        for (const path of ['secret', 'secret/s.txt', 'none'])
          assert.equal(await status(`${STORAGE}/raw/${path}`, 'ann'), 403)
        for (const [as, count] of [
          ['admin', 1],
          ['ann', 0],
          ['nobody', 0],
        ] as const) {
          assert.equal(
            (await get(`/artifactory/api/search/checksum?sha256=${sum('sha256', 's')}`, as)).results.length,
            count,
          )
          assert.equal((await pages(`search?sha256=${sum('sha256', 's')}`, as)).length, count)
          assert.equal((await names({ repo: 'open', path: 'secret' }, as)).length, count)
        }
        const [secret] = await pages('search/assets?q=secret')
        assert.deepEqual(await get(`${NEXUS}/assets/${secret?.id}`), secret)
        assert.equal(await status(`${NEXUS}/assets/${secret?.id}`, 'ann'), 404)
      })

      it('a hidden repository is refused like a missing one', async () => {
        for (const path of [`${STORAGE}/`, `${NEXUS}/components?repository=`])
          for (const key of ['js', 'none'])
            assert.deepEqual([await status(path + key, 'ann'), await status(path + key, 'nobody')], [404, 401])
      })

      it("blocked and quarantined versions, and an upstream's versions of a private name, are in no result", async () => {
        const asked = upstream.asked.length
        assert.deepEqual(await names({ repo: 'reviewed' }), [])
        assert.deepEqual(await names({ repo: 'java', name: { $match: 'app-?.jar' } }), [])
        assert.equal((await names({ repo: 'java', '@qa': 'ok' })).length, 4)
        assert.equal(await status(`${STORAGE}/java/${jar('app', '3')}`), 404)
        assert.deepEqual(await versions('repository=central&name=app'), ['99'])
        assert.deepEqual(await versions('repository=java&name=app&sort=version'), [
          '2-20260101.120000-1',
          '1.10',
          '1.10-rc1',
          '1.9',
        ])
        assert.equal(upstream.asked.length, asked)
      })

      it('a download with sort=version leads to the newest match', async () => {
        for (const [query, file] of [
          ['prerelease=false&maven.classifier&maven.extension=jar', 'app-1.10.jar'],
          ['maven.classifier=sources', 'app-1.10-sources.jar'],
          ['direction=asc', 'app-1.9.jar'],
          ['maven.baseVersion=2-SNAPSHOT', 'app-2-20260101.120000-1.jar'],
        ]) {
          const path = `${NEXUS}/search/assets/download?sort=version&repository=java&maven.groupId=org.x&maven.artifactId=app&${query}`
          assert.equal(
            (await send(path, 'admin', { redirect: 'manual' })).headers.get('location')?.split('/').at(-1),
            file,
          )
        }
      })

      it('a component has all its files, also in a remote repository and in a snapshot', async () => {
        for (const query of ['central&name=lib', 'java&name=lib', `${snapshot}&version=1.10`])
          assert.deepEqual(
            (await pages(`search?repository=${query}`)).map(({ assets }) => assets.length),
            [2],
            query,
          )
      })

      it('pages have each component once, also when sorted, and among the tags of one image', async () => {
        assert.equal((await pages('search/assets?name=many')).length, 2 * NUMBERS.length)
        for (const query of ['format=maven2&name=many', 'docker.imageName=team/app']) {
          assert.deepEqual((await versions(query)).sort(), NUMBERS.toSorted())
          assert.deepEqual(await versions(`${query}&sort=version`), NUMBERS.toReversed())
        }
      })

      it('the addresses of assets lead to their files', async () => {
        for (const query of [
          'npm.scope=corp&name=fern',
          'docker.imageTag=7',
          'format=apt&name=fern&version=1.0',
          'name=/docs/a.txt',
        ]) {
          const [found] = await pages(`search?${query}`)
          assert.ok(found?.assets[0], query)
          if (url === fleet.primaryUrl) await text(found.assets[0].downloadUrl.slice(url.length))
        }
      })
    })
})
