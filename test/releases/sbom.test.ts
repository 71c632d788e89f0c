/** SBOMs in a fleet: of all formats, of images and of repositories, as syft reads them; and those that others upload. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { sbomList } from '../../protocol/rest/shapes/sbom.js'
import { built, missing, newHome, succeeds } from '../clients/client.js'
import { cairn } from '../deploy/scripted.js'
import { chart } from '../support/chart.js'
import { conanBinary, conanCache, conanRecipe } from '../support/conan-package.js'
import { consoleSession } from '../support/console-session.js'
import { crateOf } from '../support/crate.js'
import { debOf } from '../support/debian-package.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import { moduleZip } from '../support/go-module.js'
import { goProgram } from '../support/installed-files.js'
import { packed } from '../support/npm-package.js'
import { packageOf } from '../support/nuget-package.js'
import { digestOf, IMAGE, INDEX } from '../support/oci-registry.js'
import { wheel } from '../support/python-package.js'
import { rpmPackage } from '../support/rpm-package.js'
import { tgz } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'

interface Component {
  type: string
  name: string
  version?: string
  purl?: string
  scope?: string
  hashes?: { alg: string; content: string }[]
  licenses?: object[]
  supplier?: object
  properties?: { name: string; value: string }[]
  components?: Component[]
}

interface CycloneDx {
  components: Component[]
  compositions?: { aggregate: string }[]
  metadata: { component: Component; properties?: { value: string }[] }
}

const [syft, oras] = [built('syft'), built('oras')]
const PASSWORD = 'a password of the developer, 2026'
const DEVELOPER = `Basic ${Buffer.from(`dora:${PASSWORD}`).toString('base64')}`
const OWN = '{"bomFormat": "CycloneDX", "specVersion": "1.5", "components": [{"name": "own", "type": "library"}]}'
const OWN_SPDX = { spdxVersion: 'SPDX-2.3', SPDXID: 'SPDXRef-DOCUMENT', name: 'own' }
const LAYER = 'application/vnd.oci.image.layer.v1.tar+gzip'

const left = { name: '@team/left', version: '1.2.0', license: '(mit or ISC)', author: 'Ann <ann@acme.example>' }
const tarball = packed({ ...left, dependencies: { right: '1.0.0' }, devDependencies: { tester: '^2' } })
const python = wheel({ name: 'Left.Pad', version: '1.0' })
const recipe = conanRecipe('moss/1.0/_/_')
const pom = '<project><groupId>com.example</groupId><artifactId>lib</artifactId><version>1.0</version></project>'

/** Format, name of the file, its bytes, package, package URL, and the index that clients read. */
const VERSIONS: [string, string, Buffer, string, string, string][] = [
  ['generic', 'notes.txt', Buffer.from('a'), 'notes.txt', 'pkg:generic/notes.txt', 'notes.txt'],
  ['npm', 'left.tgz', tarball, '@team/left', 'pkg:npm/%40team/left@1.2.0', '@team/left/1.2.0'],
  ['pypi', python.file, python.bytes, 'left_pad', 'pkg:pypi/left-pad@1.0', 'simple/left-pad/'],
  [
    'maven',
    'lib.jar',
    zip([{ name: 'META-INF/maven/com.example/lib/pom.xml', content: pom }]),
    'com.example:lib',
    'pkg:maven/com.example/lib@1.0',
    'com/example/lib/1.0/lib-1.0.jar.sha1',
  ],
  ['cargo', 'a.crate', crateOf({ name: 'Leaf_x', vers: '1.0.0' }), 'leaf-x', 'pkg:cargo/Leaf_x@1.0.0', 'le/af/leaf_x'],
  [
    'nuget',
    'a.nupkg',
    packageOf({ id: 'Left', version: '1.0.0' }),
    'Left',
    'pkg:nuget/Left@1.0.0',
    'v3/package/left/index.json',
  ],
  [
    'rubygems',
    'a.gem',
    gemOf({ name: 'leaf', version: '1.0', platform: 'java' }),
    'leaf',
    'pkg:gem/leaf@1.0?platform=java',
    'info/leaf',
  ],
  [
    'debian',
    'a.deb',
    debOf({ package: 'leaf', version: '1.0-1+deb12u1', more: 'Source: tree\n' }),
    'leaf',
    'pkg:deb/debian/leaf@1.0-1%2Bdeb12u1?arch=amd64&distro=debian-12&upstream=tree',
    'dists/stable/main/binary-amd64/Packages.gz',
  ],
  [
    'rpm',
    'a.rpm',
    rpmPackage({ name: 'leaf', epoch: 2, licence: 'Our own' }),
    'leaf',
    'pkg:rpm/leaf@1.0-1?arch=noarch&epoch=2&upstream=leaf-1.0-1.src.rpm',
    'Packages/leaf-1.0-1.noarch.rpm',
  ],
  ['helm', 'a.tgz', chart({ name: 'sail', version: '1.0.0' }), 'sail', 'pkg:helm/sail@1.0.0', 'api/charts/sail'],
  [
    'go',
    'a.zip',
    moduleZip({ module: 'go.example/leaf', version: 'v1.0.0' }),
    'go.example/leaf',
    'pkg:golang/go.example/leaf@v1.0.0',
    'go.example/leaf/@v/list',
  ],
  [
    'conan',
    'a.tgz',
    tgz(
      conanCache('moss/1.0', {
        recipe,
        binary: conanBinary(recipe, {}, [{ name: 'a.h' }]),
        exported: [],
        packed: [{ name: 'a.h' }],
      }),
    ),
    'moss',
    'pkg:conan/moss@1.0',
    `${recipe.path.slice(1)}/files`,
  ],
]

