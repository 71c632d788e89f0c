/**
 * The tokens of `cairn login`: one API token per registry, in `~/.config/cairn/credentials.json` (or below
 * XDG_CONFIG_HOME), with mode 0600.
 *
 *     { "http://127.0.0.1:8080": { "username": "admin", "token": "cairn_…", "id": "…" } }
 *
 * The registry of the last login stands last.
 */
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { RegistryError } from '../protocol/runtime/errors.js'
import { record } from './json-record.js'

export interface Credential {
  username: string
  token: string
  /** Id of the token, needed to revoke it. */
  id: string
}

export interface Home {
  environment: Readonly<Record<string, string | undefined>>
  home: string
}

export function configHome({ environment, home }: Home): string {
  return environment.XDG_CONFIG_HOME || join(home, '.config')
}

function credentialsPath(home: Home): string {
  return join(configHome(home), 'cairn', 'credentials.json')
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
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await writeFile(`${path}.new`, `${JSON.stringify(all, null, 2)}\n`, { mode: 0o600, flush: true })
  await rename(`${path}.new`, path)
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
