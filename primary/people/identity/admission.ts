/** Settings that all identity providers share: who may log in, and with which groups and rights. */
import { z } from 'zod'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ExternalIdentity } from './identity.js'

const groupName = z
  .string()
  .min(1)
  .max(128)
  .regex(/^[^\p{Cc}]+$/u, 'a group name has no control characters')

/** Spread into the settings of each provider kind. */
export const admissionFields = {
  create_accounts: z.boolean().default(true).meta({ description: 'Create an account at the first log-in' }),
  link_by_email: z.boolean().default(false).meta({
    description:
      'Link the first log-in to the account with the same, verified e-mail address. Never applies to administrators',
  }),
  group_map: z
    .record(z.string().max(512), z.array(groupName).max(20))
    .optional()
    .meta({ description: 'Maps group names at the provider to groups here. Unmapped groups are ignored' }),
  group_prefix: z.string().max(32).default('').meta({ description: 'Prefix for group names, used without group_map' }),
  login_groups: z.array(z.string().max(512)).max(50).default([]).meta({
    description: 'Groups at the provider whose members may log in. Empty: everyone may log in',
  }),
  admin_groups: z.array(z.string().max(512)).max(50).default([]).meta({
    description:
      'Groups at the provider whose members are administrators here. All other users of the provider are not',
  }),
}

const admission = z.object(admissionFields)
export type Admission = z.output<typeof admission>

/** `settings`: already validated by their provider kind. */
export function admissionOf(settings: object): Admission {
  return admission.parse(settings)
}

const MAX_GROUPS = 1000

/** The user's groups here, or undefined if the provider does not report groups. Invalid group names are ignored. */
export function groupsOf({ groups }: Pick<ExternalIdentity, 'groups'>, admission: Admission): string[] | undefined {
  if (groups === undefined) return undefined
  const known = mappedGroups(groups, admission)
  if (known.length > MAX_GROUPS) throw tooManyGroups()
  return known.sort()
}

function mappedGroups(groups: readonly string[], { group_map, group_prefix }: Admission): string[] {
  const own = new Map(Object.entries(group_map ?? {}))
  const here = groups.flatMap((group) => (group_map ? (own.get(group) ?? []) : [group_prefix + group]))
  return [...new Set(here)].filter((group) => groupName.safeParse(group).success)
}

function tooManyGroups(): RegistryError {
  const sentence = `The provider reports more than ${MAX_GROUPS} groups; an administrator can select some with group_map`
  return new RegistryError('forbidden', sentence, { code: 'too_many_groups' })
}

/**
 * Why the user's groups cannot be known; undefined: they can. Such a user must not log in, because they may have left a group that gives
 * rights, or joined one that is denied some.
 */
export function whyGroupsUnknown(
  { groups = [], hasUnlistedGroups }: ExternalIdentity,
  admission: Admission,
): RegistryError | undefined {
  if (!hasUnlistedGroups) return mappedGroups(groups, admission).length > MAX_GROUPS ? tooManyGroups() : undefined
  return new RegistryError(
    'forbidden',
    'You are in more groups than your identity provider lists, so your rights are unknown. An administrator can have it send only the groups of this application',
    { code: 'groups_unlisted' },
  )
}

/** Whether the user's groups allow a log-in. */
export function isAdmitted({ groups = [] }: ExternalIdentity, { login_groups }: Admission): boolean {
  return login_groups.length === 0 || groups.some((group) => login_groups.includes(group))
}

export function adminOf({ admin, groups }: ExternalIdentity, { admin_groups }: Admission): boolean | undefined {
  if (admin !== undefined || admin_groups.length === 0 || groups === undefined) return admin
  return groups.some((group) => admin_groups.includes(group))
}
