/** `cairn search`: finds packages as the console's search does, at the primary or at a node. */
import type { Command } from 'commander'
import { placesInWords } from '../../protocol/rest/shapes/place-words.js'
import { type Client, listOf, printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, type Terminal, tableOf } from '../terminal.js'
import { clientCommand, wholeNumber } from './options.js'

interface SearchFlags extends ClientFlags {
  format?: string
  repository?: string
  newest?: boolean
  limit: number
}

const MOST_RESULTS = 1000
const MOST_USED_NAMES = 5
const DESCRIPTION_CHARACTERS = 60

const COLUMNS: Columns<ItemOf<'GET /search/packages'>> = {
  PACKAGE: 'package',
  VERSION: ({ version, refusal }) => (refusal ? `${version} (withheld)`.trim() : version || undefined),
  FORMAT: 'format',
  REPOSITORY: 'repository',
  DESCRIPTION: ({ description, path }) => path ?? shortened(description ?? ''),
}

const EXAMPLES = `
Examples:
  cairn search log4j
  cairn search left-pad 1.3.0
  cairn search licence:MIT depends:react
  cairn search file:setup.exe`

export function searchCommand(terminal: Terminal): Command {
  return clientCommand('search', 'find packages by name, version, file, checksum or licence')
    .argument('<words...>', 'a package must match all of them; typing errors are forgiven')
    .option('--format <format>', 'only packages of this format')
    .option('--repository <key>', 'only this repository, or the members of a virtual one')
    .option('--newest', 'the newest first, instead of the best')
    .option('--limit <number>', 'most packages to list', wholeNumber(1, MOST_RESULTS), 30)
    .addHelpText('after', EXAMPLES)
    .action((words: string[], flags: SearchFlags) => search(words.join(' '), flags, terminal))
}

async function search(q: string, flags: SearchFlags, terminal: Terminal): Promise<void> {
  const { format, repository, limit } = flags
  const client = await connect(flags, terminal)
  const query = { q, format, repository, limit, sort: flags.newest ? 'newest' : 'best' } as const
  const found = await client.call('GET /search/packages', { query })
  const isEmpty = listOf(found.items).length === 0
  // The search answers a misspelled filter with an empty list, which would look like a result.
  if (isEmpty && repository !== undefined) await client.call('GET /repositories/{key}', { key: repository })
  if (isEmpty && format !== undefined) {
    const { items } = await client.call('GET /repositories', { query: { format, limit: 1 } })
    if (listOf(items).length === 0) throw usageError(`No repository that you may see has the format ${format}`)
  }
  print(terminal, flags, found, () => (isEmpty ? '' : tableOf(COLUMNS, found.items)))
  if (flags.json) return
  const say = (sentence: string) => terminal.err.write(`${printable(sentence)}\n`)
  if (found.notice !== undefined) say(found.notice)
  else if (found.is_complete === false) say('The search is still being brought up to date, so packages may be missing.')
  else if (isEmpty) say(`No package that you may see matches ${q}.`)
  if (isEmpty && found.notice === undefined && format === undefined && repository === undefined)
    for (const sentence of await namesInUse(client, q)) say(sentence)
  if (found.next) say('More packages match. Add words, or raise --limit.')
}

/** The search knows only packages that repositories offer. Others may be inside images, or be needed by packages. */
async function namesInUse(client: Client, q: string): Promise<string[]> {
  if (/\s/.test(q)) return []
  // The names are only a hint. Anonymous callers, nodes that are cut off, and earlier versions do not get or tell them.
  const found = await client
    .call('GET /who-uses/names', { query: { q, limit: MOST_USED_NAMES } })
    .catch(() => undefined)
  return listOf(found?.items).map(
    (one) => `In use: ${one.package} (${placesInWords(one)}). \`cairn who-uses ${one.package}\` tells more.`,
  )
}

function shortened(text: string): string {
  const characters = [...text]
  return characters.length > DESCRIPTION_CHARACTERS
    ? `${characters.slice(0, DESCRIPTION_CHARACTERS - 1).join('')}…`
    : text
}
