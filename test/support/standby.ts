/**
 * Two Postgres servers of the tests' own, the second a standby that follows the first, as most clusters have it: asynchronously. The
 * standby can be cut off, so that it lacks what is committed from then on, and takes over.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFile, cp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import pg from 'pg'
import { currentBinaries } from '../../primary/database/postgres/binaries.js'
import { type EmbeddedPostgres, openEmbedded } from '../../primary/database/postgres/embedded.js'
import { findLauncher } from '../../primary/database/postgres/launcher.js'
import { neutralEnvironment, userOptions } from '../../primary/database/postgres/run.js'
import { serverSettings } from '../../primary/database/postgres/server-settings.js'
import { stopEmbedded } from '../../primary/database/postgres/stop.js'
import { untilDespiteErrors } from './fleet.js'
import { freePort } from './ports.js'

export class ReplicatedDatabase {
  readonly #homes: readonly [string, string]
  readonly #first: EmbeddedPostgres
  readonly ports: readonly [number, number]

  private constructor(homes: readonly [string, string], first: EmbeddedPostgres, ports: readonly [number, number]) {
    this.#homes = homes
    this.#first = first
    this.ports = ports
  }

  /** Both below a folder. The standby follows when this returns. */
  static async start(dir: string): Promise<ReplicatedDatabase> {
    const homes = [join(dir, 'first'), join(dir, 'standby')] as const
    const ports = [await freePort(), await freePort()] as const
    await (await openEmbedded(homes[0], { port: ports[0] })).stop()
    await cp(homes[0], homes[1], { recursive: true })
    const first = await openEmbedded(homes[0], { port: ports[0] })
    const follows = `primary_conninfo = '${first.url}'\n`
    await appendFile(join(homes[1], 'data', 'postgresql.auto.conf'), follows)
    await writeFile(join(homes[1], 'data', 'standby.signal'), '')
    const both = new ReplicatedDatabase(homes, first, ports)
    await both.#startStandby()
    await untilDespiteErrors(async () => (await both.#followers()) === 1)
    return both
  }

  /** Of the first server. */
  get url(): string {
    return this.#first.url
  }

  /** Resolves when the standby has everything that is committed. */
  async caughtUp(): Promise<void> {
    const [end] = await this.#ask(0, 'select pg_current_wal_lsn() as lsn')
    await untilDespiteErrors(async () => {
      const [row] = await this.#ask(1, `select pg_last_wal_replay_lsn() >= '${end?.lsn}' as done`)
      return row?.done === true
    })
  }

  /** The standby gets nothing more. */
  async cutOff(): Promise<void> {
    await this.#ask(1, `alter system set primary_conninfo = ''`)
    await this.#ask(1, 'select pg_reload_conf()')
    await untilDespiteErrors(async () => (await this.#followers()) === 0)
  }

  /** The first server dies, and the standby takes writes. */
  async failOver(): Promise<void> {
    process.kill(this.#first.pid, 'SIGKILL')
    await this.#ask(1, 'select pg_promote()')
  }

  async close(): Promise<void> {
    for (const home of this.#homes) await stopEmbedded(home, { immediate: true })
  }

  async #followers(): Promise<number> {
    const [row] = await this.#ask(0, 'select count(*)::int as n from pg_stat_replication')
    return Number(row?.n)
  }

  async #ask(server: 0 | 1, text: string): Promise<Record<string, unknown>[]> {
    const url = this.url.replace(`:${this.ports[0]}/`, `:${this.ports[server]}/`)
    const client = new pg.Client({ connectionString: url })
    await client.connect()
    try {
      return (await client.query<Record<string, unknown>>(text)).rows
    } finally {
      await client.end()
    }
  }

  async #startStandby(): Promise<void> {
    const { postgres } = currentBinaries()
    const launcher = await findLauncher(this.#homes[1], postgres)
    const settings = serverSettings({ port: this.ports[1] })
    const command = launcher.command(postgres, ['-D', join(this.#homes[1], 'data'), ...settings])
    const child = spawn(command.file, command.args, {
      ...userOptions(command),
      cwd: '/',
      detached: true,
      stdio: 'ignore',
      env: neutralEnvironment(),
    })
    await once(child, 'spawn')
    child.unref()
    await untilDespiteErrors(async () => (await this.#ask(1, 'select 1')).length === 1)
  }
}
