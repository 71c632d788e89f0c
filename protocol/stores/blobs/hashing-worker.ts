/** Hashes files while they grow, for file-hasher.ts. It keeps the state of each file between orders. */
import { closeSync, openSync, readSync } from 'node:fs'
import { parentPort } from 'node:worker_threads'
import { RegistryError } from '../../runtime/errors.js'
import { diskError } from './descriptor.js'
import { Hasher } from './hashing.js'
import type { HashingAnswer, HashingOrder } from './hashing-threads.js'

/** Small enough to stay in the processor's cache for the second hash. */
const buffer = Buffer.allocUnsafeSlow(256 * 1024)
const hashers = new Map<number, Hasher>()

parentPort?.on('message', (order: HashingOrder | { forget: number }) => {
  if ('forget' in order) hashers.delete(order.forget)
  else parentPort?.postMessage(answer(order))
})

function answer({ id, path, hashes, expected, upTo, isLast }: HashingOrder): HashingAnswer {
  const hasher = hashers.get(id) ?? new Hasher(hashes, expected)
  hashers.set(id, hasher)
  try {
    hashUpTo(hasher, path, upTo)
    return isLast ? { hashed: hasher.finish() } : {}
  } catch (error) {
    const { kind, message, code } = diskError(error)
    return { failure: { kind, message, code } }
  }
}

function hashUpTo(hasher: Hasher, path: string, upTo: number): void {
  const descriptor = openSync(path, 'r')
  try {
    while (hasher.size < upTo) {
      const filled = readSync(descriptor, buffer, 0, Math.min(buffer.length, upTo - hasher.size), hasher.size)
      if (filled === 0) throw new RegistryError('corrupt', 'The bytes of an upload became fewer')
      hasher.update(buffer.subarray(0, filled))
    }
  } finally {
    closeSync(descriptor)
  }
}
