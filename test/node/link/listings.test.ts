/** How far a node's log must have come before a client may use the primary's answer about a listing. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { LinkListings, type LinkListingsParts } from '../../../node/origin/listings.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'

/** The primary is at number 90, and the node's rows have the listing `held` from change 40. */
async function awaitedFor(listing: string): Promise<number[]> {
  const awaited: number[] = []
  const answer = Buffer.from(JSON.stringify({ known: true, epoch: 1, number: 90, listing }))
  const parts = {
    link: { reachable: true, request: async () => ({ status: 200, body: singleChunk(answer) }) },
    metadata: { listing: async () => ({ blob: { digest: 'held' } }), package: async () => ({ last: 40 }) },
    blobs: { has: async () => true },
    reached: async ({ number }: { number: number }) => awaited.push(number) > 0,
  }
  await new LinkListings(parts as unknown as LinkListingsParts).check({ scope: 'scope', name: 'name' })
  return awaited
}

describe('the answer about a listing', () => {
  it('a listing that is in the rows counts only once its change is applied, but waits for no later change', async () => {
    assert.deepEqual(await awaitedFor('held'), [40])
  })

  it("a listing that is not in the rows waits for the primary's position", async () => {
    assert.deepEqual(await awaitedFor('new'), [90])
  })
})
