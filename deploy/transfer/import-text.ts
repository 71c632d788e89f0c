/** What `cairn import` prints. */

import { inShellOf } from '../../protocol/format/powershell.js'
import type { ImportReportLine, ImportStatus } from '../../protocol/rest/shapes/imports.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { printable } from '../client.js'
import { counted, size, table } from '../terminal.js'

export function surveyText({ survey }: ImportStatus, file: string): string {
  if (!survey) return ''
  const { product, files, bytes, seconds, notes, repositories } = survey
  const rows = repositories.map((one) => [
    one.from,
    one.key ?? '(skipped)',
    one.type,
    one.format,
    one.files,
    size(one.bytes),
  ])
  const lines = [
    ...repositories.flatMap(({ from, notes: own }) => own.map((note) => `${from}: ${note}`)),
    `${product}: ${counted(files, 'file')}, ${size(bytes)}, about ${duration(seconds)}.`,
    ...notes,
    `Nothing was written here. The plan is in ${file}. Edit it if you like, then: cairn import apply ${file}`,
  ]
  return [table(['FROM', 'TO', 'TYPE', 'FORMAT', 'FILES', 'SIZE'], rows), '', ...lines.map(printable)].join('\n')
}

export function statusText(status: ImportStatus): string {
  const { name, state, repositories, rounds, secrets, next_round_at: next, error } = status
  const rows = repositories.map((one) => [
    one.from,
    one.key,
    one.copied.files,
    size(one.copied.bytes),
    one.waiting,
    one.failed,
  ])
  const [last] = rounds
  const named = new Set(status.differences.first.map(({ difference }) => difference?.name))
  const lines = [
    ...repositories.flatMap(({ from, problem }) =>
      problem === null || named.has(from) ? [] : [`${from}: ${problem}`],
    ),
    ...repositories.flatMap(({ key, quarantined }) =>
      quarantined === 0
        ? []
        : [`${key} has ${counted(quarantined, 'version')} in quarantine: cairn quarantine list ${key}`],
    ),
    ...status.skipped_validators.map(
      ({ repository, validators }) =>
        `Versions for ${repository} skip ${validators.join(', ')}, because the plan says validate: false`,
    ),
    ...secrets.map(({ key, upstream_url: url }) => `${key} still needs its secret for ${url}: apply the plan again`),
    ...(last?.notes ?? []),
    ...differencesText(status),
    last &&
      `Round ${last.round} took ${duration(last.seconds)}: ${counted(last.files, 'file')} copied or changed, ${size(last.bytes)}, ${last.removed} removed, ${last.failed} failed`,
    state === 'copying' || state === 'planning'
      ? progressLine(status)
      : `${name}: ${state}${error ? `: ${error}` : ''}`,
    next && `The next round begins at ${next}`,
  ].filter((line) => typeof line === 'string')
  const head = rows.length > 0 ? [table(['FROM', 'TO', 'FILES', 'SIZE', 'WAITING', 'FAILED'], rows), ''] : []
  return [...head, ...lines.map(printable)].join('\n')
}

export function differencesText({
  name,
  rounds: [round],
  differences: { open, accepted, first },
}: ImportStatus): string[] {
  if (open + accepted === 0) return []
  const mayFinish = open === 0 && round?.is_last && round.differences
  return [
    `Differences from the source: ${open} open, ${accepted} accepted`,
    ...first.map(({ difference, reason }) => `  ${difference?.name}: ${reason}`),
    ...(open > first.length ? [`  and ${open - first.length} more: cairn import report ${name}`] : []),
    ...(mayFinish ? [`To finish: cairn import round ${name} --last`] : []),
  ]
}

export function reportText(name: string, line: ImportReportLine, platform: string): string {
  const { outcome, repository, path, reason, retry, difference } = line
  const accepting =
    difference &&
    (difference.is_accepted
      ? 'The plan accepts this'
      : inShellOf(platform, command`cairn import accept -- ${name} ${difference.name}`))
  const details = [reason, retry, accepting].flatMap((text) => (text === null ? [] : `    ${text}`))
  return [`${outcome}  ${repository}  ${path}`.trimEnd(), ...details].map(printable).join('\n')
}

export function progressLine({ progress, error }: Pick<ImportStatus, 'progress' | 'error'>): string {
  if (!progress) return printable(error ? `Waiting to try again: ${error}` : 'Waiting for its turn')
  const { repository, done, total, seconds_left: left } = progress
  const name = printable(repository).slice(0, 24)
  if (!total) return `Listing ${name}: ${done.files} files`
  const amounts = `${done.files}/${total.files} files, ${size(done.bytes)}/${size(total.bytes)}`
  return `${name}: ${amounts}${left === null ? '' : `, ${duration(left)} left`}`
}

function duration(seconds: number): string {
  if (seconds < 90) return `${seconds} s`
  const minutes = Math.round(seconds / 60)
  return minutes < 90 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}
