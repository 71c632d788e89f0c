import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { ALLOCATOR, growthPercent } from '../../deploy/allocator.js'

const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))

it('the program started by its name has the same memory settings as parts that `cairn up` starts', async () => {
  const [line = ''] = readFileSync(PROGRAM, 'utf8').split('\n')
  // The system passes everything after the interpreter as one argument.
  const [, interpreter = '', argument = ''] = /^#!(\S+) (.*)$/.exec(line) ?? []
  for (const [name, value] of Object.entries(ALLOCATOR)) assert.ok(argument.includes(` ${name}=${value} `), line)
  const { stdout } = await promisify(execFile)(interpreter, [argument, PROGRAM, '--version'])
  assert.match(stdout, /\d+\.\d+\.\d+/)
})

it("a small primary's heap may double between two collections, a large one's and a node's grow by less", () => {
  const percents = (part: 'primary' | 'node') => [40, 128, 1000].map((mib) => growthPercent(part, mib * 2 ** 20))
  assert.deepEqual(percents('primary'), [100, 50, 25])
  assert.deepEqual(percents('node'), [25, 25, 25])
})
