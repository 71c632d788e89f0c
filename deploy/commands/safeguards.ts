/** `cairn safeguards …`: the rules of the whole registry. */
import type { Command } from 'commander'
import { UNDATED_CHOICES } from '../../protocol/contract/records/safeguards.js'
import { fieldTable, type Terminal } from '../terminal.js'
import { repeatable, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'

const days = wholeNumber(0, 3650)

export function safeguardsCommand(terminal: Terminal): Command {
  return commandGroup('safeguards', 'rules for all remote repositories, and the record of who downloads', terminal, [
    rest('show', 'GET /safeguards', { summary: 'show the safeguards', says: fieldTable }),
    rest('set', 'PATCH /safeguards', {
      summary: 'change the safeguards; they apply at every node',
      options: {
        '--minimum-age <days>': {
          about: 'refuse younger versions of upstreams, where a repository has no minimum age of its own',
          field: 'minimum_age_days',
          parse: days,
        },
        '--except <name>': {
          about: 'a pattern or name@version that need not wait; repeatable, replaces the list',
          field: 'exceptions',
          parse: repeatable,
        },
        '--no-except': { about: 'remove all exceptions', field: 'exceptions', value: () => [] },
        '--undated <choice>': {
          about: 'whether versions without a date from their upstream wait from when they were first seen here',
          field: 'undated',
          choices: UNDATED_CHOICES,
        },
        '--nothing-newer-than <time>':
          'refuse what upstreams published after this day or time (UTC if it names no zone)',
        '--thaw': {
          about: 'end --nothing-newer-than',
          field: 'nothing_newer_than',
          conflicts: 'nothingNewerThan',
          value: () => null,
        },
        '--record-downloaders <days>': {
          about: 'record who downloads what, and keep it for so long; 0 ends that and deletes the records',
          field: 'downloader_days',
          parse: days,
        },
      },
      says: fieldTable,
    }),
  ])
}
