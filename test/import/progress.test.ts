/** The remaining time of a round, on a clock of this test. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { RoundProgress } from '../../primary/import/progress.js'

it('the remaining time is right when both small and large files were seen, whichever are left', async () => {
  const [MS_PER_FILE, MS_PER_CHUNK] = [10, 100]
  const chunk = new Uint8Array(1_000_000)
  let nowMs = 0
  const progress = new RoundProgress(() => nowMs)
  const copy = async (chunks: number) => {
    const item = { path: 'file', size: chunks * chunk.length }
    async function* body() {
      for (let n = 0; n < chunks; n++) {
        nowMs += MS_PER_CHUNK
        yield chunk
      }
    }
    for await (const _ of progress.counted(item, body()));
    nowMs += MS_PER_FILE
    progress.ended(item)
  }
  progress.beginCopying({ files: 51_010, bytes: 10 * 200 * chunk.length, unsized: 0 })
  assert.equal(progress.status.seconds_left, null)
  for (let n = 0; n < 1000; n++) await copy(0)
  await copy(200)
  const seconds = (50_009 * MS_PER_FILE + 9 * 200 * MS_PER_CHUNK) / 1000
  assert.ok(Math.abs((progress.status.seconds_left ?? 0) - seconds) < seconds / 50, `${progress.status.seconds_left}`)
})
