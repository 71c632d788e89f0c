/** `cairn quarantine …`: reviews quarantined versions. It calls the former routes, which a primary of the previous version has, too. */
import type { Command } from 'commander'
import { RegistryError } from '../../protocol/errors.js'
import { record, records } from '../client.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { clientCommand } from './options.js'
import { commandGroup, rest } from './rest.js'

export function quarantineCommand(terminal: Terminal): Command {
  return commandGroup('quarantine', 'review versions that nobody can download until they are approved', terminal, [
    rest('list <key>', 'GET /repositories/{key}/held?limit=1000', {
      summary: 'list the quarantined versions of a repository, with the reasons',
      options: { '--rejected': { about: 'list the rejected ones instead', field: 'state', value: () => 'rejected' } },
      columns: {
        VERSION: 'label',
        SINCE: 'since',
        BY: 'by',
        REASON: ({ reasons }) =>
          records(reasons)
            .map(({ validator, reason }) => (validator ? `${validator}: ${reason}` : reason))
            .join('; '),
      },
    }),
    decision(
      terminal,
      'approve',
      'Approved',
      'approve quarantined or rejected versions, so that they can be downloaded',
    ).alias('release'),
    decision(
      terminal,
      'reject',
      'Rejected',
      'reject quarantined versions; clients that ask for one are told the reason',
    ),
  ]).alias('held')
}

function decision(terminal: Terminal, verb: string, done: string, summary: string): Command {
  return clientCommand(verb, summary)
    .argument('<key>')
    .argument('<versions...>', 'as `cairn quarantine list` shows them, such as left@1.0.0')
    .option('--reason <text>', 'recorded in the audit trail')
    .action(async (key: string, versions: string[], flags: ClientFlags & { reason?: string }) => {
      const client = await connect(flags, terminal)
      const path = `/api/v1/repositories/${encodeURIComponent(key)}/held/${verb === 'approve' ? 'release' : verb}`
      const reply = record(await client.json('POST', path, { versions, reason: flags.reason }))
      print(terminal, flags, reply, () =>
        records(reply.decided)
          .map(({ label }) => `${done} ${label}`)
          .join('\n'),
      )
      const failed = records(reply.failed).map(({ reason }) => reason)
      if (failed.length > 0) throw new RegistryError('conflict', failed.join('\n'))
    })
}
