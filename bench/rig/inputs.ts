/** The folder with what benches download and build. CAIRN_BENCH_INPUTS names one that is kept for the next run. */
import { existsSync } from 'node:fs'
import { mkdir, rename, rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { Rig } from './rig.js'

export async function inputsFolder(rig: Rig): Promise<string> {
  return resolve(process.env.CAIRN_BENCH_INPUTS || (await rig.directory()))
}

/** Returns the folder, after filling it if it did not exist. The work of an interrupted run is discarded. */
export async function filledOnce(folder: string, fill: (empty: string) => Promise<unknown>): Promise<string> {
  if (existsSync(folder)) return folder
  const unfinished = `${folder}.unfinished`
  await fill(await emptied(unfinished))
  await rename(unfinished, folder)
  return folder
}

export async function emptied(folder: string): Promise<string> {
  await rm(folder, { recursive: true, force: true })
  await mkdir(folder, { recursive: true })
  return folder
}
