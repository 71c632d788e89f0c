/**
 * The go command downloads public modules and verifies them with the checksum database that it trusts, both only through Cairn. The
 * upstream is the proxy that Go on this machine is configured to use. The tests are skipped when that proxy is unreachable or gives no
 * access to the database.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { moduleUrl, moduleZip } from '../support/go-module.js'
import { missing, newHome, program, run, succeeds } from './client.js'
import { cutOff } from './nodes.js'

const GO = program('go')
const DEADLINE_MS = 600_000
const OWN = 'example.com/clients/own'
const COPIED = 'github.com/pkg/errors'
const machine = await configured()
const skip =
  missing(GO).skip || (machine === undefined && 'no Go proxy with a checksum database can be reached from here')

describe('the go command through a remote repository', { skip }, () => {
  let fleet: TestFleet
  const at = (side: 'primary' | 0 | 1, key: string) =>
    `${side === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[side]}/repository/${key}`

  before(async () => {
    const upstream = new URL(machine?.proxy ?? 'http://nowhere.invalid/')
    fleet = await testFleet({ nodes: 2, primary: { upstreamAllow: [upstream.hostname] } })
    const draft = { format: 'go', is_public: true }
    const remote = { ...draft, repo_type: 'remote', upstream_url: upstream.href }
    await fleet.api('POST', '/api/v1/repositories', { ...draft, key: 'own', repo_type: 'local' })
    await fleet.api('POST', '/api/v1/repositories', { ...remote, key: 'public' })
    const members = ['own', 'public']
    await fleet.api('POST', '/api/v1/repositories', { ...draft, key: 'all', repo_type: 'virtual', members })
    // The checksum database is asked about a local module only if its name is merged.
    await fleet.api('PATCH', '/api/v1/repositories/all', { merged_names: [COPIED] })
    const files = { 'own.go': 'package own\n\nconst Name = "own"\n' }
    const url = at('primary', 'own') + moduleUrl(OWN, 'v1.0.0.zip')
    const body = moduleZip({ module: OWN, version: 'v1.0.0', files })
    const reply = await fetch(url, {
      method: 'PUT',
      headers: { authorization: fleet.admin },
      body: new Uint8Array(body),
    })
    assert.equal(reply.status, 201)
    for (const node of [0, 1] as const)
      await until(async () => (await fetch(at(node, 'all') + moduleUrl(OWN, 'list'))).status === 200)
  })
  after(() => fleet.close())

  it('downloads modules through the primary', () => gets(at('primary', 'public')))
  it('downloads modules through a node', () => gets(at(0, 'public')))
  it('downloads public and local modules through a virtual repository', () => gets(at(0, 'all'), [`${OWN}@v1.0.0`]))

  it('refuses a module that the checksum database does not know', async () => {
    const { cwd, ...options } = await consumer(at(0, 'all'), { GONOSUMDB: 'none.example.com' })
    // The local module is in no public database.
    const { code, output } = await run(GO, ['get', `${OWN}@v1.0.0`], { cwd, ...options })
    assert.notEqual(code, 0)
    assert.match(output, /verifying module|404/)
  })

  it('refuses a module that differs from the checksum database', async () => {
    // A local module with the path and version of a public one.
    const module = COPIED
    const body = moduleZip({ module, version: 'v0.9.1', files: { 'errors.go': 'package errors\n' } })
    const url = at('primary', 'own') + moduleUrl(module, 'v0.9.1.zip')
    await fetch(url, { method: 'PUT', headers: { authorization: fleet.admin }, body: new Uint8Array(body) })
    const { cwd, ...options } = await consumer(at('primary', 'all'))
    const { code, output } = await run(GO, ['get', `${module}@v0.9.1`], { cwd, ...options })
    assert.notEqual(code, 0)
    assert.match(output, /SECURITY ERROR/)
  })

  describe('cut off from everything, at a node that has not served it yet', () => {
    before(() => cutOff(fleet))
    it('downloads modules from a remote repository', () => gets(at(1, 'public')))
    it('downloads modules from a virtual repository', () => gets(at(1, 'all'), [`${OWN}@v1.0.0`]))
  })

  async function gets(proxy: string, more: string[] = []): Promise<void> {
    const options = { ...(await consumer(proxy)), deadlineMs: DEADLINE_MS }
    // One module is requested through its list of versions and one by number. The latter needs a module with a pseudo-version.
    await succeeds(GO, ['get', 'github.com/google/uuid@<v1.6.1', 'gopkg.in/yaml.v3@v3.0.1', ...more], options)
    // All packages that a program would be compiled from.
    const found = await succeeds(GO, ['list', '-deps', 'github.com/google/uuid', 'gopkg.in/yaml.v3'], options)
    assert.match(found, /^gopkg\.in\/yaml\.v3$/m)
    assert.match(await succeeds(GO, ['mod', 'verify'], options), /all modules verified/)
    assert.match(await readFile(join(options.cwd, 'go.sum'), 'utf8'), /^github\.com\/google\/uuid v1\.6\.0 h1:/m)
  }

  /** An empty module in its own home, where nothing has been verified yet. */
  async function consumer(proxy: string, more: Record<string, string> = {}): Promise<{ cwd: string; home: string }> {
    const cwd = await mkdtemp(join(fleet.dir, 'consumer-'))
    await writeFile(join(cwd, 'go.mod'), 'module example.com/consumer\n\ngo 1.18\n')
    const home = await newHome(fleet.dir)
    const file = join(home, '.config', 'go', 'env')
    await mkdir(dirname(file), { recursive: true })
    const settings = {
      GOPROXY: proxy,
      GOSUMDB: machine?.database ?? '',
      GONOSUMDB: 'example.com',
      GOFLAGS: '-modcacherw -mod=mod',
      GOTOOLCHAIN: 'local',
      ...more,
    }
    const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`)
    await writeFile(file, lines.join(''))
    return { cwd, home }
  }
})

/** The upstream is not named here: Go on this machine tells it. */
async function configured(): Promise<{ proxy: string; database: string } | undefined> {
  try {
    const { stdout } = await promisify(execFile)('go', ['env', 'GOPROXY', 'GOSUMDB'], { timeout: 20_000 })
    const [proxies = '', database = ''] = stdout.split('\n')
    const proxy = proxies.split(/[,|]/)[0] ?? ''
    const [name = ''] = database.split(/[+ ]/, 1)
    const reply = await fetch(`${proxy}/sumdb/${name}/supported`, { signal: AbortSignal.timeout(10_000) })
    await reply.arrayBuffer()
    return reply.ok ? { proxy, database } : undefined
  } catch {
    return undefined
  }
}
