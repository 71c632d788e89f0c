/** Nodes in containers on different hosts, with the NAT that Docker sets up. Every container has the address 172.17.0.2. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { missing, program } from '../clients/client.js'
import { machinesMissing, type NamespaceMachine } from '../clients/machine.js'
import { Lan, on, SECRET } from './lan.js'

const NODE = `${SECRET} start node --fleet-url 10.0.0.1 --host :: --site lisbon --mesh-port 7000 --bulk-port 7001`
const URLS = ['http://10.0.0.10:8081', 'http://10.0.0.11:8081']

describe('nodes in containers with published ports', {
  skip: machinesMissing() || missing(program('iptables')).skip,
}, () => {
  const lan = new Lan()
  const hosts: NamespaceMachine[] = []
  const containers: NamespaceMachine[] = []
  let laptop: NamespaceMachine

  /** Publishes the port for clients, and the two of the mesh from this number on. */
  const publish = async (first?: number) => {
    const ports = [[8081, 8081], ...(first ? [0, 1].map((at) => [first + at, 7000 + at]) : [])]
    const rules = ports.map(
      ([out, own]) => `iptables -t nat -A PREROUTING -i eth0 -p tcp --dport ${out} -j DNAT --to 172.17.0.2:${own}`,
    )
    for (const host of hosts) await on(host, `iptables -t nat -F PREROUTING\n${rules.join('\n')}`)
  }
  const restart = async (options: (host: string) => string) => {
    for (const container of containers) await on(container, 'stop')
    for (const [at, container] of containers.entries()) await on(container, `${NODE} ${options(`10.0.0.1${at}`)}`)
  }
  /** The number of established connections that the nodes have accepted at their bulk port. */
  const bulkConnections = async () => {
    const lists = await Promise.all(containers.map((one) => on(one, "ss -Htn state established 'sport = 7001'")))
    return lists.filter(Boolean).length
  }

  before(async () => {
    await lan.start(
      'ip address add 10.0.0.1/24 dev eth0',
      '--host 0.0.0.0 --fleet-url 10.0.0.1',
      'http://127.0.0.1:8080',
    )
    laptop = await lan.plugIn('ip address add 10.0.0.20/24 dev eth0')
    for (const at of [0, 1]) {
      const host = await lan.plugIn(`ip address add 10.0.0.1${at}/24 dev eth0; echo 1 >/proc/sys/net/ipv4/ip_forward
        ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0
        iptables -t nat -A POSTROUTING -s 172.17.0.0/16 -o eth0 -j MASQUERADE`)
      const container = await lan.plugIn(
        'ip address add 172.17.0.2/16 dev eth0; ip route add default via 172.17.0.1',
        host,
      )
      await on(container, `${NODE} --name node-${at}`)
      hosts.push(host)
      containers.push(container)
    }
    await publish()
  })
  after(() => lan.close())

  it('the doctor says why they do not meet while the port of the mesh is not published', async () => {
    for (const url of URLS) await lan.until(laptop, `curl ${url}/health`, '"refused"}')
    const found = await lan.until(lan.primary, 'cairn doctor --data /var/cairn', '10.0.0.11:7000')
    assert.match(found, /tried node-1: 172\.17\.0\.2:7000 leads to another node; 10\.0\.0\.11:7000 refuses connections/)
    assert.match(found, /publish its CAIRN_MESH_PORT, and name the address outside in CAIRN_MESH_ANNOUNCE/)
  })

  it('they meet without a setting when the ports keep their numbers, and a file crosses from the primary once', async () => {
    await publish(7000)
    await lan.untilMet(laptop, URLS)
    assert.equal(await lan.crossings(laptop, URLS), 1)
  })

  it('they meet at other port numbers that CAIRN_MESH_ANNOUNCE names, and use their bulk ports', async () => {
    await publish(17_000)
    await restart((host) => `--mesh-announce ${host}:17000`)
    await lan.untilMet(laptop, URLS)
    assert.equal(await lan.crossings(laptop, URLS), 1)
    assert.ok((await bulkConnections()) > 0)
  })

  it("they meet at the hosts of their public URLs when the primary sees only the office's router", async () => {
    await publish(7000)
    await on(lan.primary, 'iptables -t nat -A INPUT -p tcp --dport 9080 -j SNAT --to 10.0.0.20')
    await restart((host) => `--public-urls http://${host}:8081`)
    await lan.untilMet(laptop, URLS)
    assert.equal(await lan.crossings(laptop, URLS), 1)
  })
})
