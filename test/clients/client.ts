/**
 * Runs real client programs as on a new machine: each in its own home, without the settings of this machine, and with a deadline. The tests
 * of a missing program are skipped with its name; with CI=true they fail, so that no client goes untested unnoticed.
 */
import { spawn } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { mkdir, mkdtemp } from 'node:fs/promises'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'

export interface Client {
  name: string
  /** The command line of the program; undefined when it is not installed. */
  command: [string, ...string[]] | undefined
  /** `.ci/install` does not install it, so its tests are skipped with CI=true, too. */
  isOptional?: true
}

export interface RunOptions {
  cwd: string
  home: string
  /** Environment variables in addition to those that every program gets. */
  variables?: Record<string, string>
  /** The text to type when these words appear, in this order. */
  answers?: [prompt: string, answer: string][]
  deadlineMs?: number
  onOutput?: (text: string) => void
}

export interface Ran {
  code: number | null
  stdout: string
  /** The output of both streams, in order of arrival. */
  output: string
}

const INSTALLED = join(packageRoot(), '.build', 'clients', 'node_modules')
const BUILT = join(packageRoot(), '.build', 'clients', 'bin')
/** Tells only a hang, on the slowest machine too. */
const DEADLINE_MS = 600_000
const LARGEST_OUTPUT = 8 * 1024 * 1024
/** A virtual machine with so short a life gains nothing from the optimising compiler, and spends much of it on verifying classes. */
export const JAVA_OPTIONS = [
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
  '-XX:MetaspaceSize=128m',
]

/** A program on PATH. */
export function program(name: string): Client {
  const folders = (process.env.PATH ?? '').split(delimiter).filter((folder) => folder !== '')
  const path = folders.map((folder) => join(folder, name)).find(runs)
  return { name, command: path === undefined ? undefined : [path] }
}

/** A program that `.ci/install` installs, by its file below `.build/clients/node_modules`. Scripts run with this version of Node. */
export function installed(name: string, file: string): Client {
  const path = join(INSTALLED, file)
  if (!readable(path)) return { name, command: undefined }
  return { name, command: /\.[cm]?js$/.test(file) ? [process.execPath, path] : [path] }
}

/** A program that `.ci/install` installs into its own Python environment. */
export function ofPython(name: string): Client {
  const path = join(packageRoot(), '.build', 'clients-python', 'bin', name)
  return { name, command: runs(path) ? [path] : undefined }
}

/** A program that `.ci/install` builds into `.build/clients/bin`, or one on PATH. */
export function built(name: string): Client {
  const path = join(BUILT, name)
  return runs(path) ? { name, command: [path] } : program(name)
}

/** Options for a test: the reason to skip it, if any. */
export function missing({ name, command, isOptional }: Client): { skip: string | false } {
  if (isOptional) return { skip: command === undefined && `${name} is not on the PATH` }
  return {
    skip:
      command === undefined && process.env.CI !== 'true' ? `${name} is not installed; .ci/install installs it` : false,
  }
}

/** A new home without settings and caches. */
export async function newHome(below: string): Promise<string> {
  const home = await mkdtemp(join(below, 'home-'))
  await mkdir(join(home, 'tmp'))
  return home
}

/** Returns the output of the program. Throws an error that contains it when the program fails. */
export async function succeeds(client: Client, args: string[], options: RunOptions): Promise<string> {
  const { code, output, stdout } = await run(client, args, options)
  if (code !== 0) throw new Error(`${client.name} ${args.join(' ')} ended with ${code}:\n${output}`)
  return stdout
}

/** Returns the output of a program that must fail. Throws when it succeeds or does not end in time. */
export async function fails(client: Client, args: string[], options: RunOptions): Promise<string> {
  const { code, output } = await run(client, args, options)
  if (code === 0 || code === null) throw new Error(`${client.name} ${args.join(' ')} did not fail:\n${output}`)
  return output
}

export async function run({ name, command }: Client, args: string[], options: RunOptions): Promise<Ran> {
  if (!command) throw new Error(`${name} is not installed; .ci/install installs it`)
  const [file, ...first] = command
  const { cwd, home, variables, answers = [], deadlineMs = DEADLINE_MS } = options
  // The program gets its own process group, so that the deadline also ends its children.
  const child = spawn(file, [...first, ...args], { cwd, env: { ...environment(home), ...variables }, detached: true })
  const ran = { stdout: '', output: '' }
  const left = [...answers]
  let seen = 0
  const hear = (text: string): void => {
    ran.output += text
    options.onOutput?.(text)
    if (ran.output.length > LARGEST_OUTPUT) end()
    const next = left[0]
    const at = next ? ran.output.indexOf(next[0], seen) : -1
    if (!next || at < 0) return
    seen = at + next[0].length
    left.shift()
    child.stdin.write(`${next[1]}\n`)
  }
  const end = (): void =>
    void (child.pid !== undefined && child.exitCode === null && process.kill(-child.pid, 'SIGKILL'))
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    ran.stdout += text
    hear(text)
  })
  child.stderr.setEncoding('utf8').on('data', hear)
  child.stdin.on('error', () => undefined)
  if (answers.length === 0) child.stdin.end()
  const timer = setTimeout(() => {
    ran.output += `\n(ended after ${deadlineMs} ms)`
    end()
  }, deadlineMs)
  try {
    const code = await new Promise<number | null>((resolve, reject) => child.on('close', resolve).on('error', reject))
    return { code, ...ran }
  } finally {
    clearTimeout(timer)
  }
}

/** The environment of this process reduced to the locations of programs: no tokens, proxies, registries, CI switches or coverage. */
export function environment(home: string): NodeJS.ProcessEnv {
  return {
    PATH: process.env.PATH,
    HOME: home,
    TMPDIR: join(home, 'tmp'),
    // The location of the compilers on machines where cargo on PATH only selects one of them.
    RUSTUP_HOME: process.env.RUSTUP_HOME ?? join(homedir(), '.rustup'),
    // Compiled packages are found by their content, so that the standard library is compiled once for all tests.
    GOCACHE: process.env.GOCACHE ?? join(homedir(), '.cache', 'go-build'),
    MAVEN_OPTS: JAVA_OPTIONS.join(' '),
    LANG: 'C.UTF-8',
    NO_COLOR: '1',
    // npm also reads settings next to its own installation.
    npm_config_globalconfig: join(home, 'no-settings'),
    npm_config_update_notifier: 'false',
    PIP_DISABLE_PIP_VERSION_CHECK: '1',
    PDM_CHECK_UPDATE: 'false',
    POETRY_KEYRING_ENABLED: 'false',
    // When run as root, Yarn 1 uses a system folder as its home.
    YARN_CACHE_FOLDER: join(home, 'yarn-cache'),
  }
}

function runs(path: string): boolean {
  return allowed(path, constants.X_OK)
}

function readable(path: string): boolean {
  return allowed(path, constants.R_OK)
}

function allowed(path: string, mode: number): boolean {
  try {
    accessSync(path, mode)
    return true
  } catch {
    return false
  }
}
