/** The order of a primary's addresses at a node. test/faults/moved-primary.test.ts moves a real primary. */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type GivenAddresses, PrimaryAddresses } from '../../../node/link/primary-addresses.js'
import { DIRECT } from '../../../node/link/ways.js'
import { givenAddresses } from '../../../node/membership/given-addresses.js'
import { askNeighbours, tellNeighbours } from '../../../node/membership/neighbours-addresses.js'
import { signAddress } from '../../../protocol/contract/wire/primary-address.js'
import { connectAll, newRig } from '../mesh/rig.js'

const { privateKey } = generateKeyPairSync('ed25519')
const port = (name: string) => `https://${name}.example:9080`
const at = (name: string) => ({ url: port(name), tunnels: [`https://${name}.example`] })

async function opener(t: TestContext): Promise<(given?: Partial<GivenAddresses>) => Promise<PrimaryAddresses>> {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-addresses-'))
  t.after(() => rm(dir, { recursive: true }))
  return (given) => PrimaryAddresses.open(dir, { joined: port('a'), ...given })
}

test('a setting comes first until the primary has given that address up, also after a restart', async (t) => {
  const open = await opener(t)
  const addresses = await open({ setting: port('a') })
  for (const name of ['a', 'b']) await addresses.learn(signAddress('acme', at(name), privateKey))
  assert.deepEqual((await open({ setting: port('a'), token: at('a') })).all(), {
    ports: [port('b'), port('a')],
    tunnels: ['https://b.example', 'https://a.example'],
  })
  assert.deepEqual((await open({ setting: port('inside') })).all().ports, ['inside', 'b', 'a'].map(port))
  const problems = ['a', 'b'].map((name) => addresses.problemOf({ tunnel: `https://${name}.example`, isProxied: true }))
  assert.deepEqual(problems, ['former', undefined])
})

test('a node stays where it has joined, although the primary names another address, until the primary moves', async (t) => {
  const addresses = await (await opener(t))()
  const state = () => [addresses.all(DIRECT).ports[0], addresses.problemOf(DIRECT)]
  await addresses.learn(signAddress('acme', at('b'), privateKey))
  assert.deepEqual(state(), [port('a'), undefined])
  await addresses.learn(signAddress('acme', at('c'), privateKey))
  assert.deepEqual(state(), [port('c'), 'former'])
})

test('a setting without a port keeps the port at which the node has joined', () => {
  const joined = { url: 'https://old.example:7443', pin: '' }
  const urlFor = (fleetUrl: string) => givenAddresses({ join: undefined, fleetUrl }, joined).setting
  assert.deepEqual(['new.example', 'fd00::1', 'https://new.example:443/'].map(urlFor), [
    'https://new.example:7443',
    'https://[fd00::1]:7443',
    'https://new.example:443',
  ])
})

test("a neighbour's address counts only with the primary's signature for this fleet, and never before the node's own", async (t) => {
  const rig = newRig()
  t.after(() => rig.close())
  const keyring = { fleet: rig.fleet, keys: [rig.publicKey] }
  const [mesh, peer, older] = [await rig.join('node'), await rig.join('peer'), await rig.join('older')]
  await connectAll([mesh, peer, older])
  const primaryAddresses = await (await opener(t))()
  await primaryAddresses.learn(signAddress(rig.fleet, at('b'), rig.key))
  for (const signed of [
    signAddress(rig.fleet, at('forged'), privateKey),
    signAddress('another', at('foreign'), rig.key),
    signAddress(rig.fleet, at('c'), rig.key),
  ]) {
    tellNeighbours({ mesh: peer, keyring, primaryAddresses: { signed, hear: () => undefined } })
    await askNeighbours({ mesh, keyring, primaryAddresses }, t.signal)
  }
  assert.deepEqual(primaryAddresses.all().ports, ['b', 'c', 'a'].map(port))
})
