/**
 * The example deploy/formats/cran.js with R, in a fleet of real `cairn` processes: a primary and a node with the module, and a node that
 * gets it later. The module lies outside of the project. The tests build on each other.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFile, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { built, packageRoot } from '../../deploy/root.js'
import { cairn } from '../deploy/scripted.js'
import { ADMIN_PASSWORD, until, untilDespiteErrors } from '../support/fleet.js'
import { hear } from '../support/heard.js'
import { freePort } from '../support/ports.js'
import { newDatabase } from '../support/shared-postgres.js'
import { tgz } from '../support/tar-writer.js'
import { missing } from './client.js'
import { buildR, downloadR, installR, R, runR } from './r.js'

const API = '/api/v1/repositories'
const LACKS_MODULE = /lab has the format cran, which this machine does not know; .* CAIRN_FORMATS/

/** One `cairn primary` or `cairn node`, which can be started again with other modules. */
class Machine {
  readonly url: string
  readonly #args: string[]
  readonly #variables: Record<string, string>
  #child: ChildProcess | undefined

  constructor(part: string, data: string, port: number, variables: Record<string, string>) {
    this.url = `http://127.0.0.1:${port}`
    this.#args = [built('deploy/cairn.js'), part, '--data', data, '--port', `${port}`, '--log-level', 'error']
    this.#variables = variables
  }

  async start(modules: string): Promise<void> {
    await this.stop()
    const env = { ...process.env, ...this.#variables, CAIRN_FORMATS: modules }
    const child = spawn(process.execPath, this.#args, { env })
    let said = ''
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        said += text
        hear(text)
      })
    this.#child = child
    await untilDespiteErrors(async () => child.exitCode !== null || (await fetch(`${this.url}/ready`)).ok)
    assert.equal(child.exitCode, null, said)
  }

