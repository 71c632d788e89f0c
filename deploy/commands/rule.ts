/** `cairn rule …`: the rules in force, and single rules of the registry, a project or a repository. */
import type { Command } from 'commander'
import { BLOCKING_SEVERITIES } from '../../protocol/contract/records/advisories.js'
import { STOPPED_WORDS } from '../../protocol/rest/shapes/refusal-words.js'
import { originInWords } from '../../protocol/rest/shapes/rule-words.js'
import type { RuleInForce } from '../../protocol/rest/shapes/rules.js'
import { listOf, printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ReplyOf } from '../routes.js'
import { ask, type ClientFlags, connect, counted, print, type Terminal, table } from '../terminal.js'
import { readTextFile } from './input-file.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { commandGroup, type Options, rest } from './rest.js'

interface BlockFlags extends ClientFlags {
  file?: string
  reason: string
  repository?: string
  project?: string
  format?: string
  licence?: string
  digest?: string
  onlyReport?: boolean
  yes?: boolean
}

export const ONLY_REPORT = 'refuse nothing yet; `cairn rule report` shows what the rule would have refused'

const MOST_NAMED = 20
const REPORTING: Options = { '--only-report': { about: ONLY_REPORT, field: 'only_reports' } }
const REPOSITORY = 'the repository that has the rule; default: the registry'
const PROJECT = 'the project whose repositories inherit the rule'
const FORMAT = 'the format of the packages; not needed with --repository'

export function ruleCommand(terminal: Terminal): Command {
  return commandGroup('rule', 'list the rules in force, and add, try or remove single rules', terminal, [
    clientCommand('list', 'list all rules, or those in force for one repository, with their origins and gaps')
      .argument('[repository]')
      .action((key: string | undefined, flags: ClientFlags) => list(key, flags, terminal)),
    clientCommand('block', 'add one block or a list of them, and leave the others as they are')
      .argument('[what]', 'NAME or NAME@VERSIONS')
      .requiredOption('--reason <text>', 'what clients are told')
      .option('--file <path>', 'a file with one NAME or NAME@VERSIONS on each line')
      .option('--licence <glob>', 'only versions under such a licence')
      .option('--digest <sha256>', 'only versions with such a file')
      .option('--format <format>', FORMAT)
      .option('--project <key>', PROJECT)
      .option('--repository <key>', REPOSITORY)
      .option('--only-report', ONLY_REPORT)
      .option('--yes', 'do not ask before every version of a name is blocked')
      .action((what: string | undefined, flags: BlockFlags) => block(what, flags, terminal)),
    rest('reserve <name>', 'POST /rules/reserved-names', {
      summary: 'never ask an upstream for a name or pattern',
      options: {
        '--format <format>': FORMAT,
        '--project <key>': PROJECT,
        '--repository <key>': REPOSITORY,
        ...REPORTING,
      },
      says: addedText,
    }),
    rest('minimum-age', 'POST /rules/minimum-age', {
      summary: 'set the minimum age of versions from upstreams',
      options: {
        '--days <count>': { about: 'how long they wait', parse: wholeNumber(1, 3650), required: true },
        '--except <name>': {
          about: 'a pattern or name@version that need not wait; repeatable, adds to the list',
          field: 'exceptions',
          parse: repeatable,
        },
        '--repository <key>': REPOSITORY,
        ...REPORTING,
      },
      says: addedText,
    }),
    rest('advisories', 'POST /rules/advisories', {
      summary: 'set the severity from which advisories block',
      options: {
        '--block-from <severity>': { about: 'the lowest that blocks', choices: BLOCKING_SEVERITIES, required: true },
        ...REPORTING,
      },
      says: addedText,
    }),
    rest('report <id>', 'GET /rules/{id}/report', {
      summary: 'show what a rule would have refused among recent downloads',
      says: reportText,
    }),
    rest('stopped', 'GET /refusals', {
      summary: 'list the versions that guards refused to clients lately',
      columns: {
        WHY: ({ rule }) => Object.entries(STOPPED_WORDS).find(([code]) => code === rule)?.[1] ?? rule,
        REPOSITORY: 'repository',
        PACKAGE: 'package',
        VERSION: 'version',
        TIMES: 'count',
        LAST: 'last_at',
      },
    }),
    rest('enforce <id>', 'POST /rules/{id}/enforce', {
      summary: 'turn a rule that only reports into one that refuses',
      says: addedText,
    }),
    rest('remove <id>', 'DELETE /rules/{id}', {
      summary: 'remove a block, a reserved name, or a rule that only reports',
    }),
  ])
}

/** Asks only at a terminal, so that scripts keep running. Throws unless the answer is yes. */
export async function confirmEveryVersion(names: readonly string[], where: string, terminal: Terminal): Promise<void> {
  if (names.length === 0 || !terminal.interactive) return
  const answer = await ask(`Block every version of ${names.join(', ')} in ${where}? [y/N] `, terminal)
  if (!/^y(?:es)?$/i.test(answer.trim())) throw usageError('Nothing was blocked. Name versions as NAME@VERSIONS')
}

