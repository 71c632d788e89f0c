/** The steps in which a node applies a long part of the log. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { wholeRuns } from '../../protocol/contract/log/groups.js'

it('a run of log entries ends at its length or at a mebibyte, but never within a group', () => {
  const small = {}
  const large = { padding: 'x'.repeat(1024 * 1024) }
  const changes = [small, small, small, small, large, large, { ...large, groupEnd: 8 }, { groupEnd: 8 }, small]
  const items = changes.map((change, i) => ({
    number: i + 1,
    salt: new Uint8Array(),
    body: Buffer.from(JSON.stringify({ kind: 'publish', scope: 's', at: '', ...change })),
  }))
  assert.deepEqual(
    [...wholeRuns(items, 3)].map(({ end }) => end),
    [3, 5, 6, 8, 9],
  )
})
