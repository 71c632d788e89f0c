/** Finds the lock files of a folder that contain an address, such as that of a temporary node. */
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { MAX_LOCK_BYTES } from './lock-file.js'

const LOCK_NAME = /lock|shrinkwrap/i

/** Returns their names. Files that cannot be read, and those in subfolders, are left out. */
export async function lockFilesNaming(url: string, folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => [])
  const found: string[] = []
  for (const name of names.filter((one) => LOCK_NAME.test(one)).sort())
    if (await contains(join(folder, name), `${url}/`).catch(() => false)) found.push(name)
  return found
}

async function contains(path: string, text: string): Promise<boolean> {
  const file = await stat(path)
  return file.isFile() && file.size <= MAX_LOCK_BYTES && (await readFile(path)).includes(text)
}
