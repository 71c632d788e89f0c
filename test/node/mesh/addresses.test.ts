/** Which addresses a node listens on, announces and dials. test/faults/networks.test.ts tries them on real networks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meshAddresses } from '../../../deploy/config/kinds.js'
import { announcedAddresses, publishedBulkPort } from '../../../node/mesh/announced.js'
import { tcpAddressOf } from '../../../node/mesh/connections/multiaddrs.js'
import { fleetAddress } from '../../../primary/fleet/address.js'
import { Throttle } from '../../../primary/people/accounts/throttle.js'
import { clientNetwork } from '../../../protocol/http/address.js'
import { listeningHost } from '../../../protocol/http/own-addresses.js'
import { neighbourProblem } from '../../../protocol/process/doctor/connections.js'
import { inSameNetwork } from '../../../protocol/rest/api/addresses.js'
import { until } from '../../support/fleet.js'
import { newRig } from './rig.js'

const CONTAINER = { meshHost: '::', meshPort: 7000, bulkPort: 7001, publicUrls: [] }
const INSIDE = ['/ip4/127.0.0.1/tcp/7000', '/ip4/172.17.0.2/tcp/7000/p2p/12D3Koo']
const parsed = (text: string) => meshAddresses.parse(text, { folder: '' })

test('a wildcard or loopback address to listen on follows the families that the machine has', () => {
  const on = (...own: string[]) => ['::', '0.0.0.0', '127.0.0.1'].map((host) => listeningHost(host, own))
  assert.deepEqual(on('127.0.0.1', '::1', '10.0.0.7', 'fd00::7'), ['::', '0.0.0.0', '127.0.0.1'])
  assert.deepEqual(on('127.0.0.1', '10.0.0.7'), ['0.0.0.0', '0.0.0.0', '127.0.0.1'])
  assert.deepEqual(on('127.0.0.1', '::1', '169.254.3.4', 'fd00::7'), ['::', '::', '127.0.0.1'])
  assert.deepEqual(on('::1', 'fd00::7'), ['::', '::', '::1'])
  assert.deepEqual(on(), ['::', '0.0.0.0', '127.0.0.1'])
})

test('an IPv6 address of the primary gets brackets, and its last group is not taken for a port', () => {
  const at = (named?: string) => fleetAddress({ fleetHost: 'fd00::1', fleetPort: 9080 }, named)
  assert.deepEqual([undefined, 'fd00::2', '[fd00::2]', 'https://[fd00::2]:443/'].map(at), [
    '[fd00::1]:9080',
    '[fd00::2]:9080',
    '[fd00::2]:9080',
    '[fd00::2]:443',
  ])
})

test('limits by address count an IPv6 network as one client, but not the IPv4 clients behind NAT64', () => {
  const networks = ['10.0.0.7', '2001:db8::1:0:0:7', '2001:db8:0:1:2:3:4:5', '::1', '64:ff9b::a00:7'].map(clientNetwork)
  assert.deepEqual(networks, ['10.0.0.7', '2001:db8:0:0::/64', '2001:db8:0:1::/64', '0:0:0:0::/64', '64:ff9b::a00:7'])
  const throttle = new Throttle(() => 0)
  for (let host = 1; host <= 10; host++) throttle.attempt('ada', `2001:db8::${host}`)
  assert.throws(() => throttle.attempt('ada', '2001:db8::ffff'), /Too many failed attempts/)
  throttle.attempt('ada', '2001:db8:0:1::1')
})

test('a client on IPv6 is near a node of its network whose heartbeats come over IPv4', () => {
  const here = { remote: '198.51.100.1', own6: ['2001:db8:1::10'] }
  const there = { remote: '2001:db8:2::10' }
  const claiming = { remote: '198.51.100.2', own6: ['2001:db8:2::11'] }
  assert.deepEqual([...inSameNetwork('2001:db8:1::20', [here, there, claiming])], [here])
  assert.deepEqual([...inSameNetwork('2001:db8:2::20', [here, there, claiming])], [there])
})

test('a node with a fixed port also announces the hosts of its public URLs, and the address that the primary sees', () => {
  const publicUrls = ['http://localhost:8081', 'https://lisbon.example', 'http://[fd00::7]:8081']
  assert.deepEqual(announcedAddresses({ ...CONTAINER, publicUrls }, INSIDE, '10.0.0.7'), [
    '/ip4/172.17.0.2/tcp/7000',
    '/dns/lisbon.example/tcp/7000',
    '/ip6/fd00::7/tcp/7000',
    '/ip4/10.0.0.7/tcp/7000',
  ])
  for (const other of [{ meshPort: 0 }, { meshHost: '172.17.0.2' }])
    assert.deepEqual(announcedAddresses({ ...CONTAINER, publicUrls, ...other }, INSIDE, '10.0.0.7'), [
      '/ip4/172.17.0.2/tcp/7000',
    ])
})

test('the addresses in CAIRN_MESH_ANNOUNCE come first, and move the bulk port with the mesh port', () => {
  const settings = { ...CONTAINER, meshAnnounce: parsed('fd00::7, :17000, Host.example:27000') }
  assert.deepEqual(announcedAddresses(settings, INSIDE, '10.0.0.7'), [
    '/ip6/fd00::7/tcp/7000',
    '/ip4/10.0.0.7/tcp/17000',
    '/dns/host.example/tcp/27000',
    '/ip4/172.17.0.2/tcp/7000',
  ])
  assert.deepEqual([settings, CONTAINER].map(publishedBulkPort), [17_001, undefined])
  for (const wrong of ['7000', 'a:0', 'a:70000', 'http://a', '0.0.0.0', '[::]:7000', 'fe80::1', '[a]:1', '10.0.0.256'])
    assert.equal(parsed(wrong), undefined, wrong)
})

test('a machine with very many addresses announces some of each family, and no more than a heartbeat takes', () => {
  const many = Array.from({ length: 40 }, (_, at) => `/ip4/10.0.${at}.1/tcp/7000`)
  const announced = announcedAddresses(CONTAINER, [...many, '/ip6/fd00::7/tcp/7000'], '198.51.100.1')
  assert.equal(announced.length, 16)
  assert.deepEqual([announced[1], announced[15]], ['/ip6/fd00::7/tcp/7000', '/ip4/198.51.100.1/tcp/7000'])
})

test("only TCP ports at ordinary hosts count as a peer's addresses", () => {
  const refused = ['ip4/169.254.0.1', 'ip6/::ffff:169.254.0.1', 'dns/169.254.0.1', 'dns/2851995649', 'ip6/fe80::1']
  refused.push('ip4/0.0.0.0', 'ip4/224.0.0.1', 'ip6/ff02::1', 'dnsaddr/a.example', 'ip4/a.example', 'unix/socket')
  for (const host of refused) assert.equal(tcpAddressOf(`/${host}/tcp/80`), undefined, host)
  assert.deepEqual(tcpAddressOf('/dns/a.example/tcp/80/p2p/12D3Koo'), { host: 'a.example', port: 80 })
})

test('a peer is dialled at its next address when one is malformed or leads to another node', async (t) => {
  const rig = newRig()
  t.after(() => rig.close())
  const [node, stranger, peer] = [await rig.join('a'), await rig.join('b'), await rig.join('c')]
  const wrong = stranger.addresses.map((address) => address.replace(/\/p2p\/.*/, ''))
  node.introduce([{ peer: peer.self, addresses: ['nonsense', ...wrong, ...peer.addresses] }])
  await until(async () => node.member(peer.self) !== undefined)
  assert.equal(node.member(stranger.self), undefined)
})

test('the doctor blames a missing address family only if the nodes have no other one in common', () => {
  const no6 = { address: '[fd00::7]:7000', cause: 'no_ipv6' } as const
  const silent = { address: '10.0.0.7:7000', cause: 'silent' } as const
  const about = (...failures: (typeof no6 | typeof silent)[]) =>
    neighbourProblem('Node a', 'lisbon', { known: 1, connected: 0, relayed: 0, undialled: { failures } }, '', 'b')?.text
  assert.match(about(no6) ?? '', /It has tried b: \[fd00::7\]:7000 needs IPv6, which this machine lacks$/)
  assert.match(about(no6, silent) ?? '', /It has tried b: 10\.0\.0\.7:7000 does not answer$/)
})
