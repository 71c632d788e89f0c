/** The machine's own disk. */
import { mkdir, open, readFile, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import type { Disk } from './disk.js'
import { refusalOf } from './disk-refusal.js'
import { LevelDatabase } from './level-database.js'
import { ResilientDatabase } from './resilient-database.js'

export const machineDisk: Disk = {
  read: (path) => readFile(path, 'utf8').catch(() => undefined),
  async replace(path, content) {
    try {
      await replace(path, content)
    } catch (error) {
      throw refusalOf(error)
    }
  },
  async move(from, to) {
    await rm(to, { recursive: true, force: true })
    await rename(from, to)
  },
  async database(path) {
    await mkdir(dirname(path), { recursive: true })
    return ResilientDatabase.open(() => LevelDatabase.open(path))
  },
  // Pending publishes exist nowhere else, so they are stored in a way that an earlier release can read.
  blobs: (path) => new DiskBlobs(path, { usesPacks: false }),
}

async function replace(path: string, content: string | Iterable<Uint8Array>): Promise<void> {
  const file = await open(`${path}.new`, 'w', 0o600)
  try {
    for (const part of typeof content === 'string' ? [Buffer.from(content)] : content) await file.writeFile(part)
    await file.datasync()
  } finally {
    await file.close()
  }
  await rename(`${path}.new`, path)
}
