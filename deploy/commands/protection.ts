/** `cairn protection …`: what protects the registry, what waits for a person, and a sensible start. */
import type { Command } from 'commander'
import { ifOlderPrimary, listOf, printable } from '../client.js'
import type { ItemOf } from '../routes.js'
import { type ClientFlags, connect, print, type Terminal, tableOf } from '../terminal.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'
import { countsCommand, countsText, ONLY_REPOSITORY, versionsCommand } from './severities.js'

type ListedGuard = ItemOf<'GET /protection'>
type JudgedCount = NonNullable<ListedGuard['observed']>[number]

const STATES: Readonly<Record<string, string>> = { on: 'on', reports: 'only reports', off: 'off' }
const NAMED_REPOSITORIES = 6

export function protectionCommand(terminal: Terminal): Command {
  return commandGroup('protection', 'show the versions by severity, and which guards are on', terminal, [
    countsCommand(terminal),
    versionsCommand(terminal),
    rest('inbox', 'GET /protection/inbox', {
      summary: 'list what waits for your decision',
      says: ({ items }) =>
        listOf(items).length === 0
          ? 'Nothing waits for you'
          : tableOf({ KIND: 'kind', SINCE: 'since', WHAT: 'text' }, items),
    }),
    rest('start', 'POST /protection/start', {
      summary: 'block malware, show advisories, and set a minimum age; settings that exist are kept',
      options: {
        '--own <name>': {
          about: 'a pattern for your own packages, such as @acme/*, which need not wait; repeatable',
          field: 'own_names',
          parse: repeatable,
        },
        '--minimum-age <days>': { about: 'default: 3', field: 'minimum_age_days', parse: wholeNumber(0, 3650) },
        '--only-report': {
          about: 'the minimum age refuses nothing yet, and shows what it would refuse',
          field: 'only_reports',
        },
        '--distribution <name>': {
          about: 'also follow the advisories about Debian, Alpine or the like; repeatable',
          field: 'distributions',
          parse: repeatable,
        },
        '--advisories-url <url>': "a mirror of OSV's archives, for a primary without the internet",
      },
      says: ({ done }) => listOf(done).map(printable).join('\n'),
    }),
  ]).addCommand(showCommand(terminal), { isDefault: true })
}

function showCommand(terminal: Terminal): Command {
  return clientCommand(
    'show',
    'count the versions by severity, and list the guards with their gaps; this is the default',
  )
    .option('--repository <key>', ONLY_REPOSITORY)
    .action(async (flags: ClientFlags & { repository?: string }) => {
      const query = { repository: flags.repository }
      const client = await connect(flags, terminal)
      const guards = await client.all('GET /protection', { query }, Infinity)
      const counted = flags.json
        ? undefined
        : await client.call('GET /protection/severities', { query }).catch(ifOlderPrimary)
      print(terminal, flags, guards, () =>
        [...(counted ? [countsText(counted)] : []), ...guards.map(guardText)].join('\n\n'),
      )
    })
}

/** With many repositories, only those with missing data are named. */
function observedLines(counts: readonly JudgedCount[]): string[] {
  const sum = (some: readonly JudgedCount[]) => some.reduce((all, { judged }) => all + judged, 0)
  const whole = counts.length > NAMED_REPOSITORIES ? counts.filter((one) => one.passed_without_data === 0) : []
  const named = counts
    .filter((one) => !whole.includes(one))
    .map(
      ({ repository, judged, passed_without_data: passed }) =>
        `Judged: ${judged} in ${repository}${passed === 0 ? '' : `; ${passed} passed for lack of data`}`,
    )
  return whole.length === 0 ? named : [...named, `Judged: all ${sum(whole)} in ${whole.length} more repositories`]
}

function guardText({ title, state, summary, repositories, stopped, gaps, observed }: ListedGuard): string {
  const keys = listOf(repositories)
  const where = keys.length > NAMED_REPOSITORIES ? `${keys.length} repositories` : keys.join(', ')
  const details = [
    summary,
    ...(where === '' ? [] : [`In: ${where}`]),
    ...observedLines(listOf(observed)),
    ...listOf(stopped).map(({ what, repository, at }) => `Stopped: ${what} in ${repository}, ${at}`),
    ...listOf(gaps).map(({ reason }) => `Not covered: ${reason}`),
  ]
  return [`${title}: ${STATES[state] ?? state}`, ...details.map((line) => `  ${line}`)].map(printable).join('\n')
}
