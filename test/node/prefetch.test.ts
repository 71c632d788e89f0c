/** Sync policies, from the REST call at the primary to blobs that a node still has when the primary is gone. */

import assert from 'node:assert/strict'
import { after, before, describe, it, type TestContext } from 'node:test'
import { Prefetch } from '../../node/sync/prefetch.js'
import type { Step } from '../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile } from '../../protocol/contract/records/files.js'
import { nodeShape } from '../../protocol/rest/shapes/nodes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { publish } from '../contracts/metadata.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { MemoryFleet } from '../support/memory-fleet.js'

describe('sync policies', () => {
  let fleet: TestFleet
  let id: string
  const put = async (path: string, body: string) => {
    const url = `${fleet.primaryUrl}/repository/mirror/${path}`
    assert.equal((await fetch(url, { method: 'PUT', body, headers: { authorization: fleet.admin } })).status, 201)
  }
  const metric = async (name: string) =>
    Number(new RegExp(`^${name}.* (\\d+)$`, 'm').exec(await (await fetch(`${fleet.nodeUrls[0]}/metrics`)).text())?.[1])
  const give = (policy: object) => fleet.api('PATCH', `/api/v1/edge-nodes/${id}`, { sync_policies: [policy] })

  before(async () => {
    fleet = await testFleet({ nodes: 1, node: { cacheBytes: 100_000 } })
    const list = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    id = list.items[0]?.id ?? ''
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'mirror',
      name: 'mirror',
      format: 'generic',
      repo_type: 'local',
      is_public: true,
    })
    await put('before/a.bin', 'a'.repeat(1000))
    await put('secret/b.bin', 'b'.repeat(20_000))
  })
  after(() => fleet.close())

  it('an on-demand policy fetches nothing in advance', async () => {
    await until(async () => (await fetch(`${fleet.nodeUrls[0]}/repository/mirror/before/a.bin`, { method: 'HEAD' })).ok)
    assert.equal(await metric('cairn_cache_used_bytes'), 0)
  })

  it('an eager policy fetches present and new files, except excluded ones', async () => {
    await give({ repository: 'mirror', mode: 'eager', include: [], exclude: ['secret/**'] })
    await until(async () => (await metric('cairn_cache_used_bytes')) >= 1000)
    await put('later/c.bin', 'c'.repeat(3000))
    await until(async () => (await metric('cairn_cache_used_bytes')) >= 4000)
    assert.ok((await metric('cairn_cache_used_bytes')) < 20_000)
  })

  it('a run that an administrator requests ignores the closed window', async () => {
    await give({ repository: 'mirror', mode: 'scheduled', include: ['secret/**'], exclude: [], window: '00:00-00:00' })
    await fleet.api('POST', `/api/v1/edge-nodes/${id}/sync`)
    await until(async () => (await metric('cairn_cache_used_bytes')) >= 24_000)
  })

  it('policies that exceed the cache are reported by both doctors and at REST', async () => {
    const warnings = async (url: string | undefined): Promise<string> =>
      (await fetch(`${url}/api/v1/doctor`, { headers: { authorization: fleet.admin } })).text()
    const shown = async () => nodeShape.parse(await fleet.api('GET', `/api/v1/edge-nodes/${id}`)).sync_warning
    await give({ repository: 'mirror', mode: 'eager' })
    await put('large/d.bin', 'd'.repeat(200_000))
    await until(async () => (await shown()) !== null)
    assert.match(await warnings(fleet.primaryUrl), /"warning","text":"Node node-1: The sync policies ask for about 2/)
    assert.match(await warnings(fleet.nodeUrls[0]), /"warning","text":"The sync policies ask for about 2/)
  })

  it('the doctor names a sync policy that matches no repository', async () => {
    const report = async () => JSON.stringify(await fleet.api('GET', '/api/v1/doctor'))
    await give({ repository: 'mirorr', mode: 'eager' })
    assert.match(await report(), /Node node-1: The sync policy for \\"mirorr\\" fetches nothing/)
    await give({ repository: 'mirr*', mode: 'eager' })
    assert.doesNotMatch(await report(), /fetches nothing/)
  })

  it('the doctor of a running node tells its round trip and that it is the only node', async () => {
    const reply = await fetch(`${fleet.nodeUrls[0]}/api/v1/doctor`, { headers: { authorization: fleet.admin } })
    assert.match(await reply.text(), /^(?=.*A round trip to the primary takes)(?=.*This is the only node)/)
  })

  it('prefetched files are served when the primary is gone', async () => {
    await fleet.stopPrimary()
    for (const [path, letter] of [
      ['before/a.bin', 'a'],
      ['later/c.bin', 'c'],
      ['secret/b.bin', 'b'],
    ])
      assert.match(
        await (await fetch(`${fleet.nodeUrls[0]}/repository/mirror/${path}`)).text(),
        new RegExp(`^${letter}+$`),
      )
  })
})

