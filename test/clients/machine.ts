/**
 * A machine made of namespaces, on which a test can paste an administrator's commands. It has this machine's programs, but its own network
 * and processes, and its changes to /etc, /usr, /var and /run stay in memory. It has no route to the outside, and ends with the test.
 */
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { newHome, program, type RunOptions, succeeds } from './client.js'

const BOOT = `
  mount -n -t tmpfs -o mode=755 none /run
  for folder in etc usr var; do
    mkdir -p /run/upper/$folder /run/work/$folder
    mount -t overlay -o lowerdir=/$folder,upperdir=/run/upper/$folder,workdir=/run/work/$folder none /$folder
  done
  rm -f /etc/resolv.conf
  echo nameserver 127.0.0.1 >/etc/resolv.conf
  ip link set lo up
  echo booted
  read -r _ || true`
const UNSHARE = ['--net', '--mount', '--ipc', '--pid', '--kill-child', '--mount-proc', 'bash', '-ec', BOOT]

/** The reason why no machine can be made here, if there is one. */
export function machinesMissing(): string | false {
  if (process.getuid?.() !== 0) return 'network namespaces need root'
  const { status, stderr, error } = spawnSync('unshare', UNSHARE, { encoding: 'utf8' })
  return status !== 0 && `namespaces with overlays cannot be made here (${error?.message ?? stderr.trim()})`
}

export class NamespaceMachine {
  /** The machine's first process, which also names its network for `ip`. */
  readonly pid: string
  readonly home: string
  readonly #holder: ChildProcessWithoutNullStreams

  private constructor(holder: ChildProcessWithoutNullStreams, pid: string, home: string) {
    this.#holder = holder
    this.pid = pid
    this.home = home
  }

  static async boot(below: string): Promise<NamespaceMachine> {
    const holder = spawn('unshare', UNSHARE)
    const [said] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'close')])
    if (String(said) !== 'booted\n') throw new Error(`The machine did not boot: ${said}`)
    const pid = await readFile(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8')
    return new NamespaceMachine(holder, pid.trim(), await newHome(below))
  }

  /** Runs lines in a shell that stops at the first failure, and returns their output. */
  async paste(lines: string, options: Partial<RunOptions> = {}): Promise<string> {
    // The id of a process that has ended may belong to one outside the namespaces.
    if (!this.#isRunning) throw new Error('The machine has ended')
    const { home = this.home, cwd = home } = options
    const shell = ['env', '-C', cwd, 'bash', '-eo', 'pipefail', '-c', lines]
    return (await succeeds(program('nsenter'), [...this.entering.slice(1), ...shell], { ...options, home, cwd })).trim()
  }

  /** The beginning of a command line that runs a program on the machine. */
  get entering(): string[] {
    return ['nsenter', '--target', this.pid, '--net', '--mount', '--ipc', '--pid']
  }

  /** Ends all its processes. */
  async close(): Promise<void> {
    this.#holder.stdin.end()
    if (this.#isRunning) await once(this.#holder, 'exit')
  }

  get #isRunning(): boolean {
    return this.#holder.exitCode === null && this.#holder.signalCode === null
  }
}
