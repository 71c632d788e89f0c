/** A laptop leaves its office. Each machine of the fleet is behind an https front, which the test closes to put it out of reach. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { type Client, newHome, run } from '../clients/client.js'
import { selfSigned } from '../support/certificate.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import { npmToken, PASSWORD, storedLogin } from './office.js'

const CAIRN: Client = { name: 'cairn', command: [process.execPath, join(packageRoot(), 'dist/deploy/cairn.js')] }

interface Front {
  url: string
  behind: string
  isReachable: boolean
  /** The Authorization headers that have arrived. */
  seen: Set<string>
  close(): void
}

async function front(dir: string, name: string): Promise<Front> {
  const [key, cert] = await Promise.all(['key', 'crt'].map((ending) => readFile(join(dir, `${name}.${ending}`))))
  const port = await freePort()
  const server = createServer({ key, cert }, (incoming, outgoing) => {
    const { method, headers, url } = incoming
    made.seen.add(headers.authorization ?? '')
    const passed = request(made.behind + url, { method, headers }, (reply) =>
      reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers)),
    )
    incoming.pipe(passed.on('error', () => outgoing.destroy()))
  }).on('connection', (socket) => made.isReachable || socket.destroy())
  const close = () => server.close().closeAllConnections()
  const made: Front = { url: `https://127.0.0.1:${port}`, behind: '', isReachable: true, seen: new Set(), close }
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return made
}

describe('a laptop that travels', () => {
  let [dir, home] = ['', '']
  let fleet: TestFleet
  let [primary, office, outpost, forged] = [] as unknown as [Front, Front, Front, Front]
  const cairn = (args: string[], answers: [string, string][] = []) =>
    run(CAIRN, args, { cwd: home, home, variables: { NODE_EXTRA_CA_CERTS: join(dir, 'company.crt') }, answers })
  const registryOfNpm = async () =>
    /^registry=(.*)\/repository/m.exec(await readFile(join(home, '.npmrc'), 'utf8'))?.[1]
  const refreshed = async () => {
    const { code, output } = await cairn(['connect', '--refresh'])
    assert.equal(code, 0, output)
    return output
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-travel-'))
    for (const name of ['company', 'stranger']) await selfSigned(join(dir, `${name}.key`), join(dir, `${name}.crt`))
    ;[primary, office, outpost] = [
      await front(dir, 'company'),
      await front(dir, 'company'),
      await front(dir, 'company'),
    ]
    forged = await front(dir, 'stranger')
    const nodes = [office, outpost, forged, undefined]
    fleet = await testFleet({
      nodes: nodes.length,
      primary: { publicUrls: [primary.url] },
      eachNode: nodes.map((one) => ({ publicUrls: one ? [one.url] : [] })),
    })
    primary.behind = fleet.primaryUrl
    for (const [i, one] of nodes.entries()) if (one) one.behind = fleet.nodeUrls[i] ?? ''
    await fleet.api('POST', '/api/v1/repositories', { key: 'all', format: 'npm' })
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD, is_admin: true })
    await until(async () => ((await fleet.api('GET', '/api/v1/addresses')) as { items: [] }).items.length > 4)
    await fleet.settled()
  })
  beforeEach(async () => {
    for (const one of [primary, office, outpost]) one.isReachable = true
    home = await newHome(dir)
    await writeFile(join(home, 'password'), PASSWORD)
    const shell: Client = {
      name: 'cairn',
      command: ['sh', '-c', 'exec "$@" <password', 'sh', ...(CAIRN.command ?? [])],
    }
    const choices = ['--client', 'npm', '--repository', 'all', '--publish', 'all', '--node', 'node-1']
    const args = ['connect', '--url', office.url, '--username', 'ann', '--password-stdin', ...choices]
    const { code, output } = await run(shell, args, {
      cwd: home,
      home,
      variables: { NODE_EXTRA_CA_CERTS: join(dir, 'company.crt') },
    })
    assert.equal(code, 0, output)
  })
  after(async () => {
    for (const one of [primary, office, outpost, forged]) one.close()
    await fleet.close()
    await rm(dir, { recursive: true, force: true })
  })

  it('a refresh does nothing in the office, and at home moves the clients to the primary with a new publishing token', async () => {
    const inOffice = await npmToken(home, office.url)
    office.seen.clear()
    assert.deepEqual([await refreshed(), [...office.seen]], ['', ['']])
    office.isReachable = outpost.isReachable = false
    assert.match(await refreshed(), /They can publish to all/)
    assert.equal(await registryOfNpm(), primary.url)
    assert.ok(!primary.seen.has(`Bearer ${inOffice}`))
    assert.ok(!(await readFile(join(home, '.npmrc'), 'utf8')).includes(inOffice ?? ''))
  })

  it('a node that stands in for the named address gets only the token that reads', async () => {
    office.isReachable = primary.isReachable = false
    outpost.seen.clear()
    assert.match(await refreshed(), /cannot publish until/)
    assert.equal(await registryOfNpm(), outpost.url)
    assert.deepEqual([...outpost.seen].sort(), ['', `Bearer ${(await storedLogin(home)).machine?.tokens[0]?.value}`])
    office.isReachable = primary.isReachable = true
    assert.match((await cairn(['connect', '--node', 'node-1'])).output, /They can publish to all/)
  })

  it('an address without https, or with a certificate that is not trusted, is no fallback', async () => {
    office.isReachable = primary.isReachable = outpost.isReachable = false
    const { code, output } = await cairn(['connect', '--allow-http'])
    assert.deepEqual([code, await registryOfNpm(), forged.seen.size], [6, office.url, 0], output)
    assert.ok(!(await readFile(join(home, '.npmrc'), 'utf8')).includes(new URL(fleet.nodeUrls[3] ?? '').host))
  })
})
