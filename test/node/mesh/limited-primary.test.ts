/** Small blobs of several repositories that a node fetches from the primary at the same time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BandwidthLimits } from '../../../node/mesh/bandwidth-limits.js'
import { LimitedPrimary } from '../../../node/mesh/fetching/limited-primary.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { BundleAsk } from '../../../protocol/contract/wire/swarm.js'

const SCOPES = ['a', 'b', 'c']

/** Each scope has one blob, whose digest and content repeat the scope's name. Returns the contents and the number of requests. */
async function fetchAll(scopeAt: (ask: BundleAsk, place: number) => string | undefined): Promise<[string[], number]> {
  let requests = 0
  const primary = new LimitedPrimary(
    {
      reachable: true,
      read: () => assert.fail(),
      leaves: () => assert.fail(),
      async *bundle(ask) {
        requests++
        for (const [place, digest] of ask.digests.entries())
          if (digest[0] === scopeAt(ask, place)) yield { place, bytes: Buffer.from(digest.slice(0, 1)) }
      },
    },
    new BandwidthLimits({}, Date.now),
  )
  const { signal } = new AbortController()
  const fetched = SCOPES.map((scope) =>
    primary.small({ digest: scope.repeat(64) as Digest, size: 1, root: '', hashes: {} }, scope, signal),
  )
  return [(await Promise.all(fetched)).map(String), requests]
}

test('small blobs of different repositories share one request to the primary', async () => {
  assert.deepEqual(await fetchAll(({ scopes }, place) => scopes?.[place]), [SCOPES, 1])
})

test('an older primary, which knows one scope for each bundle, is asked again for the blobs of the others', async () => {
  assert.deepEqual(await fetchAll(({ scope }) => scope), [SCOPES, 3])
})

test('a transfer learns how long the primary has been quiet, so that it does not take a pulled cable for a working one', () => {
  const unused = (): never => assert.fail('nothing is fetched')
  const primary = { reachable: true, quietMs: 8000, read: unused, leaves: unused, bundle: unused }
  assert.equal(new LimitedPrimary(primary, new BandwidthLimits({}, Date.now)).quietMs, 8000)
})

test('all transfers that wait for the primary share one probe of a single byte', async () => {
  const ranges: number[][] = []
  const unused = (): never => assert.fail('nothing else is fetched')
  const read = (_stored: unknown, _scope: string, ...range: [number, number]): never => {
    ranges.push(range.slice(0, 2))
    throw new Error('The primary is away')
  }
  let nowMs = 0
  const clock = { now: () => nowMs, after: () => () => undefined }
  const away = { reachable: false, read, leaves: unused, bundle: unused }
  const primary = new LimitedPrimary(away, new BandwidthLimits({}, Date.now), clock)
  const stored = { digest: 'a'.repeat(64) as Digest, size: 1e6, root: '', hashes: {} }
  for (nowMs of [0, 0, 100, 1000]) await primary.probe(stored, 'a', new AbortController().signal)
  assert.deepEqual(ranges, [
    [0, 1],
    [0, 1],
  ])
})
