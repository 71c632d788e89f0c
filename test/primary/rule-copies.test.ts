/** The copies of the registry's blocks: in memory at once, and in the log, where nodes of the previous version read them, without waste. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { formats } from '../../formats/index.js'
import { Repositories } from '../../primary/packages/repositories/repositories.js'
import { copyingRules } from '../../primary/packages/repositories/rule-copies.js'
import { checkedRules } from '../../primary/protection/rules/new-rule.js'
import { RuleBook } from '../../primary/protection/rules/rule-book.js'
import { NO_RULES, type RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { MemoryLedger } from '../support/memory-ledger.js'

const namesIn = (record: RepositoryRecord | null | undefined) => record?.rules?.blocked.map(({ name }) => name).sort()

/** The repository `r0` has a block of its own. */
async function registryOf(count: number) {
  const ledger = await MemoryLedger.open()
  const metadata = ledger.state
  const repositories = new Repositories({ metadata, ledger, formats: ['npm'], types: ['local'] })
  for (let i = 0; i < count; i++) await repositories.create({ key: `r${i}`, format: 'npm', type: 'local' }, 'ann')
  await repositories.update('r0', { rules: { ...NO_RULES, blocked: [{ name: 'own', reason: 'Ours' }] } }, 'ann')
  const book = new RuleBook({ metadata, repositories, now: () => new Date().toISOString() })
  const start = ledger.log.length
  const written = () => ledger.log.slice(start).flatMap(({ change }) => (change.kind === 'repository' ? [change] : []))
  const block = (name: string) =>
    book.add(
      checkedRules({ metadata, formats }, { kind: 'block', name, format: 'npm', reason: 'Bad', only_reports: false }),
      'bob',
    )
  const writeSome = (keys: readonly string[]) => repositories.writeCopies(keys)
  const run = copyingRules({ metadata, writeSome, ending: new AbortController().signal })
  return { ledger, book, block, written, run }
}

it('in a small registry, the copies of a block are in the log when it has been added', async () => {
  const { block, written, ledger } = await registryOf(2)
  await block('worm')
  assert.deepEqual(
    written().map(({ record }) => namesIn(record)),
    [['own', 'worm'], ['worm']],
  )
  assert.deepEqual(ledger.state.lackingCopies(), [])
})

it('in a large registry, blocks apply at once, and a series of them rewrites each repository once, when it has ended', async () => {
  const { block, written, run, ledger, book } = await registryOf(300)
  const [first] = await block('a')
  await run()
  await block('b')
  await run()
  assert.equal(written().length, 0)
  const restarted = await MetadataState.open(ledger.rows, ledger.state.head)
  for (const state of [ledger.state, restarted]) {
    assert.deepEqual(
      [namesIn(state.repository('r0')), namesIn(state.repository('r299'))],
      [
        ['a', 'b', 'own'],
        ['a', 'b'],
      ],
    )
    assert.equal(state.lackingCopies().length, 300)
  }
  await run()
  await run()
  assert.equal(written().length, 300)
  assert.ok(written().every(({ by, record }) => by === 'bob' && namesIn(record)?.join().startsWith('a,b')))

  await book.remove(first ?? '', 'bob')
  const reopened = await MetadataState.open(ledger.rows, ledger.state.head)
  assert.deepEqual(namesIn(reopened.repository('r0')), ['b', 'own'], 'the copy in the log does not outlast its rule')
  await run()
  await run()
  assert.deepEqual(namesIn(written().findLast(({ key }) => key === 'r0')?.record), ['b', 'own'])
})

it('the copies are written even if the rules never stop changing', async () => {
  const { block, written, run } = await registryOf(300)
  for (let i = 0; i < 25; i++) await block(`p${i}`).then(run)
  assert.equal(written().length, 300)
})
