/** Reads an identity from the attributes of a SAML assertion. */
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { ExternalIdentity } from '../identity.js'
import type { NameId, SamlAssertion } from './response.js'
import type { SamlSettings } from './settings.js'

const TRANSIENT = 'urn:oasis:names:tc:SAML:2.0:nameid-format:transient'
/** Entra ID sends this attribute instead of more than 150 groups. It holds the address where they can be queried. */
const GROUPS_ELSEWHERE = 'http://schemas.microsoft.com/claims/groups.link'

export function identityOf(
  provider: string,
  { nameId, attributes }: SamlAssertion,
  settings: SamlSettings,
): ExternalIdentity {
  const { subject_attribute, name_attributes, email_attributes, email_verified, groups_attributes } = settings
  const valuesOf = (name: string) => {
    const named = attributes.filter((attribute) => attribute.name === name)
    const found = named.length > 0 ? named : attributes.filter(({ friendlyName }) => friendlyName === name)
    return found.flatMap(({ values }) => values).filter((value) => value !== '')
  }
  const firstOf = (names: readonly string[]) => names.flatMap(valuesOf)[0] ?? ''
  const subject = subject_attribute !== undefined ? firstOf([subject_attribute]) : stable(nameId)
  const email = firstOf(email_attributes)
  const groups = [...new Set(groups_attributes.flatMap(valuesOf))]
  // The limit never applies to roles, so roles that have arrived say nothing about the groups.
  const limited = groups_attributes.filter((name) => !/roles?$/i.test(name))
  const hasUnlistedGroups =
    limited.length > 0 && limited.flatMap(valuesOf).length === 0 && valuesOf(GROUPS_ELSEWHERE).length > 0
  return {
    provider,
    subject,
    name: firstOf(name_attributes) || email || subject,
    email,
    emailVerified: email_verified && email !== '',
    groups: hasUnlistedGroups || groups_attributes.length === 0 ? undefined : groups,
    hasUnlistedGroups,
    admin: undefined,
  }
}

function stable({ value, format }: NameId): string {
  if (format === TRANSIENT)
    throw new RegistryError(
      'forbidden',
      'The provider sends a different name each time; an administrator can set subject_attribute',
      {
        code: 'not_admitted',
      },
    )
  return value
}
