/** `cairn cache go` as a process, spoken to as the go command does. test/clients/build-tools/go.test.ts has the real go command. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, truncate, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { after, before, describe, it } from 'node:test'
import { goRequests } from '../../../deploy/build-cache/go/requests.js'
import { built } from '../../../deploy/root.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { CACHE, type CacheFleet, cacheClient, cacheFleet, pullRequest } from '../../support/build-cache.js'
import { until } from '../../support/fleet.js'
import { Relay } from '../../support/relay.js'
import { cairnAt, writeFiles } from '../connect/laptop.js'

interface GoReply {
  Miss?: true
  Err?: string
  OutputID?: string
  Size?: number
  Time?: string
  DiskPath?: string
}

const idOf = (content: string | Buffer): Buffer => createHash('sha256').update(content).digest()

function putText(id: number, action: string, body: Buffer, output = idOf(body)): string {
  const ids = { ActionID: idOf(action).toString('base64'), OutputID: output.toString('base64') }
  const line = JSON.stringify({ ID: id, Command: 'put', ...ids, BodySize: body.length || undefined })
  return `${line}\n\n${body.length > 0 ? `"${body.toString('base64')}"\n` : ''}`
}

describe('cairn cache go', () => {
  let world: CacheFleet
  let url: string
  let main: string

  before(async () => {
    world = await cacheFleet()
    url = world.fleet.primaryUrl
    main = await world.job()
  })
  after(() => world.close())

  const newFolder = () => mkdtemp(join(world.fleet.dir, 'go-'))

  /** Starts the program in `folder`, which is also its home and its GOCACHE. */
  function start(folder: string, variables: Record<string, string>) {
    const env = { HOME: folder, GOCACHE: folder, CAIRN_URL: url, ...variables }
    const child = spawn(process.execPath, [built('deploy/cairn.js'), 'cache', 'go', CACHE], { env, cwd: folder })
    const ended = once(child, 'close')
    const errors = collect(child.stderr).then(String)
    const waiting = new Map<number, (reply: GoReply) => void>()
    createInterface(child.stdout).on('line', (line) => waiting.get(JSON.parse(line).ID)?.(JSON.parse(line)))
    const send = (text: (id: number) => string) =>
      new Promise<GoReply>((resolve, reject) => {
        waiting.set(waiting.size + 1, resolve)
        child.stdin.write(text(waiting.size))
        void errors.then((said) => setImmediate(() => reject(new Error(`The program has ended: ${said}`))))
      })
    const ask = (fields: object) => send((ID) => `${JSON.stringify({ ID, ...fields })}\n\n`)
    return {
      child,
      ended,
      get: (action: string) => ask({ Command: 'get', ActionID: idOf(action).toString('base64') }),
      put: (action: string, body: Buffer, output?: Buffer) => send((id) => putText(id, action, body, output)),
      /** Returns what the program has written to standard error. */
      async close() {
        await ask({ Command: 'close' })
        assert.deepEqual(await ended, [0, null])
        return errors
      },
    }
  }

  const atServer = (action: string, token = main) =>
    cacheClient(url, token, 'go').send('GET', idOf(action).toString('hex'))

  it('what the main branch puts is a hit on another machine, with its duration, also if it is empty or large', async () => {
    const startMs = Date.now()
    const outputs = { empty: Buffer.alloc(0), small: Buffer.from('a'), large: randomBytes(3_000_001) }
    const job = start(await newFolder(), { CAIRN_TOKEN: main })
    for (const [action, body] of Object.entries(outputs)) {
      assert.equal((await job.get(action)).Miss, true)
      assert.deepEqual(await readFile((await job.put(action, body)).DiskPath ?? ''), body)
    }
    assert.equal(await job.close(), '')
    const endMs = Date.now()
    assert.match((await atServer('small')).headers.get('x-artifact-duration') ?? '', /^\d+$/)

    const laptop = start(await newFolder(), { CAIRN_TOKEN: world.person })
    for (const [action, body] of Object.entries(outputs)) {
      const { OutputID, Size, Time = '', DiskPath = '' } = await laptop.get(action)
      assert.ok(Date.parse(Time) >= startMs && Date.parse(Time) <= endMs, 'The entry has lost the time of its put')
      assert.deepEqual([OutputID, Size], [idOf(body).toString('base64'), body.length])
      assert.deepEqual(await readFile(DiskPath), body)
    }
    assert.equal(await laptop.close(), '')
  })

  it('a person uploads nothing, and a warm machine asks nobody', async () => {
    const folder = await newFolder()
    const first = start(folder, { CAIRN_TOKEN: world.person })
    const before = Date.now()
    await first.put('mine', Buffer.from('mine'))
    // The server answers an upload of a person with 403, which would be reported.
    assert.equal(await first.close(), '')
    const second = start(folder, { CAIRN_TOKEN: world.person, CAIRN_URL: 'nowhere' })
    const { Size, Time = '' } = await second.get('mine')
    assert.ok(Size === 4 && Date.parse(Time) >= before)
    assert.equal(await second.close(), '')
  })

  it('the main branch does not find what a pull request has left on the same runner', async () => {
    const runner = await newFolder()
    const change = start(runner, { CAIRN_TOKEN: await world.job(pullRequest(1)) })
    await change.put('shared', Buffer.from('poison'))
    assert.equal((await change.get('shared')).Size, 6)
    await change.close()
    const job = start(runner, { CAIRN_TOKEN: main })
    assert.equal((await job.get('shared')).Miss, true)
    await job.close()
  })

  it('an entry whose bytes are not its output, or whose output is a path, is a miss that is reported once', async () => {
    const outputs = { wrong: idOf('right').toString('hex'), path: '../../outside' }
    for (const [action, id] of Object.entries(outputs))
      await cacheClient(url, main, 'go').put(idOf(action).toString('hex'), 'wrong', { 'x-go-output-id': id })
    const folder = await newFolder()
    const laptop = start(folder, { CAIRN_TOKEN: world.person })
    for (const action of Object.keys(outputs)) assert.equal((await laptop.get(action)).Miss, true)
    assert.match(await laptop.close(), /^cairn: .* does not match its checksum.*\n$/)
    assert.deepEqual(
      (await readdir(folder, { recursive: true })).filter((name) => name.includes('-cairn-')),
      [],
    )
  })

  it('a put with a wrong checksum gets an error, and the next request an answer', async () => {
    const job = start(await newFolder(), { CAIRN_TOKEN: main })
    assert.match((await job.put('bad', randomBytes(200_000), idOf('other'))).Err ?? '', /checksum/)
    assert.equal((await job.get('bad')).Miss, true)
    await job.close()
  })

  it('a put that the disk refuses gets an error, and the next request an answer', async () => {
    const [folder, body] = [await newFolder(), randomBytes(200_000)]
    await writeFiles(folder, { [idOf(body).toString('hex').slice(0, 2)]: 'a file in the place of a folder' })
    const job = start(folder, { CAIRN_TOKEN: main })
    assert.match((await job.put('refused', body)).Err ?? '', /EEXIST/)
    assert.equal((await job.get('refused')).Miss, true)
    await job.close()
  })

  it('a server that is silent, gone or refuses the token gives misses, and one line', async (t) => {
    const relay = await Relay.before(Number(new URL(url).port))
    t.after(() => relay.close())
    relay.deaf = true
    const troubled = async (variables: Record<string, string>): Promise<string> => {
      const job = start(await newFolder(), { CAIRN_TOKEN: main, ...variables })
      for (const action of ['small', 'large', 'empty']) assert.equal((await job.get(action)).Miss, true)
      assert.ok((await job.put('new', Buffer.from('new'))).DiskPath)
      return job.close()
    }
    const CAIRN_URL = `http://127.0.0.1:${relay.port}`
    assert.match(await troubled({ CAIRN_URL }), /^cairn: .* does not answer in time.*\n$/)
    relay.up = false
    assert.match(await troubled({ CAIRN_URL }), /^cairn: .* cannot be reached.*\n$/)
    assert.match(await troubled({ CAIRN_TOKEN: 'cairn_wrong' }), /^cairn: .*status 401.*cairn login.*\n$/)
  })

  it("a checkout's cairn.config.json does not choose the registry", async () => {
    const folder = await newFolder()
    await writeFiles(folder, { 'cairn.config.json': JSON.stringify({ url }) })
    const job = start(folder, { CAIRN_TOKEN: main, CAIRN_URL: '' })
    assert.equal((await job.get('small')).Miss, true)
    assert.match(await job.close(), /No registry is known/)
  })

  it('a kill during a put leaves no entry, and a shortened file is fetched again', async () => {
    const folder = await newFolder()
    const killed = start(folder, { CAIRN_TOKEN: main })
    killed.child.stdin.write(putText(1, 'half', randomBytes(3000)).slice(0, -1000))
    await until(async () => (await readdir(folder, { recursive: true })).some((name) => name.includes('-cairn-')))
    killed.child.kill('SIGKILL')
    await killed.ended
    const job = start(folder, { CAIRN_TOKEN: main })
    assert.equal((await job.get('half')).Miss, true)
    await truncate((await job.get('small')).DiskPath ?? '')
    assert.equal(await readFile((await job.get('small')).DiskPath ?? '', 'utf8'), 'a')
    await job.close()
  })

  it("files that were not used for days are removed, and Go's own are left to Go", async () => {
    const folder = await newFolder()
    const first = start(folder, { CAIRN_TOKEN: world.person })
    const paths = []
    for (const name of ['used', 'unused']) paths.push((await first.put(name, Buffer.from(name))).DiskPath ?? '')
    await first.close()
    await writeFiles(folder, { 'ab/own-d': '' })
    const old = new Date(Date.now() - 6 * 86_400_000)
    for (const name of await readdir(folder, { recursive: true })) await utimes(join(folder, name), old, old)
    const second = start(folder, { CAIRN_TOKEN: world.person })
    await second.get('used')
    await second.close()
    assert.deepEqual([...paths, join(folder, 'ab/own-d')].map(existsSync), [true, false, true])
    await rm(folder, { recursive: true })
  })

  it('the program outlives Ctrl-C, and ends with its input', async () => {
    const job = start(await newFolder(), { CAIRN_TOKEN: main })
    await job.get('small')
    job.child.kill('SIGINT')
    assert.equal((await job.get('small')).Size, 1)
    job.child.stdin.end()
    assert.deepEqual(await job.ended, [0, null])
  })

  it('a person who types the command is told what it is for', async () => {
    const { code, output } = await cairnAt(await newFolder(), ['cache', 'go', CACHE])
    assert.equal(code, 2)
    assert.match(output, /export GOCACHEPROG="cairn cache go app"/)
  })
})

it('the requests of the go command are read wherever its input is cut, and other input is refused', async () => {
  const bodies = ['', 'a', 'ab', 'abc', 'abcd'].map((text) => Buffer.from(text))
  const input = Buffer.from(bodies.map((body, at) => putText(at, 'action', body)).join(''))
  for (const length of [1, 3, 7, input.length]) {
    const chunks = Array.from({ length: input.length }, (_, at) => input.subarray(at * length, (at + 1) * length))
    const read = []
    for await (const request of goRequests(Readable.from(chunks)))
      if (request.command === 'put') read.push(await collect(request.body))
    assert.deepEqual(read, bodies)
  }
  for (const text of ['nonsense\n', '{"ID":1,"Command":"get","ActionID":"Li4v"}\n', 'x'.repeat(5000)])
    await assert.rejects(goRequests(Readable.from([Buffer.from(text)])).next(), /not a request of the go command/)
})
