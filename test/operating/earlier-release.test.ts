/**
 * The upgrade from a real release without packs, and the way back. That release is built from the history of this repository, with today's
 * dependencies. The tests are skipped in a copy without the history.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { type RigProcess, start } from '../../bench/rig/child.js'
import { killFamily } from '../../bench/rig/proc.js'
import { type Rest, signIn } from '../../bench/rig/rest.js'
import { Rig } from '../../bench/rig/rig.js'
import { untilReady } from '../../bench/rig/served.js'
import { packageRoot } from '../../deploy/root.js'
import { extractRelease, RELEASE, skipWithoutRelease } from '../support/earlier-release.js'
import { until } from '../support/fleet.js'
import { freePortOfUp } from '../support/ports.js'

const SOURCES = ['package.json', 'migrations', 'protocol', 'primary', 'node', 'formats', 'admin', 'deploy']
/** The earlier release imports these packages, which are no dependencies today. It calls them only for traces, and beyond the loopback address. */
const UNUSED_IMPORTS = {
  'node/node_modules/@libp2p/mdns': ['mdns'],
  'protocol/node_modules/@opentelemetry/sdk-trace-base': [
    'AlwaysOnSampler',
    'BasicTracerProvider',
    'BatchSpanProcessor',
  ],
}
const START_MS = 600_000
const FOLLOW_MS = 120_000

const run = promisify(execFile)
const today = packageRoot()

describe(`the data of release ${RELEASE}`, { skip: skipWithoutRelease }, () => {
  const rig = new Rig()
  const password = randomBytes(12).toString('hex')
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('CAIRN_'))
  const env = { ...Object.fromEntries(inherited), CAIRN_ADMIN_PASSWORD: password }
  /** The last of them is too large for a pack. */
  const files = { empty: Buffer.alloc(0), small: randomBytes(50_000), large: randomBytes(600_000) }
  let dir: string
  let port: number
  let running: RigProcess | undefined
  let rest: Rest

  const earlier = () => join(dir, 'earlier')
  const data = (...path: string[]) => join(dir, 'data', ...path)
  const keyFile = () => join(dir, 'recovery.key')
  const primary = () => `http://127.0.0.1:${port}`
  const node = () => `http://127.0.0.1:${port + 1}`
  const program = (root: string) => join(root, 'dist', 'deploy', 'cairn.js')
  const put = (name: string, bytes: Buffer) => rest.put(`/repository/files/${name}`, bytes)
  const status = async (url: string, name: string) =>
    (await fetch(`${url}/repository/files/${name}`, { method: 'HEAD' })).status

  async function up(root: string, nodes = [node()]): Promise<void> {
    await running?.stop(FOLLOW_MS)
    const args = [program(root), 'up', '--nodes', String(nodes.length), '--port', String(port), '--data', data()]
    running = await start(rig, process.execPath, args, { env, cwd: dir })
    await untilReady(
      running,
      [primary(), ...nodes].map((url) => `${url}/ready`),
      START_MS,
    )
  }

  async function assertServed(expected: Record<string, Buffer>): Promise<void> {
    for (const url of [primary(), node()])
      for (const [name, bytes] of Object.entries(expected)) {
        await until(async () => (await status(url, name)) === 200, FOLLOW_MS)
        const reply = await fetch(`${url}/repository/files/${name}`)
        assert.ok(bytes.equals(Buffer.from(await reply.arrayBuffer())), `${name} at ${url} has other bytes`)
      }
  }

  before(async () => {
    dir = await rig.directory()
    rig.onClose(() => killFamily(data()))
    port = await freePortOfUp()
    await extractRelease(earlier(), SOURCES)
    await symlink(join(today, 'node_modules'), join(earlier(), 'node_modules'))
    for (const [folder, names] of Object.entries(UNUSED_IMPORTS)) {
      await mkdir(join(earlier(), folder), { recursive: true })
      const stubs = names.map((name) => `export function ${name}() { throw new Error('${name} is missing here') }`)
      await writeFile(join(earlier(), folder, 'index.js'), stubs.join('\n'))
    }
    await run(process.execPath, [join(earlier(), 'deploy', 'build.mjs')])
    await up(earlier())
    rest = await signIn(primary(), password)
    await run(process.execPath, [program(earlier()), 'recovery', 'create', '--out', keyFile()], {
      env: { ...env, CAIRN_URL: primary(), CAIRN_TOKEN: rest.authorization.slice('Bearer '.length) },
    })
    await rest.createRepository('files', 'generic', true)
    for (const [name, bytes] of Object.entries(files)) await put(name, bytes)
    await assertServed(files)
  })
  after(() => rig.close())

  it('a node of the earlier release opens no excepted path, and applies the exceptions after its upgrade', async () => {
    await up(today, [])
    const args = [program(earlier()), 'node', '--data', data('node-1'), '--port', String(port + 1)]
    const older = await start(rig, process.execPath, args, { env, cwd: dir })
    await untilReady(older, [`${node()}/ready`], START_MS)
    await rest.createRepository('allowing', 'generic', false)
    await rest.createRepository('denying', 'generic', true)
    const paths = ['allowing/open', 'allowing/secret', 'denying/open', 'denying/secret']
    for (const path of paths) await rest.put(`/repository/${path}`, files.small)
    const grant = { user: 'anonymous', role: 'reader' }
    await rest.post('/api/v1/grants', { ...grant, repository: 'allowing', except: ['secret'] })
    await rest.post('/api/v1/grants', { ...grant, repository: 'denying', effect: 'deny', except: ['open'] })
    // The earlier release knows no build caches, and must go on following the log.
    await rest.post('/api/v1/caches', { key: 'builds' })
    await put('granted', files.small)
    await assertServed({ granted: files.small })
    const served = (url: string) =>
      Promise.all(paths.map(async (path) => (await fetch(`${url}/repository/${path}`, { method: 'HEAD' })).ok))
    assert.deepEqual(await served(primary()), [true, false, true, false])
    assert.deepEqual(await served(node()), [false, false, false, false])
    await older.stop(FOLLOW_MS)
    await up(today)
    await assertServed({ granted: files.small })
    assert.deepEqual(await served(node()), await served(primary()))
    const caches = await fetch(`${node()}/api/v1/caches`, { headers: { authorization: rest.authorization } })
    assert.match(await caches.text(), /"key":"builds"/)
  })

  it('files of the earlier release are served after an upgrade, beside new files in packs', async () => {
    const added = { new: randomBytes(1000), copy: files.small }
    for (const [name, bytes] of Object.entries(added)) await put(name, bytes)
    await assertServed({ ...files, ...added })
    assert.notDeepEqual(await readdir(data('primary', 'store', 'packs')), [])
  })

  it('the earlier release serves its files again after a downgrade, and takes new ones', async () => {
    await running?.stop(FOLLOW_MS)
    const args = ['downgrade', '--data', data('primary'), '--recovery-key-file', keyFile()]
    await run(process.execPath, [program(today), ...args], { env })
    await rm(data('node-1', 'cache', 'packs'), { recursive: true })
    await up(earlier())
    const later = randomBytes(1000)
    await put('later', later)
    await assertServed({ later, ...files })
    for (const url of [primary(), node()]) assert.equal(await status(url, 'new'), 404)
  })
})
