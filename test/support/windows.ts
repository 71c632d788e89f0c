/**
 * A Windows laptop under Wine, with Windows's real Node and npm. `.ci/clients windows` installs them. Wine shows paths, variables, `.cmd`
 * files and processes. It has no PowerShell, and its icacls does nothing, so it proves neither access lists nor the credential manager.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, open, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../deploy/root.js'
import { built, type Client, type Ran } from '../clients/client.js'
import type { NamespaceMachine } from '../clients/machine.js'

export interface WindowsLaptop {
  /** The user's profile, as Linux names it. Its name has a space and a letter outside ASCII. */
  home: string
  /** Runs a line as if it were typed into cmd.exe. `node`, `npm` and, unless it was left out, `cairn` are on the PATH. */
  run(line: string, options?: WindowsRunOptions): Promise<Ran>
}

export interface WindowsRunOptions {
  /** The working folder, as Linux names it. Default: the profile. */
  cwd?: string
  variables?: Record<string, string>
  input?: string
  /** Gets all output so far whenever there is more. */
  onOutput?: (output: string) => void
}

const INSTALLED = join(packageRoot(), '.build', 'clients', 'windows')
const NODE = join(INSTALLED, 'node')
const WINE = { WINEPREFIX: join(INSTALLED, 'prefix'), WINEDEBUG: '-all', LANG: 'C.UTF-8', PATH: process.env.PATH }
const DEADLINE_MS = 300_000
const POLL_MS = 100

/** For `missing(wine)`. */
export const wine: Client = { name: 'Wine', command: existsSync(NODE) ? built('wine').command : undefined }

/** Wine 8 fails a connection on which keep-alive is set before it is open. */
const PRELOAD = "require('node:net').Socket.prototype.setKeepAlive = function () { return this }"
/** Wine replaces the variables of the profile, so the command is started from within. Without `/q`, its cmd.exe prints npm.cmd's comment. */
const LAUNCHER = `
const { line, cwd, variables, input } = require(process.argv[2])
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => name !== 'PATH'))
const options = { cwd, input, stdio: ['pipe', 'inherit', 'inherit'], windowsVerbatimArguments: true, env: { ...env, ...variables } }
process.exitCode = require('node:child_process').spawnSync(env.ComSpec, ['/q', '/s', '/c', '"' + line + '"'], options).status ?? 1`

/** A path of Linux as Wine's programs see it. */
export function windowsPath(path: string): string {
  return `Z:${path.replaceAll('/', '\\')}`
}

/** A new user below the folder. `cairn` is the script that the command `cairn` runs; `false` leaves the command out. `machine`: whose network it is in. */
export async function windowsLaptop(
  below: string,
  cairn: string | false = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url)),
  machine?: NamespaceMachine,
): Promise<WindowsLaptop> {
  // All programs of one prefix share a server, which owns their sockets. An overlay gives this machine a server of its own.
  await machine?.paste(
    `mkdir /run/wine /run/wine-work; mount -t overlay -o lowerdir=${WINE.WINEPREFIX},upperdir=/run/wine,workdir=/run/wine-work none ${WINE.WINEPREFIX}`,
  )
  const disk = await mkdtemp(join(below, 'windows-'))
  const home = join(disk, 'Zoë Smith')
  const [roaming, local] = [join(home, 'AppData', 'Roaming'), join(home, 'AppData', 'Local')]
  for (const folder of [roaming, local, join(disk, 'Temp')]) await mkdir(folder, { recursive: true })
  await writeFile(join(disk, 'preload.cjs'), PRELOAD)
  await writeFile(join(disk, 'launcher.cjs'), LAUNCHER)
  if (cairn) await writeFile(join(disk, 'cairn.cmd'), `@node "${windowsPath(cairn)}" %*\r\n`)
  const profile = {
    USERPROFILE: windowsPath(home),
    APPDATA: windowsPath(roaming),
    LOCALAPPDATA: windowsPath(local),
    // With a space in this path, the FOR loop of npm.cmd fails in Wine's cmd.exe.
    TEMP: windowsPath(join(disk, 'Temp')),
    TMP: windowsPath(join(disk, 'Temp')),
    Path: [...[disk, NODE, join(roaming, 'npm')].map(windowsPath), 'C:\\windows\\system32'].join(';'),
    NODE_OPTIONS: `--require ${JSON.stringify(windowsPath(join(disk, 'preload.cjs')))}`,
    npm_config_update_notifier: 'false',
    npm_config_audit: 'false',
    npm_config_fund: 'false',
  }
  let runs = 0
  return {
    home,
    run: async (line, { cwd = home, variables, input = '', onOutput } = {}) => {
      const name = join(disk, `run-${++runs}`)
      const order = { line, cwd: windowsPath(cwd), variables: { ...profile, ...variables }, input }
      await writeFile(`${name}.json`, JSON.stringify(order))
      return launch([...(machine?.entering ?? []), ...(wine.command ?? [])], disk, name, onOutput)
    },
  }
}

/** Every shim of npm leaves its own file by a failing GOTO, at which Wine's cmd.exe stops. */
export function withoutGoto(shim: string): string {
  return shim.replace(/^endLocal & goto .*? & (?="%_prog%")/m, '')
}

/** Under Wine 8, Node cannot write to a pipe of Linux, so the streams are files. */
async function launch(
  [file = '', ...before]: string[],
  disk: string,
  name: string,
  onOutput: WindowsRunOptions['onOutput'],
): Promise<Ran> {
  const [out, err] = [await open(`${name}.out`, 'a'), await open(`${name}.err`, 'a')]
  const written = async (): Promise<Omit<Ran, 'code'>> => {
    const stdout = await readFile(`${name}.out`, 'utf8')
    return { stdout, output: stdout + (await readFile(`${name}.err`, 'utf8')) }
  }
  const args = [join(NODE, 'node.exe'), ...[join(disk, 'launcher.cjs'), `${name}.json`].map(windowsPath)]
  const env = { ...WINE, HOME: disk }
  const child = spawn(file, [...before, ...args], {
    env,
    cwd: disk,
    stdio: ['ignore', out.fd, err.fd],
    timeout: DEADLINE_MS,
  })
  let seen = ''
  const look = async (): Promise<void> => {
    const { output } = await written()
    if (output.length > seen.length) onOutput?.(output)
    seen = output
  }
  const watching = onOutput && setInterval(look, POLL_MS)
  try {
    const [code] = await once(child, 'exit')
    return { code, ...(await written()) }
  } finally {
    clearInterval(watching)
    await Promise.all([out.close(), err.close()])
  }
}
