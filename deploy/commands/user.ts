/** `cairn user …`: manages the accounts of people. Passwords are asked for or read from standard input, never taken from the command line. */
import { type Command, Option } from 'commander'
import { listOf } from '../client.js'
import { ask, type ClientFlags, connect, fieldTable, print, readLine, type Terminal, tableOf } from '../terminal.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'
import { TOKEN_COLUMNS } from './token.js'

interface PasswordFlags extends ClientFlags {
  passwordStdin?: boolean
}

export function userCommand(terminal: Terminal): Command {
  return commandGroup('user', 'manage users', terminal, [
    rest('list', 'GET /users', {
      summary: 'list users',
      fields: { limit: 1000 },
      options: { '--prefix <text>': 'only names that begin with this' },
      columns: {
        NAME: 'username',
        KIND: ({ project, is_admin }) =>
          project === undefined ? (is_admin ? 'administrator' : 'user') : `service account of ${project}`,
        STATUS: ({ is_disabled }) => (is_disabled ? 'disabled' : 'active'),
        GROUPS: ({ groups }) => listOf(groups).join(', '),
        'E-MAIL': 'email',
      },
    }),
    rest('show <name>', 'GET /users/{username}', {
      summary: 'show a user',
      says: fieldTable,
    }),
    createUser(terminal),
    rest('update <name>', 'PATCH /users/{username}', {
      summary: 'change the e-mail address or the rank of a user',
      options: {
        '--email <address>': '',
        '--admin': { about: 'make the user a system administrator', field: 'is_admin' },
        '--no-admin': { about: 'take that back', field: 'is_admin' },
      },
    }),
    setPassword(terminal),
    rest('link [username]', 'POST /password-links', {
      summary: 'print a link with which a user chooses a password; it works once',
      arguments: { username: 'default: all imported people without a password' },
      options: { '--days <count>': { about: 'how long it works (default: 7)', parse: wholeNumber(1, 30) } },
      says: ({ items }) => tableOf({ NAME: 'username', 'E-MAIL': 'email', LINK: 'url' }, items),
    }),
    rest('reset-second-factor <name>', 'DELETE /users/{username}/second-factor', {
      summary: 'remove a second factor that the user has lost',
      says: (_, { name }) => `Removed the second factor of ${name}`,
    }),
    rest('tokens <name>', 'GET /users/{username}/tokens', {
      summary: 'list the API tokens of a user, without their values',
      fields: { limit: 1000 },
      columns: TOKEN_COLUMNS,
    }),
    rest('passkeys <name>', 'GET /users/{username}/passkeys', {
      summary: 'list the passkeys of a user',
      columns: { ID: 'id', NAME: 'name', CREATED: 'created_at', 'LAST USED': 'last_used_at' },
    }),
    rest('remove-passkey <name> <id>', 'DELETE /users/{username}/passkeys/{id}', {
      summary: 'remove a passkey, and end the sessions that it opened',
      says: (_, { name, id }) => `Removed the passkey ${id} of ${name}`,
    }),
    rest('logout <name>', 'DELETE /users/{username}/sessions', {
      summary: 'end all sessions of a user; API tokens stay valid',
      says: (_, { name }) => `Ended the sessions of ${name}`,
      json: ({ name }) => ({ name, logged_out: true }),
    }),
    rest('disable <name>', 'PATCH /users/{username}', {
      summary: 'keep a user out, without removing anything',
      fields: { is_disabled: true },
      says: (_, { name }) => `Disabled ${name}`,
    }),
    rest('enable <name>', 'PATCH /users/{username}', {
      summary: 'let a disabled user in again',
      fields: { is_disabled: false },
      says: (_, { name }) => `Enabled ${name}`,
    }),
    rest('remove <name>', 'DELETE /users/{username}', { summary: 'remove a user with their tokens and grants' }),
  ])
}

function createUser(terminal: Terminal): Command {
  return clientCommand('create', 'create a user; asks for the password')
    .argument('<name>')
    .option('--email <address>')
    .option('--group <name>', 'group to join; repeatable', repeatable)
    .option('--admin', 'make the user a system administrator')
    .option('--password-stdin', 'read the password from standard input')
    .addOption(
      new Option('--no-password', 'the user logs in with an identity provider or a token').conflicts('passwordStdin'),
    )
    .action(
      async (
        username: string,
        flags: PasswordFlags & { email?: string; group?: string[]; admin?: true; password: boolean },
      ) => {
        const client = await connect(flags, terminal)
        // REST would create a group that it does not know.
        for (const name of flags.group ?? []) await client.call('GET /groups/{name}', { name })
        const password = flags.password ? await newPassword(flags, terminal) : undefined
        const draft = { username, password, email: flags.email, is_admin: flags.admin, groups: flags.group }
        const made = await client.call('POST /users', { body: draft })
        print(terminal, flags, made, () => `Created ${username}`)
      },
    )
}

function setPassword(terminal: Terminal): Command {
  return clientCommand('password', 'set a password, and end all sessions of the user')
    .argument('[name]', 'default: yourself')
    .option('--password-stdin', 'read it from standard input; your own needs the current one in a line before it')
    .action(async (named: string | undefined, flags: PasswordFlags) => {
      const client = await connect(flags, terminal)
      const { username: own } = await client.call('GET /auth/me')
      const name = named ?? own
      const typed = flags.passwordStdin ? (await readLine(terminal)).split(/\r?\n/) : []
      const current = name === own ? (typed.shift() ?? (await ask('Current password: ', terminal, true))) : undefined
      const password = typed.shift() ?? (await newPassword({}, terminal))
      await client.call('PUT /users/{username}/password', {
        username: name,
        body: { password, current_password: current },
      })
      print(terminal, flags, { username: name, changed: true }, () => `Changed the password of ${name}`)
    })
}

/** Asks twice, since nobody sees what they type. */
async function newPassword({ passwordStdin }: PasswordFlags, terminal: Terminal): Promise<string> {
  if (passwordStdin) return readLine(terminal)
  const password = await ask('New password: ', terminal, true)
  if (password === (await ask('Again: ', terminal, true))) return password
  terminal.err.write('These were two different passwords.\n')
  return newPassword({}, terminal)
}
