/** When a file that is arriving from the primary is offered to further readers of the node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LinkOrigin, type LinkOriginParts } from '../../../node/origin/origin.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'

/** The body never begins, and the store never reports that it is writing, as is the case with small files. */
async function isOfferedAtOnce(size: number): Promise<boolean> {
  let isOffered = false
  const parts = {
    link: { request: async () => ({ status: 200, headers: { 'content-length': String(size) }, body: [] }) },
    thinLine: async () => undefined,
    take: () => new Promise(() => undefined),
    onReadable: () => {
      isOffered = true
    },
  }
  const wanted = { path: 'file', package: 'file', owner: async () => undefined, held: undefined }
  await new LinkOrigin(parts as unknown as LinkOriginParts).fetch({ scope: 'scope' } as RepositoryRecord, wanted)
  return isOffered
}

test('a file that fits in memory is shared from its beginning, and a larger one only while it is being stored', async () => {
  assert.deepEqual([await isOfferedAtOnce(200_000), await isOfferedAtOnce(50_000_000)], [true, false])
})
