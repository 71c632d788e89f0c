/** Settings that keep the memory of a primary or a node close to what it uses. */
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'

/**
 * Makes the C library return the memory of large buffers to the system. By default it raises the size from which it does so, and large
 * buffers stay in its heap after use. With a fixed threshold a node needs a third less memory. The C library reads the variable when a
 * process starts, so the first line of cairn.ts sets it too.
 */
export const ALLOCATOR = { MALLOC_MMAP_THRESHOLD_: '131072' }

const MIB = 1024 * 1024
/**
 * The garbage that may gather between two full collections. Publishes need room: with a third of this, a small primary takes a quarter
 * fewer of them each second. Most requests at a node leave only young garbage, which other collections remove.
 */
const ROOM_BYTES = { primary: 64 * MIB, node: 0 }
const GROWTH_PERCENT = { least: 25, most: 100 }

type LimitedPart = keyof typeof ROOM_BYTES

/** How much a heap may grow until the next full collection. */
export function growthPercent(part: LimitedPart, liveBytes: number): number {
  const { least, most } = GROWTH_PERCENT
  return Math.min(most, Math.max(least, Math.round((100 * ROOM_BYTES[part]) / liveBytes)))
}

/**
 * Makes V8 collect garbage when the heap has grown by a share of what is in use. By default it waits until the heap is four times as large,
 * so eight costly requests leave hundreds of megabytes of garbage. A value on Node's own command line takes precedence.
 */
export function limitHeapGrowth(part: LimitedPart): void {
  if (process.execArgv.some((flag) => /^--heap[-_]growing[-_]percent/.test(flag))) return
  const adjust = () =>
    setFlagsFromString(`--heap-growing-percent=${growthPercent(part, getHeapStatistics().used_heap_size)}`)
  adjust()
  const observer = new PerformanceObserver((collections) => {
    if (collections.getEntries().some(isFullCollection)) adjust()
  })
  observer.observe({ type: 'gc' })
}

function isFullCollection(entry: object): boolean {
  return (entry as { detail?: { kind?: number } }).detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR
}
