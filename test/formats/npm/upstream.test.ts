/** Packuments of other registries, valid and invalid ones. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { entriesAt } from '../../../formats/npm/entry.js'
import { parsePackument } from '../../../formats/npm/packument.reader.js'
import { upstream } from '../../../formats/npm/upstream.js'
import { encodeListing, Listing } from '../../../protocol/contract/records/listing.js'

const BASE = new URL('http://upstream.test/')
const SHA1 = 'a'.repeat(40)
const SHA512 = Buffer.alloc(64, 7)

function packument(versions: Record<string, unknown>, more: object = {}): Buffer {
  return Buffer.from(
    JSON.stringify({ name: 'left', versions, 'dist-tags': { latest: '1.0.0', old: '0.0.1' }, ...more }),
  )
}

function entry(version: string, dist: object = {}): object {
  return {
    name: 'left',
    version,
    dependencies: { right: '^1' },
    dist: { tarball: `https://h/left-${version}.tgz`, ...dist },
  }
}

describe('the packument of an upstream', () => {
  it('becomes a listing that contains the same data', () => {
    const document = packument({
      '1.0.0': entry('1.0.0', { integrity: `sha512-${SHA512.toString('base64')}`, shasum: SHA1 }),
    })
    const { urls, ...listed } = parsePackument('left', document)
    const listing = new Listing('left', encodeListing(listed))
    const version = listing.versions.get('1.0.0')
    assert.deepEqual(version?.files, [
      { path: 'left/-/left-1.0.0.tgz', offered: true, promised: { sha512: SHA512.toString('hex') } },
    ])
    assert.match(version?.meta ?? '', /^\{"dist":\{"tarball":"left\/-\/left-1\.0\.0\.tgz"/)
    assert.deepEqual(listing.tags, { latest: '1.0.0' })
    assert.equal(listing.owner('left/-/left-1.0.0.tgz')?.version, '1.0.0')
    assert.equal(urls.get('left/-/left-1.0.0.tgz'), 'https://h/left-1.0.0.tgz')
    assert.equal(encodeListing(parsePackument('left', document)), encodeListing(listed))
  })

  it('tells which versions run scripts at installation, as the abbreviated form must', () => {
    const versions = {
      '1.0.0': { ...entry('1.0.0'), scripts: { postinstall: 'node build.js' } },
      '2.0.0': { ...entry('2.0.0'), scripts: { test: 'node test.js' } },
    }
    const [first, second] = parsePackument('left', packument(versions)).versions
    const { short } = entriesAt('http://here')
    assert.equal(JSON.parse(short(first?.meta ?? '', 'left@1.0.0')).hasInstallScript, true)
    assert.equal(JSON.parse(short(second?.meta ?? '', 'left@2.0.0')).hasInstallScript, undefined)
  })

  it('keeps attestations, with a URL of this registry', () => {
    const provenance = { predicateType: 'https://slsa.dev/provenance/v1' }
    const attestations = { provenance, url: 'https://upstream.test/-/npm/v1/attestations/left@1.0.0' }
    const [version] = parsePackument('left', packument({ '1.0.0': entry('1.0.0', { attestations }) })).versions
    for (const form of ['full', 'short'] as const) {
      const shown = JSON.parse(entriesAt('http://here')[form](version?.meta ?? '', 'left@1.0.0'))
      assert.deepEqual(shown.dist.attestations, { url: 'http://here/-/npm/v1/attestations/left@1.0.0', provenance })
    }
  })

  it('records a version in its standard spelling, which rules and paths go by', () => {
    const document = packument({ '1.0.0beta': entry('1.0.0beta') }, { 'dist-tags': { latest: '1.0.0beta' } })
    const {
      versions: [{ version, files, meta } = assert.fail()],
      tags,
    } = parsePackument('left', document)
    assert.deepEqual([version, tags.latest, files[0]?.path], ['1.0.0-beta', '1.0.0-beta', 'left/-/left-1.0.0-beta.tgz'])
    assert.deepEqual(JSON.parse(entriesAt('http://here').short(meta, 'left@1.0.0-beta')).dist, {
      tarball: 'http://here/left/-/left-1.0.0beta.tgz',
    })
  })

  const leftOut: [string, Record<string, unknown>][] = [
    ['that is no version', { 'not-a-version': entry('not-a-version') }],
    ['that repeats one in another spelling', { 'v3.0.0': entry('v3.0.0') }],
    ['of another name', { '1.0.0': { ...entry('1.0.0'), name: 'right' } }],
    ['that contradicts its key', { '1.0.0': entry('2.0.0') }],
    ['without a tarball', { '1.0.0': { name: 'left', version: '1.0.0' } }],
    ['that is null', { '1.0.0': null }],
    ['whose name climbs', { '1.0.0/../../x': entry('1.0.0/../../x') }],
  ]
  for (const [what, versions] of leftOut)
    it(`skips a version ${what}`, () => {
      assert.deepEqual(
        parsePackument('left', packument({ ...versions, '3.0.0': entry('3.0.0') })).versions.map((one) => one.version),
        ['3.0.0'],
      )
    })

  for (const [what, document] of [
    ['a page', Buffer.from('<html>')],
    ['a list', Buffer.from('[]')],
    ['another package', packument({}, { name: 'right' })],
    ['bytes that are not UTF-8', Buffer.from([0xff, 0xfe])],
  ] as const)
    it(`refuses ${what}`, () => assert.throws(() => parsePackument('left', document)))

  it('can have dependencies and versions named like prototype fields', () => {
    parsePackument(
      'left',
      Buffer.from('{"name":"left","versions":{"__proto__":{"x":1},"constructor":{"prototype":{"x":1}}}}'),
    )
    assert.equal(({} as { x?: number }).x, undefined)
  })

  for (const name of ['JSONStream', '@Scope/Name', 'http', 'socket.io', 'a~b', "it's", 'x'.repeat(300)])
    it(`is read for the old name ${name.slice(0, 20)}, which no new package may have`, () => {
      const old = { ...entry('1.0.0'), name }
      const document = JSON.stringify({ name, versions: { '1.0.0': old }, 'dist-tags': { latest: '1.0.0' } })
      assert.ok(upstream.listing?.ask(name, BASE))
      const [version] = parsePackument(name, Buffer.from(document)).versions
      assert.equal(upstream.listing?.packageOf(version?.files[0]?.path ?? ''), name)
    })

  it('is requested only for valid names, and tarballs belong to their package', () => {
    const { listing } = upstream
    assert.equal(listing?.ask('@scope/left', BASE)?.path, '@scope%2fleft')
    for (const name of ['../x', '@a/../b', 'a/b', 'a?b', 'a#b', 'a b', 'x'.repeat(600)])
      assert.equal(listing?.ask(name, BASE), undefined, name)
    assert.equal(listing?.packageOf('@scope/left/-/left-1.0.0.tgz'), '@scope/left')
    assert.equal(listing?.packageOf('left/-/left-1.0.0.tgz'), 'left')
    for (const path of ['left', 'left/-/x/left.tgz', '-/left.tgz', 'a/b/-/b-1.0.0.tgz', 'left/-/left-1.0.0.zip'])
      assert.equal(listing?.packageOf(path), undefined, path)
  })
})
