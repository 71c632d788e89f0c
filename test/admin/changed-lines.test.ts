/** The comparison of two texts. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { readChangedLines } from '../../admin/changed-lines.reader.js'

async function changed(old: string, recent: string) {
  const lines = await readChangedLines(
    Buffer.from(old + recent),
    { oldBytes: old.length, lineLength: 8 },
    { client: '' },
  )
  return lines?.flatMap(({ mark, text }) => (mark === ' ' ? [] : mark + text))
}

it('JSON on one line is compared value by value, unless its indentation would multiply its size', async () => {
  assert.deepEqual(await changed('[1,2]', '[1,3]'), ['-  2', '+  3'])
  const deep = (value: number) => `${'['.repeat(40)}${value}${']'.repeat(40)}`
  assert.deepEqual(await changed(deep(1), deep(2)), ['-[[[[[[[[', '+[[[[[[[['])
})
