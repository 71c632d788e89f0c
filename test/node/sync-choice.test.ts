/** What sync policies fetch into a real cache: the newest files that fit, and only the chosen versions, tags and platforms. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it, type TestContext } from 'node:test'
import { formats } from '../../formats/index.js'
import { Prefetch } from '../../node/sync/prefetch.js'
import { SyncPlan } from '../../node/sync/sync-plan.js'
import { unenforcedPolicies } from '../../primary/fleet/unenforced.js'
import type { Step } from '../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile } from '../../protocol/contract/records/files.js'
import { policyFor, type SyncPolicy } from '../../protocol/contract/wire/sync-policy.js'
import { wantedPlatform } from '../../protocol/format/platform.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { digestOf, IMAGE, INDEX } from '../formats/oci/images.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { ociRegistry } from '../support/oci-registry.js'
import { ORIGIN } from '../support/request.js'

const FILE_BYTES = 1000
/** With its hash tree. */
const ROOM_FOR_ONE = FILE_BYTES + 32

const eager = (repository: string, rest: Partial<SyncPolicy> = {}): SyncPolicy => ({
  repository,
  mode: 'eager',
  include: [],
  exclude: [],
  ...rest,
})

/** The contents of files are their labels, filled up with spaces. */
async function office(t: TestContext, limit = 1024 ** 2) {
  const fleet = await MemoryFleet.open()
  const folder = await mkdtemp(join(tmpdir(), 'cairn-sync-'))
  const cache = await Cache.open(folder, { limit, spare: () => Number.POSITIVE_INFINITY })
  const labels = new Map<Digest, string>()
  const fetched: string[] = []
  const prefetch = new Prefetch({
    metadata: fleet.ledger.state,
    blobs: Object.assign(Object.create(fleet.blobs), {
      has: async (digest: Digest) => cache.has(digest),
      open: async (file: RecordedFile) => {
        const bytes = await fleet.blobs.open(file)
        for await (const chunk of bytes.read()) await cache.keep(file, chunk)
        fetched.push(labels.get(file.digest) ?? '')
        return bytes
      },
    }),
    formats,
    pins: cache,
    room: cache,
    now: () => new Date('2026-03-01T12:00:00Z'),
    onError: (error) => assert.fail(String(error)),
  })
  fleet.ledger.state.onChange((change) => prefetch.apply(change))
  t.after(async () => {
    await prefetch.close()
    await cache.close()
    await fleet.close()
    await rm(folder, { recursive: true })
  })
  const content = (label: string, size = FILE_BYTES): string => {
    labels.set(sha256(label.padEnd(size)) as Digest, label)
    return label.padEnd(size)
  }
  let [day, requests] = [0, 0]
  return {
    fleet,
    cache,
    prefetch,
    fetched,
    content,
    /** Each version is a day younger than the one before. `isHeld`: it is recorded as an upstream's file is. */
    async publish(key: string, path: string, { name = path, version = '', size = FILE_BYTES, isHeld = false } = {}) {
      const stored = await fleet.blobs.write(singleChunk(Buffer.from(content(path, size))), { limit: size })
      const publishedAt = new Date(Date.UTC(2026, 0, ++day)).toISOString()
      const file = { ...stored, path }
      const step: Step = isHeld
        ? { kind: 'hold', package: name, version, file }
        : { kind: 'publish', manifest: { package: name, version, files: [file], meta: '', publishedAt } }
      await fleet.ledger.commit({ scope: `scope-of-${key}`, steps: [step], by: 'ann' })
      await prefetch.idle()
    },
    async sync(...policies: SyncPolicy[]) {
      await prefetch.learn(policies, String(++requests))
      await prefetch.idle()
    },
    held: () => [...cache.digests()].flatMap((digest) => labels.get(digest) ?? []).sort(),
  }
}

