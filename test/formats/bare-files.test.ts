/** Publishes files of every format without their clients, and reads them where the clients look for them. In memory. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { formats } from '../../formats/index.js'
import { type PublishedFile, publishBareFile } from '../../primary/packages/repositories/bare-files.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { apkOf } from '../support/apk-package.js'
import { chart, provenance } from '../support/chart.js'
import { composerZip } from '../support/composer-package.js'
import { conanBinary, conanCache, conanRecipe } from '../support/conan-package.js'
import { condaOf } from '../support/conda-package.js'
import { crateOf, manifestOf } from '../support/crate.js'
import { debOf } from '../support/debian-package.js'
import { gemOf } from '../support/gem.js'
import { moduleZip } from '../support/go-module.js'
import { lfsPath } from '../support/lfs-object.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { packed } from '../support/npm-package.js'
import { packageOf } from '../support/nuget-package.js'
import { sdist, wheel } from '../support/python-package.js'
import { bodyOf, ORIGIN, requestOf } from '../support/request.js'
import { rpmPackage } from '../support/rpm-package.js'
import { tar, tgz } from '../support/tar-writer.js'
import { moduleTgz, providerPath, providerZip } from '../support/terraform.js'
import { zip } from '../support/zip-writer.js'

interface Case {
  format: string
  what: string
  name: string
  bytes: Buffer
  fields?: Record<string, string>
  /** 'package version' of everything that is published. */
  published: string[]
  /** Where a client finds it, and what the reply contains. Default: the same bytes. */
  at: string
  contains?: string | RegExp
}

const npm = { name: '@team/left', version: '1.2.0', bin: './cli.js', dependencies: { right: '^1.0.0' } }
const python = { name: 'Left.Pad', version: '1.0' }
const pom = (more = '') =>
  `<project><modelVersion>4.0.0</modelVersion><groupId>com.example</groupId><artifactId>lib</artifactId><version>1.0</version>${more}</project>`
const jar = (content: string) => zip([{ name: 'A.class', content }])
const mavenJar = zip([
  { name: 'META-INF/maven/com.example/built/pom.xml', content: pom().replace('>lib<', '>built<') },
  { name: 'A.class', content: 'a' },
])
const MAVEN = '/com/example/lib/1.0/lib-1.0'
const dependencies = [
  ['dependencies.serde', 'version = "1.0"\noptional = true\ndefault-features = false'],
  ['dependencies.near', 'version = "2"\nregistry-index = "sparse+http://registry.test/repository/cargo/"'],
  ['target."cfg(unix)".dev-dependencies.other', 'version = ">=1, <3"\npackage = "real"'],
]
const cargoToml = manifestOf('leaf', '1.0.0', dependencies.map(([table, lines]) => `\n[${table}]\n${lines}\n`).join(''))
const cargoLock = '[[package]]\nname = "serde"\nversion = "1.0.1"\nsource = "registry+https://index.example/default"\n'
const chartDraft = { name: 'sail', version: '1.0.0' }
const sha256 = (bytes: string | Uint8Array) => createHash('sha256').update(bytes).digest('hex')

const layer = tgz([{ name: 'hello', content: 'hello' }])
const config = JSON.stringify({ architecture: 'amd64', os: 'linux', rootfs: { type: 'layers', diff_ids: [] } })
const image = JSON.stringify({
  schemaVersion: 2,
  mediaType: 'application/vnd.oci.image.manifest.v1+json',
  config: {
    mediaType: 'application/vnd.oci.image.config.v1+json',
    digest: `sha256:${sha256(config)}`,
    size: config.length,
  },
  layers: [
    { mediaType: 'application/vnd.oci.image.layer.v1.tar+gzip', digest: `sha256:${sha256(layer)}`, size: layer.length },
  ],
})
const described = (document: string, more: object = {}) => ({
  mediaType: JSON.parse(document).mediaType as string,
  digest: `sha256:${sha256(document)}`,
  size: document.length,
  ...more,
})
/** An index of two platforms, one of which was not saved. */
const platforms = JSON.stringify({
  schemaVersion: 2,
  mediaType: 'application/vnd.oci.image.index.v1+json',
  manifests: [described(image), { ...described(image), digest: `sha256:${'0'.repeat(64)}` }],
})
const layoutOf = (document: string, annotations: Record<string, string>) =>
  tar([
    ...[layer, config, image, platforms].map((content) => ({ name: `blobs/sha256/${sha256(content)}`, content })),
    {
      name: 'index.json',
      content: JSON.stringify({ schemaVersion: 2, manifests: [described(document, { annotations })] }),
    },
    { name: 'oci-layout', content: '{"imageLayoutVersion":"1.0.0"}' },
  ])
