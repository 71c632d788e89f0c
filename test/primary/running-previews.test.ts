/** Previews of retention rules that go on between the questions of a caller. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { type PreviewProgress, RunningPreviews } from '../../primary/packages/retention/running-previews.js'

/** Previews of so many versions, which end when the test says so. */
function previewsOf(versions: number) {
  const started: PromiseWithResolvers<string>[] = []
  const running = new RunningPreviews<string>(1)
  const start = (progress: PreviewProgress) => {
    const preview = Promise.withResolvers<string>()
    progress.count = versions
    started.push(preview)
    return preview.promise
  }
  return { started, ask: (question: string) => running.ask(question, start) }
}

describe('a retention preview with progress', () => {
  it('goes on between two questions, and gives its result once', async () => {
    const { started, ask } = previewsOf(10_000)
    assert.deepEqual([await ask('a'), await ask('a'), started.length], [{ count: 10_000 }, { count: 10_000 }, 1])
    started[0]?.resolve('first')
    assert.deepEqual(await ask('a'), { result: 'first' })
    assert.deepEqual([await ask('a'), started.length], [{ count: 10_000 }, 2])
  })

  it('does not give its result to another question', async () => {
    const { started, ask } = previewsOf(10_000)
    await ask('a')
    started[0]?.resolve('first')
    assert.deepEqual(await ask('b'), { count: 10_000 })
  })

  it('throws its failure at the next question, and starts anew after that', async () => {
    const { started, ask } = previewsOf(10_000)
    await ask('a')
    started[0]?.reject(new Error('the database is gone'))
    await assert.rejects(ask('a'), /the database is gone/)
    assert.deepEqual(await ask('a'), { count: 10_000 })
  })

  it('a small retention preview answers with its result and never with progress, however long it takes', async () => {
    const { started, ask } = previewsOf(3)
    const asked = ask('a')
    assert.equal(await Promise.race([asked, delay(20, 'waiting')]), 'waiting')
    started[0]?.resolve('small')
    assert.deepEqual(await asked, { result: 'small' })
  })
})
