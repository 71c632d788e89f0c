/** `cairn run` on build machines, with real processes and command lines. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { until } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import { type ProcessFleet, processFleet } from '../support/processes.js'

const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))

describe('cairn run', () => {
  let fleet: ProcessFleet
  let home: string
  let key: { id: string; join_token: string }

  before(async () => {
    fleet = await processFleet()
    home = await mkdtemp(join(tmpdir(), 'cairn-home-'))
    await mkdir(join(home, 'tmp'))
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', is_public: true })
    await fleet.api('POST', '/api/v1/repositories', { key: 'js', format: 'npm', is_public: true })
    const body = new TextEncoder().encode('hello')
    const headers = { authorization: fleet.admin }
    await fetch(`${fleet.primary.url}/repository/files/a.txt`, { method: 'PUT', headers, body })
    const draft = { name: 'ci', ephemeral: { uses: 5 } }
    key = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as typeof key
  })
  after(async () => {
    await fleet.close()
    await rm(home, { recursive: true, force: true })
  })

  const run = (script: string, ...flags: string[]) => runWith(key.join_token, script, ...flags)
  const runWith = (joinKey: string, script: string, ...flags: string[]) =>
    new Promise<{ code: number; out: string; err: string }>((resolve) => {
      const env = { PATH: process.env.PATH, HOME: home, TMPDIR: join(home, 'tmp'), CAIRN_JOIN: joinKey }
      const args = [PROGRAM, 'run', ...flags, '--', process.execPath, '--input-type=module', '-e', script]
      execFile(process.execPath, args, { env: { ...env, CAIRN_MDNS: 'no' }, cwd: home }, (error, out, err) => {
        resolve({ code: typeof error?.code === 'number' ? error.code : 0, out, err })
      })
    })

  it('runs a command whose clients read from the fleet through a temporary node', async () => {
    const read = `
      const reply = await fetch(process.env.CAIRN_URL + '/repository/files/a.txt')
      console.log(await reply.text(), process.env.npm_config_registry === process.env.CAIRN_URL + '/repository/js/')`
    assert.deepEqual(await run(read), { code: 0, out: 'hello true\n', err: '' })
  })

  it('has a sibling, `cairn node --ephemeral`, whose node serves until it is stopped', async (t) => {
    const draft = { name: 'lasting', ephemeral: {} }
    const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as typeof key
    const env = { PATH: process.env.PATH, HOME: home, TMPDIR: join(home, 'tmp'), CAIRN_JOIN: join_token }
    const port = await freePort()
    const args = [PROGRAM, 'node', '--ephemeral', '--port', String(port), '--mdns', 'no']
    let failure: string | undefined
    const child = execFile(process.execPath, args, { env, cwd: home }, (_, __, err) => {
      failure = err
    })
    const ended = once(child, 'close')
    t.after(() => {
      child.kill()
      return ended
    })
    await until(async () => {
      assert.equal(failure, undefined)
      const reply = await fetch(`http://127.0.0.1:${port}/repository/files/a.txt`).catch(() => undefined)
      return (await reply?.text()) === 'hello'
    })
  })

  it('warns of lock files into which the command has written the address of the temporary node', async () => {
    const { code, err } = await run(`
      import { writeFileSync } from 'node:fs'
      writeFileSync('package-lock.json', process.env.npm_config_registry + 'a/-/a-1.0.0.tgz')
      writeFileSync('yarn.lock', 'https://hamburg.example/repository/js/a/-/a-1.0.0.tgz')`)
    await rm(join(home, 'package-lock.json'))
    assert.equal(code, 0)
    assert.match(err, /^cairn: package-lock\.json names the temporary node\. .* http:\/\/127\.0\.0\.1:\d+ .*\n$/)
  })

  it('says which repository it chose if there are several for a client', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'more-js', format: 'npm', is_public: true })
    const { code, err } = await run('')
    assert.deepEqual([code, err], [0, 'cairn: Uses js for npm (not more-js). --repository chooses another one\n'])
  })

  it('chooses a repository that the join key allows, and keeps clients at the node if there is none', async () => {
    const keyFor = async (repository: string) => {
      const draft = { name: `only-${repository}`, ephemeral: {}, repositories: [repository] }
      return ((await fleet.api('POST', '/api/v1/edge-nodes', draft)) as typeof key).join_token
    }
    const [second, none] = [await keyFor('more-js'), await keyFor('files')]
    const show = "console.log(process.env.npm_config_registry.replace(process.env.CAIRN_URL, ''))"
    assert.deepEqual(await runWith(second, show), { code: 0, out: '/repository/more-js/\n', err: '' })
    assert.equal((await runWith(none, show)).out, '/repository/js/\n')
    const { out, err } = await runWith(second, show, '--repository', 'js')
    assert.deepEqual([out, err], ['', 'cairn: The join key does not allow the repository js\n'])
  })

  it('returns the exit code of the command, and leaves no file and no record behind', async () => {
    const before = await position()
    assert.equal((await run('process.exit(7)')).code, 7)
    assert.equal(await position(), before)
    assert.deepEqual(await readdir(join(home, 'tmp')), [])
  })

  it('removes the folder of a run that was killed, and leaves that of a run that goes on', async () => {
    const draft = { name: 'killed', ephemeral: {} }
    const { join_token: joinKey } = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as typeof key
    await runWith(joinKey, "process.kill(process.ppid, 'SIGKILL')")
    const [abandoned, ...others] = await readdir(join(home, 'tmp'))
    assert.deepEqual([typeof abandoned, others], ['string', []])
    const beside = `
      import { execFileSync } from 'node:child_process'
      import { readdirSync } from 'node:fs'
      execFileSync(process.execPath, [${JSON.stringify(PROGRAM)}, 'run', '--', process.execPath, '-e', ''])
      console.log(readdirSync(process.env.TMPDIR).join(' '))`
    const { out, err } = await runWith(joinKey, beside)
    assert.match(out, /^cairn-node-\w+\n$/, err)
    assert.notEqual(out.trim(), abandoned)
  })

  it('reports an unknown repository without running the command', async () => {
    const { code, out, err } = await run('console.log("ran")', '--repository', 'nowhere')
    assert.deepEqual([code === 0, out, err], [false, '', 'cairn: There is no repository nowhere that you may see\n'])
  })

  it('explains what to do when the join key is used up', async () => {
    const { code, out, err } = await run('console.log("ran")')
    assert.deepEqual([code === 0, out], [false, ''])
    assert.match(err, /^cairn: The join token is unknown, was used, or has expired; make a new one\n$/)
  })

  async function position(): Promise<unknown> {
    return ((await (await fetch(`${fleet.primary.url}/health`)).json()) as { number: number }).number
  }
})
