/** The share of the processor and of memory that threads take when they work for backups. */
import { constants, getPriority, setPriority } from 'node:os'
import type { ResourceLimits } from 'node:worker_threads'

/**
 * These threads make many buffers and few objects. A buffer is freed only when the room for young objects is full, so with Node's default
 * of 48 MB each thread keeps dozens of megabytes of garbage.
 */
export const THREAD_LIMITS: ResourceLimits = { maxYoungGenerationSizeMb: 6 }

/** On Linux this lowers the priority of the calling thread alone, so requests come first. At the lowest one, a busy machine would get no backup. */
export function lowerPriority(): void {
  if (process.platform === 'linux') setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL))
}
