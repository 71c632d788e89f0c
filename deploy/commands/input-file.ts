/** Reads files that commands take as input, for long settings, and for secrets, which must not be on a command line. */

import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { describeJsonError } from '../../protocol/runtime/json-error.js'
import { decodeSavedText } from '../../protocol/runtime/saved-text.js'
import { usageError } from '../exit-code.js'
import type { Terminal } from '../terminal.js'

export async function readTextFile(path: string, terminal: Pick<Terminal, 'folder'>): Promise<string> {
  return decodeSavedText(await readBytes(path, terminal), path)
}

export async function readJsonFile(path: string, terminal: Pick<Terminal, 'folder'>): Promise<unknown> {
  const text = await readTextFile(path, terminal)
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw usageError(`${path} is not JSON (${describeJsonError(text)})`, cause)
  }
}

export async function readJsonObject(path: string, terminal: Pick<Terminal, 'folder'>): Promise<object> {
  const value = await readJsonFile(path, terminal)
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw usageError(`${path} must hold a JSON object`)
}

/** Keys in PEM or in OpenPGP's ASCII armour. Distributions have OpenPGP keys as bytes, too. */
export async function readKeyFile(path: string, terminal: Pick<Terminal, 'folder'>): Promise<string> {
  const bytes = await readBytes(path, terminal)
  // The comments around the armour may have any encoding.
  if (bytes.includes('-----BEGIN ')) return bytes.toString('latin1')
  const isUtf16 = bytes[0] === 0xff || bytes[0] === 0xfe
  if (isUtf16) return decodeSavedText(bytes, path)
  const [begin, end] = ['BEGIN', 'END'].map((word) => `-----${word} PGP PUBLIC KEY BLOCK-----`)
  return `${begin}\n\n${bytes.toString('base64')}\n${end}\n`
}

async function readBytes(path: string, { folder }: Pick<Terminal, 'folder'>): Promise<Buffer> {
  return readFile(resolve(folder, path)).catch((cause: unknown) => {
    throw usageError(`${path} cannot be read`, cause)
  })
}