describe('sync policies that exceed the cache', () => {
  async function crowded(t: TestContext) {
    const node = await office(t, 3.5 * ROOM_FOR_ONE)
    for (const key of ['one', 'two']) await node.fleet.repository(key, 'generic')
    for (const [at, path] of [...'abcdef'].entries()) await node.publish(at % 2 === 0 ? 'one' : 'two', path)
    return node
  }

  it('the newest files of all policies together are fetched, and a second run fetches nothing', async (t) => {
    const { sync, fetched, prefetch } = await crowded(t)
    await sync(eager('one'), eager('two'))
    await sync(eager('one'), eager('two'))
    assert.deepEqual(fetched, ['f', 'e', 'd'])
    assert.deepEqual(prefetch.shortage, { wanted: 6 * ROOM_FOR_ONE, room: 3.5 * ROOM_FOR_ONE })
  })

  it('the warning ends when the policies fit', async (t) => {
    const { sync, held, prefetch } = await crowded(t)
    await sync(eager('*'))
    await sync(eager('one'))
    assert.deepEqual([held(), prefetch.shortage], [['a', 'c', 'e'], undefined])
  })

  it('a newly published file evicts the oldest one', async (t) => {
    const { sync, publish, held } = await crowded(t)
    await sync(eager('*'))
    await publish('one', 'g')
    assert.deepEqual(held(), ['e', 'f', 'g'])
  })

  it('pinned files come before newer ones', async (t) => {
    const { sync, fetched } = await crowded(t)
    await sync(eager('*'), eager('*', { include: ['a'], pin: true }))
    assert.deepEqual(fetched, ['a', 'f', 'e'])
  })

  it('a file that is larger than the cache keeps no older one out', async (t) => {
    const { sync, publish, fetched } = await crowded(t)
    await publish('one', 'huge', { size: 10 * FILE_BYTES })
    await sync(eager('*'))
    assert.deepEqual(fetched, ['f', 'e', 'd'])
  })

  it('a policy whose window is closed keeps its share of the cache', async (t) => {
    const { prefetch, fetched } = await crowded(t)
    await prefetch.learn([eager('one'), eager('two', { mode: 'scheduled', window: '01:00-02:00' })], undefined)
    await prefetch.idle()
    assert.deepEqual(fetched, ['e'])
  })

  it('a backlog of changes that exceeds the cache is left to a run', async (t) => {
    const { fleet, sync, content, fetched, held } = await office(t, 3.5 * ROOM_FOR_ONE)
    const { scope } = await fleet.repository('one', 'generic')
    await sync(eager('one'))
    const steps: Step[] = []
    for (const [at, path] of [...'abcdefghi'].entries()) {
      const stored = await fleet.blobs.write(singleChunk(Buffer.from(content(path))), { limit: FILE_BYTES })
      const [files, publishedAt] = [[{ ...stored, path }], `2026-01-0${at + 1}T00:00:00.000Z`]
      steps.push({ kind: 'publish', manifest: { package: path, version: '', files, meta: '', publishedAt } })
    }
    await fleet.ledger.commit({ scope, steps, by: 'ann' })
    await sync(eager('one'))
    assert.deepEqual([fetched, held()], [[...'aihg'], [...'ghi']])
  })

  it('a plan that forgets files on the way still chooses the newest', () => {
    const plan = new SyncPlan(3 * ROOM_FOR_ONE, 10)
    const file = { size: FILE_BYTES, isPinned: false, isHere: false, fetch: undefined }
    for (let at = 0; at < 60_000; at++) plan.add({ ...file, digest: String(at) as Digest, ms: -Math.abs(at - 100.2) })
    const { digests, shortage } = plan.finish(3 * ROOM_FOR_ONE)
    assert.deepEqual([digests, shortage?.wanted], [['100', '101', '99'], 60_000 * ROOM_FOR_ONE])
  })
})

describe('sync policies for the newest versions', () => {
  for (const type of ['local', 'remote'] as const)
    it(`the highest releases of each package in a ${type} member of a virtual repository are fetched`, async (t) => {
      const { fleet, publish, sync, held } = await office(t)
      await fleet.repository('own', 'npm', type === 'local' ? {} : { type, upstream: 'http://upstream.test' })
      await fleet.repository('all', 'npm', { type: 'virtual', members: ['own'] })
      const add = (name: string, version: string) =>
        publish('own', `${name}/${version}`, { name, version, isHeld: type === 'remote' })
      for (const version of ['1.9.0', '1.10.0', '2.0.0-rc.1', '1.2.0']) await add('a', version)
      await add('b', '0.1.0')
      await sync(eager('all', { newest: 2 }))
      assert.deepEqual(held(), ['a/1.10.0', 'a/1.9.0', 'b/0.1.0'])
      for (const version of ['1.2.1', '1.11.0']) await add('a', version)
      assert.deepEqual(held(), ['a/1.10.0', 'a/1.11.0', 'a/1.9.0', 'b/0.1.0'])
    })

  it('the pin of a version ends when it is no longer among the newest', async (t) => {
    const { fleet, cache, publish, sync } = await office(t)
    await fleet.repository('own', 'npm')
    for (const version of ['1.0.0', '2.0.0']) {
      await publish('own', `a/${version}`, { name: 'a', version })
      await sync(eager('own', { newest: 1, pin: true }))
    }
    assert.deepEqual([cache.blobs, cache.pinnedBytes(() => true)], [2, ROOM_FOR_ONE])
  })
})

