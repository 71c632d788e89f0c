/** `cairn up` with real processes, stopped and killed in every way that a terminal can. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { formats } from '../../formats/index.js'
import { readPostmaster } from '../../primary/database/postgres/postmaster.js'
import { isAlive, isRunning } from '../../primary/database/postgres/process.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import { freePortOfUp } from '../support/ports.js'

const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))
const START_MS = 600_000

interface Started {
  child: ChildProcess
  said: () => string
  ended: Promise<number | null>
}
interface Welcome {
  parts: { name: string; pid: number; adopted: boolean; url: string; command: string[] }[]
  password: string | null
  repositories: { key: string; snippet: string }[]
}

let dir: string
let port: number
const running = new Set<ChildProcess>()

before(async () => {
  dir = await mkdtemp(join(tmpdir(), 'cairn-up-'))
  port = await freePortOfUp()
})
after(async () => {
  for (const child of running) child.kill('SIGKILL')
  for (const name of ['node-1', 'primary']) {
    const pid = await pidOf(name)
    if (pid !== undefined && isAlive(pid)) process.kill(pid, 'SIGKILL')
  }
  const postmaster = await readPostmaster(join(dir, 'data', 'primary', 'postgres', 'data'))
  if (postmaster && isAlive(postmaster.pid)) process.kill(postmaster.pid, 'SIGQUIT')
  await until(async () => !postmaster || !isAlive(postmaster.pid))
  await rm(dir, { recursive: true, force: true })
})

function up(...more: string[]): Started {
  return cairn('up', '--nodes', '1', '--port', String(port), '--data', join(dir, 'data'), '--json', ...more)
}

function cairn(...args: string[]): Started {
  const environment = Object.entries(process.env).filter(([name]) => !name.startsWith('CAIRN_'))
  const child = spawn(process.execPath, [PROGRAM, ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: Object.fromEntries(environment),
  })
  running.add(child)
  let text = ''
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (chunk) => (text += chunk))
  const ended = once(child, 'close').then(([code]: (number | null)[]) => {
    running.delete(child)
    return code ?? null
  })
  return { child, said: () => text, ended }
}

async function ready(started: Started): Promise<Welcome> {
  await until(async () => started.said().includes('"seconds"') || started.child.exitCode !== null, START_MS)
  const line = started
    .said()
    .split('\n')
    .find((each) => each.startsWith('{"parts"'))
  assert.ok(line, started.said())
  return JSON.parse(line)
}

async function pidOf(name: string): Promise<number | undefined> {
  const text = await readFile(join(dir, 'data', `${name}.pid`), 'utf8').catch(() => undefined)
  return text === undefined ? undefined : Number(text)
}

async function nothingRuns(welcome: Welcome): Promise<void> {
  for (const { name, pid } of welcome.parts) assert.ok(!(await isRunning(pid)), `${name} still runs`)
  assert.equal(await readPostmaster(join(dir, 'data', 'primary', 'postgres', 'data')), undefined)
  assert.deepEqual(
    (await readdir(join(dir, 'data'))).filter((name) => name.endsWith('.pid')),
    [],
  )
}

it('the first start that succeeds sets everything up and shows the password, and Ctrl-C stops everything', async () => {
  // Both ports are free at first, so the primary creates the administrator before it finds the second one taken.
  const failing = up('--fleet-port', String(port))
  assert.notEqual(await failing.ended, 0)

  const first = up()
  const welcome = await ready(first)
  assert.deepEqual(
    welcome.parts.map(({ name, url }) => [name, url]),
    [
      ['primary', `http://127.0.0.1:${port}`],
      ['node-1', `http://127.0.0.1:${port + 1}`],
    ],
  )
  assert.ok(welcome.password, 'a password is generated and shown')
  assert.deepEqual(
    welcome.repositories.map(({ key }) => key),
    formats.map(({ name }) => `${name}-local`),
  )
  for (const { pid, name } of welcome.parts) assert.equal(await pidOf(name), pid)
  const logs = await readFile(join(dir, 'data', 'logs', 'primary.log'), 'utf8')
  assert.ok(!logs.includes(welcome.password), 'the password is in no log')
  await until(async () => !(await readdir(join(dir, 'data'))).includes('unshown-password'))

  const second = up()
  assert.equal(await second.ended, 6)
  assert.match(JSON.parse(second.said()).error, /^Cairn runs on .* already, as process \d+; end that first/)

  first.child.kill('SIGINT')
  // npm forwards the signal that the terminal has sent already.
  first.child.kill('SIGINT')
  assert.equal(await first.ended, 0)
  await nothingRuns(welcome)
})

it('a killed `up` leaves its parts running, and the next one adopts them without showing a password', async () => {
  const first = up()
  const before = await ready(first)
  assert.equal(before.password, null)
  first.child.kill('SIGKILL')
  await first.ended
  const second = up()
  const welcome = await ready(second)
  assert.deepEqual(
    welcome.parts.map(({ pid, adopted }) => [pid, adopted]),
    before.parts.map(({ pid }) => [pid, true]),
  )

  const node = welcome.parts.find(({ name }) => name === 'node-1')
  process.kill(node?.pid ?? 0, 'SIGKILL')
  await until(async () => second.said().includes('node-1 has ended'))
  assert.equal((await fetch(`http://127.0.0.1:${port}/ready`)).status, 200)

  // The part is restarted by its own command line, and `up` stops it with the others.
  const [file = '', ...args] = node?.command ?? []
  const again = spawn(file, args, { stdio: 'ignore' })
  running.add(again)
  const ended = once(again, 'exit')
  await untilDespiteErrors(async () => (await fetch(`${node?.url}/ready`)).status === 200, START_MS)
  second.child.kill('SIGTERM')
  assert.equal(await second.ended, 0)
  await ended
  running.delete(again)
  await nothingRuns(welcome)
})

it('`up` keeps running for parts that were restarted by hand after the last process that it launched has died', async () => {
  const started = up()
  const { parts } = await ready(started)
  const restarted: Promise<unknown>[] = []
  for (const { name, pid, url, command } of parts) {
    process.kill(pid, 'SIGKILL')
    // The last launched process dies, and only restarted parts are left.
    await until(async () => started.said().includes(`${name} has ended`))
    const [file = '', ...args] = command
    const again = spawn(file, args, { stdio: 'ignore' })
    running.add(again)
    restarted.push(once(again, 'exit').then(() => running.delete(again)))
    await untilDespiteErrors(async () => (await fetch(`${url}/ready`)).status === 200, START_MS)
  }
  assert.equal(started.child.exitCode, null, started.said())
  started.child.kill('SIGTERM')
  assert.equal(await started.ended, 0)
  await Promise.all(restarted)
})

it('a repository that an administrator has deleted is not created again', async () => {
  const request = async (method: string) => {
    const token = (await readFile(join(dir, 'data', 'primary', 'local-admin-token'), 'utf8')).trim()
    const init = { method, headers: { authorization: `Bearer ${token}` } }
    return fetch(`http://127.0.0.1:${port}/api/v1/repositories/generic-local`, init)
  }
  const first = up()
  await ready(first)
  assert.ok((await request('DELETE')).ok)
  first.child.kill('SIGKILL')
  await first.ended
  const second = up()
  const { repositories } = await ready(second)
  assert.equal((await request('GET')).status, 404)
  assert.deepEqual(
    repositories.map(({ key }) => key),
    formats.map(({ name }) => `${name}-local`).filter((key) => key !== 'generic-local'),
  )
  second.child.kill('SIGTERM')
  assert.equal(await second.ended, 0)
})

it('a port in use is reported in one sentence, and nothing is started', async () => {
  const { createServer } = await import('node:net')
  const busy = createServer()
  await new Promise<void>((resolve) => busy.listen(port + 1, '127.0.0.1', resolve))
  try {
    const started = up()
    assert.equal(await started.ended, 6)
    assert.equal(
      JSON.parse(started.said()).error,
      `Port ${port + 1} is already in use; choose another with --port or CAIRN_PORT`,
    )
    assert.equal(await pidOf('primary'), undefined)
  } finally {
    await new Promise((resolve) => busy.close(resolve))
  }
})

it('a second Ctrl-C ends everything at once, even a part that hangs', async () => {
  const started = up()
  const welcome = await ready(started)
  const node = welcome.parts.find(({ name }) => name === 'node-1')?.pid ?? 0
  process.kill(node, 'SIGSTOP')
  started.child.kill('SIGINT')
  await until(async () => started.said().includes('press Ctrl-C again'))
  await until(async () => {
    if (isAlive(node)) started.child.kill('SIGINT')
    return !isAlive(node)
  })
  assert.equal(await started.ended, 0)
  await until(async () => welcome.parts.every(({ pid }) => !isAlive(pid)))
})

it('a primary by itself shows the password even if its first start fails afterwards', async () => {
  const ports = ['--port', String(port), '--fleet-port', String(port)]
  const started = cairn('primary', '--data', join(dir, 'alone'), ...ports)
  assert.notEqual(await started.ended, 0)
  assert.match(started.said(), /^The password of the user admin is \S{16,} \(shown this once\)$/m)
})
