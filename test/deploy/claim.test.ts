/** Claims of data directories: one process at a time, and only data that this program can use. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, it } from 'node:test'
import { Level } from 'level'
import { claim, claimForRestore, claimUnlessRunning, pidFileOf, runningOn } from '../../deploy/claim.js'
import { type ErrorKind, RegistryError } from '../../protocol/runtime/errors.js'

let dir: string
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'cairn-claim-'))
})
afterEach(() => rm(dir, { recursive: true, force: true }))

const refused = (kind: ErrorKind, pattern: RegExp) => (error: unknown) =>
  error instanceof RegistryError && error.kind === kind && pattern.test(error.message)

/** A process whose command line looks like that of Cairn, or of another program. */
async function running(name: string): Promise<{ pid: number; end: () => Promise<void> }> {
  const child = spawn(process.execPath, ['-e', 'process.stdin.resume(); console.log("up")', name], {
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  await once(child.stdout, 'data')
  const end = async () => {
    child.kill('SIGKILL')
    await once(child, 'exit')
  }
  return { pid: child.pid ?? 0, end }
}

it('a claim writes the process id and the owner of the data, and its release removes only the process id', async () => {
  const data = join(dir, 'primary')
  const claimed = await claim(data, 'primary')
  assert.equal((await readFile(pidFileOf(data), 'utf8')).trim(), String(process.pid))
  await claimed.release()
  await assert.rejects(readFile(pidFileOf(data)))
  assert.equal(await readFile(join(data, 'version'), 'utf8'), 'cairn primary 1\n')
})

it('every kind of part can claim its own data again', async () => {
  for (const part of ['primary', 'node', 'worker'] as const) {
    await (await claim(join(dir, part), part)).release()
    await (await claim(join(dir, part), part)).release()
  }
  await assert.rejects(claim(join(dir, 'worker'), 'node'), refused('invalid', /holds the data of a worker/))
})

it('data that another process uses cannot be claimed', async () => {
  const data = join(dir, 'primary')
  const other = await running('cairn.js')
  try {
    await writeFile(pidFileOf(data), `${other.pid}\n`)
    assert.equal(await runningOn(data), other.pid)
    await assert.rejects(claim(data, 'primary'), refused('unavailable', new RegExp(`process ${other.pid}`)))
  } finally {
    await other.end()
  }
  await (await claim(data, 'primary')).release()
})

it('data that a process in another container uses cannot be claimed until that process is killed', async (t) => {
  const data = join(dir, 'primary')
  const module = JSON.stringify(new URL('../../deploy/claim.js', import.meta.url))
  const code = `const { claim } = await import(${module}); globalThis.claimed = await claim(process.argv[1], 'primary')
    process.stdin.resume(); console.log('up')`
  const other = spawn(process.execPath, ['--input-type=module', '-e', code, data], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  t.after(() => other.kill('SIGKILL'))
  await once(other.stdout, 'data')
  // The id of a process in another container means nothing here, and may even be this process's own.
  await writeFile(pidFileOf(data), `${process.pid}\n`)
  await assert.rejects(claim(data, 'primary'), refused('unavailable', /another container/))
  await assert.rejects(
    claimUnlessRunning({ data, databaseUrl: undefined }),
    refused('unavailable', /run this command there/),
  )
  assert.equal(await claimUnlessRunning({ data, databaseUrl: 'postgres://127.0.0.1/cairn' }), undefined)
  for (const name of ['version', 'store']) await rm(join(data, name), { recursive: true })
  await assert.rejects(claimForRestore(data), refused('unavailable', /another container/))
  assert.equal(await readFile(pidFileOf(data), 'utf8'), `${process.pid}\n`)
  other.kill('SIGKILL')
  await once(other, 'exit')
  await (await claim(data, 'primary')).release()
})

it('data cannot be claimed while a part that has no lock, such as one of an earlier version, has its catalogue open', async () => {
  const data = join(dir, 'primary')
  await (await claim(data, 'primary')).release()
  const catalogue = new Level(join(data, 'catalogue'))
  await catalogue.put('kept', 'value')
  await assert.rejects(claim(data, 'primary'), refused('unavailable', /already/))
  await catalogue.close()
  await (await claim(data, 'primary')).release()
  await catalogue.open()
  assert.equal(await catalogue.get('kept'), 'value')
  await catalogue.close()
})

it('two data folders whose stores lead to the same folder cannot be claimed together', async () => {
  const [original, copy] = [join(dir, 'original'), join(dir, 'copy')]
  await (await claim(copy, 'primary')).release()
  await rm(join(copy, 'store'), { recursive: true })
  await symlink(join(original, 'store'), join(copy, 'store'))
  const claimed = await claim(original, 'primary')
  await assert.rejects(claim(copy, 'primary'), refused('unavailable', /store already/))
  await claimed.release()
  await (await claim(copy, 'primary')).release()
})

it('damaged files of the lock do not keep a part from starting', async () => {
  const data = join(dir, 'node')
  await (await claim(data, 'node')).release()
  for (const name of await readdir(join(data, 'lock'))) await writeFile(join(data, 'lock', name), 'damaged')
  const claimed = await claim(data, 'node')
  await assert.rejects(claim(data, 'node'), refused('unavailable', /already/))
  await claimed.release()
})

it('a pid file whose id belongs to another program counts as stale', async () => {
  const data = join(dir, 'primary')
  const other = await running('something-else')
  try {
    await writeFile(pidFileOf(data), `${other.pid}\n`)
    assert.equal(await runningOn(data), undefined)
    await (await claim(data, 'primary')).release()
  } finally {
    await other.end()
  }
})

it('a pid file whose id belongs to a thread of this process counts as stale', async () => {
  const data = join(dir, 'cairn')
  const title = process.title
  process.title = 'cairn'
  try {
    for (const thread of await readdir('/proc/self/task')) {
      await writeFile(pidFileOf(data), `${thread}\n`)
      assert.equal(await runningOn(data), undefined)
    }
  } finally {
    process.title = title
  }
})

it('a damaged pid file counts as stale', async () => {
  const data = join(dir, 'primary')
  await writeFile(pidFileOf(data), 'no number')
  await (await claim(data, 'primary')).release()
})

const unusable: [string, string, string, RegExp][] = [
  ['of another version', 'version', 'cairn primary 2\n', /is of version 2, and this program knows version 1/],
  ['of another part', 'version', 'cairn node 1\n', /holds the data of a node, not of a primary/],
  ['whose version is damaged', 'version', 'xyz', /is damaged/],
  ['that is not Cairn’s', 'holiday.jpg', '', /something that Cairn has not made \(holiday\.jpg\)/],
]
for (const [what, name, content, pattern] of unusable)
  it(`data ${what} is refused and not claimed`, async () => {
    await writeFile(join(dir, name), content)
    await assert.rejects(claim(dir, 'primary'), refused('invalid', pattern))
    await assert.rejects(readFile(pidFileOf(dir)))
  })

it('a file in place of the data directory is refused', async () => {
  const path = join(dir, 'file')
  await writeFile(path, '')
  await assert.rejects(claim(path, 'node'), refused('invalid', /is not a directory/))
})
