/** Logs in with a password. The session serves only to create a token, which can be revoked by itself. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, PRIMARY_TOO_OLD } from '../client.js'
import type { ReplyOf, RequestBodyOf } from '../routes.js'
import { ask, readLine, type Terminal } from '../terminal.js'
import type { MachineLogin } from './machine.js'

export interface PasswordFlags {
  username?: string
  passwordStdin?: boolean
  code?: string
  days?: number
}

const TOKEN_DAYS = 90

/** A primary that knows no machines gives an ordinary token. */
export async function logInByPassword(
  anonymous: Client,
  machine: RequestBodyOf<'POST /auth/machines'>,
  flags: PasswordFlags,
  terminal: Terminal,
): Promise<MachineLogin | { token: ReplyOf<'POST /auth/tokens'> }> {
  const username = flags.username ?? (await ask('Username: ', terminal))
  const password = flags.passwordStdin ? await readLine(terminal) : await ask('Password: ', terminal, true)
  const logIn = (code?: string) => anonymous.call('POST /auth/login', { body: { username, password, code } })
  const session = await logIn().catch(async (error: unknown) => {
    if (!(error instanceof RegistryError && error.code === 'second_factor_needed')) throw error
    return logIn(flags.code ?? (await ask('Code: ', terminal)))
  })
  const client = new Client({ url: anonymous.url, token: session.access_token })
  const ordinary = async () => {
    const body = { name: `cairn on ${machine.name}`, scopes: ['*'], expires_in_days: flags.days ?? TOKEN_DAYS }
    return { token: { ...(await client.call('POST /auth/tokens', { body })), username, scopes: body.scopes } }
  }
  const made = (await client.call('POST /auth/machines', { body: machine }).catch(ifTooOld)) ?? (await ordinary())
  await client.call('POST /auth/logout', { body: { refresh_token: session.refresh_token } })
  return made
}

function ifTooOld(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.code === PRIMARY_TOO_OLD)) throw error
}
