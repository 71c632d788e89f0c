/** `cairn node` runs a node. Its subcommands manage the nodes of a fleet. */

import { Command } from 'commander'
import { usageError } from '../exit-code.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, fieldTable, print, size, type Terminal } from '../terminal.js'
import { readJsonFile } from './input-file.js'
import { historyCommands } from './node-history.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { addCommands, rest } from './rest.js'
import { addRunNode } from './run.js'

export const NODE_COLUMNS: Columns<ItemOf<'GET /edge-nodes'>> = {
  ID: 'id',
  NAME: 'name',
  STATUS: (node) => (node.replaced_by ? `${node.status}, replaced` : node.status),
  LAG: 'lag',
  CACHE: (node) => `${size(node.cache_used_bytes)} of ${size(node.cache_limit_bytes)}`,
  'LAST SEEN': (node) => node.last_heartbeat ?? 'never',
  URL: 'url',
  VERSION: 'version',
  // A primary of 0.1.0 does not tell.
  'CANNOT ENFORCE': ({ cannot_enforce: rules }) => (Array.isArray(rules) ? rules.join('; ') || undefined : 'unknown'),
}

export function nodeCommand(terminal: Terminal): Command {
  const command = new Command('node')
    .description('run a node, or manage the nodes of the fleet with a subcommand')
    .enablePositionalOptions()
  return addCommands(addRunNode(command, terminal), terminal, [
    createNode(terminal),
    rest('list', 'GET /edge-nodes', {
      summary: 'list nodes and their state',
      fields: { limit: 1000 },
      columns: NODE_COLUMNS,
    }),
    rest('show <id>', 'GET /edge-nodes/{id}', {
      summary: 'show a node',
      says: fieldTable,
    }),
    ...historyCommands(),
    rest('update <id>', 'PATCH /edge-nodes/{id}', {
      summary: 'change what a node may hold, and what it fetches ahead',
      options: {
        '--name <text>': '',
        '--repository <pattern>': {
          about: 'repositories that the node may hold; repeatable',
          field: 'repositories',
          parse: repeatable,
        },
        '--sync-policies <file>': { about: 'JSON file with all sync policies of the node', value: readJsonFile },
      },
    }),
    rest('remove <id>', 'DELETE /edge-nodes/{id}', {
      summary: 'remove a node from the fleet, and end its certificate and join token',
    }),
    rest('sync <id>', 'POST /edge-nodes/{id}/sync', {
      summary: 'ask a node to apply its sync policies at once',
      says: ({ sync_requested_at }) => `Asked at ${sync_requested_at}`,
    }),
    rest('witness <id>', 'PATCH /edge-nodes/{id}', {
      summary: 'make a node cosign checkpoints of the log',
      fields: { witness: true },
      options: { '--off': { about: 'stop cosigning', field: 'witness', value: () => false } },
      says: ({ name }, { off }) => `${name} is ${off ? 'not a' : 'a'} witness`,
    }),
  ])
}

function createNode(terminal: Terminal): Command {
  return clientCommand('create', 'create a join token for `cairn node --join`, or a join key')
    .alias('join-token')
    .argument('[name]')
    .option('--ephemeral', 'create a join key for any number of `cairn node --ephemeral` and `cairn run`')
    .option('--uses <count>', 'how many nodes may join with the key', wholeNumber(1, 1_000_000))
    .option('--days <count>', 'lifetime of the key', wholeNumber(1, 3650))
    .option('--repository <pattern>', 'repositories that the node may hold; repeatable; default: all', repeatable)
    .action(async (name: string | undefined, flags: ClientFlags & CreateFlags) => {
      const { ephemeral, uses, days } = flags
      if (!ephemeral && (uses ?? days) !== undefined)
        throw usageError('--uses and --days are for a join key: add --ephemeral')
      const draft = {
        ...(ephemeral ? { ephemeral: { uses, expires_in_days: days } } : {}),
        ...(name === undefined ? {} : { name }),
        ...(flags.repository === undefined ? {} : { repositories: flags.repository }),
      }
      const made = await (await connect(flags, terminal)).call('POST /edge-nodes', { body: draft })
      print(terminal, flags, made, () => made.join_token)
    })
}

interface CreateFlags {
  repository?: string[]
  ephemeral?: boolean
  uses?: number
  days?: number
}
