/** Warns of settings in a unit's drop-in files. The doctor reads only the service's environment file, so it may examine another setup. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Diagnosis, warning } from '../../protocol/process/doctor/examine.js'

/** `file`: the environment file that was read. */
export async function checkDropIns(etc: string, unit: string, file: string): Promise<Diagnosis[]> {
  const folder = join(etc, 'systemd/system', `${unit}.d`)
  const found: Diagnosis[] = []
  for (const name of await readdir(folder).catch(() => [])) {
    const lines = name.endsWith('.conf') ? (await readFile(join(folder, name), 'utf8')).split('\n') : []
    if (!lines.some((line) => line.trimStart().startsWith('Environment'))) continue
    const text = `${join(folder, name)} has settings that the doctor does not read, so its other findings may not hold`
    found.push(warning(text, `Move those settings into ${file}`))
  }
  return found
}
