/**
 * The logins of `cairn login`: one for each registry, in the private file `credentials.json` of Cairn's folder.
 *
 *     { "http://127.0.0.1:8080": { "username": "admin", "token": "cairn_…", "id": "…", "machine": { … } } }
 *
 * The registry of the last login stands last. A login that lies in the system's keychain has no `token` here.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { RegistryError } from '../protocol/runtime/errors.js'
import { record } from './json-record.js'
import { cairnFolder, type Home } from './platform/home.js'
import { writePrivateFile } from './platform/private-file.js'

export interface Credential {
  username: string
  /** undefined: the keychain has it under `id`. */
  token?: string | undefined
  /** Id of the token, needed to revoke it. */
  id: string
  /** The logins of CI jobs and of earlier releases have none. */
  machine?: KnownMachine | undefined
  /** It was exchanged for the token of a CI job, and lasts only minutes. */
  isWorkload?: true
}

/** This machine, as the registry knows it. */
export interface KnownMachine {
  id: string
  /** A copy of the file on a machine of another name must not replace this one's login. */
  name: string
  /** ISO 8601. */
  renewAfter: string
  expiresAt: string | null
  /** The keys of the repositories to which the user has asked to publish. */
  publishes: string[]
  tokens: ClientToken[]
}

/** A token for package clients. Their own files hold it, too, so the keychain would not protect it. */
export interface ClientToken {
  id: string
  value: string
  /** undefined: the token only reads. */
  publishing?: PublishingRight | undefined
}

/** A token that publishes serves the clients of one format, at one address. */
export interface PublishingRight {
  format: string
  keys: string[]
  address: string
}

export async function credentialFor(origin: string, home: Home): Promise<Credential | undefined> {
  return (await readAll(home))[origin]
}

export async function lastLoginUrl(home: Home): Promise<string | undefined> {
  return Object.keys(await readAll(home)).at(-1)
}

/** Throws `unauthenticated` if the keychain does not give it. */
export async function loginToken({ id, token }: Credential, home: Home): Promise<string> {
  return token ?? (await import('./login/keychain.js')).readSecret(id, home)
}

/** Makes it the last login. undefined removes the credential. */
export async function storeCredential(origin: string, credential: Credential | undefined, home: Home): Promise<void> {
  const { [origin]: _, ...others } = await readAll(home)
  writeAll(credential === undefined ? others : { ...others, [origin]: credential }, home)
}

/** Changes only these fields, and nothing if another command has replaced the login meanwhile. Returns the changed login. */
export async function updateMachine(login: Credential, change: Partial<KnownMachine>, home: Home): Promise<Credential> {
  const all = await readAll(home)
  const stored = Object.values(all).find(({ id }) => id === login.id)
  const machine = { ...(stored ?? login).machine, ...change }
  if (!isMachine(machine)) return login
  if (stored) {
    stored.machine = machine
    writeAll(all, home)
  }
  return { ...login, machine }
}

function credentialsPath(home: Home): string {
  return join(cairnFolder(home), 'credentials.json')
}

function writeAll(all: Record<string, Credential>, home: Home): void {
  writePrivateFile(credentialsPath(home), `${JSON.stringify(all, null, 2)}\n`, home)
}

async function readAll(home: Home): Promise<Record<string, Credential>> {
  const path = credentialsPath(home)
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
  const { username, token = '', id, machine } = record(value)
  return areTexts(username, token, id) && (machine === undefined || isMachine(machine))
}

function isMachine(value: unknown): value is KnownMachine {
  const { id, name, renewAfter, publishes, tokens } = record(value)
  return areTexts(id, name, renewAfter) && Array.isArray(publishes) && Array.isArray(tokens)
}

function areTexts(...values: unknown[]): boolean {
  return values.every((value) => typeof value === 'string')
}
