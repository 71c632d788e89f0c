/** `cairn login`, `cairn logout`, `cairn whoami` and `cairn machine`. The work of logging in is done in deploy/login/. */
import { type Command, Option } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'
import { type Credential, credentialFor, loginToken, storeCredential } from '../credentials.js'
import type { LoginFlags } from '../login/log-in.js'
import { oneLoginAtATime } from '../login/one-at-a-time.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, registryUrl, settingsFor, type Terminal } from '../terminal.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'
import { MAX_DAYS } from './token.js'

const WITH_PASSWORD = ['username', 'passwordStdin']

export const MACHINE_COLUMNS: Columns<ItemOf<'GET /auth/machines'>> = {
  ID: 'id',
  NAME: 'name',
  SYSTEM: 'system',
  TOKENS: ({ tokens }) => tokens.length,
  EXPIRES: ({ expires_at }) => expires_at ?? 'never',
  'LAST USED': ({ last_used_at }) => last_used_at ?? 'not yet',
  FROM: ({ last_used_from }) => last_used_from ?? '',
}

export function loginCommand(terminal: Terminal): Command {
  return withLoginOptions(clientCommand('login', 'log this machine in, with a browser or a password')).action(
    async (flags: LoginFlags) => {
      const { values } = await settingsFor('client', { url: flags.url }, terminal)
      const { replaceLogin } = await import('../login/former-login.js')
      await oneLoginAtATime(flags, terminal, () => replaceLogin(values.url[0] ?? '', flags, terminal))
    },
  )
}

export function withLoginOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--browser', 'log in with a browser, even where nobody can be asked').conflicts(WITH_PASSWORD),
    )
    .option('--admin', 'ask in the browser for all of your rights, even if there is no keychain')
    .option(
      '--publish <key>',
      'ask for the right to publish to this repository; repeatable',
      (key, before) => repeatable(key, before || undefined),
      undefined as string[] | undefined,
    )
    .option('--no-publish', 'give up the right to publish')
    .option('--no-keychain', "keep the log-in in a file instead of the system's keychain")
    .option('--username <name>', 'log in with a password')
    .option('--password-stdin', 'read the password from standard input')
    .option('--code <code>', 'code of the second factor; asked for if it is needed')
    .option('--days <number>', 'a fixed lifetime; default: 90 days, renewed while in use', wholeNumber(1, MAX_DAYS))
    .addOption(
      new Option(
        '--oidc-token-file <file>',
        'log in for some minutes with the token of a CI job or workload, by a trust rule',
      ).conflicts([...WITH_PASSWORD, 'browser', 'admin', 'publish']),
    )
}

export function logoutCommand(terminal: Terminal): Command {
  return clientCommand('logout', "revoke this machine's log-in, and the tokens of its package clients").action(
    async (flags: ClientFlags) => {
      const url = await registryUrl(flags, terminal)
      const known = await credentialFor(url, terminal)
      const wasRevoked = known !== undefined && (await revoke(url, known, terminal))
      await storeCredential(url, undefined, terminal)
      print(terminal, flags, { url, was_logged_in: known !== undefined }, () =>
        known ? `Logged out of ${url}` : `You were not logged in to ${url}`,
      )
      if (known?.machine) (await import('../login/former-login.js')).explainLogout(url, wasRevoked, terminal)
    },
  )
}

export function whoamiCommand(terminal: Terminal): Command {
  return clientCommand('whoami', 'show the user that you are logged in as').action(async (flags: ClientFlags) => {
    const me = await (await connect(flags, terminal)).call('GET /auth/me')
    print(terminal, flags, me, () => String(me.username))
  })
}

export function machineCommand(terminal: Terminal): Command {
  return commandGroup('machine', 'list and revoke the machines that are logged in', terminal, [
    rest('list', 'GET /auth/machines', { summary: 'list your machines', columns: MACHINE_COLUMNS }),
    rest('of <username>', 'GET /users/{username}/machines', {
      summary: 'list the machines of another user',
      columns: MACHINE_COLUMNS,
    }),
    rest('revoke <id>', 'DELETE /auth/machines/{id}', {
      summary: 'revoke a machine, with every token that it was given or has made',
      says: (_, { id }) => `Revoked ${id}`,
      json: ({ id }) => ({ id, revoked: true }),
    }),
  ])
}

/** Returns false if the registry no longer accepts the login. */
async function revoke(url: string, login: Credential, terminal: Terminal): Promise<boolean> {
  const client = new Client({ url, token: await loginToken(login, terminal) })
  const wasRevoked = await client.call('DELETE /auth/tokens/{id}', { id: login.id }).then(
    () => true,
    (error: unknown) => {
      if (error instanceof RegistryError && ['missing', 'unauthenticated'].includes(error.kind)) return false
      throw error
    },
  )
  if (login.token === undefined) await (await import('../login/keychain.js')).removeSecret(login.id, terminal)
  return wasRevoked
}
