import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { formats } from '../../../formats/index.js'
import { LinkIndexProgress } from '../../../node/origin/index-progress.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { MemoryFleet } from '../../support/memory-fleet.js'

/** A node that has just learnt of a new Helm repository. `answer`: what its primary replies. */
async function nodeWith(answer: () => Promise<unknown>) {
  const fleet = await MemoryFleet.open()
  const link = {
    reachable: true,
    questions: 0,
    json: () => {
      link.questions++
      return answer()
    },
  }
  const parts = { formats, link, reached: async () => true, pending: { entries: [] } }
  const progress = new LinkIndexProgress({ ...parts, state: fleet.ledger.state })
  return { progress, link, record: await fleet.repository('charts', 'helm'), fleet }
}

describe('a node that waits for indexes', () => {
  const ANSWERS: [title: string, answer: () => Promise<unknown>, isListed: boolean][] = [
    ['has built the index', async () => ({ listed: true, epoch: 1, number: 9 }), true],
    ['cannot build the index', async () => ({ listed: false, epoch: 1, number: 9 }), false],
    ['does not know the question', () => Promise.reject(new RegistryError('missing', 'No such endpoint')), true],
    ['does not answer', () => Promise.reject(new RegistryError('unavailable', 'Cut off')), false],
  ]
  for (const [title, answer, isListed] of ANSWERS)
    it(`a node asks once for all readers of an index if its primary ${title}`, async () => {
      const { progress, link, record, fleet } = await nodeWith(answer)
      assert.equal(progress.isBehind(record), true)
      assert.deepEqual(await Promise.all([progress.listed(record), progress.listed(record)]), [isListed, isListed])
      assert.deepEqual([link.questions, progress.isBehind(record)], [1, false])
      await fleet.close()
    })

  it('a node waits for the index of a virtual repository after an upstream has replaced its own, but not after a download', async () => {
    const { progress, fleet } = await nodeWith(async () => ({ listed: true, epoch: 1, number: 9 }))
    const far = await fleet.repository('far', 'rpm', { type: 'remote', upstream: 'https://far.example/' })
    const all = await fleet.repository('all', 'rpm', { type: 'virtual', members: ['far'] })
    await progress.listed(all)
    const fetched = (name: string) => {
      const manifest = { package: name, version: '', files: [], meta: '{}', publishedAt: fleet.now() }
      return fleet.ledger.commit({ scope: far.scope, steps: [{ kind: 'publish', manifest }], by: 'upstream' })
    }
    await fetched('horn')
    assert.equal(progress.isBehind(all), false)
    await fetched('repodata/')
    assert.deepEqual([progress.isBehind(all), progress.isBehind(far)], [true, false])
    await fleet.close()
  })

  it('a node that is cut off lets no reader of an index wait', async () => {
    const { progress, link, record, fleet } = await nodeWith(() => assert.fail())
    link.reachable = false
    assert.equal(progress.isBehind(record), false)
    await fleet.close()
  })
})
