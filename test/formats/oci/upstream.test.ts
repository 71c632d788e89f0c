/** What a mirror of images tells clients beside the bytes, and the dialects that it understands. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { digestOf, INDEX, type OciRegistry, ociRegistry } from '../../support/oci-registry.js'
import { bytes } from '../../support/upstream.js'

const LAYER = Buffer.from('a layer')

describe('a remote repository of images', () => {
  let fleet: MemoryFleet
  let upstream: OciRegistry

  before(async () => {
    upstream = await ociRegistry()
    upstream.image('undated', '1', LAYER)
    upstream.date = new Date('2024-05-06T07:08:09Z')
    upstream.image('dated', '1', Buffer.from('another layer'))
    fleet = await MemoryFleet.open()
    await fleet.repository('far', 'oci', { type: 'remote', upstream: upstream.url })
    await fleet.repository('all', 'oci', { type: 'virtual', members: ['far'] })
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  for (const side of ['node', 'primary'] as const)
    it(`the ${side} sends Last-Modified only if the upstream has told a date`, async () => {
      const dateOf = async (path: string) => {
        const reply = await fleet.client(side)(path)
        assert.equal(reply.status, 200)
        await reply.arrayBuffer()
        return reply.headers.get('last-modified')
      }
      for (const key of ['far', 'all']) {
        assert.equal(await dateOf(`/v2/${key}/undated/manifests/1`), null)
        assert.equal(await dateOf(`/v2/${key}/undated/blobs/${digestOf(LAYER)}`), null)
        assert.equal(await dateOf(`/v2/${key}/dated/manifests/1`), 'Mon, 06 May 2024 07:08:09 GMT')
      }
    })

  it('Homebrew’s placeholder counts as no credentials, and another unknown token is still refused', async () => {
    await fleet.repository('closed', 'oci', { type: 'remote', upstream: upstream.url, public: false })
    const statusOf = async (token: string, path: string) => (await fleet.client('node', `Bearer ${token}`)(path)).status
    const blob = `undated/blobs/${digestOf(LAYER)}`
    assert.equal(await statusOf('QQ==', `/v2/far/${blob}`), 200)
    assert.equal(await statusOf('QQ==', `/repository/far/v2/${blob}`), 200)
    assert.equal(await statusOf('QQ==', `/v2/closed/${blob}`), 401)
    assert.equal(await statusOf('Qg==', `/v2/far/${blob}`), 401)
  })

  it('a manifest keeps the upstream’s Content-Type, although it names another type itself', async () => {
    const mediaType = 'application/vnd.docker.distribution.manifest.list.v2+json'
    const list = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, manifests: [] }))
    upstream.answer('/v2/odd/manifests/1', bytes(list, { 'content-type': INDEX }))
    const reply = await fleet.client('node')('/v2/all/odd/manifests/1')
    assert.deepEqual([reply.headers.get('content-type'), await reply.text()], [INDEX, String(list)])
  })

  it('an image in Docker’s schema 1 is refused with that reason', async () => {
    const headers = { 'content-type': 'application/vnd.docker.distribution.manifest.v1+prettyjws' }
    upstream.answer('/v2/ancient/manifests/1', bytes(Buffer.from('{"schemaVersion":1}'), headers))
    assert.match(await (await fleet.client('primary')('/v2/far/ancient/manifests/1')).text(), /obsolete schema 1/)
  })

  it('all tags are listed although the upstream cuts its list off without a link', async () => {
    const all = Array.from({ length: 2000 }, (_, i) => `v${1000 + i}`)
    const page = (from: number) => bytes(Buffer.from(JSON.stringify({ tags: all.slice(from, from + 1000) })))
    for (const [query, from] of [
      ['', 0],
      ['&last=v1999', 1000],
      ['&last=v2999', 2000],
    ] as const)
      upstream.answer(`/v2/many/tags/list?n=1000${query}`, page(from))
    const get = fleet.client('node')
    const first = await get('/v2/all/many/tags/list?n=1500')
    const rest = await get(/<(.*)>/.exec(first.headers.get('link') ?? '')?.[1] ?? assert.fail())
    const pages = (await Promise.all([first.json(), rest.json()])) as { tags: string[] }[]
    assert.deepEqual(
      pages.flatMap(({ tags }) => tags),
      all,
    )
  })

  it('a name with capital letters is the same image, also for a block', async () => {
    assert.equal((await fleet.client('node')('/v2/all/Dated/manifests/1')).status, 200)
    const blocked = [{ name: 'dated', versions: '*', reason: 'a hole' }]
    const rules = { blocked, cooldownDays: 0, cooldownExceptions: [], reservedNames: [], mergedNames: [] }
    await fleet.repository('safe', 'oci', { type: 'remote', upstream: upstream.url, rules })
    assert.equal((await fleet.client('node')('/v2/safe/Dated/manifests/1')).status, 403)
  })
})
