/** Rules judge an image with its platforms, layers and signatures, and a tag stays with its last allowed image. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { approve } from '../../../primary/packages/admission/decisions.js'
import { NO_RULES, type RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { withReviews } from '../../../protocol/registry/rules/review.js'
import { NO_SAFEGUARDS } from '../../../protocol/registry/rules/safeguards.js'
import { IMPATIENT, MemoryFleet } from '../../support/memory-fleet.js'
import { restOver } from '../../support/memory-rest.js'
import { type Descriptor, IMAGE, INDEX, type OciRegistry, ociRegistry } from '../../support/oci-registry.js'
import { ORIGIN } from '../../support/request.js'
import { at, digestOf, Images, imageOf, indexOf } from './images.js'

const SIDES = ['primary', 'node'] as const
const WEEK = { cooldownDays: 7 }

/** The paths below the image's name. */
interface UpstreamImage {
  index: Descriptor
  platforms: string[]
  /** The layers that no other image has. */
  layers: string[]
  /** The signature under cosign's tag, the list of referrers, a referrer, and their layers. */
  descriptions: string[]
}

describe('an image of an upstream under rules', () => {
  let upstream: OciRegistry
  let fleet: MemoryFleet
  let shared: string

  const get = (path: string, side: (typeof SIDES)[number] = 'node', key = 'remote') =>
    fleet.client(side)(`${ORIGIN}/v2/${key}/base/${path}`)
  const tagged = async (side?: (typeof SIDES)[number]) =>
    (await get('manifests/stable', side)).headers.get('docker-content-digest')
  const rule = (rules: Partial<RepositoryRules>) =>
    fleet.repository('remote', 'oci', { type: 'remote', upstream: upstream.url, rules: { ...NO_RULES, ...rules } })
  const blocking = ({ index }: UpstreamImage) => ({
    blocked: [{ name: 'base', versions: index.digest, reason: 'bad' }],
  })
  const partsOf = (image: UpstreamImage) => [...image.platforms, ...image.layers, ...image.descriptions]

  async function assertStatus(status: number, paths: string[], key = 'remote'): Promise<void> {
    for (const side of SIDES.toReversed())
      for (const path of paths) {
        const reply = await get(path, side, key)
        assert.equal(reply.status, status, `${path} at the ${side}: ${await reply.text()}`)
      }
  }

  /** Builds a signed image for two platforms, and moves the tag `stable` to it. */
  function build(text: string): UpstreamImage {
    const config = upstream.blob(Buffer.from('{}'), 'application/vnd.oci.image.config.v1+json')
    const manifest = (layers: Descriptor[], more = {}, tag?: string) =>
      upstream.manifest('base', { schemaVersion: 2, mediaType: IMAGE, config, layers, ...more }, tag)
    const base = upstream.blob(Buffer.from('shared'))
    shared = `blobs/${base.digest}`
    const layers = ['amd64', 'arm64'].map((platform) => upstream.blob(Buffer.from(text + platform)))
    const manifests = layers.map((layer) => manifest([base, layer]))
    const index = upstream.manifest('base', { schemaVersion: 2, mediaType: INDEX, manifests }, 'stable')
    const claim = upstream.blob(Buffer.from(`${text} is signed`), 'application/vnd.dev.cosign.simplesigning.v1+json')
    const signature = `${index.digest.replace(':', '-')}.sig`
    manifest([claim], {}, signature)
    const sbom = upstream.blob(Buffer.from(`${text} contains`), 'application/spdx+json')
    const referrer = manifest([sbom], { subject: index, artifactType: sbom.mediaType })
    return {
      index,
      platforms: manifests.map(({ digest }) => `manifests/${digest}`),
      layers: layers.map(({ digest }) => `blobs/${digest}`),
      descriptions: [
        `manifests/${signature}`,
        `blobs/${claim.digest}`,
        `referrers/${index.digest}`,
        `manifests/${referrer.digest}`,
        `blobs/${sbom.digest}`,
      ],
    }
  }

  beforeEach(async () => {
    upstream = await ociRegistry()
    fleet = await MemoryFleet.open(IMPATIENT)
    fleet.now = () => new Date(fleet.nowMs).toISOString()
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('a minimum age of seven days keeps an image and all its parts away for seven days', async () => {
    const image = build('one')
    await rule(WEEK)
    await assertStatus(403, ['manifests/stable'])
    fleet.nowMs += 7 * DAY_MS - 1
    await assertStatus(403, ['manifests/stable', ...image.layers.slice(0, 1)])
    fleet.nowMs += 1
    await assertStatus(200, ['manifests/stable', shared, ...partsOf(image)])
  })

  it('the age of an image counts from the date of the upstream’s server, which is passed on', async () => {
    await rule(WEEK)
    upstream.date = new Date(fleet.nowMs - 30 * DAY_MS)
    const old = build('old')
    await assertStatus(200, [old.layers[1] ?? '', old.platforms[1] ?? '', 'manifests/stable', ...partsOf(old)])
    assert.equal((await get('manifests/stable')).headers.get('last-modified'), upstream.date.toUTCString())
    upstream.date = new Date(fleet.nowMs - 5 * DAY_MS)
    const young = build('young')
    fleet.nowMs += DAY_MS
    assert.equal(await tagged(), old.index.digest)
    await assertStatus(403, partsOf(young))
    fleet.nowMs += DAY_MS
    assert.equal(await tagged(), young.index.digest)
  })

  it('an image without a date waits from its first sighting, unless undated versions are allowed', async () => {
    const image = build('one')
    await rule(WEEK)
    assert.match(await (await get('manifests/stable')).text(), /has no date from its upstream, was first seen here/)
    await fleet.configure([
      { kind: 'access', subject: 'safeguards', id: 'registry', record: { ...NO_SAFEGUARDS, undated: 'allow' } },
    ])
    await assertStatus(200, ['manifests/stable', ...partsOf(image)])
  })

  for (const by of ['tag', 'digest'] as const)
    it(`an image that was cached without its date gets the upstream’s when it is requested by ${by}`, async () => {
      const { scope } = await rule({})
      upstream.date = new Date(fleet.nowMs - 30 * DAY_MS)
      const image = build('old')
      await assertStatus(200, ['manifests/stable', ...partsOf(image)])
      // Earlier versions of Cairn recorded manifests like this.
      for await (const { package: name, version, meta, publishedAt, files } of fleet.ledger.state.versions(
        scope,
        'base',
      )) {
        const undated = files
          .flatMap((file) => ('digest' in file ? file : []))
          .map(({ upstreamAt: _, ...file }) => file)
        const manifest = { package: name, version, meta, publishedAt, files: undated }
        await fleet.ledger.commit({ scope, by: 'test', redeploy: true, steps: [{ kind: 'publish', manifest }] })
      }
      await rule(WEEK)
      const path = `manifests/${by === 'tag' ? 'stable' : image.index.digest}`
      await assertStatus(200, [path, ...partsOf(image)])
      assert.equal((await get(path)).headers.get('last-modified'), upstream.date.toUTCString())
    })

  it('during a freeze a tag stays with its image, whose parts can still be fetched, and explain says so', async () => {
    await rule({})
    const before = build('before')
    await assertStatus(200, ['manifests/stable'])
    const record = { ...NO_SAFEGUARDS, frozenAt: fleet.now() }
    await fleet.configure([{ kind: 'access', subject: 'safeguards', id: 'registry', record }])
    const after = build('after')
    fleet.nowMs += DAY_MS
    for (const side of SIDES) assert.equal(await tagged(side), before.index.digest)
    await assertStatus(200, partsOf(before))
    await assertStatus(403, partsOf(after))
    const { allowed, reason } = await restOver(fleet)('/repositories/remote/explain?package=base&version=stable', {
      side: 'node',
    })
    assert.equal(allowed, true)
    assert.match(reason, new RegExp(`stays with ${before.index.digest}, .* withheld: base@${after.index.digest}`))
  })

  for (const by of ['name', 'digest', 'tag'] as const)
    it(`an exception by ${by} frees the whole image`, async () => {
      const image = build('one')
      const other = upstream.image('base', 'other', Buffer.from('other'))
      const exception = { name: 'base', digest: `base@${image.index.digest}`, tag: 'base@stable' }[by]
      await rule({ ...WEEK, cooldownExceptions: [exception] })
      await assertStatus(200, ['manifests/stable', ...partsOf(image), shared])
      await assertStatus(by === 'name' ? 200 : 403, ['manifests/other', `manifests/${other.digest}`])
    })

  it('a young image does not pass by naming an old one as its subject', async () => {
    const { index } = build('one')
    await rule({ ...WEEK, cooldownExceptions: [`base@${index.digest}`] })
    await assertStatus(200, ['manifests/stable'])
    const disguised = upstream.image('base', 'new', Buffer.from('new'), { subject: index, artifactType: 'text/plain' })
    const untagged = upstream.image('base', 'unasked', Buffer.from('newer'), {
      subject: index,
      artifactType: 'text/plain',
    })
    await assertStatus(403, ['manifests/new', `manifests/${disguised.digest}`, `manifests/${untagged.digest}`])
  })

  it('the parts of a blocked image are refused before they are fetched, but a layer of an allowed image is served', async () => {
    const good = build('good')
    const bad = build('bad')
    await rule(blocking(bad))
    await fleet.repository('all', 'oci', { type: 'virtual', members: ['remote'] })
    await assertStatus(403, [`manifests/${bad.index.digest}`, ...bad.layers, shared, ...partsOf(bad)])
    await assertStatus(403, partsOf(bad), 'all')
    assert.match(await (await get(bad.layers[0] ?? '')).text(), /belongs to no version that may be used: .* is blocked/)
    assert.equal(upstream.asked.filter(({ path }) => path.includes('/blobs/')).length, 0)
    // A client that has the manifests of the platforms asks only for the index and the layers.
    await assertStatus(200, [`manifests/${good.index.digest}`, shared, ...good.layers], 'all')
  })

  for (const kind of ['platforms', 'layers'] as const)
    it(`the ${kind} of a blocked image are refused although nobody has asked for the image`, async () => {
      const [good, bad] = [build('good'), build('bad')]
      await rule(blocking(bad))
      await assertStatus(403, bad[kind])
      await assertStatus(200, good[kind])
    })

  it('the approval of an index admits its platforms and signatures', async () => {
    const image = build('one')
    const record = await rule(withReviews({ ...NO_RULES, holdsNew: true }))
    await assertStatus(403, ['manifests/stable', ...image.platforms.slice(1), ...image.layers.slice(1)])
    const key = { package: 'base', version: image.index.digest }
    await approve(fleet.admission.contextOf(record), key, { by: 'ann', reason: '' })
    await assertStatus(200, ['manifests/stable', shared, ...partsOf(image)])
    // The upstream gives a tag to a referrer that no reviewer has seen.
    const referrer = await (await get(image.descriptions[3] ?? '')).json()
    upstream.manifest('base', referrer as object, 'next')
    await assertStatus(403, ['manifests/next'])
  })

  it('a block of a cached image refuses its parts at a node that is cut off', async () => {
    const image = build('one')
    await rule({})
    await assertStatus(200, ['manifests/stable', ...partsOf(image)])
    await rule(blocking(image))
    fleet.cutOff = true
    await assertStatus(403, ['manifests/stable', ...partsOf(image)])
  })

  it('the rules of a virtual repository apply to the parts of its members’ images', async () => {
    const image = build('one')
    await rule({})
    await fleet.repository('all', 'oci', {
      type: 'virtual',
      members: ['remote'],
      rules: { ...NO_RULES, ...blocking(image) },
    })
    await assertStatus(200, ['manifests/stable', ...partsOf(image)])
    await assertStatus(403, partsOf(image), 'all')
  })

  it('a layer that no known manifest names is judged as an image of its name would be', async () => {
    const { layers } = build('one')
    await rule({ blocked: [{ name: 'base', reason: 'bad' }] })
    await assertStatus(403, layers)
    await rule(withReviews({ ...NO_RULES, holdsNew: true }))
    await assertStatus(403, layers)
    await rule(WEEK)
    await assertStatus(403, layers)
    await rule({ ...WEEK, cooldownExceptions: ['base'] })
    await assertStatus(200, layers)
  })

  it('a tag advances although the upstream rebuilds it more often than the minimum age', async () => {
    await rule(WEEK)
    const built: string[] = []
    for (let day = 0; day < 10; day++) {
      built.push(build(`day ${day}`).index.digest)
      for (const side of SIDES) assert.equal(await tagged(side), built[day - 7] ?? null, `day ${day} at the ${side}`)
      fleet.nowMs += DAY_MS
    }
    fleet.cutOff = true
    assert.equal(await tagged('node'), built[3])
  })

  it('a tag that the upstream has moved back does not return to the image that it left', async () => {
    await rule({})
    for (const text of ['one', 'two', 'one']) {
      const { index } = build(text)
      fleet.nowMs += DAY_MS
      assert.equal(await tagged(), index.digest)
    }
    const kept = await tagged()
    await rule(blocking(build('three')))
    fleet.nowMs += DAY_MS
    assert.equal(await tagged(), kept)
    assert.match(await (await get('tags/list')).text(), /"stable"/)
  })
})

describe('a pushed image under rules', () => {
  let images: Images
  const status = async (path: string) => (await images.fleet.client('node')(at(path))).status
  const block = (versions: string) =>
    images.fleet.repository('images', 'oci', {
      rules: { ...NO_RULES, blocked: [{ name: 'app', versions, reason: 'bad' }] },
    })

  beforeEach(async () => {
    images = await Images.open()
  })
  afterEach(() => images.fleet.close())

  it('a blocked image takes its own layers with it, and its tag returns to the image before', async () => {
    const good = await images.push('app', 'latest', ['shared', 'good'])
    await block(await images.push('app', 'latest', ['shared', 'bad']))
    const reply = await images.fleet.client('node')(at('app/manifests/latest'))
    assert.equal(reply.headers.get('docker-content-digest'), good)
    assert.equal(await status(`app/blobs/${digestOf('bad')}`), 403)
    assert.equal(await status(`app/blobs/${digestOf('shared')}`), 200)
  })

  it('the layer of a blocked image cannot be mounted', async () => {
    await block(await images.push('app', 'latest', ['bad']))
    for (const from of ['&from=images/app', '']) {
      const reply = await images.ann(at(`copy/blobs/uploads/?mount=${digestOf('bad')}${from}`), { method: 'POST' })
      assert.equal(reply.status, 202)
    }
    assert.equal(await status(`copy/blobs/${digestOf('bad')}`), 404)
  })

  it('a corrected image that shares parts with a blocked one can be pushed under the same tag', async () => {
    const [kept, bad, fixed] = [imageOf(['kept']), imageOf(['bad']), imageOf(['fixed'])]
    for (const layer of ['kept', 'bad']) await images.push('app', digestOf(imageOf([layer])), [layer])
    await images.put('app', 'latest', indexOf(kept, bad))
    await block(digestOf(indexOf(kept, bad)))
    const parts = [`app/manifests/${digestOf(kept)}`, `app/blobs/${digestOf('kept')}`]
    for (const path of parts) assert.deepEqual([await status(path), await images.status(path)], [403, 200])
    await images.push('app', digestOf(fixed), ['fixed'])
    assert.equal((await images.put('app', 'latest', indexOf(kept, fixed))).status, 201)
    for (const path of ['app/manifests/latest', ...parts]) assert.equal(await status(path), 200)
    assert.equal(await status(`app/blobs/${digestOf('bad')}`), 403)
  })

  it('a repeated reply for a layer ends when the only allowed image that names it is removed', async () => {
    const good = await images.push('app', 'good', ['shared'], 'good')
    await block(await images.push('app', 'bad', ['shared'], 'bad'))
    const layer = await images.fleet.ledger.state.file(images.record.scope, `app/blobs/${digestOf('shared')}`)
    const record = images.fleet.ledger.state.repository('images')
    assert.ok(layer && record)
    const stamp = () => images.fleet.node.members(record)[0]?.repository.fileStamp(layer)
    const before = stamp()
    assert.equal((await images.remove('app', good)).status, 202)
    assert.ok(before !== undefined && stamp() !== before)
    assert.equal(await status(layer.path), 403)
  })
})
