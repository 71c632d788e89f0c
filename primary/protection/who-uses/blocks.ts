/**
 * Blocks the subject of a who-uses question in every repository of its format. The blocks are ordinary rules, so they appear on each
 * repository's page, and nodes of every version of Cairn enforce them.
 */

import type { z } from 'zod'
import type { VersionSpan } from '../../../protocol/advisories/advisory.js'
import { FORMER_UNBLOCK_NAMES, withFormerFields } from '../../../protocol/api/former-names.js'
import { MAX_RULES } from '../../../protocol/api/rules.js'
import type { blockedShape, whoUsesShape } from '../../../protocol/api/shapes/who-uses.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { BlockRule, RepositoryRecord } from '../../../protocol/records/repositories.js'
import { hasPlatformMark } from '../../../protocol/rules/platform-mark.js'
import { NO_RULES, ownBlocks } from '../../../protocol/rules/review.js'
import type { Repositories } from '../../packages/repositories/repositories.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import { blockedDigests, formerlyTagged, imageRules, rulesOfImages } from './image-blocks.js'
import { digestsOf } from './tagged.js'
import type { FoundUse } from './uses.js'

export interface BlockParts {
  metadata: Pick<Metadata, 'repositories'>
  repositories: Pick<Repositories, 'update'>
}

type BlockChange = z.input<typeof blockedShape>
type BlockState = Pick<
  z.input<typeof whoUsesShape>,
  'blocked_in' | 'partly_blocked_in' | 'name_blocked_in' | 'blocked_earlier' | 'can_unblock'
>

/** The longest range that REST takes in a rule. */
const LONGEST_RANGE = 300

/** The local and remote repositories that a question is about. */
export function concernedBy({ metadata }: Pick<BlockParts, 'metadata'>, { packages }: UseQuestion): RepositoryRecord[] {
  const formats = new Set(packages.map(({ format }) => format.name))
  return metadata.repositories().filter(({ type, format }) => type !== 'virtual' && formats.has(format))
}

/** An image counts as blocked only where its index and all its platforms are. */
export function blockStateIn(records: readonly RepositoryRecord[], question: UseQuestion): BlockState {
  const states = records.map((record) => {
    const [image, rules] = [imageIn(question, record), ownBlocks(record.rules)]
    if (!image) return { key: record.key, isWhole: rulesOf(question, record).length > 0, isPart: false, earlier: [] }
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
    can_unblock: records.some((record) => liftedBy(question, record).length > 0),
  }
}

/** Whether the question is about some versions of a package, and a rule blocks all of them by the name alone. */
function blocksWholeName({ advisories, packages }: UseQuestion, record: RepositoryRecord): boolean {
  const affected = packages.find(({ format }) => format.name === record.format)
  if (advisories.length > 0 || affected?.versions === undefined) return false
  return ownBlocks(record.rules).some(
    ({ name, versions, digest, licence }) => name === affected.name && (versions ?? digest ?? licence) === undefined,
  )
}

/** `stored`: the versions that were found. The reply names the repositories that block them now. */
export async function block(
  parts: BlockParts,
  question: UseQuestion,
  { stored, reason, by }: { stored: readonly FoundUse[]; reason: string; by: string },
): Promise<BlockChange> {
  const said = question.advisories[0] ? `${question.advisories[0].id}: ${reason}` : reason
  const rulesIn = (record: RepositoryRecord) =>
    question.packages
      .filter(({ format }) => format.name === record.format)
      .flatMap((affected) =>
        affected.images
          ? imageRules(affected, said)
          : rulesFor(question, affected, stored).map((rule) => ({ ...rule, reason: said })),
      )
  const digests = question.packages.flatMap(digestsOf)
  // The platforms of an index that has been deleted are not known any more, so their rules stay.
  const isRenewed = ({ reason: told, versions = '' }: BlockRule) => !hasPlatformMark(told) || digests.includes(versions)
  const replacedIn = (record: RepositoryRecord) => rulesOf(question, record).filter(isRenewed)
  const repositories = await change(parts, question, by, rulesIn, replacedIn)
  const unseen = question.packages.flatMap((affected) => affected.unseen ?? [])
  return {
    repositories,
    ...(digests.length > 0 && { blocked_images: digests }),
    ...(unseen.length > 0 && { unseen_images: unseen }),
  }
}

/** The reply names the repositories that had such a block. */
export async function unblock(parts: BlockParts, question: UseQuestion, by: string): Promise<BlockChange> {
  const liftedIn = (record: RepositoryRecord) => liftedBy(question, record)
  const images = concernedBy(parts, question).flatMap((record) => {
    const image = imageIn(question, record)
    if (!image) return []
    const lifted = liftedIn(record)
    const kept = blockedDigests(image, without(record, lifted))
    const digests = [...blockedDigests(image, lifted)]
    return {
      unblocked: digests.filter((digest) => !kept.has(digest)),
      kept: [...digestsOf(image), ...digests].filter((digest) => kept.has(digest)),
    }
  })
  const repositories = await change(parts, question, by, () => [], liftedIn)
  if (images.length === 0) return { repositories }
  return withFormerFields(FORMER_UNBLOCK_NAMES, {
    repositories,
    unblocked_images: [...new Set(images.flatMap(({ unblocked }) => unblocked))],
    blocked_images: [...new Set(images.flatMap(({ kept }) => kept))],
  })
}

async function change(
  parts: BlockParts,
  question: UseQuestion,
  by: string,
  addedIn: (record: RepositoryRecord) => BlockRule[],
  removedIn: (record: RepositoryRecord) => BlockRule[],
): Promise<string[]> {
  const changed = concernedBy(parts, question).filter((one) => addedIn(one).length > 0 || removedIn(one).length > 0)
  for (const { key } of changed)
    await parts.repositories.update(
      key,
      (record) => {
        const blocked = [...without(record, removedIn(record)), ...addedIn(record)]
        if (blocked.length > MAX_RULES)
          throw new RegistryError(
            'conflict',
            `${key} would have more than ${MAX_RULES} blocks. Remove some, or block the whole name, which takes one`,
          )
        return { rules: { ...(record.rules ?? NO_RULES), blocked } }
      },
      by,
    )
  return changed.map(({ key }) => key)
}

function without(record: RepositoryRecord, removed: readonly BlockRule[]): BlockRule[] {
  return ownBlocks(record.rules).filter((rule) => !removed.includes(rule))
}

function imageIn({ packages }: UseQuestion, record: RepositoryRecord): AffectedPackage | undefined {
  return packages.find(({ format, images }) => images && format.name === record.format)
}

/** The rules that a block of this question has made. `earlier`: as in `rulesOfImages`. */
function rulesOf(question: UseQuestion, record: RepositoryRecord, earlier: readonly string[] = []): BlockRule[] {
  const [image, rules] = [imageIn(question, record), ownBlocks(record.rules)]
  return image ? rulesOfImages(image, rules, earlier) : rules.filter((rule) => isRuleOf(question, record, rule))
}

/** The rules that unblocking removes. */
function liftedBy(question: UseQuestion, record: RepositoryRecord): BlockRule[] {
  const image = imageIn(question, record)
  return rulesOf(question, record, image && formerlyTagged(image, ownBlocks(record.rules)))
}

function isRuleOf({ advisories, packages }: UseQuestion, record: RepositoryRecord, rule: BlockRule): boolean {
  if (advisories.length > 0) return advisories.some(({ id }) => rule.reason.startsWith(`${id}: `))
  const affected = packages.find(({ format, name }) => format.name === record.format && name === rule.name)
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
