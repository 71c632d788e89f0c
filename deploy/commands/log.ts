/** `cairn log …`: the key that signs the log, and the time that it signs. */
import type { Command } from 'commander'
import { fieldTable, type Terminal } from '../terminal.js'
import { wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'

export function logCommand(terminal: Terminal): Command {
  const summary = 'manage the key and the time of the signed log (see also: cairn verify --log)'
  return commandGroup('log', summary, terminal, [
    rest('show', 'GET /log', {
      summary: 'show the key and the newest checkpoint of the log, for `cairn verify --log-key`',
      says: ({ fleet, key, checkpoint, witnesses }) =>
        fieldTable({ fleet, key, changes: checkpoint.split('\n')[1], witnesses }),
    }),
    rest('rotate-key', 'POST /log/rotate-key', {
      summary: 'replace the key that signs the log',
      options: {
        '--overlap <days>': {
          about: 'how long the old key signs too, for clients that have pinned it; 0 if it was stolen',
          field: 'overlap_days',
          parse: wholeNumber(0, 3650),
          default: 30,
        },
      },
      says: ({ key, until }) => `The new key of the log is ${key}\nThe old key signs too until ${until}`,
    }),
    rest('confirm-clock', 'POST /log/confirm-clock', {
      summary: "confirm that the primary's clock is right after it has leapt",
      says: ({ time }) => `The primary goes on from ${time}`,
    }),
  ])
}
