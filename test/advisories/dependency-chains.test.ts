/** Chains of dependencies through the cached packages of every ecosystem, and what who-uses says where a chain ends. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { looksLikeAdvisoryId } from '../../protocol/registry/advisories/advisory-id.js'
import { versionList, versionShape } from '../../protocol/rest/shapes/packages.js'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { type Commands, StagedFleet } from '../releases/staged-fleet.js'
import { chart } from '../support/chart.js'
import { conanRecipe } from '../support/conan-package.js'
import { crateOf, manifestOf, publishBody } from '../support/crate.js'
import { debOf } from '../support/debian-package.js'
import { until } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import { moduleUrl, moduleZip } from '../support/go-module.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { PUSH_TYPE, packageOf, pushForm } from '../support/nuget-package.js'
import { FORM_TYPE, sdist, uploadForm, wheel } from '../support/python-package.js'
import { rpmPackage } from '../support/rpm-package.js'
import { currentAnswer, untilCurrent } from './current.js'

type Request = [method: string, path: string, body: string | Uint8Array, type?: string]

const coordinates = (name: string, version?: string) =>
  `<groupId>g</groupId><artifactId>${name}</artifactId>${version ? `<version>${version}</version>` : ''}`
const needing = (...all: string[]) =>
  `<dependencies>${all.map((one) => `<dependency>${one}</dependency>`).join('')}</dependencies>`
const pom = (name: string, more: string): Request => [
  'PUT',
  `g/${name}/1.0.0/${name}-1.0.0.pom`,
  `<project>${coordinates(name, '1.0.0')}${more}</project>`,
]

/** Publishes the version 1.0.0 of a package that needs the version 1.0.0 of another. */
const PUBLISH: Record<string, (name: string, needs: string) => Request[]> = {
  cargo: (name, needs) => {
    const deps = [
      { name: needs, version_req: '^1', features: [], optional: false, default_features: true, kind: 'normal' },
    ]
    const draft = { name, vers: '1.0.0', deps }
    const manifest = manifestOf(name, '1.0.0', `[dependencies.${needs}]\nversion = "^1"`)
    return [['PUT', 'api/v1/crates/new', publishBody(draft, crateOf(draft, [], manifest))]]
  },
  conan: (name, needs) => {
    const { path, files } = conanRecipe(`${name}/1.0.0/_/_`, `    requires = "${needs}/1.0.0"\n`)
    return files.map((file): Request => ['PUT', `${path.slice(1)}/files/${file.name}`, file.bytes])
  },
  debian: (name, needs) => [
    ['PUT', 'pool/stable/main/upload', debOf({ package: name, version: '1.0.0', more: `Depends: ${needs} (>= 1)\n` })],
  ],
  go: (name, needs) => {
    const module = `example.com/${name}`
    const goMod = `module ${module}\n\nrequire example.com/${needs} v1.0.0\n`
    return [['PUT', moduleUrl(module, 'v1.0.0.zip').slice(1), moduleZip({ module, version: 'v1.0.0', goMod })]]
  },
  helm: (name, needs) => {
    const more = `dependencies:\n- name: ${needs}\n  version: ^1\n`
    return [['POST', 'api/charts', chart({ name, version: '1.0.0', more })]]
  },
  maven: (name, needs) => [pom(name, needing(coordinates(needs, '1.0.0')))],
  npm: (name, needs) => {
    const manifest = { name, version: '1.0.0', dependencies: { alias: `npm:${needs}@^1` } }
    return [['PUT', name, JSON.stringify(publishDocument(manifest)), 'application/json']]
  },
  nuget: (id, needs) => [
    [
      'PUT',
      'v3/publish/',
      pushForm(packageOf({ id, version: '1.0.0', dependencies: { [needs]: '1.0.0' } })),
      PUSH_TYPE,
    ],
  ],
  pypi: (name, needs) => [
    ['POST', 'legacy/', uploadForm(wheel({ name, version: '1.0.0', requires: [`${needs}>=1`] })), FORM_TYPE],
  ],
  rpm: (name, needs) => {
    const tags = [
      [1048, [0]],
      [1049, [needs]],
      [1050, ['']],
    ] as const
    return [['PUT', `Packages/${name}-1.0.0-1.noarch.rpm`, rpmPackage({ name, version: '1.0.0', tags })]]
  },
  rubygems: (name, needs) => [
    ['POST', 'api/v1/gems', gemOf({ name, version: '1.0.0', dependencies: [[needs, '~> 1.0']] })],
  ],
}
const PREFIXES: Record<string, string> = { go: 'example.com/', maven: 'g:' }

