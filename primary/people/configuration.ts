/** People and their rights in configuration files: roles, groups, identity providers, users, projects, grants and trust rules. */

import type pg from 'pg'
import { groupResource } from '../../protocol/rest/resources/group.js'
import { switchedTo } from '../../protocol/rest/resources/measure.js'
import { roleResource } from '../../protocol/rest/resources/role.js'
import {
  type AttachedField,
  type ConfigurationSection,
  type FieldValues,
  sectionOf,
} from '../../protocol/rest/resources/section.js'
import type { Ledger } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { ProcessParts } from '../feature.js'
import { PrimaryAccounts } from './accounts/accounts.js'
import { BreachedPasswords } from './accounts/breached.js'
import { grantSection } from './accounts/grants.section.js'
import { otherAccess } from './accounts/other-access.js'
import { PasswordHashes } from './accounts/password.js'
import { projectSections } from './accounts/projects.section.js'
import { userSection } from './accounts/users.section.js'
import { TrustRules } from './ci/rules.js'
import { Federation } from './identity/federation.js'
import { providerKinds } from './identity/kinds.js'
import type { IdentityProviders } from './identity/providers.js'
import type { AccessControl } from './open.js'

interface PeopleConfigurationParts extends ProcessParts, AccessControl {
  pool: pg.Pool
  storage: { pool: pg.Pool }
  metadata: Metadata
  ledger: Ledger
  isConfined?: boolean
}

/** The hashes of a rehearsal are thrown away, so they may be cheap. */
const hashes = new PasswordHashes(2)

export const tables = [
  ...['password', 'refresh_token', 'console_session'],
  ...['identity_provider', 'identity', 'identity_grant', 'trust_rule'],
  ...['scim_user', 'scim_group', 'scim_promise'],
]

export async function rehearse(parts: PeopleConfigurationParts): Promise<object> {
  const { pool, metadata, ledger, settings } = parts
  const breached = await BreachedPasswords.load(settings.passwordList)
  const declared = { forgetUser: async () => undefined }
  const accounts = new PrimaryAccounts({ pool, metadata, ledger, declared, hashes, breached, key: new Uint8Array(32) })
  const { directory, sessions, projects } = accounts
  const federation = new Federation({ pool, directory, sessions, admission: (key) => providers.admission(key) })
  const providers: IdentityProviders = parts.providers.over({ pool, federation }, !parts.isConfined)
  const trustRules = new TrustRules(pool)
  await providers.start()
  await trustRules.start()
  return { accounts, projects, federation, providers, trustRules }
}

export function sections(parts: PeopleConfigurationParts): (ConfigurationSection | AttachedField)[] {
  const { metadata, providers } = parts
  return [
    { ...sectionOf(roleResource), exported: (role) => (role.is_built_in ? undefined : role), page: '/admin/roles' },
    {
      ...sectionOf(groupResource),
      exported: (group) => (group.created_at === null ? undefined : group),
      whyKept: ({ name }) =>
        metadata.accessAll('user').some(({ groups }) => groups.includes(String(name))) ? 'It has members' : undefined,
    },
    providerSection(providers),
    userSection(parts),
    ...projectSections(metadata),
    {
      ...grantSection(metadata),
      completion: {
        directive: 'complete_grants',
        section: 'repositories',
        field: 'repository',
        alsoCompared: { repositories: ['is_public', 'project'], grants: ['is_exact'] },
        uncontrolled: otherAccess,
      },
    },
    {
      name: 'trust_rules',
      noun: 'trust rule',
      key: ['key'],
      read: 'trust.list',
      create: 'trust.put',
      update: 'trust.put',
      remove: 'trust.delete',
      givesAccess: (rule) => !rule.has_lost_account,
      // A rule whose account was removed admits nobody, and could not be created again.
      exported: (rule) => (rule.has_lost_account ? undefined : rule),
      fault: (rules) => {
        const orphan = rules.find(({ account }) => account && !metadata.access('user', String(account)))
        return orphan && `The trust rule ${orphan.key} needs the account ${orphan.account}`
      },
      page: '/admin/trust-rules/{key}',
    },
    {
      to: 'trust_rules',
      name: 'has_lost_account',
      valueIn: ({ account }) => !metadata.access('user', String(account)),
    },
  ]
}

function providerSection(providers: IdentityProviders): ConfigurationSection {
  const kindOf = (provider: FieldValues) => providerKinds.find(({ kind }) => kind === provider.kind)
  return {
    name: 'identity_providers',
    noun: 'identity provider',
    key: ['key'],
    read: () => providers.list().map((record) => ({ ...record, settings: providers.settingsWithSecrets(record.key) })),
    create: 'providers.create',
    update: 'providers.update',
    remove: 'providers.delete',
    defaults: ({ key }) => ({ title: key, settings: undefined }),
    // Saving settings tests them at the provider, so their defaults must not look like a difference.
    normalize: (wanted) => {
      const settings = kindOf(wanted)?.settings.safeParse(wanted.settings).data
      return settings ? { ...wanted, settings } : wanted
    },
    measures: { enabled: switchedTo(false) },
    secrets: (provider) => kindOf(provider)?.secrets.map((name) => `settings.${name}`) ?? [],
    page: '/admin/identity-providers/{key}',
  }
}
