import assert from 'node:assert/strict'
import { it } from 'node:test'
import { planOf } from './plan.js'

const named = (folder: string, count: number) => Array.from({ length: count }, (_, at) => `${folder}/${at}.test.js`)

it('a plan gives every file to exactly one process, and no process is empty', () => {
  for (const processors of [1, 2, 7, 64])
    for (const quick of [0, 1, 5, 311])
      for (const long of [0, 1, 25, 170]) {
        const files = [...named('formats', quick), ...named('faults', long), 'whole-path.test.js']
        const { groups } = planOf(files, processors)
        assert.deepEqual(groups.flat().sort(), files.sort())
        assert.ok(groups.every((group) => group.length > 0))
      }
})

it('long files share few processes, and the smallest groups start last', () => {
  const { groups, atOnce } = planOf([...named('faults', 96), 'deploy/package.test.js'], 2)
  assert.equal(atOnce, 4)
  assert.deepEqual(
    groups.map(({ length }) => length),
    [1, 12, 12, 12, 12, 6, 6, 6, 6, 6, 6, 6, 6],
  )
})
