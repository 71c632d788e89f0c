/** `cairn quarantine …`: reviews quarantined versions. It calls the former routes, which a primary of the previous version has, too. */
import type { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, listOf, printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ReplyOf } from '../routes.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { clientCommand } from './options.js'
import { commandGroup, rest } from './rest.js'

interface DecisionFlags extends ClientFlags {
  reason?: string
  fingerprint?: string
}

export function quarantineCommand(terminal: Terminal): Command {
  return commandGroup('quarantine', 'review versions that nobody can download until they are approved', terminal, [
    rest('list <key>', 'GET /repositories/{key}/held', {
      summary: 'list the quarantined versions of a repository, with the reasons',
      fields: { limit: 1000 },
      options: { '--rejected': { about: 'list the rejected ones instead', field: 'state', value: () => 'rejected' } },
      columns: {
        VERSION: 'label',
        SINCE: 'since',
        BY: 'by',
        REASON: ({ reasons }) =>
          listOf(reasons)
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

function decision(terminal: Terminal, verb: 'approve' | 'reject', done: string, summary: string): Command {
  return clientCommand(verb, summary)
    .argument('<key>')
    .argument('<versions...>', 'as `cairn quarantine list` shows them, such as left@1.0.0')
    .option('--reason <text>', 'recorded in the audit trail')
    .option('--fingerprint <value>', 'from `list --json`: decide only if the version still has the same files')
    .action(async (key: string, labels: string[], flags: DecisionFlags) => {
      const { fingerprint } = flags
      if (fingerprint !== undefined && labels.length > 1)
        throw usageError('A fingerprint belongs to one version, so name only that one')
      const versions = labels.map((label) => (fingerprint === undefined ? label : { label, fingerprint }))
      const client = await connect(flags, terminal)
      const route =
        verb === 'approve' ? 'POST /repositories/{key}/held/release' : 'POST /repositories/{key}/held/reject'
      // The approval of a large data set takes minutes.
      const reply = await client.call(route, { key, body: { versions, reason: flags.reason }, deadlineMs: null })
      print(terminal, flags, reply, () =>
        listOf(reply.decided)
          .map(({ label }) => `${done} ${label}`)
          .join('\n'),
      )
      if (verb === 'approve') await warnOfFindings(terminal, client, key, listOf(reply.decided))
      const failed = listOf(reply.failed).map(({ reason }) => reason)
      if (failed.length > 0) throw new RegistryError('conflict', failed.join('\n'))
    })
}

/** Rules do not withhold a version for what is inside it, so an approval may have let malware in. */
async function warnOfFindings(
  terminal: Terminal,
  client: Client,
  key: string,
  approved: Readonly<ReplyOf<'POST /repositories/{key}/held/release'>['decided']>,
): Promise<void> {
  for (const { package: name, version, label } of approved.filter((one) => one.version !== '')) {
    const query = { package: name, version }
    // The approval has succeeded, even if the primary is too old to assess, or the token may not see the version.
    const assessment = await client
      .call('GET /repositories/{key}/version/assessment', { key, query })
      .catch(() => undefined)
    const warning = `Warning: advisories or blocks affect ${label}. See: cairn assess ${key} ${name} ${version}`
    if (assessment?.outcome === 'found') terminal.err.write(`${printable(warning)}\n`)
  }
}
