/** The priority of the threads that work for backups. */
import { constants, getPriority, setPriority } from 'node:os'

/** On Linux this lowers the priority of the calling thread alone, so requests come first. At the lowest one, a busy machine would get no backup. */
export function lowerPriority(): void {
  if (process.platform === 'linux') setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL))
}
