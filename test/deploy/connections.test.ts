/** The command's way through a proxy, and around one that fails. test/clients/laptop-proxy.test.ts has a real Squid. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { text } from 'node:stream/consumers'
import { it, type TestContext } from 'node:test'
import { Client } from '../../deploy/client.js'
import { Connections } from '../../deploy/connections.js'
import { built } from '../../deploy/root.js'
import { parseProxy } from '../../protocol/runtime/outbound/proxy.js'
import { newHome, type Client as Program, run } from '../clients/client.js'
import { forwardProxy } from '../support/forward-proxy.js'
import { tlsFront } from '../support/tls-front.js'

/** A registry that sends each request's body back, behind a proxy. */
async function office(t: TestContext, rules: Parameters<typeof forwardProxy>[0], login = '') {
  const server = createServer(async (request, reply) => reply.end(await text(request)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const proxy = await forwardProxy(rules)
  const stop = () => server.close().closeAllConnections()
  t.after(() => proxy.close().then(stop))
  const warnings: string[] = []
  const connections = new Connections(
    () => parseProxy(login + proxy.host),
    (sentence) => warnings.push(sentence),
  )
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const client = new Client({ url, token: undefined, send: (to, init) => connections.send(to, init) })
  const body = async function* () {
    yield Buffer.from('streamed')
  }
  const put = async () => (await client.raw('PUT', '/a?b', { body: body() })).text()
  return { url, proxy, warnings, put, stop }
}

it('a request for an http address goes to the proxy with its whole address and the password', async (t) => {
  const { url, proxy, warnings, put } = await office(t, { login: 'ann:my#p@ssword' }, 'ann:my#p@ssword@')
  assert.deepEqual([await put(), await put(), warnings], ['streamed', 'streamed', []])
  assert.deepEqual(proxy.asked, [`GET ${url}/health`, `PUT ${url}/a?b`, `PUT ${url}/a?b`])
})

for (const status of [403, 407, 503])
  it(`a registry that answers directly stays usable if the proxy answers ${status}, with one warning`, async (t) => {
    const { proxy, warnings, put } = await office(t, { status })
    assert.deepEqual([await put(), await put(), proxy.asked.length], ['streamed', 'streamed', 1])
    assert.match(warnings.join('\n'), /^The proxy [^\n]+ connects directly instead[^\n]+NO_PROXY[^\n]+$/)
  })

it('a registry that answers directly stays usable if the proxy is silent', async (t) => {
  const { warnings, put } = await office(t, { isSilent: true })
  assert.deepEqual([await put(), warnings.length], ['streamed', 1])
})

it("without a direct way, the error is the proxy's, and does not have its password", async (t) => {
  const { url, proxy, put, stop } = await office(t, { login: 'ann:right' }, 'ann:wrong@')
  stop()
  const message = `There is no reply from ${url}. The proxy ${proxy.host} does not accept the user name and password (407)`
  await assert.rejects(put(), { kind: 'unavailable', message })
})

it('the bundled program reaches an https address once SSL_CERT_FILE names its authority', async (t) => {
  const server = createServer((_, reply) => reply.end('{"items":[]}'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const home = await newHome(tmpdir())
  const front = await tlsFront(home, `http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.after(async () => {
    await front.close()
    server.close().closeAllConnections()
    await rm(home, { recursive: true })
  })
  const cairn: Program = { name: 'cairn', command: [process.execPath, built('deploy/cairn.js')] }
  const list = (variables = {}) =>
    run(cairn, ['repo', 'list', '--json', '--url', front.url], { cwd: home, home, variables })
  assert.match((await list()).output, /its certificate is not trusted here/)
  assert.equal((await list({ SSL_CERT_FILE: front.certificate })).output, '[]\n')
})
