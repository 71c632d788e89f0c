/** Reads the files that an `ActionResult` of the Remote Execution API names, and how long its action ran. It skips all other fields. */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'

/** Numbers of fields, by message. */
const RESULT = { files: 2, directories: 3, stdout: 6, stderr: 8, metadata: 9 }
const METADATA = { executionStart: 7, executionEnd: 8 }
const TIMESTAMP = { seconds: 1, nanos: 2 }
const OUTPUT = { digest: 2, treeDigest: 3 }
const TREE = { root: 1, children: 2 }
const DIRECTORY = { files: 1 }
const DIGEST = { hash: 1 }
/** Every cache has the empty file, so Bazel does not upload it. */
export const EMPTY_FILE = 'cas/e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'
/** A file takes about six fields, so this allows for a result of 200,000. */
const MOST_FIELDS = 1_500_000

export async function* filesOfResult(
  result: Uint8Array,
  read: (key: string) => Promise<Uint8Array>,
): AsyncGenerator<string, void> {
  const budget = new Budget('The result', { fields: MOST_FIELDS })
  /** The values of the fields with these numbers, as far as they are messages or texts. */
  function* fields(message: Uint8Array, ...numbers: number[]): Generator<Uint8Array, void> {
    for (const [number, value] of fieldsOf(message)) {
      budget.spend('fields')
      if (typeof value !== 'number' && numbers.includes(number)) yield value
    }
  }
  /** The keys of the files that some fields of the type `Digest` name. */
  const keysIn = (message: Uint8Array, ...numbers: number[]) =>
    fields(message, ...numbers)
      .flatMap((digest) => fields(digest, DIGEST.hash))
      .map(keyOf)
      .filter((key) => key !== EMPTY_FILE)
  yield* keysIn(result, RESULT.stdout, RESULT.stderr)
  for (const file of fields(result, RESULT.files)) yield* keysIn(file, OUTPUT.digest)
  for (const output of fields(result, RESULT.directories))
    for (const tree of keysIn(output, OUTPUT.treeDigest))
      for (const directory of fields(await read(tree), TREE.root, TREE.children))
        for (const file of fields(directory, DIRECTORY.files)) yield* keysIn(file, OUTPUT.digest)
}

/** undefined: the result has no times, or is cut short. */
export function executionMs(result: Uint8Array): number | undefined {
  const inside = (message: Uint8Array | number | undefined) =>
    new Map(typeof message === 'object' ? fieldsOf(message) : [])
  try {
    const metadata = inside(inside(result).get(RESULT.metadata))
    const [start = 0, end = 0] = [METADATA.executionStart, METADATA.executionEnd].map((number) => {
      const time = inside(metadata.get(number))
      return Number(time.get(TIMESTAMP.seconds)) * 1000 + Number(time.get(TIMESTAMP.nanos) ?? 0) / 1e6
    })
    return end >= start ? Math.round(end - start) : undefined
  } catch {
    return undefined
  }
}

function keyOf(hash: Uint8Array): string {
  const key = `cas/${Buffer.from(hash.subarray(0, 65)).toString('latin1')}`
  if (!/^cas\/[0-9a-f]{64}$/.test(key)) throw notUnderstood()
  return key
}

function* fieldsOf(message: Uint8Array): Generator<[number: number, value: Uint8Array | number], void> {
  let at = 0
  const varint = (): number => {
    for (let value = 0, shift = 0; shift < 70 && at < message.length; shift += 7) {
      const byte = message[at++] ?? 0
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) return value
    }
    throw notUnderstood()
  }
  while (at < message.length) {
    const tag = varint()
    const [number, type] = [Math.floor(tag / 8), tag % 8]
    const value = type === 0 || type === 2 ? varint() : 0
    const length = [0, 8, value, undefined, undefined, 4][type]
    if (number === 0 || length === undefined || at + length > message.length) throw notUnderstood()
    at += length
    yield [number, type === 2 ? message.subarray(at - length, at) : value]
  }
}

function notUnderstood(): RegistryError {
  return new RegistryError('invalid', 'This is no result of a Bazel action with digests by SHA-256')
}
