/** The primary's private keys, as they are sealed in the log and as they lie in their folder. */
import type { KeyObject } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { base64Of, keysIn, LOG_KEY_FILE, privateKeys } from '../../database/log/signing.js'

/** Contents by name, base64. */
export type KeyFiles = Record<string, string>

/** Finds the private key that signs the log, among the sealed files or in the folder. Throws `corrupt` if it is in neither. */
export function signingKey(publicKey: Uint8Array, dir: string, files: KeyFiles = {}): KeyObject {
  const sealed = keysIn(Object.values(keysOfLog(files)).map((text) => Buffer.from(text, 'base64')))
  const key =
    sealed.get(base64Of(publicKey)) ?? (existsSync(dir) ? privateKeys(dir).get(base64Of(publicKey)) : undefined)
  if (key) return key
  throw new RegistryError('corrupt', 'The recovery key is for the log of another fleet than the key of the log here')
}

export function keysOfLog(files: KeyFiles): KeyFiles {
  return Object.fromEntries(Object.entries(files).filter(([name]) => LOG_KEY_FILE.test(name)))
}

/** The files of the folder, without those that are being written. */
export async function readKeys(dir: string): Promise<KeyFiles> {
  const names = (await readdir(dir)).filter((name) => !name.endsWith('.new')).sort()
  const read = names.map(async (name) => [name, (await readFile(join(dir, name))).toString('base64')] as const)
  return Object.fromEntries(await Promise.all(read))
}

export async function writeKeys(dir: string, files: KeyFiles): Promise<void> {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  // The key of the log is written last: it marks the folder as complete.
  const names = Object.keys(files).sort((a, b) => Number(a === 'log.pem') - Number(b === 'log.pem'))
  for (const name of names) {
    if (!/^[a-z0-9][a-z0-9.-]*$/i.test(name)) throw new RegistryError('corrupt', 'A sealed key has no proper name')
    const path = join(dir, name)
    await writeFile(`${path}.new`, Buffer.from(files[name] ?? '', 'base64'), { mode: 0o600, flush: true })
    await rename(`${path}.new`, path)
  }
}
