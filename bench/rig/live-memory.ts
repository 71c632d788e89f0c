/** Asks a running process for the memory that it uses after a full collection. memory-probe.ts answers. */
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { ProbedMemory } from './memory-probe.js'
import { until } from './until.js'

/** The environment for the processes that are to be asked. `folder`: an empty one for their answers. */
export function withMemoryProbe(folder: string): Record<string, string> {
  const probe = new URL('./memory-probe.js', import.meta.url)
  return { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${probe}`, MEMORY_PROBE_FOLDER: folder }
}

export async function liveMemory(folder: string, pid: number): Promise<ProbedMemory> {
  const path = join(folder, String(pid))
  await rm(path, { force: true })
  process.kill(pid, 'SIGUSR2')
  const answer = () => readFile(path, 'utf8')
  await until(async () => (await answer()) !== '', { what: `process ${pid} telling its memory`, deadlineMs: 300_000 })
  return JSON.parse(await answer()) as ProbedMemory
}