describe('several sync policies', () => {
  const policy = (repository: string, pin: boolean, ...include: string[]) => ({
    repository,
    mode: 'on_demand' as const,
    include,
    exclude: [],
    pin,
  })
  const paths = ['lib/a', 'lib/b', 'lib-old/a', 'other/a']

  /** `lib` and `other` are members of `inner`, which is the member of `all`. */
  async function pinning(t: TestContext) {
    const fleet = await MemoryFleet.open()
    for (const key of ['lib', 'lib-old', 'other']) await fleet.repository(key, 'generic')
    await fleet.repository('inner', 'generic', { type: 'virtual', members: ['lib', 'other'] })
    await fleet.repository('all', 'generic', { type: 'virtual', members: ['inner'] })
    for (const [at, place] of paths.entries()) {
      const [key, path = ''] = place.split('/')
      const file = { path, digest: String(at).repeat(64), root: '0'.repeat(64), size: 1, hashes: {} } as RecordedFile
      const manifest = { package: path, version: '', files: [file], meta: '', publishedAt: fleet.now() }
      await fleet.ledger.commit({ scope: `scope-of-${key}`, steps: [{ kind: 'publish', manifest }], by: 'ann' })
    }
    const pinned = new Set<string>()
    const prefetch = new Prefetch({
      metadata: fleet.ledger.state,
      blobs: fleet.blobs,
      pins: { pin: pinned.add.bind(pinned), unpin: pinned.delete.bind(pinned) },
      now: () => new Date(),
      onError: (error) => assert.fail(String(error)),
    })
    t.after(() => prefetch.close())
    fleet.ledger.state.onChange((change) => prefetch.apply(change))
    return { fleet, prefetch, pinned: () => paths.filter((_, at) => pinned.has(String(at).repeat(64))) }
  }

  for (const [title, policies, expected] of [
    ['the first glob that matches wins', [policy('lib*', false), policy('*', true)], ['other/a']],
    ['a special case wins wherever it stands', [policy('*', true), policy('lib*', false)], ['other/a']],
    [
      'two policies for one repository both apply',
      [policy('lib', true, 'a'), policy('lib', true, 'b')],
      ['lib/a', 'lib/b'],
    ],
    ['a policy for a virtual repository applies to its members', [policy('all', true, 'a')], ['lib/a', 'other/a']],
    ['a member that is named keeps its own policy', [policy('all', true), policy('lib', false)], ['other/a']],
  ] as const)
    it(title, async (t) => {
      const { prefetch, pinned } = await pinning(t)
      await prefetch.learn([...policies], undefined)
      assert.deepEqual(pinned(), expected)
    })

  it('the files of a member that joins a virtual repository later come under its policy', async (t) => {
    const { fleet, prefetch, pinned } = await pinning(t)
    await prefetch.learn([policy('all', true, 'a')], undefined)
    await fleet.repository('inner', 'generic', { type: 'virtual', members: ['lib', 'other', 'lib-old'] })
    await until(async () => pinned().includes('lib-old/a'))
  })
})

