/** `cairn provider` and `cairn trust`: who vouches for people, and for CI jobs. Settings come from files, since they are long or contain secrets. */
import type { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { readJsonFile, readJsonObject } from './input-file.js'
import { clientCommand } from './options.js'
import { commandGroup, rest } from './rest.js'
import { DAYS, TOKEN_COLUMNS } from './token.js'

export function providerCommand(terminal: Terminal): Command {
  return commandGroup('provider', 'manage identity providers for single sign-on', terminal, [
    rest('list', 'GET /identity-providers', {
      summary: 'list providers, in the order in which passwords are tried',
      columns: { KEY: 'key', KIND: 'kind', TITLE: 'title', ENABLED: 'enabled' },
    }),
    rest('add <key>', 'POST /identity-providers', {
      summary: 'add a provider, after testing it',
      options: {
        '--kind <kind>': { choices: ['ldap', 'oidc', 'oauth2', 'saml', 'scim'], required: true },
        '--title <text>': 'name on the log-in page',
        '--settings <file>': { about: 'JSON file with the settings', value: readJsonFile, required: true },
      },
    }),
    rest('show <key>', 'GET /identity-providers/{key}', {
      summary: 'show the settings of a provider, without secrets',
      says: (found) => JSON.stringify(found, null, 2),
    }),
    rest('update <key>', 'PATCH /identity-providers/{key}', {
      summary: 'change a provider, after testing the changes',
      options: {
        '--title <text>': '',
        '--settings <file>': {
          about: 'JSON file with all settings; secrets that are left out stay as they are',
          value: readJsonFile,
        },
        '--enable': { field: 'enabled' },
        '--disable': { field: 'enabled', value: () => false, conflicts: 'enable' },
      },
    }),
    rest('remove <key>', 'DELETE /identity-providers/{key}', {
      summary: 'remove a provider; its accounts stay, but lose the groups that it gave them',
    }),
    testProvider(terminal),
    rest('sync <key>', 'POST /identity-providers/{key}/sync', {
      summary: 'update groups from the provider, and deactivate accounts that it has removed',
      fields: { force: false },
      options: { '--force': 'even if many accounts would be deactivated' },
      says: ({ accounts, ...changed }) => {
        const lines = Object.entries(changed).map(([what, names]) => [names].flat().map((name) => `${what} ${name}\n`))
        return `${lines.flat().join('')}Compared ${accounts} accounts`
      },
    }),
    rest('accounts <key>', 'GET /identity-providers/{key}/identities', {
      summary: 'list the people that a provider vouches for, with their accounts',
      columns: { SUBJECT: 'subject', USER: 'username', 'LAST SEEN': 'last_at' },
    }),
    rest('token <key>', 'POST /identity-providers/{key}/tokens', {
      summary: 'create a token for provisioning by SCIM; its value is shown only once',
      options: { '--name <text>': { about: 'name of the token', default: 'provisioning' }, '--days <number>': DAYS },
      says: ({ value }) => value,
      after: ({ expires_at }, { json }) => {
        if (!json && typeof expires_at === 'string')
          terminal.err.write(
            `The token is valid until ${expires_at.slice(0, 10)}; \`cairn status\` reminds you to renew it.\n`,
          )
      },
    }),
    rest('tokens <key>', 'GET /identity-providers/{key}/tokens', {
      summary: 'list the tokens for provisioning, without their values',
      fields: { limit: 1000 },
      columns: TOKEN_COLUMNS,
    }),
  ])
}

function testProvider(terminal: Terminal): Command {
  return clientCommand('test', 'check that a provider works')
    .argument('<key>')
    .option('--user <name>', 'look up this user as well')
    .action(async (key: string, flags: ClientFlags & { user?: string }) => {
      const client = await connect(flags, terminal)
      const result = await client.call('POST /identity-providers/{key}/test', { key, body: { username: flags.user } })
      if (result.works !== true) throw new RegistryError('unavailable', String(result.reason))
      const found = result.identity === null ? '' : `\n${JSON.stringify(result.identity, null, 2)}`
      print(terminal, flags, result, () => `${key} works${found}`)
    })
}

export function trustCommand(terminal: Terminal): Command {
  const summary = 'manage rules for CI jobs and other workloads that log in with their own tokens'
  return commandGroup('trust', summary, terminal, [
    rest('list', 'GET /trust-rules', {
      summary: 'list rules, in the order in which they are tried',
      columns: {
        KEY: 'key',
        ISSUER: 'issuer',
        ACCOUNT: 'account',
        SCOPES: 'scopes',
        CLAIMS: ({ claims }) => JSON.stringify(claims),
      },
    }),
    rest('set <key>', 'PUT /trust-rules/{key}', {
      summary: 'create or replace a rule',
      options: {
        '--rule <file>': { about: 'JSON file with the rule', field: '*', value: readJsonObject, required: true },
      },
      json: ({ key }) => ({ key }),
    }),
    rest('remove <key>', 'DELETE /trust-rules/{key}', { summary: 'remove a rule' }),
  ])
}
