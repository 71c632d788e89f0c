/** Looks at other processes of this machine. */
import { readFile } from 'node:fs/promises'
import { run } from './run.js'

/** Whether a process with this id exists, whoever owns it. True for a zombie. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** Whether the process is running. False for a zombie, which some containers never remove. */
export async function isRunning(pid: number): Promise<boolean> {
  // A zombie that is removed while its command line is read has none, so the process is looked for once more.
  return isAlive(pid) && (await commandLine(pid)) !== '' && isAlive(pid)
}

/** Program and arguments, separated by spaces. undefined: the system does not tell. */
export async function commandLine(pid: number): Promise<string | undefined> {
  if (process.platform === 'win32') return undefined
  const proc = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => undefined)
  if (proc !== undefined) return proc.replaceAll('\0', ' ').trim()
  const ps = await run({ file: 'ps', args: ['-o', 'command=', '-p', String(pid)] }, 5_000)
  return ps.code === 0 ? ps.output.trim() : undefined
}
