/**
 * The embedded Postgres: the real server, installed from npm, on a directory of its own. It runs as a separate process that can
 * outlive the primary; at its start, a primary adopts a server that runs on its data. Only this machine can reach the server,
 * and only with its password.
 *
 *     <dir>/data        made by initdb under another name and then renamed, so it is always complete
 *     <dir>/password    of the role `cairn`, mode 0600
 *     <dir>/log         the server's messages: starts and fatal errors, never statements
 *     <dir>/.s.PGSQL.5432   the socket (in a short directory below the system's temporary one if the path is too long)
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdir, open, readFile, rm, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { currentBinaries, type PostgresBinaries, whyNotRunnable } from './binaries.js'
import { acceptsPassword } from './connection.js'
import { endpointOf, endpoints, isEndpointFailure, type PostgresEndpoint, SOCKET_NAME } from './endpoint.js'
import { asSentence, startFailure } from './failure.js'
import { ensureData } from './initdb.js'
import { findLauncher, type Launcher } from './launcher.js'
import { linkLibraries } from './libraries.js'
import { ownerOf, readPostmaster } from './postmaster.js'
import { isAlive } from './process.js'
import { neutralEnvironment, userOptions } from './run.js'
import { serverSettings } from './server-settings.js'
import { stopServer } from './stop.js'
import { DATABASE, urlOf } from './url.js'

export interface EmbeddedPostgres {
  /** Connection URL for a pg.Pool, with the password. */
  url: string
  pid: number
  /** The TCP port that the server listens on. undefined: it listens on a socket. */
  port: number | undefined
  /** Whether the server was running already. */
  adopted: boolean
  /** Stops the server, whoever started it, and waits for its end. Open transactions are rolled back. */
  stop(): Promise<void>
}

export interface EmbeddedOptions {
  /** Default: the programs of the installed package. */
  binaries?: PostgresBinaries
  /** Listen on this TCP port of the loopback address instead of a socket. */
  port?: number
  /** Replaces some of server-settings.ts, unless the server is running already. */
  settings?: Readonly<Record<string, string>>
  /** Longest time for a start, recovery after a crash included. */
  deadlineMs?: number
  signal?: AbortSignal
}

const MAX_LOG_BYTES = 1024 * 1024
const START_MS = 300_000
const POLL_MS = 25

/**
 * Adopts or starts the server on a directory. Throws `unavailable` (busy, disk full, cannot be run) or `invalid` (data of another major
 * version, see upgrade.ts), with one sentence for the user.
 */
export async function openEmbedded(dir: string, options: EmbeddedOptions = {}): Promise<EmbeddedPostgres> {
  const binaries = options.binaries ?? currentBinaries()
  const home = resolve(dir)
  try {
    await mkdir(home, { recursive: true, mode: 0o700 })
    await linkLibraries(binaries.postgres)
    const launcher = await findLauncher(home, binaries.postgres)
    const password = await ensureData(home, launcher, binaries.initdb)
    const server = new Server(home, launcher, password, binaries.postgres, options)
    return (await server.adopt()) ?? (await server.start())
  } catch (error) {
    throw asSentence(error, home)
  }
}

class Server {
  readonly #home: string
  readonly #data: string
  readonly #launcher: Launcher
  readonly #password: string
  readonly #postgres: string
  readonly #signal: AbortSignal
  readonly #options: EmbeddedOptions

  constructor(home: string, launcher: Launcher, password: string, postgres: string, options: EmbeddedOptions) {
    this.#home = home
    this.#data = join(home, 'data')
    this.#launcher = launcher
    this.#password = password
    this.#postgres = postgres
    this.#options = options
    this.#signal = deadline(options.deadlineMs ?? START_MS, ...(options.signal ? [options.signal] : []))
  }