describe('pins', () => {
  it('the cache goes on awaiting its pins after a run that was postponed or interrupted', async () => {
    const fleet = await MemoryFleet.open()
    const pins = { pin: () => undefined, unpin: () => undefined, awaitsPins: false }
    let isPostponed = true
    const prefetch = new Prefetch({
      metadata: fleet.ledger.state,
      blobs: fleet.blobs,
      pins,
      isPostponed: () => isPostponed,
      now: () => new Date(),
      onError: (error) => assert.fail(String(error)),
    })
    const policies = [{ repository: '*', mode: 'on_demand' as const, include: [], exclude: [], pin: true }]
    await prefetch.learn(policies, undefined)
    assert.ok(pins.awaitsPins)
    isPostponed = false
    await Promise.all([prefetch.learn(policies, undefined), prefetch.close()])
    assert.ok(pins.awaitsPins)
  })

  it('pins cover everything that a policy names, whether it fetches or not, and end with the policy', async () => {
    const fleet = await MemoryFleet.open()
    const record = await fleet.repository('mirror', 'generic')
    const pinned = new Set<string>()
    const pins = { pin: pinned.add.bind(pinned), unpin: pinned.delete.bind(pinned), awaitsPins: false }
    const prefetch = new Prefetch({
      metadata: fleet.ledger.state,
      blobs: fleet.blobs,
      pins,
      now: () => new Date(),
      onError: (error) => assert.fail(String(error)),
    })
    const policy = { repository: '*', mode: 'on_demand' as const, include: ['kept/*'], exclude: [] }
    const atStart = pins.awaitsPins
    const learned = prefetch.learn([{ ...policy, pin: true }], undefined)
    const meanwhile = pins.awaitsPins
    await learned
    assert.deepEqual([atStart, meanwhile, pins.awaitsPins], [true, true, false])
    for (const [at, path] of ['kept/a', 'other/b'].entries()) {
      const file = { path, digest: String(at).repeat(64), root: '0'.repeat(64), size: 1, hashes: {} } as never
      prefetch.apply({ kind: 'hold', package: path, scope: record.scope, at: '', by: '', file } as never)
    }
    const removed = { path: 'kept/gone', digest: '2'.repeat(64), size: 1, removedAt: fleet.now() }
    prefetch.apply({ kind: 'hold', package: removed.path, scope: record.scope, at: '', by: '', file: removed } as never)
    assert.deepEqual([...pinned], ['0'.repeat(64)])
    assert.equal(prefetch.waiting, 0)
    await prefetch.learn([policy], undefined)
    assert.deepEqual([...pinned], [])
    await prefetch.close()
  })

  it('the pin of a removed version ends unless another one has its bytes, and returns with a restore', async (t) => {
    const fleet = await MemoryFleet.open()
    const { scope } = await fleet.repository('mirror', 'generic')
    const pinned = new Set<string>()
    const prefetch = new Prefetch({
      metadata: fleet.ledger.state,
      blobs: fleet.blobs,
      pins: { pin: pinned.add.bind(pinned), unpin: pinned.delete.bind(pinned) },
      now: () => new Date(),
      onError: (error) => assert.fail(String(error)),
    })
    t.after(() => prefetch.close())
    fleet.ledger.state.onChange((change) => prefetch.apply(change))
    const pinsAfter = async (count: number, ...steps: Step[]) => {
      await fleet.ledger.commit({ scope, steps, by: 'ann' })
      await until(async () => {
        await prefetch.learn([{ repository: '*', mode: 'on_demand', include: [], exclude: [], pin: true }], undefined)
        return pinned.size === count
      })
    }
    const version = (name: string, digit: string): Step => {
      const digest = digit.repeat(64) as Digest
      const files = [{ path: name, digest, root: digest, size: 1, hashes: {} }]
      return { kind: 'publish', manifest: { package: name, version: '', files, meta: '', publishedAt: fleet.now() } }
    }
    await pinsAfter(2, version('a', '1'), version('copy', '1'), version('b', '2'))
    await pinsAfter(1, { kind: 'remove', package: 'a', version: '' }, { kind: 'remove', package: 'b', version: '' })
    assert.deepEqual([...pinned], ['1'.repeat(64)])
    await pinsAfter(2, { kind: 'restore', package: 'b', version: '' })
  })
})

it('heartbeats start no second run over the files, and a node that stops ends the first', async () => {
  const fleet = await MemoryFleet.open()
  for (const key of ['first', 'second']) await fleet.repository(key, 'generic')
  const [isReading, page] = [Promise.withResolvers<void>(), Promise.withResolvers<never[]>()]
  let reads = 0
  const files = () => {
    reads++
    isReading.resolve()
    return page.promise
  }
  const prefetch = new Prefetch({
    metadata: Object.assign(fleet.ledger.state, { files }),
    blobs: fleet.blobs,
    now: () => new Date(),
    onError: (error) => assert.fail(String(error)),
  })
  const hear = () => prefetch.learn([{ repository: '*', mode: 'eager', include: [], exclude: [] }], undefined)
  const runs = [hear(), hear()]
  await isReading.promise
  const closed = prefetch.close()
  page.resolve([])
  await Promise.all([...runs, closed])
  assert.equal(reads, 1)
})

