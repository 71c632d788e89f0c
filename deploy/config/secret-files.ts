/**
 * Reads secret settings from files, as Kubernetes, Docker and systemd hand them over: CAIRN_DATABASE_URL_FILE names a file with the value
 * of CAIRN_DATABASE_URL.
 */
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { collect } from '../../protocol/runtime/chunks.js'
import { usageError } from '../exit-code.js'
import { KEYS, type ProgramPart, SETTINGS, variableOf } from './table.js'

type Variables = Readonly<Record<string, string | undefined>>

const MAX_BYTES = 64 * 1024
const SECRETS = KEYS.filter((key) => SETTINGS[key].secret)

export const FILE_VARIABLES = SECRETS.map((key) => `${variableOf(key)}_FILE`)

/** Returns the environment with the values of the files that this part needs. Throws `invalid` for a file that cannot be used. */
export async function withSecretFiles(part: ProgramPart, environment: Variables, folder: string): Promise<Variables> {
  const completed = { ...environment }
  for (const name of SECRETS.filter((key) => SETTINGS[key].parts.includes(part)).map(variableOf)) {
    const path = environment[`${name}_FILE`]
    if (!path) continue
    if (environment[name]) throw usageError(`Set ${name} or ${name}_FILE, not both`)
    completed[name] = await readSecret(resolve(folder, path), `${name}_FILE`)
  }
  return completed
}

/** Errors leave out the path, because people put the secret itself there by mistake. */
async function readSecret(path: string, variable: string): Promise<string> {
  const tooLong = () => usageError(`The file that ${variable} names is too large`)
  const bytes = await collect(createReadStream(path), MAX_BYTES, tooLong).catch((error: NodeJS.ErrnoException) => {
    throw error.errno === undefined
      ? error
      : usageError(`The file that ${variable} names cannot be read (${error.code})`)
  })
  const text = bytes.toString('utf8').replace(/\r?\n$/, '')
  if (text === '') throw usageError(`The file that ${variable} names is empty`)
  return text
}
