/** PgBouncer in transaction mode in front of a Postgres of the tests: each transaction may run in another server process. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import pg from 'pg'
import { untilDespiteErrors } from './fleet.js'
import { freePort } from './ports.js'

export interface Pooler {
  url: string
  close(): Promise<void>
}

/** `server`: with user, password, host and port. `dir`: a folder that is its own. */
export async function transactionPooler(command: readonly string[], server: string, dir: string): Promise<Pooler> {
  const { username, password, port: serverPort, pathname } = new URL(server)
  const database = pathname.slice(1)
  const port = await freePort()
  const config = join(dir, 'pgbouncer.ini')
  const settings = [
    '[databases]',
    `${database} = host=127.0.0.1 port=${serverPort} user=${username} password=${password}`,
    '[pgbouncer]',
    `listen_addr = 127.0.0.1`,
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    'server_round_robin = 1',
  ]
  await writeFile(config, `${settings.join('\n')}\n`)
  await chmod(dir, 0o755)
  const [program = '', ...args] = command
  // It refuses to run as root.
  const user = process.getuid?.() === 0 ? ['-u', 'nobody'] : []
  const child: ChildProcess = spawn(program, [...args, ...user, config], { stdio: 'ignore' })
  const url = `postgres://${username}@127.0.0.1:${port}/${database}`
  await untilDespiteErrors(async () => {
    const client = new pg.Client({ connectionString: url })
    await client.connect()
    await client.end()
    return true
  })
  return {
    url,
    close: async () => {
      const ended = once(child, 'exit')
      child.kill('SIGINT')
      await ended
    },
  }
}
