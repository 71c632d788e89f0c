/**
 * Node's test runner follows every promise of the process, to know which test it belongs to. That takes a quarter of the time of a test that
 * runs a fleet. It is needed only while tests are declared, so it is switched off afterwards. Node has no option for this.
 *
 * Two things follow. A suite cannot declare anything after an `await`. An uncaught error fails the process instead of one test.
 */
import { type AsyncHook, createHook } from 'node:async_hooks'
import { mock } from 'node:test'

/** Call it before the first suite is declared. Returns the function that ends the tracking. */
export function findPromiseTracking(): () => void {
  const enable = mock.method(Object.getPrototypeOf(createHook({})) as AsyncHook, 'enable')
  return () => {
    // The runner's hook is the first. Versions of Node that do without one have none.
    const hook = enable.mock.calls[0]?.this as AsyncHook | undefined
    enable.mock.restore()
    hook?.disable()
    for (const event of ['uncaughtException', 'unhandledRejection']) process.on(event, (error) => console.error(error))
  }
}
