/** Imports of folders as people have them. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdir, symlink, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { ImportStatus } from '../../protocol/rest/shapes/imports.js'
import { missing, newHome, program, succeeds } from '../clients/client.js'
import { pom } from '../formats/maven/jar.js'
import { chart } from '../support/chart.js'
import { crateOf } from '../support/crate.js'
import { debOf, uploadOf } from '../support/debian-package.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import { moduleZip } from '../support/go-module.js'
import { packed } from '../support/npm-package.js'
import { packageOf } from '../support/nuget-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { sdist, wheel } from '../support/python-package.js'
import { rpmPackage } from '../support/rpm-package.js'
import { tgz } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { artifactsOf, cairn, download, importAll, untilListed, writeFiles } from './command.js'

const SKOPEO = program('skopeo')
const DATE = new Date('2019-05-06T07:08:09.000Z')
const LAYER = tgz([{ name: 'a', content: 'a' }])

describe('the import of a folder', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet()
  })
  after(() => fleet?.close())

  const at = (...path: string[]) => join(fleet.dir, 'primary', 'import', ...path)
  const pathsIn = async (key: string, ending: RegExp) =>
    (await artifactsOf(fleet, key)).map(({ path }) => path).filter((path) => ending.test(path))
  const notesOf = ({ survey }: ImportStatus, name: string) =>
    survey?.repositories.find(({ from }) => from === name)?.notes.join('\n') ?? ''

  describe('with everything mixed', () => {
    let status: ImportStatus
    let image: string
    before(async () => {
      const project = { name: 'moss', version: '1.0' }
      const [built, sources] = [wheel(project), sdist(project)]
      await writeFiles(at('mixed'), {
        'a b/ü #1/from-npm.tgz': packed({ name: 'moss', version: '1.0.0' }),
        'a b/from-helm.tgz': chart({ name: 'moss', version: '1.0.0' }),
        [`python/${built.file}`]: built.bytes,
        [`python/${sources.file}`]: sources.bytes,
        'moss.deb': debOf({ package: 'moss' }),
        ...Object.fromEntries([...uploadOf('fern')].map(([name, bytes]) => [`sources/${name}`, bytes])),
        'moss.rpm': rpmPackage({ name: 'moss' }),
        'moss-1.0.0.gem': gemOf({ name: 'moss', version: '1.0.0' }),
        'moss-1.0.0.crate': crateOf({ name: 'moss', vers: '1.0.0' }),
        'Moss.1.0.0.nupkg': packageOf({ id: 'Moss', version: '1.0.0' }),
        'module.zip': moduleZip({ module: 'go.example/Moss', version: 'v1.0.0' }),
        'libs/loose-2.0.pom': pom('org.example', 'loose', '2.0'),
        'libs/loose-2.0.jar': zip([{ name: 'a.class' }]),
        'libs/unknown.jar': zip([{ name: 'b.class' }]),
        'notes.txt': 'text',
        'sources.tar.gz': tgz([{ name: 'project/package.json', content: '{}' }]),
        'broken.tgz': Buffer.from([0x1f, 0x8b, 1, 2, 3]),
        '.DS_Store': '',
      })
      image = await writeLayout(at('mixed/shop/web'), LAYER, ['amd64', 'arm64'])
      await writeFiles(at(), { 'outside.gem': gemOf({ name: 'outside', version: '1.0.0' }) })
      await symlink(at('outside.gem'), at('mixed/leaves.gem'))
      await symlink('nowhere', at('mixed/dangling.gem'))
      await symlink('moss-1.0.0.gem', at('mixed/latest.gem'))
      await symlink('.', at('mixed/loop'))
      await writeFile(Buffer.concat([Buffer.from(at('mixed/latin')), Buffer.from([0xe4])]), '')
      execFileSync('mkfifo', [at('mixed/pipe.gem')])
      await utimes(at('mixed/a b/ü #1/from-npm.tgz'), DATE, DATE)
      status = await importAll(fleet, 'mixed', ['mixed'])
    })

    it('puts each package into the repository of its format', async () => {
      const expected = {
        cargo: ['moss/moss-1.0.0.crate'],
        debian: ['fern_1.0-1.dsc', 'fern_1.0-1_amd64.deb', 'moss_1.0_amd64.deb'],
        go: ['go.example/!moss/@v/v1.0.0.zip'],
        helm: ['moss/moss-1.0.0.tgz'],
        maven: ['org/example/loose/2.0/loose-2.0.jar'],
        npm: ['moss-1.0.0.tgz'],
        nuget: ['moss.1.0.0.nupkg'],
        pypi: ['moss-1.0-py3-none-any.whl', 'moss-1.0.tar.gz'],
        rpm: ['.rpm'],
        rubygems: ['moss/moss-1.0.0.gem'],
      }
      for (const [format, endings] of Object.entries(expected)) {
        const paths = await pathsIn(`mixed-${format}`, /./)
        for (const ending of endings)
          assert.ok(
            paths.some((path) => path.endsWith(ending)),
            `${ending} in ${paths}`,
          )
      }
      assert.equal((await pathsIn('mixed-rubygems', /\.gem$/)).length, 1)
    })

    it("takes a file's time as the date of its publication", async () => {
      assert.equal((await artifactsOf(fleet, 'mixed-npm'))[0]?.published_at, DATE.toISOString())
    })

    it('names an image layout after its folder, and keeps its digest', async () => {
      const manifest = await download(fleet, 'mixed-oci/v2/shop/web/manifests/image')
      assert.equal(`sha256:${createHash('sha256').update(manifest).digest('hex')}`, image)
    })

    it('lists in the plan what it does not recognize or may not read', () => {
      const notes = notesOf(status, 'mixed-other')
      const expected = [
        /notes\.txt: It is no package/,
        /sources\.tar\.gz: It is no package/,
        /unknown\.jar: No POM/,
        /broken\.tgz: /,
        /leaves\.gem: It is a link that leaves/,
        /dangling\.gem: .* link to nothing/,
        /pipe\.gem: It is no plain file/,
        /latin.: Its name is not UTF-8/,
      ]
      for (const line of expected) assert.match(notes, line)
      assert.doesNotMatch(notes, /DS_Store/)
    })
  })

  it('finds the repository in a ~/.m2, and leaves its clutter and its settings', async () => {
    const [lib, snapshot] = ['repository/org/example/lib/1.0/lib-1.0', 'repository/org/example/lib/2-SNAPSHOT/lib-2']
    await writeFiles(at('home/.m2'), {
      'settings.xml': '<settings/>',
      [`${lib}.pom`]: pom('org.example', 'lib', '1.0'),
      [`${lib}.jar`]: 'abc',
      [`${lib}.jar.sha1`]: 'a9993e364706816aba3e25717850c26c9cd0d89d  lib-1.0.jar\n',
      [`${lib}-sources.jar.lastUpdated`]: '',
      'repository/org/example/lib/1.0/_remote.repositories': '',
      'repository/org/example/lib/maven-metadata-local.xml': '',
      'repository/org/example/lib/resolver-status.properties': '',
      [`${snapshot}-20200102.030405-7.pom`]: pom('org.example', 'lib', '2-SNAPSHOT'),
      [`${snapshot}-SNAPSHOT.pom`]: pom('org.example', 'lib', '2-SNAPSHOT'),
      'repository/com/example/bare/3/bare-3.jar': 'no POM',
    })
    const status = await importAll(fleet, 'm2', ['home/.m2'])
    assert.deepEqual(await pathsIn('m2-maven', /./), [
      'com/example/bare/3/bare-3.jar',
      'org/example/lib/1.0/lib-1.0.jar',
      'org/example/lib/1.0/lib-1.0.pom',
      'org/example/lib/2-SNAPSHOT/lib-2-20200102.030405-7.pom',
    ])
    assert.match(notesOf(status, 'm2-other'), /: 1\..*\nsettings\.xml: /)
  })

  it('reports a Maven file that differs from the checksum beside it', async () => {
    const path = 'org/example/lib/1.0/lib-1.0'
    const files = { [`${path}.pom`]: pom('org.example', 'lib', '1.0'), [`${path}.jar`]: 'rotten' }
    await writeFiles(at('rot'), { ...files, [`${path}.jar.sha1`]: '0'.repeat(40) })
    assert.notEqual((await cairn(fleet, ['import', 'plan', 'rot', '--yes'])).code, 0)
    assert.deepEqual(await pathsIn('rot-maven', /./), [`${path}.pom`])
  })

  it('takes files as they are only when it is told to', async () => {
    await writeFiles(at('plain'), { 'docs/a.txt': 'a', 'moss.deb': debOf({ package: 'moss' }) })
    await importAll(fleet, 'rest', ['plain', '--option', 'rest=generic', '--option', 'suite=trixie'])
    assert.deepEqual(await pathsIn('plain-generic', /./), ['docs/a.txt'])
    await untilListed(fleet, 'plain-debian/dists/trixie/Release', /main\/binary-amd64/)
    await importAll(fleet, 'plain', ['plain', '--option', 'format=generic'])
    assert.deepEqual(await pathsIn('plain-generic', /./), ['docs/a.txt', 'moss.deb'])
  })

  it('reads the archives of images that skopeo writes, also as a single file', missing(SKOPEO), async () => {
    await writeLayout(at('made'), LAYER)
    await mkdir(at('saved'))
    const options = { cwd: fleet.dir, home: await newHome(fleet.dir) }
    for (const to of [
      `docker-archive:${at('saved/a.tar')}:registry.example/team/a:1`,
      `oci-archive:${at('saved/b.tar')}:2`,
    ])
      await succeeds(SKOPEO, ['--insecure-policy', 'copy', `oci:${at('made')}:image`, to], options)
    await importAll(fleet, 'one', ['saved/a.tar'])
    assert.deepEqual(JSON.parse(await download(fleet, 'saved-oci/v2/_catalog')).repositories, ['team/a'])
    await importAll(fleet, 'saved', ['saved'])
    assert.deepEqual(JSON.parse(await download(fleet, 'saved-oci/v2/b/tags/list')).tags, ['2'])
  })
})
