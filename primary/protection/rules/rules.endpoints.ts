/** REST endpoints that list the rules in force, and that add, enforce and remove single rules. */
import { isDeepStrictEqual } from 'node:util'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { originInWords } from '../../../protocol/rest/shapes/rule-words.js'
import {
  addedBlocks,
  type NewRule,
  newBlock,
  newBlockList,
  newMinimumAge,
  newReservedName,
  newThreshold,
  type RuleInForce,
  ruleList,
  ruleShape,
} from '../../../protocol/rest/shapes/rules.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { RulesInForce } from './in-force.js'
import { checkedBlocks, checkedRules, type NewRuleParts } from './new-rule.js'
import type { RuleBook, RuleDraft } from './rule-book.js'
import { rowOfRecord } from './rule-rows.js'

export interface RuleEndpointParts extends NewRuleParts {
  metadata: Pick<Metadata, 'repository' | 'scope' | 'access'>
  gate: Gate
  rulesInForce: RulesInForce
  ruleBook: RuleBook
}

type AuditNote = Record<string, unknown>

const RULES = `${API}/rules` as const

export function ruleEndpoints(parts: RuleEndpointParts) {
  const { metadata, gate, rulesInForce, ruleBook } = parts
  return [
    endpoint({
      name: 'rules.list',
      method: 'GET',
      path: RULES,
      summary: 'Lists the rules of the registry, of projects and of all repositories, with where each one applies',
      access: 'auditor',
      reply: ruleList,
      handle: async () => ({ items: rulesInForce.all() }),
    }),
    endpoint({
      name: 'rules.in_force',
      method: 'GET',
      path: `${API}/repositories/{key}/rules`,
      summary: 'Lists the rules in force for a repository, each with its origin. Members count if you may audit them',
      access: { repository: 'audit' },
      reply: ruleList,
      handle: async ({ repository, principal }) => ({
        items: rulesInForce.of(repository, (member) => gate.decide(principal, 'audit', member).allowed),
      }),
    }),
    ...newRuleEndpoints(parts),
    endpoint({
      name: 'rules.enforce',
      method: 'POST',
      path: `${RULES}/{id}/enforce`,
      summary: 'Turns a rule that only reports into one that refuses',
      access: 'administrator',
      reply: ruleShape,
      handle: async ({ params: { id }, principal, note }) => {
        const draft = metadata.access('rule', id)
        return noted(note, ruleOf(parts, await ruleBook.enforce(id, principal.name), draft))
      },
    }),
    endpoint({
      name: 'rules.delete',
      method: 'DELETE',
      path: `${RULES}/{id}`,
      summary: 'Removes one block, one reserved name, or a rule that only reports',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params: { id }, principal, note }) => {
        noted(note, ruleOf(parts, id))
        await ruleBook.remove(id, principal.name)
      },
    }),
  ]
}

function newRuleEndpoints(parts: RuleEndpointParts) {
  const adding = { method: 'POST', access: 'administrator', reply: ruleShape, status: 201 } as const
  const add = async (rule: NewRule, by: string, note: AuditNote) => {
    const drafts = checkedRules(parts, rule)
    const [id = null] = await parts.ruleBook.add(drafts, by)
    return noted(note, ruleOf(parts, id, drafts[0]))
  }
  return [
    endpoint({
      ...adding,
      name: 'rules.block',
      path: `${RULES}/blocks`,
      summary: 'Adds one block to the registry, a project or a repository, and leaves the others as they are',
      body: newBlock,
      handle: ({ body, principal, note }) => add({ kind: 'block', ...body }, principal.name, note),
    }),
    endpoint({
      ...adding,
      name: 'rules.block_list',
      path: `${RULES}/block-list`,
      summary: 'Adds many blocks to the registry, a project or a repository: all of them, or none if one is invalid',
      body: newBlockList,
      reply: addedBlocks,
      handle: async ({ body, principal, note }) => {
        const drafts = checkedBlocks(parts, body)
        const ids = (await parts.ruleBook.add(drafts, principal.name)).filter((id) => id !== null)
        const { repositories, origin, sentence, only_reports } = ruleOf(parts, ids[0] ?? null)
        const what = `${ids.length} blocks${only_reports ? ' that only report' : ''}`
        Object.assign(note, { rule: sentence, holder: originInWords(origin), what })
        return { ids, only_reports, repositories }
      },
    }),
    endpoint({
      ...adding,
      name: 'rules.reserve',
      path: `${RULES}/reserved-names`,
      summary: 'Reserves one name for the registry, a project or a repository, and leaves the others as they are',
      body: newReservedName,
      handle: ({ body, principal, note }) => add({ kind: 'reserved_name', ...body }, principal.name, note),
    }),
    endpoint({
      ...adding,
      name: 'rules.set_minimum_age',
      path: `${RULES}/minimum-age`,
      summary: 'Sets the minimum age of the registry or of a repository, or tries one in the mode that only reports',
      body: newMinimumAge,
      handle: ({ body, principal, note }) => add({ kind: 'minimum_age', ...body }, principal.name, note),
    }),
    endpoint({
      ...adding,
      name: 'rules.set_threshold',
      path: `${RULES}/advisories`,
      summary: 'Sets the severity from which advisories block, or tries one in the mode that only reports',
      body: newThreshold,
      handle: ({ body, principal, note }) => add({ kind: 'advisories', ...body }, principal.name, note),
    }),
  ]
}

/** A rule that has become a setting has no id, and is found by the kind and the origin of its draft. */
function ruleOf({ metadata, rulesInForce }: RuleEndpointParts, id: string | null, draft?: RuleDraft): RuleInForce {
  const wanted =
    draft && rowOfRecord({ ...draft, id: '', createdAt: '', createdBy: '' }, metadata.scope(draft.scope ?? '')?.key)
  const isMeant = (rule: RuleInForce) =>
    rule.id === null && rule.kind === wanted?.kind && isDeepStrictEqual(rule.origin, wanted.origin)
  const found = id === null ? rulesInForce.all().find(isMeant) : rulesInForce.one(id)
  if (!found) throw new RegistryError('missing', `There is no rule ${id}`)
  return found
}

function noted(note: AuditNote, rule: RuleInForce): RuleInForce {
  const { sentence, origin, only_reports: onlyReports } = rule
  const what = onlyReports ? 'a rule that only reports' : 'a rule'
  Object.assign(note, { rule: sentence, holder: originInWords(origin), what })
  return rule
}
