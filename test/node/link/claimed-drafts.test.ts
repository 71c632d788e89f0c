/** When a draft stands in for the primary's answer at a node. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { ClaimedDrafts } from '../../../node/origin/claimed-drafts.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { Drafts, listingDraftMs } from '../../../protocol/registry/kinds/remote/drafts.js'

const repository = { scope: 'scope' } as RepositoryRecord
const draft = { bytes: Buffer.from('bytes') }

function node() {
  const state = { nowMs: 0, isReachable: true }
  const drafts = new Drafts<typeof draft>(10_000, () => state.nowMs)
  const claimed = new ClaimedDrafts(drafts, () => state.isReachable)
  const make = () => drafts.make(repository, 'key', 60_000, async () => ({ draft, ageMs: 0 }))
  /** Whether a client would go on while the primary has not answered. */
  const goesOn = (maxAgeMs = 60_000, record = repository) =>
    Promise.race([
      claimed.unlessDrafted(record, 'key', new Promise(() => {}), maxAgeMs).then(() => true),
      setImmediate(false),
    ])
  return { state, drafts, claimed, make, goesOn }
}

describe('drafts at a node', () => {
  it('a client sees a draft only after it has asked for it, and does not wait for the primary', async () => {
    const { claimed, make, goesOn } = node()
    await make()
    assert.equal(claimed.get(repository, 'key'), undefined)
    assert.equal(await goesOn(), true)
    assert.equal(claimed.get(repository, 'key'), draft)
  })

  it('large drafts that nobody claims keep others out for fifteen seconds only', async () => {
    const { state, drafts, make, goesOn } = node()
    await drafts.make(repository, 'large', 60_000, async () => ({ draft: { bytes: Buffer.alloc(5000) }, ageMs: 0 }))
    state.nowMs = 14_000
    await assert.rejects(make())
    state.nowMs = 15_000
    await make()
    assert.deepEqual([await goesOn(), drafts.get(repository, 'large')], [true, undefined])
  })

  it('a client that waits for the primary takes a draft that arrives meanwhile', async () => {
    const { make, goesOn } = node()
    const waiting = goesOn()
    await make()
    assert.equal(await waiting, true)
  })

  it('a draft is not used when it is too old, the settings have changed, or the primary cannot record it', async () => {
    const { state, make, goesOn } = node()
    await make()
    state.nowMs = 5_000
    assert.equal(await goesOn(listingDraftMs(repository, true)), false)
    assert.equal(await goesOn(listingDraftMs({ ...repository, metadataTtlSeconds: 10 })), false)
    assert.equal(await goesOn(60_000, { ...repository }), false)
    state.isReachable = false
    assert.equal(await goesOn(), false)
  })

  it('after the primary has refused a draft, the next client waits for its answer', async () => {
    const { claimed, make, goesOn } = node()
    await make()
    await claimed.unlessDrafted(repository, 'key', Promise.reject(new Error('refused')), 60_000)
    await setImmediate()
    assert.equal(await goesOn(), false)
  })
})
