/** Rules in configuration files. The section `rules` has those with records of their own (rule-book.ts); the others are fields of what holds them. */

import { z } from 'zod'
import type { RuleRecord } from '../../../protocol/contract/records/rules.js'
import type { Format } from '../../../protocol/format/format.js'
import { ownFormatName } from '../../../protocol/format/own-name.js'
import { raisedNumber, stricterSetting, switchedTo } from '../../../protocol/rest/resources/measure.js'
import type { ConfigurationSection, FieldValues, OperationCall } from '../../../protocol/rest/resources/section.js'
import { newBlock, newMinimumAge, newReservedName, newThreshold } from '../../../protocol/rest/shapes/rules.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { readMoment } from '../../../protocol/runtime/moment.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { RulesInForce, type RulesInForceParts } from './in-force.js'
import { RuleBook, type RuleBookParts } from './rule-book.js'
import { rowOfRecord } from './rule-rows.js'

/** `field`: where an enforced rule of this kind belongs, if it has no record. */
const KINDS = {
  block: { operation: 'rules.block', body: newBlock, field: 'blocked of the repository' },
  reserved_name: { operation: 'rules.reserve', body: newReservedName, field: 'reserved_names of the repository' },
  minimum_age: {
    operation: 'rules.set_minimum_age',
    body: newMinimumAge,
    field: 'minimum_age_days of the repository or of safeguards',
  },
  advisories: { operation: 'rules.set_threshold', body: newThreshold, field: 'block_from of advisory_policy' },
}
const kindName = z.enum(['block', 'reserved_name', 'minimum_age', 'advisories'])

export function rehearse(parts: RulesInForceParts & RuleBookParts & { metadata: Metadata }): object {
  return { rulesInForce: new RulesInForce(parts), ruleBook: new RuleBook(parts) }
}

export function sections(parts: { metadata: Metadata; formats: readonly Format[] }): ConfigurationSection[] {
  const { metadata, formats } = parts
  const types = Object.values(KINDS).flatMap(({ body }) => Object.entries(body.shape))
  return [
    {
      name: 'safeguards',
      noun: 'safeguards',
      key: [],
      read: 'safeguards.get',
      update: 'safeguards.update',
      defaults: () => ({ undated: 'wait' }),
      measures: { minimum_age_days: raisedNumber, nothing_newer_than: stricterSetting(stopsEarlier) },
      // An emergency stop that begins later is no concern of the export.
      exported: (stored) => ({ ...stored, nothing_newer_than: stored.nothing_newer_than ?? undefined }),
      page: '/admin/safeguards',
    },
    {
      name: 'rules',
      noun: 'rule',
      key: ['kind'],
      describe: ({ kind, format, name, versions, digest, licence, project, repository }) =>
        [
          kind,
          format,
          name,
          versions,
          digest,
          licence,
          project && `in project ${project}`,
          repository && `in ${repository}`,
        ]
          .filter(Boolean)
          .join(' '),
      read: () => metadata.accessAll('rule').map((rule) => entryOf(rule, metadata)),
      create: 'rules.block',
      remove: 'rules.delete',
      covers: [...Object.values(KINDS).map(({ operation }) => operation), 'rules.block_list', 'rules.enforce'],
      omitted: ['platforms'],
      fields: { kind: { type: kindName }, ...Object.fromEntries(types.map(([name, type]) => [name, { type }])) },
      normalize: (rule) => normalized(rule, formats),
      calls: replacement,
      measures: { only_reports: switchedTo(false) },
      restricts: ({ project, repository }) => Object.entries({ projects: project, repositories: repository }),
      page: '/admin/safeguards',
    },
  ]
}

function stopsEarlier(stored: unknown, wanted: unknown): boolean {
  if (typeof stored !== 'string') return false
  return typeof wanted !== 'string' || stored < readMoment(wanted, 'nothing_newer_than')
}

function entryOf(rule: RuleRecord, metadata: Metadata): FieldValues {
  const { block, ...row } = rowOfRecord(rule)
  return { ...row, ...block, project: rule.project, repository: metadata.scope(rule.scope ?? '')?.key }
}

function normalized({ format, digest, ...rule }: FieldValues, formats: readonly Format[]): FieldValues {
  const kind = kindName.parse(rule.kind)
  if (!rule.only_reports && (rule.repository !== undefined || kind === 'minimum_age' || kind === 'advisories'))
    throw new RegistryError('invalid', `Unless it only reports, this rule is the field ${KINDS[kind].field}`)
  return {
    only_reports: false,
    ...rule,
    ...(typeof format === 'string' && rule.repository === undefined && { format: ownFormatName(formats, format) }),
    ...(typeof digest === 'string' && { digest: digest.toLowerCase().replace('sha256:', '') }),
  }
}

/** A rule cannot be changed. Its successor is added first, so that nothing gets through in between. */
function replacement({ kind, ...changed }: FieldValues, stored: FieldValues | undefined): OperationCall[] {
  const { operation, body } = KINDS[kindName.parse(kind ?? stored?.kind)]
  const kept = Object.fromEntries(Object.keys(body.shape).map((field) => [field, stored?.[field]]))
  return [{ operation, body: { ...kept, ...changed } }, ...(stored ? [{ operation: 'rules.delete' }] : [])]
}
