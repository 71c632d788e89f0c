/** The choice of a node, with scripted round trips. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type NodeSearch, nearest } from '../../../deploy/connect/nearest.js'
import { fastestOf, type ProbedHealth } from '../../../deploy/connect/probe.js'
import { inSameNetwork } from '../../../protocol/rest/api/addresses.js'
import { clientUrl } from '../../../protocol/rest/shapes/addresses.js'

interface ScriptedMachine {
  ms?: number
  urls?: string[]
  lacks?: string[]
  health?: Partial<ProbedHealth>
  problem?: string
}

const [NEAR, FAR, PRIMARY, SHARED] = [
  'https://near.test',
  'https://far.test',
  'https://primary.test',
  'https://all.test',
]

/** Returns the addresses that got the token. The last one was chosen. */
async function tried(changes: Record<string, ScriptedMachine>, search: Partial<NodeSearch> = {}): Promise<string[]> {
  const machines = Object.entries({ far: 50, near: 20, primary: 90 }).map(([name, ms]) => ({
    id: name,
    name,
    is_primary: name === 'primary',
    site: null,
    is_near: false,
    lacks: [],
    urls: [`https://${name}.test`],
    ms,
    ...changes[name],
  }))
  const urls: string[] = []
  await nearest({
    registry: PRIMARY,
    fleet: 'ours',
    machines,
    repositories: ['npm'],
    probe: async (url) => {
      const { name, is_primary, ms, health, problem } =
        machines.find((one) => one.urls.includes(url)) ?? assert.fail(url)
      return {
        ms,
        problem,
        health: {
          fleet: 'ours',
          node: is_primary ? undefined : name,
          number: 5,
          records: 'complete',
          stopped: [],
          ...health,
        },
      }
    },
    tryOut: async (url) => void urls.push(url),
    ...search,
  })
  return urls
}

describe('the nearest node', () => {
  it('the shortest round trip wins, but a millisecond moves no client and does not favour the primary', async () => {
    assert.deepEqual(await tried({}), [NEAR])
    assert.deepEqual(await tried({ primary: { ms: 1 } }), [PRIMARY])
    assert.deepEqual(await tried({ primary: { ms: 19 } }), [NEAR])
    assert.deepEqual(await tried({ far: { ms: 21 } }, { current: FAR }), [FAR])
  })

  it('the round trip is the fastest of 24 samples for a near address, and of four for a far one', async () => {
    const measured = async (timeOf: (count: number) => number) => {
      let count = 0
      const { ms, reply } = await fastestOf(async () => ({ ms: timeOf(++count), reply: count }))
      return { ms, samples: reply }
    }
    assert.deepEqual(await measured((count) => ({ 1: 900, 15: 1 })[count] ?? 8), { ms: 1, samples: 24 })
    assert.deepEqual(await measured(() => 200), { ms: 200, samples: 4 })
  })

  const unfit: Record<string, ScriptedMachine> = {
    'is not ready': { problem: 'stopping' },
    'may not hold the repository': { lacks: ['npm'] },
    'has stopped following the repository': { health: { stopped: ['npm'] } },
    'is cut off while others are not': { health: { primary: 'unreachable' } },
    'belongs to another fleet': { health: { fleet: 'theirs' } },
    'is not the listed one': { health: { node_id: 'removed' } },
    'has no https': { urls: ['http://near.test'] },
    'has only a loopback address': { urls: ['https://localhost'] },
  }
  for (const [title, near] of Object.entries(unfit))
    it(`a node that ${title} does not get the token`, async () => assert.deepEqual(await tried({ near }), [FAR]))

  it('plain http is used when it is allowed', async () => {
    assert.deepEqual(await tried({ near: { urls: ['http://near.test'] } }, { allowHttp: true }), ['http://near.test'])
  })

  it('connecting passes over a cut-off node that has missed changes', async () => {
    const cutOff = (number: number) => ({ health: { primary: 'unreachable', number } })
    assert.deepEqual(await tried({ primary: { problem: 'gone' }, near: cutOff(4), far: cutOff(5) }), [FAR])
  })

  it('a shared name is kept although other addresses are nearer', async () => {
    const sharing = { near: { urls: [NEAR, SHARED] }, far: { urls: [SHARED, FAR] } }
    assert.deepEqual(await tried({ near: sharing.near }, { registry: SHARED }), [SHARED])
    assert.deepEqual(await tried({ near: sharing.near }, { current: SHARED }), [SHARED])
    assert.deepEqual(await tried(sharing), [SHARED])
    assert.deepEqual(await tried({ ...sharing, primary: { ms: 1 } }), [SHARED])
    assert.deepEqual(await tried(sharing, { node: 'far' }), [FAR])
    await assert.rejects(
      tried({ ...sharing, far: { ...sharing.far, problem: 'stopping' } }, { registry: SHARED }),
      /leads to no usable node/,
    )
  })

  it("a visitor's nodes are those in the narrowest common network", () => {
    const nodes = ['10.1.2.3', '10.1.200.3', '2001:db8:1:2::1', ''].map((remote) => ({ remote }))
    const near = (address: string) => [...inSameNetwork(address, nodes)].map(({ remote }) => remote)
    assert.deepEqual(['10.1.2.9', '10.2.2.3', '2001:db8:1:3::9', ''].map(near), [
      ['10.1.2.3'],
      [],
      ['2001:db8:1:2::1'],
      [],
    ])
  })

  it('a URL that would need escaping in a settings file is not listed', () => {
    for (const url of [
      'https://a.test/\nx=1',
      "https://a.test/'",
      'https://u@a.test',
      'https://a.test/$x',
      'file:///a',
    ])
      assert.equal(clientUrl.safeParse(url).success, false, url)
  })
})
