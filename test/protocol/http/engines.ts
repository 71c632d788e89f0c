/**
 * Runs a test once with each HTTP engine, because all of them must behave alike. An engine that does not load here is reported as skipped.
 */
import { type TestContext, test } from 'node:test'
import { type ChosenEngine, chooseEngine } from '../../../protocol/http/engine/choice.js'
import type { Engine } from '../../../protocol/http/engine.js'

const engines = new WeakMap<TestContext, Engine>()

export function withEachEngine(
  title: string,
  run: (t: TestContext) => Promise<void>,
  options: { skip?: string | false } = {},
) {
  for (const name of ['uws', 'node'] as const) {
    void test(`${title} [${name}]`, options, async (t) => {
      const chosen: ChosenEngine = await chooseEngine('auto', { name, reason: 'under test' })
      if (chosen.engine.name !== name) return t.skip(chosen.reason)
      engines.set(t, chosen.engine)
      await run(t)
    })
  }
}

/** The engine that the current run of a test uses. */
export function engineOf(t: TestContext): Engine {
  const engine = engines.get(t)
  if (engine === undefined) throw new Error('The test was not registered by withEachEngine')
  return engine
}
