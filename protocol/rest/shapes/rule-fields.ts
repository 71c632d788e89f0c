/** Repository rules as fields of a repository in the REST API, without those that it inherits. A field that is sent replaces the old value completely. */

import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type { Digest } from '../../contract/records/files.js'
import { NO_RULES, type RepositoryRecord, type RepositoryRules } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import { ownBlocks } from '../../registry/rules/review.js'
import { whyUnfit, whyUnfitName } from '../../registry/rules/unfit.js'
import { RegistryError } from '../../runtime/errors.js'
import { withoutInherited } from '../../stores/metadata/inherited-rules.js'
import { FORMER_RULE_NAMES, withFormerFieldsAsRead, withFormerSchemas } from './former-names.js'

export const MAX_RULES = 1000

export const ruleGlob = z.string().trim().min(1).max(300)

export const blockFields = {
  name: ruleGlob.optional().meta({ description: 'Glob over package names' }),
  versions: ruleGlob
    .optional()
    .meta({ description: 'Versions, also with "*", and comparisons: ">=1.0 <1.4.2". One of those, or all of these' }),
  digest: z
    .string()
    .regex(/^(?:sha256:)?[0-9A-Fa-f]{64}$/, 'must be a SHA-256 in hexadecimal')
    .optional()
    .meta({ description: 'SHA-256 of any of its files' }),
  licence: ruleGlob.optional().meta({ description: 'Glob over SPDX identifiers, such as "AGPL-*"' }),
  reason: z.string().trim().min(1).max(1000).meta({ description: 'Clients that ask for the version are told this' }),
}

const block = z
  .strictObject(blockFields)
  .refine(({ name, versions: range, digest, licence }) => [name, range, digest, licence].some(Boolean), {
    message: 'needs a name, versions, digest or licence',
  })
  .meta({ id: 'Block', description: 'A version that fits everything that is given is left out of indexes and refused' })

/** Shown to principals who administer or audit the repository. */
export const ruleFields = withFormerSchemas(
  FORMER_RULE_NAMES,
  z
    .object({
      minimum_age_days: z
        .number()
        .int()
        .min(0)
        .max(3650)
        .nullable()
        .meta({ description: 'Versions of upstreams that are younger are left out of indexes and refused' }),
      minimum_age_exceptions: z
        .array(ruleGlob)
        .max(MAX_RULES)
        .meta({ description: 'Names (globs) that need not wait, or name@versions' }),
      blocked: z.array(block).max(MAX_RULES),
      reserved_names: z
        .array(ruleGlob)
        .max(MAX_RULES)
        .meta({ description: 'Names (globs) that are never looked up at an upstream: "@acme/*", "com.acme*"' }),
      merged_names: z.array(ruleGlob).max(MAX_RULES).meta({
        description:
          'For virtual repositories: names (globs) for which all members show their versions, local and remote',
      }),
      quarantine_new_versions: z.boolean().meta({
        description: 'For local and remote repositories: nobody can download a new version until it is approved',
      }),
    })
    .partial().shape,
)

type Given = z.output<z.ZodObject<typeof ruleFields>>

/** Merges the given fields, under their current names, into the existing rules; undefined: no rules are left. */
export function changedRules(existing: RepositoryRules = NO_RULES, given: Given): RepositoryRules | undefined {
  const before = withoutInherited(existing)
  const rules: RepositoryRules = {
    cooldownDays: given.minimum_age_days === undefined ? before.cooldownDays : (given.minimum_age_days ?? 0),
    cooldownExceptions: given.minimum_age_exceptions ?? before.cooldownExceptions,
    blocked: given.blocked?.map(blockOf) ?? before.blocked,
    reservedNames: given.reserved_names ?? before.reservedNames,
    mergedNames: given.merged_names ?? before.mergedNames,
    ...((given.quarantine_new_versions ?? before.holdsNew) ? { holdsNew: true } : {}),
  }
  return isDeepStrictEqual(rules, NO_RULES) ? undefined : rules
}

/** Throws `invalid` for a new block or reserved name that can match nothing. Those that the repository has already may stay. */
export function checkNewRules(
  format: Format | undefined,
  { type, rules = NO_RULES }: Pick<RepositoryRecord, 'type' | 'rules'>,
  given: Given,
): void {
  if (!format) return
  const termsOf = ({ name, versions, licence }: z.output<typeof block>) => JSON.stringify([name, versions, licence])
  const stored = new Set(ownBlocks(rules).map(termsOf))
  const [sentence] = [
    ...(given.blocked ?? []).filter((one) => !stored.has(termsOf(one))).map((one) => whyUnfit(one, format, type)),
    ...(given.reserved_names ?? [])
      .filter((one) => !rules.reservedNames.includes(one))
      .map((one) => whyUnfitName(one, format)),
  ].filter(Boolean)
  if (sentence !== undefined) throw new RegistryError('invalid', sentence, { code: 'rule_invalid' })
}

export function rulesJson(rules: RepositoryRules = NO_RULES) {
  return withFormerFieldsAsRead(FORMER_RULE_NAMES, {
    minimum_age_days: rules.cooldownDays,
    minimum_age_exceptions: rules.cooldownExceptions,
    blocked: ownBlocks(rules),
    reserved_names: withoutInherited(rules).reservedNames,
    merged_names: rules.mergedNames,
    quarantine_new_versions: rules.holdsNew === true,
  })
}

export function givesRules(given: Given): boolean {
  return Object.keys(ruleFields).some((field) => given[field as keyof Given] !== undefined)
}

export function blockOf({ digest, reason, ...rest }: z.output<typeof block>): RepositoryRules['blocked'][number] {
  const given = Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== undefined))
  const bare = digest?.toLowerCase().replace(/^sha256:/, '') as Digest | undefined
  return { ...given, ...(bare === undefined ? {} : { digest: bare }), reason }
}
