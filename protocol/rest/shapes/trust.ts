/** Trust rules in REST: the workloads of an issuer, and the account that they act as. */
import { z } from 'zod'
import { isScope } from '../../registry/access/scope.js'

const pattern = z.string().min(1).max(512)

const scope = z.string().max(100).refine(isScope, 'is no scope')

/** Claims that distinguish one tenant of an issuer from another. */
const OWNERS = new Set([
  'sub',
  'repository',
  'repository_id',
  'repository_owner',
  'repository_owner_id',
  'project_id',
  'project_path',
  'namespace_id',
  'namespace_path',
  'job_workflow_ref',
])

export const trustRule = z.strictObject({
  issuer: z.url({ protocol: /^https?$/ }).max(512),
  audiences: z
    .array(z.string().min(1).max(512))
    .min(1)
    .max(10)
    .optional()
    .meta({ description: "Default: this registry's URL, its host, and `npm:` with its host" }),
  claims: z
    .record(z.string().min(1).max(128), z.union([pattern, z.array(pattern).min(1).max(50)]))
    .refine((claims) => Object.keys(claims).some((name) => OWNERS.has(name) && !isAnything(claims[name])), {
      error: `must name whose workloads they are: one of ${[...OWNERS].join(', ')}`,
    })
    .meta({ description: 'Expected values or globs; if there are several, one must match' }),
  account: z
    .string()
    .min(1)
    .max(63)
    .meta({ description: 'The account that the workloads act as; not an administrator' }),
  scopes: z.array(scope).min(1).max(50),
  lifetime_minutes: z.number().int().min(1).max(60).default(15),
  allow_pull_requests: z
    .boolean()
    .default(false)
    .meta({ description: 'Also admit jobs that run code proposed by outsiders' }),
  reusable: z
    .boolean()
    .default(false)
    .meta({ description: 'Tokens may be exchanged repeatedly, for example those that are read from a file' }),
  max_age_minutes: z.number().int().min(1).max(1440).default(60),
  jwks_uri: z.url().max(512).optional().meta({ description: 'URL of the keys, for issuers without discovery' }),
  jwks: z
    .looseObject({ keys: z.array(z.unknown()) })
    .optional()
    .meta({ description: 'The keys themselves, if they cannot be fetched' }),
  allow_http: z.boolean().default(false),
})

function isAnything(wanted: string | string[] | undefined): boolean {
  return [wanted ?? []].flat().some((one) => /^\*+$/.test(one))
}

export const trustRuleShape = trustRule.extend({ key: z.string() }).meta({ id: 'TrustRule' })

export const trustRuleList = z.object({ items: z.array(trustRuleShape) })
