/** A fleet on machines that have no IPv4 at all, not even 127.0.0.1, and then beside machines that have. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { machinesMissing, type NamespaceMachine } from '../clients/machine.js'
import { Lan, on, SECRET } from './lan.js'

const only6 = (host: number) => `ip address del 127.0.0.1/8 dev lo; ip address add 2001:db8::${host}/64 dev eth0`
const nodeUrl = (host: number) => `http://[2001:db8::${host}]:8081`
const [A, B] = [nodeUrl(10), nodeUrl(11)]

describe('a network with IPv6 only', { skip: machinesMissing() }, () => {
  const lan = new Lan()
  let [a, b, laptop] = [] as unknown as [NamespaceMachine, NamespaceMachine, NamespaceMachine]

  before(async () => {
    await lan.start(
      only6(1),
      '--host :: --fleet-url 2001:db8::1 --public-urls http://[2001:db8::1]:8080',
      'http://[::1]:8080',
    )
    a = await lan.plugIn(only6(10))
    b = await lan.plugIn(only6(11))
    laptop = await lan.plugIn(only6(20))
    const token = /cairn_join_\S+/.exec(await lan.administer('cairn node create a'))?.[0]
    await on(a, `start node --join ${token} --host :: --site lisbon --public-urls http://a.example:8081`)
    // Older instructions say 0.0.0.0.
    await on(
      b,
      `${SECRET} start node --name b --fleet-url [2001:db8::1] --host 0.0.0.0 --site lisbon --public-urls http://b.example:8081`,
    )
  })
  after(() => lan.close())

  it('nodes find each other, and a file crosses from the primary once', async () => {
    await lan.untilMet(laptop, [A, B])
    assert.equal(await lan.crossings(laptop, [A, B]), 1)
  })

  it("the doctor and the image's health check find the parts on their machines", async () => {
    const found = await on(lan.primary, 'cairn doctor --data /var/cairn --host :: || true')
    assert.match(found, /Nodes are sent to \[2001:db8::1\]:9080, where this primary answers/)
    assert.match(await on(a, 'cairn doctor --data /var/cairn --host :: || true'), /Connected peers: 1/)
    await on(a, `CAIRN_HOST=:: CAIRN_PORT=8081 '${process.execPath}' '${packageRoot()}/deploy/packaging/health.mjs'`)
  })

  it('cairn connect points npm at a node, and npm publishes and installs there', async () => {
    await lan.administer('cairn repo create js --format npm')
    // npm takes an IPv6 address in a URL for a name.
    await on(laptop, "printf '2001:db8::10 a.example\\n2001:db8::11 b.example\\n' >>/etc/hosts")
    const token = await lan.administer('cairn token create laptop')
    await lan.until(
      laptop,
      `curl -H 'Authorization: Bearer ${token}' ${A}/api/v1/repositories ${B}/api/v1/repositories | grep -o '"key":"js"' | wc -l`,
      '2',
    )
    // The node is named, since noise decides which machine of one network is the nearest.
    const said = await on(
      laptop,
      `export CAIRN_TOKEN=${token} npm_config_update_notifier=false npm_config_audit=false
       cairn connect --url http://[2001:db8::1]:8080 --node a --client npm --repository js --yes >&2
       mkdir hello app; cd hello; echo '{"name":"hello","version":"1.0.0"}' >package.json
       registry=$(npm config get registry); npm publish "--\${registry#http:}:_authToken=$CAIRN_TOKEN" >&2
       cd ../app; npm install hello >&2; cat package-lock.json`,
    )
    assert.match(said, /"resolved": "http:\/\/a\.example:8081\/repository\/js\/hello/)
  })

  it('the doctor says that a node with IPv6 switched off has no family in common with the others', async () => {
    await on(lan.primary, 'ip address add 10.0.0.1/24 dev eth0')
    const old = await lan.plugIn(
      'echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6; ip address add 10.0.0.12/24 dev eth0',
    )
    const unjoined = await on(old, `${SECRET} cairn doctor --for node --fleet-url 2001:db8::1 || true`)
    assert.match(unjoined, /the address needs IPv6, which this machine lacks/)
    await on(old, `${SECRET} start node --name old --fleet-url 10.0.0.1 --host :: --site lisbon`)
    await lan.until(old, 'curl http://10.0.0.12:8081/health', 'no_ipv6')
    assert.match(
      await on(old, 'cairn doctor --data /var/cairn || true'),
      /its address needs IPv6, which this machine lacks/,
    )
    const found = await lan.until(lan.primary, 'cairn doctor --data /var/cairn', 'needs IPv6')
    assert.match(found, /Node old has no peer at its site lisbon.* tried [ab]: \[2001:db8::1[01]\]:\d+ needs IPv6/)

    // One node with both families joins the two halves of the site.
    await on(a, 'ip address add 10.0.0.10/24 dev eth0')
    await lan.until(old, 'curl http://10.0.0.12:8081/health', '"connected":2')
    await on(laptop, 'ip address add 10.0.0.20/24 dev eth0')
    assert.equal(await lan.crossings(laptop, [A, 'http://10.0.0.12:8081']), 1)
    await on(old, 'stop')
  })

  it('nodes that have got new addresses find each other by multicast while the primary is gone', async () => {
    await on(lan.primary, 'stop')
    for (const [at, node] of [a, b].entries())
      await on(
        node,
        `stop; ip address flush dev eth0 scope global; ip address add 2001:db8::3${at}/64 dev eth0; start node --host ::`,
      )
    await lan.until(laptop, `curl ${nodeUrl(30)}/health`, '"peers":1')
  })
})
