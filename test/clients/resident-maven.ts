/**
 * The installed versions of Maven, each in one virtual machine for all its runs (ResidentMaven.java). Every run has its own session, settings
 * and local repository, as if `mvn` had started it.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { type Client, JAVA_OPTIONS, program, type Ran } from './client.js'

const CLIENTS = join(packageRoot(), '.build', 'clients')
const SOURCE = join(packageRoot(), 'test', 'clients', 'ResidentMaven.java')
/** Comes before the exit code of a run, after its output. */
const END_OF_RUN = '\n\u0004'
/** Only ends a run that hangs: the slowest machine needs less. */
const DEADLINE_MS = 900_000

export const MAVENS = [
  ['mvn', maven('mvn', program('mvn').command?.[0])],
  ['mvn-3.9', maven('mvn 3.9', join(CLIENTS, 'apache-maven-3', 'bin', 'mvn'))],
  ['mvn-4', maven('mvn 4', join(CLIENTS, 'apache-maven-4', 'bin', 'mvn'))],
] as const satisfies [label: string, client: Client][]

export class ResidentMaven {
  readonly #client: Client
  readonly #home: string
  #machine: ChildProcess | undefined

  constructor(client: Client, home: string) {
    this.#client = client
    this.#home = home
  }

  /** Runs `mvn` with these arguments in a folder. Each run must wait for the one before. */
  async run(args: readonly string[], cwd: string): Promise<Ran> {
    this.#machine ??= this.#start()
    const machine = this.#machine
    let output = ''
    return new Promise((resolve) => {
      const hear = (text: string): void => {
        output += text
        const end = output.lastIndexOf(END_OF_RUN)
        if (end >= 0 && output.endsWith('\n')) finish(Number(output.slice(end + END_OF_RUN.length)))
      }
      const lose = (): void => finish(null)
      const timer = setTimeout(() => machine.kill('SIGKILL'), DEADLINE_MS)
      const finish = (code: number | null): void => {
        clearTimeout(timer)
        for (const stream of [machine.stdout, machine.stderr]) stream?.off('data', hear)
        machine.off('close', lose)
        if (code === null) this.#machine = undefined
        resolve({ code, output, stdout: output })
      }
      for (const stream of [machine.stdout, machine.stderr]) stream?.on('data', hear)
      machine.on('close', lose)
      machine.stdin?.write(`${[cwd, ...args].join('\t')}\n`)
    })
  }

  async close(): Promise<void> {
    if (!this.#machine) return
    const closed = once(this.#machine, 'close')
    this.#machine.stdin?.end()
    await closed
  }

  #start(): ChildProcess {
    const [file = '', ...args] = this.#client.command ?? []
    const env = { PATH: process.env.PATH, LANG: 'C.UTF-8', HOME: this.#home }
    const machine = spawn(file, [`-Duser.home=${this.#home}`, ...args], { cwd: this.#home, env })
    for (const stream of [machine.stdout, machine.stderr]) stream.setEncoding('utf8')
    machine.stdin.on('error', () => undefined)
    return machine
  }
}

/** Counts as missing without Java's compiler, too: the virtual machine starts from the source of its program. */
function maven(name: string, script: string | undefined): Client {
  const java = program('java').command
  if (!java || !program('javac').command || script === undefined || !existsSync(script))
    return { name, command: undefined }
  const home = dirname(dirname(realpathSync(script)))
  const launcher = readdirSync(join(home, 'boot')).find((file) => /^plexus-classworlds.*\.jar$/.test(file))
  const properties = {
    'classworlds.conf': join(home, 'bin', 'm2.conf'),
    'maven.home': home,
    'library.jansi.path': join(home, 'lib', 'jansi-native'),
    'library.jline.path': join(home, 'lib', 'jline-native'),
  }
  const named = Object.entries(properties).map(([key, value]) => `-D${key}=${value}`)
  return { name, command: [...java, ...JAVA_OPTIONS, '-cp', join(home, 'boot', launcher ?? ''), ...named, SOURCE] }
}
