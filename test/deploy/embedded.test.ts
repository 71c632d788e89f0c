/** The embedded Postgres, with real servers in real directories. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import pg from 'pg'
import { embeddedBinaries } from '../../primary/database/postgres/binaries.js'
import { type EmbeddedPostgres, openEmbedded } from '../../primary/database/postgres/embedded.js'
import { readPostmaster } from '../../primary/database/postgres/postmaster.js'
import { isAlive, isRunning } from '../../primary/database/postgres/process.js'
import { stopEmbedded } from '../../primary/database/postgres/stop.js'
import { type ErrorKind, RegistryError } from '../../protocol/runtime/errors.js'
import { until, untilDespiteErrors } from '../support/fleet.js'

const run = promisify(execFile)
let dir: string
let home: string

before(async () => {
  // Mode 700: if root owns the directory, no other user can enter it.
  dir = await mkdtemp(join(tmpdir(), 'cairn-embedded-'))
  home = join(dir, 'postgres')
  const first = await openEmbedded(home)
  await query(first, 'create table kept (n int)')
  await first.stop()
})
after(async () => {
  await stopEmbedded(home)
  await rm(dir, { recursive: true, force: true })
})

const refused = (kind: ErrorKind, pattern: RegExp) => (error: unknown) =>
  error instanceof RegistryError && error.kind === kind && pattern.test(error.message)

async function query(server: EmbeddedPostgres, text: string): Promise<unknown[]> {
  const client = new pg.Client({ connectionString: server.url })
  await client.connect()
  try {
    return (await client.query(text)).rows
  } finally {
    await client.end()
  }
}

async function killed(pid: number): Promise<void> {
  process.kill(pid, 'SIGKILL')
  await until(async () => !isAlive(pid))
}

it('a stopped server starts again with its data and durable settings', async () => {
  const server = await openEmbedded(home)
  assert.equal(server.adopted, false)
  await query(server, 'insert into kept values (1)')
  const [row] = await query(
    server,
    "select current_setting('fsync') f, current_setting('synchronous_commit') s, current_setting('data_checksums') c",
  )
  assert.deepEqual(row, { f: 'on', s: 'on', c: 'on' })
  await server.stop()
  await server.stop()
  assert.equal(await readPostmaster(join(home, 'data')), undefined)
})

it('the server of the npm package opens the same data as the one of the system', async () => {
  const server = await openEmbedded(home, { binaries: embeddedBinaries() })
  assert.deepEqual(await query(server, 'select * from kept'), [{ n: 1 }])
  await server.stop()
})

it('a server outlives the process that started it, and the next process adopts it', async () => {
  const module = fileURLToPath(new URL('../../primary/database/postgres/embedded.js', import.meta.url))
  const script = `const { openEmbedded } = await import(${JSON.stringify(module)}); const s = await openEmbedded(${JSON.stringify(home)}); console.log(s.pid); process.kill(process.pid, 'SIGKILL')`
  const starter = await run(process.execPath, ['--input-type=module', '-e', script]).catch(
    (error: { stdout: string }) => error,
  )
  const server = await openEmbedded(home)
  assert.equal(server.adopted, true)
  assert.equal(server.pid, Number(starter.stdout))
  await query(server, 'insert into kept values (2)')
  await server.stop()
  assert.equal(await readPostmaster(join(home, 'data')), undefined)
})

it('a killed server recovers what it had committed', async () => {
  const server = await openEmbedded(home)
  await query(server, 'insert into kept values (3)')
  await killed(server.pid)
  const again = await openEmbedded(home)
  assert.equal(again.adopted, false)
  assert.deepEqual(await query(again, 'select n from kept where n = 3'), [{ n: 3 }])
  await again.stop()
})

it('a pid file whose id belongs to another program is ignored', async () => {
  const server = await openEmbedded(home)
  await killed(server.pid)
  const path = join(home, 'data', 'postmaster.pid')
  await writeFile(path, (await readFile(path, 'utf8')).replace(/^\d+/, String(process.pid)))
  const again = await openEmbedded(home)
  assert.equal(again.adopted, false)
  await again.stop()
})

it('a copy of the data of a running server gets its own server', async () => {
  const server = await openEmbedded(home)
  const copied = join(dir, 'copy')
  await cp(home, copied, {
    recursive: true,
    preserveTimestamps: true,
    filter: (path) => !path.includes('.s.PGSQL') || path.endsWith('.lock'),
  })
  // If the test runs as root, the copy belongs to root until the server is opened on it.
  const second = await openEmbedded(copied)
  assert.equal(second.adopted, false)
  assert.notEqual(second.pid, server.pid)
  await second.stop()
  assert.equal((await openEmbedded(home)).pid, server.pid)
  await server.stop()
})

it('a path that is too long for a socket gets a short directory, which is removed with the server', async () => {
  const long = join(dir, 'x'.repeat(110), 'postgres')
  const server = await openEmbedded(long)
  const socketDir = new URL(server.url.replace('@/', '@host/')).searchParams.get('host') ?? ''
  assert.ok(socketDir.length < 100)
  assert.deepEqual(await query(server, 'select 1 as one'), [{ one: 1 }])
  await server.stop()
  await assert.rejects(readFile(socketDir), { code: 'ENOENT' })
})

it('a server on a port needs its password, and a port in use is reported in one sentence', async () => {
  const busy = createServer()
  await new Promise<void>((resolve) => busy.listen(0, '127.0.0.1', resolve))
  const address = busy.address()
  const port = typeof address === 'object' && address ? address.port : 0
  await assert.rejects(
    openEmbedded(home, { port }),
    refused('unavailable', new RegExp(`^Port ${port} is already in use`)),
  )
  await new Promise((resolve) => busy.close(resolve))
  const server = await openEmbedded(home, { port })
  assert.match(server.url, new RegExp(`@127\\.0\\.0\\.1:${port}/`))
  const wrong = { ...server, url: server.url.replace(/:[^:@]+@/, ':wrong@') }
  await assert.rejects(query(wrong, 'select 1'), /password authentication failed/)
  await server.stop()
})

it('data of another major version is refused and left unchanged', async () => {
  const path = join(home, 'data', 'PG_VERSION')
  await writeFile(path, '12\n')
  try {
    await assert.rejects(openEmbedded(home), refused('invalid', /was made by Postgres 12, and this is Postgres \d+/))
  } finally {
    await writeFile(path, '18\n')
  }
})

it('an aborted start leaves no server behind', async () => {
  await assert.rejects(openEmbedded(home, { signal: AbortSignal.abort() }), refused('unavailable', /not ready in time/))
  await untilDespiteErrors(async () => (await readPostmaster(join(home, 'data'))) === undefined)
})

it('a process that has ended does not count as running, also if it is removed while it is looked at', async () => {
  for (let round = 0; round < 20; round++) {
    const { pid = 0 } = spawn('true', { stdio: 'ignore' })
    // Node removes the zombie only when its event loop turns again.
    while (!/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8')));
    assert.equal(await isRunning(pid), false)
  }
})
