/** A reader that does what its options say, for the tests of the door. */
import { Budget } from '../../../protocol/runtime/reading/budget.js'
import { reader } from '../../../protocol/runtime/reading/reader.js'

export type SampleTask = 'describe' | 'list' | 'overspend' | 'allocate' | 'recurse' | 'loop' | 'throw'

export const readSample = reader({
  module: new URL('./sample.reader.js', import.meta.url),
  what: 'The sample',
  mostBytes: 4 * 1024 * 1024,
  read(bytes: Buffer, task: SampleTask): unknown {
    if (task === 'overspend') new Budget('The sample', { entries: 1000 }).spend('entries', 1001)
    if (task === 'allocate') return JSON.parse(`[${'{},'.repeat(10_000_000)}1]`)
    if (task === 'recurse') return bottomless()
    if (task === 'throw') throw new TypeError('a fault of the reader')
    while (task === 'loop');
    const numbers = Array.from({ length: 2500 }, (_, at) => at)
    return task === 'list' ? numbers : { pid: process.pid, size: bytes.length, last: bytes.at(-1), numbers }
  },
})

function bottomless(): unknown[] {
  return [bottomless()]
}
