/** `cairn login`, `cairn logout` and `cairn whoami`. */
import { hostname } from 'node:os'
import { type Command, Option } from 'commander'
import { tokenHash, tokenId } from '../../protocol/registry/access/token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'
import { credentialFor, storeCredential } from '../credentials.js'
import type { ReplyOf } from '../routes.js'
import {
  ask,
  type ClientFlags,
  connect,
  print,
  readLine,
  registryFor,
  settingsFor,
  type Terminal,
} from '../terminal.js'
import { readTextFile } from './input-file.js'
import { clientCommand, wholeNumber } from './options.js'
import { MAX_DAYS } from './token.js'

const TOKEN_DAYS = 90

export interface LoginFlags extends ClientFlags {
  username?: string
  passwordStdin?: boolean
  oidcTokenFile?: string
  code?: string
  days: number
}

export function loginCommand(terminal: Terminal): Command {
  return withLoginOptions(clientCommand('login', 'log in, and store an API token for this registry')).action(
    async (flags: LoginFlags) => {
      const { values } = await settingsFor('client', { url: flags.url }, terminal)
      await logIn(values.url[0] ?? '', flags, terminal)
    },
  )
}

export function withLoginOptions(command: Command): Command {
  return command
    .option('--username <name>')
    .option('--password-stdin', 'read the password from standard input')
    .option('--code <code>', 'code of the second factor; asked for if it is needed')
    .option('--days <number>', 'lifetime of the token', wholeNumber(1, MAX_DAYS), TOKEN_DAYS)
    .addOption(
      new Option(
        '--oidc-token-file <file>',
        'log in for some minutes with the token of a CI job or workload, by a trust rule',
      ).conflicts(['username', 'passwordStdin']),
    )
}

/** Stores a token for the registry, and says so. */
export async function logIn(url: string, flags: LoginFlags, terminal: Terminal): Promise<void> {
  if (flags.oidcTokenFile !== undefined) return exchange(url, flags.oidcTokenFile, flags, terminal)
  const username = flags.username ?? (await ask('Username: ', terminal))
  const password = flags.passwordStdin ? await readLine(terminal) : await ask('Password: ', terminal, true)
  const token = await tokenFor(
    url,
    { username, password },
    flags.days,
    async () => flags.code ?? ask('Code: ', terminal),
  )
  await storeCredential(url, { username, token: token.value, id: token.id }, terminal)
  print(
    terminal,
    flags,
    { url, username, expires_at: token.expires_at ?? null },
    () => `Logged in to ${url} as ${username}`,
  )
}

export function logoutCommand(terminal: Terminal): Command {
  return clientCommand('logout', 'revoke and remove the token of `cairn login`').action(async (flags: ClientFlags) => {
    const { url } = await registryFor(flags, terminal)
    const known = await credentialFor(url, terminal)
    if (known) await revoke(new Client({ url, token: known.token }), known.id)
    await storeCredential(url, undefined, terminal)
    print(terminal, flags, { url, was_logged_in: known !== undefined }, () =>
      known ? `Logged out of ${url}` : `You were not logged in to ${url}`,
    )
  })
}

export function whoamiCommand(terminal: Terminal): Command {
  return clientCommand('whoami', 'show the user that you are logged in as').action(async (flags: ClientFlags) => {
    const me = await (await connect(flags, terminal)).call('GET /auth/me')
    print(terminal, flags, me, () => String(me.username))
  })
}

async function exchange(url: string, file: string, flags: LoginFlags, terminal: Terminal): Promise<void> {
  const token = await readTextFile(file, terminal)
  const client = new Client({ url, token: undefined })
  const given = await client.call('POST /auth/oidc/exchange', { body: { token: token.trim() } })
  const { username, access_token: value, expires_in: seconds } = given
  await storeCredential(url, { username, token: value, id: tokenId(tokenHash(value)) }, terminal)
  print(
    terminal,
    flags,
    { url, username, expires_in: seconds },
    () => `Logged in to ${url} as ${username} for ${Math.floor(seconds / 60)} minutes`,
  )
}

/** Logs in only to create a token, which can be revoked by itself and has the lifetime that the user chose. */
async function tokenFor(
  url: string,
  credentials: { username: string; password: string },
  days: number,
  askCode: () => Promise<string>,
): Promise<ReplyOf<'POST /auth/tokens'>> {
  const anonymous = new Client({ url, token: undefined })
  const logIn = (code?: string) => anonymous.call('POST /auth/login', { body: { ...credentials, code } })
  const session = await logIn().catch(async (error) => {
    if (!(error instanceof RegistryError && error.code === 'second_factor_needed')) throw error
    return logIn(await askCode())
  })
  const client = new Client({ url, token: session.access_token })
  const draft = { name: `cairn on ${hostname()}`.slice(0, 100), scopes: ['*'], expires_in_days: days }
  const token = await client.call('POST /auth/tokens', { body: draft })
  await client.call('POST /auth/logout', { body: { refresh_token: session.refresh_token } })
  return token
}

async function revoke(client: Client, id: string): Promise<void> {
  try {
    await client.call('DELETE /auth/tokens/{id}', { id })
  } catch (error) {
    // The token has expired or was revoked.
    if (!(error instanceof RegistryError && ['missing', 'unauthenticated'].includes(error.kind))) throw error
  }
}
