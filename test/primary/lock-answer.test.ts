/** What a waiting client gets from the primary when the node that it asks about is old, slow or wrong. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { LockAnswer } from '../../primary/fleet/lock-answer.js'
import { LockSurveys } from '../../primary/fleet/lock-surveys.js'
import type { LockReport } from '../../protocol/contract/wire/lock-survey.js'
import type { LockedVersionState } from '../../protocol/registry/lock-files/holding.js'
import { sentenceOf, verdictOf } from '../../protocol/registry/lock-files/verdict.js'

const LOCKED = ['a', 'b', 'c'].map((name) => ({ package: name, version: '1', files: [] }))
const QUESTION = { repository: 'all', user: 'admin', isFetching: false, locked: LOCKED }
const COMPLETE: LockReport = { done: 3, held: 1, fetchedBytes: 0, missing: [], isComplete: true }

/** `node` handles each notice, and can move the clock. */
async function ask(
  node: (surveys: LockSurveys, id: string, clock: { ms: number }) => void,
): Promise<LockedVersionState[]> {
  const surveys = new LockSurveys()
  const clock = { ms: 0 }
  surveys.listen(({ id }) => node(surveys, id, clock))
  const states: LockedVersionState[] = []
  const answer = new LockAnswer('n1', QUESTION, () => clock.ms)
  for await (const state of surveys.follow(answer, new AbortController().signal)) states.push(state)
  return states
}

describe('a survey of one node', () => {
  it('keeps the sentences of a node of an earlier version, and knows which files differ', async () => {
    const missing = [
      { package: 'a', version: '1', reason: 'a 1: a.tgz: Its bytes are not here' },
      { package: 'b', version: '1', reason: 'b 1: b.tgz: It has other bytes than the lock file says (sha256 00ff)' },
    ]
    const verdict = verdictOf(await ask((surveys, id) => surveys.report('n1', id, { ...COMPLETE, missing })), false)
    assert.equal(verdict.held, 1)
    assert.deepEqual(
      verdict.missing.map((one) => [sentenceOf(one), one.differs]),
      missing.map(({ reason }, i) => [reason, i === 1]),
    )
  })

  it('fails if the node reports a problem, too few versions or too many', async () => {
    const reports: [Partial<LockReport>, RegExp][] = [
      [{ problem: 'There is no repository all here' }, /no repository/],
      [{ states: LOCKED.slice(1) }, /left out/],
      [{ states: [...LOCKED, ...LOCKED] }, /too much/],
    ]
    for (const [report, message] of reports)
      await assert.rejects(
        ask((surveys, id) => surveys.report('n1', id, { ...COMPLETE, ...report })),
        message,
      )
  })

  it('gives up on a node that falls silent', async () => {
    const asking = ask((surveys, id, clock) => {
      surveys.report('n1', id, { ...COMPLETE, isComplete: false, states: [] })
      clock.ms += 31_000
    })
    await assert.rejects(asking, /does not answer/)
  })

  it('is neither shown to nor answered by another node', async () => {
    await ask((surveys, id) => {
      assert.throws(() => surveys.questionFor('n2', id), { kind: 'missing' })
      assert.throws(() => surveys.report('n2', id, COMPLETE), { kind: 'missing' })
      surveys.report('n1', id, { ...COMPLETE, states: LOCKED })
    })
  })
})
