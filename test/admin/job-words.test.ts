/** The outcomes of jobs as sentences. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { failedLast, type Job, outcomeOf } from '../../admin/pages/operations/job-words.js'

const job = (kind: string, result: Job['result'], state: Job['state'] = 'done') =>
  ({ kind, result, state, error: null, progress: null }) as Job

const rows: [kind: string, result: Job['result'], sentence: string][] = [
  ['backup', { added: 3, addedBytes: 10_240, removed: 1 }, 'Backed up 10.0 KiB, removed 1 old backup.'],
  ['backup', { added: 0, absent: 2 }, 'Backed up the records; no file was new, left out 2 missing or damaged files.'],
  ['garbage', { examined: 9, deleted: 0 }, 'There was nothing to do.'],
  ['garbage', { deleted: 2, freedBytes: 2048 }, 'Deleted 2 files and freed 2.0 KiB.'],
  ['retention', { removed: 1, willFreeBytes: 5, failed: 2 }, 'Removed 1 version with 5 B, failed in 2 repositories.'],
  ['repository-restore', { repository: 'web', restored: 12 }, 'Restored 12 versions to web.'],
  ['of-a-later-release', { movedBytes: 1024, files: 1200 }, 'Moved 1.0 KiB, files 1,200.'],
  ['of-a-later-release', { moved: 2, movedBytes: 1024 }, 'Moved 2, moved bytes 1.0 KiB.'],
]

for (const [kind, result, sentence] of rows)
  it(`the outcome of a job reads "${sentence}"`, () => {
    assert.equal(String(outcomeOf(job(kind, result))).replaceAll('\u00a0', ' '), sentence)
  })

it('a failed job needs attention until a later run of its kind exists', () => {
  const newestFirst = [job('scrub', {}), job('backup', null, 'failed'), job('scrub', null, 'failed')]
  assert.deepEqual(failedLast(newestFirst), [newestFirst[1]])
})
