/** The choice of a proxy, tunnels through it, and the certificate authorities that are trusted. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { rootCertificates } from 'node:tls'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { trustedAuthorities } from '../../../protocol/runtime/outbound/authorities.js'
import { parseProxy, proxyFor, type Variables } from '../../../protocol/runtime/outbound/proxy.js'
import { openTcp } from '../../../protocol/runtime/outbound/sockets.js'
import { selfSigned } from '../../support/certificate.js'
import { forwardProxy } from '../../support/forward-proxy.js'

describe('the choice of a proxy', () => {
  const cases: [string, Variables, string | undefined][] = [
    ['https://a.test', { HTTPS_PROXY: 'http://p:1' }, 'p:1'],
    ['https://a.test', { HTTPS_PROXY: 'http://p:1', https_proxy: 'q:2' }, 'q:2'],
    ['https://a.test', { HTTPS_PROXY: 'http://p:1', https_proxy: '' }, 'p:1'],
    ['https://a.test', { HTTP_PROXY: 'http://p:1' }, undefined],
    ['http://a.test', { HTTPS_PROXY: 'http://p:1' }, undefined],
    ['http://a.test', { http_proxy: 'http://p:1/' }, 'p:1'],
    ['https://localhost:8080', { HTTPS_PROXY: 'p:1' }, undefined],
    ['https://127.0.0.2', { HTTPS_PROXY: 'p:1' }, undefined],
    ['https://[::1]', { HTTPS_PROXY: 'p:1' }, undefined],
    ['https://b.a.test', { HTTPS_PROXY: 'p:1', no_proxy: 'x, .A.test' }, undefined],
    ['https://a.test', { HTTPS_PROXY: 'p:1', NO_PROXY: 'a.test:443' }, undefined],
    ['https://a.test', { HTTPS_PROXY: 'p:1', NO_PROXY: 'a.test:8443' }, 'p:1'],
    ['https://[fd00::1]:1', { HTTPS_PROXY: 'p:1', NO_PROXY: '[fd00::1]:1' }, undefined],
    ['https://10.0.0.1', { HTTPS_PROXY: 'p:1', NO_PROXY: '10.0.0.0/99,<local>,' }, 'p:1'],
  ]
  for (const [url, variables, expected] of cases)
    it(`${url} with ${JSON.stringify(variables)} goes ${expected ? `through ${expected}` : 'directly'}`, () =>
      assert.equal(proxyFor(new URL(url), variables)?.url.host, expected))

  it('a password may be encoded or written as it is, and is not in the address', () => {
    for (const written of ['p%40ss%23/1%', 'p@ss#/1%']) {
      const { url, authorization } = parseProxy(`http://CORP\\ann:${written}@p:1`)
      assert.deepEqual([url.href, authorization], ['http://p:1/', `Basic ${btoa('CORP\\ann:p@ss#/1%')}`])
    }
  })

  it('a password keeps its umlauts beside a percent sign', () =>
    assert.equal(parseProxy('ann:ü%@p:1').authorization, 'Basic YW5uOsO8JQ=='))

  it('a proxy of another kind is refused without its password', () =>
    assert.throws(
      () => proxyFor(new URL('https://a.test'), { HTTPS_PROXY: 'socks5://ann:secret@p:1' }),
      ({ message }: Error) =>
        /^HTTPS_PROXY is not the address of an HTTP proxy/.test(message) && !/secret/.test(message),
    ))
})

describe('a tunnel that fails', () => {
  const cases = [
    [{ login: 'ann:right' }, '', /wants a password \(407\)/],
    [{ login: 'ann:right' }, 'ann:wrong@', /does not accept the user name and password/],
    [{ login: 'ann:right', challenge: 'Negotiate' }, '', /wants a login by Negotiate/],
    [{ status: 403 }, '', /refuses connections to a.test:443 \(403\)/],
    [{ status: 503 }, '', /cannot reach a.test:443 \(503\)/],
  ] as const
  for (const [rules, login, message] of cases)
    it(`says that the proxy ${message.source.replaceAll('\\', '')}`, async (t) => {
      const proxy = await forwardProxy(rules)
      t.after(() => proxy.close())
      const opening = openTcp(new URL('https://a.test'), parseProxy(login + proxy.host), deadline(10_000))
      await assert.rejects(opening, { message })
    })

  it('says that the proxy cannot be reached', async () => {
    const proxy = await forwardProxy()
    await proxy.close()
    const opening = openTcp(new URL('https://a.test'), parseProxy(proxy.host), deadline(10_000))
    await assert.rejects(opening, { message: `The proxy ${proxy.host} cannot be reached (ECONNREFUSED)` })
  })
})

describe('certificate authorities', () => {
  let folder: string
  const pems: string[] = []
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-authorities-'))
    for (const name of ['0', '1', '2']) {
      await selfSigned(join(folder, 'key'), join(folder, name), name)
      pems.push((await readFile(join(folder, name), 'utf8')).trim())
    }
  })
  after(() => rm(folder, { recursive: true }))

  it('those that variables name are trusted beside the built-in ones', async () => {
    const ownOf = async (variables: Variables) => {
      const trusted = await trustedAuthorities(variables)
      assert.ok(trusted.includes(rootCertificates[0]?.trim() ?? ''))
      return pems.map((pem) => trusted.includes(pem))
    }
    const files = { NODE_EXTRA_CA_CERTS: join(folder, '0'), SSL_CERT_FILE: join(folder, '1') }
    assert.deepEqual(await ownOf(files), [true, true, false])
    assert.deepEqual(await ownOf({ SSL_CERT_DIR: `${folder}/none:${folder}` }), [true, true, true])
  })
})
