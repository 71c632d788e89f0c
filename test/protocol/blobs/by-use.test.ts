import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { mixed } from '../../../protocol/runtime/hash32.js'
import { BlobsByUse } from '../../../protocol/stores/cache/by-use.js'
import { sha256 } from '../../contracts/blobs.js'

test('the blobs of a cache keep the same order as in a Map, whatever is added, used and deleted', () => {
  const digests = Array.from({ length: 700 }, (_, number) => sha256(Buffer.from(String(number))))
  const [blobs, model] = [new BlobsByUse(), new Map<Digest, number>()]
  for (let step = 0; step < 10_000; step++) {
    const digest = digests[mixed(step) % digests.length] ?? assert.fail()
    const size = model.get(digest)
    assert.equal(blobs.sizeOf(digest), size)
    if (step % 4 === 0) {
      blobs.delete(digest)
      model.delete(digest)
    } else if (step % 4 === 1) {
      assert.equal(blobs.touch(digest), model.delete(digest))
      if (size !== undefined) model.set(digest, size)
    } else {
      assert.equal(blobs.add(digest, step), size === undefined)
      model.set(digest, size ?? step)
    }
  }
  assert.deepEqual([...blobs.inOrder()], [...model])
  assert.deepEqual([blobs.count, new Set(blobs.digests())], [model.size, new Set(model.keys())])
  assert.equal(blobs.snapshot().toString('hex'), [...model.keys()].join(''))
})
