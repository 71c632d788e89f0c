/** Describes single rules as rows of the rules in force (in-force.ts). */

import type { BlockRule, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { RuleRecord, RuleTerms } from '../../../protocol/contract/records/rules.js'
import { blockedInWords } from '../../../protocol/rest/shapes/rule-words.js'
import type { RuleInForce, RuleOrigin } from '../../../protocol/rest/shapes/rules.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import { fingerprintOf } from '../../../protocol/stores/metadata/inherited-rules.js'

export const REGISTRY: RuleOrigin = { kind: 'registry', key: null }

export function row(kind: RuleInForce['kind'], origin: RuleOrigin, sentence: string): RuleInForce {
  return { id: null, kind, sentence, only_reports: false, origin, repositories: [], gaps: [] }
}

export function rowOfTerms(terms: RuleTerms, origin: RuleOrigin): RuleInForce {
  const described = (sentence: string) => row(terms.kind, origin, sentence)
  switch (terms.kind) {
    case 'block': {
      const copies = terms.block.isUnderAnyName ? ', or a copy under another name' : ''
      return { ...described(`Nobody gets ${blockedInWords(terms.block)}${copies}.`), block: terms.block }
    }
    case 'reserved_name':
      return { ...described(`Other registries are never asked for ${terms.name}.`), name: terms.name }
    case 'minimum_age': {
      const { days, exceptions } = terms
      const wait = `New versions from other registries wait ${days === 1 ? '1 day' : `${days} days`}`
      return { ...described(`${wait}${exceptFor(exceptions)}.`), days, exceptions }
    }
    case 'advisories': {
      const { blockFrom } = terms
      const more =
        blockFrom === 'malware' ? '' : `, or versions with a vulnerability of ${blockFrom} severity or higher`
      return { ...described(`Nobody gets packages that are known malware${more}.`), block_from: blockFrom }
    }
  }
}

/** `repository`: the key of the repository with the rule's scope. */
export function rowOfRecord(rule: RuleRecord, repository?: string): RuleInForce {
  const { id, terms, format, project, onlyReports } = rule
  const own: RuleOrigin = repository === undefined ? REGISTRY : { kind: 'repository', key: repository }
  const described = rowOfTerms(terms, project === undefined ? own : { kind: 'project', key: project })
  return { ...described, id, only_reports: onlyReports === true, ...(format !== undefined && { format }) }
}

/** A repository's own blocks and reserved names have no record, so their ids follow from their content. */
export function idOfOwn({ scope }: RepositoryRecord, rule: BlockRule | string): string {
  return sha256(scope + fingerprintOf(rule)).slice(0, 12)
}

export function exceptFor(exceptions: readonly string[]): string {
  return exceptions.length === 0 ? '' : `, except for ${someOf(exceptions)}`
}