describe('an index over a whole repository', () => {
  it('is fetched in advance without a policy, once a client has read it here', async () => {
    const fleet = await MemoryFleet.open()
    const { scope } = await fleet.repository('mirror', 'generic')
    const fetched: string[] = []
    const prefetch = new Prefetch({
      metadata: fleet.ledger.state,
      blobs: Object.assign(Object.create(fleet.blobs), {
        has: async () => false,
        open: async ({ path }: { path: string }) => {
          fetched.push(path)
          return { read: async function* () {} }
        },
      }),
      now: () => new Date(),
      onError: () => undefined,
    })
    fleet.ledger.state.onChange((change) => prefetch.apply(change))
    prefetch.noteIndexRead(scope, 'lists/used')
    const steps = ['lists/used', 'lists/unused'].map((path) => publish(path, '1', [path], [], path))
    const [old = '', recent = '', older = ''] = ['a', 'b', 'c'].map((digit) => `by-hash/${digit.repeat(64)}`)
    prefetch.noteIndexRead(scope, old)
    steps.push(publish('set/', '', [recent, old, older]))
    await fleet.ledger.commit({ scope, steps, by: 'test' })
    await new Promise((resolve) => setImmediate(resolve))
    await prefetch.close()
    assert.deepEqual(fetched, ['lists/used', recent])
    await fleet.close()
  })
})

describe('a window of the day', () => {
  const at = async (time: string, window: string) => {
    const fleet = await MemoryFleet.open()
    const asked: string[] = []
    const record = await fleet.repository('mirror', 'generic')
    const prefetch = new Prefetch({
      metadata: fleet.ledger.state,
      blobs: Object.assign(Object.create(fleet.blobs), {
        has: async (digest: string) => {
          asked.push(digest)
          return true
        },
      }),
      now: () => new Date(`2026-03-01T${time}:00Z`),
      onError: (error) => assert.fail(String(error)),
    })
    await prefetch.learn([{ repository: '*', mode: 'scheduled', include: [], exclude: [], window }], undefined)
    prefetch.apply({
      kind: 'publish',
      scope: record.scope,
      at: '',
      by: '',
      manifest: {
        package: 'p',
        version: '1',
        files: [{ path: 'p', digest: '0'.repeat(64), root: '0'.repeat(64), size: 1, hashes: {} } as never],
        meta: '',
        publishedAt: '',
      },
    })
    await new Promise((resolve) => setImmediate(resolve))
    await prefetch.close()
    return asked.length > 0
  }

  for (const [time, window, open] of [
    ['03:00', '02:00-04:00', true],
    ['04:00', '02:00-04:00', false],
    ['23:30', '22:00-05:00', true],
    ['04:59', '22:00-05:00', true],
    ['12:00', '22:00-05:00', false],
    ['12:00', 'noon', false],
  ] as const)
    it(`the window ${window} is ${open ? 'open' : 'closed'} at ${time}`, async () =>
      assert.equal(await at(time, window), open))
})

describe('what could not be fetched', () => {
  const policy = { repository: '*', mode: 'eager' as const, include: [], exclude: [] }
  const paths = Array.from({ length: 40 }, (_, at) => `file-${at}`)

  for (const when of ['published while nobody has it', 'found when the node starts'] as const)
    it(`a blob that could not be fetched is fetched once a node has it: ${when}`, async () => {
      const fleet = await MemoryFleet.open()
      const { ledger } = fleet
      const { scope } = await fleet.repository('mirror', 'generic')
      const held = new Set<string>()
      let isUnreachable = true
      const rests = Promise.withResolvers<() => void>()
      const finished = Promise.withResolvers<void>()
      const prefetch = new Prefetch({
        metadata: ledger.state,
        blobs: Object.assign(Object.create(fleet.blobs), {
          has: async (digest: string) => held.has(digest),
          open: async ({ digest }: { digest: string }) => {
            if (isUnreachable) throw new RegistryError('unavailable', 'Nobody has it')
            held.add(digest)
            if (held.size === paths.length) finished.resolve()
            return { read: async function* () {} }
          },
        }),
        now: () => new Date(),
        onError: (error) => assert.match(String(error), /Nobody has it/),
        clock: {
          after: (_, call) => {
            rests.resolve(call)
            return () => undefined
          },
        },
      })
      const commit = () =>
        ledger.commit({ scope, steps: paths.map((path) => publish(path, '1', [path], [], path)), by: 'x' })
      if (when === 'found when the node starts') await commit()
      await prefetch.learn([policy], undefined)
      ledger.state.onChange((change) => prefetch.apply(change))
      if (when !== 'found when the node starts') await commit()
      const endRest = await rests.promise
      isUnreachable = false
      endRest()
      await finished.promise
      assert.equal(held.size, paths.length)
      await prefetch.close()
    })
})
