/** Images from an upstream registry: manifests byte for byte, revalidation of tags, tokens, and names that must stay private. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { until } from '../../../support/fleet.js'
import { IMPATIENT, MemoryFleet } from '../../../support/memory-fleet.js'
import { digestOf, IMAGE, INDEX, type OciRegistry, ociRegistry } from '../../../support/oci-registry.js'
import { ORIGIN } from '../../../support/request.js'
import {
  type Answer,
  bytes,
  forbiddenUpstream,
  gated,
  half,
  hang,
  scriptedUpstream,
  status,
} from '../../../support/upstream.js'

const NAME = 'team/app'
const LAYER = randomBytes(300_000)
const SIDES = ['primary', 'node'] as const

interface Asked {
  side?: 'primary' | 'node'
  key?: string
  method?: string
  headers?: Record<string, string>
}

describe('images from an upstream', () => {
  let upstream: OciRegistry
  let fleet: MemoryFleet
  const get = (path: string, { side = 'primary', key = 'remote', ...more }: Asked = {}) =>
    fleet.client(side)(`${ORIGIN}/v2/${key}/${path}`, more)
  const digest = async (reference: string, asked: Asked = {}) =>
    (await get(`${NAME}/manifests/${reference}`, asked)).headers.get('docker-content-digest')
  const manifests = (reference: string) => upstream.count(`/v2/${NAME}/manifests/${reference}`)
  const head = () => fleet.ledger.state.head.number
  /** Waits until a revalidation in the background has finished. */
  const settled = (reference: string, name = NAME) =>
    until(async () => {
      const record = fleet.ledger.state.repository('remote')
      const opened = record && fleet.primary.repository(record, fleet.gate.anonymous)
      return opened?.upstream?.freshness(name, reference)?.ageSeconds === 0
    })

  beforeEach(async () => {
    upstream = await ociRegistry()
    fleet = await MemoryFleet.open(IMPATIENT)
    await fleet.repository('remote', 'oci', { type: 'remote', upstream: upstream.url, metadataTtlSeconds: 60 })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
    assert.deepEqual(
      fleet.failures.filter((error) => !/upstream/i.test(String(error))),
      [],
    )
  })

  it('primary and node serve a complete image with one request for each manifest and blob', async () => {
    const image = upstream.image(NAME, 'v1', LAYER)
    for (const side of ['node', 'primary'] as const)
      for (const reference of ['v1', image.digest]) {
        const reply = await get(`${NAME}/manifests/${reference}`, { side })
        assert.equal(reply.status, 200)
        assert.equal(reply.headers.get('content-type'), IMAGE)
        assert.equal(reply.headers.get('docker-content-digest'), image.digest)
        const document = Buffer.from(await reply.arrayBuffer())
        assert.equal(digestOf(document), image.digest)
        const { config, layers } = JSON.parse(document.toString()) as {
          config: { digest: string }
          layers: { digest: string }[]
        }
        for (const each of [config, ...layers]) {
          const blob = await get(`${NAME}/blobs/${each.digest}`, { side })
          assert.equal(blob.headers.get('docker-content-digest'), each.digest)
          assert.equal(digestOf(new Uint8Array(await blob.arrayBuffer())), each.digest)
        }
      }
    assert.equal(upstream.asked.length, 3, 'one manifest, one config, one layer')
    assert.match(upstream.asked[0]?.headers.accept ?? '', /oci\.image\.index.*|docker\.distribution\.manifest\.list/)
  })

  it('a client gets a layer while it is still arriving', async () => {
    upstream.image(NAME, 'v1', LAYER)
    const layer = upstream.blob(LAYER)
    const { answer, open } = gated(LAYER, 200_000)
    upstream.answer(`/v2/${NAME}/blobs/${layer.digest}`, answer)
    const record = fleet.ledger.state.repository('remote')
    const opened = record && fleet.primary.repository(record, fleet.gate.anonymous)
    const arriving = await opened?.fileOrArrival(`${NAME}/blobs/${layer.digest}`)
    assert.ok(arriving && 'read' in arriving)
    assert.equal(await arriving.begun(), undefined)
    // The headers of the reply do not wait for the end either.
    const reply = await get(`${NAME}/blobs/${layer.digest}`, { method: 'HEAD' })
    assert.equal(reply.status, 200)
    open()
    assert.equal((await arriving.done).size, LAYER.length)
    assert.equal(upstream.count(`/v2/${NAME}/blobs/${layer.digest}`), 1)
  })

  it('indexes, their images and Docker’s own media types are served unchanged', async () => {
    const docker = 'application/vnd.docker.distribution.manifest.v2+json'
    const config = upstream.blob(Buffer.from('{}'), 'application/vnd.docker.container.image.v1+json')
    const foreign = 'application/vnd.docker.image.rootfs.foreign.diff.tar.gzip'
    const layers = [
      { mediaType: foreign, digest: `sha256:${'1'.repeat(64)}`, size: 9, urls: ['https://example.test/l'] },
    ]
    const old = upstream.manifest(NAME, { schemaVersion: 2, mediaType: docker, config, layers })
    const image = upstream.image(NAME, 'amd64', LAYER)
    for (const mediaType of [INDEX, 'application/vnd.docker.distribution.manifest.list.v2+json']) {
      const index = upstream.manifest(NAME, { schemaVersion: 2, mediaType, manifests: [image, old] }, 'all')
      const reply = await get(`${NAME}/manifests/${index.digest}`, { side: 'node' })
      assert.equal(reply.headers.get('content-type'), mediaType)
      assert.equal(digestOf(new Uint8Array(await reply.arrayBuffer())), index.digest)
    }
    assert.equal((await get(`${NAME}/manifests/${old.digest}`)).headers.get('content-type'), docker)
  })

  it('a manifest without a media type gets the one from the upstream’s header', async () => {
    const made = upstream.manifest(NAME, { schemaVersion: 2, manifests: [] }, 'bare')
    upstream.answer(
      `/v2/${NAME}/manifests/bare`,
      bytes(Buffer.from('{"schemaVersion":2,"manifests":[]}'), { 'content-type': `${INDEX}; charset=utf-8` }),
    )
    assert.equal((await get(`${NAME}/manifests/bare`)).headers.get('content-type'), INDEX)
    assert.notEqual(await digest('bare'), made.digest)
  })

  it('a manifest can also be read by the path of its file', async () => {
    const image = upstream.image(NAME, 'v1', LAYER)
    const reply = await fleet.client('node')(`${ORIGIN}/repository/remote/${NAME}/manifests/${image.digest}`)
    assert.equal(digestOf(new Uint8Array(await reply.arrayBuffer())), image.digest)
  })

  it('sha512 digests are verified', async () => {
    const name = `sha512:${createHash('sha512').update(LAYER).digest('hex')}`
    upstream.answer(`/v2/${NAME}/blobs/${name}`, bytes(LAYER))
    const found = await get(`${NAME}/blobs/${name}`, { side: 'node' })
    assert.equal(found.headers.get('docker-content-digest'), name)
    assert.deepEqual(Buffer.from(await found.arrayBuffer()), LAYER)
    const other = `sha512:${'0'.repeat(128)}`
    upstream.answer(`/v2/${NAME}/blobs/${other}`, bytes(Buffer.from('short')))
    assert.equal((await get(`${NAME}/blobs/${other}`)).status, 502)
  })

  const methods = () => upstream.asked.map(({ method }) => method)

  it('after the time to live, a tag is checked by HEAD, which counts towards no quota, and fetched only if it moved', async () => {
    const image = upstream.image(NAME, 'v1', LAYER)
    await digest('v1')
    const before = head()
    fleet.nowMs += 59_000
    await digest('v1')
    assert.deepEqual(methods(), ['GET'])
    fleet.nowMs += 2_000
    assert.equal(await digest('v1'), image.digest)
    assert.deepEqual(methods(), ['GET', 'HEAD'])
    assert.equal(head(), before)
    const moved = upstream.image(NAME, 'v1', randomBytes(10))
    fleet.nowMs += 61_000
    assert.equal(await digest('v1'), moved.digest)
    assert.deepEqual(methods(), ['GET', 'HEAD', 'HEAD', 'GET'])
  })

  for (const [what, answer] of [
    ['refuses HEAD', status(405)],
    ['does not know HEAD', status(501)],
    ['answers HEAD without a digest', status(200)],
  ] as const)
    it(`a tag is revalidated by GET if the upstream ${what}`, async () => {
      const image = upstream.image(NAME, 'v1', LAYER)
      await digest('v1')
      upstream.answer(`/v2/${NAME}/manifests/v1`, (request, response, nth) =>
        request.method === 'HEAD'
          ? answer(request, response, nth)
          : response.writeHead(request.headers['if-none-match'] === `"${image.digest}"` ? 304 : 500).end(),
      )
      fleet.nowMs += 61_000
      const reply = await get(`${NAME}/manifests/v1`)
      assert.equal(reply.headers.get('docker-content-digest'), image.digest)
      assert.equal(reply.headers.get('warning'), null)
      assert.deepEqual(methods(), ['GET', 'HEAD', 'GET'])
    })

  it('a used-up quota delays neither layers nor other accounts', async () => {
    upstream.image(NAME, 'v1', LAYER)
    await digest('v1')
    upstream.answer(`/v2/${NAME}/manifests/v2`, status(429, { 'retry-after': '3600' }))
    const busy = await get(`${NAME}/manifests/v2`)
    assert.equal(busy.status, 503)
    assert.equal(busy.headers.get('retry-after'), '3600')
    assert.equal((await get(`${NAME}/manifests/v3`)).status, 503)
    assert.equal(manifests('v3'), 0)
    assert.equal((await get(`${NAME}/blobs/${digestOf(LAYER)}`)).status, 200)
    await fleet.repository('paid', 'oci', { type: 'remote', upstream: upstream.url })
    fleet.credentials.set('scope-of-paid', 'Basic c2VjcmV0OnNlY3JldA==')
    assert.equal((await get(`${NAME}/manifests/v1`, { key: 'paid' })).status, 200)
    fleet.nowMs += 61_000
    assert.equal((await get(`${NAME}/manifests/v1`)).headers.get('warning'), null)
  })

  it('an unchanged manifest without a validator makes no entry in the log', async () => {
    const image = upstream.image(NAME, 'v1', LAYER)
    const document = await (await get(`${NAME}/manifests/${image.digest}`)).arrayBuffer()
    upstream.answer(`/v2/${NAME}/manifests/v1`, bytes(new Uint8Array(document), { 'content-type': IMAGE }))
    await digest('v1')
    const before = head()
    fleet.nowMs += 61_000
    await digest('v1')
    assert.deepEqual(methods().slice(1), ['GET', 'HEAD', 'GET'])
    assert.equal(head(), before)
  })

  it('a manifest by digest is never requested again', async () => {
    const image = upstream.image(NAME, 'v1', LAYER)
    for (const side of SIDES) await digest(image.digest, { side })
    fleet.nowMs += 365 * 86_400_000
    for (const side of SIDES) await digest(image.digest, { side })
    assert.equal(upstream.asked.length, 1)
  })

  it('the first reader after the time to live sees that a tag moved', async () => {
    const first = upstream.image(NAME, 'latest', LAYER)
    assert.equal(await digest('latest', { side: 'node' }), first.digest)
    const second = upstream.image(NAME, 'latest', randomBytes(100))
    fleet.nowMs += 61_000
    assert.equal(await digest('latest', { side: 'node' }), second.digest)
    assert.equal((await get(`${NAME}/manifests/${first.digest}`, { side: 'node' })).status, 200)
  })

  it('a request for one tag does not fetch the other tags of the image', async () => {
    upstream.image(NAME, 'a', LAYER)
    upstream.image(NAME, 'b', randomBytes(10))
    for (const tag of ['a', 'b']) await digest(tag)
    fleet.nowMs += 61_000
    await digest('a')
    await settled('a')
    assert.equal(manifests('b'), 1)
  })

  for (const [what, answer] of [
    ['fails', status(500)],
    ['hangs', hang],
    ['answers nonsense', bytes(Buffer.from('<html>'))],
    ['limits', status(429, { 'retry-after': '60' })],
    ['forgets the tag', status(404)],
  ] as const)
    it(`a stored image is served when the upstream ${what}`, async () => {
      const image = upstream.image(NAME, 'v1', LAYER)
      for (const side of SIDES) await digest('v1', { side })
      upstream.answer(`/v2/${NAME}/manifests/v1`, answer)
      fleet.nowMs += 10 * 86_400_000
      for (const side of SIDES) assert.equal(await digest('v1', { side }), image.digest)
      await upstream.askedFor(`/v2/${NAME}/manifests/v1`, 2)
      if (what === 'forgets the tag') return settled('v1')
      for (const side of SIDES)
        await until(async () => {
          const reply = await get(`${NAME}/manifests/v1`, { side })
          return (
            /^299 - .*stale/i.test(reply.headers.get('warning') ?? '') &&
            reply.headers.get('age') === String(10 * 86_400)
          )
        })
    })

  it('an image that is not stored is a 503 with the time to retry after, as an OCI error', async () => {
    upstream.answer(`/v2/${NAME}/manifests/v1`, status(429, { 'retry-after': '90' }))
    const reply = await get(`${NAME}/manifests/v1`, { side: 'node' })
    assert.equal(reply.status, 503)
    assert.equal(reply.headers.get('retry-after'), '90')
    assert.ok(((await reply.json()) as { errors: unknown[] }).errors.length)
  })

  it('a missing image is requested once', async () => {
    for (let i = 0; i < 3; i++)
      for (const side of SIDES) {
        const reply = await get(`${NAME}/manifests/v9`, { side })
        assert.equal(reply.status, 404)
        assert.match(await reply.text(), /MANIFEST_UNKNOWN/)
        assert.match(await (await get(`${NAME}/blobs/sha256:${'0'.repeat(64)}`, { side })).text(), /BLOB_UNKNOWN/)
      }
    assert.equal(upstream.asked.length, 2)
  })

  it('concurrent requests for an unknown tag cause one request to the upstream', async () => {
    const image = upstream.image(NAME, 'v1', LAYER)
    const all = Array.from({ length: 40 }, (_, i) => digest('v1', { side: i % 2 === 0 ? 'primary' : 'node' }))
    for (const found of await Promise.all(all)) assert.equal(found, image.digest)
    assert.equal(manifests('v1'), 1)
  })

  const wrong: [string, Answer][] = [
    ['has another digest than it says', bytes(manifestLike('a'), { 'docker-content-digest': digestOf(LAYER) })],
    ['is no manifest', bytes(Buffer.from('{"schemaVersion":1,"fsLayers":[]}'))],
    ['is a page', bytes(Buffer.from('<html>down</html>'), { 'content-type': 'text/html' })],
    ['breaks off', half(manifestLike('b'))],
  ]
  for (const [what, answer] of wrong)
    it(`a manifest that ${what} is an error, and nothing is recorded`, async () => {
      upstream.answer(`/v2/${NAME}/manifests/v1`, answer)
      for (const side of SIDES) {
        const { status: code } = await get(`${NAME}/manifests/v1`, { side })
        assert.ok(code === 502 || code === 503, String(code))
      }
      assert.equal(await fleet.ledger.state.package('scope-of-remote', NAME), undefined)
    })

  it('bytes that do not match their digest are an error, and not stored', async () => {
    const { digest: name } = upstream.blob(LAYER)
    upstream.answer(`/v2/${NAME}/manifests/${name}`, bytes(manifestLike('c')))
    assert.equal((await get(`${NAME}/manifests/${name}`)).status, 502)
    const answers: Answer[] = [bytes(randomBytes(300_000)), half(LAYER), bytes(LAYER.subarray(1))]
    for (const answer of answers) {
      upstream.answer(`/v2/${NAME}/blobs/${name}`, answer)
      for (const side of SIDES)
        await assert.rejects(async () => {
          const reply = await get(`${NAME}/blobs/${name}`, { side })
          const body = await reply.arrayBuffer()
          if (reply.status >= 400 || body.byteLength !== LAYER.length) throw new Error('not whole')
        })
    }
    assert.equal(await fleet.ledger.state.file('scope-of-remote', `${NAME}/blobs/${name}`), undefined)
  })

  it('blobs at another host are downloaded without credentials', async () => {
    const storage = await scriptedUpstream()
    fleet.credentials.set('scope-of-remote', 'Basic c2VjcmV0OnNlY3JldA==')
    upstream.image(NAME, 'v1', LAYER)
    const name = digestOf(LAYER)
    upstream.storage = storage.url
    storage.answer(`/${name}`, bytes(LAYER))
    assert.equal((await get(`${NAME}/blobs/${name}`)).status, 200)
    assert.equal(upstream.asked[0]?.headers.authorization, 'Basic c2VjcmV0OnNlY3JldA==')
    assert.equal(storage.asked[0]?.headers.authorization, undefined)
    await storage.close()
  })

  it('a node that is cut off serves stored images, and says that others are unavailable', async () => {
    const image = upstream.image(NAME, 'v1', LAYER)
    await digest('v1')
    await get(`${NAME}/blobs/${digestOf(LAYER)}`)
    fleet.cutOff = true
    assert.equal(await digest('v1', { side: 'node' }), image.digest)
    assert.equal(await digest(image.digest, { side: 'node' }), image.digest)
    assert.equal((await get(`${NAME}/blobs/${digestOf(LAYER)}`, { side: 'node' })).status, 200)
    assert.deepEqual(await tags({ side: 'node' }), ['v1'])
    assert.equal((await get(`${NAME}/manifests/v2`, { side: 'node' })).status, 503)
    assert.equal((await get(`${NAME}/referrers/${image.digest}`, { side: 'node' })).status, 503)
  })

  it('blocked images are refused and reserved names are not looked up, while others are revalidated as usual', async () => {
    const blocked = [{ name: 'team/bad', reason: 'it is bad' }]
    const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: ['inside/*'], mergedNames: [] }
    await fleet.repository('ruled', 'oci', { type: 'remote', upstream: upstream.url, rules })
    for (const name of [NAME, 'team/bad', 'inside/app']) upstream.image(name, 'v1', LAYER)
    for (const side of SIDES) {
      const asked = { key: 'ruled', side }
      assert.equal((await get('team/bad/manifests/v1', asked)).status, 403)
      assert.equal((await get('inside/app/manifests/v1', asked)).status, 404)
      assert.equal((await get(`inside/app/blobs/${digestOf(LAYER)}`, asked)).status, 404)
      assert.equal((await get(`${NAME}/manifests/v1`, asked)).status, 200)
      assert.equal((await get(`${NAME}/blobs/${digestOf(LAYER)}`, asked)).status, 200)
    }
    assert.equal(upstream.asked.filter(({ path }) => path.includes('inside')).length, 0)
    const second = upstream.image(NAME, 'v1', randomBytes(10))
    fleet.nowMs += 61_000
    await digest('v1', { key: 'ruled' })
    await until(async () => (await digest('v1', { key: 'ruled' })) === second.digest)
  })

  it('pushing to a remote repository is refused', async () => {
    const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const reply = await ann(`${ORIGIN}/v2/remote/${NAME}/blobs/uploads/`, { method: 'POST' })
    assert.equal(reply.status, 405)
  })

  async function tags(asked: Asked = {}): Promise<string[]> {
    const reply = await get(`${NAME}/tags/list`, asked)
    assert.equal(reply.status, 200)
    return ((await reply.json()) as { tags: string[] }).tags
  }

  describe('tags of an upstream', () => {
    it('all pages of the upstream’s tags are listed', async () => {
      upstream.page = 2
      for (const tag of ['a', 'b', 'c', 'd', 'e']) upstream.image(NAME, tag, LAYER)
      for (const side of SIDES) assert.deepEqual(await tags({ side }), ['a', 'b', 'c', 'd', 'e'])
      assert.equal(upstream.asked.length, 3)
      assert.equal(manifests('a'), 0)
    })

    it('stored tags are listed if the upstream is unavailable and its list was never read', async () => {
      upstream.image(NAME, 'v1', LAYER)
      upstream.image(NAME, 'v2', LAYER)
      await digest('v1')
      upstream.answer(`/v2/${NAME}/tags/list?n=1000`, status(500))
      assert.deepEqual(await tags(), ['v1'])
      assert.equal((await get('team/other/tags/list')).status, 404)
    })

    it('an old list is marked while the upstream is unavailable, and renewed afterwards', async () => {
      upstream.image(NAME, 'v1', LAYER)
      assert.deepEqual(await tags(), ['v1'])
      upstream.answer(`/v2/${NAME}/tags/list?n=1000`, hang)
      fleet.nowMs += 61_000
      assert.deepEqual(await tags(), ['v1'])
      await until(async () => (await get(`${NAME}/tags/list`)).headers.has('warning'))
    })

    it('a next page at another host is not requested', async () => {
      upstream.answer(
        `/v2/${NAME}/tags/list?n=1000`,
        bytes(Buffer.from('{"tags":["a"]}'), { link: '<http://example.test/next>; rel="next"' }),
      )
      assert.equal((await get(`${NAME}/tags/list`)).status, 502)
    })

    it('an endless list is given up', async () => {
      const path = `/v2/${NAME}/tags/list?n=1000`
      upstream.answer(path, bytes(Buffer.from('{"tags":["a"]}'), { link: `<${path}>; rel="next"` }))
      assert.equal((await get(`${NAME}/tags/list`)).status, 502)
    })
  })

  it('the catalogue lists stored images', async () => {
    upstream.image(NAME, 'v1', LAYER)
    upstream.image('team/other', 'v1', LAYER)
    await digest('v1')
    await get(`${NAME}/blobs/${digestOf(LAYER)}`)
    const reply = await fleet.client('node')(`${ORIGIN}/repository/remote/v2/_catalog`)
    assert.deepEqual(await reply.json(), { repositories: [NAME] })
  })

  describe('referrers of an upstream', () => {
    const found = async (subject: string, { type, ...asked }: Asked & { type?: string } = {}) => {
      const query = type === undefined ? '' : `?artifactType=${encodeURIComponent(type)}`
      const reply = await get(`${NAME}/referrers/${subject}${query}`, asked)
      assert.equal(reply.status, 200)
      return ((await reply.json()) as { manifests: { digest: string }[] }).manifests.map((each) => each.digest)
    }
    const [A, B] = ['application/vnd.example.a', 'application/vnd.example.b']

    it('referrers come from the upstream, are filtered here, and are revalidated', async () => {
      const subject = upstream.image(NAME, 'v1', LAYER)
      const a = upstream.image(NAME, 'sig-a', LAYER, { subject, artifactType: A })
      const b = upstream.image(NAME, 'sig-b', LAYER, { subject, artifactType: B })
      for (const side of SIDES) {
        assert.deepEqual(await found(subject.digest, { side }), [a.digest, b.digest])
        assert.deepEqual(await found(subject.digest, { side, type: B }), [b.digest])
      }
      assert.equal(upstream.asked.length, 1)
      const c = upstream.image(NAME, 'sig-c', LAYER, { subject, artifactType: A, annotations: { n: 'c' } })
      fleet.nowMs += 61_000
      await found(subject.digest)
      await until(async () => (await found(subject.digest)).includes(c.digest))
      upstream.answer(`/v2/${NAME}/referrers/${subject.digest}`, status(500))
      fleet.nowMs += 61_000
      assert.equal((await found(subject.digest, { side: 'node' })).length, 3)
    })

    it('referrers are read from their tag if the upstream does not know the API', async () => {
      upstream.old = true
      const subject = upstream.image(NAME, 'v1', LAYER)
      const signature = upstream.image(NAME, 'sig', LAYER, { artifactType: A })
      assert.deepEqual(await found(subject.digest), [])
      const listed = { ...signature, artifactType: A }
      const document = { schemaVersion: 2, mediaType: INDEX, manifests: [listed, { nonsense: true }] }
      upstream.manifest(NAME, document, subject.digest.replace(':', '-'))
      fleet.nowMs += 61_000
      assert.deepEqual(await found(subject.digest), [signature.digest])
    })
  })

  describe('referrers of upstreams without the API', () => {
    const empty = async (subject: string) => {
      const reply = await get(`${NAME}/referrers/${subject}`)
      assert.equal(reply.status, 200, await reply.clone().text())
      return ((await reply.json()) as { manifests: unknown[] }).manifests
    }
    const tagOf = (subject: string) => subject.replace(':', '-')

    for (const [what, answer] of [
      ['400', status(400)],
      ['404', status(404)],
      ['406', status(406)],
      ['a page', bytes(Buffer.from('<html>'), { 'content-type': 'text/html' })],
      ['some other document', bytes(Buffer.from('{"errors":[]}'))],
    ] as const)
      it(`referrers are read from their tag after ${what}, and are empty if the tag answers the same`, async () => {
        const subject = upstream.image(NAME, 'v1', LAYER)
        const signature = upstream.image(NAME, 'sig', LAYER, { artifactType: 'application/vnd.example.a' })
        for (const each of [subject, signature]) upstream.answer(`/v2/${NAME}/referrers/${each.digest}`, answer)
        upstream.manifest(NAME, { schemaVersion: 2, mediaType: INDEX, manifests: [signature] }, tagOf(subject.digest))
        upstream.answer(`/v2/${NAME}/manifests/${tagOf(signature.digest)}`, answer)
        assert.equal((await empty(subject.digest)).length, 1)
        assert.deepEqual(await empty(signature.digest), [])
      })

    it('referrers are empty if the tag leads to the subject itself', async () => {
      upstream.old = true
      const platform = upstream.image(NAME, 'amd64', LAYER)
      const index = upstream.manifest(NAME, { schemaVersion: 2, mediaType: INDEX, manifests: [platform] }, 'v1')
      for (const { digest: subject } of [platform, index]) {
        const itself = await (await get(`${NAME}/manifests/${subject}`)).arrayBuffer()
        upstream.answer(`/v2/${NAME}/manifests/${tagOf(subject)}`, bytes(new Uint8Array(itself)))
        assert.deepEqual(await empty(subject), [])
      }
    })

    it('the tag for referrers has the first 64 characters of a longer digest', async () => {
      upstream.old = true
      assert.deepEqual(await empty(`sha512:${'ab'.repeat(64)}`), [])
      assert.equal(manifests(`sha512-${'ab'.repeat(32)}`), 1)
    })
  })

  describe('upstreams that demand tokens', () => {
    beforeEach(() => {
      upstream.realm = `${upstream.url}token`
    })
    const realm = () => upstream.asked.filter(({ path }) => path.startsWith('/token'))

    it('an anonymous pull uses one token for each image', async () => {
      const image = upstream.image(NAME, 'v1', LAYER)
      upstream.image('team/other', 'v1', LAYER)
      assert.equal(await digest('v1'), image.digest)
      assert.equal((await get(`${NAME}/blobs/${digestOf(LAYER)}`)).status, 200)
      assert.deepEqual(await tags(), ['v1'])
      assert.equal((await get('team/other/manifests/v1')).status, 200)
      assert.deepEqual(
        realm().map(({ path }) => new URLSearchParams(path.slice(path.indexOf('?'))).get('scope')),
        [`repository:${NAME}:pull`, 'repository:team/other:pull'],
      )
      assert.ok(realm().every(({ headers }) => headers.authorization === undefined))
    })

    it('the realm gets the repository’s credentials, and the upstream gets the token', async () => {
      fleet.credentials.set('scope-of-remote', 'Basic c2VjcmV0OnNlY3JldA==')
      upstream.image(NAME, 'v1', LAYER)
      await digest('v1')
      assert.equal(realm()[0]?.headers.authorization, 'Basic c2VjcmV0OnNlY3JldA==')
      assert.equal(upstream.asked.at(-1)?.headers.authorization, 'Bearer token-1')
    })

    it('an invalid token is replaced once', async () => {
      upstream.image(NAME, 'v1', LAYER)
      await digest('v1')
      upstream.tokens.clear()
      assert.equal((await get(`${NAME}/blobs/${digestOf(LAYER)}`)).status, 200)
      assert.equal(realm().length, 2)
    })

    it('a refusal despite a token means "not found", and is not retried endlessly', async () => {
      upstream.image(NAME, 'v1', LAYER)
      upstream.answer(`/v2/${NAME}/manifests/v1`, (_, response) =>
        response.writeHead(401, { 'www-authenticate': `Bearer realm="${upstream.realm}",service="test"` }).end(),
      )
      assert.equal((await get(`${NAME}/manifests/v1`)).status, 404)
      assert.equal(manifests('v1'), 2)
    })

    for (const [code, credentials, heard] of [
      [401, undefined, 404],
      [403, undefined, 404],
      [403, 'Basic c2VjcmV0OnNlY3JldA==', 404],
      [401, 'Basic c2VjcmV0OnNlY3JldA==', 502],
    ] as const)
      it(`a realm that answers ${code} ${credentials ? 'to credentials' : 'to an anonymous request'} leads to ${heard}`, async () => {
        upstream.image(NAME, 'v1', LAYER)
        if (credentials) fleet.credentials.set('scope-of-remote', credentials)
        upstream.answer(`/token?service=test&scope=${encodeURIComponent(`repository:${NAME}:pull`)}`, status(code))
        for (const side of SIDES) assert.equal((await get(`${NAME}/manifests/v1`, { side })).status, heard)
      })

    it('a realm at a forbidden address is not requested', async () => {
      upstream.image(NAME, 'v1', LAYER)
      const inside = await forbiddenUpstream()
      upstream.realm = `${inside.url}token`
      const reply = await get(`${NAME}/manifests/v1`)
      await inside.close()
      assert.equal(reply.status, 502)
      assert.match(await reply.text(), /not allowed/)
      assert.equal(inside.asked.length, 0)
    })

    for (const [what, answer] of [
      ['sends no token', bytes(Buffer.from('{}'))],
      ['sends something else', bytes(Buffer.from('<html>'))],
      ['is away', status(500)],
    ] as const)
      it(`a realm that ${what} is an error of the upstream`, async () => {
        upstream.image(NAME, 'v1', LAYER)
        const other = await scriptedUpstream(answer)
        upstream.realm = `${other.url}token`
        const { status: code } = await get(`${NAME}/manifests/v1`)
        assert.ok(code === 502 || code === 503, String(code))
        await other.close()
      })
  })

  describe('through a virtual repository', () => {
    beforeEach(async () => {
      await fleet.repository('own', 'oci')
      await fleet.repository('all', 'oci', { type: 'virtual', members: ['remote', 'own'] })
    })

    const publishOwn = async (name: string, scope = 'scope-of-own') => {
      const manifest = { package: name, version: digestOf(Buffer.from(name)), files: [], publishedAt: fleet.now() }
      const meta = `{"mediaType":"${IMAGE}","size":2,"references":[]}`
      await fleet.ledger.commit({ scope, steps: [{ kind: 'publish', manifest: { ...manifest, meta } }], by: 'ann' })
    }
    /** All requests that name an image. None of them may reach the upstream. */
    const askAll = async (name: string, key: string, side: 'primary' | 'node') => {
      const name64 = '1'.repeat(64)
      for (const path of ['manifests/v9', `manifests/sha256:${name64}`, `blobs/sha256:${name64}`, 'tags/list'])
        await get(`${name}/${path}`, { key, side })
      await get(`${name}/referrers/sha256:${name64}`, { key, side })
    }

    it('a name of a hosted member is never looked up at the upstream, by any request', async () => {
      await publishOwn(NAME)
      upstream.image(NAME, 'v9', LAYER)
      for (const side of SIDES) {
        await askAll(NAME, 'all', side)
        assert.equal((await get(`${NAME}/manifests/v9`, { key: 'all', side })).status, 404)
        assert.equal((await get(`${NAME}/blobs/${digestOf(LAYER)}`, { key: 'all', side })).status, 404)
      }
      assert.deepEqual(upstream.asked, [])
    })

    it('the same holds after everything was removed, for a user who may not read that member, and at a node that does not hold it', async () => {
      await publishOwn(NAME)
      const version = digestOf(Buffer.from(NAME))
      const steps = [{ kind: 'remove' as const, package: NAME, version }]
      await fleet.ledger.commit({ scope: 'scope-of-own', steps, by: 'ann' })
      await fleet.repository('secret', 'oci', { public: false })
      await fleet.repository('mixed', 'oci', { type: 'virtual', members: ['remote', 'secret'] })
      await publishOwn('inside', 'scope-of-secret')
      for (const side of SIDES) {
        await askAll(NAME, 'all', side)
        await askAll('inside', 'mixed', side)
      }
      fleet.notHeld.add('own')
      await askAll('unknown', 'all', 'node')
      assert.deepEqual(upstream.asked, [])
    })

    it('other names come from the first remote member that has them', async () => {
      const second = await ociRegistry()
      await fleet.repository('second', 'oci', { type: 'remote', upstream: second.url })
      await fleet.repository('both', 'oci', { type: 'virtual', members: ['own', 'remote', 'second'] })
      const first = upstream.image(NAME, 'v1', LAYER)
      second.image(NAME, 'v1', randomBytes(10))
      second.image(NAME, 'v2', randomBytes(10))
      const other = second.image('team/other', 'v1', randomBytes(20))
      for (const side of SIDES) {
        assert.equal(await digest('v1', { key: 'both', side }), first.digest)
        assert.equal((await get(`${NAME}/manifests/v2`, { key: 'both', side })).status, 404)
        const found = await get('team/other/manifests/v1', { key: 'both', side })
        assert.equal(found.headers.get('docker-content-digest'), other.digest)
        const { layers } = (await found.json()) as { layers: { digest: string }[] }
        assert.equal((await get(`team/other/blobs/${layers[0]?.digest}`, { key: 'both', side })).status, 200)
      }
      assert.equal(second.count(`/v2/${NAME}/manifests/v2`), 0)
      await second.close()
    })

    it('a member that refuses a name is skipped, unless it refuses the credentials', async () => {
      const second = await ociRegistry()
      await fleet.repository('second', 'oci', { type: 'remote', upstream: second.url })
      await fleet.repository('both', 'oci', { type: 'virtual', members: ['remote', 'second'] })
      const image = second.image(NAME, 'v1', LAYER)
      upstream.answer(`/v2/${NAME}/manifests/v1`, status(401))
      upstream.answer(`/v2/${NAME}/manifests/v2`, status(401))
      for (const side of SIDES) assert.equal(await digest('v1', { key: 'both', side }), image.digest)
      const before = second.asked.length
      fleet.credentials.set('scope-of-remote', 'Basic c2VjcmV0OnNlY3JldA==')
      assert.equal((await get(`${NAME}/manifests/v2`, { key: 'both' })).status, 502)
      assert.equal(second.asked.length, before)
      await second.close()
    })

    it('an image that is published during the request to the upstream is served from here', async () => {
      const { answer, open } = gated(manifestLike('raced'), 10)
      upstream.answer(`/v2/${NAME}/manifests/v1`, answer)
      const found = get(`${NAME}/manifests/v1`, { key: 'all' })
      await upstream.askedFor(`/v2/${NAME}/manifests/v1`, 1)
      await publishOwn(NAME)
      open()
      assert.equal((await found).status, 404)
    })

    it('a node that is cut off serves a stored image of a virtual repository', async () => {
      const image = upstream.image(NAME, 'v1', LAYER)
      await digest('v1', { key: 'all' })
      await get(`${NAME}/blobs/${digestOf(LAYER)}`, { key: 'all', side: 'node' })
      fleet.cutOff = true
      assert.equal(await digest('v1', { key: 'all', side: 'node' }), image.digest)
      assert.equal((await get(`${NAME}/blobs/${digestOf(LAYER)}`, { key: 'all', side: 'node' })).status, 200)
    })
  })
})

function manifestLike(note: string): Buffer {
  return Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests: [], annotations: { note } }))
}
