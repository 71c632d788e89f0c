/** What the versions of a large package cost those who read them. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import { type Rows, rowKey } from '../../../protocol/contract/records/rows.js'
import { ChangeClock } from '../../../protocol/stores/metadata/change-clock.js'
import { VersionLists } from '../../../protocol/stores/metadata/version-lists.js'
import { pausesOf } from '../../support/pauses.js'

/** The store has the versions in reverse order of publication. */
function packageOf(count: number, meta: string) {
  const records = Array.from(
    { length: count },
    (_, i): VersionRecord => ({ package: 'p', version: `${i}`, first: count - i, files: [], publishedAt: '', meta }),
  )
  const asked = { scans: 0, gets: 0 }
  const rows = {
    async get({ sub }: { sub: string }) {
      asked.gets++
      return records[Number(sub)]
    },
    async *scan() {
      asked.scans++
      yield* records.map((value) => ({ key: rowKey('version', 's', 'p', value.version), value }))
    },
  } as unknown as Rows
  const lists = new VersionLists({ rows: () => rows, clock: new ChangeClock() })
  const read = async () => {
    const found: VersionRecord[] = []
    for await (const record of lists.read('s', 'p')) found.push(record)
    return found
  }
  return { records, asked, read }
}

it('readers of one package share a scan, but never one that began before they asked', async () => {
  const { records, asked, read } = packageOf(3, '{}')
  const first = read()
  records.pop()
  const lists = await Promise.all([first, ...Array.from({ length: 7 }, read)])
  assert.deepEqual(
    lists.map(({ length }) => length),
    [3, 2, 2, 2, 2, 2, 2, 2],
  )
  assert.deepEqual(asked, { scans: 2, gets: 0 })
})

it('the entries of a package beyond 16 MiB are read when their turn comes, with a pause before each large one', async () => {
  const { records, asked, read } = packageOf(20, 'x'.repeat(1024 * 1024))
  assert.equal(await pausesOf(async () => assert.deepEqual(await read(), records.toReversed())), 20)
  assert.deepEqual(asked, { scans: 1, gets: 4 })
})