describe('sync policies for images', () => {
  /** Each image has the layer `base`, and one of its own for each platform. */
  async function images(t: TestContext, limit?: number) {
    const node = await office(t, limit)
    await node.fleet.repository('images', 'oci')
    const authorization = `Bearer ${await node.fleet.token('ann')}`
    const send = async (method: string, path: string, body: string, mediaType: string) => {
      const init = { method, body, headers: { authorization, 'content-type': mediaType } }
      const reply = await node.fleet.client('primary')(`${ORIGIN}/v2/images/app/${path}`, init)
      assert.equal(reply.status, 201, await reply.text())
      await node.prefetch.idle()
      return { mediaType, digest: digestOf(body), size: body.length }
    }
    const blob = (body: string, type: string) => send('POST', `blobs/uploads/?digest=${digestOf(body)}`, body, type)
    const manifest = (mediaType: string, fields: object, tag?: string) => {
      const body = JSON.stringify({ schemaVersion: 2, mediaType, ...fields })
      return send('PUT', `manifests/${tag ?? digestOf(body)}`, body, mediaType)
    }
    const image = async (labels: string[], config: object, tag?: string) => {
      const layers = []
      for (const label of labels)
        layers.push(await blob(node.content(label, 10_000), 'application/vnd.oci.image.layer.v1.tar'))
      const described = await blob(JSON.stringify(config), 'application/vnd.oci.image.config.v1+json')
      return manifest(IMAGE, { config: described, layers }, tag)
    }
    /** The configurations name no platform, like the records of a remote repository. */
    const push = async (label: string, tag = label) => {
      const manifests = []
      for (const architecture of ['amd64', 'arm64'])
        manifests.push({
          ...(await image(['base', `${label} ${architecture}`], {})),
          platform: { os: 'linux', architecture },
        })
      return manifest(INDEX, { manifests }, tag)
    }
    return { ...node, image, push }
  }

  it('the newest three tags for amd64 are fetched with their manifests, layers and signatures', async (t) => {
    const { image, push, sync, held, cache } = await images(t)
    for (const tag of ['v1', 'v2', 'v3']) await push(tag)
    const { digest } = await push('v4')
    await push('v4', 'latest')
    await image(['signature'], {}, `${digest.replace(':', '-')}.sig`)
    await image(['untagged'], {})
    await image(['only arm'], { os: 'linux', architecture: 'arm64', variant: 'v8' }, 'v5')
    await sync(eager('images', { newest: 3, platforms: ['amd64'] }))
    assert.deepEqual(held(), ['base', 'signature', 'v2 amd64', 'v3 amd64', 'v4 amd64'])
    // Three indexes, four manifests and one configuration.
    assert.equal(cache.blobs, held().length + 8)
  })

  it('an image is fetched when it gets its tag, also when the tag moves back to it', async (t) => {
    const { push, sync, held } = await images(t)
    await push('old')
    await push('new', 'stable')
    await sync(eager('images', { newest: 1, platforms: ['linux/arm64'] }))
    await push('newer', 'stable')
    assert.deepEqual(held(), ['base', 'new arm64', 'newer arm64'])
    await push('old', 'stable')
    assert.deepEqual(held(), ['base', 'new arm64', 'newer arm64', 'old arm64'])
  })

  it('a mirrored image counts as incomplete until the wanted platform has been pulled with all its layers', async (t) => {
    const { fleet, prefetch, sync } = await office(t)
    const upstream = await ociRegistry()
    t.after(() => upstream.close())
    await fleet.repository('mirror', 'oci', { type: 'remote', upstream: upstream.url })
    const config = upstream.blob(Buffer.from('{}'), 'application/vnd.oci.image.config.v1+json')
    const [amd64, arm64] = ['amd64', 'arm64'].map((architecture) => {
      const layer = upstream.blob(Buffer.from(architecture))
      const manifest = upstream.manifest('app', { schemaVersion: 2, mediaType: IMAGE, config, layers: [layer] })
      const paths = [`manifests/${manifest.digest}`, `blobs/${config.digest}`, `blobs/${layer.digest}`]
      return { paths, described: { ...manifest, platform: { os: 'linux', architecture } } }
    })
    assert.ok(amd64 && arm64)
    upstream.manifest(
      'app',
      { schemaVersion: 2, mediaType: INDEX, manifests: [amd64.described, arm64.described] },
      'v1',
    )
    const incompleteAfter = async (paths: string[], platforms: string[]) => {
      for (const path of paths) await (await fleet.client('primary')(`${ORIGIN}/v2/mirror/app/${path}`)).arrayBuffer()
      await sync(eager('mirror', { newest: 3, platforms }))
      return prefetch.incomplete
    }
    assert.equal(await incompleteAfter(['manifests/v1'], []), 1)
    assert.equal(await incompleteAfter(arm64.paths, []), 0)
    assert.equal(await incompleteAfter([], ['amd64']), 1)
    assert.equal(await incompleteAfter(amd64.paths.slice(0, -1), ['amd64']), 1)
    assert.equal(await incompleteAfter(amd64.paths, ['amd64', 'arm64']), 0)
  })

  it('globs choose among tags', async (t) => {
    const { push, sync, held } = await images(t)
    for (const tag of ['v1', 'v2-rc', 'nightly']) await push(tag)
    await sync(eager('images', { include: ['app:v*'], exclude: ['*:*-rc'] }))
    assert.deepEqual(held(), ['base', 'v1 amd64', 'v1 arm64'])
  })

  it('in a small cache, the newest image gets the layer that it shares with the oldest', async (t) => {
    const { image, sync, held } = await images(t, 25_000)
    for (const tag of ['v1', 'v2', 'v3']) await image(['base', tag], {}, tag)
    await sync(eager('images'))
    assert.deepEqual(held(), ['base', 'v3'])
  })
})

