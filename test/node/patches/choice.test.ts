/** When a node prefers a patch to its line, and when it stops waiting for one. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Timeline } from '../../../bench/simulation/timeline.js'
import { releasedPart } from '../../../node/mesh/fetching/rebuilder.js'
import { Frontier } from '../../../node/patches/frontier.js'
import { LineSpeed } from '../../../node/patches/line-speed.js'

const [PIECE, LAYER] = [262_144, 30_000_000]

let nowMs = 0
const newLine = (limit?: number) =>
  new LineSpeed(
    () => limit,
    () => nowMs,
  )

/** Four pieces arrive after a pause and a long round trip. */
function measured(mbit: number, line = newLine()): LineSpeed {
  const askedMs = nowMs + 60_000
  for (const piece of [1, 2, 3, 4]) {
    nowMs = askedMs + 500 + (piece * PIECE) / (mbit * 125)
    line.arrived(PIECE, askedMs)
  }
  return line
}

it('a patch is preferred on a thin or limited line, and never on a fast one', () => {
  const lines = [measured(20), measured(1000, newLine(2e6)), measured(1000), measured(1000, measured(1000))]
  assert.deepEqual(
    lines.map((line) => line.isSlowerThanPatch(LAYER)),
    [true, true, false, false],
  )
})

it('a line is measured again after much has come as patches', () => {
  const line = measured(20)
  assert.equal(line.needsProbe(LAYER), false)
  line.rebuilt(10 * LAYER)
  assert.equal(line.needsProbe(LAYER), true)
  assert.equal(measured(1000, line).isSlowerThanPatch(LAYER), false)
})

it('a patch that is clearly slower than the line is given up, and a fairly fast line gets none for a minute', () => {
  const line = measured(80)
  const hasLost = line.race()
  const after = (ms: number, bytes: number) => {
    nowMs += ms
    line.rebuilt(bytes)
    return [hasLost(), line.isSlowerThanPatch(LAYER)]
  }
  assert.deepEqual(
    [after(1000, 8e6), after(5000, 2e6)],
    [
      [false, true],
      [true, false],
    ],
  )
  nowMs += 60_000
  assert.equal(line.isSlowerThanPatch(LAYER), true)
})

it('a thin line still gets patches after one was given up', () => {
  const line = measured(20)
  const hasLost = line.race()
  nowMs += 10_000
  line.rebuilt(PIECE)
  assert.deepEqual([hasLost(), line.isSlowerThanPatch(LAYER)], [true, true])
})

it('the line takes over ever more pieces while a patch stalls or does not help', async () => {
  const [clock, ends] = [new Timeline(), [] as number[]]
  const frontier = () =>
    new Frontier({ clock, pieces: 1000, giveUp: assert.fail, pieceMs: () => 100, release: (end) => ends.push(end) })
  const useless = frontier()
  for (const end of [1, 2, 3]) useless.skipped(end)
  useless.close()
  assert.deepEqual(ends.splice(0), [1, 4, 7])
  frontier().rebuilt(0)
  await clock.run(() => false, 10_000)
  assert.deepEqual(ends, [1, 2, 6, 22, 66])
})

it('a late patch is given up once the line has half of the blob, unless its bytes are crossing already', async () => {
  for (const isArriving of [false, true]) {
    const [clock, ends] = [new Timeline(), [] as (number | 'given up')[]]
    const [release, giveUp] = [(end: number) => ends.push(end), () => ends.push('given up')]
    const frontier = new Frontier({ clock, pieces: 8, pieceMs: () => 100, release, giveUp })
    if (isArriving) frontier.arriving()
    await clock.run(() => false, 5000)
    assert.deepEqual(ends, isArriving ? [] : [1, 5, 'given up'])
  }
})

it('a reader far into a blob does not wait for its patch', () => {
  assert.deepEqual(
    [0, 90].map((next) => releasedPart({ next, end: 100 }, () => 3).end),
    [3, 100],
  )
})