async function list(key: string | undefined, flags: ClientFlags, terminal: Terminal): Promise<void> {
  // Loaded only here, so that other commands start quickly.
  const { ruleList } = await import('../../protocol/rest/shapes/rules.js')
  const client = await connect(flags, terminal)
  const { items } = ruleList.decode(
    await (key === undefined ? client.call('GET /rules') : client.call('GET /repositories/{key}/rules', { key })),
  )
  const cells = ({ id, origin, only_reports, format, sentence, block }: RuleInForce) => [
    ...[id, originInWords(origin), only_reports ? 'only reports' : 'enforced', format],
    block ? `${sentence} ${block.reason}` : sentence,
  ]
  const gaps = [...new Set(items.flatMap((rule) => rule.gaps.map(({ reason }) => `Gap: ${reason}`)))]
  print(terminal, flags, items, () =>
    [table(['ID', 'FROM', 'MODE', 'FORMAT', 'RULE'], items.map(cells)), ...gaps].join('\n'),
  )
}

async function block(what: string | undefined, flags: BlockFlags, terminal: Terminal): Promise<void> {
  const { file, reason, repository, project, format, licence, digest, onlyReport = false } = flags
  if (file !== undefined && what !== undefined) throw usageError('Name either one package or a file')
  const named = file === undefined ? [what] : await linesOf(file, terminal)
  const blocks = named.map((text) => ({ ...nameAndVersions(text), licence, digest, reason }))
  const client = await connect(flags, terminal)
  const where = repository ?? `all ${format ?? ''} repositories${project === undefined ? '' : ` of ${project}`}`
  const wholeNames = blocks.flatMap(({ name, versions }) =>
    name !== undefined && (versions ?? licence ?? digest ?? '*') === '*' ? [name] : [],
  )
  if (!flags.yes && !onlyReport) await confirmEveryVersion(wholeNames, where, terminal)
  const holder = { repository, project, format, only_reports: onlyReport }
  if (file === undefined) {
    const rule = await client.call('POST /rules/blocks', { body: { ...holder, reason, ...blocks[0] } })
    return print(terminal, flags, rule, () => addedText(rule))
  }
  const added = await client.call('POST /rules/block-list', { body: { ...holder, blocks } })
  const mode = onlyReport ? 'only report' : 'are enforced'
  print(terminal, flags, added, () =>
    printable(`The blocks of ${counted(blocks.length, 'line')} ${mode} in ${reachText(added.repositories)}.`),
  )
}

/** The lines of a file, without empty ones and comments. */
async function linesOf(file: string, terminal: Terminal): Promise<string[]> {
  const lines = (await readTextFile(file, terminal)).split('\n').map((line) => line.replace(/(?:^|\s)#.*/s, '').trim())
  const named = lines.filter((line) => line !== '')
  if (named.length === 0) throw usageError(`${file} names no package`)
  return named
}

function nameAndVersions(text: string | undefined): { name: string | undefined; versions?: string } {
  // An '@' at the beginning belongs to an npm scope.
  const at = text?.indexOf('@', 1) ?? -1
  return text === undefined || at < 0 ? { name: text } : { name: text.slice(0, at), versions: text.slice(at + 1) }
}

function reachText(repositories: readonly string[]): string {
  const keys = listOf(repositories)
  return keys.length > MOST_NAMED ? `${keys.length} repositories` : keys.join(', ') || 'no repository yet'
}

function addedText({
  id,
  sentence,
  only_reports: onlyReports,
  repositories,
  gaps,
}: ReplyOf<'POST /rules/blocks'>): string {
  return printableLines([
    onlyReports
      ? `Rule ${id} only reports. If it were enforced: ${sentence}`
      : `${id ? `Rule ${id}: ` : ''}${sentence}`,
    `It applies in ${reachText(repositories)}.`,
    ...listOf(gaps).map(({ reason }) => `Gap: ${reason}`),
  ])
}

function reportText({
  outcome,
  total,
  examined,
  items,
  unknown_licences: unknown,
  gaps,
  limits,
}: ReplyOf<'GET /rules/{id}/report'>): string {
  const cells = (one: (typeof items)[number]) => [
    `${one.package}@${one.version}`,
    one.repository,
    one.downloads,
    one.last_at,
    one.reason,
  ]
  const rows = [...listOf(items), ...listOf(unknown)].map(cells)
  const nothing = outcome === 'clean' ? 'nothing' : 'nothing that could be examined'
  const notes = printableLines([
    `The rule would have refused ${outcome === 'found' ? counted(total, 'version') : nothing}. ${examined}`,
    ...listOf(gaps).map(({ reason }) => `Gap: ${reason}`),
    ...listOf(limits),
  ])
  return rows.length === 0
    ? notes
    : `${table(['VERSION', 'REPOSITORY', 'DOWNLOADS', 'LAST', 'REASON'], rows)}\n\n${notes}`
}

function printableLines(lines: readonly string[]): string {
  return lines.map(printable).join('\n')
}
