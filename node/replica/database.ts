/** Opens the LevelDB of a replica, or sets it aside if it is unusable. Everything in it can be fetched again. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Database, Disk } from '../disk/disk.js'
import { isRefusal } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'

/** Sets aside a database that LevelDB cannot open. Throws `unavailable` if another process uses it, or the disk accepts no writes. */
export async function openDatabase(
  path: string,
  onAlarm: (sentence: string) => void,
  disk: Disk = machineDisk,
): Promise<Database> {
  try {
    return await openAlone(path, disk)
  } catch (error) {
    if (error instanceof RegistryError) throw error
    return startOver(path, onAlarm, disk)
  }
}

/** Throws `unavailable` if another process uses the database. */
export async function openAlone(path: string, disk: Disk = machineDisk): Promise<Database> {
  try {
    return await disk.database(path)
  } catch (error) {
    if (!codesOf(error).includes('LEVEL_LOCKED')) throw error
    throw new RegistryError('unavailable', 'Another process uses the data of this node', { cause: error })
  }
}

/** Replaces a closed database by an empty one. The old one is kept for inspection until the next time. */
export async function startOver(
  path: string,
  onAlarm: (sentence: string) => void,
  disk: Disk = machineDisk,
): Promise<Database> {
  onAlarm('The records could not be read; they are set aside and fetched again')
  await disk.move(path, `${path}.damaged`)
  return disk.database(path)
}

/** True if LevelDB reports that its files are damaged or lost. */
export function isDamage(error: unknown): boolean {
  if (isRefusal(error)) return false
  return codesOf(error).some((code) => code === 'LEVEL_CORRUPTION' || code === 'LEVEL_IO_ERROR')
}

function codesOf(error: unknown): string[] {
  if (!(error instanceof Error)) return []
  const own = 'code' in error && typeof error.code === 'string' ? [error.code] : []
  return [...own, ...codesOf(error.cause)]
}