describe('the platforms of files', () => {
  const PLATFORMS = ['linux/amd64', 'linux/arm64', 'darwin/arm64', 'windows/amd64']
  const ALL = PLATFORMS.join(' ')
  for (const [format, path, suited] of [
    ['debian', 'pool/main/h/hello/hello_2.10-3_amd64.deb', 'linux/amd64 windows/amd64'],
    ['debian', 'pool/main/a/arm-tools/arm-tools_1.0_all.deb', ALL],
    ['debian', 'pool/main/h/hello/hello_2.10-3_mips64el.deb', ''],
    ['rpm', 'el9/bash-5.1.8-9.el9.aarch64.rpm', 'linux/arm64 darwin/arm64'],
    ['rpm', 'repodata/repomd.xml', ALL],
    ['alpine', 'v3.22/main/x86/musl-1.2.5-r10.apk', ''],
    ['conda', 'zlib/linux-64/zlib-1.3.1-h4ab18f5_1.conda', 'linux/amd64'],
    ['conda', 'six/noarch/six-1.16.0-pyh6c4a22f_0.tar.bz2', ALL],
    ['pypi', 'numpy/numpy-2.0.0-cp312-cp312-manylinux_2_17_x86_64.manylinux2014_x86_64.whl', 'linux/amd64'],
    ['pypi', 'ruff/ruff-0.5.0-py3-none-macosx_10_12_universal2.whl', 'darwin/arm64'],
    ['pypi', 'numpy/numpy-2.0.0-cp312-cp312-win_amd64.whl', 'windows/amd64'],
    ['pypi', 'six/six-1.16.0-py2.py3-none-any.whl', ALL],
    ['rubygems', 'nokogiri/nokogiri-1.16.0-arm64-darwin.gem', 'darwin/arm64'],
    ['rubygems', 'arm-linux/arm-linux-1.0.0.gem', ALL],
    ['terraform', 'providers/acme/moss/1.0.0/terraform-provider-moss_1.0.0_linux_arm64.zip', 'linux/arm64'],
  ] as const)
    it(`${path} suits ${suited || 'none of the usual platforms'}`, () => {
      const { suits } = formats.find(({ name }) => name === format) ?? {}
      assert.equal(PLATFORMS.filter((platform) => suits?.(path, wantedPlatform(platform))).join(' '), suited)
    })
})

it('an older node gets no policy that it would misread, and the administrator is told', () => {
  const [plain, selective] = [
    eager('lib', { include: ['a/blobs/sha256:*'] }),
    eager('images', { newest: 3, pin: true }),
  ]
  assert.deepEqual([policyFor(4, plain), policyFor(5, selective)], [plain, selective])
  assert.deepEqual(policyFor(4, selective), eager('images', { mode: 'on_demand' }))
  const told = [plain, selective, eager('images', { include: ['app:v*'] })].map(
    (one) => unenforcedPolicies(4, [one]).length,
  )
  assert.deepEqual([told, unenforcedPolicies(5, [selective])], [[0, 1, 1], []])
})
