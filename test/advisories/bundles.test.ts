/** No format hides what is inside its versions: the same bundle with malware is planted in each, wherever the format keeps its bytes. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { assessmentShape } from '../../protocol/rest/shapes/assessment.js'
import { whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { conanUploads } from '../formats/conan/publishing.js'
import { condaWith } from '../formats/conda/publishing.js'
import { type KitRequest, put } from '../formats/kit-parts/request.js'
import { kitOf } from '../formats/kits.js'
import { StagedFleet } from '../releases/staged-fleet.js'
import { apkOf } from '../support/apk-package.js'
import { conanBinary, conanRecipe } from '../support/conan-package.js'
import { debOf } from '../support/debian-package.js'
import { until } from '../support/fleet.js'
import { moduleUrl, moduleZip } from '../support/go-module.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { metadataOf, wheel } from '../support/python-package.js'
import { rpmPackage } from '../support/rpm-package.js'
import { tar } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { currentAnswer } from './current.js'
import { affected, archiveOf, imported, osv, wholeEcosystems } from './osv.js'

/** A tar archive is plain text here, so that every builder of packages takes it. */
const BUNDLE = String(tar([{ name: 'node_modules/bad/package.json', content: '{"name":"bad","version":"1.0.0"}' }]))

describe('malware inside a version', () => {
  let database: TestDatabase
  let staged: StagedFleet
  const api = (method: string, path: string, body?: object) => staged.fleet.api(method, `/api/v1/${path}`, body)
  const upload = async (key: string, ...uploads: KitRequest[]) => {
    for (const { method, path, body = '', headers } of uploads) {
      const init = { method, headers: { ...headers, authorization: staged.fleet.admin }, body: Buffer.from(body) }
      const reply = await fetch(`${staged.fleet.primaryUrl}/repository/${key}${path}`, init)
      assert.ok(reply.ok, `${key}${path}: ${await reply.text()}`)
    }
  }
  const assessed = async (key: string, name: string, version: string) => {
    const query = new URLSearchParams({ package: name, ...(version && { version }) })
    return assessmentShape.parse(
      await currentAnswer(() => api('GET', `repositories/${key}/version/assessment?${query}`)),
    )
  }
  const foundIn = async (key: string, name: string, version: string) =>
    (await assessed(key, name, version)).findings.map(({ id }) => id)
  /** The answer of who-uses, once everything has been read. */
  const uses = async (q = 'MAL-2026-1') => {
    const ask = async () => whoUsesShape.parse(await currentAnswer(() => api('GET', `who-uses?q=${q}&limit=100`)))
    await ask()
    await until(
      async () => (await database.pool.query('select from unread_image where problem is null')).rowCount === 0,
    )
    return ask()
  }
  const holders = async () => {
    const { images, containing_packages } = await uses()
    return [...images, ...containing_packages].map((one) => `${one.repository} ${one.package}`)
  }
  const mirror = (key: string, format: string) => {
    const upstream_url = `${staged.fleet.primaryUrl}/repository/${format}-own`
    return api('POST', 'repositories', { key, format, repo_type: 'remote', upstream_url })
  }

  before(async () => {
    database = await testDatabase()
    const primary = { databaseUrl: database.url, readImages: true, upstreamAllow: ['127.0.0.1'] }
    staged = await StagedFleet.open({ primary })
    await api('PATCH', 'safeguards', { downloader_days: 30 })
    for (const { name } of formats) {
      await api('POST', 'repositories', { key: `${name}-own`, format: name, is_public: true })
      await upload(`${name}-own`, ...kitOf(name).publishing.bundling(BUNDLE).publish)
    }
    const malware = [
      osv('MAL-2026-1', affected('npm', 'bad', 'introduced:0')),
      osv('MAL-2026-2', affected('PyPI', 'snake', 'introduced:0')),
      osv('MAL-2026-3', affected('Packagist', 'acme/worm', 'introduced:0')),
    ]
    await imported(staged.fleet, 'osv', archiveOf([...wholeEcosystems('npm', 'PyPI', 'ConanCenter'), ...malware]))
    await staged.stages('s', ['conan', 'conda', 'huggingface'], '--advisories-from critical')
  })
  after(async () => {
    await staged?.fleet.close()
    await database?.close()
  })

  for (const { name: format } of formats)
    it(`the assessment and who-uses find a bundle in the format ${format}`, async () => {
      const { package: name, version } = kitOf(format).publishing.bundling(BUNDLE)
      assert.ok((await holders()).includes(`${format}-own ${name}`))
      assert.deepEqual(await foundIn(`${format}-own`, name, version), ['MAL-2026-1'])
    })

  it('the SBOMs of a Conan version and of a model list the bundled package', async () => {
    for (const query of [
      'conan-own/version/sbom?package=moss&version=1.0.0',
      'huggingface-own/version/sbom?package=acme/moss&version=main',
    ])
      assert.match(JSON.stringify(await api('GET', `repositories/${query}`)), /pkg:npm\/bad@1\.0\.0/)
  })

  it('a harmless Conan release meets the condition on advisories, and one that gains a bad binary does not', async () => {
    const recipe = conanRecipe('fern/1.0/_/_')
    await upload('conan-s1', ...conanUploads(recipe, conanBinary(recipe, { os: 'Linux' })))
    await staged.admin.run('release create harmless conan-s1/fern@1.0')
    await staged.admin.run('release promote harmless')
    assert.ok(!(await holders()).includes('conan-s1 fern'))
    assert.equal((await assessed('conan-s1', 'fern', '1.0')).outcome, 'clean')
    await upload(
      'conan-s1',
      ...conanUploads(conanBinary(recipe, { os: 'Macos' }, [{ name: 'bundle.tar', content: BUNDLE }])),
    )
    assert.ok((await holders()).includes('conan-s1 fern'))
    await staged.admin.run('release create grown conan-s1/fern@1.0')
    assert.match(await staged.admin.refused('release promote grown'), /bad@1\.0\.0 in fern@1\.0: MAL-2026-1/)
  })

  it('Python malware in a conda package or beside a model is found, and keeps the release out of a stage', async () => {
    const snake = { name: 'snake', version: '1.0.0' }
    const metadata = { name: 'site-packages/snake-1.0.0.dist-info/METADATA', content: metadataOf(snake) }
    await upload('conda-s1', condaWith('snake', metadata))
    await upload('huggingface-s1', put(`/acme/fern/resolve/main/${wheel(snake).file}`, wheel(snake).bytes))
    for (const [release, version] of Object.entries({
      channel: 'conda-s1/snake@1.0.0',
      model: 'huggingface-s1/acme/fern@main',
    })) {
      await staged.admin.run(`release create ${release} ${version}`)
      assert.match(await staged.admin.refused(`release promote ${release}`), /MAL-2026-2/)
    }
  })

  it('a mirrored Conan binary is read when it is cached, and its downloaders are listed', async () => {
    await mirror('conan-mirror', 'conan')
    const uploads = kitOf('conan').publishing.bundling(BUNDLE).publish
    for (const { path } of uploads) assert.equal((await staged.get(`conan-mirror${path}`)).status, 200)
    assert.ok((await holders()).includes('conan-mirror moss'))
    assert.deepEqual(await foundIn('conan-mirror', 'moss', '1.0.0'), ['MAL-2026-1'])
    const { downloaders } = await uses('moss@1.0.0&format=conan')
    assert.ok(downloaders?.some(({ user }) => user === 'admin'))
  })

  it('an archive of a mirrored model is a gap until it is cached, and is read then', async () => {
    await mirror('model-mirror', 'huggingface')
    assert.equal((await staged.get('model-mirror/api/models/acme/moss')).status, 200)
    assert.match(
      JSON.stringify((await uses()).gaps),
      /in model-mirror: These files are not stored here: tools\/bundle\.tar/,
    )
    assert.equal((await staged.get('model-mirror/acme/moss/resolve/main/tools/bundle.tar')).status, 200)
    assert.ok((await holders()).includes('model-mirror acme/moss'))
  })

  it('a mirrored version is not clean while only its description is stored, unless that is all of it', async () => {
    const pomOf = (artifact: string, more = '') => `<project><modelVersion>4.0.0</modelVersion><groupId>g</groupId>
      <artifactId>${artifact}</artifactId><version>1</version>${more}</project>`
    await upload(
      'maven-own',
      put('/g/lib/1/lib-1.jar', zip([{ name: 'META-INF/maven/g/lib/pom.properties', content: 'version=1' }])),
      put('/g/lib/1/lib-1.pom', pomOf('lib')),
      put('/g/parent/1/parent-1.pom', pomOf('parent', '<packaging>pom</packaging>')),
    )
    for (const format of ['go', 'maven']) await mirror(`${format}-mirror`, format)
    const lacksCode = async (key: string, name: string, version: string, path: string) => {
      assert.equal((await staged.get(`${key}/${path}`)).status, 200)
      await uses()
      const sbom = await api('GET', `repositories/${key}/version/sbom?package=${name}&version=${version}`)
      return [await assessed(key, name, version), sbom].map((one) => /downloaded its code/.test(JSON.stringify(one)))
    }
    const module = 'example.com/moss'
    assert.deepEqual(await lacksCode('go-mirror', module, 'v1.0.0', `${module}/@v/v1.0.0.mod`), [true, true])
    assert.deepEqual(await lacksCode('maven-mirror', 'g:parent', '1', 'g/parent/1/parent-1.pom'), [false, false])
    assert.deepEqual(await lacksCode('maven-mirror', 'g:lib', '1', 'g/lib/1/lib-1.pom'), [true, true])
    assert.deepEqual(await lacksCode('maven-mirror', 'g:lib', '1', 'g/lib/1/lib-1.jar'), [false, false])
  })

  it('dependencies that an entry has no room for, or that a recipe computes, are gaps, also in the SBOM', async () => {
    const [module, version] = ['example.com/wide', 'v1.0.0']
    const required = Array.from({ length: 1001 }, (_, i) => `require example.com/d${i} v1.0.0\n`)
    const goMod = `module ${module}\n${required.join('')}`
    await upload('go-own', put(moduleUrl(module, 'v1.0.0.zip'), moduleZip({ module, version, goMod })))
    const recipe = conanRecipe('sum/1.0/_/_', '    def requirements(self):\n        self.requires(f"zlib/{self.z}")\n')
    await upload('conan-s1', ...conanUploads(recipe))
    await uses()
    assert.match(JSON.stringify((await assessed('go-own', module, version)).gaps), /it has 1000 or more/)
    assert.match(
      await staged.admin.refused('sbom get conan-s1 sum 1.0'),
      /Not all dependencies are known, because .*computes/,
    )
    await staged.admin.run('release create computed conan-s1/sum@1.0')
    assert.match(await staged.admin.refused('release promote computed'), /conanfile\.py computes some of them/)
  })

  it("an RPM's requirements for a file and a library are gaps in who-uses", async () => {
    const tags = [
      [1048, [0, 0]],
      [1049, ['/usr/bin/tool', 'libz.so.1()(64bit)']],
      [1050, ['', '']],
    ] as const
    await upload('rpm-own', put('/reed-1.0-1.noarch.rpm', rpmPackage({ name: 'reed', tags })))
    const gaps = JSON.stringify((await uses('zlib&format=rpm')).gaps)
    assert.match(gaps, /needs \/usr\/bin\/tool, which is not stored here/)
    assert.match(gaps, /needs libz\.so\.1\(\)\(64bit\), which is not stored here/)
  })

  it('a packed Composer package without a version is found in another package, and is not its own content', async () => {
    const dist = zip([{ name: 'acme-worm-0a1b2c3/composer.json', content: '{"name":"acme/worm"}' }])
    await upload('generic-own', put('/worm.zip', dist))
    await upload(
      'composer-own',
      put('/?version=1.0.0', zip([{ name: 'composer.json', content: '{"name":"acme/fern"}' }])),
    )
    await uses()
    assert.deepEqual(await foundIn('generic-own', 'worm.zip', ''), ['MAL-2026-3'])
    const own = await staged.admin.run('sbom get composer-own acme/fern 1.0.0')
    assert.deepEqual(JSON.parse(own).components, [])
  })

  it("who-uses knows a dependency that only Gradle's module file names", async () => {
    const pom =
      '<project><modelVersion>4.0.0</modelVersion><groupId>g</groupId><artifactId>kmp</artifactId><version>1</version></project>'
    const variants = [{ dependencies: [{ group: 'g', module: 'native', version: { requires: '2' } }] }]
    await upload(
      'maven-own',
      put('/g/kmp/1/kmp-1.pom', pom),
      put('/g/kmp/1/kmp-1.module', JSON.stringify({ variants })),
    )
    assert.deepEqual(
      (await uses('g:native@2')).dependents.map((one) => one.package),
      ['g:kmp'],
    )
  })

  it('who-uses knows the dependencies of every architecture of a version', async () => {
    for (const [architecture, needs] of Object.entries({ amd64: 'soil', arm64: 'water' }))
      await upload(
        'debian-own',
        put('/pool/stable/main/upload', debOf({ package: 'fern', architecture, more: `Depends: ${needs}\n` })),
      )
    for (const [arch, needs] of Object.entries({ x86_64: 'soil', aarch64: 'water' }))
      await upload('alpine-own', put('/edge/main', apkOf({ name: 'fern', arch, lines: [`depend = ${needs}`] })))
    const { dependents } = await uses('water')
    assert.deepEqual(dependents.map(({ repository }) => repository).sort(), ['alpine-own', 'debian-own'])
  })

  it('who-uses finds the downloaders of a removed package by the name of its source package', async () => {
    const path = 'debian-own/pool/libreed1/1.0/libreed1_1.0_amd64.deb'
    await upload('debian-own', put('/pool/stable/main/upload', debOf({ package: 'libreed1', more: 'Source: reed\n' })))
    assert.equal((await staged.get(path)).status, 200)
    await staged.send('DELETE', path)
    const { downloaders } = await uses('reed&format=debian')
    assert.deepEqual(
      downloaders?.map((one) => one.package),
      ['libreed1'],
    )
  })

  it('Conan versions and models that an earlier release called empty are read again', async () => {
    await staged.fleet.stopPrimary()
    await database.pool.query(`delete from ingredient where kind = 'contains'`)
    await database.pool.query(
      `update log_position set notes = replace(notes::text, ' +elsewhere', '')::json where follower = 'inventory'`,
    )
    await staged.fleet.startPrimary()
    const found = await holders()
    assert.ok(found.includes('conan-own moss') && found.includes('huggingface-own acme/moss'), found.join())
    assert.ok(!found.includes('npm-own moss'), 'other formats are not read again')
  })
})
