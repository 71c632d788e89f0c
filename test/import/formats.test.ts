/** Imports files of every format, reads them where clients look for them, and follows their changes and deletions. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { formats } from '../../formats/index.js'
import { dependency, line } from '../formats/cargo/imported.js'
import { binary } from '../formats/conan/imported.js'
import { vendored } from '../formats/go/imported.js'
import { sail } from '../formats/helm/imported.js'
import { kitOf, kits } from '../formats/kits.js'
import { image, outer, signature } from '../formats/oci/imported.js'
import { python } from '../formats/pypi/imported.js'
import { chart, provenance } from '../support/chart.js'
import type { TestFleet } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { packed } from '../support/npm-package.js'
import { wheel } from '../support/python-package.js'
import { type ScriptedFile, ScriptedSource } from '../support/scripted-source.js'

const DATE = '2019-03-04T05:06:07.000Z'
const sha256 = (bytes: string | Uint8Array) => createHash('sha256').update(bytes).digest('hex')

const FILES = Object.fromEntries(kits.map(({ format, imports }) => [format, imports.files()]))

describe('importing every format', () => {
  let fleet: TestFleet
  let source: ScriptedSource
  let moving: TestImport
  const ask = (format: string, path: string, headers = {}) =>
    fetch(`${fleet.primaryUrl}/repository/old-${format}/${path}`, {
      headers: { authorization: fleet.admin, ...headers },
    })
  const read = async (format: string, path: string, headers = {}) => {
    const reply = await ask(format, path, headers)
    assert.equal(reply.status, 200, path)
    const bytes = Buffer.from(await reply.arrayBuffer())
    return (path.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString()
  }
  const artifact = async (format: string, path: string) =>
    (await fleet.api('GET', `/api/v1/repositories/old-${format}/artifacts/${path}`)) as { properties: object }
  const logLength = async () =>
    ((await (await fetch(`${fleet.primaryUrl}/health`)).json()) as { number: number }).number
  const offer = (files: (format: string, file: ScriptedFile) => ScriptedFile[]) => {
    source.repositories = Object.entries(FILES).map(([format, all]) => ({
      name: `old-${format}`,
      format,
      files: all.flatMap((file) => files(format, { publishedAt: DATE, ...file })),
    }))
  }

  before(async () => {
    fleet = await importingFleet()
    source = await ScriptedSource.open()
    moving = new TestImport(fleet, 'old')
    offer((_, file) => [file])
    await moving.run({ address: source.address })
  })
  after(async () => {
    source?.close()
    await fleet?.close()
  })

  it('the source of the import has files of every format', () => {
    const offered = Object.keys(FILES).filter((format) => FILES[format]?.length)
    assert.deepEqual(offered.sort(), formats.map(({ name }) => name).sort())
  })

  it('marks what a client could not publish today, and reports a Conan revision that lacks a file', async () => {
    const report = await moving.report()
    assert.deepEqual(
      report.map(({ outcome, path }) => `${outcome} ${path.replace(/revisions.*\//, '')}`).sort(),
      [
        'failed torn/1.0/_/_/conan_export.tgz',
        'failed torn/1.0/_/_/conanfile.py',
        'failed torn/1.0/_/_/conanmanifest.txt',
        ...kits.flatMap(({ imports }) => imports.marked?.() ?? []).map((path) => `marked ${path}`),
      ].sort(),
      JSON.stringify(report),
    )
    const { properties } = await artifact('npm', 'h~t/-/h~t-0.0.1.tgz')
    assert.match(JSON.stringify(properties), /^{"import.waived":"h~t-0.0.1.tgz: h~t is not a name for a new package/)
    assert.equal((await ask('conan', 'v2/conans/torn/1.0/_/_/latest')).status, 404)
  })

  it('still refuses the same package from a client', async () => {
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/repositories/old-npm/upload/f~s.tgz`, {
      method: 'PUT',
      headers: { authorization: fleet.admin },
      body: packed({ name: 'f~s', version: '1.0.0' }),
    })
    assert.match(await reply.text(), /f~s is not a name for a new package/)
  })

  it('keeps dates, tags, deprecations and entries of npm', async () => {
    const left = JSON.parse(await read('npm', 'left'))
    assert.deepEqual(left['dist-tags'], { latest: '1.0.0', next: '2.0.0' })
    assert.deepEqual([left.time.created, left.time['1.0.0']], [DATE, DATE])
    assert.deepEqual([left.versions['2.0.0'].deprecated, left.versions['1.0.0'].gitHead], ['Too early', 'abc'])
    assert.deepEqual(JSON.parse(await read('npm', 'untagged'))['dist-tags'], { latest: '1.10.0' })
  })

  it('lists all Maven versions, also without a POM, and keeps the builds of snapshots', async () => {
    const versions = (await read('maven', 'com/example/lib/maven-metadata.xml')).match(/(?<=<version>)[^<]+/g)
    assert.deepEqual(versions, ['1.0', '1.1', '1.2', '1.3', '2-SNAPSHOT'])
    assert.match(await read('maven', 'com/example/lib/2-SNAPSHOT/maven-metadata.xml'), /2-20190304\.050607-3/)
    assert.equal(await read('maven', 'com/example/lib/1.0/lib-1.0.jar.asc'), 'signature')
    assert.ok(!source.requested.some((path) => /\.sha1$|metadata\.xml$/.test(path)))
  })

  it('keeps properties, and makes one of a deprecation that the format lacks', async () => {
    assert.deepEqual((await artifact('generic', 'docs/a%20b.txt')).properties, {
      deprecated: 'Old',
      build_name: 'nightly',
    })
    assert.deepEqual((await artifact('maven', 'com/example/lib/1.0/lib-1.0.jar')).properties, { team: 'a' })
    assert.deepEqual((await artifact('pypi', `left/1.0/${wheel(python).file}`)).properties, { a: 'b' })
  })

  it('keeps yanks, and the line of a Cargo index', async () => {
    const { files } = JSON.parse(await read('pypi', 'simple/left/', { accept: 'application/vnd.pypi.simple.v1+json' }))
    assert.deepEqual(
      [files.length, files[0].yanked, Date.parse(files[0]['upload-time'])],
      [2, 'Broken', Date.parse(DATE)],
    )
    const { deps, features2, yanked, pubtime } = JSON.parse(await read('cargo', 'le/af/leaf'))
    assert.deepEqual([features2, yanked, pubtime], [line.features2, true, '2019-03-04T05:06:07Z'])
    assert.deepEqual({ ...deps[0], ...dependency }, deps[0])
    assert.match(await read('nuget', 'v3/registration/left/index.json'), /"listed":false/)
    assert.match(await read('rubygems', 'info/leaf'), /^---\n1\.0 [^\n]*\n$/)
  })

  it('puts Debian packages and sources into their suites', async () => {
    for (const suite of ['old', 'new'])
      assert.match(await read('debian', `dists/${suite}/extra/binary-amd64/Packages.gz`), /Package: leaf/)
    assert.match(await read('debian', 'dists/old/main/source/Sources.gz'), /Package: root[\s\S]*orig\.tar/)
    assert.match(await read('debian', 'Packages.gz'), /Package: flat/)
  })

  it('keeps the paths of RPM packages, their groups, and the signatures of charts', async () => {
    await read('rpm', 'el9/leaf-1.0-1.noarch.rpm')
    assert.equal(await read('rpm', 'repodata/comps.xml'), '<comps></comps>')
    assert.equal(await read('helm', 'sail-1.0.0.tgz.prov'), provenance(sail, chart(sail)))
  })

  it('serves a Go module with files that would be left out today byte for byte', async () => {
    assert.deepEqual(Buffer.from(await (await ask('go', 'example.com/old/@v/v1.0.0.zip')).arrayBuffer()), vendored())
    assert.equal(Date.parse(JSON.parse(await read('go', 'example.com/!leaf/@v/v1.0.0.info')).Time), Date.parse(DATE))
  })

  it('keeps Conan revisions, nested indexes of images and their referrers', async () => {
    assert.match(await read('conan', `${binary().path.slice(1)}/files`), /conan_package\.tgz/)
    assert.equal(await read('oci', 'v2/team/boat/manifests/latest'), outer)
    assert.match(await read('oci', `v2/team/boat/referrers/sha256:${sha256(image)}`), new RegExp(sha256(signature)))
  })

  it('neither reads nor writes anything in a round without changes', async () => {
    offer((_, file) => (file.path.startsWith('torn/') ? [] : [file]))
    const before = await logLength()
    source.requested.length = 0
    await moving.round()
    assert.deepEqual([source.requested, await logLength()], [[], before])
  })

  it('writes nothing when the journal is lost and everything is copied again', async () => {
    offer((_, file) => (file.path.startsWith('torn/') || file.path.endsWith('1.1.gem') ? [] : [file]))
    const { plan } = await moving.ended()
    const marked = (await moving.report()).map(({ path }) => path).sort()
    const before = await logLength()
    await fleet.api('DELETE', moving.path)
    await moving.apply({ plan: plan ?? '' })
    assert.equal(await logLength(), before)
    assert.deepEqual((await moving.report()).map(({ path }) => path).sort(), marked)
  })

  it('takes back yanks and deprecations', async () => {
    offer((_, { yanked: __, deprecated: ___, ...file }) => (file.path.startsWith('torn/') ? [] : [file]))
    await moving.round()
    assert.doesNotMatch(await read('pypi', 'simple/left/'), /yanked/)
    assert.match(await read('cargo', 'le/af/leaf'), /"yanked":false/)
    assert.match(await read('nuget', 'v3/registration/left/index.json'), /"listed":true/)
    assert.match(await read('rubygems', 'info/leaf'), /\n1\.1 /)
    assert.doesNotMatch(await read('npm', 'left'), /Too early/)
    assert.deepEqual((await artifact('generic', 'docs/a%20b.txt')).properties, { build_name: 'nightly' })
  })

  it('removes one file of a version, and a package from one suite', async () => {
    const isGone = ({ path, fields }: ScriptedFile) =>
      /^torn|\.asc$|left-1\.0\.tar\.gz$/.test(path) || fields?.suite === 'new'
    offer((_, file) => (isGone(file) ? [] : [file]))
    assert.equal((await moving.round()).rounds[0]?.removed, 3)
    assert.equal((await ask('maven', 'com/example/lib/1.0/lib-1.0.jar.asc')).status, 404)
    assert.equal(await read('maven', 'com/example/lib/1.0/lib-1.0.jar'), 'jar')
    assert.doesNotMatch(await read('pypi', 'simple/left/'), /tar\.gz/)
    assert.match(await read('debian', 'dists/old/extra/binary-amd64/Packages.gz'), /Package: leaf/)
    assert.doesNotMatch(await read('debian', 'dists/new/extra/binary-amd64/Packages.gz'), /Package: leaf/)
  })

  it('follows files that the source has replaced, although clients may not replace them', async () => {
    const other = Object.fromEntries(kits.map(({ format, imports }) => [format, imports.replaced?.() ?? {}]))
    offer((format, file) =>
      file.path.startsWith('torn/') ? [] : [{ ...file, bytes: other[format]?.[file.path] ?? file.bytes }],
    )
    assert.deepEqual((await moving.round()).differences.first, [])
    const lists = Object.keys(FILES).map((format) =>
      fleet.api('GET', `/api/v1/repositories/old-${format}/artifacts?limit=1000`),
    )
    const listed = JSON.stringify(await Promise.all(lists))
    for (const [path, bytes] of Object.values(other).flatMap((files) => Object.entries(files)))
      assert.ok(listed.includes(sha256(bytes)), path)
    assert.match(await read('cargo', 'le/af/leaf'), /"yanked":true/)
    assert.match(await read('nuget', 'v3/registration/left/index.json'), /"listed":false/)
    assert.match(await read('npm', 'left'), /Too early/)
    for (const suite of ['old', 'new'])
      assert.match(await read('debian', `dists/${suite}/extra/binary-amd64/Packages.gz`), /Section: other/)
  })

  it('removes everything that the source has deleted', async () => {
    offer(() => [])
    await moving.round()
    assert.deepEqual(await moving.report(), [])
    // A model keeps its history.
    assert.equal((await ask('huggingface', 'acme/moss/resolve/main/config.json')).status, 404)
    for (const { name: format, imports } of formats) {
      if ((await imports?.())?.revisions) continue
      const { items } = (await fleet.api('GET', `/api/v1/repositories/old-${format}/artifacts`)) as {
        items: { path: string }[]
      }
      const { generated } = kitOf(format).imports
      const left = items.map(({ path }) => path).filter((path) => !generated?.test(path))
      assert.deepEqual(left, [], format)
    }
  })
})
