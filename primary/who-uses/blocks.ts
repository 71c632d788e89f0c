/**
 * Blocks what somebody asked about in every repository of its format, with ordinary rules. They stand on each repository's page, and nodes
 * of every release enforce them.
 */
import type { VersionSpan } from '../../protocol/advisories/advisory.js'
import { MAX_RULES } from '../../protocol/api/rules.js'
import { RegistryError } from '../../protocol/errors.js'
import { namesOnlyDigests } from '../../protocol/format/tagged.js'
import type { Metadata } from '../../protocol/ports.js'
import type { BlockRule, RepositoryRecord } from '../../protocol/records.js'
import { NO_RULES, ownBlocks } from '../../protocol/rules/review.js'
import type { Repositories } from '../packages/repositories/repositories.js'
import type { Suspect, UseQuestion } from './suspects.js'
import type { FoundUse } from './users.js'

export interface BlockParts {
  metadata: Pick<Metadata, 'repositories'>
  repositories: Pick<Repositories, 'update'>
}

/** The longest range that REST takes in a rule. */
const LONGEST_RANGE = 300
/** The longest tag. With it, a reason still fits into a rule. */
const LONGEST_MARK = 128

/** The local and remote repositories that a question is about. */
export function concernedBy({ metadata }: Pick<BlockParts, 'metadata'>, { suspects }: UseQuestion): RepositoryRecord[] {
  const formats = new Set(suspects.map(({ format }) => format.name))
  return metadata.repositories().filter(({ type, format }) => type !== 'virtual' && formats.has(format))
}

export function isBlockedIn(record: RepositoryRecord, question: UseQuestion): boolean {
  return ownBlocks(record.rules).some((rule) => isRuleOf(question, record, rule))
}

/** `held`: the versions that were found. Returns the keys of the repositories that block them now. */
export async function block(
  parts: BlockParts,
  question: UseQuestion,
  { held, reason, by }: { held: readonly FoundUse[]; reason: string; by: string },
): Promise<string[]> {
  const said = question.advisories[0] ? `${question.advisories[0].id}: ${reason}` : reason
  return await change(
    parts,
    question,
    by,
    (record) =>
      question.suspects
        .filter(({ format }) => format.name === record.format)
        .flatMap((suspect) =>
          rulesFor(question, suspect, held).map((rule) => ({ ...rule, reason: tagMark(suspect) + said })),
        ),
    (record, rule) => isRuleOf(question, record, rule),
  )
}

/** Returns the keys of the repositories that had such a block. */
export function unblock(parts: BlockParts, question: UseQuestion, by: string): Promise<string[]> {
  const isOfTag = (record: RepositoryRecord, { name, reason }: BlockRule) =>
    question.suspects.some(
      (one) =>
        one.format.name === record.format &&
        one.name === name &&
        tagMark(one) !== '' &&
        reason.startsWith(tagMark(one)),
    )
  return change(
    parts,
    question,
    by,
    () => [],
    (record, rule) => isRuleOf(question, record, rule) || isOfTag(record, rule),
  )
}

/** The reason of a block begins with the tag that was named, so that the same words lift the block after the tag has moved. */
function tagMark({ digests, versions = '' }: Suspect): string {
  return digests && !namesOnlyDigests(versions) ? `Tag ${versions.slice(0, LONGEST_MARK)}: ` : ''
}

async function change(
  parts: BlockParts,
  question: UseQuestion,
  by: string,
  rulesIn: (record: RepositoryRecord) => BlockRule[],
  isReplaced: (record: RepositoryRecord, rule: BlockRule) => boolean,
): Promise<string[]> {
  const changed = concernedBy(parts, question).filter(
    (one) => rulesIn(one).length > 0 || ownBlocks(one.rules).some((rule) => isReplaced(one, rule)),
  )
  for (const { key } of changed)
    await parts.repositories.update(
      key,
      (record) => {
        const others = ownBlocks(record.rules).filter((rule) => !isReplaced(record, rule))
        const blocked = [...others, ...rulesIn(record)]
        if (blocked.length > MAX_RULES)
          throw new RegistryError('conflict', `${key} would have more than ${MAX_RULES} blocks`)
        return { rules: { ...(record.rules ?? NO_RULES), blocked } }
      },
      by,
    )
  return changed.map(({ key }) => key)
}

function isRuleOf({ advisories, suspects }: UseQuestion, record: RepositoryRecord, rule: BlockRule): boolean {
  if (advisories.length > 0) return advisories.some(({ id }) => rule.reason.startsWith(`${id}: `))
  const suspect = suspects.find(({ format, name }) => format.name === record.format && name === rule.name)
  const isNamed = suspect && (rule.versions === suspect.versions || suspect.digests?.has(rule.versions ?? ''))
  return isNamed === true && rule.digest === undefined && rule.licence === undefined
}

function rulesFor({ advisories }: UseQuestion, suspect: Suspect, held: readonly FoundUse[]) {
  const { name, format, versions, digests } = suspect
  if (digests) return [...digests].map((digest) => ({ name, versions: digest }))
  if (advisories.length === 0) return [{ name, ...(versions !== undefined && { versions }) }]
  // Advisories of distributions name source packages and releases, which rules do not know.
  if (format.advisories?.distribution) {
    const found = held.filter((one) => one.suspect === suspect && one.isCertain).map(({ details }) => details.shown)
    return [
      ...new Map(
        found.map((one) => [`${one.package} ${one.version}`, { name: one.package, versions: one.version }]),
      ).values(),
    ]
  }
  if (suspect.extent === 'all') return [{ name }]
  const entries = advisories
    .flatMap(({ affected }) => affected)
    .filter((one) => one.format === format.name && one.name === name)
  const ranges = [
    ...entries.flatMap(({ spans }) => spans.map(rangeOf)),
    ...joined(entries.flatMap((one) => one.versions)),
  ]
  return [...new Set(ranges)].map((range) => ({ name, versions: range }))
}

function rangeOf({ from, fixed, limit, last }: VersionSpan): string {
  const before = fixed ?? limit
  const end = before === undefined ? last && `<=${last}` : `<${before}`
  return [from && `>=${from}`, end].filter(Boolean).join(' ')
}

function joined(versions: readonly string[]): string[] {
  const lines: string[] = []
  for (const version of versions) {
    const last = lines.at(-1)
    if (last !== undefined && last.length + version.length < LONGEST_RANGE)
      lines[lines.length - 1] = `${last} ${version}`
    else lines.push(version)
  }
  return lines
}
