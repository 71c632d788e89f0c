/** `cairn advisory list`: the advisories that affect stored versions, and what an empty list proves. */
import { type Command, Option } from 'commander'
import { SEVERITIES } from '../../protocol/contract/records/advisory.js'
import { printable, record, records } from '../client.js'
import { EXIT } from '../exit-code.js'
import { type ClientFlags, connect, print, type Terminal, tableOf } from '../terminal.js'
import { clientCommand } from './options.js'

interface ListFlags extends ClientFlags {
  repository?: string
  severity?: string
  unrated?: true
  exitCode?: true
}

export function advisoryListCommand(terminal: Terminal, ended: (code: number) => void): Command {
  return clientCommand('list', 'list the advisories that affect versions stored here')
    .option('--repository <key>', 'only in this repository')
    .addOption(new Option('--severity <lowest>', 'only from this severity').choices(SEVERITIES))
    .addOption(new Option('--unrated', 'only those without a severity').conflicts('severity'))
    .option('--exit-code', 'end with 8 if an advisory is found, and with 9 if that is not known')
    .action(async (flags: ListFlags) => {
      const { repository, severity, unrated, exitCode } = flags
      const filter = {
        ...(repository && { repository }),
        ...(severity && { severity }),
        ...(unrated && { only: 'unrated' }),
      }
      const path = `/api/v1/advisories?${new URLSearchParams({ limit: '1000', ...filter })}`
      const client = await connect(flags, terminal)
      const first = record(await client.json('GET', path))
      const items = typeof first.next === 'string' ? await client.all(path, Infinity) : records(first.items)
      print(terminal, flags, items, () => tableOf(COLUMNS, items))
      // The standard output has only the list, which scripts read.
      const notes = records(first.gaps).map(({ reason }) => `Gap: ${reason}.`)
      for (const note of first.examined ? [`Clean. ${first.examined}.`] : notes)
        terminal.err.write(`${printable(note)}\n`)
      // A primary of the previous version gives no outcome.
      const isFound = first.outcome === 'found' || (first.outcome === undefined && items.length > 0)
      if (exitCode) ended(isFound ? EXIT.found : first.outcome === 'clean' ? EXIT.ok : EXIT.unknown)
    })
}

const COLUMNS = {
  ID: 'id',
  SEVERITY: 'severity',
  VERSIONS: 'versions',
  BLOCKED: 'blocked',
  UNDECIDED: 'undecided',
  PACKAGES: ({ packages }: Record<string, unknown>) => (Array.isArray(packages) ? packages.join(', ') : ''),
}
