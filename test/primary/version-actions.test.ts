/** Which actions on a package are only a part of another one in the same request. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { isImplied, type VersionActionType } from '../../primary/events/actions.js'

const CASES: [title: string, request: VersionActionType[], named: VersionActionType[]][] = [
  ['a tag that moves with a publish is not named', ['version.published', 'tag.moved'], ['version.published']],
  ['a tag that moves with an approval is named', ['version.released', 'tag.moved'], ['version.released', 'tag.moved']],
  ['a file that is replaced is not named as removed', ['files.removed', 'files.added'], ['files.added']],
  ['files that are removed together are named once', ['files.removed', 'files.removed'], ['files.removed']],
]

for (const [title, types, named] of CASES)
  it(title, () => {
    const request = types.map((type) => ({ type, version: '1' }))
    assert.deepEqual(
      request.filter((action) => !isImplied(action, request)).map(({ type }) => type),
      named,
    )
  })
