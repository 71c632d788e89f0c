/** What the files of published results say, and what an interrupted run keeps. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import type { Measured, Row } from '../../bench/bench.js'
import { published, RunInProgress, wholeRun } from '../../bench/publication.js'

const figure = (what: string, value: number): Measured => ({
  what,
  value,
  unit: 'x',
  must: { be: 'at least', value: 1 },
  raw: {},
  notes: [],
})

const RESULTS = [
  { bench: 'publish', seconds: 1, rows: [figure("durable PUTs/s ÷ nginx's WebDAV", 0.1), figure('other', 2)] },
  { bench: 'large-file', seconds: 1, rows: [{ what: '1 client', skipped: 'no nginx' }] },
  { bench: 'mirror', seconds: 1, rows: [], failed: 'containerd has ended' },
]

it('a whole run names its commit once, and shows what was missed, skipped or failed on its first screen', () => {
  const text = wholeRun('commit 12345678, a machine', RESULTS)
  const [summary = '', all = ''] = text.split('ALL FIGURES')
  assert.equal(text.match(/commit 12345678/g)?.length, 1)
  assert.ok(summary.split('\n').length <= 35)
  assert.match(summary, /^ {2}0\.1 +≥ 1 +missed +durable uploads/m)
  assert.match(summary, /not measured +a cached file of 100 MiB/)
  assert.match(
    summary,
    /1 reach it, 1 miss it, and 0 are inconclusive\. 1 could not be measured\. These benches failed: mirror\./,
  )
  assert.match(all, /skipped +1 client: no nginx\n\nmirror\n {2}failed: containerd has ended/)
})

it('an interrupted run keeps the benches that ran whole, but only for the same commit and machine', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-bench-run-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'run.json')
  const run = await RunInProgress.open(file, 'one commit')
  for (const result of RESULTS) await run.note(result)
  assert.deepEqual((await RunInProgress.open(file, 'one commit')).finished, RESULTS.slice(0, 1))
  assert.deepEqual((await RunInProgress.open(file, 'another commit')).finished, [])
})

it('a long bench that is repeated keeps the figures of the others, and those of a bench that skips a row', () => {
  const row: Row = { what: 'time ÷ bound', value: 1.5, unit: 'x', raw: {}, notes: [] }
  const skipped = { what: 'time', skipped: 'no nginx' }
  const before = 'first: old machine\n  1  shown  time\n\nsecond: old machine\n  2  shown  time\n'
  const results = [
    { bench: 'first', seconds: 1, rows: [row] },
    { bench: 'second', seconds: 1, rows: [row, skipped] },
  ]
  assert.equal(
    published(before, 'new machine', results),
    'first: new machine\n  1.5    shown  time ÷ bound\n\nsecond: old machine\n  2  shown  time\n',
  )
})

it('a whole run and a long bench each replace only their own part of results.txt', () => {
  const last = '\nA LARGE REGISTRY\n\npublish: old machine\n  1  shown  time\n  An explanation.\n'
  const before = wholeRun('commit 1', RESULTS) + last
  assert.equal(wholeRun('commit 2', RESULTS, before), wholeRun('commit 2', RESULTS) + last)
  assert.equal(
    published(before, 'new machine', [{ bench: 'publish', seconds: 1, rows: [figure('time', 2)] }]),
    `${wholeRun('commit 1', RESULTS)}\nA LARGE REGISTRY\n\npublish: new machine\n  2  ≥ 1  reached  time\n`,
  )
})
