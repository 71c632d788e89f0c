/** The plan of an import: a YAML file without secrets, which an administrator may edit and apply any number of times. */

import { z } from 'zod'
import { differenceName, importName, importSource } from '../../protocol/rest/shapes/imports.js'
import { givenRepositoryType } from '../../protocol/rest/shapes/repository-type.js'
import { bytesIn } from '../../protocol/runtime/amount.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checked } from '../../protocol/runtime/reading/checked.js'

/** YAML reads a list whose entries were all deleted as null. */
const listOf = (entry: z.ZodString, most: number) => z.preprocess((list) => list ?? [], z.array(entry).max(most))
const names = listOf(z.string().min(1).max(255), 1000)
/** A number of bytes, or a text such as `20MiB`. */
const size = z
  .union([z.number(), z.string().transform((text) => bytesIn(text) ?? Number.NaN)])
  .pipe(z.int({ error: 'must be a size such as 20MiB' }).positive())

const plannedRepository = z.strictObject({
  from: z.string().min(1).max(512),
  key: z.string(),
  type: givenRepositoryType,
  format: z.string(),
  skip: z.boolean().optional(),
  description: z.preprocess((text) => text ?? '', z.string().max(4096)).optional(),
  public: z.boolean().optional(),
  redeploy: z.boolean().optional(),
  immutable_tags: names.optional(),
  quota_bytes: size.optional(),
  settings: z.record(z.string(), z.union([z.string(), z.number()])).optional(),
  upstream_url: z.string().max(2048).optional(),
  metadata_ttl_seconds: z.int().nonnegative().optional(),
  upstream_auth: z
    .discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('basic'), username: z.string().max(255) }),
      z.strictObject({ kind: z.literal('bearer') }),
    ])
    .optional(),
  members: names.optional(),
  publish_to: z.string().min(1).max(63).optional(),
  merge_remote_members: z.boolean().optional(),
  reserved_names: names.optional(),
  merged_names: names.optional(),
  former_names: names.optional(),
  hosts: names.optional(),
})

const planShape = z.strictObject({
  name: importName,
  source: importSource.required({ kind: true }),
  limits: z
    .strictObject({
      requests: z.int().min(1).max(64).default(8),
      bytes_per_second: size.pipe(z.number().min(65_536, 'must be 64KiB or more')).nullish(),
    })
    .prefault({}),
  every_minutes: z.int().min(0).max(100_000).default(0),
  deletions: z.boolean().default(true),
  people: z.boolean().default(true),
  announce: z.boolean().default(false),
  // Cairn writes `true` into the plans that it makes. Files without the field have always skipped validators.
  validate: z.boolean().default(false),
  accept: listOf(differenceName, 10_000).default([]),
  repositories: z.array(plannedRepository).max(10_000),
})

export type ImportPlan = z.output<typeof planShape>
export type PlannedRepository = ImportPlan['repositories'][number]

/** Fills in the defaults. */
export function checkPlan(value: unknown): ImportPlan {
  const { data: plan, problems } = checked(planShape, value, 'its top')
  if (!plan) throw invalidPlan(`is wrong at ${problems[0]?.slice(0, 1000)}`)
  const seen = new Set<string>()
  for (const { from } of plan.repositories) {
    if (seen.has(from)) throw invalidPlan(`names the repository ${from} twice`)
    seen.add(from)
  }
  // `publish_to` may name a member as the source does, so it stays right when the member's key is edited.
  const keys = new Map(plan.repositories.map(({ from, key }) => [from, key]))
  for (const planned of plan.repositories) {
    const { publish_to: named, members = [] } = planned
    if (named !== undefined && !members.includes(named)) planned.publish_to = keys.get(named) ?? named
  }
  return plan
}

/** The repositories that are not skipped. */
export function wantedIn({ repositories }: ImportPlan): PlannedRepository[] {
  return repositories.filter(({ skip }) => !skip)
}

/**
 * Whether the administrator has accepted that something differs from the source. `repository` is its name at the source. A name in the plan
 * covers a whole repository, a file, or a folder with everything below it.
 */
export function isAccepted(plan: Pick<ImportPlan, 'accept'>, repository: string, path = ''): boolean {
  return acceptedIn(plan, repository).some((prefix) => `${path}/`.startsWith(prefix))
}

/** The accepted paths of a repository, each with a slash at its end. An empty one stands for the whole repository. */
export function acceptedIn({ accept }: Pick<ImportPlan, 'accept'>, repository: string): string[] {
  const folders = accept.map((name) => (name.endsWith('/') ? name : `${name}/`))
  return folders.filter((name) => name.startsWith(`${repository}/`)).map((name) => name.slice(repository.length + 1))
}

export function invalidPlan(how: string): RegistryError {
  return new RegistryError('invalid', `The plan ${how}`, { code: 'invalid_plan' })
}
