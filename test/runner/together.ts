/**
 * `together.js FILE...`: runs test files one after the other. Each one's hooks and tests are its own, since it is loaded within a suite. The
 * first test waits until all files are loaded, which blocks the process for seconds.
 */
import { after, describe } from 'node:test'
import { setGlobalDispatcher } from 'undici'
import { MACHINE_AUTHORITIES } from '../support/authorities.js'
import { FreshConnections } from './connections.js'
import { chargeTo } from './processor-time.js'
import { findPromiseTracking } from './promise-tracking.js'

for (const name of Object.keys(MACHINE_AUTHORITIES)) delete process.env[name]
setGlobalDispatcher(new FreshConnections())
const endTracking = findPromiseTracking()
let start = (): void => undefined
const ready = new Promise<void>((resolve) => {
  start = resolve
})
for (const file of process.argv.slice(2))
  await new Promise<void>((loaded) => {
    describe(file, async () => {
      await import(`../${file}`).finally(loaded)
      after(() => chargeTo(file))
      await ready
    })
  })
chargeTo('loading')
endTracking()
start()
