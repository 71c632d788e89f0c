/** Registries that create and remove repositories all day, such as one for each branch, must not keep the removed ones in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { MemoryFleet } from '../../support/memory-fleet.js'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

test('removed repositories leave the memory, although their replies were repeated', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  const useAndRemove = async (key: string) => {
    const record = await fleet.repository(key, 'generic')
    assert.ok((await send(`/repository/${key}/file`, { method: 'PUT', body: key })).ok)
    for (let times = 0; times < 2; times++) assert.equal(await (await send(`/repository/${key}/file`)).text(), key)
    const opened = new WeakRef(fleet.primary.recorded(fleet.ledger.state.scope(record.scope) ?? assert.fail(key)))
    await fleet.configure([{ kind: 'repository', key, record: null }])
    return opened
  }
  const removed: WeakRef<object>[] = []
  for (let number = 0; number < 20; number++) removed.push(await useAndRemove(`branch-${number}`))
  // The ledger of these tests keeps its log in memory, with the records of all repositories.
  for (const entry of fleet.ledger.log) Object.assign(entry, structuredClone(entry))
  // A weak reference holds its target until the current job has ended.
  await setImmediate()
  collectGarbage()
  assert.deepEqual(
    removed.slice(0, 15).filter((one) => one.deref()),
    [],
  )
})
