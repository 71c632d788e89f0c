/** The worker process of a primary, which comes and goes. */
import { readFile } from 'node:fs/promises'
import { commandLine, cpuSeconds, memory } from './proc.js'

/** The primary, and its worker if one runs. */
export async function withWorker(primary: number): Promise<number[]> {
  const pids = [primary]
  for (const child of (await readFile(`/proc/${primary}/task/${primary}/children`, 'utf8')).split(' ').filter(Boolean))
    if ((await commandLine(Number(child))).includes('worker-process')) pids.push(Number(child))
  return pids
}

/** Bytes of the worker; 0 without one. */
export async function workerMemory(primary: number): Promise<{ rss: number; peak: number }> {
  const [, worker] = await withWorker(primary)
  const none = { rss: 0, peak: 0 }
  return worker === undefined ? none : memory(worker).catch(() => none)
}

export async function cpuSecondsWithWorker(primary: number): Promise<number> {
  const seconds = await Promise.all((await withWorker(primary)).map(cpuSeconds))
  return seconds.reduce<number>((sum, one = 0) => sum + one, 0)
}
