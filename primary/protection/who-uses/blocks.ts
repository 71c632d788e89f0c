/**
 * Blocks the subject of a who-uses question everywhere. The block is a rule of the registry, which every repository of the format inherits,
 * also one that is made later. Unblocking also removes equal blocks of projects and repositories, such as those that earlier versions of
 * Cairn made in place of one rule.
 */

import type { z } from 'zod'
import type { VersionSpan } from '../../../protocol/contract/records/advisory.js'
import type { BlockRule, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { RuleRecord } from '../../../protocol/contract/records/rules.js'
import { hasPlatformMark } from '../../../protocol/registry/rules/platform-mark.js'
import { parseRange } from '../../../protocol/registry/rules/range.js'
import { enforcedBlocks, ownBlocks } from '../../../protocol/registry/rules/review.js'
import { whyUnfit } from '../../../protocol/registry/rules/unfit.js'
import { FORMER_UNBLOCK_NAMES, withFormerFields } from '../../../protocol/rest/shapes/former-names.js'
import type { blockedShape, whoUsesShape } from '../../../protocol/rest/shapes/who-uses.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { RuleBook, RuleDraft } from '../rules/rule-book.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import { blockedDigests, formerlyTagged, imageRules, rulesOfImages } from './image-blocks.js'
import { digestsOf } from './tagged.js'
import type { FoundUse } from './uses.js'

export interface BlockParts {
  metadata: Pick<Metadata, 'repositories' | 'accessAll'>
  ruleBook: RuleBook
}

type BlockChange = z.input<typeof blockedShape>
type BlockState = Pick<
  z.input<typeof whoUsesShape>,
  'blocked_in' | 'partly_blocked_in' | 'name_blocked_in' | 'blocked_earlier' | 'can_unblock' | 'block_reach'
>

/** The longest range that REST takes in a rule. */
const LONGEST_RANGE = 300

/** The local and remote repositories that a question is about. */
export function concernedBy({ metadata }: Pick<BlockParts, 'metadata'>, { packages }: UseQuestion): RepositoryRecord[] {
  const formats = new Set(packages.map(({ format }) => format.name))
  return metadata.repositories().filter(({ type, format }) => type !== 'virtual' && formats.has(format))
}

/** An image counts as blocked only where its index and all its platforms are. `meant`: the formats that a new block would be for. */
export function blockStateIn(
  records: readonly RepositoryRecord[],
  question: UseQuestion,
  meant: readonly { name: string }[],
): BlockState {
  const states = records.map((record) => {
    const [image, rules] = [imageIn(question, record.format), enforcedBlocks(record.rules)]
    if (!image)
      return {
        key: record.key,
        isWhole: rulesOf(question, record.format, rules).length > 0,
        isPart: false,
        earlier: [],
      }
    const [all, blocked] = [digestsOf(image), blockedDigests(image, rules)]
    const isPart = all.some((digest) => blocked.has(digest))
    const isWhole = isPart && all.every((digest) => blocked.has(digest))
    return { key: record.key, isWhole, isPart, earlier: formerlyTagged(image, rules) }
  })
  return {
    blocked_in: states.filter(({ isWhole }) => isWhole).map(({ key }) => key),
    partly_blocked_in: states.filter(({ isWhole, isPart }) => isPart && !isWhole).map(({ key }) => key),
    name_blocked_in: records.filter((record) => blocksWholeName(question, record)).map(({ key }) => key),
    blocked_earlier: [...new Set(states.flatMap(({ earlier }) => earlier))],
    block_reach: {
      repositories: records.filter(({ format }) => meant.some(({ name }) => name === format)).map(({ key }) => key),
      every_version_of: [
        ...new Set(question.packages.filter((one) => isWholeName(question, one)).map(({ name }) => name)),
      ],
    },
    can_unblock: records.some(({ format, rules }) => liftedBy(question, format, enforcedBlocks(rules)).length > 0),
  }
}

function isWholeName({ advisories }: UseQuestion, { format, versions = '*', extent }: AffectedPackage): boolean {
  return advisories.length === 0 ? versions === '*' : extent === 'all' && !format.advisories?.distribution
}

/** Whether the question is about some versions of a package, and a rule blocks all of them by the name alone. */
function blocksWholeName({ advisories, packages }: UseQuestion, record: RepositoryRecord): boolean {
  const affected = packages.find(({ format }) => format.name === record.format)
  if (advisories.length > 0 || affected?.versions === undefined) return false
  return enforcedBlocks(record.rules).some(
    ({ name, versions, digest, licence }) => name === affected.name && (versions ?? digest ?? licence) === undefined,
  )
}

export interface BlockRequest {
  /** The versions that were found. */
  stored: readonly FoundUse[]
  reason: string
  by: string
  onlyReports: boolean
}

/** The reply names the repositories that the block reaches now. undefined: no rule can express the question. */
export async function block(
  parts: BlockParts,
  question: UseQuestion,
  { stored, reason, by, onlyReports }: BlockRequest,
): Promise<BlockChange | undefined> {
  const said = question.advisories[0] ? `${question.advisories[0].id}: ${reason}` : reason
  const blocks = question.packages.flatMap((affected) => {
    const rules = affected.images
      ? imageRules(affected, said)
      : rulesFor(question, affected, stored).map((rule) => ({ ...rule, reason: said }))
    return rules.map((rule) => ({ rule, format: affected.format }))
  })
  if (blocks.length === 0) return undefined
  for (const { rule, format } of blocks) checkBlock(question, rule, format)
  const drafts = blocks.map(
    ({ rule, format }): RuleDraft => ({
      terms: { kind: 'block', block: rule },
      format: format.name,
      ...(onlyReports && { onlyReports }),
    }),
  )
  const digests = question.packages.flatMap(digestsOf)
  // The platforms of an index that has been deleted are not known any more, so their rules stay.
  const isRenewed = ({ reason: told, versions = '' }: BlockRule) => !hasPlatformMark(told) || digests.includes(versions)
  const isReplaced = (rule: RuleRecord) =>
    (rule.project ?? rule.scope) === undefined &&
    (rule.onlyReports === true || !onlyReports) &&
    rulesOf(question, rule.format, blocksIn([rule])).some(isRenewed)
  const [id] = await parts.ruleBook.add(drafts, by, isReplaced)
  const reached = concernedBy(parts, question).filter(({ format }) => drafts.some((draft) => draft.format === format))
  const unseen = question.packages.flatMap((affected) => affected.unseen ?? [])
  return {
    repositories: reached.map(({ key }) => key),
    ...(typeof id === 'string' && { rule: id }),
    ...(digests.length > 0 && { blocked_images: digests }),
    ...(unseen.length > 0 && { unseen_images: unseen }),
  }
}

/** A rule that a repository could not read would make it unusable, also one that is made later. Throws `invalid`. */
function checkBlock({ advisories }: UseQuestion, rule: BlockRule, format: AffectedPackage['format']): void {
  if (rule.versions !== undefined) parseRange(rule.versions, format.grammar ?? {})
  const unfit = advisories.length === 0 && whyUnfit(rule, format)
  if (unfit) throw new RegistryError('invalid', unfit, { code: 'rule_invalid' })
}

/** The reply names the repositories that had such a block. */
export async function unblock(parts: BlockParts, question: UseQuestion, by: string): Promise<BlockChange> {
  const { metadata, ruleBook } = parts
  const concerned = concernedBy(parts, question)
  const images = concerned.flatMap((record) => {
    const [image, all] = [imageIn(question, record.format), enforcedBlocks(record.rules)]
    if (!image) return []
    const lifted = liftedBy(question, record.format, all)
    const kept = blockedDigests(
      image,
      all.filter((rule) => !lifted.includes(rule)),
    )
    // Rules have no order of their own, so the index is put before its platforms.
    const unblocked = blockedDigests(image, lifted)
    const digests = [...new Set([...digestsOf(image).filter((digest) => unblocked.has(digest)), ...unblocked])]
    return {
      unblocked: digests.filter((digest) => !kept.has(digest)),
      kept: [...digestsOf(image), ...digests].filter((digest) => kept.has(digest)),
    }
  })
  const having = (blocksOf: typeof ownBlocks) =>
    concerned.filter(({ format, rules }) => liftedBy(question, format, blocksOf(rules)).length > 0)
  const [repositories, owners] = [having(enforcedBlocks).map(({ key }) => key), having(ownBlocks)]
  const records = liftedRecords(metadata, question)
  await ruleBook.removeRecords(({ id }) => records.some((one) => one.id === id), by)
  for (const record of owners)
    await ruleBook.removeOwnBlocks(record, (own) => liftedBy(question, record.format, own), by)
  if (images.length === 0) return { repositories }
  return withFormerFields(FORMER_UNBLOCK_NAMES, {
    repositories,
    unblocked_images: [...new Set(images.flatMap(({ unblocked }) => unblocked))],
    blocked_images: [...new Set(images.flatMap(({ kept }) => kept))],
  })
}

/** The rules of the registry and of projects that unblocking removes. */
function liftedRecords(metadata: BlockParts['metadata'], question: UseQuestion): RuleRecord[] {
  return [...new Set(question.packages.map(({ format }) => format.name))].flatMap((format) => {
    const records = metadata.accessAll('rule').filter((rule) => rule.format === format)
    const lifted = liftedBy(question, format, blocksIn(records))
    return records.filter(({ terms }) => terms.kind === 'block' && lifted.includes(terms.block))
  })
}

function blocksIn(records: readonly RuleRecord[]): BlockRule[] {
  return records.flatMap(({ terms }) => (terms.kind === 'block' ? [terms.block] : []))
}

function imageIn({ packages }: UseQuestion, format: string | undefined): AffectedPackage | undefined {
  return packages.find((affected) => affected.images && affected.format.name === format)
}

/** The rules that a block of this question has made. `earlier`: as in `rulesOfImages`. */
function rulesOf(
  question: UseQuestion,
  format: string | undefined,
  rules: readonly BlockRule[],
  earlier: readonly string[] = [],
): BlockRule[] {
  const image = imageIn(question, format)
  return image ? rulesOfImages(image, rules, earlier) : rules.filter((rule) => isRuleOf(question, format, rule))
}

/** The rules that unblocking removes. */
function liftedBy(question: UseQuestion, format: string, rules: readonly BlockRule[]): BlockRule[] {
  const image = imageIn(question, format)
  return rulesOf(question, format, rules, image && formerlyTagged(image, rules))
}

function isRuleOf({ advisories, packages }: UseQuestion, format: string | undefined, rule: BlockRule): boolean {
  const inFormat = packages.filter((affected) => affected.format.name === format)
  if (advisories.length > 0)
    return inFormat.length > 0 && advisories.some(({ id }) => rule.reason.startsWith(`${id}: `))
  const affected = inFormat.find(({ name }) => name === rule.name)
  const isNamed = affected !== undefined && rule.versions === affected.versions
  return isNamed && rule.digest === undefined && rule.licence === undefined
}

function rulesFor({ advisories }: UseQuestion, affected: AffectedPackage, stored: readonly FoundUse[]) {
  const { name, format, versions } = affected
  if (advisories.length === 0) return [{ name, ...(versions !== undefined && { versions }) }]
  // Advisories of distributions name source packages and releases, which rules do not know.
  if (format.advisories?.distribution) {
    const found = stored.filter((one) => one.affected === affected && one.isCertain).map(({ details }) => details.shown)
    return [
      ...new Map(
        found.map((one) => [`${one.package} ${one.version}`, { name: one.package, versions: one.version }]),
      ).values(),
    ]
  }
  if (affected.extent === 'all') return [{ name }]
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
