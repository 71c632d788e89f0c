/** The result of `cairn apply` in words: as text for a terminal, and as Markdown for a comment on a pull request. */
import type { ConfigurationChange, ConfigurationResult } from '../../protocol/rest/shapes/configuration.js'
import { counted } from '../terminal.js'

/** The problems have their files and lines in them. */
export type ApplyReport = Omit<ConfigurationResult, 'problems'> & { problems: string[] }

const LONGEST_TEXT = 300
/** A comment holds 65,536 characters at GitHub, and 32,768 at Bitbucket. A pipeline may add some of its own. */
export const MOST_MARKDOWN_BYTES = 32_000
const LONGEST_MARKDOWN_LINE = 1000
/** For the heading, the fences and the sentences about what was left out. */
const FRAME_BYTES = 1000
const ACTIONS = {
  create: { sign: '+', done: 'created' },
  update: { sign: '~', done: 'updated' },
  remove: { sign: '-', done: 'removed' },
}

export function reportText(report: ApplyReport, isDryRun: boolean): string {
  const end = report.problems.length > 0 ? [] : [...report.notes, summaryOf(report, isDryRun)]
  return textOf([...report.changes.flatMap(linesOf), ...end])
}

/**
 * Whatever comes from files or from the registry is inside of fences, where no Markdown, HTML or mention counts. If not everything fits,
 * problems and notes come first, then removals, then updates.
 */
export function reportMarkdown(report: ApplyReport, isDryRun: boolean): string {
  const { changes, notes, problems } = report
  let room = MOST_MARKDOWN_BYTES - FRAME_BYTES
  const block = (title: string, language: string, noun: string, items: string[][], share: number): string[] => {
    const shown: string[] = []
    const least = room - room * share
    for (const item of items) {
      const text = textOf(item.map(fenceable))
      if (room - Buffer.byteLength(text) - 1 < least) break
      room -= Buffer.byteLength(text) + 1
      shown.push(text)
    }
    const more = items.length - shown.length
    return [
      ...(items.length > 0 && title ? [`**${title}**`] : []),
      ...(shown.length > 0 ? [`\`\`\`\`${language}\n${shown.join('\n')}\n\`\`\`\``] : []),
      ...(more > 0
        ? [`Not shown here: ${counted(more, `more ${noun}`)}. The command lists all without \`--markdown\`.`]
        : []),
    ]
  }
  const single = (lines: string[]) => lines.map((line) => [line])
  const problemBlock = block('', 'text', 'problem', single(problems), changes.length > 0 ? 0.5 : 1)
  const noteBlock = block('Notes', 'text', 'note', single(problems.length > 0 ? [] : notes), 0.25)
  const sorted = ['remove', 'update', 'create'].flatMap((action) => changes.filter((one) => one.action === action))
  // Highlighters know `!` as the sign of a changed line.
  const differences = sorted.map((change) => linesOf(change).map((line) => line.replace(/^~/, '!')))
  const heading = problems.length > 0 ? counted(problems.length, 'problem') : summaryOf(report, isDryRun)
  const parts = [...problemBlock, ...block('', 'diff', 'change', differences, 1), ...noteBlock]
  return [`### Cairn: ${heading}`, ...parts].join('\n\n')
}

/** The fences have four backticks, so no line may have as many in a row. */
function fenceable(line: string): string {
  const short = line.length > LONGEST_MARKDOWN_LINE ? `${line.slice(0, LONGEST_MARKDOWN_LINE).toWellFormed()}…` : line
  return textOf([short]).replace(/```(?=`)/g, '``` ')
}

function linesOf({ action, noun, name, fields, is_consequence }: ConfigurationChange): string[] {
  const shown = (value: unknown) =>
    JSON.stringify(value, (_, one) =>
      typeof one === 'string' && one.length > LONGEST_TEXT ? `${one.slice(0, 60)}… (${one.length} characters)` : one,
    )
  return [
    `${ACTIONS[action].sign} ${noun} ${name}`.trimEnd() + (is_consequence ? ' (as a consequence)' : ''),
    ...fields.map(
      ({ field, before, after }) =>
        `    ${field}: ${action === 'update' ? `${shown(before)} -> ` : ''}${shown(action === 'remove' ? before : after)}`,
    ),
  ]
}

function summaryOf({ changes, unchanged, left_over }: ApplyReport, isDryRun: boolean): string {
  const counts = Object.entries(ACTIONS).map(
    ([verb, { done }]) => `${changes.filter(({ action }) => action === verb).length} ${isDryRun ? `to ${verb}` : done}`,
  )
  return `${changes.length === 0 ? 'No changes' : counts.join(', ')}, ${unchanged} unchanged${left_over ? `, ${left_over} left over` : ''}`
}

export function textOf(lines: readonly string[]): string {
  return lines.map((line) => line.replace(/[\p{Cc}\p{Cf}]+/gu, ' ')).join('\n')
}