describe('chains of dependencies', () => {
  let staged: StagedFleet
  let admin: Commands

  const send = async (key: string, ...requests: Request[]) => {
    for (const [method, path, body, type] of requests) {
      const headers = { authorization: staged.fleet.admin, ...(type && { 'content-type': type }) }
      const url = `${staged.fleet.primaryUrl}/repository/${key}/${path}`
      const reply = await fetch(url, { method, headers, body: Buffer.from(body) })
      assert.ok(reply.ok, `${path}: ${await reply.text()}`)
    }
  }
  const create = (key: string, format: string, more: object = {}) =>
    staged.fleet.api('POST', '/api/v1/repositories', { key, format, is_public: true, ...more })
  const cache = async (format: string, name: string, isWanted = (path: string) => !path.includes('sha256:')) => {
    const asked = `/api/v1/repositories/${format}-outside/version?package=${name}`
    const { files } = versionShape.parse(await staged.fleet.api('GET', asked))
    for (const { download_url } of files.filter(({ path }) => isWanted(path))) {
      const reply = await fetch(download_url.replace('-outside/', '-cache/'))
      assert.ok(reply.ok, `${download_url}: ${await reply.text()}`)
    }
  }
  const ask = async (q: string, format: string, who = admin) =>
    whoUsesShape.parse(await currentAnswer(() => who.json(`who-uses ${q} --format ${format}`)))
  const reasons = async (...asked: Parameters<typeof ask>) =>
    (await ask(...asked)).gaps.map(({ reason }) => reason).join('\n')

  before(async () => {
    staged = await StagedFleet.open({ primary: { upstreamAllow: ['127.0.0.1'], readImages: true } })
    admin = staged.admin
    for (const format of Object.keys(PUBLISH)) {
      const upstream_url = `${staged.fleet.primaryUrl}/repository/${format}-outside/${format === 'pypi' ? 'simple/' : ''}`
      await create(`${format}-outside`, format)
      await create(`${format}-own`, format)
      await create(`${format}-cache`, format, { repo_type: 'remote', upstream_url })
    }
  })
  after(() => staged?.fleet.close())

  it('a dependency that is not stored ends a chain, and the exit code tells found, unknown and clean', async () => {
    await send('cargo-own', ...(PUBLISH.cargo?.('top', 'absent') ?? []))
    await untilCurrent(staged.fleet)
    const unknown = await admin.refused('who-uses other --exit-code')
    assert.match(unknown, /^9 No use was found.*top@1.0.0 in cargo-own needs absent \^1, which is not stored here/s)
    assert.match(await admin.refused('who-uses absent --exit-code'), /^8 /)
    await admin.run('who-uses other')
    await send('cargo-own', ['PUT', 'api/v1/crates/new', publishBody({ name: 'absent', vers: '1.0.0' })])
    await until(async () => !/not been read yet/.test(await reasons('other', 'cargo')))
    assert.match(await admin.run('who-uses other --exit-code'), /^Nothing that you may see/)
  })

  for (const [format, publish] of Object.entries(PUBLISH))
    it(`a cached ${format} package is a link between an own package and its dependency`, async () => {
      const prefix = PREFIXES[format] ?? ''
      await send(`${format}-outside`, ...publish('middle', 'bad'))
      await send(`${format}-own`, ...publish('shop', 'middle'))
      await cache(format, `${prefix}middle`)
      const dependents = async () => (await ask(`${prefix}bad`, format)).dependents.map(({ repository }) => repository)
      await until(async () => (await dependents()).length === 2, 30_000).catch(() => undefined)
      assert.deepEqual(await dependents(), [`${format}-outside`, `${format}-cache`])
      const { indirect_dependents: indirect, outcome, is_complete } = await ask(`${prefix}bad`, format)
      assert.deepEqual([indirect.map((one) => one.package), outcome, is_complete], [[`${prefix}shop`], 'found', true])
    })

  it('a wheel without its metadata file is read, and an old source archive ends the chain', async () => {
    await send('pypi-outside', ...(PUBLISH.pypi?.('plain', 'worse') ?? []))
    await send('pypi-outside', ['POST', 'legacy/', uploadForm(sdist({ name: 'old', version: '1.0.0' })), FORM_TYPE])
    await cache('pypi', 'plain', (path) => path.endsWith('.whl'))
    await cache('pypi', 'old', (path) => path.endsWith('.tar.gz'))
    await until(async () => /old@1.0.0 in pypi-cache .* only when it is built/.test(await reasons('worse', 'pypi')))
    const { dependents, is_complete } = await ask('worse', 'pypi')
    assert.deepEqual([dependents.length, is_complete], [2, false])
  })

  it('every wheel of a version counts, and a requirement by URL is a gap in its assessment', async () => {
    const project = { name: 'native', version: '1.0.0' }
    const requires = ['windows-only==1.0', 'helper @ https://files.example/helper.whl']
    const wheels = [
      wheel({ ...project, requires: ['plain'] }),
      wheel({ ...project, requires }, { file: 'native-1.0.0-py3-none-win_amd64.whl' }),
    ]
    for (const one of wheels) await send('pypi-own', ['POST', 'legacy/', uploadForm(one), FORM_TYPE])
    assert.equal((await ask('windows-only@1.0', 'pypi')).dependents[0]?.package, 'native')
    assert.match(await admin.refused('assess pypi-own native'), /^9 .*helper comes from a URL/s)
  })

  it('the dependencies of a Maven snapshot are those of its newest build', async () => {
    for (const [build, needs] of ['before', 'after'].entries())
      await send('maven-own', [
        'PUT',
        `g/nightly/1-SNAPSHOT/nightly-1-20260101.12000${build}-${build + 1}.pom`,
        `<project>${coordinates('nightly', '1-SNAPSHOT')}${needing(coordinates(needs, '1.0'))}</project>`,
      ])
    assert.equal((await ask('g:after', 'maven')).dependents[0]?.package, 'g:nightly')
  })

  it('a POM inherits dependencies, properties and managed versions, also from parents that arrive later', async () => {
    const parent = `<parent>${coordinates('parent', '1.0.0')}</parent>`
    const imported = `${coordinates('bom', '1.0.0')}<type>pom</type><scope>import</scope>`
    const managing = (one: string) => `<dependencyManagement>${needing(one)}</dependencyManagement>`
    await send('maven-own', pom('child', `${parent}<properties><v>2.0</v></properties>${needing(coordinates('logs'))}`))
    assert.match(await reasons('g:logs', 'maven'), /g:child@1.0.0 .* parent POM g:parent:1.0.0 is not stored here/)
    assert.equal((await ask('g:logs@2.14', 'maven')).outcome, 'unknown')
    await create('maven-secret', 'maven', { is_public: false })
    const inherited = needing(coordinates('json', `\${v}`))
    await send('maven-secret', pom('parent', `<properties><v>1.0</v></properties>${inherited}${managing(imported)}`))
    assert.match(await reasons('g:logs', 'maven'), /the BOM g:bom:1.0.0 is not stored here/)
    await send('maven-own', pom('bom', managing(coordinates('logs', '2.14'))))
    const ranges = async (q: string, who = admin) =>
      (await ask(q, 'maven', who)).dependents.flatMap((one) => (one.package === 'g:child' ? one.range : []))
    assert.deepEqual([await ranges('g:logs'), await ranges('g:json')], [['2.14'], ['2.0']])
    assert.equal((await ask('g:logs', 'maven')).is_complete, true)

    const dora = await staged.user('dora', {})
    assert.deepEqual([await ranges('g:logs', dora), await ranges('g:json', dora)], [['?'], []])
    assert.match(await reasons('g:json', 'maven', dora), /parent POM g:parent:1.0.0 is not stored here/)
  })

  it('a question in another notation is refused or has a gap, and is never clean', async () => {
    await create('maven-hidden', 'maven', { is_public: false })
    await send('maven-hidden', pom('groupless', ''))
    await staged.npm('npm-own', 'misspelt', '1.0.0')
    await untilCurrent(staged.fleet)
    for (const [question, answer] of [
      ['groupless@1.0.0', /^9 .*g:groupless was not searched for/s],
      ['groupless --format maven', /^9 .*g:groupless was not searched for/s],
      ['misspelt@1.x', /^9 .*npm package misspelt was not searched for: 1.x is no version/s],
      ['misspelt:1.0.0', /^9 .*ask for misspelt@1.0.0/s],
      ['misspelt@^1.0.0', /Write a range with comparisons/],
      ['g:groupless:1.0.0', /NAME@VERSIONS/],
      ['pkg:npm/misspelt@1.0.0', /is a package URL/],
    ] as const)
      assert.match(await admin.refused(`who-uses ${question} --exit-code`), answer)
    const outsider = await staged.user('outsider', {})
    assert.doesNotMatch(await outsider.run('who-uses groupless@1.0.0'), /g:groupless/)
  })

  it('the versions in a shrinkwrap are dependencies, and an alias is the real package in the SBOM', async () => {
    const manifest = { name: 'wrapped', version: '1.0.0', dependencies: { middle: '^1' } }
    const packages = {
      'node_modules/middle': { version: '1.0.0' },
      'node_modules/deep': { version: '3.1.0' },
      'node_modules/forked': { version: '1.0.0', resolved: 'git+ssh://git@git.example/forked.git#0a1b2c3' },
    }
    const content = JSON.stringify({ lockfileVersion: 3, packages })
    const tarball = packed(manifest, [{ name: 'package/npm-shrinkwrap.json', content }])
    await send('npm-own', [
      'PUT',
      'wrapped',
      JSON.stringify(publishDocument(manifest, { tarball })),
      'application/json',
    ])
    assert.deepEqual(
      (await ask('deep@3.1.0', 'npm')).dependents.map((one) => one.package),
      ['wrapped'],
    )
    assert.match(await admin.refused('assess npm-own wrapped'), /^9 .*name no version in a registry \(1\)/s)
    const sbom = await admin.run('sbom get npm-own shop 1.0.0')
    assert.deepEqual([/pkg:npm\/middle/.test(sbom), /pkg:npm\/alias/.test(sbom)], [true, false])
  })

  it('a cached version is credited to the upstream, with the downloads through a virtual repository', async () => {
    await create('maven-all', 'maven', { repo_type: 'virtual' })
    await staged.fleet.api('POST', '/api/v1/repositories/maven-all/members', { member_key: 'maven-cache' })
    await staged.get('maven-all/g/middle/1.0.0/middle-1.0.0.pom')
    const counted = async () =>
      (await ask('g:middle', 'maven')).held.find(({ repository }) => repository === 'maven-cache')?.downloads ?? 0
    // A download is counted when its reply has ended, which the client may notice first.
    await until(async () => (await counted()) >= 2)
    const path = '/api/v1/repositories/maven-cache/package/versions?package=g:middle&details=true'
    const { details } = versionList.parse(await staged.fleet.api('GET', path)).items[0] ?? {}
    assert.deepEqual([details?.published_by, details?.downloads, await counted()], ['upstream', 2, 2])
  })

  it('an unknown id is an error in every spelling and case, and names of packages are not taken for ids', async () => {
    const ids = [
      ...['RHSA-2024:1234', 'DEBIAN-CVE-2024-6387', 'UBUNTU-CVE-2024-6387', 'CVE-2099-1234', 'ALSA-2024:4312'],
      ...['GHSA-jfh8-c2jp-5v3q', 'DSA-5724-1', 'USN-6859-1', 'openSUSE-SU-2024:14088-1', 'BIT-node-2024-22019'],
      ...['RUSTSEC-2024-0001', 'GO-2024-2687', 'PYSEC-2023-74', 'MAL-2026-1', 'CGA-2x4f-99v7-8h5m', 'ASB-A-123456'],
    ]
    for (const id of ids.flatMap((one) => [one, one.toLowerCase()])) assert.ok(looksLikeAdvisoryId(id), id)
    const names = ['go-json-1', 'mini-html-tags-util', 'cve-2021-44228-scanner', 'bit-array', 'es-2015-1', 'mal']
    assert.deepEqual(names.filter(looksLikeAdvisoryId), [])
    for (const id of ['rhsa-2024:1234', 'ACME-2026-7'])
      assert.match(await admin.refused(`who-uses ${id}`), /^3 .*No source/)
    await admin.run('who-uses cve-2099-1234@*')
  })
})
