/** `cairn advisory list`: the advisories that affect stored versions, and what an empty list proves. */
import { type Command, Option } from 'commander'
import { SEVERITIES } from '../../protocol/contract/records/advisory.js'
import { listOf, printable } from '../client.js'
import { EXIT } from '../exit-code.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, type Terminal, tableOf } from '../terminal.js'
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
      const query = { limit: 1000, ...filter }
      const client = await connect(flags, terminal)
      const first = await client.call('GET /advisories', { query })
      const items =
        typeof first.next === 'string' ? await client.all('GET /advisories', { query }, Infinity) : listOf(first.items)
      print(terminal, flags, items, () => tableOf(COLUMNS, items))
      // The standard output has only the list, which scripts read.
      const notes = listOf(first.gaps).map(({ reason }) => `Gap: ${reason}.`)
      for (const note of first.examined ? [`Clean. ${first.examined}.`] : notes)
        terminal.err.write(`${printable(note)}\n`)
      // A primary of the previous version gives no outcome.
      const isFound = first.outcome === 'found' || (first.outcome === undefined && items.length > 0)
      if (exitCode) ended(isFound ? EXIT.found : first.outcome === 'clean' ? EXIT.ok : EXIT.unknown)
    })
}

const COLUMNS: Columns<ItemOf<'GET /advisories'>> = {
  ID: 'id',
  SEVERITY: 'severity',
  VERSIONS: 'versions',
  BLOCKED: 'blocked',
  UNDECIDED: 'undecided',
  PACKAGES: ({ packages }) => listOf(packages).join(', '),
}
