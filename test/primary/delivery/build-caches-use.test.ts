/** The figures of a build cache, from the reports of several machines. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { MachineCacheReport } from '../../../primary/delivery/build-caches/reports.js'
import { useOf } from '../../../primary/delivery/build-caches/use.js'
import type { CacheCounts } from '../../../protocol/contract/wire/build-cache-report.js'
import { hitRateInWords, timeSavedInWords } from '../../../protocol/rest/shapes/cache-use.js'

const NONE: CacheCounts = {
  hits: 0,
  misses: 0,
  writes: 0,
  refused: 0,
  dropped: 0,
  unshared: 0,
  hitBytes: 0,
  savedMs: 0,
}

function report(name: string, key: string, tools: Record<string, Partial<CacheCounts>>): MachineCacheReport {
  const counted = Object.entries(tools).map(([tool, counts]) => [tool, { ...NONE, ...counts }])
  const caches = [{ key, entries: 2, bytes: 100, tools: Object.fromEntries(counted) }]
  return { machine: `id-${name}`, name, atMs: 0, budget: 1000, caches }
}

describe('the use of a build cache', () => {
  const cache = { key: 'app', fillers: ['id-ci'] }

  it('the use of a cache is summed by tool and by machine, with time saved only where a tool tells it', () => {
    const use = useOf(cache, [
      report('ci', 'app', { gradle: { hits: 1, misses: 3 }, go: { hits: 999, misses: 1, savedMs: 180_000 } }),
      report('lisbon', 'app', { gradle: { hits: 5, misses: 1 } }),
      report('elsewhere', 'other', { gradle: { hits: 7 } }),
    ])
    assert.deepEqual([use.hits, use.misses, use.entries, use.size_bytes], [1005, 5, 4, 200])
    assert.deepEqual(
      use.tools.map((one) => [one.tool, hitRateInWords(one), timeSavedInWords(one)]),
      [
        ['go', '99%', '3 min'],
        ['gradle', '60%', 'not told'],
      ],
    )
    assert.deepEqual(
      use.machines.map(({ name, hits }) => `${name} ${hits}`),
      ['ci 1000', 'lisbon 5'],
    )
  })

  it('names a machine with a problem although it holds nothing of the cache', () => {
    const use = useOf(cache, [{ ...report('full', 'other', {}), problem: 'The disk is full' }])
    assert.deepEqual([use.machines[0]?.problem, use.entries, use.hit_rate], ['The disk is full', 0, null])
  })

  it('warns of a node that keeps protected entries to itself, until it becomes a filler', () => {
    const reports = ['ci', 'lisbon'].map((name) => report(name, 'app', { bazel: { writes: 1, unshared: 1 } }))
    assert.deepEqual(useOf(cache, reports).warnings, [
      'The node lisbon has received protected entries, but may not fill app, so no other machine gets them.',
    ])
  })
})
