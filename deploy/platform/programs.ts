/**
 * Finds and starts other programs. On Windows, a name needs an ending from PATHEXT, and only cmd.exe can run `.cmd` and `.bat` files.
 *
 * The package cross-spawn is not used, because it looks in the working folder first, and lets a quotation mark in an argument reach the
 * `%*` of npm.cmd as syntax. The quoting here follows that of Rust's standard library.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { statSync } from 'node:fs'
import { isAbsolute, join, resolve } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Home, type Variables, variable, withVariables } from './home.js'

/** The arguments of Node's `spawn`, `execFile` and their synchronous forms. */
export interface Invocation {
  file: string
  args: string[]
  options: { env: Variables; windowsVerbatimArguments: boolean }
}

const STARTABLE = /^\.(?:com|exe|bat|cmd)$/
const BATCH = /\.(?:bat|cmd)$/i

/** The path of a program on the PATH. Relative folders on the PATH, and the working folder, are never searched. */
export function findProgram(name: string, home: Home): string | undefined {
  const folders = (variable(home, 'PATH') ?? '').split(home.platform === 'win32' ? ';' : ':')
  return folders
    .map((folder) => (home.platform === 'win32' ? folder.replaceAll('"', '') : folder))
    .filter(isAbsolute)
    .flatMap((folder) => spellings(join(folder, name), home))
    .find((path) => isProgram(path, home))
}

/** The path of a program that comes with Windows. The PATH may hold another one of that name, such as the `whoami` of Git Bash. */
export function windowsProgram(name: string, home: Home): string {
  return join(variable(home, 'SystemRoot') ?? 'C:\\Windows', 'System32', name)
}

/** How to start the program at `path`, so that it gets each argument as it is. Throws `invalid` if that is impossible. */
export function invocation(path: string, args: readonly string[], home: Home, variables?: Variables): Invocation {
  const env = withVariables(home, variables)
  if (home.platform !== 'win32' || !BATCH.test(path))
    return { file: path, args: [...args], options: { env, windowsVerbatimArguments: false } }
  if (args.some((arg) => /[\r\n]/.test(arg)))
    throw new RegistryError('invalid', `${path} is a batch file, which cannot be given an argument with a line break`)
  const line = [`"${withoutExpansion(path)}"`, ...args.map(batchArgument)].join(' ')
  return {
    file: windowsProgram('cmd.exe', home),
    args: ['/e:on', '/v:off', '/d', '/q', '/s', '/c', `"${line}"`],
    options: { env, windowsVerbatimArguments: true },
  }
}

/** Starts a program by its name or path. As with `spawn`, the event `error` says that there is no such program. */
export function startProgram(
  [program = '', ...args]: readonly string[],
  home: Home,
  { variables, ...others }: Omit<SpawnOptions, 'env' | 'cwd' | 'shell'> & { variables?: Variables; cwd?: string } = {},
): ChildProcess {
  const path = home.platform === 'win32' ? windowsPath(program, others.cwd ?? '', home) : program
  const { file, args: line, options } = invocation(path ?? program, args, home, variables)
  return spawn(file, line, { ...others, ...options })
}

function windowsPath(program: string, folder: string, home: Home): string | undefined {
  if (!/[\\/]/.test(program)) return findProgram(program, home)
  return spellings(resolve(folder, program), home).find((path) => isProgram(path, home))
}

/** Beside `npm.cmd` lies a shell script `npm`, which Windows cannot start. */
function spellings(path: string, home: Home): string[] {
  if (home.platform !== 'win32' || STARTABLE.test(path.slice(-4).toLowerCase())) return [path]
  const endings = (variable(home, 'PATHEXT') ?? '.com;.exe;.bat;.cmd').toLowerCase().split(';')
  return endings.filter((ending) => STARTABLE.test(ending)).map((ending) => path + ending)
}

function isProgram(path: string, { platform }: Home): boolean {
  try {
    const stats = statSync(path)
    return stats.isFile() && (platform === 'win32' || (stats.mode & 0o111) !== 0)
  } catch (error) {
    // The aliases of programs from Microsoft's store can be started, but not examined.
    return platform === 'win32' && (error as NodeJS.ErrnoException).code === 'EACCES' && /\\WindowsApps\\/i.test(path)
  }
}

/** Backslashes before a quotation mark are doubled for the program, and the mark itself for cmd.exe. */
function batchArgument(arg: string): string {
  if (/^[\w#$*+./:?@-]+$/.test(arg)) return arg
  const escaped = `${arg}"`.replace(/\\+"?|"/g, (run) => (run.endsWith('"') ? `${run.slice(0, -1).repeat(2)}""` : run))
  return `"${withoutExpansion(escaped.slice(0, -1))}`
}

/** cmd.exe has no escape for `%` on its command line. An empty part of the variable `cd` after each one keeps `%NAME%` apart. */
function withoutExpansion(text: string): string {
  return text.replaceAll('%', '%%cd:~,%')
}