const dockerArchive = tar([
  { name: 'config.json', content: config },
  { name: 'one/layer.tar', content: tar([{ name: 'a', content: 'b' }]) },
  { name: 'two/layer.tar', type: '2', target: '../one/layer.tar' },
  {
    name: 'manifest.json',
    content: JSON.stringify([
      {
        Config: 'config.json',
        RepoTags: ['host.example:5000/team/old:1.0', 'old:2.0'],
        Layers: ['one/layer.tar', 'two/layer.tar'],
      },
    ]),
  },
])

const moss = (() => {
  const exported = [{ name: 'conandata.yml', content: 'a: 1' }]
  const packed = [
    { name: 'include/moss.h', content: '#pragma once' },
    { name: 'headers', type: '2', target: 'include' },
  ]
  const recipe = conanRecipe('moss/1.0/_/_', '', exported)
  return { recipe, binary: conanBinary(recipe, { os: 'Linux' }, packed), exported, packed }
})()

const CASES: Case[] = [
  {
    format: 'generic',
    what: 'a file',
    name: 'notes.txt',
    bytes: Buffer.from('a'),
    published: ['notes.txt '],
    at: '/notes.txt',
  },
  {
    format: 'generic',
    what: 'a file in a folder',
    name: 'b c.txt',
    bytes: Buffer.from('b'),
    fields: { path: '/docs/2026/' },
    published: ['docs/2026/b c.txt '],
    at: '/docs/2026/b%20c.txt',
  },
  {
    format: 'npm',
    what: 'a tarball',
    name: 'team-left-1.2.0.tgz',
    bytes: packed(npm),
    published: ['@team/left 1.2.0'],
    at: '/@team/left/-/left-1.2.0.tgz',
  },
  {
    format: 'npm',
    what: 'a prerelease',
    name: 'x.tgz',
    bytes: packed({ ...npm, version: '2.0.0-rc.1' }),
    published: ['@team/left 2.0.0-rc.1'],
    at: '/@team%2fleft',
    contains: /"latest":"1\.2\.0","next":"2\.0\.0-rc\.1"/,
  },
  {
    format: 'pypi',
    what: 'a wheel',
    name: wheel(python).file,
    bytes: wheel(python).bytes,
    published: ['left-pad 1.0'],
    at: '/simple/left-pad/',
    contains: sha256(wheel(python).bytes),
  },
  {
    format: 'pypi',
    what: 'a source archive',
    name: sdist(python).file,
    bytes: sdist(python).bytes,
    published: ['left-pad 1.0'],
    at: '/simple/left-pad/',
    contains: sha256(sdist(python).bytes),
  },
  {
    format: 'maven',
    what: 'a POM',
    name: 'pom.pom',
    bytes: Buffer.from(pom()),
    published: ['com.example:lib 1.0'],
    at: `${MAVEN}.pom`,
  },
  {
    format: 'maven',
    what: 'a jar with coordinates',
    name: 'lib-1.0.jar',
    bytes: jar('a'),
    fields: { coordinates: 'com.example:lib:1.0' },
    published: ['com.example:lib 1.0'],
    at: `${MAVEN}.jar`,
  },
  {
    format: 'maven',
    what: 'a classifier',
    name: 'lib-1.0-sources.jar',
    bytes: jar('b'),
    fields: { coordinates: 'com.example:lib:1.0' },
    published: ['com.example:lib 1.0'],
    at: `${MAVEN}-sources.jar`,
  },
  {
    format: 'maven',
    what: 'a jar that Maven built',
    name: 'built-1.0.jar',
    bytes: mavenJar,
    published: ['com.example:built 1.0'],
    at: '/com/example/built/1.0/built-1.0.pom',
    contains: '>built<',
  },
  {
    format: 'maven',
    what: 'a file without a POM',
    name: 'tool.war',
    bytes: jar('c'),
    fields: { coordinates: 'com.example:tool:2-SNAPSHOT' },
    published: ['com.example:tool 2-SNAPSHOT'],
    at: '/com/example/tool/2-SNAPSHOT/tool-2-SNAPSHOT.pom',
    contains: '<packaging>war</packaging>',
  },
  {
    format: 'maven',
    what: 'a bundle',
    name: 'bundle.zip',
    published: ['com.example:lib 3'],
    bytes: zip([
      { name: 'com/example/lib/3/lib-3.jar.md5', content: createHash('md5').update(jar('d')).digest('hex') },
      { name: 'com/example/lib/3/lib-3.jar', content: jar('d') },
      { name: 'com/example/lib/3/lib-3.pom', content: pom().replace('>1.0<', '>3<') },
    ]),
    at: '/com/example/lib/maven-metadata.xml',
    contains: '<release>3</release>',
  },
  {
    format: 'cargo',
    what: 'a crate',
    name: 'leaf-1.0.0.crate',
    published: ['leaf 1.0.0'],
    bytes: crateOf({ name: 'leaf', vers: '1.0.0' }, [{ name: 'leaf-1.0.0/Cargo.lock', content: cargoLock }], cargoToml),
    at: '/le/af/leaf',
    contains:
      /"name":"serde","req":"\^1\.0","features":\[\],"optional":true,"default_features":false,"target":null,"kind":"normal","registry":"https:\/\/index\.example\/default".*"name":"near","req":"\^2".*"registry":null.*"name":"other","req":">=1, <3".*"target":"cfg\(unix\)","kind":"dev".*"package":"real"/,
  },
  {
    format: 'huggingface',
    what: 'a file of a model',
    name: 'model 1.onnx',
    bytes: Buffer.from('weights'),
    fields: { model: 'Acme/Leaf', folder: 'onnx' },
    published: ['acme/leaf main'],
    at: '/acme/leaf/resolve/main/onnx/model%201.onnx',
  },
  {
    format: 'nuget',
    what: 'a package',
    name: 'Left.1.0.0.nupkg',
    bytes: packageOf({ id: 'Left', version: '1.0.0' }),
    published: ['left 1.0.0'],
    at: '/v3/package/left/1.0.0/left.1.0.0.nupkg',
  },
  {
    format: 'rubygems',
    what: 'a gem',
    name: 'leaf-1.0.gem',
    bytes: gemOf({ name: 'leaf', version: '1.0' }),
    published: ['leaf 1.0'],
    at: '/gems/leaf-1.0.gem',
  },
  {
    format: 'terraform',
    what: 'a provider',
    name: 'terraform-provider-leaf_1.0.0_linux_amd64.zip',
    bytes: providerZip('acme/leaf'),
    fields: { namespace: 'acme' },
    published: ['acme/leaf 1.0.0'],
    at: providerPath('acme/leaf', '1.0.0', 'linux_amd64'),
  },
  {
    format: 'terraform',
    what: 'a module',
    name: 'any.tgz',
    bytes: moduleTgz(),
    fields: { namespace: 'acme', name: 'leaf', system: 'aws', version: 'v1.0.0' },
    published: ['acme/leaf/aws 1.0.0'],
    at: '/acme/leaf/aws/1.0.0.tar.gz',
  },
  {
    format: 'conda',
    what: 'a package, which is found in the folder of any channel',
    name: 'leaf-1.0.0-0.conda',
    bytes: condaOf({ name: 'leaf', subdir: 'osx-arm64' }).bytes,
    published: ['leaf 1.0.0'],
    at: '/team/stable/osx-arm64/leaf-1.0.0-0.conda',
  },
  {
    format: 'debian',
    what: 'a package',
    name: 'leaf.deb',
    bytes: debOf({ package: 'leaf' }),
    published: ['leaf 1.0'],
    at: '/pool/leaf/1.0/leaf_1.0_amd64.deb',
  },
  {
    format: 'alpine',
    what: 'a package',
    name: 'leaf.apk',
    bytes: apkOf({ name: 'leaf' }),
    fields: { folder: 'edge/testing' },
    published: ['leaf 1.0-r0'],
    at: '/edge/testing/x86_64/leaf-1.0-r0.apk',
  },
  {
    format: 'rpm',
    what: 'a package',
    name: 'leaf.rpm',
    bytes: rpmPackage({ name: 'leaf' }),
    published: ['leaf 1.0-1.noarch'],
    at: '/Packages/leaf-1.0-1.noarch.rpm',
  },
  {
    format: 'helm',
    what: 'a chart',
    name: 'sail-1.0.0.tgz',
    bytes: chart(chartDraft),
    published: ['sail 1.0.0'],
    at: '/sail-1.0.0.tgz',
  },
  {
    format: 'helm',
    what: 'the provenance file of a chart',
    name: 'sail-1.0.0.tgz.prov',
    bytes: Buffer.from(provenance(chartDraft, chart(chartDraft))),
    published: ['sail 1.0.0'],
    at: '/sail-1.0.0.tgz.prov',
  },
  {
    format: 'gitlfs',
    what: 'any file, as an object in a folder',
    name: 'moss.psd',
    bytes: Buffer.from('moss'),
    fields: { folder: '/team/game' },
    published: [`team/game/${lfsPath('moss')} `],
    at: `/team/game/${lfsPath('moss')}`,
  },
  {
    format: 'go',
    what: 'a module zip',
    name: 'm.zip',
    published: ['example.com/Leaf v1.0.0'],
    bytes: moduleZip({ module: 'example.com/Leaf', version: 'v1.0.0' }),
    at: '/example.com/!leaf/@v/v1.0.0.zip',
  },
  {
    format: 'go',
    what: 'an archive of a tag',
    name: 'leaf-1.1.zip',
    published: ['example.com/leaf v1.1.0'],
    bytes: zip([
      { name: 'leaf-1.1/', content: '' },
      { name: 'leaf-1.1/go.mod', content: 'module example.com/leaf\n' },
      { name: 'leaf-1.1/link', content: 'go.mod', mode: 0o120777 },
    ]),
    fields: { version: 'v1.1.0' },
    at: '/example.com/leaf/@v/v1.1.0.mod',
    contains: 'module example.com/leaf',
  },
  {
    format: 'composer',
    what: 'an archive',
    name: 'leaf.zip',
    bytes: composerZip({ name: 'acme/leaf' }),
    fields: { version: 'v1.0' },
    published: ['acme/leaf 1.0.0'],
    at: '/acme/leaf/1.0.0/acme-leaf-1.0.0.zip',
  },
  {
    format: 'conan',
    what: 'a saved cache',
    name: 'moss.tgz',
    published: ['moss 1.0'],
    bytes: tgz(conanCache('moss/1.0', moss)),
    at: `${moss.binary.path}/files`,
    contains: /"metadata\/logs\/build.log".*"conan_package.tgz"|"conan_package.tgz".*"metadata\/logs\/build.log"/,
  },
  {
    format: 'oci',
    what: 'an image layout',
    name: 'boat.tar',
    published: ['boat 1.0'],
    bytes: layoutOf(image, { 'org.opencontainers.image.ref.name': '1.0' }),
    at: '/v2/boat/manifests/1.0',
    contains: image,
  },
  {
    format: 'oci',
    what: 'a compressed layout with one of two platforms',
    name: 'x.tar.gz',
    published: ['ship latest'],
    bytes: gzipSync(layoutOf(platforms, { 'io.containerd.image.name': 'host.example/library/ship:latest' })),
    at: '/v2/ship/manifests/latest',
    contains: image,
  },
  {
    format: 'oci',
    what: 'an archive of an older Docker',
    name: 'old.tar',
    bytes: dockerArchive,
    published: ['team/old 1.0', 'old 2.0'],
    at: '/v2/old/manifests/2.0',
    contains: sha256(config),
  },
  {
    format: 'oci',
    what: 'an image under a chosen name',
    name: 'x.tar',
    bytes: dockerArchive,
    fields: { image: 'mine:3' },
    published: ['mine 3', 'mine 3'],
    at: '/v2/mine/manifests/3',
    contains: sha256(config),
  },
]

