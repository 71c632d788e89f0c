/** Finds the files that an `ActionResult` of the Remote Execution API names. It reads only the fields of the protocol buffer that lead to them. */

import { RegistryError } from '../../protocol/runtime/errors.js'

/** Numbers of fields, by message. */
const RESULT = { files: 2, directories: 3, stdout: 6, stderr: 8 }
const OUTPUT = { digest: 2, treeDigest: 3 }
const TREE = { root: 1, children: 2 }
const DIRECTORY = { files: 1 }
const DIGEST = { hash: 1 }
/** Bazel does not upload the empty file. */
const EMPTY = 'cas/e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'

export async function* filesOfResult(
  result: Uint8Array,
  read: (key: string) => Promise<Uint8Array>,
): AsyncGenerator<string, void> {
  yield* keysIn(result, RESULT.stdout, RESULT.stderr)
  for (const file of fields(result, RESULT.files)) yield* keysIn(file, OUTPUT.digest)
  for (const output of fields(result, RESULT.directories))
    for (const tree of keysIn(output, OUTPUT.treeDigest))
      for (const directory of fields(await read(tree), TREE.root, TREE.children))
        for (const file of fields(directory, DIRECTORY.files)) yield* keysIn(file, OUTPUT.digest)
}

/** The keys of the files that some fields of the type `Digest` name. */
function* keysIn(message: Uint8Array, ...numbers: number[]): Generator<string, void> {
  for (const digest of fields(message, ...numbers))
    for (const hash of fields(digest, DIGEST.hash)) {
      const key = `cas/${Buffer.from(hash.subarray(0, 65)).toString('latin1')}`
      if (!/^cas\/[0-9a-f]{64}$/.test(key)) throw notUnderstood()
      if (key !== EMPTY) yield key
    }
}

/** The values of the fields with these numbers, as far as they are messages or texts. */
function* fields(message: Uint8Array, ...numbers: number[]): Generator<Uint8Array, void> {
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
    if (type === 2 && numbers.includes(number)) yield message.subarray(at - length, at)
  }
}

function notUnderstood(): RegistryError {
  return new RegistryError('invalid', 'This is no result of a Bazel action with digests by SHA-256')
}