  /** The server that runs on this data, as soon as it accepts connections. undefined: there is none. */
  async adopt(): Promise<EmbeddedPostgres | undefined> {
    for (;;) {
      const found = await readPostmaster(this.#data)
      if (!found || !isAlive(found.pid)) return undefined
      const owner = await ownerOf(found, this.#data)
      if (owner === 'foreign') return await this.#discard()
      if (owner === 'doubtful')
        throw new RegistryError(
          'unavailable',
          `A Postgres (process ${found.pid}) may be running on ${this.#data} under another name; stop it first`,
        )
      const endpoint = endpointOf(found)
      if (found.status === 'ready' && endpoint && (await acceptsPassword(endpoint, this.#password)))
        return this.#running(found.pid, endpoint, true)
      await this.#pause()
    }
  }

  async start(): Promise<EmbeddedPostgres> {
    const failures: string[] = []
    for await (const endpoint of endpoints(this.#home, this.#options.port, (path) => this.#launcher.own(path))) {
      const why = await this.#tryStart(endpoint)
      if (typeof why !== 'string') return why
      failures.push(why)
      if (!isEndpointFailure(why)) break
    }
    throw startFailure(failures.at(-1) ?? '', this.#data, this.#options.port)
  }

  /** The running server, or the messages of one that failed to start. */
  async #tryStart(endpoint: PostgresEndpoint): Promise<EmbeddedPostgres | string> {
    for (;;) {
      const log = await this.#openLog()
      try {
        const settings = serverSettings(endpoint, this.#options.settings)
        const command = this.#launcher.command(this.#postgres, ['-D', this.#data, ...settings])
        const child = spawn(command.file, command.args, {
          ...userOptions(command),
          cwd: '/',
          detached: true,
          stdio: ['ignore', log.file.fd, log.file.fd],
          env: neutralEnvironment(),
        })
        child.unref()
        if (await this.#becomesReady(child, endpoint)) return this.#running(child.pid ?? 0, endpoint, false)
      } finally {
        await log.file.close()
      }
      const said = (await readFile(join(this.#home, 'log'), 'utf8')).slice(log.from)
      // Workers of a killed server still hold its shared memory, and end by themselves within moments.
      if (!said.includes('pre-existing shared memory block')) return said
      await this.#pause()
    }
  }

  async #becomesReady(child: ChildProcess, endpoint: PostgresEndpoint): Promise<boolean> {
    let failure: Error | undefined
    let ended = false
    child.once('error', (error) => {
      failure = error
    })
    child.once('exit', () => {
      ended = true
    })
    try {
      while (!ended) {
        if (failure)
          throw new RegistryError('unavailable', whyNotRunnable(failure.message) ?? failure.message, { cause: failure })
        const found = await readPostmaster(this.#data)
        if (found?.pid === child.pid && found?.status === 'ready' && (await acceptsPassword(endpoint, this.#password)))
          return true
        await this.#pause()
      }
    } catch (error) {
      // The caller gets no handle to the server, so it must not keep running.
      child.kill('SIGINT')
      throw error
    }
    return false
  }

  #running(pid: number, endpoint: PostgresEndpoint, adopted: boolean): EmbeddedPostgres {
    return {
      url: urlOf(endpoint, this.#password, DATABASE),
      pid,
      port: 'port' in endpoint ? endpoint.port : undefined,
      adopted,
      stop: () => stopServer(pid, this.#home),
    }
  }

  /** Removes files that a crash left, or that were copied with the data. Postgres would take any process with that id for the owner. */
  async #discard(): Promise<undefined> {
    await rm(join(this.#data, 'postmaster.pid'), { force: true })
    await rm(join(this.#home, `${SOCKET_NAME}.lock`), { force: true })
    return undefined
  }

  async #openLog(): Promise<{ file: Awaited<ReturnType<typeof open>>; from: number }> {
    const path = join(this.#home, 'log')
    const size = await stat(path).then(
      (found) => found.size,
      () => 0,
    )
    const file = await open(path, size > MAX_LOG_BYTES ? 'w' : 'a', 0o600)
    // Counted in characters, since the log is read back as a string.
    return { file, from: size > MAX_LOG_BYTES ? 0 : (await readFile(path, 'utf8')).length }
  }

  async #pause(): Promise<void> {
    try {
      await delay(POLL_MS, undefined, { signal: this.#signal })
    } catch (cause) {
      throw new RegistryError('unavailable', `Postgres on ${this.#data} was not ready in time`, { cause })
    }
  }
}
