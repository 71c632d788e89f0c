/** A laptop that reaches nothing but a real Squid installs the small client and uses it. Needs root. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { installLine } from '../../protocol/rest/shapes/client-package.js'
import { missing, program } from './client.js'
import { Firewalls, INSPECTING_PROXY, PLAIN_PROXY, PRIMARY_URL, PROXY_PASSWORD } from './firewalls.js'
import { machinesMissing } from './machine.js'

const SITE = 'https://nginx.example'
const through = (proxy: string, password = PROXY_PASSWORD) => ({ HTTPS_PROXY: `http://ann:${password}@${proxy}` })

describe('a laptop behind Squid', { skip: machinesMissing() || missing(program('squid')).skip }, () => {
  const company = new Firewalls()
  const atLaptop = (lines: string, variables: Record<string, string>) =>
    company.office.paste(`export npm_config_prefix=~/npm PATH=~/npm/bin:$PATH\n{ ${lines}; } 2>&1 || true`, {
      variables,
    })
  const ask = (variables: Record<string, string>, url = SITE) =>
    atLaptop(`cairn repo list --json --url ${url}`, variables)
  before(() => company.start(60))
  after(() => company.close())

  it("the install line works through a proxy that inspects TLS, with the company's authority in the system's bundle", async () => {
    const { sha256 } = JSON.parse(await company.at(company.headquarters, `curl -s ${PRIMARY_URL}/api/v1/client`))
    await company.office.paste(`cat ${company.dir}/company.crt >>/etc/ssl/certs/ca-certificates.crt`)
    const variables = through(INSPECTING_PROXY, encodeURIComponent(PROXY_PASSWORD))
    assert.equal((await atLaptop(installLine(sha256, SITE) ?? '', variables)).trim(), 'cairn is installed.')
  })

  it('commands work through both kinds of proxy, with a password that is written as it is', async () => {
    assert.equal((await ask(through(INSPECTING_PROXY))).trim(), '[]')
    assert.equal((await ask({ ...through(PLAIN_PROXY), SSL_CERT_FILE: `${company.dir}/public.crt` })).trim(), '[]')
  })

  it('each failure names its cause', async () => {
    assert.match(await ask({ https_proxy: PLAIN_PROXY }), /The proxy 10.1.0.1:3128 wants a password/)
    assert.match(await ask(through(INSPECTING_PROXY, 'wrong')), /does not accept the user name and password/)
    assert.match(await ask(through('10.1.0.1:1')), /The proxy 10.1.0.1:1 cannot be reached \(ECONNREFUSED\)/)
    assert.match(await ask(through(PLAIN_PROXY)), /its certificate is not trusted here/)
    assert.match(
      await ask(through(PLAIN_PROXY), 'https://caddy.example'),
      /refuses connections to caddy.example:443 \(403\)/,
    )
    assert.match(await ask(through(INSPECTING_PROXY), 'https://caddy.example'), /The proxy 10.1.0.1:3129 answered 403/)
    assert.match(
      await ask({ ...through(PLAIN_PROXY), NO_PROXY: '.example' }),
      /no reply from https:\/\/nginx.example \(E/,
    )
  })
})
