import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { z } from 'zod'
import { Budget, isOverBudget } from '../../../protocol/runtime/reading/budget.js'
import { checked } from '../../../protocol/runtime/reading/checked.js'
import { decodeForm } from '../../../protocol/runtime/reading/form-fields.js'
import { checkJsonBudget } from '../../../protocol/runtime/reading/json-budget.js'
import { Lane } from '../../../protocol/runtime/reading/lane.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { waitingRoom } from '../../../protocol/runtime/reading/waiting-room.js'
import { readSample, type SampleTask } from './sample.reader.js'

const KIB = 1024
const ann = { client: 'ann' }
const numbers = Array.from({ length: 2500 }, (_, at) => at)
const describeSample = async (input: Uint8Array | AsyncIterable<Uint8Array>, client = ann) =>
  (await readSample(input, 'describe', client)) as { pid: number; size: number; last: number; numbers: number[] }

/** Like a request, it fills the same memory again for each chunk. */
async function* body(chunks: number, then?: Promise<void>): AsyncGenerator<Uint8Array> {
  const chunk = Buffer.alloc(64 * KIB)
  for (let at = 1; at <= chunks; at++) yield chunk.fill(at)
  await then
}

describe('the door for documents', () => {
  it('reads a small input in place, and ordinary and large ones in a process each', async () => {
    const [small, ordinary, large] = await Promise.all([1, 2, 40].map((chunks) => describeSample(body(chunks))))
    assert.deepEqual(small, { pid: process.pid, size: 64 * KIB, last: 1, numbers })
    assert.deepEqual(ordinary, { pid: ordinary?.pid, size: 128 * KIB, last: 2, numbers })
    assert.deepEqual(large, { pid: large?.pid, size: 2560 * KIB, last: 40, numbers })
    assert.equal(new Set([process.pid, ordinary?.pid, large?.pid]).size, 3)
    assert.deepEqual(await readSample(body(2), 'list', ann), numbers)
  })

  const refusals: [SampleTask, RegExp][] = [
    ['overspend', /The sample has more than 1,000 entries, which is the limit/],
    ['allocate', /The sample needs more than 224 MiB of memory/],
    ['recurse', /The sample is nested too deeply/],
  ]
  for (const [task, message] of refusals)
    it(`refuses an input that makes its reader ${task}, and reads the next one`, async () => {
      await assert.rejects(readSample(body(2), task, ann), { kind: 'too_large', code: 'over_budget', message })
      assert.equal((await describeSample(body(2))).last, 2)
    })

  it('passes on the fault of a reader as an unexpected error', async () => {
    await assert.rejects(readSample(body(2), 'throw', ann), { name: 'Error', message: /a fault of the reader/ })
  })

  it('ends a reader at its deadline, with an error that invites another try', async () => {
    const order = { module: readSample.definition.module.href, what: 'The sample', content: Buffer.of(1) }
    const late = new Lane({ heapMiB: 64, deadlineMs: 200 }).read({ ...order, options: 'loop' }, 'ann')
    await assert.rejects(late, { kind: 'unavailable', code: 'reading_timeout' })
    assert.equal(isOverBudget(await late.catch((error: unknown) => error)), false)
  })

  it('lets a client pass the queue of another one, and a sender who has stalled', async () => {
    let resume = (): void => {}
    const stalled = describeSample(body(2, new Promise((resolve) => (resume = resolve))), { client: 'eve' })
    const order: string[] = []
    const clients = ['ann', 'ann', 'ann', 'ann', 'ann', 'bob']
    await Promise.all(
      clients.map((client) => describeSample(Buffer.alloc(99 * KIB), { client }).then(() => order.push(client))),
    )
    assert.ok(order.indexOf('bob') <= 2, order.join())
    resume()
    await stalled
  })

  it('leaves no file behind, whether an input was read or too long, or its process was killed', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'cairn-door-'))
    t.after(() => rm(folder, { recursive: true, force: true }))
    await writeFile(join(folder, 'left-by-a-killed-process'), '')
    t.after(await waitingRoom.useFolder(folder))
    await describeSample(body(40))
    await assert.rejects(describeSample(body(65)), /The sample has more than 4 MiB, which is the limit/)
    assert.deepEqual(await readdir(folder), [])
  })
})

describe('budgets', () => {
  it('a budget adds up what is spent, and names sizes in units', () => {
    const budget = new Budget('The image', { 'unpacked bytes': 1024 * KIB })
    budget.spend('unpacked bytes', 1024 * KIB)
    assert.throws(() => budget.spend('unpacked bytes'), /The image has more than 1 MiB of unpacked bytes/)
  })

  it('JSON is measured by its values and levels, not by what its strings contain', () => {
    checkJsonBudget(JSON.stringify([`\\"${'[{,'.repeat(2000)}\\`, '['.repeat(2000)]), 'It', 5)
    assert.throws(() => checkJsonBudget(JSON.stringify(['\\', ...numbers]), 'It', 2000), /more than 2,000 values/)
    assert.throws(() => checkJsonBudget('[{"a":'.repeat(501), 'It'), /more than 1,000 levels/)
    checkJsonBudget(JSON.stringify(numbers.map(() => [{}])), 'It')
  })

  it('a schema stops at the first wrong entry of a long list, and names several mistakes of a short one', () => {
    let looks = 0
    const counted = (entry: unknown): unknown => {
      looks++
      return entry
    }
    const schema = z.object({ list: z.array(z.preprocess(counted, z.string())) })
    assert.equal(checked(schema, { list: numbers }).problems?.length, 1)
    assert.equal(looks, 1)
    assert.match(
      checked(schema, { list: [1, 2, 3, 4] }).problems?.join('\n') ?? '',
      /^list\.0: .*\nlist\.1: .*\nlist\.2: .*$/,
    )
    assert.deepEqual(checked(schema, { list: ['a'] }), { data: { list: ['a'] } })
  })

  it('a form is decoded as URLSearchParams does it, and has a limit on its fields', async () => {
    const pieces = ['', 'a', '=', '&', '+', '%', '%4', '%41', '%c3%a9', '%ff', '%2B', '%0D%0A', '%26']
    for (const text of pieces.flatMap((a) => pieces.flatMap((b) => pieces.map((c) => `${a}${b}${c}`))))
      assert.deepEqual([...(await decodeForm(Buffer.from(text), false))], [...new URLSearchParams(text)], text)
    const pasted = await decodeForm(Buffer.from(`a=${'%41%0D%0A'.repeat(20_000)}`), true)
    assert.equal(pasted.get('a'), 'A\n'.repeat(20_000))
    await assert.rejects(decodeForm(Buffer.from('a&'.repeat(20_001)), false), /more than 20,000 fields/)
  })

  it('paced loops resume one in each turn of the event loop', async () => {
    const events: string[] = []
    const loops = ['a', 'b', 'c'].map(async (name) => {
      await pace.rest()
      events.push(name)
      // The callback of a file operation or a socket would run at the same place.
      await new Promise((resolve) => setImmediate(resolve))
      events.push('other')
    })
    await Promise.all(loops)
    assert.ok(events.indexOf('other') < events.indexOf('c'), events.join())
  })
})