describe('publishing bare files', () => {
  let fleet: MemoryFleet
  before(async () => {
    fleet = await MemoryFleet.open()
    for (const { name } of formats) await fleet.repository(name, name)
  })
  after(() => fleet.close())

  const publish = async (
    format: string,
    { name, bytes, fields = {} }: Pick<Case, 'name' | 'bytes' | 'fields'>,
    user = 'ann',
  ): Promise<PublishedFile> => {
    const { ledger, primary, blobs } = fleet
    const repository = ledger.state.repository(format) ?? assert.fail()
    const principal = { name: user, user: ledger.state.access('user', user), token: undefined }
    const { hashes = [] } = formats.find(({ name }) => name === format) ?? {}
    const stored = await blobs.write(singleChunk(bytes), { limit: bytes.length, hashes })
    const options = {
      formats,
      metadata: ledger.state,
      holders: (digest: typeof stored.digest) => fleet.holders(digest),
      open: primary.repository.bind(primary),
      registry: primary,
      handleFor: primary.handleFor.bind(primary),
    }
    return publishBareFile(
      options,
      { repository, principal, request: requestOf('POST', '/') },
      { name, stored, fields },
    )
  }

  for (const one of CASES)
    it(`${one.format}: ${one.what}`, async () => {
      const { published } = await publish(one.format, one)
      assert.deepEqual(
        published.map((version) => `${version.package} ${version.version}`),
        one.published,
      )
      const request = requestOf('GET', `/repository/${one.format}${one.at}`)
      const reply = (await fleet.primary.handle(request)) ?? assert.fail()
      const body = await bodyOf(reply)
      assert.equal(reply.status, 200, body.toString())
      if (one.contains === undefined) assert.deepEqual(body, one.bytes)
      else if (typeof one.contains === 'string') assert.ok(body.includes(one.contains), body.toString())
      else assert.match(body.toString(), one.contains)
      // A reply can be lost, so that the file is published again.
      await publish(one.format, one)
    })

  it('every format accepts bare files', () => {
    const tested = new Set(CASES.map(({ format }) => format))
    assert.deepEqual(
      formats.filter(({ name, bareFiles }) => !bareFiles || !tested.has(name)),
      [],
    )
  })

  it('writes a file to the content store once', async () => {
    const { blobs } = fleet
    const write = blobs.write.bind(blobs)
    const again: string[] = []
    for (const { format, what, ...file } of CASES) {
      let writes = 0
      blobs.write = async (...args) => {
        const stored = await write(...args)
        if (stored.digest === sha256(file.bytes)) writes++
        return stored
      }
      await publish(format, file)
      if (writes !== 1) again.push(`${format}: ${what}`)
    }
    blobs.write = write
    assert.deepEqual(again, [])
  })

  it('a POM tells the coordinates of the files beside it', async () => {
    const { companions } = await publish('maven', { name: 'x.pom', bytes: Buffer.from(pom()) })
    assert.deepEqual(companions, { prefix: 'lib-1.0', fields: { coordinates: 'com.example:lib:1.0' } })
  })

  const refusals: [format: string, what: string, file: Pick<Case, 'name' | 'bytes' | 'fields'>, reason: RegExp][] = [
    ['npm', 'a file of another kind', { name: 'a.zip', bytes: zip([]) }, /file names end with \.tgz/],
    ['npm', 'a broken archive', { name: 'a.tgz', bytes: Buffer.from('no') }, /not whole gzip data/],
    [
      'npm',
      'other bytes of a version that is there',
      { name: 'a.tgz', bytes: packed(npm, [{ name: 'package/more' }]) },
      /cannot publish over/,
    ],
    ['maven', 'a jar without coordinates', { name: 'a.jar', bytes: jar('x') }, /enter them, or upload its POM/],
    [
      'go',
      'an archive without a version',
      { name: 'a.zip', bytes: zip([{ name: 'a/go.mod', content: 'module a.b/c' }]) },
      /enter it/,
    ],
    [
      'oci',
      'an archive without an image',
      { name: 'a.tar', bytes: tar([{ name: 'a', content: 'b' }]) },
      /neither an index/,
    ],
    [
      'conan',
      'an archive of something else',
      { name: 'a.tgz', bytes: tgz([{ name: 'a' }]) },
      /with “conan cache save”/,
    ],
    [
      'conan',
      'an archive whose folders are mixed',
      {
        name: 'a.tgz',
        bytes: tgz([
          ...conanCache('moss/2.0', { ...moss, recipe: conanRecipe('moss/2.0/_/_', '# 2') }),
          { name: 'one/e/late', content: 'late' },
        ]),
      },
      /does not keep the files of a folder together/,
    ],
    ['pypi', 'a file with a wrong name', { name: 'a.whl', bytes: zip([]) }, /five or six parts/],
  ]
  for (const [format, what, file, reason] of refusals)
    it(`${format} refuses ${what}, and says why`, async () => {
      await assert.rejects(
        publish(format, file),
        (error) => error instanceof RegistryError && reason.test(error.message) && !error.message.includes(ORIGIN),
      )
    })

  for (const { format, what, ...file } of CASES.filter(
    (one, i) => CASES.findIndex((same) => same.format === one.format) === i,
  ))
    it(`${format}: ${what} needs the right to write`, async () => {
      await assert.rejects(
        publish(format, file, 'bob'),
        (error) => error instanceof RegistryError && error.kind === 'forbidden',
      )
    })
})
