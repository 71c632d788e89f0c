/**
 * Finds the address and the token for `cairn cache go`, from variables and the user's own files alone. Unlike other commands, it does not read
 * `cairn.config.json` in the working folder: a checkout must not choose where a build takes compiled code from, or sends a token to.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import { credentialFor, lastLoginUrl, loginToken } from '../../credentials.js'
import { record } from '../../json-record.js'
import { readToken } from '../../login/machine.js'
import { cairnFolder, variable } from '../../platform/home.js'
import type { Terminal } from '../../terminal.js'

export interface GoCacheRegistry {
  /** undefined: nothing names a registry. */
  url: string | undefined
  /** It differs for each token, and is known without opening the keychain. */
  identity: string
  token(): Promise<string | undefined>
}

export async function goCacheRegistry(option: string | undefined, terminal: Terminal): Promise<GoCacheRegistry> {
  const connection = lastConnection(terminal)
  const named = (option ?? variable(terminal, 'CAIRN_URL'))?.replace(/\/$/, '')
  const isConnected = named === undefined || named === connection.registry || named === connection.url
  const own = isConnected ? connection : {}
  const url = (option === undefined ? own.url : undefined) ?? named ?? (await lastLoginUrl(terminal))
  const given = await givenToken(terminal)
  const login = given === undefined ? await credentialFor(own.registry ?? url ?? '', terminal) : undefined
  // As with the other clients of `cairn connect`, a node gets the token that reads, and not the login.
  const token = given ?? own.token ?? (login && own.url !== undefined ? readToken(login) : undefined)
  if (token !== undefined || !login) return { url, identity: token ?? '', token: async () => token }
  return { url, identity: login.id, token: () => loginToken(login, terminal) }
}

async function givenToken(terminal: Terminal): Promise<string | undefined> {
  if (!variable(terminal, 'CAIRN_TOKEN_FILE')) return variable(terminal, 'CAIRN_TOKEN')
  const { withSecretFiles } = await import('../../config/secret-files.js')
  return (await withSecretFiles('client', terminal.environment, terminal.folder)).CAIRN_TOKEN
}

/** Reads three fields of deploy/connect/journal.ts, whose parsers take longer to load than a warm build takes. */
function lastConnection(terminal: Terminal): Partial<Record<'registry' | 'url' | 'token', string>> {
  try {
    const { connection } = record(jsonIn(readFileSync(join(cairnFolder(terminal), 'connect.json'), 'utf8')))
    return Object.fromEntries(Object.entries(record(connection)).filter(([, value]) => typeof value === 'string'))
  } catch {
    return {}
  }
}
