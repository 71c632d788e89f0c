/** Writes a plan as YAML, with comments that say what each setting does and what the survey found. */
import { Document, isMap, isScalar, isSeq, parseDocument } from 'yaml'
import type { ImportSurvey } from '../../protocol/rest/shapes/imports.js'
import { amount } from '../../protocol/runtime/amount.js'
import { plainYaml } from '../../protocol/runtime/pasted-yaml.js'
import type { ImportPlan } from './plan.js'

const HINTS: Readonly<Record<string, string>> = {
  source: 'Its credentials are stored encrypted at the primary, never in this file.',
  limits: 'The load on the source: requests at once, and a size such as 20MiB for each second.',
  every_minutes: 'The pause after which a round follows by itself, until the last one. 0: only when you ask.',
  deletions: 'Remove imported versions that the source has deleted. What was published here is never touched.',
  people:
    'Bring users, groups and rights where the source has them, before every round copies. Changes made here stay.',
  announce: 'Tell webhooks, plugins and subscribers about every imported version.',
  validate:
    'Send imported versions through plugins, signature policies and quarantine. Blocks and other rules apply in any case.',
  accept:
    'What may differ from the source after the last round: REPOSITORY or REPOSITORY/path, as the report names it.',
  repositories:
    '`from` is the name at the source, `key` the one here. `skip: true` leaves a repository out.\n' +
    'Several may have one key. A repository that was here before keeps its settings.',
}

export function planText(plan: ImportPlan, survey: ImportSurvey): string {
  const limits = { ...plan.limits, bytes_per_second: plan.limits.bytes_per_second ?? null }
  const document = new Document({ ...plan, limits }, { aliasDuplicateObjects: false })
  document.commentBefore = comment([
    `${survey.product}, as of ${survey.at.slice(0, 16)}Z: ${counted(survey)}.`,
    `The first round takes about ${Math.ceil(survey.seconds / 60)} min.`,
    ...survey.notes,
    'Nothing is written until you run: cairn import apply FILE',
  ])
  for (const { key } of isMap(document.contents) ? document.contents.items : []) {
    const hint = isScalar(key) ? HINTS[String(key.value)] : undefined
    if (isScalar(key) && hint) Object.assign(key, { spaceBefore: true, commentBefore: comment(hint.split('\n')) })
  }
  const entries = document.get('repositories')
  const found = new Map(survey.repositories.map((one) => [one.from, one]))
  for (const entry of isSeq(entries) ? entries.items : []) {
    const about = isMap(entry) ? found.get(String(entry.get('from'))) : undefined
    const lines = about ? [...(about.files > 0 ? [counted(about)] : []), ...about.notes] : []
    if (isMap(entry) && lines.length > 0) entry.commentBefore = comment(lines)
  }
  return document.toString({ lineWidth: 0 })
}

/** The text of a plan with another list of accepted names. Its comments stay. */
export function withAccepted(text: string, accept: readonly string[]): string {
  const document = parseDocument(plainYaml(text), { uniqueKeys: false })
  document.set('accept', document.createNode(accept))
  return document.toString({ lineWidth: 0 })
}

/** Returns a test for whether a sentence is among the comments of a plan, which the administrator has confirmed by applying it. */
export function saidIn(text: string): (sentence: string) => boolean {
  const lines = new Set(text.split(/[\r\n]/).map((line) => line.trim()))
  return (sentence) => lines.has(`#${comment([sentence])}`)
}

function counted({ files, bytes }: { files: number; bytes: number }): string {
  return `${files} ${files === 1 ? 'file' : 'files'}, ${amount(bytes)}`
}

/** Text from the source must not be able to break out of the YAML comment. */
function comment(lines: readonly string[]): string {
  return lines.map((line) => ` ${line.replace(/[\p{C}\p{Zl}\p{Zp}]+/gu, ' ')}`).join('\n')
}
