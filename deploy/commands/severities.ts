/** The parts of `cairn protection` that count the stored versions by severity, and list those behind a count. */
import { Argument, type Command } from 'commander'
import { REFUSAL_WORDS } from '../../protocol/rest/shapes/refusal-words.js'
import { COUNTED_SEVERITIES, SEVERITY_TITLES } from '../../protocol/rest/shapes/severity-words.js'
import { listOf, printable } from '../client.js'
import type { ReplyOf } from '../routes.js'
import { type ClientFlags, connect, print, type Terminal, table } from '../terminal.js'
import { clientCommand, wholeNumber } from './options.js'

type SeverityReply = ReplyOf<'GET /protection/severities'>
type CountedVersions = ReplyOf<'GET /protection/severities/{severity}'>

export const ONLY_REPOSITORY = 'only this repository and its members'
const HEADS = COUNTED_SEVERITIES.map((severity) => SEVERITY_TITLES[severity].toUpperCase())

export function countsText({ counts, counted_at, is_current, left_out }: SeverityReply): string {
  if (!counts) return 'The stored versions are being counted; ask again soon.'
  const notes = [
    `Stored versions by their worst advisory${is_current ? '' : `, as of ${counted_at}`}:`,
    ...listOf(left_out).map((key) => `${key} is left out, because you may see only a part of it.`),
  ]
  return [...notes.map(printable), table(HEADS, [COUNTED_SEVERITIES.map((severity) => counts[severity])])].join('\n')
}

/** The earlier days, the newest first. */
function daysText({ days }: SeverityReply): string[] {
  const rows = listOf(days)
    .slice(0, -1)
    .map(({ day, counts }) => [day, ...COUNTED_SEVERITIES.map((severity) => counts[severity])])
  return rows.length === 0 ? [] : [table(['DAY', ...HEADS], rows.toReversed())]
}

export function countsCommand(terminal: Terminal): Command {
  return clientCommand('counts', 'count the stored versions by their worst advisory, now and on earlier days')
    .option('--repository <key>', ONLY_REPOSITORY)
    .action(async (flags: ClientFlags & { repository?: string }) => {
      const query = { repository: flags.repository }
      const counted = await (await connect(flags, terminal)).call('GET /protection/severities', { query })
      print(terminal, flags, counted, () => [countsText(counted), ...daysText(counted)].join('\n\n'))
    })
}

export function versionsCommand(terminal: Terminal): Command {
  return clientCommand('versions', 'list the stored versions behind one of the counts')
    .addArgument(new Argument('<severity>').choices(COUNTED_SEVERITIES))
    .option('--repository <key>', ONLY_REPOSITORY)
    .option('--limit <count>', 'longest list', wholeNumber(1, 100_000), 1000)
    .action(async (severity: string, flags: ClientFlags & { repository?: string; limit: number }) => {
      const client = await connect(flags, terminal)
      const found: CountedVersions = { items: [], repositories: [], next: null }
      do {
        const limit = Math.min(200, flags.limit - found.items.length)
        const query = { repository: flags.repository, limit, after: found.next ?? undefined }
        const page = await client.call('GET /protection/severities/{severity}', { severity, query })
        Object.assign(found, page, { items: [...found.items, ...listOf(page.items)] })
      } while (found.next && found.items.length < flags.limit)
      print(terminal, flags, found, () => versionsText(found))
    })
}

function versionsText({ items, repositories, next }: CountedVersions): string {
  const whole = listOf(repositories).map(({ repository, versions, reason }) => [repository, versions, reason])
  const rows = items.map(
    ({ package: name, version, tags, platform, repository, refusal, reason, advisory, inside }) => [
      `${tags.length > 0 ? `${name}:${tags.join(',')}` : `${name}@${version}`}${platform ? ` (${platform})` : ''}`,
      repository,
      refusal ? REFUSAL_WORDS[refusal.rule] : 'served',
      [reason && `${reason}.`, advisory, inside && `${advisory ? 'in' : 'It has'} ${inside}`].filter(Boolean).join(' '),
    ],
  )
  const parts = [
    whole.length > 0 && table(['WHOLE REPOSITORY', 'VERSIONS', 'WHY'], whole),
    rows.length > 0 && table(['VERSION', 'REPOSITORY', 'NOW', 'FINDING'], rows),
    next && 'The list was cut; see --limit.',
  ]
  return parts.filter(Boolean).join('\n\n') || 'The last count found no such version'
}
