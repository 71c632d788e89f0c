/** Indexes of an upstream that replaces them all the time: what clients get always agrees. The format is made up. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, it } from 'node:test'
import { guard } from '../../../../primary/network/guard.js'
import { UpstreamClient } from '../../../../primary/packages/upstream/client.js'
import { UpstreamOrigin } from '../../../../primary/packages/upstream/origin.js'
import { FLEET } from '../../../../protocol/contract/records/changes.js'
import type { Digest } from '../../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../../protocol/format/format.js'
import type { UpstreamIndexSupport } from '../../../../protocol/format/index-set.js'
import type { UpstreamProtocol } from '../../../../protocol/format/upstream.js'
import { ListingCache } from '../../../../protocol/registry/kinds/remote/listings.js'
import { RemoteRepository } from '../../../../protocol/registry/kinds/remote/remote.js'
import { collect } from '../../../../protocol/runtime/chunks.js'
import { MemoryBlobs } from '../../../support/memory-blobs.js'
import { MemoryDocuments } from '../../../support/memory-documents.js'
import { MemoryLedger } from '../../../support/memory-ledger.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

type Lists = Record<string, { digest: Digest; size: number }>

const indexSets: UpstreamIndexSupport = {
  setOf: (path) => (path.startsWith('dists/') ? 'dists/' : undefined),
  documents: () => ['dists/index', 'dists/copy', 'dists/signature'],
  lists: (path, document) =>
    path.endsWith('signature') ? undefined : new Map(Object.entries(JSON.parse(String(document)) as Lists)),
  lastingPath: (path, digest) => `${path}-by-hash-${digest}`,
  digestIn: (path) => /-by-hash-([0-9a-f]{64})$/.exec(path)?.[1] as Digest | undefined,
}
const upstreamProtocol: UpstreamProtocol = {
  indexSets,
  mutable: (path) => !path.includes('-by-hash-'),
}
const format: Format = { name: 'made-up', routes: [], hashes: [], upstream: upstreamProtocol }

describe('the indexes of an upstream', () => {
  it('agree with each other, although the upstream replaces them between any two requests', async () => {
    await using w = await world()
    w.replace(1)
    // From here on the lists are known to be used.
    for (const path of ['dists/a', 'dists/b']) await w.text(path)
    for (let generation = 2; generation < 60; generation++) {
      w.replace(generation)
      w.advance()
      const lists = await w.lists()
      // The upstream moves on at once, and deletes what it had.
      w.replace(generation + 0.5)
      for (const path of ['dists/a', 'dists/b']) {
        const { digest = '' } = lists[path] ?? {}
        assert.equal(digestOf(await w.text(path)), digest, `${path} of generation ${generation}`)
        assert.equal(digestOf(await w.text(`${path}-by-hash-${digest}`)), digest)
      }
    }
  })

  it('the lists are those of the first document if another one never agrees with it', async () => {
    await using w = await world()
    w.replace(1)
    w.upstream.answer('/dists/copy', bytes(Buffer.from('{}')))
    assert.equal((await w.lists())['dists/a']?.digest, digestOf('a 1'))
    assert.equal(await w.text('dists/a'), 'a 1')
    w.replace(2)
    w.advance()
    assert.equal((await w.lists())['dists/a']?.digest, digestOf('a 2'))
    assert.deepEqual(JSON.parse(await w.text('dists/copy')), await w.lists())
  })

  it('lists are passed on one by one if no document names them', async () => {
    await using w = await world()
    w.upstream.answer('/dists/a', bytes(Buffer.from('a 1')))
    assert.equal(await w.text('dists/a'), 'a 1')
    w.upstream.answer('/dists/a', bytes(Buffer.from('a 2')))
    w.advance()
    assert.equal(await w.text('dists/a'), 'a 2')
    await assert.rejects(w.text('dists/index'), { kind: 'missing' })
    await assert.rejects(w.text('dists/b'), /there is no/)
  })

  it('stay as they are while a list of the upstream is missing', async () => {
    await using w = await world()
    w.replace(1)
    await w.text('dists/a')
    w.replace(3)
    w.upstream.answer('/dists/a', status(404))
    w.advance()
    assert.equal((await w.lists())['dists/a']?.digest, digestOf('a 1'))
    w.replace(4)
    w.advance()
    assert.equal((await w.lists())['dists/a']?.digest, digestOf('a 4'))
  })

  it('a signature belongs to the document beside it, although the upstream replaced both between two requests', async () => {
    await using w = await world()
    w.replace(1)
    w.upstream.answer('/dists/signature', (...asked) => {
      w.replace(2)
      bytes(Buffer.from('signed 2'))(...asked)
    })
    assert.equal((await w.lists())['dists/a']?.digest, digestOf('a 2'))
    assert.equal(await w.text('dists/signature'), 'signed 2')
  })

  it('a list of an older generation can still be read by its digest', async () => {
    await using w = await world()
    w.replace(1)
    await w.text('dists/a')
    w.replace(2)
    w.advance()
    await w.lists()
    assert.equal(await w.text(`dists/a-by-hash-${digestOf('a 1')}`), 'a 1')
  })
})

interface World extends AsyncDisposable {
  upstream: ScriptedUpstream
  replace(generation: number): void
  advance(): void
  text(path: string): Promise<string>
  lists(): Promise<Lists>
}

async function world(): Promise<World> {
  const upstream = await scriptedUpstream()
  const ledger = await MemoryLedger.open()
  const blobs = new MemoryBlobs()
  let nowMs = Date.parse('2026-01-01T00:00:00Z')
  const now = () => new Date(nowMs).toISOString()
  const record: RepositoryRecord = {
    scope: 'scope',
    key: 'far',
    name: 'far',
    format: 'made-up',
    type: 'remote',
    upstream: upstream.url,
    public: true,
    redeploy: false,
    description: '',
    members: [],
    createdAt: now(),
  }
  await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: record.key, record }], by: 'test' })
  const client = new UpstreamClient({ guard: guard(['127.0.0.1']) })
  const listings = new ListingCache(1_000_000)
  const origin = new UpstreamOrigin({
    client,
    guard: guard([]),
    documents: new MemoryDocuments(),
    credentials: { authorization: async () => undefined, headers: async () => undefined },
    metadata: ledger.state,
    listings,
    formats: [format],
    maxFileBytes: 1_000_000,
    blobs,
    ledger,
    now,
  })
  const parts = { origin, upstream: upstreamProtocol, listings, nowMs: () => nowMs, patienceMs: 60_000 }
  const repository = new RemoteRepository(record, ledger.state, blobs, parts)
  const text = async (path: string) => {
    const file = await repository.file(path)
    assert.ok(file, `there is no ${path}`)
    return String(Buffer.from(await collect((await repository.open(file)).read())))
  }
  return {
    upstream,
    text,
    advance: () => {
      nowMs += 61_000
    },
    lists: async () => JSON.parse(await text('dists/index')) as Lists,
    replace: (generation) => {
      const lists = { 'dists/a': `a ${generation}`, 'dists/b': `b ${generation}` }
      const named = Object.entries(lists).map(([path, list]) => [path, { digest: digestOf(list), size: list.length }])
      const document = Buffer.from(JSON.stringify(Object.fromEntries(named)))
      for (const path of ['index', 'copy']) upstream.answer(`/dists/${path}`, bytes(document))
      upstream.answer('/dists/signature', bytes(Buffer.from(`signed ${generation}`)))
      for (const [path, list] of Object.entries(lists)) upstream.answer(`/${path}`, bytes(Buffer.from(list)))
    },
    [Symbol.asyncDispose]: async () => {
      await client.close()
      await upstream.close()
    },
  }
}

function digestOf(text: string): Digest {
  return createHash('sha256').update(text).digest('hex') as Digest
}
