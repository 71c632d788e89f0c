/** CPU time and memory of processes, from /proc. Linux only. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { getPriority, setPriority } from 'node:os'

/** USER_HZ, which is 100 on every Linux that Node.js supports. */
const TICKS_PER_SECOND = 100
/** Fields of /proc/pid/stat after the command's closing parenthesis. */
const PARENT = 1
const USER_TICKS = 11
const SYSTEM_TICKS = 12
const CHILDREN_SYSTEM_TICKS = 14

/** CPU time of all threads of the process in seconds; undefined if it has ended. */
export async function cpuSeconds(pid: number): Promise<number | undefined> {
  const fields = await stat(pid)
  return fields && (Number(fields[USER_TICKS]) + Number(fields[SYSTEM_TICKS])) / TICKS_PER_SECOND
}

/** CPU time in seconds of a family of processes (see `family`), including its members that have ended. */
export async function familySeconds(text: string): Promise<number> {
  const all = await Promise.all((await family(text)).map(secondsWithEnded))
  return all.reduce((sum, one) => sum + one, 0)
}

/** CPU time in seconds of a process and of its children that have ended. */
export async function secondsWithEnded(pid: number): Promise<number> {
  const ticks = (await stat(pid))?.slice(USER_TICKS, CHILDREN_SYSTEM_TICKS + 1) ?? []
  return ticks.reduce((sum, one) => sum + Number(one), 0) / TICKS_PER_SECOND
}

/** Resident memory in bytes, current and peak. `own`: the current part that is not mapped files, which the system can take back. */
export async function memory(pid: number): Promise<{ rss: number; peak: number; own: number }> {
  const text = await readFile(`/proc/${pid}/status`, 'utf8')
  const bytes = (field: string) => Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(text)?.[1] ?? 0) * 1024
  return { rss: bytes('VmRSS'), peak: bytes('VmHWM'), own: bytes('RssAnon') }
}

export async function commandLine(pid: number): Promise<string> {
  const text = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return text.replaceAll('\0', ' ').trim()
}

/** Processes whose command line contains the text, and all their descendants. */
export async function family(text: string): Promise<number[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number)
  const parents = new Map<number, number>()
  const found = new Set<number>()
  for (const pid of pids) {
    parents.set(pid, Number((await stat(pid))?.[PARENT] ?? 0))
    if (pid !== process.pid && (await commandLine(pid)).includes(text)) found.add(pid)
  }
  const belongs = (pid: number): boolean => found.has(pid) || (pid > 1 && belongs(parents.get(pid) ?? 0))
  return pids.filter(belongs)
}

/** Kills the remaining processes of a family. There are none if everything ended normally. */
export async function killFamily(text: string): Promise<void> {
  for (const pid of await family(text)) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // The process ended meanwhile.
    }
  }
}

async function stat(pid: number): Promise<string[] | undefined> {
  const text = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => undefined)
  return text?.slice(text.lastIndexOf(')') + 2).split(' ')
}

/** Gives a process about a quarter of the usual share of a busy processor. */
export function lowerPriority(pid: number): Promise<void> {
  return setNice(pid, 6)
}

/** Gives this process about nine times the usual share of a busy processor while `work` runs. Requires root. */
export async function withPriority<T>(work: () => Promise<T>): Promise<T> {
  const before = getPriority()
  await setNice(process.pid, -10)
  try {
    return await work()
  } finally {
    await setNice(process.pid, before)
  }
}

/** Lets a process in a new session keep the priority with which the bench was started. */
export async function passOnPriority(pid: number): Promise<void> {
  if (getPriority() !== 0) await writeFile(`/proc/${pid}/autogroup`, String(getPriority())).catch(() => undefined)
}

/** Where Linux groups processes by session, only the group's priority counts. */
async function setNice(pid: number, nice: number): Promise<void> {
  await writeFile(`/proc/${pid}/autogroup`, String(nice)).catch(() => undefined)
  setPriority(pid, nice)
}
