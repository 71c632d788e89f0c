/** Replies of REST about advisories, their sources, the policy and its exceptions. */
import { z } from 'zod'
import { BLOCKING_SEVERITIES, COVERED_TOPICS } from '../../contract/records/advisories.js'
import { SEVERITIES } from '../../contract/records/advisory.js'
import { outcomeFields } from './outcome.js'
import { pageOf } from './page.js'
import { time } from './records.js'

export const severityShape = z.enum(SEVERITIES)

const advisoryFields = {
  id: z.string(),
  aliases: z.array(z.string()),
  summary: z.string(),
  severity: severityShape,
  cvss: z.object({ vector: z.string(), score: z.number() }).nullable(),
  url: z.string().nullable(),
  published_at: time.nullable(),
  modified_at: time,
}

const findingFields = {
  state: z.enum(['blocked', 'excepted', 'affected', 'undecided']).meta({
    description: 'undecided: the advisory or the version cannot be evaluated, or releases of the distribution differ',
  }),
  excepted_until: time.nullable(),
  fixed_in: z.array(z.string()),
}

export const advisoryShape = z
  .object({
    ...advisoryFields,
    withdrawn_at: time.nullable(),
    same_as: z
      .array(z.string())
      .meta({ description: 'Other known advisories with the id or alias that was asked for' }),
    related: z
      .array(z.string())
      .default([])
      .meta({ description: 'Ids that it refers to, such as the CVEs that an erratum fixes' }),
    referred_to_by: z
      .array(z.string())
      .default([])
      .meta({ description: 'Other known advisories that refer to the id that was asked for' }),
    affected: z
      .array(
        z.object({
          format: z.string(),
          package: z.string(),
          release: z.string().nullable(),
          ranges: z.array(z.string()).meta({ description: 'Such as ">=1.0 <1.4.2"; "*" is every version' }),
          versions: z.array(z.string()).meta({ description: 'Affected versions outside of the ranges' }),
          is_partial: z.boolean().meta({ description: 'A part of the entry could not be evaluated' }),
        }),
      )
      .meta({ description: 'The packages that you could see in a repository' }),
  })
  .meta({ id: 'Advisory' })

export const heldAdvisoryShape = z
  .object({
    ...advisoryFields,
    packages: z.array(z.string()).meta({ description: 'The first few' }),
    examples: z
      .array(z.object({ repository: z.string(), package: z.string(), version: z.string(), is_blocked: z.boolean() }))
      .meta({ description: 'The first few versions' }),
    versions: z.number().meta({ description: 'Affected versions that you may see' }),
    blocked: z.number(),
    undecided: z.number().meta({ description: 'Further versions that may be affected' }),
  })
  .meta({ id: 'HeldAdvisory' })

export const heldAdvisoryList = pageOf(heldAdvisoryShape).extend({
  total: z.number(),
  formats: z.array(z.string()).meta({ description: 'The formats whose vulnerabilities a source covers' }),
  unrated: z.number().meta({ description: 'Advisories without a severity, which the filter by severity has left out' }),
  ...outcomeFields,
})

export const affectedVersionShape = z
  .object({ repository: z.string(), format: z.string(), package: z.string(), version: z.string(), ...findingFields })
  .meta({ id: 'AffectedVersion' })

export const affectedVersionList = pageOf(affectedVersionShape)

const versionAdvisoryShape = z.object({ ...advisoryFields, ...findingFields }).meta({ id: 'VersionAdvisory' })

export const versionAdvisoryList = z.object({
  is_checked: z.boolean().meta({ description: 'False: no source covers the format, so an empty list means nothing' }),
  items: z.array(versionAdvisoryShape),
})

export const sourceCoverageShape = z
  .array(
    z.object({
      ecosystem: z.string().meta({ description: 'A format, or a distribution such as AlmaLinux' }),
      covers: z.enum(COVERED_TOPICS),
      is_declared: z.boolean().meta({ description: 'An administrator has said so' }),
    }),
  )
  .meta({ description: 'Where the source shows that a package has no advisory. Elsewhere it only adds findings' })

export const advisorySourceShape = z
  .object({
    name: z.string(),
    url: z.string().nullable().meta({ description: 'Null for uploaded files. Without its query' }),
    formats: z.array(z.string()).meta({ description: 'The formats that it has advisories about' }),
    coverage: sourceCoverageShape,
    advisories: z.number(),
    malware: z.number(),
    withdrawn: z.number(),
    partial: z.number().meta({ description: 'Advisories with a part that cannot be evaluated' }),
    size_bytes: z.number(),
    changed_at: time.nullable(),
    checked_at: time.nullable(),
    problem: z.string().nullable().meta({ description: 'What went wrong at the last update' }),
    warning: z.string().nullable().meta({ description: 'Its list is stale, or needs a new import' }),
  })
  .meta({ id: 'AdvisorySource' })

export const advisorySourceList = z.object({ items: z.array(advisorySourceShape) })

export const savedAdvisorySourceShape = advisorySourceShape.extend({
  job: z.string().meta({ description: 'The job that updates it now' }),
})

export const advisoryImportShape = z
  .object({
    read: z.number(),
    added: z.number(),
    changed: z.number(),
    other_ecosystems: z
      .number()
      .meta({ description: 'Advisories that were left out, since no format has their packages' }),
    unreadable: z.number(),
    unrated: z.number().meta({ description: 'Advisories in the file that have no severity' }),
    problems: z.array(z.string()),
    coverage: sourceCoverageShape,
    affected: z.number().meta({ description: 'Versions here that have become affected' }),
    blocked: z.number().meta({ description: 'Those of them that are blocked' }),
    blocked_local: z
      .array(z.object({ repository: z.string(), package: z.string() }))
      .meta({ description: 'The first blocked packages of local repositories, which may be your own' }),
    match_ms: z.number(),
  })
  .meta({ id: 'AdvisoryImport' })

export const advisoryPolicyShape = z
  .object({
    block_from: z
      .enum(BLOCKING_SEVERITIES)
      .meta({ description: 'The lowest severity that blocks. Malware always does' }),
    own_names: z.array(z.string().min(1).max(256)).max(1000).meta({
      description:
        'Globs for your own packages. In local repositories, a malware advisory about all versions of such a name is about a namesake',
    }),
    releases: z.record(z.string().max(128), z.array(z.string().min(1).max(128)).min(1).max(20)).meta({
      description:
        'For each repository, the releases of a distribution that it contains, such as Debian:12 or Ubuntu:24.04*',
    }),
  })
  .meta({ id: 'AdvisoryPolicy' })

export const advisoryExceptionShape = z
  .object({
    id: z.string(),
    advisory: z.string(),
    package: z.string().nullable(),
    repository: z.string().nullable(),
    owner: z.string(),
    reason: z.string(),
    until: time,
    is_ended: z.boolean(),
    created_at: time,
    created_by: z.string(),
  })
  .meta({ id: 'AdvisoryException' })

export const advisoryExceptionList = pageOf(advisoryExceptionShape)