const BASE = tgz([
  { name: 'etc/os-release', content: 'ID=alpine\nVERSION_ID=3.20.1\n' },
  { name: 'lib/apk/db/installed', content: 'P:libcrypto3\nV:3.3.1-r0\nA:x86_64\nL:Apache-2.0\no:openssl\n' },
])
const APP = tgz(['one', 'two'].map((name) => ({ name, content: goProgram(['dep\tgo.example/leaf\tv1.0.0\t']) })))
const IN_IMAGE = [
  'pkg:apk/alpine/libcrypto3@3.3.1-r0?arch=x86_64&distro=alpine-3.20.1&upstream=openssl',
  'pkg:golang/go.example/leaf@v1.0.0',
  'pkg:golang/stdlib@1.22.3',
]

describe('bills of materials', () => {
  let fleet: TestFleet
  let image: { mediaType: string; digest: string; size: number }

  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const create = (key: string, format: string, more: object = {}) =>
    api('POST', 'repositories', { key, format, ...more })
  const send = (method: string, path: string, body?: Uint8Array | string, headers: Record<string, string> = {}) =>
    fetch(fleet.primaryUrl + path, {
      method,
      headers: { authorization: fleet.admin, ...headers },
      body: body ? Buffer.from(body) : null,
    })
  const stored = async (...request: Parameters<typeof send>) => {
    const reply = await send(...request)
    assert.equal(reply.status, 201, await reply.text())
  }
  const upload = (key: string, name: string, bytes: Buffer) =>
    stored('PUT', `/api/v1/repositories/${key}/upload/${name}`, bytes)
  const runCairn = (words: string[]) => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
    return cairn(words, { folder: fleet.dir, environment })
  }
  const command = async (...words: string[]) => {
    const { code, out, err } = await runCairn(words)
    assert.equal(code, 0, err)
    return out
  }
  const run = (...words: string[]) => runCairn(['sbom', ...words])
  const sbom = (...words: string[]) => command('sbom', ...words)
  const bill = async (...words: string[]) => JSON.parse(await sbom('get', ...words)) as CycloneDx
  const uploaded = async (...words: string[]) =>
    sbomList.parse({ items: JSON.parse(await sbom('list', ...words, '--json')) }).items.filter(({ id }) => id !== null)
  const urlsIn = (components: Component[] = []) => components.flatMap(({ purl }) => purl ?? [])

  async function blob(mediaType: string, content: Buffer | string, annotations?: object) {
    const bytes = Buffer.from(content)
    await stored('POST', `/v2/images/shop/blobs/uploads/?digest=${digestOf(bytes)}`, bytes)
    return { mediaType, digest: digestOf(bytes), size: bytes.length, annotations }
  }

  async function manifest(mediaType: string, fields: object, tag?: string) {
    const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields }))
    await stored('PUT', `/v2/images/shop/manifests/${tag ?? digestOf(bytes)}`, bytes, { 'content-type': mediaType })
    return { mediaType, digest: digestOf(bytes), size: bytes.length }
  }

  async function push(layers: object[], tag?: string, more: object = {}, architecture = 'amd64') {
    const config = await blob('application/vnd.oci.image.config.v1+json', JSON.stringify({ os: 'linux', architecture }))
    return manifest(IMAGE, { config, layers, ...more }, tag)
  }

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    await writeFile(join(fleet.dir, 'own.json'), OWN)
    await api('POST', 'users', { username: 'dora', password: PASSWORD })
    for (const [format, name, bytes] of VERSIONS) {
      await create(`my-${format}`, format, { is_public: true })
      await upload(`my-${format}`, name, bytes)
    }
    await create('images', 'oci', { is_public: true })
    image = await push([await blob(LAYER, BASE), await blob(LAYER, APP)], '1.0')
  })
  after(() => fleet?.close().catch(() => undefined))

  for (const [format, , , name, purl, index] of VERSIONS)
    it(`describes a version of ${format} and its repository, and keeps an attached bill away from clients`, async () => {
      const key = `my-${format}`
      const seen = async () => {
        await until(async () => (await send('HEAD', `/repository/${key}/${index}`)).ok)
        const listed = await (await send('GET', `/repository/${key}/${index}`)).text()
        return [listed, await sbom('get', key, name), await sbom('get', key, '--format', 'spdx')]
      }
      assert.equal((await bill(key, name)).metadata.component.purl, purl)
      assert.deepEqual(urlsIn((await bill(key)).components), [purl])
      const earlier = await seen()
      for (let i = 0; i < 2; i++) await sbom('attach', 'own.json', key, name)
      assert.deepEqual(await seen(), earlier)
      const ids = (await uploaded(key, name)).map(({ id }) => id ?? '')
      assert.deepEqual(await Promise.all(ids.map((id) => sbom('get', key, name, '--id', id))), [OWN])
      await sbom('detach', ids.join(), key, name)
      assert.deepEqual([await uploaded(key, name), await seen()], [[], earlier])
    })

  it('states hashes, licence and supplier, and gives no version to a dependency', async () => {
    const { metadata, components } = await bill('my-npm', '@team/left', 'latest')
    const { hashes, licenses, supplier } = metadata.component
    assert.deepEqual(hashes?.[1], { alg: 'SHA-512', content: createHash('sha512').update(tarball).digest('hex') })
    assert.deepEqual(licenses, [{ expression: '(MIT OR ISC)' }])
    assert.deepEqual(supplier, { name: 'Ann', contact: [{ email: 'ann@acme.example' }] })
    assert.deepEqual(
      components.map(({ purl, version, scope, properties }) => [purl, version, scope, properties?.at(-1)?.value]),
      [
        ['pkg:npm/right', undefined, 'required', '1.0.0'],
        ['pkg:npm/tester', undefined, 'excluded', '^2'],
      ],
    )
    assert.deepEqual((await bill('my-rpm', 'leaf')).metadata.component.licenses, [{ license: { name: 'Our own' } }])
    const {
      packages,
      hasExtractedLicensingInfos: [named],
    } = JSON.parse(await sbom('get', 'my-rpm', 'leaf', '--format', 'spdx'))
    assert.deepEqual([packages[0].licenseDeclared, named.name], [named.licenseId, 'Our own'])
  })

  it('reads an image on demand, and gives the same bytes by tag and by digest', async () => {
    const text = await sbom('get', 'images', 'shop', '1.0')
    assert.equal(await sbom('get', 'images', 'shop', image.digest), text)
    const { components, compositions } = JSON.parse(text) as CycloneDx
    assert.deepEqual([components[0]?.type, urlsIn(components), compositions], ['operating-system', IN_IMAGE, undefined])
    assert.deepEqual(
      components[2]?.properties?.map(({ value }) => value),
      ['/one', '/two'],
    )
    assert.deepEqual(urlsIn((await bill('images', '--contents')).components[0]?.components), IN_IMAGE)
  })

  for (const format of ['cyclonedx', 'spdx'])
    it(`syft reads the packages and the operating system from ${format}`, missing(syft), async () => {
      const converted = async (...words: string[]) => {
        await sbom('get', ...words, '--format', format, '-o', 'bill.json')
        const options = {
          cwd: fleet.dir,
          home: await newHome(fleet.dir),
          variables: { SYFT_CHECK_FOR_APP_UPDATE: 'false' },
        }
        const { artifacts, distro } = JSON.parse(
          await succeeds(syft, ['convert', 'bill.json', '-o', 'syft-json'], options),
        )
        return [urlsIn(artifacts).filter(Boolean).sort(), distro.id, distro.versionID]
      }
      assert.deepEqual(await converted('images', 'shop', '1.0'), [IN_IMAGE, 'alpine', '3.20.1'])
      assert.deepEqual((await converted('my-npm', '@team/left'))[0], [
        'pkg:npm/%40team/left@1.2.0',
        'pkg:npm/right',
        'pkg:npm/tester',
      ])
    })

  it('lists the platforms of an index, and the bills that BuildKit and cosign have pushed', async () => {
    const type = 'https://spdx.example/Document'
    const statement = (name: string) => JSON.stringify({ predicateType: type, predicate: { ...OWN_SPDX, name } })
    const signed = (name: string) => ({ payload: Buffer.from(statement(name)).toString('base64') })
    const arm = await push([await blob(LAYER, BASE)], undefined, {}, 'arm64')
    const attestation = await push([
      await blob('application/vnd.in-toto+json', statement('buildkit'), { 'in-toto.io/predicate-type': type }),
      await blob('application/vnd.in-toto+json', '{}', { 'in-toto.io/predicate-type': 'https://slsa.example/v1' }),
    ])
    const on = (architecture: string, os = 'linux') => ({ platform: { os, architecture } })
    const annotations = { 'vnd.docker.reference.digest': arm.digest }
    const manifests = [
      { ...image, ...on('amd64') },
      { ...arm, ...on('arm64') },
      { ...attestation, ...on('unknown', 'unknown'), annotations },
    ]
    const subject = await manifest(INDEX, { manifests }, 'both')
    const bundle = await blob(
      'application/vnd.dev.sigstore.bundle.v0.3+json',
      JSON.stringify({ dsseEnvelope: signed('bundle') }),
    )
    await push([bundle], undefined, {
      subject,
      annotations: { 'dev.sigstore.bundle.predicateType': 'https://cosign.example/sign/v1' },
    })
    const envelope = await blob('application/vnd.dsse.envelope.v1+json', JSON.stringify(signed('tag')), {
      predicateType: type,
    })
    await push([envelope], `${subject.digest.replace(':', '-')}.att`)

    const { components } = await bill('images', 'shop', 'both')
    assert.deepEqual(
      components.map((one) => urlsIn(one.components)),
      [IN_IMAGE, IN_IMAGE.slice(0, 1)],
    )
    assert.equal(
      (await bill('images', 'shop', 'both', '--platform', 'linux/arm64')).metadata.component.version,
      arm.digest,
    )
    assert.equal((await run('get', 'images', 'shop', 'both', '--platform', 'linux/s390x')).code, 3)
    const names = (await uploaded('images', 'shop', 'both')).map(
      async ({ download_url }) => ((await (await fetch(download_url)).json()) as { name: string }).name,
    )
    assert.deepEqual(await Promise.all(names), ['buildkit', 'bundle', 'tag'])
    assert.equal((await uploaded('images', 'shop', arm.digest)).length, 1)
  })

  it('attaches a referrer that oras pulls, and lists the one that oras attaches', missing(oras), async () => {
    const options = { cwd: fleet.dir, home: await newHome(fleet.dir) }
    const name = `${new URL(fleet.primaryUrl).host}/images/shop`
    const withOras = (...words: string[]) =>
      succeeds(oras, [...words, '--plain-http', '-u', 'admin', '-p', ADMIN_PASSWORD], options)
    for (let i = 0; i < 2; i++) await sbom('attach', 'own.json', 'images', 'shop', '1.0')
    const { referrers } = JSON.parse(await withOras('discover', `${name}:1.0`, '--format', 'json'))
    await withOras('pull', `${name}@${referrers[0].digest}`, '-o', 'pulled')
    assert.deepEqual([referrers.length, await readFile(join(fleet.dir, 'pulled/sbom.cdx.json'), 'utf8')], [1, OWN])
    await writeFile(join(fleet.dir, 'spdx.json'), JSON.stringify(OWN_SPDX))
    await withOras('attach', '--artifact-type', 'application/spdx+json', `${name}:1.0`, 'spdx.json')
    const bills = await uploaded('images', 'shop', '1.0')
    assert.deepEqual(
      bills.map(({ origin, format }) => `${origin} ${format}`),
      ['attached cyclonedx', 'attached spdx'],
    )
    assert.equal((await run('detach', bills[0]?.id ?? '', 'images', 'shop', '1.0')).code, 5)
  })

  it('says that a bill is incomplete while a layer is missing, and whenever one is damaged', async () => {
    await create('mirror', 'oci', { repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/images/` })
    const lacking = await run('get', 'mirror', 'shop', '1.0')
    const { compositions, components, metadata } = JSON.parse(lacking.out) as CycloneDx
    assert.deepEqual(
      [lacking.code, compositions?.[0]?.aggregate, components, metadata.properties?.length],
      [1, 'incomplete', [], 2],
    )
    for (const layer of [BASE, APP]) await (await send('GET', `/v2/mirror/shop/blobs/${digestOf(layer)}`)).arrayBuffer()
    await until(async () => (await run('get', 'mirror', 'shop', '1.0')).code === 0)
    assert.deepEqual(urlsIn((await bill('mirror', 'shop', '1.0')).components), IN_IMAGE)
    await push([await blob(LAYER, BASE), await blob(LAYER, APP.subarray(0, 50))], 'damaged')
    for (let i = 0; i < 2; i++) {
      const { code, out } = await run('get', 'images', 'shop', 'damaged', '--format', 'spdx')
      assert.equal(code, 1)
      assert.match(out, /libcrypto3[\s\S]*This SBOM is incomplete\.\\nThe layer sha256:\w+ was not read to its end/)
    }
  })

  it('lists what a remote and a virtual repository hold, and only what the reader may see', async () => {
    await upload('my-npm', 'a.tgz', packed({ ...left, version: '1.3.0' }))
    await create('cache', 'npm', {
      is_public: true,
      repo_type: 'remote',
      upstream_url: `${fleet.primaryUrl}/repository/my-npm/`,
    })
    await create('secret', 'npm')
    await create('all', 'npm', { is_public: true, repo_type: 'virtual' })
    for (const member_key of ['secret', 'cache']) await api('POST', 'repositories/all/members', { member_key })
    for (const name of ['payroll', 'shared']) await upload('secret', 'a.tgz', packed({ name, version: '1.0.0' }))
    await (await send('GET', '/repository/cache/@team/left/-/left-1.2.0.tgz')).arrayBuffer()
    const asDeveloper = (path: string) =>
      send('GET', `/api/v1/repositories/${path}`, undefined, { authorization: DEVELOPER })
    const seenIn = async (key: string) =>
      urlsIn(((await (await asDeveloper(`${key}/sbom`)).json()) as CycloneDx).components)
    await until(async () => (await seenIn('cache')).length > 0)
    assert.deepEqual(await seenIn('all'), ['pkg:npm/%40team/left@1.2.0'])
    assert.equal((await bill('all')).components.length, 3)
    await api('POST', 'grants', { user: 'dora', repository: 'secret', path: 'shared/', actions: ['read'] })
    assert.deepEqual(await seenIn('secret'), ['pkg:npm/shared@1.0.0'])
    for (const path of ['secret/version/sbom', 'secret/version/sboms', 'all/version/sbom'])
      assert.equal((await asDeveloper(`${path}?package=payroll`)).status, 404, path)
  })

  it('lists what a remote repository holds of each format, and nothing that it has not fetched', async () => {
    const downloads = {
      rubygems: ['info/leaf', 'gems/leaf-1.0-java.gem'],
      helm: ['index.yaml', 'sail-1.0.0.tgz'],
      maven: ['com/example/lib/1.0/lib-1.0.jar'],
      go: ['go.example/leaf/@v/list', 'go.example/leaf/@v/v1.0.0.zip'],
      debian: ['pool/leaf/1.0-1+deb12u1/leaf_1.0-1+deb12u1_amd64.deb'],
    }
    for (const [format, paths] of Object.entries(downloads)) {
      const key = `cache-${format}`
      await create(key, format, { repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/my-${format}/` })
      for (const path of paths) {
        assert.deepEqual((await bill(key)).components, [], key)
        await (await send('GET', `/repository/${key}/${path}`)).arrayBuffer()
      }
      const [expected] = VERSIONS.find(([name]) => name === format)?.[4].split('?') ?? []
      assert.deepEqual(
        urlsIn((await bill(key)).components).map((url) => url.split('?')[0]),
        [expected],
      )
    }
    const withoutPom = await run('get', 'cache-maven', 'com.example:lib', '1.0')
    assert.equal(withoutPom.code, 1)
    assert.match(withoutPom.out, /Not all dependencies are known/)
    assert.equal((await send('GET', '/repository/cache-maven/com/example/lib/1.0/lib-1.0.pom')).status, 200)
    assert.ok((await bill('cache-maven', 'com.example:lib', '1.0')).metadata.component.hashes)
  })

  it('lists each version once in a repository with more files than one page has', async () => {
    await create('many', 'generic')
    const fill = async (_: unknown, part: number) => {
      for (let i = 0; i < 91; i++) await stored('PUT', `/repository/many/${part}-${i}`, 'a')
    }
    await Promise.all(Array.from({ length: 11 }, fill))
    const urls = urlsIn((await bill('many')).components)
    assert.deepEqual([urls.length, new Set(urls).size], [1001, 1001])
  })

  it('refuses documents that are no bills, writers without the right, and repositories that are not local', async () => {
    const attach = async (key: string, body: string, authorization = fleet.admin, name = '@team/left') =>
      (await send('POST', `/api/v1/repositories/${key}/version/sboms?package=${name}`, body, { authorization })).status
    for (const body of ['<bom/>', '{}', '{"bomFormat":"CycloneDX","specVersion":"1.6","components":1}'])
      assert.equal(await attach('my-npm', body), 400, body)
    await api('POST', 'grants', { user: 'dora', repository: 'my-npm', path: 'other/', actions: ['write'] })
    assert.deepEqual(
      [
        await attach('my-npm', OWN, DEVELOPER),
        await attach('all', OWN),
        await attach('my-npm', OWN, fleet.admin, 'none'),
      ],
      [403, 405, 404],
    )
    const { id } = JSON.parse(await sbom('attach', 'own.json', 'my-npm', '@team/left', '--json'))
    const path = `/api/v1/repositories/my-npm/version/sboms/${id}?package=@team/left`
    assert.equal((await send('DELETE', path, undefined, { authorization: DEVELOPER })).status, 403)
  })

  it('does not hold a released version again for its bill, sends the bill to nodes, and removes it with the version', async () => {
    await command('repo', 'update', 'my-go', '--hold')
    const { id } = JSON.parse(await sbom('attach', 'own.json', 'my-go', 'go.example/leaf', '--json'))
    const artifact = 'go.example/leaf/@v/v1.0.0.zip'
    const atNode = `${fleet.nodeUrls[0]}/api/v1/repositories/my-go/download/${artifact}.sbom/${id}.cdx.json`
    await until(async () => (await (await fetch(atNode)).text()) === OWN)
    await api('DELETE', `repositories/my-go/artifacts/${artifact}`)
    await until(async () => (await fetch(atNode)).status === 404)
  })

  it('promotes attached bills with their versions, and describes the release', async () => {
    await command('stage', 'create', 'dev', 'my-npm', 'images', 'my-conan')
    await command('stage', 'create', 'production', '--after', 'dev')
    await command('release', 'create', 'shop-1', 'my-npm/@team/left@1.2.0', 'images/shop:1.0', 'my-conan/moss@1.0')
    const earlier = await sbom('release', 'shop-1')
    const versions = [
      ['my-npm', '@team/left', '1.2.0'],
      ['images', 'shop', '1.0'],
      ['my-conan', 'moss', '1.0'],
    ]
    for (const version of versions) await sbom('attach', 'own.json', ...version)
    await command('release', 'promote', 'shop-1')
    for (const [key = '', ...version] of versions)
      assert.equal(
        (await uploaded(`${key}-production`, ...version)).filter(({ format }) => format === 'cyclonedx').length,
        1,
        key,
      )
    assert.equal(await sbom('release', 'shop-1'), earlier)
    const { components } = JSON.parse(earlier) as CycloneDx
    assert.deepEqual(
      [urlsIn(components).length, urlsIn(components.flatMap((one) => one.components ?? []))],
      [3, IN_IMAGE],
    )
    assert.equal((await send('GET', '/api/v1/releases/none/sbom')).status, 404)
    for (const key of ['my-npm', 'my-npm-production'])
      await api('DELETE', `repositories/${key}/artifacts/@team/left/-/left-1.2.0.tgz`)
    const { code, out } = await run('release', 'shop-1')
    assert.deepEqual([code, out.includes(createHash('sha256').update(tarball).digest('hex'))], [1, true])
  })

  it('links to the bills from the pages of a version, a repository and a release', async () => {
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    for (const [page, count] of [
      ['/browse/images/package/shop?version=both', 9],
      ['/browse/my-npm', 2],
      ['/admin/releases/shop-1', 2],
    ] as const) {
      const links = [...(await session.get(page)).text.matchAll(/href="([^"]*\/sbom\?[^"]*)"/g)]
      assert.ok(links.length >= count, page)
      for (const [, link = ''] of links)
        assert.match((await session.get(link.replaceAll('&amp;', '&'))).text, /"bomFormat"|"spdxVersion"/)
    }
  })
})
