/** The reload of a node's records after its repositories have changed. repositories-changed.test.ts has a whole node. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { Reassignment } from '../../node/membership/reassignment.js'

function slowReassignment(loaded: string[]) {
  const reloads: (PromiseWithResolvers<void> & { signal: AbortSignal })[] = []
  const errors: unknown[] = []
  const reassignment = new Reassignment(loaded, {
    reload: (signal) => {
      const reload = { ...Promise.withResolvers<void>(), signal }
      reloads.push(reload)
      return reload.promise
    },
    onError: (error) => errors.push(error),
  })
  const heartbeat = async (repositories: string[]) => {
    await setImmediate()
    // The wait in `load` does not keep a process alive.
    const alive = setInterval(() => undefined, 1000)
    return reassignment.load(repositories, 1).finally(() => clearInterval(alive))
  }
  return { reloads, errors, heartbeat }
}

it('heartbeats go on during a long reload, which runs once', async () => {
  const { reloads, heartbeat } = slowReassignment(['a'])
  assert.deepEqual([await heartbeat(['a']), await heartbeat(['b']), await heartbeat(['b'])], [true, false, false])
  reloads[0]?.resolve()
  assert.deepEqual([await heartbeat(['b']), reloads.length], [true, 1])
})

it('a reload is stopped and begun anew if the node gets its former repositories back meanwhile', async () => {
  const { reloads, heartbeat } = slowReassignment(['a'])
  assert.deepEqual([await heartbeat(['b']), await heartbeat(['a']), reloads[0]?.signal.aborted], [false, false, true])
  reloads[0]?.resolve()
  assert.equal(await heartbeat(['a']), false)
  reloads[1]?.resolve()
  assert.deepEqual([await heartbeat(['a']), reloads.length], [true, 2])
})

it('a reload that fails is reported, and the next heartbeat repeats it', async () => {
  const { reloads, errors, heartbeat } = slowReassignment(['a'])
  await heartbeat(['b'])
  reloads[0]?.reject('cut off')
  assert.deepEqual([await heartbeat(['b']), errors, reloads.length], [false, ['cut off'], 2])
})
