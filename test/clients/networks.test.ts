/** Nodes that reach their primary only through real proxies and balancers (firewalls.ts), and what the doctor says where they cannot. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { DoctorFinding } from '../../protocol/process/doctor/examine.js'
import { missing, program } from './client.js'
import { Firewalls, INSPECTING_PROXY, PLAIN_PROXY, PRIMARY_URL, PROXY_PASSWORD } from './firewalls.js'
import { machinesMissing, type NamespaceMachine } from './machine.js'

/** Real balancers wait a minute. This is just longer than a reply of a tunnel. */
const IDLE_SECONDS = 12
const PROGRAMS = ['squid', 'nginx', 'haproxy', 'caddy', 'openssl', 'curl'].map(program)

describe('a node that has nothing but outgoing https', {
  skip: machinesMissing() || PROGRAMS.map((one) => missing(one).skip).find(Boolean) || false,
}, () => {
  const company = new Firewalls()
  let token: string
  let port = 8100

  const proxy = (address: string, password = PROXY_PASSWORD) => ({ HTTPS_PROXY: `http://ann:${password}@${address}` })
  const trusting = (name: string) => ({ NODE_EXTRA_CA_CERTS: `${company.dir}/${name}.crt` })

  before(async () => {
    await company.start(IDLE_SECONDS)
    await company.administer('repo create files --format generic --public')
    token = await company.at(company.headquarters, 'cat /var/primary/local-admin-token')
  })
  after(() => company.close())

  /** Returns the node's URL on its machine. */
  async function joined(machine: NamespaceMachine, variables: Record<string, string>, way: string): Promise<string> {
    const join = await company.administer(`node create office-${++port}`)
    await company.at(machine, `daemon cairn node --data /var/${port} --port ${port}`, {
      ...variables,
      CAIRN_JOIN: join,
    })
    const url = `http://127.0.0.1:${port}`
    await company.awaitOutput(machine, `curl -s ${url}/health`, `"primary":"reachable","connection":"${way}"`)
    return url
  }

  /** The files are larger than any body that nginx takes. */
  async function transfersBothWays(machine: NamespaceMachine, url: string): Promise<void> {
    const put = (to: string) =>
      `head -c 5M /dev/urandom >file; curl -sSf -o /dev/null -H 'Authorization: Bearer ${token}' -T file ${to}; sha256sum <file`
    const get = (from: string) => `curl -sSf --retry 20 --retry-delay 1 --retry-all-errors ${from} | sha256sum`
    const path = (name: string) => `/repository/files/${name}-${new URL(url).port}`
    const sent = await company.at(machine, put(url + path('up')))
    assert.equal(await company.at(company.headquarters, get(PRIMARY_URL + path('up'))), sent)
    const published = await company.at(company.headquarters, put(PRIMARY_URL + path('down')))
    assert.equal(await company.at(machine, get(url + path('down'))), published)
  }

  it('works through Squid with a password and nginx, and keeps its connections beyond their idle limits', async () => {
    const url = await joined(company.office, { ...proxy(PLAIN_PROXY), ...trusting('public') }, 'tunnel through proxy')
    await transfersBothWays(company.office, url)
    // A third reply begins 18 seconds after its tunnel.
    const lasting = `grep '^200 receive' /run/steps.log | cut -d' ' -f3 | sort | uniq -c | awk '$1 > 1 { print "lasts" }'`
    await company.awaitOutput(company.headquarters, lasting, 'lasts')
    assert.equal(await company.at(company.headquarters, `grep -c '^5.. [osr]' /run/steps.log || true`), '0')
    assert.match(await company.at(company.gate, 'cat /run/access.log'), /TCP_DENIED\/403 .* CONNECT nginx.example:9080/)
    // The primary sees the node at the proxy's address, and not at its own.
    const addresses = (at: string) =>
      `curl -s --cacert ${company.dir}/public.crt -H 'Authorization: Bearer ${token}' ${at}/api/v1/addresses`
    assert.match(await company.at(company.gate, addresses('https://nginx.example')), /"is_near":true/)
    assert.doesNotMatch(await company.at(company.headquarters, addresses(PRIMARY_URL)), /"is_near":true/)
  })

  it("works through Squid that inspects TLS, and HAProxy, with the company's authority among those of the system", async () => {
    await company.at(company.office, `cat ${company.dir}/company.crt >>/etc/ssl/certs/ca-certificates.crt`)
    const variables = { ...proxy(INSPECTING_PROXY), CAIRN_TUNNEL_URL: 'https://haproxy.example' }
    await transfersBothWays(company.office, await joined(company.office, variables, 'tunnel through proxy'))
    await company.at(company.office, ': >/etc/ssl/certs/ca-certificates.crt')
    assert.match(
      await company.at(company.gate, 'cat /run/access.log'),
      /POST https:\/\/haproxy.example\/fleet\/v1\/tunnel/,
    )
  })

  for (const [what, address] of [
    ['Caddy', 'https://caddy.example'],
    ['an nginx that buffers replies', 'https://nginx.example/buffered'],
  ] as const)
    it(`works behind ${what}`, async () => {
      const variables = { ...trusting('public'), CAIRN_TUNNEL_URL: address }
      await transfersBothWays(company.gate, await joined(company.gate, variables, 'tunnel'))
    })

  it("the primary's doctor is content with a closed port for nodes if the tunnel works", async () =>
    assert.match(
      await company.administer('doctor || true'),
      /ok +ports +Nodes .* use a tunnel at https:..nginx.example/,
    ))

  it('`cairn run` starts its own node behind the proxy, and its clients reach that node past the proxy', async () => {
    const key = await company.administer('node create builds --ephemeral')
    const variables = { ...proxy(INSPECTING_PROXY), ...trusting('company'), CAIRN_JOIN: key, CAIRN_TOKEN: token }
    const run = `CAIRN_URL=https://nginx.example http_proxy=$HTTPS_PROXY cairn run --no-record -- sh -c 'curl -sSf $CAIRN_URL/health'`
    assert.match(await company.at(company.office, run, variables), /"connection":"tunnel through proxy"/)
  })

  it('the doctor names the cause where a network does not work, and so does a node that cannot join', async () => {
    const { office, gate } = company
    const settings = { CAIRN_JOIN: await company.administer('node create unlucky'), CAIRN_DATA: '/var/unlucky' }
    const at = (path: string) => ({ ...trusting('public'), CAIRN_TUNNEL_URL: `https://${path}` })
    const cases: [NamespaceMachine, Record<string, string>, RegExp][] = [
      [office, {}, /^[^(]+\(the name is not found in DNS.*set HTTPS_PROXY/],
      [office, { HTTPS_PROXY: PLAIN_PROXY }, /^[^(]+\(the proxy \S+ wants a password/],
      [
        office,
        proxy(INSPECTING_PROXY, 'wrong-secret'),
        /^[^(]+\(the proxy \S+ does not accept the user name and password/,
      ],
      [office, proxy('10.1.0.1:1'), /^[^(]+\(the proxy \S+ cannot be reached/],
      [office, proxy(INSPECTING_PROXY), /^[^(]+\(the certificate is from an authority.*NODE_EXTRA_CA_CERTS/],
      [office, { ...proxy(PLAIN_PROXY), ...at('caddy.example') }, /^[^(]+\(the proxy \S+ refuses connections to caddy/],
      [
        office,
        { ...proxy(INSPECTING_PROXY), ...at('caddy.example'), ...trusting('company') },
        /^[^(]+\(the proxy .*refuses/,
      ],
      [gate, at('nginx.example/login'), /^[^(]+\(the tunnel is not passed: nginx\S* answers 302/],
      [gate, at('nginx.example/down'), /^[^(]+\(nginx\S* answers 502 in place of the primary/],
      [gate, { CAIRN_CONNECTION: 'direct' }, /^[^(]+\(the port is closed/],
    ]
    for (const [machine, variables, cause] of cases) {
      const said = await company.at(machine, 'cairn doctor --for node --json || true', { ...settings, ...variables })
      const { findings } = JSON.parse(said) as { findings: DoctorFinding[] }
      const { text, remedy } = findings.find(({ check }) => check === 'primary') ?? assert.fail(said)
      assert.match(`${text} ${remedy}`, cause)
      assert.doesNotMatch(said, /wrong-secret|e17UR/)
    }
    const ended = await company.at(office, 'cairn node 2>&1 || true', { ...settings, ...proxy(INSPECTING_PROXY) })
    assert.match(ended, /authority that is not trusted here.*NODE_EXTRA_CA_CERTS/s)
  })
})
