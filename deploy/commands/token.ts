/** `cairn token …`: API tokens. Projects and identity providers have tokens, too, with the same options and columns. */
import type { Command } from 'commander'
import type { ItemOf } from '../routes.js'
import type { Columns, Terminal } from '../terminal.js'
import { repeatable, wholeNumber } from './options.js'
import { commandGroup, type RestOption, rest } from './rest.js'

export const MAX_DAYS = 3650

export const SCOPE: RestOption = { field: 'scopes', parse: repeatable }

export const DAYS: RestOption = {
  about: 'lifetime of the token; default: that of the registry',
  field: 'expires_in_days',
  parse: wholeNumber(1, MAX_DAYS),
}

export const TOKEN_COLUMNS: Columns<ItemOf<'GET /auth/tokens'>> = {
  ID: 'id',
  NAME: 'name',
  SCOPES: 'scopes',
  EXPIRES: ({ expires_at, replaced_by }) => `${expires_at ?? 'never'}${replaced_by === undefined ? '' : ' (replaced)'}`,
  'LAST USED': ({ last_used_at }) => last_used_at ?? 'not yet',
  FROM: ({ last_used_from }) => last_used_from ?? '',
}

export function tokenCommand(terminal: Terminal): Command {
  return commandGroup('token', 'manage API tokens', terminal, [
    rest('create <name>', 'POST /auth/tokens', {
      summary: 'create a token; its value is shown only once',
      fields: { scopes: ['*'] },
      options: {
        '--scope <scope>': {
          ...SCOPE,
          about: 'read, write, delete, admin, audit or *, optionally limited by :pattern or :pattern/path; repeatable',
        },
        '--days <number>': DAYS,
        '--for-ever': {
          about: 'never expires, if the registry allows that',
          field: 'expires_in_days',
          value: () => null,
          conflicts: 'days',
        },
      },
      says: ({ value }) => value,
    }),
    rest('list', 'GET /auth/tokens', {
      summary: 'list your API tokens, without their values',
      fields: { limit: 1000 },
      columns: TOKEN_COLUMNS,
    }),
    rest('rotate <id>', 'POST /auth/tokens/{id}/rotate', {
      summary: 'replace a token by a new one; its value is shown only once',
      options: {
        '--overlap <minutes>': {
          about: 'how long the old value stays valid',
          field: 'overlap_minutes',
          parse: wholeNumber(0, 43_200),
          default: 1440,
        },
        '--leaked': {
          about: 'end the old value at once',
          field: 'overlap_minutes',
          value: () => 0,
          conflicts: 'overlap',
        },
        '--days <number>': { ...DAYS, about: 'lifetime of the new token; default: that of the old one' },
      },
      says: ({ value }) => value,
      after: ({ old_value_valid_until: until }) => {
        if (typeof until === 'string')
          terminal.err.write(`The old value is valid until ${until}; --leaked ends it at once\n`)
      },
    }),
    rest('revoke <id>', 'DELETE /auth/tokens/{id}', {
      summary: 'revoke a token',
      says: (_, { id }) => `Revoked ${id}`,
      json: ({ id }) => ({ id, revoked: true }),
    }),
  ])
}
