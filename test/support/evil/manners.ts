/** How an evil peer answers: it has the right answer, and does something else with it. */
import { RegistryError } from '../../../protocol/runtime/errors.js'

export type Manner = (right: Buffer, signal: AbortSignal) => AsyncIterable<Uint8Array>

export const manners = {
  'flips a bit': async function* (right) {
    const wrong = Buffer.from(right)
    const at = wrong.length - Math.ceil(wrong.length / 3)
    wrong[at] = (wrong[at] ?? 0) ^ 1
    yield wrong
  },
  'begins well and goes on with rubbish': async function* (right) {
    yield Buffer.concat([right.subarray(0, right.length / 2), Buffer.alloc(right.length - right.length / 2, 'rubbish')])
  },
  'says nothing': async function* (_, signal) {
    await aborted(signal)
    yield* []
  },
  'sends a byte at a time': async function* (right, signal) {
    const end = aborted(signal)
    for (let at = 0; at < right.length && !signal.aborted; at++) {
      yield right.subarray(at, at + 1)
      await Promise.race([end, new Promise((resolve) => setTimeout(resolve, 50))])
    }
  },
  'stops at the last byte': async function* (right, signal) {
    yield right.subarray(0, -1)
    await aborted(signal)
  },
  'never ends': async function* (right, signal) {
    yield right
    while (!signal.aborted) yield Buffer.alloc(65_536)
  },
  'sends a byte more': async function* (right) {
    yield Buffer.concat([right, Buffer.of(0)])
  },
  'sends nothing': async function* () {},
  'has nothing of what it claims': async function* () {
    yield* []
    throw new RegistryError('missing', 'It was a lie')
  },
} satisfies Record<string, Manner>

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve()
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
}
