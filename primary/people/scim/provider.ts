/**
 * SCIM as a kind of identity provider. It provisions users and groups, but handles no log-ins. Its setting `log_in_with` names
 * the provider through which its users log in.
 */
import { z } from 'zod'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { admissionFields } from '../identity/admission.js'
import type { ProviderKind } from '../identity/provider.js'

export const SCIM = 'scim'
const { group_map, group_prefix, admin_groups } = admissionFields

const scimSettings = z.strictObject({
  group_map,
  group_prefix,
  admin_groups,
  log_in_with: z.string().max(32).optional().meta({
    description:
      'Key of the provider through which these users log in. Log-ins are matched to users only by `log_in_match`',
  }),
  log_in_match: z.enum(['external_id', 'user_name', 'email']).default('external_id').meta({
    description:
      'Which value of the log-in must match the provisioned user: its subject (externalId), its name (userName) or its verified address (one of the emails)',
  }),
})
export type ScimSettings = z.output<typeof scimSettings>

/** `settings`: already validated. */
export function scimSettingsOf(settings: object): ScimSettings {
  return scimSettings.parse(settings)
}

export const scim: ProviderKind<ScimSettings> = {
  kind: SCIM,
  settings: scimSettings,
  secrets: [],
  realm: () => '',
  check: async ({ log_in_with }, { pool }) => {
    if (log_in_with === undefined) return
    const { rows } = await pool.query<{ kind: string }>('select kind from identity_provider where key = $1', [
      log_in_with,
    ])
    if (!rows[0]) throw new RegistryError('invalid', `There is no identity provider ${log_in_with} to log in with`)
    if (rows[0].kind === SCIM) throw new RegistryError('invalid', 'Users cannot log in through a SCIM provider')
  },
  open: () => ({}),
}
