/**
 * The tokens of `cairn login`: one API token per registry, in the private file `credentials.json` of Cairn's folder.
 *
 *     { "http://127.0.0.1:8080": { "username": "admin", "token": "cairn_…", "id": "…" } }
 *
 * The registry of the last login stands last.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { RegistryError } from '../protocol/runtime/errors.js'
import { record } from './json-record.js'
import { cairnFolder, type Home } from './platform/home.js'
import { writePrivateFile } from './platform/private-file.js'

export interface Credential {
  username: string
  token: string
  /** Id of the token, needed to revoke it. */
  id: string
}

function credentialsPath(home: Home): string {
  return join(cairnFolder(home), 'credentials.json')
}

export async function credentialFor(origin: string, home: Home): Promise<Credential | undefined> {
  return (await readAll(credentialsPath(home)))[origin]
}

export async function lastLogin(home: Home): Promise<{ url: string; token: string } | undefined> {
  const [url, credential] = Object.entries(await readAll(credentialsPath(home))).at(-1) ?? []
  return url !== undefined && credential ? { url, token: credential.token } : undefined
}

/** undefined removes the credential. */
export async function storeCredential(origin: string, credential: Credential | undefined, home: Home): Promise<void> {
  const path = credentialsPath(home)
  const { [origin]: _, ...others } = await readAll(path)
  const all = credential === undefined ? others : { ...others, [origin]: credential }
  writePrivateFile(path, `${JSON.stringify(all, null, 2)}\n`, home)
}

async function readAll(path: string): Promise<Record<string, Credential>> {
  const text = await readFile(path, 'utf8').catch(() => '{}')
  const entries = Object.entries(record(parse(text, path)))
  return Object.fromEntries(entries.flatMap(([origin, value]) => (isCredential(value) ? [[origin, value]] : [])))
}

function parse(text: string, path: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new RegistryError('invalid', `${path} is not valid JSON; remove it and log in again`, { cause })
  }
}

function isCredential(value: unknown): value is Credential {
  const { username, token, id } = record(value)
  return typeof username === 'string' && typeof token === 'string' && typeof id === 'string'
}
