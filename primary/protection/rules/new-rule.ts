/** Checks a new rule, also one that only reports, so that enforcing it later cannot fail. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { RuleTerms } from '../../../protocol/contract/records/rules.js'
import { type Format, formatMissingError } from '../../../protocol/format/format.js'
import { ownFormatName } from '../../../protocol/format/own-name.js'
import { hasTagsForVersions } from '../../../protocol/format/tagged.js'
import { exceptionsIn } from '../../../protocol/registry/rules/minimum-age.js'
import { platformMark } from '../../../protocol/registry/rules/platform-mark.js'
import { parseRange } from '../../../protocol/registry/rules/range.js'
import { checkedExceptions } from '../../../protocol/registry/rules/safeguards.js'
import { whyUnfit, whyUnfitName } from '../../../protocol/registry/rules/unfit.js'
import { blockOf } from '../../../protocol/rest/shapes/rule-fields.js'
import { blockedInWords } from '../../../protocol/rest/shapes/rule-words.js'
import type { NewBlockList, NewRule } from '../../../protocol/rest/shapes/rules.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { REVIEW_DIGEST } from '../../../protocol/stores/metadata/review-mark.js'
import { readOnlySentence } from '../../../protocol/stores/snapshots/snapshot.js'
import type { RuleDraft } from './rule-book.js'

export interface NewRuleParts {
  metadata: Pick<Metadata, 'repository'>
  formats: readonly Format[]
}

/** Returns the rule, followed by those for the platforms of an image index. Throws `invalid`. */
export function checkedRules({ metadata, formats }: NewRuleParts, rule: NewRule): RuleDraft[] {
  const key = 'repository' in rule ? rule.repository : undefined
  const project = 'project' in rule ? rule.project : undefined
  const named = 'format' in rule ? ownFormatName(formats, rule.format) : undefined
  const record = key === undefined ? undefined : metadata.repository(key)
  if (key !== undefined && !record) throw invalid(`There is no repository ${key}`)
  if (record && project !== undefined) throw invalid('A rule belongs to a repository or to a project, not to both')
  if (record && named !== undefined && named !== record.format) throw invalid(`${key} has the format ${record.format}`)
  if (record?.snapshot && rule.kind !== 'block') throw invalid(readOnlySentence(record.key))
  const format = formats.find(({ name }) => name === (record?.format ?? named))
  if (record && !format) throw formatMissingError(record)
  if (named !== undefined && !format) throw invalid(`There is no format ${named}`)
  return termsOf(rule, format, record).map((terms) => ({
    terms,
    ...(record ? { scope: record.scope } : named !== undefined && { format: named }),
    ...(project !== undefined && { project }),
    ...(rule.only_reports && { onlyReports: true }),
  }))
}

/** Throws `invalid`, and names the block that is wrong. */
export function checkedBlocks(parts: NewRuleParts, { blocks, ...holder }: NewBlockList): RuleDraft[] {
  return blocks.flatMap((block, at) => {
    try {
      return checkedRules(parts, { kind: 'block', ...holder, ...block })
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind !== 'invalid') throw error
      throw invalid(`Nothing was blocked, because of block ${at + 1} (${blockedInWords(block)}): ${error.message}`)
    }
  })
}

function termsOf(rule: NewRule, format: Format | undefined, record: RepositoryRecord | undefined): RuleTerms[] {
  switch (rule.kind) {
    case 'block':
      return blockTerms(rule, format, record)
    case 'reserved_name':
      if (record?.type === 'local')
        throw invalid('A local repository looks nothing up: reserve names on a remote or virtual one')
      refuseUnfit(whyUnfitName(rule.name, needed(format)))
      return [{ kind: rule.kind, name: rule.name }]
    case 'minimum_age':
      if (record?.type === 'local')
        throw invalid('A minimum age is for what upstreams publish: set it on a remote or virtual one')
      if (record) exceptionsIn(rule.exceptions, format?.grammar ?? {})
      else checkedExceptions(rule.exceptions)
      return [{ kind: rule.kind, days: rule.days, exceptions: rule.exceptions }]
    case 'advisories':
      return [{ kind: rule.kind, blockFrom: rule.block_from }]
  }
}

function blockTerms(
  { name, versions, digest, licence, reason, platforms = [] }: NewRule & { kind: 'block' },
  format: Format | undefined,
  record: RepositoryRecord | undefined,
): RuleTerms[] {
  const block = blockOf({ name, versions, digest, licence, reason })
  if ((name ?? versions ?? digest ?? licence) === undefined)
    throw invalid('A block needs a name, versions, digest or licence')
  if (block.digest === REVIEW_DIGEST) throw invalid('No file has this digest')
  const known = (name ?? versions) === undefined ? format : needed(format)
  if (known) refuseUnfit(whyUnfit(block, known, record?.type))
  if (versions !== undefined) parseRange(versions, known?.grammar ?? {})
  if (platforms.length > 0 && !/^sha\d+:\w+$/.test(versions ?? ''))
    throw invalid('Only the block of an image index, named by its digest, has platforms')
  const ofPlatform = (platformMark(versions ?? '') + reason).slice(0, 1000)
  const isImage =
    !record && name !== undefined && known && hasTagsForVersions(known) && /^sha\d+:\w+$/.test(versions ?? '')
  if (isImage) block.isUnderAnyName = true
  return [block, ...platforms.map((one) => ({ ...block, versions: one, reason: ofPlatform }))].map((one) => ({
    kind: 'block',
    block: one,
  }))
}

/** The same name can mean different packages in different ecosystems. */
function needed(format: Format | undefined): Format {
  if (!format) throw invalid('Name the format of the package')
  return format
}

function refuseUnfit(sentence: string | undefined): void {
  if (sentence !== undefined) throw invalid(sentence)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'rule_invalid' })
}
