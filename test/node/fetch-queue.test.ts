/** Retries of blobs that could not be fetched in advance. The test controls the clock. */
import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { FetchQueue, type QueuedFetch } from '../../node/sync/fetch-queue.js'

describe('blobs that are fetched ahead', () => {
  /** Pending delays; calling `end` ends one. */
  let waits: { ms: number; end: () => void }[]
  let away: Set<string>
  let fetched: string[]
  let errors: unknown[]
  let rooms: number
  let isOpen: boolean
  let queue: FetchQueue

  const wanted = (name: string): QueuedFetch =>
    ({ file: { path: name, digest: name, size: 1 }, scope: 's', isRequested: false }) as unknown as QueuedFetch
  const add = (...names: string[]) => {
    for (const name of names) queue.add(wanted(name))
  }
  /** Resolves when everything that needs no delay is done. */
  const idle = () => new Promise((resolve) => setImmediate(resolve))
  const endWait = async () => {
    const [wait] = waits.splice(0)
    wait?.end()
    await idle()
    return wait?.ms
  }

  beforeEach(() => {
    waits = []
    away = new Set()
    fetched = []
    errors = []
    rooms = 0
    isOpen = true
    queue = new FetchQueue({
      fetch: async ({ file }) => {
        if (away.has(file.path)) throw new Error(`${file.path} is away`)
        fetched.push(file.path)
      },
      isStillWanted: () => isOpen,
      onRoom: () => rooms++,
      onError: (error) => errors.push(error),
      clock: {
        after: (ms, end) => {
          waits.push({ ms, end })
          return () => waits.splice(0)
        },
      },
      limit: 3,
    })
  })

  it('a blob of a sync policy counts as a failure until a retry has fetched it', async () => {
    away = new Set(['of a policy', 'followed'])
    queue.add({ ...wanted('of a policy'), origin: 'run' })
    add('followed')
    await idle()
    await endWait()
    assert.equal(queue.failures, 1)
    away.clear()
    await endWait()
    assert.equal(queue.failures, 0)
  })

  it('failed fetches are retried until they succeed', async () => {
    away = new Set(['b', 'c'])
    add('a', 'b', 'c')
    await idle()
    assert.deepEqual([fetched, queue.waiting, errors.length], [['a'], 2, 1])
    away.delete('c')
    await endWait()
    assert.deepEqual([fetched, queue.waiting], [['a', 'c'], 1])
    away.clear()
    await endWait()
    assert.deepEqual([fetched, queue.waiting, waits], [['a', 'c', 'b'], 0, []])
  })

  it('retries back off while nothing succeeds, and new blobs are fetched at once', async () => {
    away.add('a')
    add('a')
    await idle()
    const pauses: (number | undefined)[] = []
    for (let round = 0; round < 12; round++) pauses.push(await endWait())
    assert.deepEqual(pauses.slice(0, 4), [1000, 2000, 4000, 8000])
    assert.equal(pauses.at(-1), 300_000)
    add('b')
    await idle()
    assert.deepEqual(fetched, ['b'])
  })

  it('the fetch queue is bounded, and asks for what it did not take once there is room', async () => {
    away = new Set(['a', 'b', 'c', 'd'])
    add('a', 'b', 'c')
    await idle()
    add('d')
    assert.deepEqual([queue.waiting, rooms], [3, 0])
    away.clear()
    await endWait()
    assert.deepEqual([fetched, rooms], [['a', 'b', 'c'], 1])
  })

  it('blobs that are no longer wanted are not fetched again', async () => {
    away.add('a')
    add('a')
    await idle()
    isOpen = false
    await endWait()
    assert.deepEqual([queue.waiting, waits], [0, []])
  })

  it('nothing is fetched after the node has closed', async () => {
    away.add('a')
    add('a')
    await idle()
    await queue.close()
    add('b')
    await idle()
    assert.deepEqual([fetched, waits], [[], []])
  })
})
