/** Lets a process yield the processor to those that serve. Whatever the system refuses is left as it is. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { setPriority } from 'node:os'

/** `nice`: from 0 to 19, where 19 yields most. Linux keeps a priority for each thread, and new ones inherit it. */
export async function setProcessPriority(pid: number, nice: number): Promise<void> {
  for (const thread of await readdir(`/proc/${pid}/task`).catch(() => [pid]))
    try {
      setPriority(Number(thread), nice)
    } catch {
      // The thread has ended, belongs to another user, or a sandbox forbids this.
    }
  // Outside of control groups, Linux shares the processor between sessions first, and compares priorities only within each.
  if (await leadsSession(pid)) await writeFile(`/proc/${pid}/autogroup`, String(nice)).catch(() => undefined)
}

/** How long the main thread of a process has been ready to run while others had the processors. 0 where the system does not tell. */
export async function waitForProcessorMs(pid: number): Promise<number> {
  const [, waitedNs] = (await readFile(`/proc/${pid}/schedstat`, 'utf8').catch(() => '')).split(' ')
  return Number(waitedNs ?? 0) / 1e6
}

async function leadsSession(pid: number): Promise<boolean> {
  const status = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '')
  const [, , , session] = status.slice(status.lastIndexOf(')') + 2).split(' ')
  return Number(session) === pid
}
