/** Settings that keep the memory of a primary or a node close to what it uses. */
import { setFlagsFromString } from 'node:v8'

/**
 * Makes the C library return the memory of large buffers to the system. By default it raises the size from which it does so, and large
 * buffers stay in its heap after use. With a fixed threshold a node needs a third less memory. The C library reads the variable when a
 * process starts, so the first line of cairn.ts sets it too.
 */
export const ALLOCATOR = { MALLOC_MMAP_THRESHOLD_: '131072' }

/**
 * Nodes run on small machines, and most of their requests leave only young garbage, which other collections remove. Publishes leave old
 * garbage: with 35 percent, a primary takes a quarter fewer of them each second.
 */
const GROWTH_PERCENT = { primary: 100, node: 25 }

/**
 * Makes V8 collect garbage when the heap has grown by a share of what is in use. By default it waits until the heap is four times as large,
 * so eight costly requests leave hundreds of megabytes of garbage. A value on Node's own command line takes precedence.
 */
export function limitHeapGrowth(part: keyof typeof GROWTH_PERCENT): void {
  const isChosen = process.execArgv.some((flag) => /^--heap[-_]growing[-_]percent/.test(flag))
  if (!isChosen) setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT[part]}`)
}