  async stop(): Promise<void> {
    if (this.#child?.exitCode === null && this.#child.kill('SIGTERM')) await once(this.#child, 'exit')
    this.#child = undefined
  }
}

describe('R packages through a format module', missing(R), () => {
  let dir: string
  let module: string
  let token: string
  let primary: Machine
  let node: Machine
  let bare: Machine
  const machines: Machine[] = []

  const send = (at: Machine, method: string, path: string, body?: string | Buffer) =>
    fetch(at.url + path, {
      method,
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: body ?? null,
    })
  const api = async (method: string, path: string, body?: object) => {
    const reply = await send(primary, method, path, body && JSON.stringify(body))
    const text = await reply.text()
    assert.ok(reply.ok, text)
    return JSON.parse(text || '{}')
  }
  const put = (at: Machine, file: string, bytes: Buffer, key = 'lab') =>
    send(at, 'PUT', `/repository/${key}/src/contrib/${file}`, bytes)
  const get = async (at: Machine, path: string) => (await send(at, 'GET', path)).text()
  const index = (at: Machine, key = 'lab') => get(at, `/repository/${key}/src/contrib/PACKAGES`)
  const found = async (at: Machine, words: string) => {
    const { items } = JSON.parse(await get(at, `/api/v1/search/packages?q=${words}`))
    return (items as { package: string }[]).map((item) => item.package).sort()
  }
  const gets = (how: typeof installR) => async (at: Machine, name: string, version: string) => {
    const { output } = await how(dir, `${at.url}/repository/lab`, name)
    assert.ok(output.includes(`this is ${name} ${version}`), output)
  }
  const [installs, downloads] = [gets(installR), gets(downloadR)]

  async function machine(part: string, name: string, modules: string, variables: Record<string, string>) {
    const made = new Machine(part, join(dir, name), await freePort(), variables)
    machines.push(made)
    await made.start(modules)
    return made
  }

  async function joined(name: string, modules: string) {
    const { join_token } = await api('POST', '/api/v1/edge-nodes', { name })
    return machine('node', name, modules, { CAIRN_JOIN: join_token })
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-cran-'))
    module = join(dir, 'cran.js')
    await copyFile(join(packageRoot(), 'deploy', 'formats', 'cran.js'), module)
    primary = await machine('primary', 'primary', module, {
      CAIRN_DATABASE_URL: (await newDatabase()) ?? '',
      CAIRN_ADMIN_PASSWORD: ADMIN_PASSWORD,
      CAIRN_FLEET_PORT: `${await freePort()}`,
    })
    token = (await readFile(join(dir, 'primary', 'local-admin-token'), 'utf8')).trim()
    await api('POST', API, { key: 'lab', format: 'cran', is_public: true })
    await api('POST', API, { key: 'secret', format: 'cran' })
    await api('POST', API, { key: 'all', format: 'cran', repo_type: 'virtual', members: ['lab'], is_public: true })
    await api('POST', API, { key: 'files', format: 'generic', is_public: true })
    assert.equal((await send(primary, 'PUT', '/repository/files/pebble.txt', 'a pebble')).status, 201)
    node = await joined('node', module)
    bare = await joined('bare', '')
  })
  after(async () => {
    for (const one of machines.reverse()) await one.stop()
    await rm(dir, { recursive: true, force: true })
  })

  it('packages are published at the primary, through a node, and by cairn upload', async () => {
    const first = await buildR(dir, { name: 'pebble', version: '1.9' })
    assert.equal((await put(primary, first.file, first.bytes)).status, 201)
    assert.equal((await put(primary, first.file, first.bytes)).status, 200)
    assert.equal((await put(primary, first.file, first.bytes, 'secret')).status, 201)
    const second = await buildR(dir, { name: 'pebble', version: '1.10' })
    assert.equal((await put(node, second.file, second.bytes)).status, 201)
    const { file } = await buildR(dir, { name: 'beach', version: '0.1-2', fields: ['Imports: pebble\n  (>= 1.9)'] })
    const environment = { CAIRN_URL: primary.url, CAIRN_TOKEN: token }
    const { code, err } = await cairn(['upload', 'lab', file], { folder: dir, environment })
    assert.equal(code, 0, err)
    await untilDespiteErrors(async () => (await index(node, 'all')).match(/^Package: /gm)?.length === 3)
    await untilDespiteErrors(async () => (await index(node)) === (await index(node, 'all')))
  })

  it('R reads the same from the index as from the one that it writes itself', async () => {
    const code = `tools::write_PACKAGES("${dir}", latestOnly = FALSE)
      read <- function(url) { all <- available.packages(url, filters = list()); all[order(all[, "MD5sum"]), colnames(all) != "Repository"] }
      own <- read("file://${dir}"); served <- read("${primary.url}/repository/lab/src/contrib")
      cat(nrow(own), all.equal(gsub("\\\\s+", " ", own), served))`
    assert.equal((await runR(dir, '', code)).output, '3 TRUE')
  })

  it('malformed packages are refused in words', async () => {
    const described = (text: string) => tgz([{ name: 'odd/DESCRIPTION', content: text }])
    const rows: [file: string, bytes: Buffer, status: number, said: RegExp][] = [
      ['odd.zip', described(''), 400, /is not named NAME_VERSION/],
      ['odd_1.0.tar.gz', Buffer.from('no archive at all'), 400, /gzip/],
      ['odd_1.0.tar.gz', tgz([{ name: 'odd/README' }]), 400, /no file odd\/DESCRIPTION/],
      ['odd_1.0.tar.gz', described('Package: odd\nVersion: 2.0'), 400, /is not that of odd 1\.0/],
      ['odd_1.0.tar.gz', described('Package: odd\nVersion: 1.0\n\nPackage: pebble'), 400, /neither begins nor/],
      ['odd_1.0.tar.gz', described('Package: odd\nVersion: 1.0\nBuilt: R 4.2.2'), 400, /binary package/],
      [
        'pebble_1.9.tar.gz',
        tgz([{ name: 'pebble/DESCRIPTION', content: 'Package: pebble\nVersion: 1.9' }]),
        409,
        /1\.9/,
      ],
    ]
    for (const [file, bytes, status, said] of rows) {
      const reply = await put(primary, file, bytes)
      assert.match(await reply.text(), said)
      assert.equal(reply.status, status)
    }
  })

  it('R installs the newest version from the primary', () => installs(primary, 'pebble', '1.10'))

  it('R installs a package with its dependency from a node', () => installs(node, 'beach', '0.1-2'))

  it('R installs from a private repository with the lines of its guide', async () => {
    const guide = await get(primary, `${API}/secret/guide`)
    const [line = ''] = /options\(repos = .*?\)/.exec(guide) ?? []
    const profile = JSON.parse(`"${line}"`).replace('YOUR-TOKEN', token)
    const { output } = await runR(dir, profile, 'install.packages("pebble"); cat(pebble::which())')
    assert.match(output, /this is pebble 1\.9/)
  })

  it('the index of a virtual repository is only for clients who may read all its members', async () => {
    const draft = { format: 'cran', repo_type: 'virtual', members: ['lab', 'secret'], is_public: true }
    await api('POST', API, { ...draft, key: 'mixed' })
    await untilDespiteErrors(async () => (await index(primary, 'mixed')).includes('Package: beach'))
    for (const path of ['PACKAGES', 'PACKAGES.gz'])
      assert.equal((await fetch(`${primary.url}/repository/mixed/src/contrib/${path}`)).status, 401)
  })

  it('REST and the console know the format, and searches find its packages', async () => {
    const { items } = await api('GET', '/api/v1/formats')
    assert.ok(items.some(({ name }: { name: string }) => name === 'cran'))
    for (const at of [primary, node]) {
      await untilDespiteErrors(async () => (await found(at, 'beaches')).length === 3)
      assert.deepEqual(await found(at, 'beaches'), ['beach', 'pebble', 'pebble'])
      assert.match(await (await fetch(`${at.url}/browse/lab/package/beach`)).text(), /install\.packages/)
    }
    assert.match(await get(node, '/api/v1/search/dependents?format=cran&package=pebble'), /"beach".*">= 1\.9"/)
  })

  it('a blocked version is refused, and R takes the one before it', async () => {
    await api('PATCH', `${API}/lab`, { blocked: [{ name: 'pebble', versions: '>1.9', reason: 'it counts twice' }] })
    await untilDespiteErrors(
      async () => /^Version: 1\.9$/m.test(await index(node)) && !(await index(node)).includes('1.10'),
    )
    for (const path of ['pebble_1.10.tar.gz', 'Archive/pebble/pebble_1.10.tar.gz']) {
      const reply = await fetch(`${node.url}/repository/lab/src/contrib/${path}`)
      assert.match(await reply.text(), /it counts twice/)
      assert.equal(reply.status, 403)
    }
    await downloads(node, 'pebble', '1.9')
  })

  async function servesAllButTheFormat(at: Machine): Promise<void> {
    for (const path of [
      '/repository/lab/src/contrib/PACKAGES',
      '/cran/lab/src/contrib/PACKAGES',
      `${API}/lab/packages`,
    ]) {
      const reply = await fetch(at.url + path)
      assert.match(await reply.text(), LACKS_MODULE)
      assert.equal(reply.status, 503)
    }
    const [hidden, absent] = await Promise.all(
      ['secret', 'absent'].map((key) => fetch(`${at.url}/repository/${key}/a`)),
    )
    assert.equal(hidden?.status, absent?.status)
    assert.equal(await get(at, '/repository/files/pebble.txt'), 'a pebble')
    await untilDespiteErrors(async () => (await found(at, 'pebble')).join() === 'pebble.txt')
    assert.match(await get(at, '/api/v1/search/artifacts?name=*pebble*'), /pebble\.txt/)
    assert.equal((await fetch(`${at.url}/`)).status, 200)
    const { paths } = await api('GET', '/api/v1/openapi.json')
    for (const path of Object.keys(paths).filter((one) => paths[one].get && !one.includes('{'))) {
      const reply = await send(at, 'GET', path)
      if (reply.ok) await reply.body?.cancel()
      else assert.doesNotMatch(await reply.text(), LACKS_MODULE, path)
    }
  }

  it('a node without the module says so, and serves everything else', () => servesAllButTheFormat(bare))

  it('a node that lacked the module serves and finds the packages once it has it', async () => {
    await bare.start(module)
    await downloads(bare, 'beach', '0.1-2')
    await untilDespiteErrors(async () => (await found(bare, 'beaches')).includes('beach'))
  })

  it('a primary without the module says so, removes nothing, and serves the packages once it has it again', async () => {
    // Beside a blocked version, retention would keep the one before it.
    await api('PATCH', `${API}/lab`, { blocked: [] })
    await untilDespiteErrors(async () => (await index(node)).includes('1.10'))
    const listed = await index(primary)
    await api('PATCH', '/api/v1/job-schedules/retention', { is_paused: true })
    await api('PUT', `${API}/lab/retention`, { rules: [{ name: 'old', keep_newest: 1 }] })
    assert.equal((await api('POST', `${API}/lab/retention/preview`, {})).items.length, 1)
    await primary.start('')
    for (const kind of ['retention', 'garbage']) {
      const { id } = await api('POST', '/api/v1/jobs', { kind })
      await until(async () => (await api('GET', `/api/v1/jobs/${id}`)).state === 'done')
    }
    await servesAllButTheFormat(primary)
    const removal = await send(primary, 'DELETE', `${API}/lab/artifacts/pebble/pebble_1.9.tar.gz`)
    assert.match(await removal.text(), LACKS_MODULE)
    await api('PATCH', `${API}/lab`, { description: 'Settings that need no format can be changed' })
    await downloads(node, 'pebble', '1.10')
    await api('PUT', `${API}/lab/retention`, { rules: [] })
    await primary.start(module)
    assert.equal(await index(primary), listed)
    await downloads(primary, 'beach', '0.1-2')
  })

  it('R installs from a node while the primary is away', async () => {
    await untilDespiteErrors(async () => (await index(node)) === (await index(primary)))
    await downloads(node, 'beach', '0.1-2')
    await primary.stop()
    await installs(node, 'beach', '0.1-2')
  })
})
