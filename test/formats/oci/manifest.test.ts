/** The rules for manifests, names, digests and pages of lists. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { withoutAnnotations } from '../../../formats/oci/annotations.js'
import { challenge } from '../../../formats/oci/challenge.js'
import { checkDigest } from '../../../formats/oci/digest.js'
import { entryOf, readEntry } from '../../../formats/oci/entry.js'
import { parseManifest } from '../../../formats/oci/manifest.js'
import { checkName, checkTag } from '../../../formats/oci/name.js'
import { nextPageLink, pageOf, parsePageQuery } from '../../../formats/oci/page.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { requestOf } from '../../support/request.js'

const IMAGE = 'application/vnd.oci.image.manifest.v1+json'
const INDEX = 'application/vnd.oci.image.index.v1+json'
const DOCKER = 'application/vnd.docker.distribution.manifest.v2+json'
const LIST = 'application/vnd.docker.distribution.manifest.list.v2+json'
const A = `sha256:${'a'.repeat(64)}`
const B = `sha512:${'b'.repeat(128)}`
const config = { mediaType: 'application/vnd.oci.image.config.v1+json', digest: A, size: 2 }
const layer = { mediaType: 'application/vnd.oci.image.layer.v1.tar+gzip', digest: B, size: 3 }
const image = { schemaVersion: 2, config, layers: [layer] }

describe('parseManifest', () => {
  it('takes the type from the header, otherwise from the document, otherwise from its fields', () => {
    for (const [document, header, type] of [
      [image, IMAGE, IMAGE],
      [image, `${DOCKER}; charset=utf-8`, DOCKER],
      [{ ...image, mediaType: DOCKER }, undefined, DOCKER],
      [{ ...image, mediaType: IMAGE }, 'application/json', IMAGE],
      [image, undefined, IMAGE],
      [{ schemaVersion: 2, manifests: [] }, undefined, INDEX],
      [{ schemaVersion: 2, manifests: [], mediaType: LIST }, LIST, LIST],
    ] as const)
      assert.equal(parse(document, header).mediaType, type)
  })

  it('returns the digests that must be present', () => {
    const nondistributable = { ...layer, mediaType: 'application/vnd.oci.image.layer.nondistributable.v1.tar+gzip' }
    const foreign = { ...layer, mediaType: 'application/vnd.docker.image.rootfs.foreign.diff.tar.gzip' }
    const parsed = parse({ ...image, layers: [layer, nondistributable, foreign] }, IMAGE)
    assert.deepEqual(parsed.blobs, [config, layer])
    assert.deepEqual(parsed.foreign, [nondistributable, foreign])
    assert.deepEqual(parse({ schemaVersion: 2, manifests: [config] }, INDEX).manifests, [config])
  })

  it('accepts null in the place of an empty list, as clients written in Go send it', () => {
    assert.deepEqual(parse({ ...image, layers: null, manifests: null, subject: null }, IMAGE).blobs, [config])
    assert.deepEqual(parse({ schemaVersion: 2, manifests: null, layers: null, annotations: null }, INDEX).manifests, [])
  })

  it('takes the artifact type from the manifest, otherwise from its config; an index may have none', () => {
    assert.equal(parse({ ...image, artifactType: 'a/b' }, IMAGE).artifactType, 'a/b')
    assert.equal(parse(image, IMAGE).artifactType, config.mediaType)
    assert.equal(parse({ schemaVersion: 2, manifests: [] }, INDEX).artifactType, undefined)
  })

  it('refuses invalid manifests', () => {
    const deep = `${'['.repeat(100_000)}${']'.repeat(100_000)}`
    for (const [document, header] of [
      ['', IMAGE],
      ['{', IMAGE],
      ['null', IMAGE],
      [deep, IMAGE],
      [{}, IMAGE],
      [{ ...image, schemaVersion: 1 }, IMAGE],
      [{ ...image, schemaVersion: '2' }, IMAGE],
      [{ ...image, mediaType: DOCKER }, IMAGE],
      [image, 'application/vnd.docker.distribution.manifest.v1+prettyjws'],
      [{ ...image, config: undefined }, IMAGE],
      [{ ...image, config: [] }, IMAGE],
      [{ ...image, layers: {} }, IMAGE],
      [{ ...image, layers: [null] }, IMAGE],
      [{ ...image, layers: [{ ...layer, size: -1 }] }, IMAGE],
      [{ ...image, layers: [{ ...layer, size: 1.5 }] }, IMAGE],
      [{ ...image, layers: [{ ...layer, digest: A.toUpperCase() }] }, IMAGE],
      [{ ...image, layers: [{ ...layer, digest: 'md5:00' }] }, IMAGE],
      [{ ...image, layers: [{ ...layer, mediaType: '' }] }, IMAGE],
      [{ ...image, layers: Array.from({ length: 10_001 }, () => layer) }, IMAGE],
      [{ ...image, annotations: { a: 1 } }, IMAGE],
      [{ ...image, annotations: 'x' }, IMAGE],
      [{ ...image, subject: 'x' }, IMAGE],
      [{ ...image, manifests: [] }, IMAGE],
      [{ schemaVersion: 2, manifests: [], layers: [] }, INDEX],
      [{ schemaVersion: 2 }, INDEX],
    ] as const)
      assert.throws(
        () => parse(document, header),
        (error) => error instanceof RegistryError && error.kind === 'invalid',
        JSON.stringify(document).slice(0, 200),
      )
  })

  it('gives a record that contains the fields for lists of referrers', () => {
    const subject = { mediaType: IMAGE, digest: A, size: 9 }
    const referring = parse({ ...image, subject, annotations: { a: 'b' } }, IMAGE)
    const { about, ...entry } = readEntry(entryOf(referring, 5))
    assert.deepEqual(
      about?.layers?.map(({ digest }) => digest),
      [B],
    )
    assert.deepEqual(entry, {
      mediaType: IMAGE,
      size: 5,
      artifactType: config.mediaType,
      subject: A,
      annotations: { a: 'b' },
      references: [A, B],
    })
    assert.equal(readEntry(entryOf(parse({ ...image, annotations: { a: 'b' } }, IMAGE), 5)).annotations, undefined)
  })
})

describe('names in image repositories', () => {
  it('are accepted or refused by the OCI grammar', () => {
    for (const name of ['a', 'library/nginx', 'a.b/c_d/e__f/g---h', '0/1', 'a'.repeat(255)])
      assert.equal(checkName(name), name)
    for (const name of [
      '',
      'A',
      '-a',
      'a-',
      'a..b',
      'a___b',
      'a/',
      '/a',
      'a//b',
      '_blobs',
      'a/_blobs',
      'a b',
      'é',
      'a'.repeat(256),
    ])
      assert.throws(() => checkName(name), { code: 'NAME_INVALID' }, name)
  })

  it('tags and digests are accepted or refused by the OCI grammar', () => {
    for (const tag of ['latest', 'V1.0_x-y', '_', 'a'.repeat(128)]) assert.equal(checkTag(tag), tag)
    for (const tag of ['', '.a', '-a', 'a/b', 'a:b', 'a'.repeat(129)]) assert.throws(() => checkTag(tag), tag)
    for (const digest of [A, B]) assert.equal(checkDigest(digest), digest)
    for (const digest of ['', 'sha256:', `${A}0`, A.toUpperCase(), `sha512:${'a'.repeat(64)}`, `md5:${'a'.repeat(32)}`])
      assert.throws(() => checkDigest(digest), { code: 'DIGEST_INVALID' }, digest)
  })

  it('are matched quickly, whatever they contain', () => {
    const before = performance.now()
    assert.throws(() => checkName(`${'a-'.repeat(127)}!`))
    assert.ok(performance.now() - before < 5000)
  })
})

describe('pages of a list', () => {
  const ask = (query: string) => parsePageQuery(new URLSearchParams(query), 3)
  const all = ['a', 'b', 'c', 'd']

  it('contain n entries after the last one, which need not exist', () => {
    assert.deepEqual(pageOf(all, ask('')), { entries: ['a', 'b', 'c'], next: true })
    assert.deepEqual(pageOf(all, ask('n=2&last=b')), { entries: ['c', 'd'], next: false })
    assert.deepEqual(pageOf(all, ask('last=bb')), { entries: ['c', 'd'], next: false })
    assert.deepEqual(pageOf(all, ask('last=z')), { entries: [], next: false })
    assert.deepEqual(pageOf(all, ask('n=0')), { entries: [], next: false })
  })

  it('require ?n= to be a number', () => {
    for (const query of ['n=-1', 'n=x', 'n=', 'n=1e3']) assert.throws(() => ask(query), { code: 'SIZE_INVALID' }, query)
  })

  it('link to the next page, whatever characters the last entry has', () => {
    const link = nextPageLink('/v2/a/referrers/x', ask('n=2'), A, { artifactType: 'a/b+c>; rel="evil"' })
    assert.equal(
      new URL(link.slice(1, link.indexOf('>')), 'http://x').searchParams.get('artifactType'),
      'a/b+c>; rel="evil"',
    )
  })
})

describe('the challenge for a token', () => {
  it('requests the scope that the request needs, and contains no text that a header cannot hold', () => {
    const scope = (method: string, target: string) => /scope="([^"]*)"/.exec(challenge(requestOf(method, target)))?.[1]
    assert.equal(scope('GET', '/v2/key/a/b/manifests/latest'), 'repository:key/a/b:pull')
    assert.equal(scope('PUT', '/v2/key/a/manifests/latest'), 'repository:key/a:pull,push')
    assert.equal(scope('DELETE', '/v2/key/a/manifests/latest'), 'repository:key/a:delete')
    assert.equal(
      scope('POST', '/v2/key/a/blobs/uploads/?mount=x&from=key%2Fb'),
      'repository:key/a:pull,push repository:key/b:pull',
    )
    assert.equal(scope('POST', '/v2/key/a/blobs/uploads/?mount=x&from=%22%0d%0aevil'), 'repository:key/a:pull,push')
    assert.equal(scope('GET', '/v2/'), undefined)
  })
})

function parse(document: unknown, header: string | undefined) {
  const text = typeof document === 'string' ? document : JSON.stringify(document)
  return parseManifest(Buffer.from(text), header)
}

it("a manifest's record loses its annotations and nothing else, also if they look like its other fields", () => {
  const annotations = { references: '[', ',"references":[': '},"references":[],"annotations":{' }
  const [first, last] = [
    { artifactType: ',"annotations":{', subject: 'a' },
    { references: ['b'], chart: { name: 'c', annotations } },
  ]
  const plain = JSON.stringify({ ...first, ...last })
  assert.equal(withoutAnnotations(JSON.stringify({ ...first, annotations, ...last })), plain)
  assert.equal(withoutAnnotations(plain), plain)
})
